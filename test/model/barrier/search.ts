/**
 * Explores every state that three real start barriers and one Byzantine bank can reach in one epoch.
 *
 * The network is not part of the state. At every tick a bank sees, of each honest peer, nothing, its current
 * status, or any promise (`go`, or a consent) that the peer has ever made. Of the Byzantine bank it sees any of
 * {@link lies}. The honest banks are alike, so states that differ by a rotation of them are explored once.
 */

import { equalBytes } from '../../../src/crypto/encoding/bytes.js';
import type { BarrierOptions, BarrierOutput } from '../../../src/protocol/bank/barrier/effects.js';
import type { BarrierStatus } from '../../../src/protocol/bank/barrier/status.js';
import { requestedRun } from '../../../src/protocol/bank/barrier/time.js';
import { DAY, EPOCH, NOON, signatureOf, statusOf, successorId } from '../../protocol/bank/barrier/driver.js';
import { BankMachine, type BankState, type Event, type Outcome, type Transition } from './bank-machine.js';

export interface BarrierBounds {
  /** The day on which each bank's clock starts. The schedule is daily, and its first time is on day 0. */
  readonly days: readonly [number, number, number];
  /** The number of times that a bank's clock jumps to the next scheduled time, up to that of day 1. */
  readonly jumps: number;
  /** The number of successors between which operators may change their minds. */
  readonly successors: number;
  /** The number of changes to the operators' folders. */
  readonly placements: number;
  readonly crashes: number;
  /** Whether the Byzantine bank also names a run of its own, which makes honest banks fall back to a further one. */
  readonly inventsRun: boolean;
  /** The time by which the schedule precedes noon. Only a time within a minute is changed by rounding. */
  readonly earlyMs: number;
  /** The value that consensus decides. A stop is decided as soon as a bank wants it. */
  readonly outcome: Outcome;
}

const CALM: BarrierBounds = {
  days: [0, 0, 0],
  jumps: 0,
  successors: 0,
  placements: 0,
  crashes: 0,
  inventsRun: false,
  earlyMs: 0,
  outcome: 'draft',
};
export const ONE_RUN: BarrierBounds = { ...CALM, crashes: 1, inventsRun: true };
export const HANDSHAKE: BarrierBounds = {
  ...CALM,
  days: [-1, -1, -1],
  successors: 2,
  placements: 3,
  outcome: 'stop',
};

/** The worlds of `node tools/run.mjs test/model/main.ts barrier`. */
export const BARRIER_WORLDS: Readonly<Record<string, BarrierBounds>> = {
  'one run, a crash': ONE_RUN,
  'one clock behind, a crash': { ...CALM, days: [-1, 0, 0], crashes: 1 },
  'one clock a day ahead': { ...CALM, days: [0, 0, 1] },
  'one clock jumps a day': { ...CALM, jumps: 1 },
  'wishes are rounded to the minute': { ...CALM, days: [-1, 0, 0], crashes: 1, earlyMs: 30_000 },
  'two successors, a crash': { ...HANDSHAKE, placements: 4, crashes: 1 },
  'a successor loses the race with the epoch': { ...CALM, successors: 1, placements: 2 },
  'a successor wins that race': { ...CALM, successors: 1, placements: 2, outcome: 'stop' },
};

/** Weaker barriers, each with a world and the violation that the search must find in it. */
export const WEAKENINGS: readonly (readonly [string, BarrierBounds, Partial<BarrierOptions>, RegExp])[] = [
  ['one bank is believed', ONE_RUN, { thresholds: { size: 4, faults: 0, quorum: 3 } }, /^(validity|haste):/],
  ['two ready banks are a quorum', ONE_RUN, { thresholds: { size: 4, faults: 1, quorum: 2 } }, /^haste:/],
  ['all banks are needed', ONE_RUN, { thresholds: { size: 4, faults: 1, quorum: 4 } }, /^termination:/],
  [
    'two consents are a quorum',
    HANDSHAKE,
    { thresholds: { size: 4, faults: 1, quorum: 2 } },
    /^(consent|signatures):/,
  ],
  ['signatures are not verified', HANDSHAKE, { verify: () => true }, /^signatures:/],
  [
    'a restart loses the promises',
    { ...HANDSHAKE, placements: 4, crashes: 1 },
    { saved: undefined },
    /^succession:/,
  ],
];

/** A bank with its past. */
interface Bank {
  readonly id: number;
  readonly state: BankState;
  /** The statuses with a promise that it has announced, by their text. */
  readonly promises: ReadonlyMap<string, BarrierStatus>;
  /** Facts such as "go/run", "ready/run", "consent/successor", "signed/successor" and "stored/successor". */
  readonly facts: ReadonlySet<string>;
  /** The last run that it began, with the day on which it read those records. */
  readonly begun: BankState['stored'];
}

