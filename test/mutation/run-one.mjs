// Runs the scenarios of one mutation for the seeds FIRST to LAST, until the expected alarm is raised:
//
//   node test/mutation/run-one.mjs mutated|original NAME FIRST LAST
//
// Prints one line of JSON: the seed and the alarm, or nulls, and up to five other violations that were seen.
import { join } from 'node:path';
import { importTypeScript } from '../../tools/import-typescript.mjs';
import { applyMutation } from './apply.mjs';
import { mutations } from './mutations.mjs';

/** Adapts a module of attacks that draw nothing and throw when a rule is broken. */
async function throwingAttack({ attack }, { settings }) {
  const violations = await attack(settings.attack).then(
    () => [],
    (error) => [error.message.split('\n')[0]],
  );
  return () => violations;
}

/**
 * The scripted attacks, by a mutation's `campaign`: the module to load, and a function that returns `run(seed)` from it.
 * `run` returns the violations. Every other campaign is a family of simulator scenarios.
 */
const SCRIPTED = {
  asking: {
    module: 'asking/attacks.mjs',
    runner: ({ askingAttacks }, { settings }) =>
      Object.entries(askingAttacks()).find(([title]) => title.startsWith(settings.attack))[1],
  },
  'tag-key': {
    module: 'keying.mjs',
    runner: async ({ keyAttacks }, { settings }) => (await keyAttacks())[settings.attack],
  },
  overrides: {
    module: 'overriding.mjs',
    runner: async ({ overrideAttacks }, { settings }) => (await overrideAttacks())[settings.attack],
  },
  witnesses: {
    module: 'witnessing.mjs',
    runner: async ({ witnessAttacks }, { settings }) => (await witnessAttacks())[settings.attack],
  },
  'tag-host': { module: '../node/oprf/attacks.ts', runner: throwingAttack },
  signer: { module: '../node/signer/attacks.ts', runner: throwingAttack },
};
const SIMULATED = { module: 'scenarios.mjs', runner: ({ runnerOf }, mutation) => runnerOf(mutation) };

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
const { module, runner } = SCRIPTED[mutation.campaign] ?? SIMULATED;
const loaded = await importTypeScript(join(import.meta.dirname, module), [replaceSources]);
const run = await runner(loaded, mutation);

const found = { seed: null, alarm: null, others: [] };
for (let seed = Number(first); seed <= Number(last) && found.alarm === null; seed++) {
  const violations = run(seed);
  if (violations.length === 0) continue;
  const alarm = violations.find((each) => mutation.rings.test(each)) ?? null;
  if (alarm === null) found.others.push(`${seed}: ${violations[0]}`);
  else Object.assign(found, { seed, alarm });
}
found.others.splice(5);
console.log(JSON.stringify(found));
