import { LINK_REFUSALS, type LinkEvent, type LinkRefusal } from './types.js';

/** Counts every refusal, and rate-limits the events so that an attacker cannot flood the log. */
export class LinkReporter {
  readonly counts = Object.fromEntries(Object.keys(LINK_REFUSALS).map((reason) => [reason, 0])) as Record<
    LinkRefusal,
    number
  >;
  readonly #suppressed = new Map<string, Extract<LinkEvent, { type: 'refused' }>>();

  constructor(readonly emit: (event: LinkEvent) => void = () => {}) {}

  refuse(reason: LinkRefusal, bank: string | null, address: string | null, cause?: unknown): void {
    this.counts[reason]++;
    const key = `${reason} ${bank ?? ''}`;
    const before = this.#suppressed.get(key);
    const event = { type: 'refused', reason, bank, address, ...(cause !== undefined && { cause }) } as const;
    this.#suppressed.set(key, { ...event, count: before ? before.count + 1 : 0 });
    if (!before) this.emit({ ...event, count: 1 });
  }

  /** Reports that a link has come up. The refusals of that bank that await their summary are now past. */
  up(bank: string, address: string): void {
    for (const [key, event] of this.#suppressed) {
      if (event.bank === bank) this.#suppressed.set(key, { ...event, isPast: true });
    }
    this.emit({ type: 'up', bank, address });
  }

  /** Emits one summary for each kind of refusal that was suppressed since the last call. */
  flush(): void {
    for (const [key, event] of this.#suppressed) {
      if (event.count === 0) this.#suppressed.delete(key);
      else {
        this.#suppressed.set(key, { ...event, count: 0 });
        this.emit(event);
      }
    }
  }
}
