// Explores the models within larger bounds than the tests do, and prints the counts. See docs/explanation/testing.md.
//
//   node tools/run.mjs test/model/main.ts            runs all parts
//   node tools/run.mjs test/model/main.ts PART…      runs some: consensus, reduction, removals, inclusion, runs, base, barrier, stop, oprf-key, holder-threshold, slices, recovery, resolution, rows
//   node tools/run.mjs test/model/main.ts golden     writes the counterexample for each removed rule to test/golden
//
// The model of consensus calls the production classes `Safety` and `WriteAheadLog`. Every leader is Byzantine, and any signed
// message may arrive at any time or never. It checks that at most one value is decided, and that an honest leader could still
// finish. It covers two competing values, with up to four views among four banks and three views among seven. It does not model
// time or the contents of a proposal.
//
// The model of a disputed row runs the real rules on every combination of a few small records, among up to seven banks and with
// at most one withheld version. Each result must be justified by the honest records, whichever f banks are Byzantine.

import { writeFileSync } from 'node:fs';
import { BARRIER_WORLDS, searchBarrier } from './barrier/search.js';
import { AVAILABILITY_WEAKENINGS, searchAvailability } from './base/availability.js';
import type { Search } from './base/breadth-first.js';
import { HISTORY_WEAKENINGS, searchHistories } from './base/histories.js';
import { SUCCESSOR_WEAKENINGS, searchSuccessors } from './base/successors.js';
import { BankMachine } from './consensus/bank-machine.js';
import { type Bounds, Space } from './consensus/bounds.js';
import { explore } from './consensus/explore.js';
import { livenessViolation } from './consensus/liveness.js';
import { exploreRanked } from './consensus/ranked.js';
import { REMOVALS } from './consensus/removals.js';
import { World } from './consensus/world.js';
import { PairWorld } from './inclusion/pair.js';
import { CHANGES, RULES } from './inclusion/rules.js';
import { search } from './inclusion/search.js';
import { searchShares, WEAKENINGS } from './oprf-key/shares.js';
import { SUCCESSORS, searchRecovery } from './recovery/search.js';
import { sealEpoch } from './resolution/executor.js';
import { searchResolution } from './resolution/search.js';
import { searchRows } from './rows/search.js';
import { ROW_WORLDS } from './rows/worlds.js';
import { RUN_WEAKENINGS, searchRuns } from './runs/search.js';
import { checkBaseRows, checkClaims } from './slices/claims.js';
import { checkAttestationsToAll, checkLists } from './slices/lists.js';
import { checkReveals } from './slices/reveals.js';
import { searchStop } from './stop/search.js';
import { withChange, withoutRule } from './traces.js';

const BOUNDS: readonly (readonly [banks: number, faults: number, views: number, slots: number])[] = [
  [4, 1, 1, 5],
  [4, 1, 2, 2],
  [4, 1, 2, 3],
  [4, 1, 3, 1],
  [4, 1, 4, 1],
  [5, 1, 2, 2],
  [5, 1, 3, 1],
  [7, 2, 1, 3],
  [7, 2, 2, 1],
  [7, 2, 3, 1],
];

let failures = 0;

/** Runs one check, prints its result and duration on one line, and counts it if it fails. */
function report(what: string, run: () => { counts: string; failure: string | null }): void {
  const start = performance.now();
  const { counts, failure } = run();
  if (failure) failures++;
  const seconds = ((performance.now() - start) / 1000).toFixed(1);
  console.log(`${what.padEnd(58)} ${counts.padEnd(34)} ${seconds.padStart(7)} s   ${failure ?? 'holds'}`);
}

function worldOf(bounds: Bounds, property: 'agreement' | 'contents' = 'agreement'): World {
  const space = new Space(bounds);
  return new World(space, new BankMachine(space), property);
}

