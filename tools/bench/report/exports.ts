import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

const BANKS = ['north', 'south', 'east', 'west'];
const FIELDS = {
  amount: { type: 'decimal', scale: 2 },
  payee: { type: 'string' },
  account: { type: 'string' },
  reference: { type: 'string' },
};

/** The number of breaks in each row, in which one bank is wrong in every field. */
export const BREAKS_PER_ROW = Object.keys(FIELDS).length;

/** Returns the key of a row. */
export const keyOf = (row: number): string => `PAY-${String(row).padStart(6, '0')}`;

function lineOf(row: number, isWrong: boolean): string {
  const number = 7919 * row + Number(isWrong);
  const account = `DE${String(number * 104_729).padStart(20, '0')}`;
  return `${keyOf(row)},${(number / 100).toFixed(2)},Trading Company ${number},${account},Invoice ${number}\n`;
}

/** Writes a schema and the banks' files into a folder. Returns the arguments that name them for `reconcile`. */
export function writeExports(folder: string, rows: number): string[] {
  const schema = join(folder, 'schema.json');
  const fields = { id: { type: 'string' }, ...FIELDS };
  writeFileSync(
    schema,
    JSON.stringify({ name: 'payments', version: 1, absence: 'vote', key: ['id'], fields }),
  );

  const files = BANKS.map((bank, place) => {
    const file = join(folder, `${bank}.csv`);
    const lines = Array.from({ length: rows }, (_, row) => lineOf(row, row % BANKS.length === place));
    writeFileSync(file, `${Object.keys(fields).join(',')}\n${lines.join('')}`);
    return file;
  });
  return ['--schema', schema, ...files];
}
