// Measures epochs without disputes and compares them with their formulas. `npm run measure -- formulas` writes its
// tables to docs/generated/measurements.md.
//
//   node tools/run.mjs tools/measurements/analysis.ts [--max-banks N]
//
// It exits with 1 if a count or a time differs from its formula.
import { parseArgs } from 'node:util';
import { maxFaults } from '../../src/consortium/manifest/quorum.js';
import type { Input } from '../../src/protocol/effects/effects.js';
import {
  expectedAgreementMs,
  expectedMessages,
  LATENCY,
  linearMessages,
  type Measured,
  measure,
  type Operations,
  replayed,
  type Subject,
} from '../../test/protocol/fixtures/analysis.js';
import { DELTA } from '../../test/protocol/fixtures/network.js';
import { printHeader, printRow } from './markdown.js';
import { memoryAfterGc } from './memory.js';

/** The numbers of banks for which messages are counted in an epoch without dispersal. */
const SIZES = [4, 7, 10, 16, 22, 31, 40, 52, 64, 82, 100];
/** The numbers of banks for which messages are also counted when every bank deals slices. */
const DEALT_SIZES = [4, 7, 10, 16];
/** The numbers of banks for which bytes, operations and memory are shown. */
const DETAILED_SIZES = [4, 10];

const { values } = parseArgs({ options: { 'max-banks': { type: 'string', default: '100' } } });
const upTo = (sizes: readonly number[]): number[] => sizes.filter((n) => n <= Number(values['max-banks']));

const sum = (counts: Measured['messages']): number =>
  Object.values(counts).reduce((total, count) => total + count, 0);

function table(title: string, header: readonly string[]): void {
  console.log(`\n## ${title}\n`);
  printHeader(header);
}

/** Formats a measurement. If the formula gives another value, adds that value and sets the exit code. */
function against(measured: number, formula: number): string {
  if (measured !== formula) process.exitCode = 1;
  return measured === formula ? String(measured) : `${measured}, NOT ${formula}`;
}

const inDelta = (ms: number): number => Number((ms / DELTA).toFixed(2));

table('Messages', ['n', 'f', 'without statistics', 'formula', 'with secret-shared statistics', 'formula']);
for (const n of upTo(SIZES)) {
  const count = sum((await measure({ banks: n, dealt: false })).messages);
  const cells = [n, maxFaults(n), against(count, linearMessages(n)), linearMessages(n)];
  if (!DEALT_SIZES.includes(n)) printRow([...cells, '', '']);
  else {
    const subject = { banks: n, dealt: true };
    const formula = sum(expectedMessages(subject));
    printRow([...cells, against(sum((await measure(subject)).messages), formula), formula]);
  }
}

table('Votes to all', [
  'n',
  'delays',
  'formula',
  'messages',
  'formula',
  'bytes of votes',
  'with votes to the leader',
]);
for (const n of upTo([4, 10, 31])) {
  const subject = { banks: n, dealt: false, votes: 'all' } as const;
  const { agreedMs, messages, bytes } = await measure(subject);
  const delays = expectedAgreementMs(subject) / LATENCY;
  const count = sum(expectedMessages(subject));
  const viaLeader = await measure({ banks: n, dealt: false });
  printRow([
    n,
    against(agreedMs / LATENCY, delays),
    delays,
    against(sum(messages), count),
    count,
    bytes.get('vote')!.total,
    viaLeader.bytes.get('vote')!.total,
  ]);
}

table('Silent leaders', [
  'n',
  'f',
  'silent leaders',
  'views',
  'agreed after, Δ',
  'formula',
  'messages',
  'formula',
  'timeouts',
]);
for (const n of upTo([4, 7, 10]))
  for (let silent = 0; silent <= maxFaults(n); silent++) {
    const subject = { banks: n, dealt: false, silent };
    const { views, agreedMs, messages } = await measure(subject);
    const deltas = inDelta(expectedAgreementMs(subject));
    const count = sum(expectedMessages(subject));
    printRow([
      n,
      maxFaults(n),
      silent,
      views,
      against(inDelta(agreedMs), deltas),
      deltas,
      against(sum(messages), count),
      count,
      messages.timeout ?? 0,
    ]);
  }

table('Network partitions', ['n', 'lasts, Δ', 'agreed after it heals, delays', 'formula', 'messages']);
for (const n of upTo([4, 10]))
  for (const partition of [5, 20, 100, 1000]) {
    const subject = { banks: n, dealt: false, partition };
    const { agreedMs, messages } = await measure(subject);
    const delays = (ms: number) => (ms - partition * DELTA) / LATENCY;
    const formula = delays(expectedAgreementMs(subject));
    printRow([n, partition, against(delays(agreedMs), formula), formula, sum(messages)]);
  }

for (const dealt of [false, true]) {
  const measured: (Measured & { n: number })[] = [];
  for (const n of upTo(DETAILED_SIZES)) measured.push({ n, ...(await measure({ banks: n, dealt })) });
  const state = dealt ? 'with secret-shared statistics' : 'without statistics';
  const sizes = measured.map(({ n }) => `n = ${n}`);
  table(`Number × bytes of each message, ${state}`, ['message', ...sizes]);
  for (const type of measured[0]!.bytes.keys())
    printRow([
      type,
      ...measured.map(({ bytes, messages }) => {
        const { least, most } = bytes.get(type)!;
        return `${messages[type]} × ${least === most ? least : `${least} to ${most}`}`;
      }),
    ]);
  printRow([
    'all, bytes',
    ...measured.map(({ bytes }) => [...bytes.values()].reduce((all, { total }) => all + total, 0)),
  ]);
  table(`Operations of the leader and of another bank, ${state}`, ['operation', ...sizes]);
  for (const name of Object.keys(measured[0]!.leader) as (keyof Operations)[])
    printRow([name, ...measured.map(({ leader, follower }) => `${leader[name]}, ${follower[name]}`)]);
  table(`Memory, ${state}`, ['', ...sizes]);
  printRow([
    'log, bytes: min, max',
    ...measured.map(({ logBytes }) => `${Math.min(...logBytes)}, ${Math.max(...logBytes)}`),
  ]);
  const kept: number[] = [];
  for (const { n, inputs } of measured)
    kept.push(Math.round((await memoryOf({ banks: n, dealt }, inputs)) / 1024));
  printRow(['leader after the epoch, KiB', ...kept]);
}

/** Returns the heap bytes of a bank that has led an epoch, as the mean of five. */
async function memoryOf(subject: Subject, inputs: readonly Input[]): Promise<number> {
  await replayed(subject, inputs); // fills the caches that all banks share
  const before = memoryAfterGc().heapUsed;
  const banks = [];
  for (let i = 0; i < 5; i++) banks.push(await replayed(subject, inputs));
  return (memoryAfterGc().heapUsed - before) / banks.length;
}
