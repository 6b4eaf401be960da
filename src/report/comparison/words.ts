// Groups the rows of a protocol comparison and turns them into text, for both the terminal and the HTML page.
import type { Comparison, ComparisonRow, OperationsRow } from '../model/comparison.js';
import { byteSize, counted, duration, grouped } from '../text/numbers.js';

/** One run of a comparison: of a replication engine, or of a reconciliation protocol. */
export type AnyRow = ComparisonRow & Partial<OperationsRow>;

/** A quantity by which protocols are compared. */
export interface Measure {
  readonly key: 'messages' | 'bytes' | 'delays' | 'certificateBytes' | 'throughput';
  readonly title: string;
  readonly format: (value: number) => string;
}

const COMMON: readonly Measure[] = [
  { key: 'messages', title: 'Messages', format: grouped },
  { key: 'bytes', title: 'Bytes', format: byteSize },
  { key: 'delays', title: 'Delays', format: grouped },
  {
    key: 'certificateBytes',
    title: 'Certificate',
    format: (bytes) => (bytes === 0 ? 'none' : byteSize(bytes)),
  },
];

/** One part of a comparison: the replication engines, or reconciliation. */
export interface ComparisonPart {
  readonly id: string;
  readonly title: string;
  /** A description of the workload. */
  readonly setting: string;
  /** An explanation of the figures. */
  readonly note: string;
  readonly measures: readonly Measure[];
  readonly protocols: readonly string[];
  /** The runs without a fault. */
  readonly faultFree: readonly AnyRow[];
  /** The runs with a fault: for each fault and number of banks, one run of each protocol. */
  readonly faulty: readonly (readonly AnyRow[])[];
}

/** Returns the parts of a comparison that have rows. */
export function partsOf({
  parameters: p,
  operations,
  reconciliation,
}: Comparison): readonly ComparisonPart[] {
  return [
    {
      id: 'operations',
      title: 'Operations in one order',
      setting: `${counted(p.operations, 'operation')} of two banks in batches of ${p.batch}; links of ${p.latencyMs} ms, uplinks of ${p.uplinkBytesPerMs / 125} Mbit/s.`,
      note: 'n banks, q a quorum, e entries, P their bytes. Messages and bytes are those between banks, with the checkpoints, heartbeats and notices of commit that textbooks leave out. Linear decides entries that wait together in one block, and so can stay below its formula; PBFT does not. Delays run from the request of the first batch to its answer. The certificate is that of a checkpoint. Operations a second are in simulated time, in which computing is free; a short workload is bound by delays, not by uplinks.',
      measures: [...COMMON, { key: 'throughput', title: 'Operations/s', format: grouped } as const],
      ...sorted(operations),
    },
    {
      id: 'reconciliation',
      title: 'Reconciliation',
      setting: `${counted(p.records, 'record')} at each bank, 1 % of them in error somewhere; one epoch, without statistics.`,
      note: 'D is the bytes of a bank’s records, d of those that differ. Beyond 32 banks votes go to the leader and not to all: fewer messages, two delays more. Naive broadcast is not compressed here; it shows every record to every bank, and certifies nothing.',
      measures: COMMON,
      ...sorted(reconciliation),
    },
  ].filter(({ faultFree }) => faultFree.length > 0);
}

/** Returns the distinct values that the rows have for the property `key`, in order of first appearance. */
export const distinct = <K extends keyof AnyRow>(rows: readonly AnyRow[], key: K): AnyRow[K][] => [
  ...new Set(rows.map((row) => row[key])),
];

function sorted(rows: readonly AnyRow[]): Pick<ComparisonPart, 'protocols' | 'faultFree' | 'faulty'> {
  const faulty = rows.filter(({ fault }) => fault !== 'none');
  return {
    protocols: distinct(rows, 'protocol'),
    faultFree: rows.filter(({ fault }) => fault === 'none'),
    faulty: distinct(faulty, 'fault').flatMap((fault) =>
      distinct(faulty, 'banks').map((banks) =>
        faulty.filter((row) => row.fault === fault && row.banks === banks),
      ),
    ),
  };
}

const DATASET_FAULTS: Readonly<Record<string, string>> = {
  silent: 'f banks say nothing',
  falsify: 'f banks falsify records',
};

/**
 * The descriptions of the faults that the simulator injects into replication engines, by the fault's name.
 */
export type FaultDescriptions = Readonly<Record<string, { readonly description: string }>>;

/** Returns the description of a fault. */
export const faultInWords = (fault: string, known: FaultDescriptions): string =>
  known[fault]?.description ?? DATASET_FAULTS[fault] ?? fault;

const BROKEN: Readonly<Record<string, string>> = {
  termination: 'stalls',
  validity: 'executes it',
  acknowledged: 'client misled',
};

/** Describes the outcome of a run in two or three words. */
export function behaviour({ agreement, violations, durationMs, delays }: AnyRow): string {
  const kind = violations[0]?.split(':')[0];
  if (!agreement) return '✘ disagreement';
  if (kind !== undefined) return `✘ ${BROKEN[kind] ?? kind}`;
  return `✔ ${durationMs === undefined ? counted(delays, 'delay') : duration(durationMs)}`;
}

/** Formats the textbook's value of a measure; empty if it has none. */
export function textbookValue(row: AnyRow, { key, format: shown }: Measure): string {
  const value = row.textbook[key]?.value ?? null;
  return value === null ? '' : shown(value);
}
