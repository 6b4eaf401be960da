import { describe, expect, it } from 'vitest';
import { BankMachine, type BankState } from './consensus/bank-machine.js';
import { type Bounds, Space } from './consensus/bounds.js';
import type { Call } from './consensus/call.js';
import { explore } from './consensus/explore.js';
import { livenessViolation } from './consensus/liveness.js';
import { exploreRanked } from './consensus/ranked.js';
import { World } from './consensus/world.js';

const four = (views: number, slots: number): Bounds => ({ banks: 4, faults: 1, views, slots });
const worldOf = (bounds: Bounds, property: 'agreement' | 'contents' = 'agreement'): World => {
  const space = new Space(bounds);
  return new World(space, new BankMachine(space), property);
};

describe('in every state that Byzantine banks and the network can bring honest banks into', () => {
  it.each([
    { bounds: four(1, 3), states: 2154 },
    { bounds: four(2, 1), states: 469 },
    { bounds: four(2, 2), states: 15507 },
    { bounds: { banks: 5, faults: 1, views: 2, slots: 1 }, states: 655 },
    { bounds: { banks: 7, faults: 2, views: 1, slots: 2 }, states: 825 },
  ])('one value is decided, and an honest leader can finish: $bounds', ({ bounds, states }) => {
    const world = worldOf(bounds);
    const blocked = new Set<string>();
    const ranked = exploreRanked(world, ({ state, past }, view) => {
      const reason = livenessViolation(world, state, view, past);
      if (reason) blocked.add(reason);
    });
    expect(ranked.reason).toBeNull();
    expect([...blocked]).toEqual([]);
    expect(ranked.states).toBe(states);
    // The check is not vacuous: some value is decided, and each of the two can be prepared.
    const { last } = ranked;
    expect(last.some(({ past }) => past.decided !== 0)).toBe(true);
    const prepared = last.reduce((union, { past }) => union | past.prepared, 0);
    expect([prepared & 1, prepared & 2]).toEqual([1, 2]);
  });

  it('only what all honest inputs attested is prepared', () => {
    expect(explore(worldOf(four(1, 2), 'contents')).found).toBeNull();
  });
});

describe('exploring by ranks', () => {
  it('finds the same outcomes as every order of steps', () => {
    const [one, other] = [worldOf(four(1, 2)), worldOf(four(1, 2))];
    const outcomes = new Set<string>();
    const { states } = explore(one, (state) => {
      const { prepared, decided } = one.signed(state);
      outcomes.add(`${prepared}/${decided}`);
    });
    const { last } = exploreRanked(other);
    expect(new Set(last.map(({ past }) => `${past.prepared}/${past.decided}`))).toEqual(outcomes);
    expect(states).toBe(32196);
    expect(outcomes.size).toBeGreaterThan(20);
  });

  it('distinguishes a timeout certificate that names no value from no certificate', () => {
    const world = worldOf(four(2, 1));
    const before = world.moves(world.signed(world.initial)).flat();
    const gaveUp = world.applyMove(world.machine.initial, [world.timeout(0)])!;
    const state = [world.machine.initial.id, gaveUp.id, gaveUp.id];
    const later = world.moves(world.signed(state)).flat();
    const inViewOne = (call: Call): boolean => call.act === 'prepare' && call.justification?.view === 0;
    expect([before.some(inViewOne), later.some(inViewOne)]).toEqual([false, true]);
  });

  // The following tests check the assumptions of the reduction against the protocol's own rules.
  const space = new Space(four(2, 1));
  const machine = new BankMachine(space);
  const world = new World(space, machine, 'agreement');
  exploreRanked(world);
  const ranked = [...machine.all];
  const calls = space.slots.flatMap((slot): Call[] =>
    [0, 1].flatMap((value): Call[] => [
      { act: 'commit', slot, value },
      ...[null, 0, 1].map(
        (named): Call => ({
          act: 'prepare',
          slot,
          value,
          justification: slot.view > 0 ? { view: slot.view - 1, value: named } : null,
          attested: 'by all inputs',
        }),
      ),
    ]),
  );

  it('is sound: a bank signs in the order of ranks', () => {
    let refused = 0;
    for (const bankState of ranked)
      for (const call of calls) {
        if (rankOf(call) >= lastRank(bankState)) continue;
        const next = machine.apply(bankState, call);
        expect(typeof next === 'string' || next === bankState).toBe(true);
        refused++;
      }
    expect(refused).toBeGreaterThan(100);
  });

  it('is sound: the rules read nothing of lower ranks except the lock', () => {
    let compared = 0;
    for (const bankState of ranked) {
      const lockOnly = machine.fromLog(bankState.log.filter(({ type }) => type === 'locked'));
      for (const call of calls.filter((each) => rankOf(each) > lastRank(bankState))) {
        expect(gained(lockOnly, machine.apply(lockOnly, call))).toEqual(
          gained(bankState, machine.apply(bankState, call)),
        );
        compared++;
      }
    }
    expect(compared).toBeGreaterThan(100);
  });

  it('is sound: knowing a certificate never enables a vote', () => {
    let compared = 0;
    for (const bankState of ranked) {
      const lockless = machine.fromLog(bankState.log.filter(({ type }) => type !== 'locked'));
      for (const call of calls) {
        const next = machine.apply(bankState, call);
        if (typeof next === 'string') continue;
        const free = gained(lockless, machine.apply(lockless, call));
        expect(free).toMatchObject({
          prepared: next.prepared & ~bankState.prepared,
          committed: next.committed & ~bankState.committed,
        });
        compared++;
      }
    }
    expect(compared).toBeGreaterThan(20);
  });

  /** Returns the rank of a vote: two ranks for each slot. The timeouts of a view rank above its last slot. */
  function rankOf(call: Call): number {
    return call.act === 'timeout' ? 0 : 2 * space.order(call.slot) + (call.act === 'commit' ? 1 : 0);
  }

  function lastRank({ prepared, committed, timeouts }: BankState): number {
    const highest = (mask: number): number => Math.floor((31 - Math.clz32(mask)) / 2);
    return Math.max(
      prepared === 0 ? -1 : 2 * highest(prepared),
      committed === 0 ? -1 : 2 * highest(committed) + 1,
      timeouts.length === 0 ? -1 : 2 * timeouts.length * space.bounds.slots - 0.5,
    );
  }

  function gained(before: BankState, after: BankState | string): unknown {
    if (typeof after === 'string') return after;
    return {
      prepared: after.prepared & ~before.prepared,
      committed: after.committed & ~before.committed,
      lock: after.lock,
    };
  }
});
