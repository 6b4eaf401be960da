// Reconciles eight partitions of one DuckDB file in eight processes, and combines their seals into one.
// It needs the package @duckdb/node-api.
//
//   npm run build && node examples/partitions/main.mjs [FOLDER]
import { execFile } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { DuckDBInstance } from '@duckdb/node-api';
import { sealOverSeals } from 'concordat/verify';
import { PARTITIONS } from './schema.mjs';

const [folder = 'out/partitions'] = process.argv.slice(2);
mkdirSync(folder, { recursive: true });
const file = join(folder, 'payments.duckdb');

// Four banks have 800 payments each. West has every twentieth amount in cents.
const database = await DuckDBInstance.create(file);
const connection = await database.connect();
await connection.run(`CREATE OR REPLACE TABLE payments AS
  SELECT bank, id, (id + 0.25) * (CASE WHEN bank = 'west' AND id % 20 = 0 THEN 100 ELSE 1 END) AS amount
  FROM range(800) ids(id), (VALUES ('east'), ('north'), ('south'), ('west')) banks(bank)`);
connection.closeSync();
database.closeSync();

// A dry run derives the banks' keys from the seed, and all partitions must use the same keys.
const seed = randomInt(2 ** 47);
const job = fileURLToPath(new URL('job.mjs', import.meta.url));
const jobs = PARTITIONS.map((_, index) => promisify(execFile)(process.execPath, [job, file, index, seed]));
const parts = (await Promise.all(jobs)).map(({ stdout }) => JSON.parse(stdout));
for (const [index, { pid, rows, breaks }] of parts.entries()) {
  const places = new Set(breaks.map(({ field, dissenters }) => `${field} at ${dissenters.join(', ')}`));
  console.log(
    `partition ${index}, process ${pid}: ${rows} rows; ${breaks.length} breaks, in ${[...places].join('; ')}`,
  );
}

const whole = await sealOverSeals(parts);
writeFileSync(join(folder, 'seals.json'), JSON.stringify(whole));
writeFileSync(join(folder, 'manifest.json'), JSON.stringify(parts[0].manifest));
console.log(
  `${whole.totals.unanimous} unanimous and ${whole.totals.settled} settled under the root ${whole.root}`,
);
