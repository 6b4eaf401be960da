#!/usr/bin/env bash
# The README of parquetjs offers `encoding: 'RLE'` for integers, although Parquet has that encoding of values only for booleans.
# hyparquet reads such a column without an error, as bits, so that the terms 90 and 120 are equal.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm init --yes >/dev/null
npm install --no-audit --no-fund --silent --ignore-scripts @dsnp/parquetjs@1.8.9 hyparquet@1.35.0
cat > show.mjs <<'JS'
import parquet from '@dsnp/parquetjs';
import { asyncBufferFromFile, parquetReadObjects } from 'hyparquet';

const schema = new parquet.ParquetSchema({ days: { type: 'UINT_32', encoding: 'RLE', typeLength: 7 } });
for (const terms of [[30, 60, 90], [30, 60, 120]]) {
  const writer = await parquet.ParquetWriter.openFile(schema, 'terms.parquet');
  for (const days of terms) await writer.appendRow({ days });
  await writer.close();

  const rows = await parquetReadObjects({ file: await asyncBufferFromFile('terms.parquet') });
  const read = rows.map(({ days }) => days).join();
  console.log(`@dsnp/parquetjs 1.8.9 writes ${terms}, and hyparquet 1.35.0 reads ${read}`);
  if (read !== '0,1,1') {
    console.error('this has changed; it was 0,1,1');
    process.exit(1);
  }
}
JS
node show.mjs
