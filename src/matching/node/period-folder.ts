/**
 * The results of a matching node. Each period has a folder in `results`, named like that of an epoch, which appears by
 * one rename and never changes. It holds {@link PERIOD_FILE}, `seal.json`, the party's files of `concordat match`, and
 * the files of the break ledger.
 */

import { join } from 'node:path';
import * as v from 'valibot';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { readJsonAs } from '../../node/ledger/files.js';
import { naturalNumber } from '../../node/ledger/observations.js';
import { jsonText } from '../../report/text/formats.js';
import type { OutputFiles } from '../../system/output.js';
import { wallTime } from '../../system/time.js';
import type { OpenItems } from '../core/open-items.js';
import { periodSealDocument } from '../core/period/seal.js';
import type { PeriodEnd } from '../core/period/types.js';
import { partyFiles } from '../report/party-files.js';
import { periodLedgerFiles } from './period-breaks.js';
import { ROWS_FILE, rowLines } from './rows-file.js';
import type { ItemsHeader } from './store.js';

/** The file with this bank's summary of a period. */
const PERIOD_FILE = 'period.json';

const DAY_MS = 86_400_000;

const summaryShape = v.object({
  version: v.literal(1),
  consortiumId: v.string(),
  period: naturalNumber,
  /** The period of this bank's folder before, if any. A bank has none for a period that it missed entirely. */
  previous: v.nullable(naturalNumber),
  bank: v.string(),
  written: v.pipe(v.string(), v.isoTimestamp()),
  /** Whether the folder has a `seal.json`. */
  sealed: v.boolean(),
  /** The numbers of rows that the bank read and skipped, or null if it sat the period out. */
  read: v.nullable(v.object({ rows: naturalNumber, skipped: naturalNumber })),
  confirmed: v.array(v.string()),
  unconfirmed: v.array(v.object({ counterparty: v.string(), reason: v.string() })),
  /** The number of this bank's rows that the period reconciled. */
  reconciled: naturalNumber,
  /** The number of this bank's rows that are open after the period. */
  open: naturalNumber,
});

/** The contents of {@link PERIOD_FILE}. They name banks and count rows, but show no row. */
export type PeriodSummary = v.InferOutput<typeof summaryShape>;

/**
 * Reads the summary in a period's folder.
 * @throws `INPUT_UNREADABLE`
 */
export const readPeriodSummary = (folder: string): PeriodSummary =>
  readJsonAs(summaryShape, join(folder, PERIOD_FILE));

/**
 * Applies the end of a period to the open items, and returns its summary and the files of its folder.
 * @param header the header of the open items before the period's end
 * @throws `OPEN_ITEMS_INVALID`
 */
export function applyPeriod(
  manifest: Manifest,
  items: OpenItems,
  end: PeriodEnd,
  header: ItemsHeader,
  style: { readonly unmaskedBreaks: boolean },
): { readonly summary: PeriodSummary; readonly files: OutputFiles } {
  const { period, seal } = end;
  const members = manifest.banks.map(({ id }) => id);
  const outcomes = end.confirmed.map(({ outcome }) => outcome);
  const read = header.read?.period === period ? header.read : null;
  for (const outcome of outcomes) items.apply(outcome);
  const reconciling = outcomes.flatMap(({ matches, side }) =>
    matches.matches.map((match) => (match.kind === 'with-differences' ? 0 : match[side].length)),
  );
  const breaks = items.breaks(members);
  const now = new Date(wallTime());
  const summary: PeriodSummary = {
    version: 1,
    consortiumId: toHex(manifest.consortiumId),
    period,
    previous: header.applied || null,
    bank: items.bank,
    written: now.toJSON(),
    sealed: seal !== null,
    read: read && { rows: read.rows, skipped: read.skipped },
    confirmed: outcomes.map(({ counterparty }) => counterparty),
    unconfirmed: end.unconfirmed.map(({ counterparty, reason }) => ({ counterparty, reason })),
    reconciled: reconciling.reduce((sum, count) => sum + count, 0),
    open: breaks.reduce((sum, { kind, ours }) => sum + (kind === 'changed' ? 0 : ours.length), 0),
  };
  const files = partyFiles(
    {
      schema: manifest.schema,
      party: items.bank,
      members,
      period,
      outcomes,
      sealed: end,
      rows: items,
      today: BigInt(Math.floor(now.getTime() / DAY_MS)),
      balances: read?.balances,
      notices: read?.notices,
    },
    style,
  );
  for (const [name, text] of periodLedgerFiles(items, period, members)) files.set(name, text);
  files.set(ROWS_FILE, rowLines(manifest.schema, outcomes, breaks));
  if (seal) files.set('seal.json', jsonText(periodSealDocument(manifest, seal)));
  return { summary, files: files.set(PERIOD_FILE, jsonText(summary)) };
}
