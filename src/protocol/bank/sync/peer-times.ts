/**
 * Shares a fetching bank's time equally among its peers. It is start-time fair queueing (Goyal, Vin and Cheng,
 * SIGCOMM 1996), with the wait for an answer in place of a packet's length.
 *
 * Equal numbers of requests would not do: a Byzantine peer that sends each correct part just in time would
 * set the pace of the whole transfer.
 */

import type { Outbox } from '../../../consortium/machine/effects.js';

/** The timer with which a bank measures a wait, since it has no clock. */
export const PEER_TIME_TIMER = 'peer-time';

/** The shortest step of a measurement, in Δ. Every request is charged at least this much. */
const MIN_STEP_DELTAS = 1 / 256;
/** A later step adds this share of the wait so far, which therefore bounds the error. */
const STEP_SHARE = 1 / 4;

/** Measures how long a bank waits for each peer, and chooses the one that has taken the least time. */
export class PeerTimes {
  /** The milliseconds that each peer has taken beyond the one that was chosen last. */
  readonly #excessByPeer = new Map<number, number>();
  /** The peer for which the bank is waiting, and the milliseconds that it was charged for this wait. */
  #wait: { readonly peer: number; chargedMs: number } | null = null;
  #totalMs = 0;

  /** @param delta the manifest's Δ in milliseconds */
  constructor(
    private readonly outbox: Outbox<unknown>,
    private readonly delta: number,
  ) {}

  /** The milliseconds of all waits so far. */
  get totalMs(): number {
    return this.#totalMs;
  }

  /** Returns the first of these peers that has taken the least time, and begins to wait for it. */
  waitForOneOf(peers: readonly number[]): number {
    const least = Math.min(...peers.map((peer) => this.#excessOf(peer)));
    const peer = peers.find((each) => this.#excessOf(each) === least)!;
    // No excess falls below zero. A peer that refuses at once could otherwise save up time, and waste it all
    // when the honest ones have arrived.
    for (const [each, excess] of this.#excessByPeer) {
      this.#excessByPeer.set(each, Math.max(0, excess - least));
    }

    this.#wait = { peer, chargedMs: 0 };
    this.onTimer();
    return peer;
  }

  /** Charges the next step of the wait in advance. */
  onTimer(): void {
    if (!this.#wait) return;
    const { chargedMs } = this.#wait;
    const stepMs = Math.ceil(Math.max(MIN_STEP_DELTAS * this.delta, STEP_SHARE * chargedMs));
    this.chargeUpTo(chargedMs + stepMs);
    this.outbox.timer(PEER_TIME_TIMER, stepMs);
  }

  /** Notes that the wait has lasted this long. On a busy host, the steps add up to less than that. */
  chargeUpTo(elapsedMs: number): void {
    const wait = this.#wait;
    if (!wait || elapsedMs <= wait.chargedMs) return;
    const addedMs = elapsedMs - wait.chargedMs;
    wait.chargedMs = elapsedMs;
    this.#totalMs += addedMs;
    this.#excessByPeer.set(wait.peer, this.#excessOf(wait.peer) + addedMs);
  }

  /** Ends the wait. */
  stop(): void {
    if (this.#wait) this.outbox.timer(PEER_TIME_TIMER, null);
    this.#wait = null;
  }

  /** Treats all peers as if they had taken the same time. */
  forget(): void {
    this.#excessByPeer.clear();
  }

  #excessOf(peer: number): number {
    return this.#excessByPeer.get(peer) ?? 0;
  }
}
