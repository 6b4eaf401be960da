/**
 * Limits the work that each peer can cause in one period, against amplification attacks. It is a fixed-window
 * rate limiter: its owner calls {@link renew} from a periodic timer.
 */
export class Allowances<Resource extends string> {
  readonly #spent = new Map<string, number>();

  /** @param limits the amount of each resource that one peer may use in a period */
  constructor(private readonly limits: Readonly<Record<Resource, number>>) {}

  /** Returns whether a peer has used all of a resource in this period. */
  isExhausted(peer: number, resource: Resource): boolean {
    return this.#spent.size > 0 && (this.#spent.get(`${peer}/${resource}/`) ?? 0) >= this.limits[resource];
  }

  /**
   * Charges a peer, and returns whether it is still within its limit.
   * @param subject gives the peer a separate allowance for this subject. The peer must not be able to invent
   * subjects, because each takes memory.
   */
  spend(peer: number, resource: Resource, amount = 1, subject: number | '' = ''): boolean {
    const key = `${peer}/${resource}/${subject}`;
    const spent = (this.#spent.get(key) ?? 0) + amount;
    this.#spent.set(key, spent);
    return spent <= this.limits[resource];
  }

  /** Starts a new period. */
  renew(): void {
    this.#spent.clear();
  }
}

/**
 * The number of messages with invalid signatures after which a peer is ignored for the rest of a period. An
 * honest replica sends none, and each costs its receiver a verification.
 */
export const MAX_FORGERIES = 4;
