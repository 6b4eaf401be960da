// Follows what the commands advise about files in different notations.
import { describe, expect, it } from 'vitest';
import { concordat } from '../built.js';
import { compare, runOn } from './own-files.js';

/** Returns a table of six rows, whose column `v` depends on the row's number. */
const table = (cellOf: (row: number) => string): string =>
  `id,name,v\n${[1, 2, 3, 4, 5, 6].map((row) => `K${row},x,"${cellOf(row)}"\n`).join('')}`;

describe('a field that differs in every row', () => {
  it.each([
    ['#.00', '$#.00'],
    ['-#.50', '(#,5)'],
    ['#.00', '#00'],
    ['2030-03-0#T10:00:00Z', '2030-03-0#T11:00:00+01:00'],
    ['2030-03-1# 10:00:00', '1#/03/2030 10:00'],
    ['2030-03-1#', '1#.03.2030 00:00:00'],
    ['true', 'Y'],
    ['de ab c#', 'DEABC#'],
    ['1#.00', '#.63'],
  ])('is not to be ignored if the files write %s and %s', async (a, b) => {
    const { said } = await compare({
      'a.csv': table((row) => a.replace('#', String(row))),
      'b.csv': table((row) => b.replace('#', String(row === 6 ? 9 : row))),
    });
    expect(said).toContain('different notations');
    expect(said).not.toContain('--ignore');
  });

  it.each([
    ['D D D C C C', 'DEBIT DEBIT DEBIT CREDIT CREDIT DEBIT'],
    ['D D D C C C', 'C C C D D D'],
    ['40 40 40 50 50 50', '1 1 1 2 2 1'],
    ['EUR USD GBP CHF JPY SEK', '978 840 826 756 392 578'],
  ])('is not to be ignored if the files have the codes %s and %s', async (a, b) => {
    const coded = (codes: string) => table((row) => codes.split(' ')[row - 1]!);
    const { said } = await compare({ 'a.csv': coded(a), 'b.csv': coded(b) });
    expect(said).toContain('different notations or codes');
    expect(said).not.toContain('--ignore');
  });

  it.each([
    ['a load time', '2030-03-04 10:15:0#', '2030-03-04 10:17:0#'],
    ['the time of a whole load', '2030-03-04T10:15:00Z', '2030-03-04T10:17:00Z'],
    ['the day of a whole load', '2030-03-04', '2030-03-05'],
  ])('may be ignored if it is %s, also if one cell has a word', async (_, a, b) => {
    const { said } = await compare({
      'a.csv': table((row) => a.replace('#', String(row))),
      'b.csv': table((row) => (row === 6 ? 'n/a' : b.replace('#', String(row)))),
    });
    expect(said).toContain('--ignore v');
  });

  it('has breaks that no notation explains if its currencies differ', async () => {
    const { said } = await compare({
      'a.csv': table((row) => `$${row}`),
      'b.csv': table((row) => `€${row}`),
    });
    expect(said).not.toContain('Check the notation');
    expect(said).toContain('correct the records');
  });
});

it('the advice leads from amounts with a dollar sign to the one that is wrong', async () => {
  const files = {
    'a.csv': table((row) => `${row}.00`),
    'b.csv': table((row) => `$${row === 6 ? 9000 : row}.00`),
  };
  const { said, folder, breaks } = await compare(files);
  expect(said).toMatch(/Check the notation of v.*concordat schema infer/);

  const infer = (out: string) => concordat(folder.path, 'schema', 'infer', '--out', out, 'a.csv', 'b.csv');
  const { stdout } = await infer('draft.json');
  const [, dialect, path] = /save (.*) as (\S+), and infer again with a new --out/.exec(stdout)!;
  folder.write(path!, dialect!);
  expect((await infer('draft.json')).stderr).toContain('is not overwritten');
  await infer('schema.json');

  folder.alter('schema.json', { questions: [] });
  await concordat(folder.path, 'reconcile', '--schema', 'schema.json', 'a.csv', 'b.csv');
  expect(breaks()).toEqual(['K6 v']);
});

describe("pandas' default JSON, which is an object of columns,", () => {
  function frame(rows: number): object {
    const column = (cellOf: (row: number) => unknown) => ({
      ...Array.from({ length: rows }, (_, row) => cellOf(row)),
    });
    return { id: column((row) => `P${row}`), amount: column((row) => row) };
  }
  const fields = { id: { type: 'string' }, amount: { type: 'integer' } };
  const schema = { name: 'x', version: 1, absence: 'vote', key: ['id'], fields };

  it.each([
    [2, ['reconcile', '--key=id']],
    [2, ['reconcile', '--schema=schema.json']],
    [2, ['schema', 'infer']],
    [2, ['schema', 'infer', '--key=id']],
    [10_000, ['reconcile', '--key=id']],
    [100_000, ['reconcile', '--key=id']],
  ])('gets its remedy with %i rows from %j', async (rows, command) => {
    const { said } = await runOn(
      { 'a.json': frame(rows), 'b.json': frame(rows), 'schema.json': schema },
      ...command,
    );
    expect(said).toMatch(/orient=\\?"records/);
  });
});
