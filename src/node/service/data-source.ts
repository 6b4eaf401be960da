import { existsSync, statSync } from 'node:fs';
import type { Dataset } from '../../data/records/dataset.js';
import { daysFromCivil, formatDay } from '../../data/schema/date.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { expectProvable } from '../../protocol/statistics/rows.js';
import { applySelection, tableFiles } from '../../sources/bank-tables.js';
import { isUrl, locate } from '../../sources/locate.js';
import { inputError } from '../../system/errors.js';
import { collectTables, readTableFiles } from '../datasets/tables.js';
import type { NodeConfig } from './config-schema.js';

/** A bank's records for an epoch, and what is to be said of how they were read. */
export interface EpochRecords {
  readonly dataset: Dataset;
  readonly notices: readonly string[];
  /** Rows that were left out. */
  readonly skipped: number;
  /** Whether the export is still the one that was read, and not too old. Always, of what is no file. */
  readonly isCurrent: () => boolean;
}

/** When an epoch is. */
interface ReadContext {
  readonly epochs?: { readonly timezone: string } | undefined;
  /** Its scheduled time in milliseconds since 1970, which a bank that is late shares with the others; 0 for none. */
  readonly due?: number;
  /** The folder that keeps digests for the next epoch; a check has none, and writes nothing. */
  readonly cacheFolder?: string;
}

function dayBefore(time: number, timeZone: string | undefined, days: number): string {
  const parts = new Intl.DateTimeFormat('en-US', { timeZone: timeZone ?? 'UTC' }).formatToParts(time);
  const part = (name: string): number => Number(parts.find(({ type }) => type === name)!.value);
  return formatDay(daysFromCivil(part('year'), part('month'), part('day'))! - BigInt(days));
}

/**
 * The one place where a node gets records: by the readers, dialects and refusals of `concordat reconcile`.
 * @param onBadRow hears of every row that cannot be read, with its place and perhaps its content
 * @throws what the reader does; `INPUT_UNREADABLE` for an export that is too old, or changed while it was read
 */
export async function readRecords(
  { data, bank, epochs, due, cacheFolder: books }: Pick<NodeConfig, 'data' | 'bank'> & ReadContext,
  manifest: Manifest,
  epoch: number,
  onBadRow?: (row: { file: string; line: number; column: string | null; reason: string }) => void,
): Promise<EpochRecords> {
  const { schema } = manifest;
  const asOf =
    typeof data.asOf === 'number' ? dayBefore(due || Date.now(), epochs?.timezone, data.asOf) : data.asOf;
  const file = data.source.replaceAll('{epoch}', String(epoch));
  const { from } = locate(file);
  if (isUrl(from) && data.maxAgeSeconds) inputError(file, 'a database has no age: leave "maxAgeSeconds" out');
  const written = () => (isUrl(from) ? undefined : statSync(from, { throwIfNoEntry: false })?.mtimeMs);
  const before = written();
  const isOld = (): boolean =>
    before !== undefined && Date.now() - before > 1000 * (data.maxAgeSeconds ?? Number.POSITIVE_INFINITY);
  if (isOld()) inputError(file, `it is older than ${data.maxAgeSeconds} seconds`);
  const readings = await readTableFiles(
    schema,
    applySelection(tableFiles([file], [bank], { file, schema, dialects: {} }), schema, {
      asOf,
      where: data.where,
    }),
    () => {},
    books,
  );
  if (written() !== before) inputError(file, 'it changed while it was read');
  for (const row of readings[0]!.table?.badRows ?? []) onBadRow?.(row);
  const skipping = { skipBadRows: data.skipBadRows, setting: 'data.skipBadRows', isTooMany: () => false };
  const check = onBadRow ? null : '`concordat node check`';
  const { datasets, notices, badRows } = collectTables(schema, readings, skipping, check);
  const { dataset } = datasets[0]!;
  expectProvable(manifest, dataset);
  const isCurrent = (): boolean =>
    before === undefined || (existsSync(from) && written() === before && !isOld());
  return { dataset, isCurrent, notices: notices.map(({ text }) => text), skipped: badRows.length };
}
