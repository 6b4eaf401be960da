import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { encode } from '../../crypto/encoding/encoding.js';
import type { Outcome, OutcomeRow } from '../../data/outcome/outcome.js';
import type { Dataset } from '../../data/records/dataset.js';
import { encodePartialRecord, encodeRecord, keyDigest } from '../../data/records/record.js';
import { agree } from '../../data/resolve/claims.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Value } from '../../data/schema/value.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { certificateCodec } from '../../protocol/consensus/certificate.js';
import type { EpochRecord } from '../../protocol/local/epoch-record.js';
import { maxBytesPerBank, type Volume } from '../../protocol/local/traffic.js';
import { oprfReport } from './oprf-report.js';
import { proofReports, totalsWithheldByProofs } from './proofs-report.js';
import type { DifferenceReport, EpochReport, SuspicionReport } from './report.js';
import { statisticsReport, statisticsWithheld } from './statistics-report.js';

/** What an epoch is measured against. */
export interface MeasureContext {
  readonly manifest: Pick<Manifest, 'banks' | 'parameters' | 'schema' | 'quorum' | 'faults'> &
    Partial<Pick<Manifest, 'oprf'>>;
  readonly honest: readonly number[];
  /** Null where it is not known. */
  readonly truth: Dataset | null;
}

/** The figures of one epoch. */
export function measureEpoch(record: EpochRecord, context: MeasureContext): EpochReport {
  const { honest, manifest, truth } = context;
  const sealed = honest.flatMap((bank) => record.sealed[bank] ?? []);
  const outcome = outcomeOf(record, honest);
  const roots = new Set(sealed.map(({ seal }) => toHex(seal.root)));
  const seal = sealed[0]?.seal;
  const totals = seal?.totals ?? { unanimous: 0, settled: 0, disputed: 0, unvouched: 0, unresolved: 0 };
  const total = totals.unanimous + totals.settled + totals.disputed + totals.unvouched;
  const delays = honest.flatMap((bank) => record.delays[bank] ?? []);
  const sealDelays = honest.flatMap((bank) => record.sealDelays[bank] ?? []);
  const { traffic } = record;
  const proven = record.sealed.find((sealed, bank) => sealed?.proofs && honest.includes(bank));
  return {
    epoch: record.epoch,
    records: total,
    agreement: record.complete && roots.size === 1,
    resultRoot: seal ? toHex(seal.root) : '',
    rounds: Math.max(0, ...delays),
    roundsToSeal: seal && sealed.length === honest.length ? Math.max(...sealDelays) : null,
    views: record.views,
    slots: record.slots,
    messages: { total: traffic.total.messages, byStep: stepCounts(traffic.byLabel, 'messages') },
    bytes: {
      total: traffic.total.bytes,
      maxPerBank: maxBytesPerBank(traffic),
      byStep: stepCounts(traffic.byLabel, 'bytes'),
    },
    lowerBoundBytes: lowerBounds(record, honest).reduce<number>((sum, bytes) => sum + (bytes ?? 0), 0),
    certificateBytes: seal ? encode(certificateCodec(record.datasets.length), seal.commit).length : 0,
    keys: { total, ...totals },
    disclosed: {
      rawRecords: record.disclosed.reduce((sum, keys) => sum + keys.size, 0),
      ofRecords: record.datasets.reduce((sum, dataset) => sum + dataset.size, 0),
    },
    statistics: statisticsReport(manifest, outcome?.statistics ?? null),
    ...(proven && { proofs: proofReports(manifest, proven, record.proofCosts!) }),
    statisticsWithheld:
      (proven && totalsWithheldByProofs(manifest, proven)) ?? statisticsWithheld(manifest, outcome ?? null),
    ...(record.oprf && { oprf: oprfReport(manifest, manifest.oprf!, record.oprf) }),
    suspicions: suspicionsOf(record, honest, manifest),
    tooDifferent: tooDifferentOf(record, manifest),
    ...accuracyOf(outcome?.rows ?? [], truth),
  };
}

function stepCounts(
  byLabel: Readonly<Record<string, Volume>>,
  figure: 'messages' | 'bytes',
): Record<string, number> {
  return Object.fromEntries(
    Object.entries(byLabel)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([step, count]) => [step, count[figure]]),
  );
}

/** The result as the honest banks computed it, null when none did. */
const outcomeOf = ({ sealed }: EpochRecord, honest: readonly number[]): Outcome | null =>
  honest.flatMap((bank) => sealed[bank]?.outcome ?? [])[0] ?? null;

/**
 * For each bank the canonical bytes of the records of the result that it did not hold, which it must at least receive;
 * null for a bank that is not honest.
 */
