/**
 * Checks that a bank signs nothing in an epoch in which it signed before it lost its log. That is stricter than the
 * check for equivocation: a timeout that reports no lock contradicts no earlier statement, but can break agreement.
 */

import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { getOrInsert } from '../../../src/data/maps.js';
import type { BarrierStatus } from '../../../src/protocol/bank/barrier/status.js';
import type { Message } from '../../../src/protocol/wire/messages.js';
import { signaturesIn } from '../../../src/sim/invariants/equivocation.js';

/** Watches what honest banks send. */
export class SecondSignatureChecker {
  /** Called for each message in which a bank sends a signature of its own. */
  onSigned = (_bank: string, _manifest: Manifest): void => {};
  readonly #lossesByBank = new Map<string, number>();
  /** The number of logs that a bank had lost when it first signed, by bank, manifest and epoch. */
  readonly #lossesByEpoch = new Map<string, number>();
  /** The signatures on reconfigurations that have been sent. */
  readonly #reconfigurations = new Set<string>();

  constructor(private readonly violate: (violation: string) => void) {}

  onLogLost(bank: string): void {
    this.#lossesByBank.set(bank, (this.#lossesByBank.get(bank) ?? 0) + 1);
  }

  onMessage(manifest: Manifest, bank: string, message: Message): void {
    const [signed] = signaturesIn(message);
    if (signed) this.#onSignature(manifest, bank, signed.epoch, signed.place);
  }

  /** A restored state file may have a signature on a reconfiguration, which the bank repeats without signing. */
  onStatus(manifest: Manifest, bank: string, { epoch, consent }: BarrierStatus): void {
    const signature = consent?.signature && toHex(consent.signature);
    if (!signature || this.#reconfigurations.has(signature)) return;
    this.#reconfigurations.add(signature);
    this.#onSignature(manifest, bank, epoch, `reconfiguration ${epoch}`);
  }

  #onSignature(manifest: Manifest, bank: string, epoch: number, place: string): void {
    const losses = this.#lossesByBank.get(bank) ?? 0;
    const first = getOrInsert(
      this.#lossesByEpoch,
      `${bank}/${toHex(manifest.consortiumId)}/${epoch}`,
      () => losses,
    );
    if (first < losses) {
      this.violate(
        `second signature: ${bank} signed in epoch ${epoch} before its loss, and now signs ${place}`,
      );
    }
    this.onSigned(bank, manifest);
  }
}
