/** Smaller messages cost little more than the statuses that cause them, and are never held back. */
const MIN_BYTES = 512;
const FIRST_PAUSE_TICKS = 2;
const MAX_PAUSE_TICKS = 32;

/**
 * Exponential backoff for copies of large messages. On a slow link a peer keeps asking for what is already on
 * its way, and each copy would delay everything behind it. The pause has a cap, so a lost message is still
 * replaced. This is no defence against Byzantine peers, which `Allowances` limit.
 */
export class ResendBackoff {
  readonly #sent = new Map<string, { readonly pause: number; readonly dueAt: number }>();
  #now = 0;

  /**
   * Returns whether a message may be sent now, and if so begins the next pause.
   * @param subject is equal for messages that are copies of each other
   */
  permits(peer: number, subject: string, bytes: number): boolean {
    if (bytes < MIN_BYTES) return true;
    const key = `${peer}/${subject}`;
    const last = this.#sent.get(key);
    if (last && this.#now < last.dueAt) return false;
    const pause = last ? Math.min(2 * last.pause, MAX_PAUSE_TICKS) : FIRST_PAUSE_TICKS;
    this.#sent.set(key, { pause, dueAt: this.#now + pause });
    return true;
  }

  /** Counts one period of the owner's timer, and forgets the messages that nobody needs any more. */
  tick(): void {
    this.#now++;
    for (const [key, { dueAt }] of this.#sent) {
      if (this.#now > dueAt + MAX_PAUSE_TICKS) this.#sent.delete(key);
    }
  }
}
