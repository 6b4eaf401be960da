import { readSheet } from 'read-excel-file/node';
import { expect, it } from 'vitest';
import { workbook } from '../../../src/extensions/ledger/workbook.js';

it('writes a long sheet in many turns, and another program reads every cell back', async () => {
  const rows = Array.from({ length: 3001 }, (_, i) => [`00${i} <é>`, i * 7919]);
  let turns = 0;
  let isDone = false;
  const countTurns = () => {
    turns++;
    if (!isDone) setImmediate(countTurns);
  };
  // The first call loads the compressor, which takes turns of its own.
  await workbook([['warm']]);

  countTurns();
  const bytes = await workbook(rows);
  isDone = true;

  expect(turns).toBeGreaterThan(12);
  expect(await readSheet(Buffer.from(bytes))).toEqual(rows);
});
