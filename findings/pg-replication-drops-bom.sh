#!/usr/bin/env bash
# The pgoutput decoder of pg-logical-replication drops U+FEFF at the start of a value, as a CSV import often leaves in its
# first cell. A query through `pg` keeps it, so a copy that is kept by replication differs from its table.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm init --yes >/dev/null
npm install --no-audit --no-fund --silent --ignore-scripts pg-logical-replication@2.5.0 pg@8.23.1
cat > show.mjs <<'JS'
import { PgoutputPlugin } from 'pg-logical-replication';

const int = (value, bytes) => Buffer.from(value.toString(16).padStart(2 * bytes, '0'), 'hex');
const message = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part)));
const TEXT = 25;
const sent = '\ufeffabc';
const plugin = new PgoutputPlugin({ protoVersion: 1, publicationNames: [] });
// These are the messages for a table t with one text column v, and for an insertion into it.
plugin.parse(message('R', int(1, 4), 'public\0t\0f', int(1, 2), '\x01v\0', int(TEXT, 4), int(0xffffffff, 4)));
const { v } = plugin.parse(message('I', int(1, 4), 'N', int(1, 2), 't', int(Buffer.byteLength(sent), 4), sent)).new;
console.log(`a value of ${sent.length} characters arrives with ${v.length}`);
if (v !== 'abc') {
  console.error('this has changed');
  process.exit(1);
}
JS
node show.mjs