interface World {
  readonly banks: readonly Bank[];
  readonly jumps: number;
  readonly placements: number;
  readonly crashes: number;
}

/** The day on which liveness is checked. No clock has reached it before. */
const LAST_DAY = 2;

/** In the explorer every bank is bank 0 to itself, so a signature does not depend on its signer. */
const verify: BarrierOptions['verify'] = (_, epoch, successor, signature) =>
  equalBytes(signature, signatureOf(0, epoch, successor));

const textOf = (status: BarrierStatus | null): string => {
  if (!status) return '';
  const { epoch, wish, stage, run, pending, hasStopped, consent } = status;
  return [
    epoch,
    wish,
    stage,
    run,
    pending?.[0],
    hasStopped,
    consent?.successor[0],
    consent?.signature?.[1],
    consent?.done,
  ].join();
};

/** Returns the statuses that a Byzantine bank tries on a bank that sees these. */
function lies(
  seen: readonly (BarrierStatus | null)[],
  { successors, inventsRun }: BarrierBounds,
): (BarrierStatus | null)[] {
  const named = seen.flatMap((status) => (status ? [status.wish, status.run] : []));
  const runs = new Set([...named.filter((run) => run > 0), ...(inventsRun ? [NOON + 7] : [])]);
  const consents = Array.from({ length: successors }, (_, i) => successorId(i + 1)).flatMap((successor) =>
    [null, EPOCH, EPOCH + 1].map((signedFor) => ({
      successor,
      signature: signedFor ? signatureOf(0, signedFor, successor) : null,
      done: false,
    })),
  );
  return [
    null,
    statusOf({ epoch: EPOCH + 1, served: NOON }),
    ...[...runs].flatMap((run) =>
      (['ready', 'go', 'withdrawn'] as const).map((stage) => statusOf({ run, stage })),
    ),
    ...consents.map((consent) => statusOf({ consent, pending: consent.successor })),
  ];
}

class Search {
  readonly machine: BankMachine;
  readonly #banks = new Map<string, Bank>();
  readonly #heard = new Map<string, readonly Transition[]>();
  readonly #transitions = new Map<string, Transition>();
  readonly #steps = new Map<string, readonly Transition[]>();
  readonly #followers = new Map<Transition, Map<Bank, Bank>>();
  readonly #live = new Set<string>();

  constructor(
    private readonly bounds: BarrierBounds,
    options: Partial<BarrierOptions>,
  ) {
    this.machine = new BankMachine({ verify, ...options }, bounds.earlyMs, bounds.outcome);
  }

  get initial(): World {
    const banks = this.bounds.days.map((day) => {
      const state = this.#apply(this.machine.initial, { type: 'day', day }).next;
      return this.#intern({ state, promises: new Map(), facts: new Set(), begun: null });
    });
    return { banks, jumps: 0, placements: 0, crashes: 0 };
  }

