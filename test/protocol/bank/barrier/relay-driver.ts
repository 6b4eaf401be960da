/** Drives one real start barrier through the linear start, with simulated signatures. */

import { createHash } from 'node:crypto';
import { equalBytes } from '../../../../src/crypto/encoding/bytes.js';
import type { BarrierOptions, StatusKeys } from '../../../../src/protocol/bank/barrier/effects.js';
import { type BarrierStatus, encodeBarrierStatus } from '../../../../src/protocol/bank/barrier/status.js';
import { Driver, NOON, statusOf } from './driver.js';

const ALL = [0, 1, 2, 3];

/** The three steps towards the run of the first noon. */
export const ENTRY = statusOf();
export const WISH = statusOf({ run: NOON });
export const READY = statusOf({ run: NOON, stage: 'ready' });

const sign = (bank: number, step: Uint8Array): Uint8Array =>
  new Uint8Array(createHash('shake256', { outputLength: 96 }).update(`${bank}`).update(step).digest());

const aggregate = (signatures: readonly Uint8Array[]): Uint8Array =>
  signatures.reduce((sum, each) => sum.map((byte, i) => byte ^ each[i]!));

/** Returns a step with the aggregate of these banks' signatures, by default of all four. */
export function signedBy(step: BarrierStatus, banks = ALL): BarrierStatus {
  const bytes = encodeBarrierStatus(step, 0);
  return { ...step, signature: aggregate(banks.map((bank) => sign(bank, bytes))) };
}

/** Bank 0 of four whose links are all up. Unless another is named, bank 3 is the relay. */
export class RelayDriver extends Driver {
  verifications = 0;

  constructor(options: Partial<BarrierOptions> = {}, relay = 3) {
    super(options);
    const keys: StatusKeys = {
      sign: (step) => sign(0, step),
      aggregate,
      verify: (step, signature) => {
        this.verifications++;
        return equalBytes(signature, aggregate(ALL.map((bank) => sign(bank, step))));
      },
    };
    this.relay = { bank: relay, keys };
    this.linked = [1, 2, 3];
  }

  /** Whether the bank's last status went to all banks without a signature. */
  get isBroadcasting(): boolean {
    const last = this.messages.at(-1);
    return last !== undefined && !last.status.signature;
  }

  /** Delivers one status, and ticks twice, as the host does after an aggregate. */
  receive(from: number, status: BarrierStatus): this {
    this.step({ type: 'message', from, bytes: encodeBarrierStatus(status, this.time) });
    return this.tick().tick();
  }

  /** Takes the bank through these steps, each with its aggregate. All but the entry happen at noon. */
  pass(...steps: BarrierStatus[]): this {
    for (const step of steps)
      this.at(step.wish || this.time)
        .tick()
        .receive(3, signedBy(step));
    return this;
  }
}
