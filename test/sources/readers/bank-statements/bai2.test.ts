import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { zipSync } from 'fflate';
import { afterAll, describe, expect, test } from 'vitest';
import { openSource } from '../../../../src/sources/index.js';

const folder = mkdtempSync(join(tmpdir(), 'bai2-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Returns a file of one group, whose accounts have this control total and number of records. */
function file(accounts: string, total: number, records: number, end = '\n'): string {
  const count = accounts.match(/(^|\/\s*)03,/g)!.length;
  const trailers = `98,${total},${count},${records + 2}/${end}99,${total},1,${records + 4}/`;
  return `01,A,B,260105,0700,1,,,2/${end}02,B,A,1,260104,,USD,2/${end}${accounts}${end}${trailers}`;
}

describe.each(['a.bai', 'a.zip'])('BAI2 in %s', (name) => {
  /** Returns the amount and the text of each entry. */
  async function read(text: string): Promise<string[]> {
    writeFileSync(join(folder, name), name === 'a.zip' ? zipSync({ 'a.bai': Buffer.from(text) }) : text);
    const source = await openSource(join(folder, name));
    const entries: string[] = [];
    for await (const batch of source.batches())
      for (const { cells } of batch) entries.push(`${Number(cells[0])} ${cells.at(-1)}`);
    await source.close();
    return entries;
  }
  const RENT = '16,165,700,,R1,,Rent/';

  test.each([
    ['a comma before the slash', file(`03,7,USD,040,10,,,/\n88,045,20,,,/\n${RENT}\n49,730,4/`, 730, 4)],
    ['a comma after the currency', file(`03,7,USD,/\n88,045,20,,/\n${RENT}\n49,720,4,/`, 720, 4)],
    ['an empty last field', file(`03,7,USD,040,10,,/\n88,045,20,,/\n${RENT}\n49,730,4/`, 730, 4)],
    ['records that share a line', file(`03,7,USD/  88,045,20,,/\n${RENT}\n49,720,4/`, 720, 4)],
    ['a record after a text', file(`03,7,USD/\n${RENT}   49,700,3/`, 700, 3)],
    ['no line end at all', file(`03,7,USD/${RENT}88,/49,700,4/`, 700, 4, '')],
    ['a slash in the account', file(`03,1234/56,USD/\n${RENT}\n49,700,3/`, 700, 3)],
    ['an account that ends like a record code', file(`03,1234/02,USD/\n${RENT}\n49,700,3/`, 700, 3)],
    ['a slash in the account of a shared line', file(`03,1234/56,USD/ ${RENT}\n49,700,3/`, 700, 3)],
    ['an idle account first', file(`03,6,/\n49,,2/\n03,7,USD/\n${RENT}\n49,700,3/`, 700, 5)],
    ['an idle account last', file(`03,7,USD/\n${RENT}\n49,700,3/\n03,6,USD,010,,,/\n49,,2/`, 700, 5)],
  ])('is read with %s', async (_, text) => {
    expect(await read(text)).toEqual(['7 Rent']);
  });

  test.each(['A/B 03/16, C', 'x/16,195,100,,,y', 'x/ 49,700,3/ y', '12/88,5'])(
    'keeps the slashes of the text %j',
    async (text) => {
      const account = `03,7,USD/\n16,165,700,,A/1,,${text}/\n88,${text}\n49,700,4/`;
      expect(await read(file(account, 700, 4))).toEqual([`7 ${text} ${text}`]);
    },
  );

  test('keeps a date in a text although records share its line', async () => {
    const account = '03,7,USD/16,165,700,,R1,,due 03/16, paid/16,475,50,,R2,,Fee/49,750,4/';
    expect(await read(file(account, 750, 4, ''))).toEqual(['7 due 03/16, paid', '-0.5 Fee']);
  });

  test('continues a text on a line without a record code', async () => {
    expect(await read(file('03,7,USD/\n16,165,700,,R1,,Rent\nof May/\n49,700,3/', 700, 3))).toEqual([
      '7 Rent of May',
    ]);
  });

  test.each([
    ['a blank total over an entry', file(`03,7,USD/\n${RENT}\n49,,3/`, 700, 3), /control total in record 49/],
    ['a lost record code', file(`03,7,USD/\n${RENT}\n165,0,,R2/\n49,700,4/`, 700, 4), /number of records/],
    ['a second file', file('03,7/\n49,0,2/', 0, 2).concat('\n').repeat(2), /may have been joined/],
  ])('is refused with %s', async (_, text, message) => {
    await expect(read(text)).rejects.toThrow(message);
  });

  test.each([
    ['a correction', file('03,7/\n49,0,2/', 0, 2).replace('A,1,', 'A,3,')],
    ['a loan', file('03,7/\n16,721,5/\n49,5,3/', 5, 3)],
  ])('does not blame the bank for %s', async (_, text) => {
    await expect(read(text)).rejects.toThrow(/Concordat does not read this, so export/);
  });
});
