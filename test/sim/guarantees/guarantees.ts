import { describe, expect, it } from 'vitest';
import { checkEvidence } from '../../../src/protocol/model/evidence/evidence.js';
import { evidenceName } from '../../../src/protocol/model/evidence/format.js';
import { bankStates } from '../../../src/report/model/bank-state.js';
import type { BankState } from '../../../src/report/model/report.js';
import { PROVABLE, sealedBy } from './guarantees-facts.js';
import {
  type Attacker,
  type Cell,
  nameOf,
  type ObservedSimulation,
  runCell,
  suite,
} from './observed-simulation.js';

/**
 * The states in which honest banks may see a bank that is not proven Byzantine, by strategy. The default is
 * `agreed`.
 */
const STATES: Readonly<Record<string, readonly BankState[]>> = {
  silent: ['silent'],
  crash: ['silent', 'behind', 'agreed'],
  falsify: ['divergent', 'agreed'],
  collude: ['divergent', 'agreed'],
  'false-attestation': ['divergent', 'agreed'],
  'feigned-lack': ['divergent', 'agreed', 'behind'],
  delay: ['agreed', 'behind', 'silent'],
  // The bank's own core may miss messages that it needs.
  copycat: ['agreed', 'behind', 'silent'],
  'garbage-sketch': ['agreed', 'behind', 'silent'],
  'withhold-slices': ['agreed', 'behind'],
  // The slices that the bank's core holds differ from those that it dealt.
  'corrupt-slices': ['agreed', 'behind'],
  'split-slices': ['agreed', 'behind'],
  'forge-stats': ['agreed', 'behind'],
};

/** Asserts everything that must hold in a run with at most f Byzantine banks, whatever they do. */
export function expectGuarantees(seen: ObservedSimulation): void {
  const { record, honest, faults, manifest, byzantine } = seen;
  expect(seen.violations).toEqual([]);
  expect(record.complete).toBe(true);
  expect(byzantine).toHaveLength(faults);
  const { inputs } = sealedBy(seen);
  const root = record.roots[honest[0]!];
  for (const bank of honest) {
    expect(record.roots[bank]).toBe(root);
    expect(record.sealed[bank]!.outcome).not.toBeNull();
    expect(inputs.includes(bank) || inputs.length >= manifest.quorum + faults).toBe(true);
  }
  for (const evidence of seen.evidence) {
    expect(honest).not.toContain(evidence.accused);
    expect(() => checkEvidence(manifest, evidence, suite)).not.toThrow();
  }
  const proven = new Set(seen.evidence.map(({ accused }) => accused));
  const states = bankStates(record, honest, proven);
  for (const attacker of byzantine) expectAttacker(attacker, seen, states[attacker.bank]!);
}

/** Asserts that there is evidence of the attacker's provable faults, and of nothing else. */
function expectAttacker(attacker: Attacker, seen: ObservedSimulation, state: BankState): void {
  const { bank, adversary } = attacker;
  const names = seen.evidence.filter(({ accused }) => accused === bank).map(evidenceName);
  const provable = PROVABLE[adversary];
  for (const name of names) expect(provable?.kinds ?? [], `${bank}, ${adversary}`).toContain(name);
  if (provable?.must(attacker, seen)) expect(names, `${bank}, ${adversary}`).toHaveLength(1);
  // Only the simulator knows these two states. To the honest banks, such a bank has agreed.
  const observed = state === 'outvoted' || state === 'not-caught' ? 'agreed' : state;
  if (names.length > 0) expect(state).toBe('faulty');
  else expect(STATES[adversary] ?? ['agreed'], `${bank}, ${adversary}`).toContain(observed);
}

type Place = Omit<Cell, 'mix'>;

const MODES = ['none', 'sharing', 'leader'] as const;
/** The strategies that act only as leader, and are therefore always run as one. */
const LEADERS = new Set(['lying-leader', 'censor', 'copycat']);
/** The strategies that attack a leader, and are therefore always run as followers. */
const FOLLOWERS = new Set(['late-inclusion', 'garbage-sketch']);
/** The strategies that alter a dispersal. They run with secret sharing, so that there always is one. */
const ON_STATISTICS = new Set(['forge-stats', 'corrupt-slices', 'bad-shares']);

/**
 * Returns three configurations for a strategy: 4 and 7 banks, the fewest that tolerate one and two Byzantine
 * banks, and alternately 5 or 6. Leading and the statistics mode rotate with `turn`, the strategy's index, so
 * that the strategies run as leader and as follower, in the modes that apply to them.
 */
function smallPlaces(strategy: string, turn: number): Place[] {
  return [4, 5 + (turn % 2), 7].map((banks, i) => {
    const modes = ON_STATISTICS.has(strategy) ? (['sharing'] as const) : MODES;
    const leads = LEADERS.has(strategy) || (!FOLLOWERS.has(strategy) && (turn + i) % 2 === 0);
    // Only a bank that discloses a disputed record has slices to corrupt, which depends on the seed.
    const seed = strategy === 'corrupt-slices' && banks === 5 ? 5 : i + 1;
    return { banks, seed, statistics: modes[(turn + i) % modes.length]!, leads };
  });
}

/** A larger configuration, for strategies that gain from having more accomplices. */
export const LARGE: readonly Place[] = [{ banks: 10, seed: 5, statistics: 'none', leads: true }];

/**
 * Declares the tests of the guarantees under each mix of strategies, by default in three small
 * configurations.
 */
export function describeGuarantees(mixes: readonly string[], places?: readonly Place[]): void {
  for (const [turn, mix] of mixes.entries())
    describe(`under ${mix}`, () => {
      for (const place of places ?? smallPlaces(mix, turn))
        it(`${place.banks} banks agree, include the banks that they must, and accuse only the guilty`, () => {
          const named = { ...place, mix: mix.split(',') };
          const seen = runCell(named);
          expect(seen.byzantine[0]!.adversary, nameOf(named)).toBe(named.mix[0]);
          expectGuarantees(seen);
          expectDeviations(seen);
        });
    });
}

/** Asserts that each strategy deviated from the protocol. One that did nothing would pass trivially. */
function expectDeviations({ byzantine, cell }: ObservedSimulation): void {
  for (const strategy of new Set(byzantine.map(({ adversary }) => adversary))) {
    const did = byzantine.some(({ adversary, deviated }) => adversary === strategy && deviated);
    expect(did, `${strategy} in ${nameOf(cell)}`).toBe(true);
  }
}
