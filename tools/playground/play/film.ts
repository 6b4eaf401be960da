import type { Step } from '../../../src/report/html/phases.js';
import type { Partition } from '../../../src/sim/network/network.js';
import type { TraceEvent } from '../../../src/sim/network/trace.js';

/** How things stand with a bank. */
export interface Standing {
  readonly state: string;
  /** What it has decided for each column of the film; null for nothing yet. */
  readonly decided: readonly (string | null)[];
  readonly done: boolean;
  /** Whether an honest bank holds proof against it. */
  readonly proven: boolean;
}

/** What came of a run. */
export interface Summary {
  readonly protocol: string;
  readonly sound: boolean;
  readonly verdict: string;
  /** Sentences. */
  readonly findings: readonly string[];
  /** As sent, with transmissions that were lost. */
  readonly messages: number;
  readonly bytes: number;
  /** Which records other banks could read, in words. */
  readonly shown: string;
  readonly banks: number;
  readonly liars: readonly number[];
  readonly partitions: readonly Partition[];
  /** A few records or entries to follow, and each bank's own version of them. */
  readonly columns: readonly string[];
  readonly own: readonly (readonly string[])[];
}

/** A run, recorded to be played back. Times are simulated milliseconds; all lists are in their order. */
export interface Film extends Summary {
  /** Every delivery, by arrival, in columns, which cross from a worker at no cost. `kind` is a place in `kinds`. */
  readonly flights: Readonly<Record<(typeof COLUMNS)[number], Float64Array>>;
  readonly kinds: readonly (Step & { readonly name: string })[];
  /** No flight takes longer: a message that was held, queued or lost is shown on its last way. */
  readonly flightMs: number;
  /** Every moment at which something happens. */
  readonly stops: Float64Array;
  readonly changes: readonly ({ readonly at: number; readonly bank: number } & Partial<Standing>)[];
  /** What happens, in sentences; `leader` leads from then on. */
  readonly story: readonly { readonly at: number; readonly text: string; readonly leader?: number }[];
}

const COLUMNS = ['leaves', 'arrives', 'from', 'to', 'kind', 'bytes'] as const;

/** What the page calls a bank. */
export const bankName = (bank: number): string => `Bank ${bank + 1}`;

/** Makes a film of a trace. */
export class Camera {
  readonly #flights: Record<(typeof COLUMNS)[number], number>[] = [];
  readonly #labels: string[] = [];
  readonly #changes: Film['changes'][number][] = [];
  readonly #story = new Map<string, Film['story'][number]>();

  constructor(
    private readonly flightMs: number,
    private readonly stepOf: (label: string) => Step,
  ) {}

  /** Deliveries so far. */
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

  change(at: number, bank: number, standing: Partial<Standing>): void {
    this.#changes.push({ at, bank, ...standing });
  }

  /** Each sentence is told once, at the earliest time given. */
  tell(at: number, text: string, leader?: number): void {
    if (at < (this.#story.get(text)?.at ?? Infinity))
      this.#story.set(text, { at, text, ...(leader !== undefined && { leader }) });
  }

  film(summary: Summary): Film {
    this.#changes.sort((a, b) => a.at - b.at);
    const end = Math.max(this.#flights.at(-1)?.arrives ?? 0, this.#changes.at(-1)?.at ?? 0);
    for (const { fromMs, untilMs } of summary.partitions) {
      if (fromMs <= end) this.tell(fromMs, 'The network tears: messages across the gap are held up.');
      if (untilMs <= end) this.tell(untilMs, 'The network heals.');
    }
    this.tell(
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
      ) as Film['flights'],
      kinds: this.#labels.map((name) => ({ name, ...this.stepOf(name) })),
      flightMs: this.flightMs,
      stops: Float64Array.from(new Set(moments)).sort(),
      changes: this.#changes,
      story,
    };
  }
}
