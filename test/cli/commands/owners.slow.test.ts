// `reconcile`, `check` and `verify` on a table whose rows have owners.
import { afterAll, describe, expect, it } from 'vitest';
import { concordat, refusal } from '../built.js';
import { Folder } from '../folder.js';

const folder = new Folder();
afterAll(() => folder.remove());

const BANKS = ['east', 'north', 'south', 'west'];
const FILES = BANKS.map((bank) => `${bank}.csv`);
const PLAIN = {
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'string' }, holder: { type: 'string' } },
};
const OWNERS = { east: ['01'], north: ['02'], south: ['03'], west: ['04', '10'] };
const OPTIONS = ['--schema', 'schema.json', '--owners', 'owners.json'];
const ABOUT_VOTES = /outvot|majority|voted out|which bank is right/i;

folder.write('plain.json', PLAIN);
folder.write('schema.json', { ...PLAIN, owner: { field: 'id', from: 1, to: 2 } });
folder.write('owners.json', OWNERS);

const rowsOf = (code: string, count: number): string[] =>
  Array.from({ length: count }, (_, i) => `${code}-${i + 1},holder ${i}`);
const OWN_ROWS: Record<string, string[]> = {
  east: rowsOf('01', 90),
  north: rowsOf('02', 80),
  south: rowsOf('03', 85),
  west: rowsOf('04', 2),
};
const ALL_ROWS = [...Object.values(OWN_ROWS).flat(), '99-1,nobody'];

function writeFiles(rowsOfBank: (bank: string) => readonly string[]): void {
  for (const bank of BANKS) folder.write(`${bank}.csv`, `id,holder\n${rowsOfBank(bank).join('\n')}\n`);
}

async function run(...args: string[]) {
  const result = await concordat(folder.path, ...args);
  return { ...result, text: result.stdout.replaceAll(/\s+/g, ' ') };
}

/** Returns the texts of the report, without its scripts and its style. */
const pageText = (): string => folder.text('out/report.html').replaceAll(/<(script|style)\b.*?<\/\1>/gs, '');

