import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { byteSize, grouped } from '../../../src/report/text/numbers.js';
import { describeHost } from '../machine.js';
import { RESULTS, writeSection } from '../sections.js';
import { duration, times } from '../table.js';
import type { Stage } from './job.js';

const RECORDS: Readonly<Record<string, number>> = { csv: 1e7, parquet: 1e7, epoch: 1e6, simulate: 1e6 };
const { values, positionals } = parseArgs({
  args: process.argv.slice(3),
  allowPositionals: true,
  options: { records: { type: 'string' }, folder: { type: 'string' } },
});
if (positionals.some((name) => !RECORDS[name])) {
  console.error(
    `usage: npm run bench -- scale [${Object.keys(RECORDS).join('] [')}] [--records N] [--folder FOLDER_FOR_DATA_FILES]`,
  );
  process.exit(2);
}
// Readers look for their sandboxed decoder in `dist`, so link it to the sources that were compiled with this
// file.
const dist = new URL('../../../dist', import.meta.url);
if (!existsSync(dist)) symlinkSync('src', dist);
const scratch = mkdtempSync(join(tmpdir(), 'concordat-scale-'));

function job(kind: string, records: number, ...rest: string[]): Stage[] {
  const flags = kind === 'simulate' ? ['--max-old-space-size=6144'] : [];
  const args = [...flags, fileURLToPath(new URL('./job.js', import.meta.url)), kind, `${records}`, ...rest];
  return JSON.parse(
    execFileSync(process.execPath, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] }),
  );
}

const total = (stages: readonly Stage[]): number => stages.reduce((sum, { ms }) => sum + ms, 0);
const goal = (text: string, isMet: boolean): string => `${text}: ${isMet ? 'met' : '**not met**'}`;
const within = (stages: readonly Stage[], bytes: number): string =>
  goal(`≤ ${byteSize(bytes)}`, stages.at(-1)!.peakBytes <= bytes);
const rows = (who: string, stages: readonly Stage[]): string[] =>
  stages.map(
    ({ name, ms, peakBytes, result }) =>
      `| ${who} | ${name} | ${duration(ms)} | ${byteSize(peakBytes)} | ${result} |`,
  );

function summed(who: string, stages: readonly Stage[], against: readonly Stage[], most: number): string[] {
  const ratio = total(stages) / total(against);
  const result = `${goal(`${times(ratio)} of the run before, ≤ ${most}`, ratio <= most)}; ${within(stages, 1.5e9)}`;
  return rows(who, [...stages, { ...stages.at(-1)!, name: '**in all**', ms: total(stages), result }]);
}

function measure(part: string, records: number): string[] {
  if (part === 'simulate') {
    const stages = job(part, records);
    return rows('four banks', [{ ...stages[0]!, result: within(stages, 8e9) }]);
  }
  const dataFile = (which: string): string => {
    const file = join(values.folder ?? scratch, `${which}-${records}.${part === 'parquet' ? part : 'csv'}`);
    job('write', records, file, which);
    return file;
  };
  const file = dataFile('first');
  if (part === 'epoch') return rows('one bank', job(part, records, file));
  const duck = job('yardstick', records, file);
  const first = job('roots', records, file);
  return [
    ...rows('DuckDB', duck),
    ...summed('first epoch', first, duck, 4),
    `\nThe file has ${byteSize(statSync(file).size)}.`,
  ];
}

try {
  for (const part of positionals.length > 0 ? positionals : Object.keys(RECORDS)) {
    const records = Number(values.records ?? RECORDS[part]);
    const section = [
      `# Scale: ${part}`,
      `\`npm run bench -- scale ${part}\`: ${grouped(records)} records a bank, measured once. [What it means](../explanation/costs.md).`,
      describeHost(),
      [
        '| run | stage | processor | peak of memory | result |',
        '| --- | --- | --: | --: | --- |',
        ...measure(part, records),
      ].join('\n'),
    ].join('\n\n');
    console.log(`${section}\n`);
    if (values.records === undefined) writeSection(RESULTS, section);
  }
} finally {
  rmSync(scratch, { recursive: true });
}
