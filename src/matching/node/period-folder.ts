/**
 * The results of a matching node. Each reading of the export has a folder in `results`, named like that of an epoch, which
 * appears by one rename and never changes. It holds {@link PERIOD_FILE}, the party's files of `concordat match`, the
 * co-signed results with the data for receipts, and the files of the break ledger.
 */

import { join } from 'node:path';
import * as v from 'valibot';
import { toHex } from '../../crypto/encoding/bytes.js';
import { matchingRules } from '../../data/matching-rules/compile.js';
import { epochFolders, readJsonAs } from '../../node/ledger/files.js';
import { naturalNumber } from '../../node/ledger/observations.js';
import { type ConsortiumConfiguration, configurationsUpTo } from '../../node/service/reconfiguration.js';
import { jsonText } from '../../report/text/formats.js';
import { inputError } from '../../system/errors.js';
import type { OutputFiles } from '../../system/output.js';
import { wallTime } from '../../system/time.js';
import type { Book } from '../core/book/book.js';
import { VERDICTS } from '../core/book/verdict.js';
import type { PairStatus } from '../core/pair/chain.js';
import { pairResultDocument } from '../core/pair/document.js';
import type { CoSignedPair } from '../core/pair/result.js';
import type { PairOutcome } from '../core/types.js';
import { OPEN } from '../report/counts.js';
import { partyFiles } from '../report/party-files.js';
import { partyFindings } from '../report/party-period.js';
import { PROOFS_FILE, proofLines } from '../report/proofs-file.js';
import { periodLedgerFiles } from './period-breaks.js';
import { ROWS_FILE, rowLines } from './rows-file.js';
import type { Reading } from './store.js';

/** The file with this bank's summary of a reading. */
const PERIOD_FILE = 'period.json';

const summaryShape = v.object({
  version: v.literal(1),
  consortiumId: v.string(),
  /** The number of the manifest in force, from 0. */
  manifest: naturalNumber,
  /** The number of the reading. Each pair counts its own periods. */
  period: naturalNumber,
  bank: v.string(),
  verdict: v.picklist(VERDICTS),
  written: v.pipe(v.string(), v.isoTimestamp()),
  /** The numbers of rows that the bank read and skipped, and of those that changed its book. */
  read: v.object({
    rows: naturalNumber,
    skipped: naturalNumber,
    added: naturalNumber,
    amended: naturalNumber,
    cancelled: naturalNumber,
  }),
  /** The results that were co-signed since the folder before. */
  results: v.array(v.object({ counterparty: v.string(), period: naturalNumber })),
  /** The counterparties with which a result reflects this reading. */
  confirmed: v.array(v.string()),
  unconfirmed: v.array(v.object({ counterparty: v.string(), reason: v.string() })),
  /** The number of this bank's rows that those results reconciled. */
  reconciled: naturalNumber,
  /** The number of this bank's rows that are open after them. */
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

/** Returns the summary in the newest folder of the results, if there is one. */
export function newestSummary(results: string): PeriodSummary | null {
  const newest = epochFolders(results).at(-1);
  return newest === undefined ? null : readPeriodSummary(newest);
}

/**
 * Returns the configuration, up to the latest, that a summary or a result names.
 * @throws `INPUT_UNREADABLE` for `file`
 */
export const configurationOf = (
  latest: ConsortiumConfiguration,
  { consortiumId }: { readonly consortiumId: string },
  file: string,
): ConsortiumConfiguration =>
  configurationsUpTo(latest).find(({ manifest }) => toHex(manifest.consortiumId) === consortiumId) ??
  inputError(
    file,
    'it has a result of an unknown manifest: restore the folder of successors, or move another consortium’s results away',
  );

/** A reading on which no pair is still at work. */
interface FinishedReading {
  readonly consortium: ConsortiumConfiguration;
  readonly book: Book;
  readonly reading: Reading;
  /** The results that no folder has yet. */
  readonly signed: readonly CoSignedPair[];
  readonly pairs: readonly PairStatus[];
}

const resultFileName = ({ counterparty, period }: PairOutcome): string =>
  `pair-${counterparty.replace(/[^\p{L}\p{N}._-]/gu, encodeURIComponent)}-${period}.json`;

/** Returns the files of a reading's folder. */
export function readingFiles(
  { consortium, book, reading, pairs, signed: unreported }: FinishedReading,
  style: { readonly unmaskedBreaks: boolean; readonly directory: string },
): OutputFiles {
  const { manifest, chain } = consortium;
  const { number: period, day, rows, skipped, added, amended, cancelled, answered, notices } = reading;
  const members = manifest.banks.map(({ id }) => id);
  const signed = book.isOutdated ? [] : unreported;
  // A late result may have been signed under an earlier manifest, with other passes.
  const outcomes = signed.map(({ result, outcome }) => {
    const consortiumId = toHex(result.consortiumId);
    const { schema } = configurationOf(consortium, { consortiumId }, style.directory).manifest;
    return { ...outcome, rules: matchingRules(schema) };
  });
  const scope = { members, confirmed: answered, skipped, today: BigInt(day), notices };
  const findings = partyFindings({ ...scope, schema: manifest.schema, book, period, outcomes });
  const unconfirmed = pairs
    .filter(({ counterparty }) => !answered.includes(counterparty))
    .map(({ counterparty, problem }) => ({ counterparty, reason: problem ?? 'PAIR_NO_ANSWER' }));
  const summary: PeriodSummary = {
    version: 1,
    consortiumId: toHex(manifest.consortiumId),
    manifest: chain.epoch,
    period,
    bank: book.bank,
    verdict: findings.verdict,
    written: new Date(wallTime()).toJSON(),
    read: { rows, skipped, added, amended, cancelled },
    results: outcomes.map(({ counterparty, period }) => ({ counterparty, period })),
    confirmed: answered.toSorted(),
    unconfirmed,
    reconciled: findings.counts.rows.sum('reconciled'),
    open: findings.counts.rows.sum(...OPEN, 'outside'),
  };
  const documents = signed.map((pair, i) => pairResultDocument(outcomes[i]!.rules, pair));
  return new Map([
    ...partyFiles(findings, style.unmaskedBreaks),
    ...outcomes.map((outcome, i) => [resultFileName(outcome), jsonText(documents[i])] as const),
    [PROOFS_FILE, proofLines(book.rules, signed)],
    ...periodLedgerFiles({ book, manifest, period, day, results: signed }),
    [ROWS_FILE, rowLines(findings, documents)],
    [PERIOD_FILE, jsonText(summary)],
  ]);
}

/** Returns all manifests up to that of a configuration, oldest first. */
export const manifestsOf = (latest: ConsortiumConfiguration) =>
  configurationsUpTo(latest).map(({ manifest }) => manifest);
