import { LINK_REFUSALS, type LinkEvent, type LinkRefusal } from './contract.js';

/** Counts every refusal, and tells of them at a rate that no stranger can raise. */
export class Reports {
  readonly counts = Object.fromEntries(Object.keys(LINK_REFUSALS).map((reason) => [reason, 0])) as Record<
    LinkRefusal,
    number
  >;
  readonly #untold = new Map<string, Extract<LinkEvent, { type: 'refused' }>>();

  constructor(readonly tell: (event: LinkEvent) => void = () => {}) {}

  refuse(reason: LinkRefusal, bank: string | null, address: string | null): void {
    this.counts[reason]++;
    const key = `${reason} ${bank ?? ''}`;
    const before = this.#untold.get(key);
    const event = { type: 'refused', reason, bank, address } as const;
    this.#untold.set(key, { ...event, count: before ? before.count + 1 : 0 });
    if (!before) this.tell({ ...event, count: 1 });
  }

  /** Tells what was held back. */
  flush(): void {
    for (const [key, event] of this.#untold) {
      if (event.count === 0) this.#untold.delete(key);
      else {
        this.#untold.set(key, { ...event, count: 0 });
        this.tell(event);
      }
    }
  }
}
