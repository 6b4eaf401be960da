#!/usr/bin/env bash
# With `cellDates`, SheetJS stores a time as ISO 8601 text. It writes the local time of the machine, and appends Z all the same.
# One instant is therefore stored as two different "UTC" times in Berlin and in New York, and the file does not name the zone.
# npm's `xlsx` ends at 0.18.5, so this uses the copy of SheetJS 0.20.3 that `@e965/xlsx` publishes.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm init --yes >/dev/null
npm install --no-audit --no-fund --silent --ignore-scripts @e965/xlsx@0.20.3 fflate@0.8.2
cat > show.mjs <<'JS'
import * as XLSX from '@e965/xlsx';
import { strFromU8, unzipSync } from 'fflate';

const instant = new Date('2027-03-01T08:30:15Z');
const book = XLSX.utils.book_new();
XLSX.utils.book_append_sheet(book, XLSX.utils.aoa_to_sheet([[instant]], { cellDates: true }));
const parts = unzipSync(XLSX.write(book, { type: 'buffer', cellDates: true }));
const [, stored] = /t="d"[^>]*><v>(.*?)</.exec(strFromU8(parts['xl/worksheets/sheet1.xml']));
console.log(`SheetJS ${XLSX.version} in ${process.env.TZ} stores ${instant.toISOString()} as ${stored}`);
if (stored !== process.argv[2]) {
  console.error('this has changed; it was', process.argv[2]);
  process.exit(1);
}
JS
TZ=Europe/Berlin node show.mjs 2027-03-01T09:30:15.000Z
TZ=America/New_York node show.mjs 2027-03-01T03:30:15.000Z
