#!/usr/bin/env bash
# A workbook has no dates, only numbers with formats, and ExcelJS takes a number for a date when its format has one of the letters
# of dates outside quotes and brackets. It overlooks that a backslash makes a letter literal too (ECMA-376 part 1, 18.8.31), so an
# amount in ringgit or shillings whose sign is written that way comes back as a Date, and the same sign in quotes does not.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm init --yes >/dev/null
npm install --no-audit --no-fund --silent exceljs@4.4.0
cat > show.mjs <<'JS'
import { readFileSync } from 'node:fs';
import ExcelJS from 'exceljs';

console.log('exceljs', JSON.parse(readFileSync('node_modules/exceljs/package.json', 'utf8')).version);
const formats = ['"RM"#,##0.00', '\\R\\M#,##0.00', '#,##0.00\\ \\K\\s\\h', '#,##0.00\\ \\k\\r'];
const written = new ExcelJS.Workbook();
const sheet = written.addWorksheet('amounts');
for (const numFmt of formats) Object.assign(sheet.addRow([]).getCell(1), { value: 1234.5, numFmt });

const book = await new ExcelJS.Workbook().xlsx.load(await written.xlsx.writeBuffer());
const read = formats.map((_, i) => JSON.stringify(book.worksheets[0].getCell(i + 1, 1).value));
formats.forEach((format, i) => console.log(`1234.5 in the format ${format} reads as ${read[i]}`));
const date = '"1903-05-18T12:00:00.000Z"';
const expected = ['1234.5', date, date, '1234.5'];
if (read.join() !== expected.join()) {
  console.error('this has changed; it was', expected);
  process.exit(1);
}
JS
node show.mjs
