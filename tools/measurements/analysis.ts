// Measures epochs without disputes and compares them with their formulas. Prints the tables of docs/old/analysis.md
// and draws docs/messages.svg.
//
//   node tools/run.mjs tools/measurements/analysis.ts [--max-banks N]
//
// Run it in the repository's root. It exits with 1 if a count or a time differs from its formula.
import { writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { maxFaults } from '../../src/protocol/config/quorum.js';
import type { Input } from '../../src/protocol/wire/effects.js';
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
  console.log(`\n${title}\n`);
  printHeader(header);
}

/** Formats a measurement. If the formula gives another value, adds that value and sets the exit code. */
function against(measured: number, formula: number): string {
  if (measured !== formula) process.exitCode = 1;
  return measured === formula ? String(measured) : `${measured}, NOT ${formula}`;
}

const inDelta = (ms: number): number => Number((ms / DELTA).toFixed(2));

table('messages', ['n', 'f', 'nothing dealt', 'formula', 'all deal', 'formula']);
const points: { n: number; count: number }[] = [];
for (const n of upTo(SIZES)) {
  const count = sum((await measure({ banks: n, dealt: false })).messages);
  points.push({ n, count });
  const cells = [n, maxFaults(n), against(count, linearMessages(n)), linearMessages(n)];
  if (!DEALT_SIZES.includes(n)) printRow([...cells, '', '']);
  else {
    const subject = { banks: n, dealt: true };
    const formula = sum(expectedMessages(subject));
    printRow([...cells, against(sum((await measure(subject)).messages), formula), formula]);
  }
}
writeFileSync('docs/messages.svg', plot(points));

table('votes to all', [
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

table('silent leaders', [
  'n',
  'f',
  'k',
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

table('partitions', ['n', 'lasts, Δ', 'agreed after it heals, delays', 'formula', 'messages']);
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
  const state = dealt ? 'all deal' : 'nothing dealt';
  const sizes = measured.map(({ n }) => `n = ${n}`);
  table(`bytes, ${state}: messages × bytes of one`, ['message', ...sizes]);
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
  table(`operations, ${state}: leader, other bank`, ['operation', ...sizes]);
  for (const name of Object.keys(measured[0]!.leader) as (keyof Operations)[])
    printRow([name, ...measured.map(({ leader, follower }) => `${leader[name]}, ${follower[name]}`)]);
  table(`memory, ${state}`, ['', ...sizes]);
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

/** Draws messages against n as SVG: measurements as dots, the formula as a line, and naive broadcast dashed. */
function plot(measured: readonly { n: number; count: number }[]): string {
  const width = 720;
  const height = 420;
  // The margins around the plot area.
  const left = 64;
  const bottom = 48;
  const top = 24;
  const maxN = 104;
  const maxMessages = 1000;
  const x = (n: number) => left + ((width - left - 24) * n) / maxN;
  const y = (messages: number) => height - bottom - ((height - bottom - top) * messages) / maxMessages;
  const line = (counts: readonly [number, number][]) =>
    counts.map(([n, count]) => `${x(n).toFixed(1)},${y(count).toFixed(1)}`).join(' ');
  const range = (to: number) => Array.from({ length: to - 3 }, (_, i) => i + 4);
  const naive = range(22).map((n): [number, number] => [n, 2 * n * (n - 1)]);
  const ticks = (at: readonly number[], draw: (value: number) => string) => at.map(draw).join('\n');
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" font-family="sans-serif" font-size="13">
<title>Messages of an epoch without disputes, by the number of banks</title>
<rect width="${width}" height="${height}" fill="#fff"/>
${ticks(
  [0, 200, 400, 600, 800, 1000],
  (count) =>
    `<line x1="${left}" x2="${width - 24}" y1="${y(count)}" y2="${y(count)}" stroke="#ddd"/><text x="${left - 8}" y="${y(count) + 4}" text-anchor="end">${count}</text>`,
)}
${ticks([4, 10, 22, 31, 40, 52, 64, 82, 100], (n) => `<text x="${x(n)}" y="${height - bottom + 18}" text-anchor="middle">${n}</text>`)}
<text x="${(width + left) / 2}" y="${height - 8}" text-anchor="middle">banks, n</text>
<text transform="translate(16 ${(height - bottom + top) / 2}) rotate(-90)" text-anchor="middle">messages in an epoch</text>
<polyline points="${line(naive)}" fill="none" stroke="#a33" stroke-dasharray="5 4"/>
<text x="${x(23)}" y="${y(960)}" fill="#a33">naive broadcast, 2n(n − 1)</text>
<polyline points="${line(range(100).map((n) => [n, linearMessages(n)]))}" fill="none" stroke="#247"/>
<text x="${x(66)}" y="${y(430)}" fill="#247">8(n − 1) + 3f; dots: measured</text>
${measured.map(({ n, count }) => `<circle cx="${x(n).toFixed(1)}" cy="${y(count).toFixed(1)}" r="4" fill="#247"/>`).join('\n')}
</svg>
`;
}
