// `node tools/stryker/main.mjs SUBJECT`: has Stryker put faults into one subject, and reports those that its unit tests miss.
// Results are kept in out/stryker, so a later run repeats only what a change of the sources or the tests concerns.
// Stryker 9 reports a mutant that makes a `beforeAll` throw as a survivor, so check such survivors by hand.
// Run `node tools/ci-packages/install.mjs` first.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { Stryker } from '@stryker-mutator/core';
import { SUBJECTS } from './subjects.mjs';

/** Stryker cannot tell which tests reach a fault in a module's constants, so it would never try a new test on one. */
function forgetStaticSurvivors(file) {
  if (!existsSync(file)) return;
  const report = JSON.parse(readFileSync(file, 'utf8'));
  for (const source of Object.values(report.files))
    source.mutants = source.mutants.filter((mutant) => !mutant.static || mutant.status !== 'Survived');
  writeFileSync(file, JSON.stringify(report));
}

const [name] = process.argv.slice(2);
if (!Object.hasOwn(SUBJECTS, name)) {
  console.error(`usage: node tools/stryker/main.mjs ${Object.keys(SUBJECTS).join('|')}`);
  process.exit(2);
}
const { sources, tests } = SUBJECTS[name];
const incrementalFile = `out/stryker/${name}.json`;
forgetStaticSurvivors(incrementalFile);
process.env.CONCORDAT_STRYKER_TESTS = JSON.stringify(tests);

await new Stryker({
  mutate: sources,
  plugins: ['@stryker-mutator/vitest-runner'],
  testRunner: 'vitest',
  vitest: { configFile: 'tools/stryker/vitest.config.ts', related: false },
  ignorePatterns: [
    '/*',
    '!/src',
    '!/test',
    '!/tools',
    '!/package.json',
    '!/tsconfig.json',
    '!/vitest.config.ts',
  ],
  disableTypeChecks: false,
  concurrency: 1,
  maxTestRunnerReuse: 300,
  // A timeout counts as a detected fault, so a busy machine must not cause one.
  timeoutMS: 30_000,
  tempDirName: `out/stryker/${name}-sandbox`,
  incremental: true,
  incrementalFile,
  reporters: ['progress', 'clear-text', 'html'],
  clearTextReporter: { reportTests: false, logTests: false },
  htmlReporter: { fileName: `out/stryker/${name}.html` },
}).runMutationTest();