export function lowerBounds(record: EpochRecord, honest: readonly number[]): (number | null)[] {
  const { datasets } = record;
  const bounds = datasets.map((_, bank) => (honest.includes(bank) ? 0 : null));
  const schema = datasets[0]!.schema;
  for (const row of outcomeOf(record, honest)?.rows ?? []) {
    let encoded: Uint8Array | null = null;
    for (const bank of honest) {
      const held = datasets[bank]!.get(row.keyDigest);
      // Simulated banks share what is equal, and most of it is.
      if (held && held.values === row.values) continue;
      encoded ??= encodedRow(schema, row);
      if (!held || !equalBytes(held.bytes, encoded)) bounds[bank]! += encoded.length;
    }
  }
  return bounds;
}

const encodedRow = (schema: Schema, { values }: OutcomeRow): Uint8Array =>
  values.includes(undefined)
    ? encodePartialRecord(schema, values)
    : encodeRecord(schema, values as readonly Value[]);

/** What honest banks suspect, one line for each bank and reason. */
function suspicionsOf(
  { suspicions }: EpochRecord,
  honest: readonly number[],
  { banks }: MeasureContext['manifest'],
): SuspicionReport[] {
  const byReason = new Map<
    string,
    { readonly bank: number; readonly reason: string; readonly by: Set<number> }
  >();
  for (const { by, bank, reason } of suspicions) {
    if (!honest.includes(by)) continue;
    const name = `${bank}/${reason}`;
    const known = byReason.get(name) ?? { bank, reason, by: new Set<number>() };
    byReason.set(name, known);
    known.by.add(by);
  }
  const id = (bank: number): string => banks[bank]?.id ?? `#${bank}`;
  return [...byReason.values()]
    .sort((a, b) => a.bank - b.bank || (a.reason < b.reason ? -1 : 1))
    .map(({ bank, reason, by }) => ({
      bank: id(bank),
      reason,
      by: [...by].sort((a, b) => a - b).map(id),
    }));
}

/**
 * Who differs too much, one line a bank. Of a leader and one other bank nobody can say which it is; a leader that finds
 * more than f others too different is the one, since an honest bank is among them.
 */
function tooDifferentOf(
  { tooDifferent }: EpochRecord,
  { banks, faults }: MeasureContext['manifest'],
): DifferenceReport[] {
  const found = new Map<number, { readonly from: Set<number>; keys: number; limit: number }>();
  const foundBy = (by: number): number =>
    new Set(tooDifferent.filter((each) => each.by === by).map(({ bank }) => bank)).size;
  for (const { by, bank, keys, limit } of tooDifferent) {
    const [odd, other] = foundBy(by) > faults ? [by, bank] : [bank, by];
    const known = found.get(odd) ?? { from: new Set<number>(), keys, limit };
    found.set(odd, known);
    known.from.add(other);
    known.keys = Math.min(known.keys, keys);
  }
  const id = (bank: number): string => banks[bank]?.id ?? `#${bank}`;
  return [...found]
    .sort(([a], [b]) => a - b)
    .map(([bank, { from, keys, limit }]) => ({
      bank: id(bank),
      from: [...from].sort((a, b) => a - b).map(id),
      keys,
      limit,
    }));
}

/**
 * Right cells over the cells of the truth and of rows that the truth lacks, all of which are wrong; an undecided cell
 * counts as wrong, a number within tolerance of the truth as right. Null figures where the truth is unknown.
 */
export function accuracyOf(
  rows: readonly OutcomeRow[],
  truth: Dataset | null,
): Pick<EpochReport, 'accuracy' | 'resolvedCells' | 'truthCells' | 'inventedRows'> {
  const resolvedCells = rows.reduce(
    (sum, row) => sum + row.values.filter((value) => value !== undefined).length,
    0,
  );
  if (!truth) return { accuracy: null, resolvedCells, truthCells: null, inventedRows: null };
  const truthCells = truth.size * truth.schema.fields.length;
  const tolerances = truth.schema.fields.map(({ tolerance }) => tolerance);
  /** What was decided of each record of the truth. */
  const decided = new Map<readonly Value[], readonly (Value | undefined)[]>();
  let inventedRows = 0;
  for (const { keyDigest: name, values, oprfElement: witness } of rows) {
    const entry = truth.get(witness ? keyDigest(truth.schema, values as readonly Value[]) : name);
    if (entry) decided.set(entry.values, values);
    else inventedRows++;
  }
  let right = 0;
  for (const [wanted, values] of decided)
    wanted.forEach((value, i) => {
      const found = values[i];
      if (found !== undefined && agree(found, value, tolerances[i]!)) right++;
    });
  const cells = truthCells + inventedRows * truth.schema.fields.length;
  return { accuracy: cells === 0 ? 1 : right / cells, resolvedCells, truthCells, inventedRows };
}
