// Groups the rows of a protocol comparison and turns them into text, for both the terminal and the HTML page.

import { byteSize, counted, duration, grouped } from '../../../../report/text/numbers.js';
import type { Comparison, ComparisonRow, OperationsRow } from './model.js';

/** One run of a comparison: of a replication engine, or of a reconciliation protocol. */
export type AnyRow = ComparisonRow & Partial<OperationsRow>;

/** A quantity by which protocols are compared. */
export interface Measure {
  readonly key: 'messages' | 'bytes' | 'delays' | 'certificateBytes' | 'throughput';
  readonly title: string;
  readonly format: (value: number) => string;
}

const COMMON: readonly Measure[] = [
  { key: 'bytes', title: 'Bytes', format: byteSize },
  { key: 'messages', title: 'Messages', format: grouped },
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

/** Returns the parts of a comparison that have rows, with reconciliation first. */
export function partsOf({
  parameters: p,
  operations,
  reconciliation,
}: Comparison): readonly ComparisonPart[] {
  return [
    {
      id: 'reconciliation',
      title: 'Reconciliation',
      setting: `Each bank has ${counted(p.records, 'record')}, and on 1 % of the keys one bank has an error. One epoch runs, without statistics.`,
      note: [
        'In the formulas, n is the number of banks, D is the size of one bank’s records, and d is the size of the differing ones.',
        'With more than 16 banks, votes go only to the leader, which saves messages and adds two delays.',
        'Concordat’s formula for messages assumes n = 3f + 1 and equal tables.',
        'A run also sends corrections, in at most one message from each bank to each other.',
        'The formula for a certificate counts its signature and signers, and a run also counts what they signed.',
        'Naive broadcast is not compressed here.',
        'It shows every record to every bank and produces no certificate.',
      ].join(' '),
      measures: COMMON,
      ...sorted(reconciliation),
    },
    {
      id: 'operations',
      title: 'Replicated log',
      setting: [
        `Two banks submit ${counted(p.operations, 'operation')} in batches of ${p.batch}.`,
        `Links have a latency of ${p.latencyMs} ms, and each bank can send ${p.uplinkBytesPerMs / 125} Mbit/s.`,
      ].join(' '),
      note: [
        'In the formulas, n is the number of banks, q the quorum, e the number of log entries and P their total size.',
        'Messages and bytes are counted between banks, and include the checkpoints, heartbeats and commit notices that textbooks leave out.',
        'The linear engine puts waiting entries into one block, so it can stay below its formula; PBFT cannot.',
        'Delays are counted from the first request to its answer.',
        'The certificate is that of a checkpoint.',
        'Throughput is in simulated time, in which computation is free, so a short workload is limited by latency and not by bandwidth.',
      ].join(' '),
      measures: [...COMMON, { key: 'throughput', title: 'Operations/s', format: grouped } as const],
      ...sorted(operations),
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
  silent: 'f banks send nothing',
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
