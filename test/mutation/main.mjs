// Runs the mutation tests. Each mutation is a deliberate fault in the sources. It is caught when one of its scenarios raises
// the expected alarm with the fault, and no alarm without it.
//
//   npm run mutation -- [--only NAME[,NAME…]] [--seeds N] [--check]
//
// --check only tests that each mutation still applies. Exits with 1 if a mutation is missed or does not apply.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { applyMutation } from './apply.mjs';
import { mutations } from './mutations.mjs';

const RUN_ONE = join(import.meta.dirname, 'run-one.mjs');
const TIMEOUT_MS = 20 * 60_000;

function usage(reason) {
  console.error(`mutation: ${reason}`);
  console.error('usage: npm run mutation -- [--only NAME[,NAME…]] [--seeds N] [--check]');
  process.exit(2);
}

function readOptions() {
  let values;
  try {
    ({ values } = parseArgs({
      options: {
        only: { type: 'string' },
        seeds: { type: 'string', default: '500' },
        check: { type: 'boolean', default: false },
      },
    }));
  } catch (error) {
    usage(error.message);
  }
  const seeds = Number(values.seeds);
  if (!Number.isSafeInteger(seeds) || seeds < 1) usage(`"${values.seeds}" is not a number of seeds`);
  const names = values.only?.split(',') ?? mutations.map(({ name }) => name);
  const unknown = names.find((name) => mutations.every((each) => each.name !== name));
  if (unknown !== undefined) usage(`there is no mutation "${unknown}"`);
  return { seeds, check: values.check, chosen: mutations.filter(({ name }) => names.includes(name)) };
}

/** Runs a mutation's scenarios in a child process, because mutated code may never terminate. */
function runScenarios(version, { name }, first, last) {
  const args = [RUN_ONE, version, name, String(first), String(last)];
  const { status, stdout, stderr, error } = spawnSync(process.execPath, args, {
    encoding: 'utf8',
    timeout: TIMEOUT_MS,
  });
  if (error) throw error;
  if (status !== 0) throw new Error(/^\w*Error\b.*/m.exec(stderr)?.[0] ?? stderr.trim());
  return JSON.parse(stdout);
}

/** Returns whether the mutation was caught, and one line that says how. */
function testMutation(mutation, seeds) {
  const { seed, alarm, others } = runScenarios('mutated', mutation, 1, seeds);
  if (alarm === null) return { passed: false, line: [`MISSED in ${seeds} seeds`, ...others].join('; ') };
  const control = runScenarios('original', mutation, seed, seed);
  const falseAlarm = control.alarm ?? control.others[0];
  if (falseAlarm) return { passed: false, line: `an alarm is raised without the mutation: ${falseAlarm}` };
  return { passed: true, line: `seed ${seed}: ${alarm}` };
}

const { chosen, seeds, check } = readOptions();
let failures = 0;
for (const mutation of chosen) {
  const started = performance.now();
  let outcome;
  try {
    applyMutation(mutation);
    outcome = check ? { passed: true, line: 'applies' } : testMutation(mutation, seeds);
  } catch (error) {
    outcome = { passed: false, line: `FAILED: ${error.message}` };
  }
  if (!outcome.passed) failures++;
  const seconds = ((performance.now() - started) / 1000).toFixed(1);
  console.log(`${mutation.name}: ${outcome.line}${check ? '' : ` (${seconds} s)`}`);
}
const passes = chosen.length - failures;
console.log(check ? `${passes} apply, ${failures} do not` : `${passes} caught, ${failures} missed`);
process.exitCode = failures > 0 ? 1 : 0;
