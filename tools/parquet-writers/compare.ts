/** Compares what the Parquet reader finds in the files of `write.py` with their values before writing. Usage: compare.ts FOLDER */

import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';

// The reader starts its decoder from the built files.
const { openSource }: typeof import('../../src/sources/index.js') = await import(
  pathToFileURL(resolve('dist/sources/index.js')).href
);
const folder = process.argv[2]!;

async function compare(name: string): Promise<void> {
  const table = readFileSync(join(folder, `${name.split('.')[0]}.json`), 'utf8');
  const columns = Object.values<unknown[]>(JSON.parse(table));
  const source = await openSource(join(folder, name));
  let row = 0;
  try {
    for await (const batch of source.batches())
      for (const { cells } of batch) {
        const written = columns.map((values) => values[row]).join();
        if (cells.join() !== written) throw new Error(`row ${row} is ${cells}, and was ${written}`);
        row++;
      }
  } finally {
    await source.close();
  }
  if (row !== columns[0]!.length) throw new Error(`it has ${row} of ${columns[0]!.length} rows`);
}

const names = readdirSync(folder).filter((name) => name.endsWith('.parquet'));
let failed = 0;
for (const name of names)
  await compare(name).catch((error) => {
    failed++;
    console.log(`${name}: ${error.message}`);
  });
console.log(`${names.length - failed} passed, ${failed} failed`);
process.exitCode = failed === 0 && names.length > 0 ? 0 : 1;
