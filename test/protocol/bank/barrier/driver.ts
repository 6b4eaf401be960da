/** Drives one real start barrier by hand. The tests and the explorer play its host and the other three banks. */

import { equalBytes } from '../../../../src/crypto/encoding/bytes.js';
import type {
  BarrierInput,
  BarrierOptions,
  BarrierOutput,
  BarrierTick,
  Relay,
} from '../../../../src/protocol/bank/barrier/effects.js';
import { StartBarrier } from '../../../../src/protocol/bank/barrier/start-barrier.js';
import {
  type BarrierStatus,
  decodeBarrierStatus,
  encodeBarrierStatus,
} from '../../../../src/protocol/bank/barrier/status.js';
import { type Instant, Schedule } from '../../../../src/protocol/bank/barrier/time.js';

export const DELTA = 1000;
export const DAY = 86_400_000;
/** The first scheduled time. The schedule is daily. */
export const NOON = Date.UTC(2030, 0, 1, 12);
/** The epoch in which the bank is. It is not the first of its manifest, so it may be reconfigured. */
export const EPOCH = 1;

/** Returns the id of a successor manifest. */
export const successorId = (successor: number): Uint8Array => new Uint8Array(32).fill(successor);

/** Returns a simulated signature. Byzantine banks of the tests call this only with their own index. */
export function signatureOf(bank: number, epoch: number, successor: Uint8Array): Uint8Array {
  const signature = new Uint8Array(64).fill(7);
  signature.set([bank, epoch, successor[0]!]);
  return signature;
}

const verifySignature = (bank: number, epoch: number, successor: Uint8Array, signature: Uint8Array) =>
  equalBytes(signature, signatureOf(bank, epoch, successor));

/** Returns a status of {@link EPOCH}. Unless they are given, the wish is the run, and a bank that offers to sign has stopped. */
export const statusOf = (changes: Partial<BarrierStatus> = {}): BarrierStatus => ({
  epoch: EPOCH,
  wish: changes.run ?? 0,
  stage: 'waiting',
  run: 0,
  served: 0,
  pending: null,
  hasStopped: Boolean(changes.consent),
  consent: null,
  ...changes,
});

/** Bank 0 of four, with a host that answers every task at once, unless it is `deferred`. */
export class Driver {
  barrier!: StartBarrier;
  /** The time on both clocks, as Unix time. */
  time = NOON - DAY / 2;
  /** The outputs since they were last taken. */
  outputs: BarrierOutput[] = [];
  /** The statuses that the bank has sent. */
  messages: { readonly to: number; readonly status: BarrierStatus }[] = [];
  /** The age at which an export that is read now becomes too old, or null. */
  maxAgeMs: number | null = null;
  /** The time of the last read. */
  readAt = 0;
  /** The records on the disk. */
  stored: { readonly epoch: number; readonly run: number; readonly readAt: number } | undefined;
  /** The last entry on the disk. */
  saved: Uint8Array | undefined;
  /** The tasks that the host leaves for the test to answer. */
  deferred: readonly BarrierOutput['type'][] = [];
  /** The operator's consent, which every tick reports. */
  consent: Uint8Array | null = null;
  /** The relay, which every tick reports. */
  relay: Relay | null = null;
  /** The other banks whose link is up. */
  linked: number[] = [];

  /** @param earlyMs the time by which the daily schedule precedes noon */
  constructor(
    private readonly options: Partial<BarrierOptions> = {},
    private readonly earlyMs = 0,
  ) {
    this.restart();
  }

  get status(): BarrierStatus {
    return this.barrier.status;
  }

  get sent(): number {
    return this.messages.length;
  }

  get now(): Instant {
    return { elapsed: this.time, wall: this.time };
  }

  restart(): this {
    const first = NOON - this.earlyMs;
    const daily = (time: number) => first + DAY * (Math.floor((time - first) / DAY) + 1);
    this.barrier = new StartBarrier({
      thresholds: { size: 4, faults: 1, quorum: 3 },
      self: 0,
      firstEpoch: 0,
      delta: DELTA,
      provingTime: 0,
      lingerMs: 20 * DELTA,
      pollMs: 200,
      follow: [],
      schedule: new Schedule(daily, NOON - DAY / 2),
      served: 0,
      verify: verifySignature,
      saved: this.saved,
      stored: this.stored,
      ...this.options,
    });
    return this.step({ type: 'sealed', next: EPOCH, run: 0 });
  }

  at(time: number): this {
    this.time = time;
    return this;
  }

  step(input: BarrierInput): this {
    const { persist, send, output } = this.barrier.step(input, this.now);
    this.saved = persist.at(-1) ?? this.saved;
    for (const { to, bytes } of send) this.messages.push({ to, status: decodeBarrierStatus(bytes)! });
    this.outputs.push(...output);
    for (const each of output) if (!this.deferred.includes(each.type)) this.#answer(each);
    return this;
  }

  /** Sets the operator's consent or, with null, withdraws it, and ticks. */
  consentTo(successor: Uint8Array | null): this {
    this.consent = successor;
    return this.tick();
  }

  /** Tells the bank that consensus has decided to stop before the epoch, and ticks. */
  stop(): this {
    return this.step({ type: 'stop-decided', epoch: EPOCH }).tick();
  }

  /** Delivers the statuses of banks 1 to 3, where null means that the link is down, and ticks. */
  hear(statuses: readonly (BarrierStatus | null)[], facts: Partial<BarrierTick> = {}): this {
    this.linked = statuses.flatMap((status, i) => (status ? [i + 1] : []));
    for (const from of this.linked)
      this.step({ type: 'message', from, bytes: encodeBarrierStatus(statuses[from - 1]!, this.time) });
    return this.tick(facts);
  }

  /** Ticks until the host has nothing more to answer. An export is changed only until it is read again. */
  tick(facts: Partial<BarrierTick> = {}): this {
    const before = this.outputs.length;
    this.step({
      type: 'tick',
      linked: this.linked,
      mayEnter: true,
      isRequested: false,
      isStartHeld: false,
      isExportChanged: false,
      evaluation: 'ready',
      allowedWaitMs: 0,
      consent: this.consent,
      relay: this.relay,
      ...facts,
    });
    const isAnswered = this.outputs
      .slice(before)
      .some(({ type }) => (type === 'read' || type === 'sign') && !this.deferred.includes(type));
    return isAnswered ? this.tick({ ...facts, isExportChanged: false }) : this;
  }

  /** Returns the outputs of one type. */
  emitted<T extends BarrierOutput['type']>(type: T): Extract<BarrierOutput, { type: T }>[] {
    return this.outputs.filter((each): each is Extract<BarrierOutput, { type: T }> => each.type === type);
  }

  #answer(output: BarrierOutput): void {
    if (output.type === 'read') {
      this.readAt = this.time;
      this.step({ type: 'records', expiresAt: this.maxAgeMs && this.time + this.maxAgeMs });
    } else if (output.type === 'store')
      this.stored = { epoch: output.epoch, run: output.run, readAt: this.readAt };
    else if (output.type === 'sign')
      this.step({
        type: 'signed',
        epoch: output.epoch,
        signature: signatureOf(0, output.epoch, output.successor),
      });
    else if (output.type === 'assemble') this.step({ type: 'assembled', epoch: output.epoch });
  }
}
