import { BankMachine } from './consensus/bank-machine.js';
import { Space } from './consensus/bounds.js';
import { formatRun, identifyBanks, shortenRun } from './consensus/counterexample.js';
import { explore } from './consensus/explore.js';
import type { Removal } from './consensus/removals.js';
import { World } from './consensus/world.js';
import { PairWorld } from './inclusion/pair.js';
import { type Change, RULES } from './inclusion/rules.js';
import { search } from './inclusion/search.js';

/** The number of states visited, and the counterexample in words, or null if none was found. */
export interface Trace {
  readonly states: number;
  readonly text: string | null;
}

/**
 * Searches for a counterexample without one rule of consensus, among four banks of which one is Byzantine.
 */
export function withoutRule(removal: Removal): Trace {
  const space = new Space({ banks: 4, faults: 1, views: removal.views, slots: removal.slots });
  const world = new World(space, new BankMachine(space, removal), removal.property, removal);
  const { states, found } = explore(world);
  if (!found) return { states, text: null };
  const actions = shortenRun(world, identifyBanks(world, found.steps));
  return { states, text: formatRun(world, removal, actions, new BankMachine(space)) };
}

/** Bounds within which every change to the inclusion rules has a counterexample. */
export const PAIR_BOUNDS = { slots: 2, delta: 2 };

/** Searches for a counterexample with one inclusion rule changed. */
export function withChange(change: Change): Trace {
  const rules = { ...RULES, ...change.rules };
  const { bounds = PAIR_BOUNDS } = change;
  const { states, found } = search(new PairWorld(rules, change.beginning, bounds));
  if (!found) return { states, text: null };
  const apart = rules.beginWithin === 1 ? 'Δ' : `${rules.beginWithin} Δ`;
  const lines = [
    `Without: ${change.rule}.`,
    `h and b are honest, all others may be Byzantine. Δ is ${bounds.delta} ticks; a message takes less. b ${
      change.beginning === 'by itself'
        ? `begins by itself, less than ${apart} from h`
        : 'is brought into the view by a draft'
    }.`,
    '',
    ...found.actions,
    '',
    `${found.violation}.`,
    '',
  ];
  return { states, text: lines.join('\n') };
}