describe('reconcile', () => {
  it('is clean and quiet if each bank has only its own rows', async () => {
    writeFiles((bank) => OWN_ROWS[bank]!);
    const { code, text, stderr } = await run('reconcile', ...OPTIONS, '--max-breaks', '0', ...FILES);
    expect([code, stderr]).toEqual([0, '']);
    expect(text).toContain('✔ agreed');
    expect(text).toContain('Owners east 90, north 80, south 85, west 2, 0 without an owner');
    expect(text + pageText()).not.toMatch(ABOUT_VOTES);
    expect(text).not.toMatch(/outlier|lack|Notices/);
    expect(pageText()).toMatch(/Rows by owner.*<b>west<\/b>/s);
    expect(pageText()).toContain('--owners owners.json');

    const verified = await run('verify', 'out/seal.json', '--manifest', 'out/manifest.json');
    expect(verified.text).toContain('257 settled by owner or vote');
  });

  it('says that the owner has decided against all other banks', async () => {
    writeFiles((bank) =>
      bank === 'west' ? [...ALL_ROWS.filter((row) => !row.startsWith('04')), '04-1,heir'] : ALL_ROWS,
    );
    const { text } = await run('reconcile', ...OPTIONS, '--verbose', ...FILES);
    expect(text).toContain('Breaks 2 decided by their owners');
    expect(text).toContain('tell the owner');
    expect(folder.text('out/reconciled.csv')).toContain('04-1,heir');
    expect(folder.text('out/breaks.csv').match(/decided by its owner west/g)).toHaveLength(2);
    expect(pageText()).toContain('<option value="owned">decided by its owner</option>');
    const files = ['breaks.csv', 'explain.jsonl'].map((name) => folder.text(`out/${name}`));
    expect([text, pageText(), ...files].join()).not.toMatch(ABOUT_VOTES);

    const json = JSON.parse((await run('reconcile', ...OPTIONS, '--json', ...FILES)).stdout);
    expect(json.owners).toEqual({
      owned: [90, 80, 85, 1].map((rows, i) => ({ bank: BANKS[i], rows })),
      unowned: 1,
    });
  });

  it('still says "outvoted" of a row that nobody owns', async () => {
    writeFiles((bank) =>
      bank === 'west' ? [...ALL_ROWS.with(0, '01-1,typo').slice(0, -1), '99-1,typo'] : ALL_ROWS,
    );
    const { text } = await run('reconcile', ...OPTIONS, ...FILES);
    expect(text).toContain('Breaks 1 outvoted, 1 decided by its owner');
  });

  it('asks only the owner about a row that it could not read', async () => {
    writeFiles((bank) => (bank === 'east' ? ALL_ROWS.with(0, `01-1,${'x'.repeat(5000)}`) : ALL_ROWS));
    const { text } = await run('reconcile', ...OPTIONS, '--max-unreadable-rows', '1', ...FILES);
    expect(text).toContain('Let east look into 1 unresolved row that only it can decide');
    expect(text).not.toMatch(/disclosure-rate-limit|which bank is right/);
  });

  it('repeats the option when it refers to check', async () => {
    writeFiles((bank) => (bank === 'east' ? ['01-1,a,b', '01-2,a,b'] : ALL_ROWS));
    const { stderr } = await run('reconcile', ...OPTIONS, ...FILES);
    expect(stderr).toContain('concordat check --schema schema.json --owners owners.json');
  });

  it.each([
    [['--schema', 'schema.json'], OWNERS, 'so add --owners owners.json'],
    [['--schema', 'plain.json', '--owners', 'other.json'], OWNERS, '--owners needs a --schema'],
    [['--key', 'id', '--owners', 'other.json'], OWNERS, '--owners needs a --schema'],
    [[], { east: [1] }, 'other.json: it must list the codes of each bank as texts'],
    [[], { centre: ['01'] }, 'other.json: owners names "centre", but the banks are east, north'],
    [[], { east: ['01'], west: ['01'] }, 'to both east and west'],
    [[], { east: ['1'] }, 'no key can have the code "1" of east'],
  ])('refuses %j with the map %j', async (options, owners, message) => {
    writeFiles(() => ALL_ROWS);
    folder.write('other.json', owners);
    const given = options.length > 0 ? options : ['--schema', 'schema.json', '--owners', 'other.json'];
    expect(refusal(await run('reconcile', ...given, ...FILES), 2)).toContain(message);
  });
});

describe('check', () => {
  it('counts the rows of each owner in one bank’s file', async () => {
    writeFiles(() => ALL_ROWS);
    const { code, text } = await run('check', ...OPTIONS, 'west.csv');
    expect(code).toBe(0);
    expect(text).toContain('rows by owner: east 90, north 80, south 85, west 2, 1 without an owner');
    const { files } = JSON.parse((await run('check', ...OPTIONS, '--json', 'west.csv')).stdout);
    expect(files[0].owners.unowned).toBe(1);
  });

  it('does not take two owners’ keys for two spellings, but still a copy’s', async () => {
    folder.write('letters.json', { east: ['AB'], west: ['ab'] });
    const similarKeys = async () => {
      const options = ['--schema', 'schema.json', '--owners', 'letters.json', '--json'];
      return JSON.parse((await run('check', ...options, 'east.csv', 'west.csv')).stdout).similarKeys;
    };
    writeFiles((bank) => [bank === 'east' ? 'AB-x,one' : 'ab-x,two']);
    expect(await similarKeys()).toEqual([]);
    writeFiles((bank) => [bank === 'east' ? 'AB-x,one' : 'AB-X,one']);
    expect(await similarKeys()).toHaveLength(1);
  });

  it('reads the files without the map, and says what is missing', async () => {
    const { code, stderr } = await run('check', '--schema', 'schema.json', 'west.csv');
    expect(code).toBe(0);
    expect(stderr).toContain('add --owners owners.json');
  });
});
