// Measures the second day of `concordat match --state` beside the first, from command to written result.
//
//   npm run bench -- next-day [PAYMENTS]
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { formatValue } from '../../../src/data/schema/value.js';
import { Random } from '../../../src/protocol/local/random.js';
import { generateBooks } from './generate-books.js';

const TARGET = 0.15;
const cwd = mkdtempSync(join(tmpdir(), 'concordat-next-day-'));
const concordat = (line: string) =>
  execFileSync(process.execPath, [resolve('dist/cli/main.js'), ...line.split(' ')], {
    cwd,
    encoding: 'utf8',
  });

function secondsOfDay(period: number, payments: number): number {
  const random = new Random(period);
  const { schema, books } = generateBooks({ banks: ['a', 'b'], payments, period, errorRate: 0.025, random });
  for (const [bank, rows] of books) {
    const lines = rows.map(({ values }) =>
      values.map((value, i) => formatValue(schema.fields[i]!, value)).join(),
    );
    writeFileSync(
      join(cwd, `${bank}.csv`),
      `${schema.fields.map(({ name }) => name)}\n${random.shuffle(lines).join('\n')}\n`,
    );
  }
  const start = performance.now();
  const { matches, rows } = JSON.parse(
    concordat('match --schema rules.json --state state --export additions --json a.csv b.csv'),
  );
  const seconds = (performance.now() - start) / 1000;
  console.log(`day ${period + 1}: ${seconds.toFixed(1)} s`, matches, rows);
  return seconds;
}

try {
  concordat('schema ready nostro --out rules.json');
  const first = secondsOfDay(0, Number(process.argv[3] ?? 515_000));
  const ratio = secondsOfDay(1, 1000) / first;
  console.log(`the second day takes ${ratio.toFixed(3)} of the first; the target is ${TARGET}`);
  if (ratio > TARGET) process.exitCode = 1;
} finally {
  rmSync(cwd, { recursive: true });
}
