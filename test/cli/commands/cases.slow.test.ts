import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { parseCsv } from '../../../src/sources/dialects/csv-parser.js';
import { concordat, type Run, refusal } from '../built.js';

/** Small consortia whose files once misled whoever reconciled them; each stands for a kind of fault. */
const CASES = join(import.meta.dirname, 'cases');

const csvRows = (text: string): string[][] => [...parseCsv(text)].map(({ cells }) => [...cells]);

const folders: string[] = [];
afterEach(() => {
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true });
});

interface Result {
  readonly run: Run;
  readonly rows: readonly string[][];
  /** The breaks in the order of the file, each by column name. */
  readonly breaks: readonly Readonly<Record<string, string>>[];
}

function enter(name: string): string {
  const cwd = mkdtempSync(join(tmpdir(), 'concordat-case-'));
  folders.push(cwd);
  cpSync(join(CASES, name), cwd, { recursive: true });
  return cwd;
}

const bankFiles = (banks: number): string[] =>
  [...'abcdefg'].slice(0, banks).map((letter) => `bank-${letter}.csv`);

const reconcile = (cwd: string, banks = 4, ...options: string[]): Promise<Run> =>
  concordat(
    cwd,
    'reconcile',
    '--seed=1',
    '--schema',
    'schema.json',
    '--statistics',
    'none',
    ...options,
    ...bankFiles(banks),
  );

async function reconciled(name: string, banks = 4, ...options: string[]): Promise<Result> {
  const cwd = enter(name);
  const run = await reconcile(cwd, banks, ...options);
  expect(run.code).toBe(0);
  const [, ...rows] = csvRows(readFileSync(join(cwd, 'out/reconciled.csv'), 'utf8'));
  const [header, ...breaks] = csvRows(readFileSync(join(cwd, 'out/breaks.csv'), 'utf8'));
  return {
    run,
    rows,
    breaks: breaks.map((cells) => Object.fromEntries(cells.map((cell, i) => [header![i]!, cell]))),
  };
}

it('two disjoint halves agree on nothing: every key is unresolved, and nobody is told that all is well', async () => {
  const { run, rows, breaks } = await reconciled('existence-two-and-two');
  expect(rows).toEqual([]);
  expect(breaks.map(({ key, state }) => `${key} ${state}`)).toEqual(
    ['X1', 'X2', 'X3', 'Y1', 'Y2', 'Y3'].map((key) => `${key} unresolved`),
  );
  expect(run.stderr).toContain('the agreed table is empty');
  expect(run.stdout).not.toContain('✔');
  expect(run.stdout).toContain('6 rows have no agreed value');
});

it('whether a key exists is decided first, by all inputs, and every key on which they differ is a break', async () => {
  const { rows, breaks } = await reconciled('existence-breaks-missing', 7);
  expect(rows).toEqual([
    ['X1', '100'],
    ['X2', '200'],
    ['X3', '300'],
    ['X5', '500'],
  ]);
  expect(breaks.map(({ key, about, state, dissenters }) => [key, about, state, dissenters])).toEqual([
    ['X1', 'field', 'divergent', 'bank-e;bank-f;bank-g'],
    ['X2', 'existence', 'divergent', 'bank-e;bank-f;bank-g'],
    ['X3', 'field', 'divergent', 'bank-f;bank-g'],
    ['X6', 'existence', 'divergent', 'bank-e;bank-f;bank-g'],
  ]);
});

it('a day that two formats read differently is refused with both, and read once its bank declares one', async () => {
  const cwd = enter('two-date-formats');
  expect(refusal(await reconcile(cwd), 2)).toMatch(
    /^bank-d\.csv:4:day: "11\/12\/2024" is two days: 2024-11-12 as M\/d\/yyyy, 2024-12-11 as d\/M\/yyyy; in a dialect, "dateFormats": \["d\/M\/yyyy"\] makes it 2024-12-11/,
  );
  const declared = { dialects: { 'bank-d': { dateFormats: ['d/M/yyyy'] } } };
  const schema = JSON.parse(readFileSync(join(cwd, 'schema.json'), 'utf8'));
  writeFileSync(join(cwd, 'schema.json'), JSON.stringify({ ...schema, ...declared }));
  const { code, stdout } = await concordat(
    cwd,
    'check',
    '--schema',
    'schema.json',
    '--json',
    ...bankFiles(4),
  );
  const { files } = JSON.parse(stdout);
  expect([code, files[3].columns[1].samples[2]]).toEqual([
    0,
    { line: 4, text: '11/12/2024', value: '2024-12-11' },
  ]);
});

it('a row that cannot be read is not taken for one that does not exist', async () => {
  const cwd = enter('skip-bad-rows-under-vote');
  expect(refusal(await reconcile(cwd), 2)).toMatch(/^bank-c\.csv:3:day: "02-set-2024" is not a date/);
  expect(refusal(await reconcile(cwd, 4, '--skip-bad-rows'), 2)).toContain(
    '--skip-bad-rows is refused under "absence": "vote", where a row left out says that its key does not exist',
  );
});

it('an optional field without a column is refused, with the unused columns', async () => {
  const cwd = enter('optional-column-renamed');
  expect(refusal(await reconcile(cwd), 2)).toContain(
    'bank-b.csv:1: no column for "limit" (looked for "Limit")',
  );
  writeFileSync(join(cwd, 'bank-b.csv'), 'account,Limits\nA1,100.00\n');
  const { stdout } = await concordat(cwd, 'check', '--schema', 'schema.json', 'bank-b.csv');
  expect(stdout.replace(/\s+/g, ' ')).toContain('the unused columns ("Limits")');
});

it('surplus zeros are noted with an example, and are thousands where that is declared', async () => {
  const { run, rows } = await reconciled('surplus-zeros');
  expect(run.stdout.replace(/\s+/g, ' ')).toContain(
    'bank-d: column "amount": "1.000" in line 2 was read as 1.00, and 1 more value alike',
  );
  expect(rows[0]).toEqual(['A1', '1000.00']);
});

it('one invalid UTF-8 byte is reported with its position, and does not switch the file’s encoding', async () =>
  expect(refusal(await reconcile(enter('stray-byte')), 2)).toBe(
    'bank-d.csv:4: the text is not UTF-8 here, but has UTF-8 in line 2: correct this line, or export the whole file as UTF-8',
  ));

it('invisible characters are escaped in breaks, and normalisation steps remove them', async () => {
  const { breaks } = await reconciled('invisible-characters');
  expect(breaks.map(({ key_text, sides }) => `${key_text} ${sides}`).join('\n')).toMatch(
    /^AB12<U\+200B> .*\nCD34 .*"Cafe<U\+200B> Nero": bank-d/,
  );
  const cwd = enter('invisible-characters');
  const schema = JSON.parse(readFileSync(join(cwd, 'schema.json'), 'utf8'));
  for (const field of Object.values<{ normalise: unknown[] }>(schema.fields))
    field.normalise.unshift('strip-format-characters', 'nfkc', { replace: '\u2010', with: '-' });
  schema.fields.name.normalise.push('upper');
  writeFileSync(join(cwd, 'schema.json'), JSON.stringify(schema));
  const { code } = await reconcile(cwd, 4, '--max-breaks', '0');
  expect(code).toBe(0);
});

it('composite keys that differ are written differently', async () => {
  const { breaks } = await reconciled('composite-key-text');
  expect(breaks.map(({ key, state }) => [key, state])).toEqual([
    ['North \\/ South / 7', 'unresolved'],
    ['North / South \\/ 7', 'divergent'],
    ['doc-7 / 12', 'divergent'],
  ]);
});
