// Compares the processor time of reading JSON and workbooks into a dataset with that of the usual libraries.
//
//   npm run bench -- readers [--smallest]
//
// It installs exceljs into a temporary folder. exceljs streams, which is the faster of its two ways. It needs Linux.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeHost } from '../machine.js';
import { median } from '../measure.js';
import { duration, line, times } from '../table.js';
import { type SampleTable, TABLES } from './tables.js';

const ROUNDS = 3;
const EXCELJS = 'exceljs@4.4.0';

/** A program that reads a file in one way, and prints its processor time and a digest of the records. */
const READ_FILE = `
  import { createHash } from 'node:crypto';
  import { readFileSync } from 'node:fs';
  import { createRequire } from 'node:module';
  import { Dataset, defineSchema } from './dist/index.js';
  import { openSource, readSource } from './dist/sources/index.js';

  const [way, file, definition, exceljs] = process.argv.slice(1);
  const schema = defineSchema(JSON.parse(definition));
  const inputOf = (value) => {
    if (value instanceof Date) return value.toISOString().slice(0, 10);
    return typeof value === 'number' ? String(value) : value;
  };
  const objectsOf = ([names, ...rows]) =>
    rows.map((values) => {
      const object = {};
      for (let c = 1; c < names.length; c++) object[names[c]] = inputOf(values[c]);
      return object;
    });
  const ways = {
    Concordat: async () => (await readSource(schema, await openSource(file))).dataset,
    'JSON.parse': () => Dataset.fromObjects(schema, JSON.parse(readFileSync(file, 'utf8'))),
    async exceljs() {
      const rows = [];
      const { WorkbookReader } = createRequire(exceljs)(exceljs).stream.xlsx;
      for await (const sheet of new WorkbookReader(file, { styles: 'cache' })) {
        for await (const row of sheet) rows.push(row.values);
      }
      return Dataset.fromObjects(schema, objectsOf(rows));
    },
  };

  const start = process.cpuUsage();
  const dataset = await ways[way]();
  const { user, system } = process.cpuUsage(start);
  // The time of the children that have ended is in hundredths of a second.
  const children = readFileSync('/proc/self/stat', 'utf8').split(') ')[1].split(' ').slice(13, 15);
  const ms = (user + system) / 1000 + 10 * (Number(children[0]) + Number(children[1]));
  const records = dataset.toObjects().map((record) => Object.values(record).join());
  console.log(JSON.stringify({ ms, digest: createHash('sha256').update(records.join()).digest('hex') }));
`;

const scratch = mkdtempSync(join(tmpdir(), 'concordat-bench-'));
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));
const exceljs = join(scratch, 'node_modules/exceljs');

const rowsOf = (table: SampleTable) => Array.from({ length: table.rows }, (_, id) => table.row(id));

/** Writes amounts as texts, because `Dataset.fromObjects` takes no float for a decimal. */
function writeJson(table: SampleTable): string {
  const file = join(scratch, 'table.json');
  const json = JSON.stringify(rowsOf(table), (name, value) => (name === 'amount' ? String(value) : value));
  writeFileSync(file, json.replaceAll('T00:00:00.000Z', ''));
  return file;
}

async function writeWorkbook(table: SampleTable): Promise<string> {
  const file = join(scratch, 'table.xlsx');
  const { Workbook } = createRequire(import.meta.url)(exceljs);
  const workbook = new Workbook();
  workbook.addWorksheet('Table').addRows([Object.keys(table.row(0)), ...rowsOf(table).map(Object.values)]);
  await workbook.xlsx.writeFile(file);
  return file;
}

function readOnce(way: string, file: string, { schema }: SampleTable): { ms: number; digest: string } {
  const words = ['--input-type=module', '--eval', READ_FILE, way, file, JSON.stringify(schema), exceljs];
  return JSON.parse(execFileSync(process.execPath, words, { encoding: 'utf8' }));
}

/** Lets our reader and a peer take turns, and prints the median ratio. */
function compareReaders(format: string, table: SampleTable, file: string, peer: string): void {
  const rounds = Array.from({ length: ROUNDS }, () => {
    const ours = readOnce('Concordat', file, table);
    const theirs = readOnce(peer, file, table);
    if (ours.digest !== theirs.digest) throw new Error(`${peer} reads other records`);
    return { ms: ours.ms, ratio: ours.ms / theirs.ms };
  });
  const time = duration(median(rounds.map(({ ms }) => ms)));
  console.log(line(format, table.name, time, `\`${peer}\``, times(median(rounds.map(({ ratio }) => ratio)))));
}

console.error(describeHost());
const installing = ['install', '--prefix', scratch, '--ignore-scripts', '--no-audit', '--no-fund', EXCELJS];
execFileSync('npm', installing, { stdio: ['ignore', 2, 2] });

const tables = process.argv.includes('--smallest') ? TABLES.slice(-1) : TABLES;
console.log(
  `Each read has a fresh process, and ends with a checked dataset. Times are medians of ${ROUNDS} runs in processor time, and include loading the reader and any process that it starts. The ratio is our time over the peer's, and workbooks are compared with the streaming reader of ${EXCELJS}.\n`,
);
console.log(line('format', 'table', 'our time', 'peer', 'ratio'));
console.log(line('---', '---', '--:', '---', '--:'));
for (const table of tables) compareReaders('JSON', table, writeJson(table), 'JSON.parse');
for (const table of tables) compareReaders('workbook', table, await writeWorkbook(table), 'exceljs');
