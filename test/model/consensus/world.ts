/**
 * The model of consensus: an explicit-state model of the n − f honest banks, whose every step is taken by the
 * protocol's own `Safety` and `WriteAheadLog`. This file defines the states and moves. explore.ts and
 * ranked.ts search them, and docs/explanation/testing.md describes what is checked and what is abstracted.
 */

import type { Slot } from '../../../src/consortium/signing/slot.js';
import type { BankMachine, BankState } from './bank-machine.js';
import type { Space } from './bounds.js';
import { VALUES } from './bounds.js';
import { type Call, type Justification, keyOfCall } from './call.js';
import { Certificates, EMPTY_PAST } from './certificates.js';
import type { Property, Removal } from './removals.js';

const valueIndices = [...VALUES].map((_, value) => value);

/**
 * The states of the honest banks, as {@link BankState.id} in ascending order, because banks are
 * interchangeable.
 */
export type State = readonly number[];

/**
 * The calls that one bank makes in one step. A bank learns of a certificate only just before another call:
 * the knowledge can only forbid a vote or change what a timeout reports, so learning it earlier gains the
 * adversary nothing. With all rules in place, it matters only before a timeout.
 */
export type Move = readonly Call[];

/** The transition system of a consortium: its states, and the moves that are possible in them. */
export class World {
  /** The initial state, in which nothing is signed except the prefix of a removal. */
  readonly initial: State;
  /** The calls that each bank has made before the initial state. */
  readonly prefix: readonly (readonly Call[])[];
  /** One object for each distinct call, because transitions are memoised by its identity. */
  readonly #calls = new Map<string, Call>();
  readonly #moves = new Map<string, readonly Move[]>();

  constructor(
    readonly space: Space,
    readonly machine: BankMachine,
    readonly property: Property,
    readonly removal: Removal | null = null,
  ) {
    const given = removal?.prefix ?? [];
    this.prefix = Array.from({ length: space.honest }, (_, bank) =>
      given.filter((each) => each.bank === bank).map(({ call }) => this.intern(call)),
    );
    this.initial = this.afterPrefix()
      .map(({ id }) => id)
      .sort((a, b) => a - b);
  }

  /** Returns each bank's state after the prefix. */
  afterPrefix(): BankState[] {
    return this.prefix.map((calls) => this.applyMove(this.machine.initial, calls)!);
  }

  banks(state: State): BankState[] {
    return state.map((id) => this.machine.get(id));
  }

  signed(state: State, past = EMPTY_PAST): Certificates {
    return new Certificates(this.space, this.banks(state), this.removal, this.property === 'contents', past);
  }

  /** Returns the moves that any honest bank may attempt, given what has been signed. */
  moves(signed: Certificates): readonly Move[] {
    const known = this.#moves.get(signed.name);
    if (known) return known;
    const { slots, bounds } = this.space;
    const votes = slots.flatMap((slot) => [...this.prepares(signed, slot), ...this.commits(signed, slot)]);
    const timeouts = Array.from({ length: bounds.views }, (_, view) => this.timeout(view));
    const holds = slots.flatMap((slot) => this.holds(signed, slot));
    const moves = [
      ...[...votes, ...timeouts].map((call) => [call]),
      ...(this.removal?.learnsBeforeVote ? votes : timeouts).flatMap((call) =>
        holds.map((hold) => [hold, call]),
      ),
    ];
    this.#moves.set(signed.name, moves);
    return moves;
  }

  /** Returns a bank's state after a move, or null if the rules refuse the move or nothing changes. */
  applyMove(bankState: BankState, move: Move): BankState | null {
    let now = bankState;
    for (const call of move) {
      const next = this.machine.apply(now, call);
      if (typeof next === 'string' || next === now) return null;
      now = next;
    }
    return now;
  }

  timeout(view: number): Call {
    return this.intern({ act: 'timeout', view });
  }

