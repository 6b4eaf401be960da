import { getOrInsert } from '../../data/maps.js';
import type { Flow, Timeline } from '../../report/model/report.js';
import type { TraceEvent } from '../../virtual/trace.js';

/** The largest consortium whose timeline distinguishes receivers. Larger ones show only senders. */
const MAX_LINKED_BANKS = 16;
/**
 * The most flows (groups of messages with the same type, route and time) in a timeline. Beyond this number
 * they are merged.
 */
const MAX_FLOWS = 6000;

type Merged = { -readonly [K in keyof Flow]: Flow[K] };

/**
 * Records a `Timeline` in bounded memory. If there are too many flows, it first merges their receivers,
 * and then repeatedly doubles the interval to which times are rounded.
 */
export class TimelineRecorder {
  #flows = new Map<string, Merged>();
  #start = 0;
  #resolution = 1;
  #linked: boolean;

  constructor(
    private readonly banks: number,
    private readonly deltaMs: number,
  ) {
    this.#linked = banks <= MAX_LINKED_BANKS;
  }

  /** Clears the timeline, and counts time from `now`. */
  begin(now: number): void {
    this.#flows.clear();
    this.#start = now;
    this.#linked = this.banks <= MAX_LINKED_BANKS;
    // A bank sends a broadcast at one moment, so a resolution of Δ/40 loses no detail.
    this.#resolution = this.#linked ? 1 : Math.max(1, Math.ceil(this.deltaMs / 40));
  }

  /** Records a delivery. Other events, and messages sent in an earlier epoch, are ignored. */
  record(event: TraceEvent): void {
    if (event.kind !== 'deliver' || event.sentAt < this.#start) return;
    this.#add({
      step: event.label,
      from: event.from,
      to: event.to,
      sentMs: event.sentAt - this.#start,
      arrivedMs: event.at - this.#start,
      messages: 1,
      bytes: event.bytes.length,
    });
    while (this.#flows.size > MAX_FLOWS) this.#coarsen();
  }

  /** The timeline recorded since {@link begin}. */
  get timeline(): Timeline {
    const flows = [...this.#flows.values()].map((flow) => ({ ...flow }));
    return {
      deltaMs: this.deltaMs,
      resolutionMs: this.#resolution,
      endMs: Math.max(0, ...flows.map(({ arrivedMs }) => arrivedMs)),
      flows: flows.sort((a, b) => a.sentMs - b.sentMs),
    };
  }

  #add(flow: Flow): void {
    const sentMs = flow.sentMs - (flow.sentMs % this.#resolution);
    const to = this.#linked ? flow.to : null;
    // On a single link, messages with different arrival times stay apart. With merged receivers only the last
    // arrival is kept.
    const name = `${flow.step}/${flow.from}/${to}/${sentMs}/${this.#linked ? flow.arrivedMs : ''}`;
    const known = getOrInsert(this.#flows, name, () => ({ ...flow, to, sentMs, messages: 0, bytes: 0 }));
    known.arrivedMs = Math.max(known.arrivedMs, flow.arrivedMs);
    known.messages += flow.messages;
    known.bytes += flow.bytes;
  }

  #coarsen(): void {
    if (this.#linked) this.#linked = false;
    else this.#resolution *= 2;
    const flows = [...this.#flows.values()];
    this.#flows.clear();
    for (const flow of flows) this.#add(flow);
  }
}