const parts: Record<string, () => void | Promise<void>> = {
  consensus() {
    for (const [banks, faults, views, slots] of BOUNDS)
      report(`agreement and liveness: n = ${banks}, ${views} views of ${slots} slots`, () => {
        const world = worldOf({ banks, faults, views, slots });
        let stopped: string | null = null;
        const { states, reason } = exploreRanked(world, ({ state, past }, view) => {
          stopped ??= livenessViolation(world, state, view, past);
        });
        return { counts: `${states} states, ${world.machine.size} of a bank`, failure: reason ?? stopped };
      });
    report('contents: n = 4, 2 views of 1 slot, any order', () => {
      const { states, found } = explore(worldOf({ banks: 4, faults: 1, views: 2, slots: 1 }, 'contents'));
      return { counts: `${states} states`, failure: found?.reason ?? null };
    });
  },

  reduction() {
    for (const [views, slots] of [
      [1, 1],
      [1, 2],
      [2, 1],
    ] as const)
      report(`same outcomes by rank: n = 4, ${views} views of ${slots} slots`, () => {
        const bounds = { banks: 4, faults: 1, views, slots };
        const [one, other] = [worldOf(bounds), worldOf(bounds)];
        const certified = new Set<string>();
        const { states } = explore(one, (state) => {
          const { prepared, decided } = one.signed(state);
          certified.add(`${prepared}/${decided}`);
        });
        const { last } = exploreRanked(other);
        const ranked = new Set(last.map(({ past }) => `${past.prepared}/${past.decided}`));
        const same = certified.size === ranked.size && [...certified].every((each) => ranked.has(each));
        return {
          counts: `${states} states, ${certified.size} outcomes`,
          failure: same ? null : 'they differ',
        };
      });
  },

  removals() {
    for (const removal of REMOVALS)
      report(`without: ${removal.name}`, () => {
        const { states, text } = withoutRule(removal);
        const expected = (text === null) === (removal.redundant === true);
        const found = text === null ? 'nothing found' : 'a run found';
        return { counts: `${states} states, ${found}`, failure: expected ? null : 'not as expected' };
      });
  },

  inclusion() {
    for (const [slots, delta] of [
      [2, 2],
      [2, 3],
      [2, 4],
    ] as const)
      for (const beginning of ['by itself', 'brought in'] as const)
        report(`inclusion: ${slots} slots, Δ of ${delta} ticks, ${beginning}`, () => {
          const { states, found } = search(new PairWorld(RULES, beginning, { slots, delta }));
          return { counts: `${states} states`, failure: found?.violation ?? null };
        });
    for (const change of CHANGES)
      report(`inclusion without: ${change.name}`, () => {
        const { states, text } = withChange(change);
        return { counts: `${states} states`, failure: text ? null : 'nothing found' };
      });
  },

  runs() {
    for (const [runs, views] of [
      [3, 2],
      [2, 4],
      [3, 3],
    ] as const)
      report(`runs: n = 4, ${runs} runs, ${views} views`, () => {
        const { states, found } = searchRuns({ runs, views });
        return { counts: `${states} states`, failure: found };
      });
    for (const [name, rules, expected] of RUN_WEAKENINGS)
      report(`if ${name}`, () => {
        const { states, found } = searchRuns({ runs: 3, views: 2 }, rules);
        return { counts: `${states} states`, failure: found === expected ? null : 'not as expected' };
      });
  },

  base() {
    const expecting = (expected: string | null, { states, found }: Search<string>) => ({
      counts: `${states} states`,
      failure: found === expected ? null : (found ?? 'nothing found'),
    });
    for (const profile of ['shared', 'private'] as const)
      report(`the histories of a key: n = 4, ${profile}`, () => expecting(null, searchHistories(profile)));
    for (const [name, profile, rules, expected] of HISTORY_WEAKENINGS)
      report(`if ${name}`, () => expecting(expected, searchHistories(profile, rules)));
    for (const faults of [1, 2, 3])
      report(`the availability of a base: f = ${faults}`, () => expecting(null, searchAvailability(faults)));
    for (const [name, rules, expected] of AVAILABILITY_WEAKENINGS)
      report(`if ${name}`, () => expecting(expected, searchAvailability(1, rules)));
    report('a table under any line of manifests', () => expecting(null, searchSuccessors()));
    for (const [name, rule, expected] of SUCCESSOR_WEAKENINGS)
      report(`if ${name}`, () => expecting(expected, searchSuccessors(rule)));
  },

  barrier() {
    for (const [name, bounds] of Object.entries(BARRIER_WORLDS))
      report(`the start barrier: ${name}`, () => {
        const { states, bankStates, violation } = searchBarrier(bounds);
        return { counts: `${states} states, ${bankStates} of a bank`, failure: violation };
      });
  },

  stop() {
    for (const [banks, views, slots] of [
      [4, 2, 1],
      [4, 1, 2],
      [5, 1, 1],
    ] as const)
      report(`a stop beside a draft: n = ${banks}, ${views} views of ${slots} slots`, () => {
        const { states, found } = searchStop({ banks, faults: 1, views, slots });
        return { counts: `${states} states`, failure: found };
      });
  },

  'oprf-key'() {
    for (const most of [7, 10])
      report(`the life of an OPRF key: n ≤ ${most}`, () => {
        const { states, found } = searchShares(most);
        return { counts: `${states} states`, failure: found };
      });
    for (const [name, rules, expected] of WEAKENINGS)
      report(`if ${name}`, () => {
        const { found, run } = searchShares(7, rules);
        return {
          counts: [...run, found ?? 'nothing found'].join('; '),
          failure: found === expected ? null : 'not as expected',
        };
      });
  },

  recovery() {
    for (const members of SUCCESSORS)
      report(`a recovery: 3 epochs, a successor with the banks ${members}`, () => {
        const { states, found } = searchRecovery(3, members);
        return { counts: `${states} states`, failure: found };
      });
  },

  async resolution() {
    const epoch = await sealEpoch();
    report('the resolution: n = 4, functions that differ', () => {
      const { states, bankStates, found } = searchResolution(epoch, 2);
      return { counts: `${states} states, ${bankStates} of a bank`, failure: found };
    });
  },

  rows() {
    for (const [name, world] of Object.entries(ROW_WORLDS))
      for (const banks of [2, 3, 4, 5, 7].filter((banks) => banks <= world.mostBanks))
        report(`rows of ${name}: n = ${banks}`, () => {
          const { cases, composed, found } = searchRows(world, banks);
          return { counts: `${cases} cases, ${composed} composed`, failure: found };
        });
  },

  'holder-threshold'() {
    for (const profile of ['guarded', 'private'] as const) {
      for (const faults of [1, 2, 3, 4])
        report(`the holder threshold: n = ${3 * faults + 1}, ${profile}`, () => {
          const { cases, found } = checkClaims(3 * faults + 1, faults, profile);
          return { counts: `${cases} cases`, failure: found };
        });
      for (const faults of [1, 2, 3])
        report(`rows of the base: n = ${3 * faults + 1}, ${profile}`, () => {
          const { cases, found } = checkBaseRows(3 * faults + 1, faults, profile);
          return { counts: `${cases} cases`, failure: found };
        });
    }
  },

  slices() {
    for (const shape of [
      { n: 4, k: 2, f: 1 },
      { n: 5, k: 3, f: 1 },
      { n: 7, k: 3, f: 2 },
    ])
      report(`reveals: n = ${shape.n}`, () => {
        const { cases, found } = checkReveals(shape);
        return { counts: `${cases} cases`, failure: found };
      });
    for (const [banks, attesters] of [
      [4, 4],
      [5, 5],
      [6, 5],
      [6, 6],
    ] as const)
      report(`attestations to all: n = ${banks}, ${attesters} attesters`, () => {
        const { cases, found } = checkAttestationsToAll(banks, 1, attesters);
        return { counts: `${cases} cases`, failure: found };
      });
    for (const attesters of [3, 4])
      for (const byzantineFirst of [true, false])
        report(
          `agreed slices: n = 4, ${attesters} attesters, Byzantine ${byzantineFirst ? 'first' : 'last'}`,
          () => {
            const { cases, found } = checkLists(4, 1, attesters, byzantineFirst);
            return { counts: `${cases} cases`, failure: found };
          },
        );
  },
};

function golden(): void {
  const write = (name: string, text: string | null): void => {
    if (text) writeFileSync(`test/golden/model-${name}.txt`, text);
  };
  for (const removal of REMOVALS) if (!removal.redundant) write(removal.name, withoutRule(removal).text);
  for (const change of CHANGES) write(`inclusion-${change.name}`, withChange(change).text);
}

const asked = process.argv.slice(2);
if (asked.includes('golden')) golden();
else for (const name of asked.length > 0 ? asked : Object.keys(parts)) await parts[name]!();
process.exitCode = failures > 0 ? 1 : 0;
