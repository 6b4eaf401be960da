// Compares the processor time of reading a camt.053 file of 19 MB with that of an earlier build.
//
//   npm run bench -- camt [COMMIT|FOLDER]
//
// The reader is fast only while V8 keeps the XML parser's properties out of a dictionary, which nothing promises. Run
// this after an update of Node.js or saxes, and after giving the parser another handler. It exits with 1 if the gain
// is lost.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { buildOf } from '../epochs/build.js';
import { describeHost } from '../machine.js';
import { median } from '../measure.js';
import { duration } from '../table.js';
import { camtStatement } from './statement.js';

/** The commit against which the budget was set. Its parser is a dictionary. */
const REFERENCE = '8b83dc1f';
/** The largest share of that commit's time that reading may take. */
const BUDGET = 0.6;
const ENTRIES = 20_000;
const PAIRS = 3;

/** A program that reads a file with the given module, and prints its count of rows and its processor time. */
const READ_FILE = `
  const [module, file] = process.argv.slice(1);
  const { openSource } = await import(module);
  const start = process.cpuUsage();
  let rows = 0;
  for await (const batch of (await openSource(file)).batches()) rows += batch.length;
  const { user, system } = process.cpuUsage(start);
  console.log(JSON.stringify({ rows, ms: (user + system) / 1000 }));
`;

/** Reads a file with the build in `folder`, in a fresh process. Returns the processor time in milliseconds. */
function readingTime(folder: string, file: string): number {
  const module = pathToFileURL(resolve(folder, 'dist/sources/index.js')).href;
  const output = execFileSync(process.execPath, ['--input-type=module', '--eval', READ_FILE, module, file]);
  const { rows, ms } = JSON.parse(output.toString()) as { rows: number; ms: number };
  if (rows < ENTRIES) throw new Error(`the build in ${folder} read only ${rows} of ${ENTRIES} entries`);
  return ms;
}

const scratch = mkdtempSync(join(tmpdir(), 'concordat-bench-'));
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));
const before = buildOf(process.argv[3] ?? REFERENCE, join(scratch, 'before'));
const file = join(scratch, 'statement.xml');
writeFileSync(file, camtStatement(ENTRIES));

console.log(describeHost());
const ratios: number[] = [];
for (let pair = 0; pair < PAIRS; pair++) {
  const earlier = readingTime(before.folder, file);
  const present = readingTime('.', file);
  console.log(`- ${before.name}: ${duration(earlier)}; this build: ${duration(present)}`);
  ratios.push(present / earlier);
}

const ratio = median(ratios);
console.log(`- Reading takes ${ratio.toFixed(2)} of the earlier time, and the budget is ${BUDGET}`);
if (ratio > BUDGET) process.exitCode = 1;