  /** Calls `visit` with each successor of a world. Returns the first violation of a step, or null. */
  expand(world: World, visit: (next: World) => void): string | null {
    const { jumps, successors, placements, crashes } = this.bounds;
    for (const turn of [0, 1, 2]) {
      const [bank, ...peers] = [0, 1, 2].map((i) => world.banks[(turn + i) % 3]!) as [Bank, Bank, Bank];
      const { state } = bank;
      const ticks = this.#ticks(bank, peers);
      const moves: [Transition, Partial<World>][] = ticks.map((each) => [each, {}]);
      if (world.jumps < jumps && state.day + 1 < LAST_DAY)
        moves.push([this.#apply(state, { type: 'day', day: state.day + 1 }), { jumps: world.jumps + 1 }]);
      if (world.crashes < crashes)
        moves.push([this.#apply(state, { type: 'crash' }), { crashes: world.crashes + 1 }]);
      for (let successor = 0; successor <= successors && world.placements < placements; successor++)
        if (successor !== state.placed)
          moves.push([
            this.#apply(state, { type: 'place', successor }),
            { placements: world.placements + 1 },
          ]);
      for (const [transition, used] of moves) {
        const banks = [this.#after(bank, transition), ...peers];
        for (const output of transition.outputs) {
          const violation = violationOf(output, bank, banks, this.bounds.outcome);
          if (violation) return violation;
        }
        const isTick = ticks.includes(transition);
        const { offered, day } = transition.next;
        if (isTick && offered > 0 && banks[0]!.begun!.day < day)
          return 'freshness: old records stay on offer';
        visit({ ...world, ...used, banks });
      }
    }
    return null;
  }

  /**
   * Checks that the honest banks get on by themselves once the network is timely and the next scheduled time has
   * come. If they are to stop, and none has signed another successor, operators who all place the first one get it.
   * Otherwise they get an epoch with that day's records.
   */
  livenessViolation({ banks }: World): string | null {
    const has = (prefix: string) =>
      banks.some(({ facts }) => [...facts].some((fact) => fact.startsWith(prefix)));
    const states = banks.map(({ state }) => state);
    const run = NOON + LAST_DAY * DAY - this.bounds.earlyMs;
    const runs = this.bounds.earlyMs > 0 ? [run, requestedRun(run)] : [run];
    const isFresh = ({ offered, stored }: BankState, first: BankState) =>
      runs.includes(offered) && offered === first.offered && stored?.day === LAST_DAY;
    const { outcome } = this.bounds;
    if (outcome === 'draft' && !this.#settles(states, 0, isFresh))
      return 'termination: the banks begin no common run';
    const isOpen = outcome === 'stop' && !has('signed/2');
    if (isOpen && !this.#settles(states, 1, ({ status }) => status.consent?.done === true))
      return 'termination: a unanimous reconfiguration is not completed';
    return null;
  }

  #settles(
    start: readonly BankState[],
    successor: number,
    isDone: (state: BankState, first: BankState) => boolean,
  ): boolean {
    const key = `${successor}/${start.map(({ id }) => id)}`;
    if (this.#live.has(key)) return true;
    let states = start
      .map((state) => this.#apply(state, { type: 'place', successor }).next)
      .map((state) => this.#apply(state, { type: 'day', day: LAST_DAY }).next);
    const areDone = () => states.every((state) => isDone(state, states[0]!));
    for (let round = 0; round < 8 && !areDone(); round++) {
      const before = states;
      states = before.map((state, i) => {
        const statuses = [before[(i + 1) % 3]!.status, before[(i + 2) % 3]!.status, null];
        return this.#apply(state, { type: 'hear', statuses }).next;
      });
    }
    this.#live.add(key);
    return areDone();
  }

  /** Returns the distinct results of a tick, over everything that the bank may see. */
  #ticks({ state }: Bank, peers: readonly Bank[]): readonly Transition[] {
    const key = `${state.id}/${peers[0]!.id}/${peers[1]!.id}`;
    return memoized(this.#steps, key, () => {
      const [ones, others] = peers.map(({ state: { status }, promises }) => [
        null,
        status,
        ...promises.values(),
      ]);
      const results = ones!.flatMap((one) => others!.flatMap((other) => this.#hear(state, one, other)));
      return [...new Set(results)];
    });
  }

  #hear(state: BankState, one: BarrierStatus | null, other: BarrierStatus | null): readonly Transition[] {
    // The barrier tells its peers apart only by their signatures.
    const isSigned = one?.consent?.signature || other?.consent?.signature;
    if (!isSigned && textOf(one) > textOf(other)) return this.#hear(state, other, one);
    return memoized(this.#heard, `${state.id}/${textOf(one)}/${textOf(other)}`, () => {
      const results = lies([state.status, one, other], this.bounds).map((lie) => {
        const transition = this.machine.apply(state, { type: 'hear', statuses: [one, other, lie] });
        const outputs = transition.outputs.map((each) =>
          JSON.stringify(each, (_, v) => (v instanceof Uint8Array ? [v[0], v[1]] : v)),
        );
        return memoized(this.#transitions, `${state.id}>${transition.next.id}/${outputs}`, () => transition);
      });
      return [...new Set(results)];
    });
  }

  #apply(state: BankState, event: Event): Transition {
    const text = event.type === 'hear' ? event.statuses.map(textOf).join('/') : Object.values(event).join();
    return memoized(this.#transitions, `${state.id}/${text}`, () => this.machine.apply(state, event));
  }

  /** Returns a bank after a transition, with what it has announced and done added to its past. */
  #after(bank: Bank, transition: Transition): Bank {
    return memoized(
      memoized(this.#followers, transition, () => new Map<Bank, Bank>()),
      bank,
      () => {
        const { next: state, outputs } = transition;
        const { status } = state;
        const promises = new Map(bank.promises);
        const facts = new Set(bank.facts);
        if (status.stage === 'go')
          promises.set(`go/${status.run}`, statusOf({ stage: 'go', run: status.run }));
        if (status.consent) promises.set(`consent/${status.consent.successor[0]}`, status);
        if (status.stage === 'ready' || status.stage === 'go') facts.add(`ready/${status.run}`);
        for (const promise of promises.keys()) facts.add(promise);
        for (const output of outputs) {
          if (output.type === 'sign') facts.add(`signed/${output.successor[0]}`);
          if (output.type === 'assemble') facts.add(`stored/${output.successor[0]}`);
        }
        const begun = outputs.some(({ type }) => type === 'begin') ? state.stored : bank.begun;
        return this.#intern({ state, promises, facts, begun });
      },
    );
  }

  #intern(bank: Omit<Bank, 'id'>): Bank {
    const { state, promises, facts, begun } = bank;
    const key = [
      state.id,
      [...promises.values()].map(textOf).sort(),
      [...facts].sort(),
      begun?.run,
      begun?.day,
    ].join('|');
    return memoized(this.#banks, key, () => ({ id: this.#banks.size, ...bank }));
  }
}

function memoized<K, V>(cache: Map<K, V>, key: K, compute: () => V): V {
  let value = cache.get(key);
  if (value === undefined) {
    value = compute();
    cache.set(key, value);
  }
  return value;
}

/**
 * Checks one output of a bank against the past of all honest banks.
 * @param banks the banks after the step, the acting one first
 */
function violationOf(
  output: BarrierOutput,
  before: Bank,
  banks: readonly Bank[],
  outcome: Outcome,
): string | null {
  const { state, facts } = banks[0]!;
  const count = (fact: string): number => banks.filter((bank) => bank.facts.has(fact)).length;
  const own = (prefix: string): number => [...facts].filter((fact) => fact.startsWith(prefix)).length;
  switch (output.type) {
    case 'read':
      if (output.run % 1000 === 7)
        return 'validity: a bank prepares a run that only the Byzantine bank named';
      return banks.some((bank) => bank.state.day >= 0)
        ? null
        : 'validity: a run is prepared before any is due';
    case 'store':
      return count(`ready/${output.run}`) >= 2 ? null : 'haste: a bank says go before a quorum is ready';
    case 'begin':
      if (before.state.status.hasStopped) return 'exclusion: a bank begins a run after it has stopped';
      if (state.stored?.run !== output.run) return 'freshness: a run begins with the records of another';
      if (state.stored.day !== state.day) return "freshness: a run begins with an earlier day's records";
      if ((before.begun?.run ?? 0) > output.run) return 'commitment: a bank returns to an earlier run';
      if (before.begun?.run === output.run && before.begun.day !== state.day)
        return 'commitment: a bank changes its records in a run';
      return count(`go/${output.run}`) >= 2 ? null : 'haste: a run begins before 2f + 1 banks say go';
    case 'sign':
      if (state.placed !== output.successor[0]) return "consent: a bank signs without its operator's consent";
      if (own('signed/') > 1) return 'succession: a bank signs two successors';
      if (outcome === 'draft') return 'exclusion: a bank signs although the banks run the epoch';
      return count(`consent/${output.successor[0]}`) >= 2
        ? null
        : 'consent: a bank signs before a quorum consents';
    case 'assemble': {
      const { epoch, successor, signatures } = output;
      const valid = signatures.filter(({ signature }) => verify(0, epoch, successor, signature));
      if (valid.length < signatures.length || valid.length < 3) return 'signatures: no quorum has signed';
      return count('stored/1') > 0 && count('stored/2') > 0 ? 'succession: there are two successors' : null;
    }
    default:
      return null;
  }
}

/**
 * Explores all states within the bounds.
 * @param options replaces options of the barrier, to see what a weaker one allows
 * @returns the number of states of all banks and of one bank, and the first violation
 */
export function searchBarrier(bounds: BarrierBounds, options: Partial<BarrierOptions> = {}) {
  const search = new Search(bounds, options);
  const seen = new Set<string>();
  const queue: World[] = [];
  const visit = (world: World): void => {
    const [a, b, c] = world.banks.map(({ id }) => id);
    const rotation = [`${a},${b},${c}`, `${b},${c},${a}`, `${c},${a},${b}`].sort()[0];
    const key = `${rotation}/${world.jumps}/${world.placements}/${world.crashes}`;
    if (seen.has(key)) return;
    seen.add(key);
    queue.push(world);
  };
  visit(search.initial);
  let violation: string | null = null;
  for (let world = queue.pop(); world && !violation; world = queue.pop())
    violation = search.expand(world, visit) ?? search.livenessViolation(world);
  return { states: seen.size, bankStates: search.machine.size, violation };
}
