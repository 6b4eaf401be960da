// The recorded trace of a run. The simulator runs to its end in a worker, and the page plays the recording
// back.

import type { StepInfo } from '../../../src/report/html/phases.js';
import type { Partition } from '../../../src/virtual/network.js';
import type { TraceEvent } from '../../../src/virtual/trace.js';

/** The state of one bank, as the page shows it. */
export interface BankDisplay {
  readonly state: string;
  /** The value that the bank has decided for each of the summary's `columns`; null while it has none. */
  readonly decided: readonly (string | null)[];
  readonly done: boolean;
  /** Whether an honest bank holds evidence against this bank. */
  readonly proven: boolean;
}

/** The first moment at which a Byzantine bank did something that an honest bank would not have done. */
export interface Departure {
  readonly bank: number;
  readonly at: number;
  readonly text: string;
}

/** The Byzantine banks that follow one strategy, and what they did. */
export interface Attack {
  readonly strategy: string;
  readonly description: string;
  readonly banks: readonly number[];
  /** The first departure of each of those banks that has one, in the order of their times. */
  readonly departures: readonly Departure[];
}

/** The outcome of a run. */
export interface RunSummary {
  readonly protocol: string;
  /** A run is `untested` if the banks agreed, but a fault that was asked for did not happen. */
  readonly grade: 'sound' | 'untested' | 'failed';
  readonly verdict: string;
  /** Sentences that explain the verdict. */
  readonly findings: readonly string[];
  /** The number of messages sent, including transmissions that were lost. */
  readonly messages: number;
  readonly bytes: number;
  /** The part of `bytes` that Byzantine banks sent. */
  readonly byzantineBytes: number;
  /** One entry for each strategy. Only Concordat's run has them. */
  readonly attacks?: readonly Attack[];
  /** The records that other banks could read, as text for the comparison table. */
  readonly shown: string;
  readonly banks: number;
  readonly byzantine: readonly number[];
  readonly partitions: readonly Partition[];
  /**
   * The titles of a few record fields or log entries that the page follows. `own` has each bank's version of
   * them.
   */
  readonly columns: readonly string[];
  readonly own: readonly (readonly string[])[];
}

/**
 * A run, recorded for playback. Times are simulated milliseconds, and all lists are in chronological order.
 */
export interface RecordedTrace extends RunSummary {
  /**
   * All deliveries by arrival time, stored as typed columns so that a worker can transfer them without
   * copying. `kind` is an index into `kinds`.
   */
  readonly flights: Readonly<Record<(typeof COLUMNS)[number], Float64Array>>;
  readonly kinds: readonly (StepInfo & { readonly name: string })[];
  /**
   * The longest flight that is drawn. Of a message that was held, queued or retransmitted, only this last
   * stretch is shown.
   */
  readonly flightMs: number;
  /** The times at which something happens. The player steps from one to the next. */
  readonly stops: Float64Array;
  readonly changes: readonly ({ readonly at: number; readonly bank: number } & Partial<BankDisplay>)[];
  /** The narration. An entry with `leader` names the bank that leads from then on. */
  readonly story: readonly { readonly at: number; readonly text: string; readonly leader?: number }[];
}

const COLUMNS = ['leaves', 'arrives', 'from', 'to', 'kind', 'bytes'] as const;

/** Returns the bytes that the honest banks sent in a run. */
export const honestBytes = ({ bytes, byzantineBytes }: RunSummary): number => bytes - byzantineBytes;

/** Returns the name that the page gives to a bank. */
export const bankName = (bank: number): string => `Bank ${bank + 1}`;

/** Names some banks once each, in ascending order: `Banks 1, 2 and 4`. */
export function bankNames(banks: readonly number[]): string {
  const numbers = [...new Set(banks)].sort((a, b) => a - b).map((bank) => String(bank + 1));
  return `${numbers.length === 1 ? 'Bank' : 'Banks'} ${new Intl.ListFormat('en-GB').format(numbers)}`;
}

/** Collects the deliveries, state changes and narration of a run into a {@link RecordedTrace}. */
export class TraceRecorder {
  readonly #flights: Record<(typeof COLUMNS)[number], number>[] = [];
  readonly #labels: string[] = [];
  readonly #changes: RecordedTrace['changes'][number][] = [];
  readonly #story = new Map<string, RecordedTrace['story'][number]>();

  constructor(
    private readonly flightMs: number,
    private readonly stepOf: (label: string) => StepInfo,
  ) {}

  /** The number of deliveries so far. */
  get delivered(): number {
    return this.#flights.length;
  }

  deliver({ at, sentAt, from, to, label, bytes }: Extract<TraceEvent, { kind: 'deliver' }>): void {
    if (!this.#labels.includes(label)) this.#labels.push(label);
    const leaves = Math.max(0, sentAt, at - this.flightMs);
    this.#flights.push({
      leaves,
      arrives: at,
      from,
      to,
      kind: this.#labels.indexOf(label),
      bytes: bytes.length,
    });
  }

  change(at: number, bank: number, display: Partial<BankDisplay>): void {
    this.#changes.push({ at, bank, ...display });
  }

  /**
   * Adds a sentence to the narration. A sentence that is added several times appears once, at its earliest
   * time.
   */
  narrate(at: number, text: string, leader?: number): void {
    if (at < (this.#story.get(text)?.at ?? Infinity))
      this.#story.set(text, { at, text, ...(leader !== undefined && { leader }) });
  }

  finish(summary: RunSummary): RecordedTrace {
    this.#changes.sort((a, b) => a.at - b.at);
    const end = Math.max(this.#flights.at(-1)?.arrives ?? 0, this.#changes.at(-1)?.at ?? 0);
    for (const { fromMs, untilMs } of summary.partitions) {
      if (fromMs <= end) this.narrate(fromMs, 'The network tears: messages across the gap are held up.');
      if (untilMs <= end) this.narrate(untilMs, 'The network heals.');
    }
    this.narrate(
      Math.max(end, ...[...this.#story.values()].map(({ at }) => at)),
      `The end. ${summary.verdict}.`,
    );
    const story = [...this.#story.values()].sort((a, b) => a.at - b.at);
    const moments = [
      0,
      ...this.#flights.flatMap(({ leaves, arrives }) => [leaves, arrives]),
      ...[...story, ...this.#changes].map(({ at }) => at),
    ];
    return {
      ...summary,
      flights: Object.fromEntries(
        COLUMNS.map((name) => [name, Float64Array.from(this.#flights, (flight) => flight[name])]),
      ) as RecordedTrace['flights'],
      kinds: this.#labels.map((name) => ({ name, ...this.stepOf(name) })),
      flightMs: this.flightMs,
      stops: Float64Array.from(new Set(moments)).sort(),
      changes: this.#changes,
      story,
    };
  }
}
