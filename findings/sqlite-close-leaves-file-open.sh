#!/usr/bin/env bash
# In @photostructure/sqlite, a port of node:sqlite, `close()` does not close a database while one of its statements is alive.
# Committed rows stay in the write-ahead log, so a copy of the "closed" file lacks them. Run `PRAGMA wal_checkpoint(TRUNCATE)`
# before closing.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm init --yes >/dev/null
npm install --no-audit --no-fund --silent --ignore-scripts @photostructure/sqlite@1.2.1
cat > show.mjs <<'JS'
import { copyFileSync } from 'node:fs';
import { DatabaseSync } from '@photostructure/sqlite';

const database = new DatabaseSync('a.db');
database.exec('CREATE TABLE t (n); PRAGMA journal_mode = WAL');
globalThis.insert = database.prepare('INSERT INTO t VALUES (1)');
globalThis.insert.run();
database.close();
copyFileSync('a.db', 'copy.db');
const { rows } = new DatabaseSync('copy.db').prepare('SELECT count(*) AS rows FROM t').get();
console.log(`a copy of the closed file has ${rows} of 1 rows`);
if (rows !== 0) {
  console.error('this has changed');
  process.exit(1);
}
JS
node show.mjs
