// Tests several mutations in one process, which loads the packages and the original sources only once:
//
//   node test/mutation/run-batch.mjs SEEDS NAME…
//
// Prints one line of JSON for each mutation, in order: whether it was caught, and a text that says how.
import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { importTypeScript, typeScriptLoader } from '../../tools/import-typescript.mjs';
import { applyMutation, editsOf } from './apply.mjs';
import { mutations } from './mutations.mjs';

/**
 * The scripted attacks of each campaign: the module, and its export that returns the attacks by title. Every
 * other campaign is a family of simulator scenarios.
 */
const SCRIPTED = {
  barrier: ['../attacks/barrier.ts', 'barrierAttacks'],
  base: ['../attacks/base.ts', 'baseAttacks'],
  'blind-claims': ['../attacks/blind-claims.ts', 'blindClaimAttacks'],
  dispersal: ['../attacks/dispersal.ts', 'dispersalAttacks'],
  dkg: ['../attacks/dkg.ts', 'dkgAttacks'],
  engines: ['../attacks/engines.ts', 'engineAttacks'],
  inheritance: ['../attacks/inheritance.ts', 'inheritanceAttacks'],
  'oprf-epoch': ['../attacks/oprf-epoch.ts', 'oprfEpochAttacks'],
  'oprf-protocol': ['../attacks/oprf-protocol.ts', 'oprfProtocolAttacks'],
  log: ['../attacks/log/attacks.ts', 'logAttacks'],
  placeholders: ['../attacks/placeholders.ts', 'placeholderAttacks'],
  profiles: ['../attacks/profiles.ts', 'profileAttacks'],
  rejoining: ['../attacks/rejoining.ts', 'rejoiningAttacks'],
  resolution: ['../protocol/steps/resolve/function-certifier-attacks.ts', 'certifierAttacks'],
  rows: ['../attacks/rows.ts', 'rowAttacks'],
  runs: ['../attacks/runs.ts', 'runAttacks'],
  stop: ['../attacks/stop.ts', 'stopAttacks'],
  voting: ['../attacks/voting.ts', 'votingAttacks'],
};

/** The attacks on real nodes. Each module exports `attack(title)`, which rejects if a rule is broken. */
const NODE_ATTACKS = {
  auditor: '../attacks/auditor.ts',
  'barrier-nodes': '../attacks/barrier-nodes.ts',
  corrections: '../attacks/corrections.ts',
  'decision-host': '../extensions/replication/node/decision-attacks.ts',
  feeds: '../attacks/feeds.ts',
  fetching: '../attacks/fetching.ts',
  'lost-logs': '../attacks/lost-logs.ts',
  migration: '../campaign/migration/attacks.ts',
  nodes: '../campaign/nodes/regressions.ts',
  'owned-tables': '../attacks/owned-tables.ts',
  'recovery-checks': '../attacks/recovery-checks.ts',
  restart: '../node/restart-attacks.ts',
  positions: '../attacks/positions.ts',
  setup: '../attacks/setup.ts',
  'unreadable-rows': '../attacks/unreadable-rows.ts',
};

const { attackTitled } = await importTypeScript(join(import.meta.dirname, '../attacks/attack.ts'));
const RUNNER = join(import.meta.dirname, '../runner');
// The module names its neighbour by its own folder, which a bundle does not keep.
const { withCachedCrypto } = await importTypeScript(join(RUNNER, 'cached-crypto.ts'), [
  {
    name: 'folder',
    setup: (build) => (build.initialOptions.define = { 'import.meta.dirname': JSON.stringify(RUNNER) }),
  },
]);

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
    return attackTitled(await (await load(module))[create](), title);
  }
  return (await load('scenarios.ts')).createRunner(mutation);
}

/** Runs the seeds until the expected alarm is raised. Returns the seed and the alarm, or nulls, and up to five other violations. */
async function search(mutation, load, first, last) {
  const run = await createRunner(mutation, load);
  const others = [];
  for (let seed = first; seed <= last; seed++) {
    const violations = run(seed);
    const alarm = violations.find((each) => mutation.alarm.test(each) && !STALE_NAME.test(each));
    if (alarm !== undefined) return { seed, alarm, others };
    if (violations.length > 0 && others.length < 5) others.push(`${seed}: ${violations[0]}`);
  }
  return { seed: null, alarm: null, others };
}

/** Returns a function that calls `create` once for the absolute path of each module of this folder. */
function oncePerModule(create) {
  const known = new Map();
  return (module) => {
    if (!known.has(module)) known.set(module, create(join(import.meta.dirname, module)));
    return known.get(module);
  };
}

const [seeds, ...names] = process.argv.slice(2);
const batch = names.map((name) => mutations.find((each) => each.name === name));
const editedFiles = batch.flatMap(editsOf).map(({ file }) => basename(file));
const cacheFolder = process.env.CONCORDAT_TEST_CACHE ?? '';

/** The sources that the current mutation replaces, by absolute path. */
let changed = new Map();
const replaceSources = {
  name: 'mutation',
  setup: (build) =>
    build.onLoad({ filter: new RegExp(`(${editedFiles.join('|')})$`) }, ({ path }) =>
      changed.has(path) ? { contents: changed.get(path), loader: 'ts' } : undefined,
    ),
};
/** Lets all copies of the sources share their keys and signatures, as the ordinary tests do. */
const cacheCrypto = {
  name: 'cached-crypto',
  setup: (build) =>
    build.onLoad({ filter: /crypto/ }, ({ path }) => {
      const contents = withCachedCrypto(readFileSync(path, 'utf8'), path);
      return contents === null ? undefined : { contents, loader: 'ts' };
    }),
};
const loadOriginal = oncePerModule((path) => importTypeScript(path, [cacheCrypto]));
const mutatedLoader = oncePerModule((path) => typeScriptLoader(path, [replaceSources, cacheCrypto]));
const loadMutated = async (module) => (await mutatedLoader(module))();

async function testMutation(mutation) {
  changed = applyMutation(mutation);
  // Mutated cryptography must neither read results of the original code nor leave any.
  const editsCrypto = editsOf(mutation).some(({ file }) => file.startsWith('crypto/'));
  process.env.CONCORDAT_TEST_CACHE = editsCrypto ? '' : cacheFolder;
  const { firstSeed = 1 } = mutation;
  const { seed, alarm, others } = await search(
    mutation,
    loadMutated,
    firstSeed,
    firstSeed + Number(seeds) - 1,
  );
  if (alarm === null) return { passed: false, line: [`MISSED in ${seeds} seeds`, ...others].join('; ') };
  const control = await search(mutation, loadOriginal, seed, seed);
  const falseAlarm = control.alarm ?? control.others[0];
  if (falseAlarm) return { passed: false, line: `an alarm is raised without the mutation: ${falseAlarm}` };
  return { passed: true, line: `seed ${seed}: ${alarm}` };
}

for (const mutation of batch) console.log(JSON.stringify(await testMutation(mutation)));
// The bundlers would keep the process alive.
process.stdout.write('', () => process.exit());
