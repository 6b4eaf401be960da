import type { Output } from '../../../src/protocol/effects/effects.js';
import type { Message } from '../../../src/protocol/wire/messages.js';
import { signaturesIn } from '../../../src/sim/invariants/equivocation.js';
import { InvariantChecker } from '../../../src/sim/invariants/invariant-checker.js';

/** The state of a bank that lost its storage. */
interface StorageLoss {
  /** The epoch in which the loss happened. */
  readonly epoch: number;
  /** Whether the bank has restarted. Messages sent during the crash were still signed with the log intact. */
  restarted: boolean;
  /** The last epoch in which the bank must not sign. It is null until enough other banks have answered it. */
  through: number | null;
}

/**
 * Adds the checks of amnesia. A bank that lost its storage does not know what it has signed, so it must sign
 * nothing until enough banks have answered it, and then nothing through the epoch that it reports. Until then
 * it counts towards f.
 */
export class StorageLossChecker extends InvariantChecker {
  readonly #losses = new Map<number, StorageLoss>();

  /** Records that an honest bank lost its storage in this epoch. */
  onStorageLoss(bank: number): void {
    this.#losses.set(bank, { epoch: this.epoch, restarted: false, through: null });
  }

  /** Records that a bank has restarted. */
  onRestart(bank: number): void {
    const loss = this.#losses.get(bank);
    if (loss) loss.restarted = true;
  }

  /** Checks an honest bank's reports of amnesia and recovery. */
  override onOutput(bank: number, output: Output): void {
    const loss = this.#losses.get(bank);
    // Only a bank that has lost its storage may report amnesia.
    if (output.type !== 'amnesia' || !loss) super.onOutput(bank, output);
    if (output.type !== 'recovered' || !loss) return;
    loss.through = output.through;
    // The bank may have signed in the epoch in which it lost its storage, but in no later one.
    if (output.through < loss.epoch)
      this.alarm('integrity', `${this.nameOf(bank)} signs again from epoch ${output.through + 1} on`);
  }

  /** Checks a message that an honest bank sends. */
  override onMessage(from: number, to: number, message: Message): void {
    super.onMessage(from, to, message);
    const loss = this.#losses.get(from);
    if (!loss?.restarted) return;
    for (const { place, epoch } of signaturesIn(message))
      if (loss.through === null || epoch <= loss.through)
        this.alarm('integrity', `${this.nameOf(from)} lost its log and signs: ${place}`);
  }

  /** Returns whether a bank is down or still recovering, and so need not finish this epoch. */
  override isExcused(bank: number): boolean {
    if (super.isExcused(bank)) return true;
    const loss = this.#losses.get(bank);
    if (!loss) return false;
    // One epoch is enough to query the other banks. After that, the simulation waits until the bank has
    // recovered.
    return this.epoch <= (loss.through ?? loss.epoch);
  }
}
