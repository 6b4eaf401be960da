// Runs the scenarios of one mutation for the seeds FIRST to LAST, until the expected alarm is raised:
//
//   node test/mutation/run-one.mjs mutated|original NAME FIRST LAST
//
// Prints one line of JSON: the seed and the alarm, or nulls, and up to five other violations that were seen.
import { join } from 'node:path';
import { importTypeScript } from '../../tools/import-typescript.mjs';
import { applyMutation } from './apply.mjs';
import { mutations } from './mutations.mjs';

/**
 * The scripted attacks of each campaign: the module, and its export that returns the attacks by title. Every
 * other campaign is a family of simulator scenarios.
 */
const SCRIPTED = {
  barrier: ['attacks/barrier.ts', 'barrierAttacks'],
  base: ['attacks/base.ts', 'baseAttacks'],
  dkg: ['attacks/dkg.ts', 'dkgAttacks'],
  engines: ['attacks/engines.ts', 'engineAttacks'],
  'oprf-epoch': ['attacks/oprf-epoch.ts', 'oprfEpochAttacks'],
  'oprf-protocol': ['attacks/oprf-protocol.ts', 'oprfProtocolAttacks'],
  log: ['attacks/log/attacks.ts', 'logAttacks'],
  rejoining: ['attacks/rejoining.ts', 'rejoiningAttacks'],
  runs: ['attacks/runs.ts', 'runAttacks'],
};

/** The attacks on real nodes. Each module exports `attack(title)`, which rejects if a rule is broken. */
const NODE_ATTACKS = {
  'decision-host': '../node/replication/decision-attacks.ts',
  feeds: 'attacks/feeds.ts',
  'oprf-node': '../node/oprf/attacks.ts',
  restart: '../node/restart-attacks.ts',
};

/** Matches the errors of a replacement that uses a name which no longer exists. They never count as an alarm. */
const STALE_NAME = /ReferenceError|is not defined|is not a function/;

/** Returns a function from a seed to the violations of that run. `load` imports a module with the mutation applied. */
async function createRunner(mutation, load) {
  const { campaign, attack: title } = mutation;
  if (campaign in NODE_ATTACKS) {
    const { attack } = await load(NODE_ATTACKS[campaign]);
    const violations = await attack(title).then(
      () => [],
      (error) => [error.message.split('\n')[0]],
    );
    return () => violations;
  }
  if (campaign in SCRIPTED) {
    const [module, create] = SCRIPTED[campaign];
    const attacks = await (await load(module))[create]();
    const matches =
      title in attacks ? [title] : Object.keys(attacks).filter((each) => each.startsWith(title));
    if (matches.length !== 1) throw new Error(`${matches.length} attacks start with "${title}"`);
    return attacks[matches[0]];
  }
  return (await load('scenarios.ts')).createRunner(mutation);
}

const [version, name, first, last] = process.argv.slice(2);
const mutation = mutations.find((each) => each.name === name);
const changed = version === 'mutated' ? applyMutation(mutation) : new Map();
const replaceSources = {
  name: 'mutation',
  setup: (build) =>
    build.onLoad({ filter: /\.ts$/ }, ({ path }) =>
      changed.has(path) ? { contents: changed.get(path), loader: 'ts' } : undefined,
    ),
};
const run = await createRunner(mutation, (module) =>
  importTypeScript(join(import.meta.dirname, module), [replaceSources]),
);

const found = { seed: null, alarm: null, others: [] };
for (let seed = Number(first); seed <= Number(last) && found.alarm === null; seed++) {
  const violations = run(seed);
  if (violations.length === 0) continue;
  const alarm = violations.find((each) => mutation.alarm.test(each) && !STALE_NAME.test(each)) ?? null;
  if (alarm === null) found.others.push(`${seed}: ${violations[0]}`);
  else Object.assign(found, { seed, alarm });
}
found.others.splice(5);
console.log(JSON.stringify(found));
