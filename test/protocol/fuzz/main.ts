// Fuzzes the decoders of messages and documents, and banks in the middle of an epoch. An input may be refused
// with a typed error, but must not cause any other exception, take a second, or leak memory.
//
//   node tools/run.mjs test/protocol/fuzz/main.ts [--decoders N] [--steps N] [--seed N] [--route leader|sharing]
//   node tools/run.mjs test/protocol/fuzz/main.ts --target NAME --hex HEX      gives one input to one decoder
//   node tools/run.mjs test/protocol/fuzz/main.ts --seed N --life N            repeats the run of one bank
//
// Prints the options that reproduce each failure, and exits with 1 if there was any.

import { parseArgs } from 'node:util';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { fromHex } from '../../../src/crypto/encoding/bytes.js';
import { loadRistretto } from '../../../src/crypto/oprf/ristretto-load.js';
import { memoryAfterGc } from '../../../tools/measurements/memory.js';
import { BankFuzzer, DecoderFuzzer, problemOf } from './fuzz.js';
import { fuzzTargets } from './fuzz-targets.js';
import { makeCorpus, ROUTES } from './hostile.js';

/** The number of hostile messages that a bank receives in one life, that is, one run from a fresh state. */
const MESSAGES_PER_LIFE = 200;
/** The number of lives after which the cache of verified signatures is cleared. */
const LIVES_PER_CACHE = 10;
/** The most bytes by which the heap may grow after the first tenth of the work. */
const MAX_HEAP_GROWTH = 8 << 20;
/** The most bytes by which one bank's state may grow in one life. */
const MAX_BANK_GROWTH = 32 << 20;

function exitWithUsage(reason: string): never {
  console.error(`fuzz: ${reason}`);
  console.error(
    'usage: node tools/run.mjs test/protocol/fuzz/main.ts [--decoders N] [--steps N] [--seed N] [--life N]',
  );
  console.error('       node tools/run.mjs test/protocol/fuzz/main.ts --target NAME --hex HEX');
  console.error('Both take --route leader or --route sharing, the route of totals.');
  process.exit(2);
}

function readOptions() {
  const text = { type: 'string' } as const;
  const options = {
    decoders: text,
    steps: text,
    seed: text,
    life: text,
    target: text,
    hex: text,
    route: text,
  };
  try {
    return parseArgs({ options }).values;
  } catch (error) {
    return exitWithUsage((error as Error).message);
  }
}

function wholeNumber(text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 0) exitWithUsage(`"${text}" is not a whole number`);
  return value;
}

function usedBytes(): number {
  const { heapUsed, external } = memoryAfterGc();
  return heapUsed + external;
}

const mib = (bytes: number): string => `${(bytes / (1 << 20)).toFixed(1)} MiB`;

const options = readOptions();
const seed = wholeNumber(options.seed ?? '1');
const suite = defaultSuite(await loadBls(), await loadRistretto());
const route = ROUTES.find((each) => each === (options.route ?? 'leader'));
const corpus = await makeCorpus(route ?? exitWithUsage(`the routes are ${ROUTES.join(' and ')}`));
const targets = fuzzTargets(corpus, suite);
const failures: string[] = [];

/** Does `total` units of work, and records a failure if the heap grows too much after the first tenth. */
function checkHeapGrowth(name: string, total: number, work: (count: number) => void): void {
  work(Math.ceil(total / 10));
  const warm = usedBytes();
  work(total - Math.ceil(total / 10));
  const growth = usedBytes() - warm;
  console.log(`${name}: heap ${mib(warm)} after a tenth, ${mib(growth)} more at the end`);
  if (growth > MAX_HEAP_GROWTH) failures.push(`${name}: the heap grew by ${mib(growth)}`);
}

function fuzzDecoders(total: number): void {
  const fuzzer = new DecoderFuzzer(targets, seed);
  checkHeapGrowth('decoders', total, (count) => fuzzer.run(count));
  for (const [name, { inputs, accepted, refused, slowestMs }] of fuzzer.tallies)
    console.log(
      `  ${name}: ${inputs} inputs, ${refused} refused, ${accepted} accepted, slowest ${slowestMs.toFixed(1)} ms`,
    );
  failures.push(...fuzzer.failures);
}

function fuzzBanks(steps: number): void {
  const fuzzer = new BankFuzzer(corpus, suite, seed);
  let lives = 0;
  let largest = 0;
  checkHeapGrowth('Bank.step', steps, (count) => {
    for (let left = count; left > 0 && fuzzer.failures.length === 0; left -= MESSAGES_PER_LIFE) {
      const before = lives % LIVES_PER_CACHE === 0 ? usedBytes() : null;
      const bank = fuzzer.live(lives++, Math.min(MESSAGES_PER_LIFE, left));
      if (lives % LIVES_PER_CACHE === 0 || before !== null) fuzzer.forget();
      if (before !== null && bank.index >= 0) largest = Math.max(largest, usedBytes() - before);
    }
    fuzzer.forget();
  });
  const { hostile, honest, refused, slowestMs } = fuzzer.tally;
  console.log(
    `  ${lives} lives, ${hostile} hostile messages, ${honest} honest inputs between them, ${refused} refusals of ` +
      `${fuzzer.codes.size} kinds, slowest step ${slowestMs.toFixed(0)} ms, largest bank ${mib(largest)}`,
  );
  if (largest > MAX_BANK_GROWTH) failures.push(`a bank grew by ${mib(largest)}`);
  failures.push(...fuzzer.failures);
}

if (options.target !== undefined) {
  const target = targets.find(({ name }) => name === options.target);
  if (!target)
    exitWithUsage(`there is no target "${options.target}": ${targets.map(({ name }) => name).join(', ')}`);
  const problem = problemOf(target, fromHex(options.hex ?? ''));
  console.log(problem === null ? 'accepted' : problem || 'refused');
  if (problem) failures.push(problem);
} else if (options.life !== undefined) {
  const fuzzer = new BankFuzzer(corpus, suite, seed);
  fuzzer.live(wholeNumber(options.life), MESSAGES_PER_LIFE);
  failures.push(...fuzzer.failures);
} else {
  fuzzDecoders(wholeNumber(options.decoders ?? '200000'));
  fuzzBanks(wholeNumber(options.steps ?? '5000'));
}
for (const failure of failures) console.log(`FAILED with --route ${route}: ${failure}`);
process.exitCode = failures.length > 0 ? 1 : 0;