  /** Returns the calls by which a bank learns of a prepare certificate of this slot. */
  holds(signed: Certificates, slot: Slot): Call[] {
    return this.certified(signed, slot).map((value) => this.intern({ act: 'hold', slot, value }));
  }

  /**
   * Returns the prepare votes that a bank may be asked for in this slot, with every justification that it can
   * be shown.
   */
  prepares(signed: Certificates, slot: Slot): Call[] {
    return this.#justifications(signed, slot).flatMap((justification) =>
      valueIndices.flatMap((value): Call[] =>
        this.#attestations(signed, slot, value).map((attested) =>
          this.intern({ act: 'prepare', slot, value, justification, attested }),
        ),
      ),
    );
  }

  /** Returns the commit votes of this slot, one for each certified value. */
  commits(signed: Certificates, slot: Slot): Call[] {
    return this.certified(signed, slot).map((value) => this.intern({ act: 'commit', slot, value }));
  }

  /** Returns the values that have a prepare certificate in this slot. */
  certified(signed: Certificates, slot: Slot): number[] {
    return valueIndices.filter((value) => signed.certified & this.space.bit(slot, value));
  }

  /** Describes how a state violates the property, or returns null. */
  violation(signed: Certificates): string | null {
    if (this.property === 'contents')
      return signed.preparedValues.includes(1) ? 'a value is prepared that no honest input attested' : null;
    return signed.decisions.length > 1 ? 'two values are decided' : null;
  }

  /**
   * Returns a lower bound on the steps to a violation: the votes that two values lack in their best slots,
   * plus the timeouts needed to reach those views. It is zero with all rules in place, since every state must
   * then be visited anyway.
   */
  distance(state: State): number {
    if (!this.removal || this.property !== 'agreement' || this.removal.smallerQuorums) return 0;
    const banks = this.banks(state);
    const needed = this.space.quorum - this.space.bounds.faults;
    const missing = (has: (bank: BankState) => unknown): number =>
      Math.max(0, needed - banks.filter(has).length);
    const older = this.removal.name === 'older-justification';
    const timeouts = Array.from({ length: this.space.bounds.views }, (_, view) =>
      view === 0 || this.removal!.name === 'unjustified'
        ? 0
        : missing((bank) => bank.timeouts[older ? 0 : view - 1] !== undefined),
    );
    const [a, b] = valueIndices.map((value) =>
      this.space.slots.map((slot) => {
        const bit = this.space.bit(slot, value);
        const prepares = this.removal!.uncertified ? 0 : missing((bank) => bank.prepared & bit);
        return { view: slot.view, votes: prepares + missing((bank) => bank.committed & bit) };
      }),
    );
    let least = Number.POSITIVE_INFINITY;
    for (const x of a!)
      for (const y of b!) least = Math.min(least, x.votes + y.votes + timeouts[Math.max(x.view, y.view)]!);
    return least;
  }

  /** Returns the one object that stands for this call. */
  intern(call: Call): Call {
    const name = keyOfCall(call);
    const known = this.#calls.get(name);
    if (known) return known;
    this.#calls.set(name, call);
    return call;
  }

  #justifications(signed: Certificates, { view }: Slot): (Justification | null)[] {
    if (view === 0) return [null];
    const earlier = this.removal?.name === 'older-justification' ? [...Array(view).keys()] : [view - 1];
    const shown = earlier.flatMap((of) => signed.timeoutValues(of).map((value) => ({ view: of, value })));
    return [null, ...shown];
  }

  /**
   * Returns the ways in which a value can be attested. When only agreement is checked, every value counts as
   * attested, so that rule never blocks a vote.
   */
  #attestations(signed: Certificates, slot: Slot, value: number): ('itself' | 'by all inputs' | 'no')[] {
    if (this.property === 'agreement') return ['by all inputs'];
    const shown = signed.attestedBy(value, slot.view) ? 'by all inputs' : 'no';
    return value === 0 ? ['itself', shown] : [shown];
  }
}
