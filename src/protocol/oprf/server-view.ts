import type { OprfAnswer, OprfRefusal } from './messages.js';
import { MAX_JOBS } from './server.js';

/** Requests that are signed anew at one server's word between two ticks. */
const MAX_CORRECTIONS = 2 * MAX_JOBS;

/** What a client has from one server's own mouth. It governs what is sent to that server only, so a lie harms no other. */
export class ServerState {
  /** Whether there is evidence against it. */
  isFaulty = false;
  /** Elements of each request that it has not replied to, by the batch's id. */
  readonly awaited = new Map<string, number>();
  /** The period that it wants in requests, where that is not the client's. */
  wantedPeriodEnd: number | null = null;
  #reported = { periodEnd: -1, left: 0 };
  #sequence = 0;
  #corrections = 0;

  /** The sequence number of a new request. */
  nextSequence(): number {
    this.#sequence = Math.min(this.#sequence + 1, Number.MAX_SAFE_INTEGER);
    return this.#sequence;
  }

  /** Replies overtake each other; within a period what is left only falls. */
  onReply({ periodEnd, left }: OprfAnswer | OprfRefusal): void {
    if (
      periodEnd > this.#reported.periodEnd ||
      (periodEnd === this.#reported.periodEnd && left < this.#reported.left)
    )
      this.#reported = { periodEnd, left };
  }

  /** Whether it has room for one more request, and says that so many elements are covered beside all that are under way. */
  covers(elements: number): boolean {
    const due = [...this.awaited.values()].reduce((sum, each) => sum + each, elements);
    return this.awaited.size < MAX_JOBS && due <= this.#reported.left;
  }

  /** Takes over the period or the sequence number of a refusal for either, and says whether to ask again at once. */
  correct({ reason, periodEnd, sequence }: OprfRefusal): boolean {
    if (reason === 'period') this.wantedPeriodEnd = periodEnd;
    else if (reason === 'stale') this.#sequence = Math.max(this.#sequence, sequence);
    else return false;
    return this.#corrections++ < MAX_CORRECTIONS;
  }

  /** Takes what is under way for lost, but for the batches of these ids. */
  tick(open: ReadonlySet<string | undefined>): void {
    this.#corrections = 0;
    for (const id of this.awaited.keys()) if (!open.has(id)) this.awaited.delete(id);
  }
}
