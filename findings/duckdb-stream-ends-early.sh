#!/usr/bin/env bash
# In DuckDB's Node client, a streamed query that fails after its first buffer ends like one that is complete: no error is thrown
# and rows are missing. `run` throws for the same query. The C interface returns null for both the end and a failure; that is
# known of the Rust client (https://github.com/duckdb/duckdb-rs/pull/664). Count the rows in the same transaction, and compare.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm init --yes >/dev/null
npm install --no-audit --no-fund --silent @duckdb/node-api@1.5.6-r.1
cat > show.mjs <<'JS'
import { DuckDBInstance, version } from '@duckdb/node-api';

console.log('DuckDB', version());
const connection = await (await DuckDBInstance.create(':memory:', { threads: '1' })).connect();
const query = "SELECT if(range = 900000, 'n/a', '1')::int FROM range(1000000)";
const thrown = await connection.run(query).then(() => null, (error) => error.message.split('\n')[0]);
console.log('run:', thrown);
let rows = 0;
for await (const chunk of await connection.stream(query)) rows += chunk.rowCount;
console.log(`stream: ${rows} of 1000000 rows, and no error`);
if (thrown === null || rows === 1000000) {
  console.error('this has changed');
  process.exit(1);
}
JS
node show.mjs
