// Runs the mutation tests. Each mutation is a deliberate fault in the sources. It is caught when one of its scenarios raises
// the expected alarm with the fault, and no alarm without it.
//
//   npm run mutation -- [--only NAME[,NAME…]] [--seeds N]
//
// Exits with 1 if a mutation is missed or does not apply.
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { parseArgs } from 'node:util';
import { V8_FLAGS } from '../runner/v8-flags.cjs';
import { mutations } from './mutations.mjs';

const RUN_BATCH = join(import.meta.dirname, 'run-batch.mjs');
/** The most mutations for one process, which keeps a copy of the sources for each. */
const BATCH_SIZE = 25;
/** The time limit for one mutation. */
const TIMEOUT_MS = 20 * 60_000;

function usage(reason) {
  console.error(`mutation: ${reason}`);
  console.error('usage: npm run mutation -- [--only NAME[,NAME…]] [--seeds N]');
  process.exit(2);
}

function readOptions() {
  let values;
  try {
    ({ values } = parseArgs({
      options: {
        only: { type: 'string' },
        seeds: { type: 'string', default: '500' },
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
  return { seeds, chosen: mutations.filter(({ name }) => names.includes(name)) };
}

/**
 * Tests mutations in a child process, because mutated code may never terminate, and yields their outcomes in order.
 * If the process ends early, the mutation that it was testing has failed, and the rest are left to the caller.
 */
async function* testBatch(batch, seeds) {
  const names = batch.map(({ name }) => name);
  const child = spawn(process.execPath, [
    '--max-semi-space-size=64',
    ...V8_FLAGS,
    RUN_BATCH,
    String(seeds),
    ...names,
  ]);
  const stderr = text(child.stderr);
  const timer = setTimeout(() => child.kill('SIGKILL'), TIMEOUT_MS);
  let tested = 0;
  for await (const line of createInterface({ input: child.stdout })) {
    timer.refresh();
    tested++;
    yield JSON.parse(line);
  }
  clearTimeout(timer);
  if (tested === batch.length) return;
  const errors = child.killed ? 'out of time' : (await stderr).trim();
  yield { passed: false, line: `FAILED: ${/^\w*Error\b.*/m.exec(errors)?.[0] ?? errors}` };
}

const { chosen, seeds } = readOptions();
const cacheFolder = mkdtempSync(join(tmpdir(), 'concordat-mutation-'));
process.env.CONCORDAT_TEST_CACHE = cacheFolder;
process.on('exit', () => rmSync(cacheFolder, { recursive: true, force: true }));
let done = 0;
let failures = 0;
let started = performance.now();
while (done < chosen.length) {
  const batch = chosen.slice(done, done + BATCH_SIZE);
  for await (const outcome of testBatch(batch, seeds)) {
    if (!outcome.passed) failures++;
    const seconds = ((performance.now() - started) / 1000).toFixed(1);
    console.log(`${chosen[done].name}: ${outcome.line} (${seconds} s)`);
    done++;
    started = performance.now();
  }
}
console.log(`${chosen.length - failures} caught, ${failures} missed`);
process.exitCode = failures > 0 ? 1 : 0;
