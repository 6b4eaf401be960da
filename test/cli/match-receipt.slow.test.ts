import { mkdirSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { manifestDocument } from '../../src/consortium/manifest/documents.js';
import { parseSchema } from '../../src/data/definition/schema-json.js';
import type { BookRow } from '../../src/matching/core/types.js';
import { readingFiles } from '../../src/matching/node/period-folder.js';
import type { Reading } from '../../src/matching/node/store.js';
import { proofLines } from '../../src/matching/report/proofs-file.js';
import { genesisConfiguration } from '../../src/node/jobs/registry.js';
import { writeDirectory } from '../../src/system/output.js';
import { booksOf } from '../../tools/bench/matching/books-of.js';
import {
  consortiumOf,
  genesis,
  pairsUnder,
  receiptOf,
  successionOf,
} from '../matching/core/receipt-fixture.js';
import { rules } from '../matching/node/ledger-rows.js';
import { matchBooks } from '../matching/sim/simulate-matching.js';
import { concordat, refusal } from './built.js';
import { Folder } from './folder.js';

const SCHEMA = {
  name: 'payments',
  version: 1,
  fields: {
    party: { type: 'string' },
    reference: { type: 'string' },
    amount: { type: 'decimal', scale: 2, sensitive: true },
  },
  matching: {
    counterparty: 'party',
    amount: 'amount',
    mirror: { amount: 'negate' },
    passes: [{ key: ['reference'], tolerance: { amount: { absolute: '1' } } }],
  },
};
const BOOKS = {
  north: ['south,A,10.00', 'south,B,20.00', 'south,OPEN,5.00', 'west,C,30.00'],
  south: ['north,A,-10.00', 'north,B,-20.50'],
  west: ['north,C,-30.00'],
};

const RESULT = 'north/pair-south-1.json';

const folder = new Folder();
const run = (...args: string[]) => concordat(folder.path, ...args);
const verify = (...args: string[]) => run('verify', '--manifest', 'out/manifest.json', ...args);

/** Runs a period among simulated nodes, and writes the manifest and each node's results into one folder. */
async function writeResults(out: string, names: readonly (keyof typeof BOOKS)[]): Promise<void> {
  const schema = parseSchema(SCHEMA);
  const rowOf = (line: string): BookRow => {
    const [counterparty, id, amount] = line.split(',') as [string, string, string];
    return { id, counterparty, values: [counterparty, id, BigInt(amount.replace('.', ''))] };
  };
  const books = booksOf(schema, new Map(names.map((name) => [name, BOOKS[name].map(rowOf)])));
  const { manifest, parties } = await matchBooks(books, 0, { schema });
  const reading = { number: 1, day: 0, answered: names as readonly string[] } as Reading;
  for (const { name, book, coSigned } of parties) {
    const finished = {
      consortium: genesisConfiguration(manifest),
      book,
      reading,
      signed: coSigned,
      pairs: [],
    };
    writeDirectory(
      folder.at(`${out}/${name}`),
      readingFiles(finished, { unmaskedBreaks: false, directory: out }),
    );
    folder.write(`${out}/${name}/manifest.json`, manifestDocument(manifest));
  }
  folder.write(`${out}/manifest.json`, manifestDocument(manifest));
}

beforeAll(async () => {
  await writeResults('out', ['north', 'south', 'west']);
  await writeResults('two', ['north', 'south']);
  expect(await run('receipt', 'out/north', '--match', '2')).toMatchObject({ code: 0 });
});
afterAll(() => folder.remove());

describe('concordat verify, for a pair’s result', () => {
  it('names the parties, and keeps a sensitive balance secret', async () => {
    const { code, stdout } = await verify(`out/${RESULT}`);
    expect(code).toBe(0);
    expect(stdout).toMatch(/the result is valid.*Dry run.*north and south/s);
    const two = await run('verify', '--manifest', 'two/manifest.json', `two/${RESULT}`, '--json');
    expect(JSON.parse(two.stdout)).toMatchObject({ valid: true, period: 1, parent: null, agreed: null });
  });

  it('refuses a changed result, and one of another consortium', async () => {
    folder.write('changed.json', { ...folder.json(`out/${RESULT}`), period: 2 });
    expect(refusal(await verify('changed.json'), 1)).toContain('"period"');
    const { code, stdout } = await verify(`two/${RESULT}`, '--json');
    expect([code, JSON.parse(stdout)]).toMatchObject([1, { valid: false, code: 'RESULT_WRONG_CONSORTIUM' }]);
  });

  it('refuses options that it would not apply', async () => {
    const ran = await verify(`out/${RESULT}`, '--result', 'out/north/matched.csv');
    expect(refusal(ran, 2)).toContain('--result does not apply');
  });
});

describe('concordat receipt --match', () => {
  it('proves the match with that number in matched.csv', async () => {
    const lines = folder.text('out/north/matched.csv').trim().split('\n').slice(1);
    expect(lines).toHaveLength(3);
    for (const line of lines) {
      const cells = line.split(',');
      const { stdout } = await run(
        'receipt',
        'out/north',
        '--match',
        cells[0]!,
        '--out',
        'each.json',
        '--json',
      );
      const [north, other] = JSON.parse(stdout).parties;
      expect(cells).toEqual(expect.arrayContaining([north.rows[0].reference, other.name]));
    }
  });

  it('writes the sensitive values, which verify does not print', async () => {
    expect(folder.text('receipt.json')).toContain('"-20.50"');
    for (const json of [[], ['--json']]) {
      const { code, stdout } = await verify('--receipt', 'receipt.json', ...json);
      expect([code, stdout]).toEqual([0, expect.stringContaining('within-tolerance')]);
      expect(stdout).not.toContain('20.50');
    }
  });

  it('follows a succession, and verify says what the receipt does not prove', async () => {
    const rotated = consortiumOf({ west: 4, east: 2, north: 3 });
    mkdirSync(folder.at('node/successors'), { recursive: true });
    folder.write('node/manifest.json', manifestDocument(genesis.manifest));
    folder.write('node/successors/1.succession.json', successionOf(genesis, rotated, 1));
    folder.write(
      'node/proofs.jsonl',
      [...proofLines(rules, [(await pairsUnder(rotated)).withEast])].join(''),
    );
    folder.write('old.json', receiptOf((await pairsUnder(genesis)).withEast, 0));
    expect(await run('receipt', 'node', '--match', '1', '--out', 'new.json')).toMatchObject({ code: 0 });
    const check = (...args: string[]) =>
      run('verify', '--manifest', 'node/manifest.json', '--receipt', ...args);
    expect(refusal(await check('new.json'), 1)).toContain('another manifest');
    const { stdout } = await check('new.json', '--successors', 'node/successors');
    expect(stdout).toMatch(/Not proven +that the match still stands/);
    expect(stdout).not.toContain('Retired');
    expect((await check('old.json', '--successors', 'node/successors')).stdout).toMatch(/Retired key +west/);
  });

  it('works for two parties', async () => {
    await run('receipt', 'two/south', '--match', '1', '--out', 'two.json');
    expect((await run('verify', '--manifest', 'two/manifest.json', '--receipt', 'two.json')).code).toBe(0);
  });

  it('makes a receipt that passes neither for a result nor with another amount', async () => {
    expect(refusal(await verify('receipt.json'), 2)).toContain('--receipt checks it');
    expect((await verify('--receipt', `out/${RESULT}`)).code).toBe(1);
    folder.write('changed.json', folder.text('receipt.json').replace('-20.50', '-20.00'));
    expect(refusal(await verify('--receipt', 'changed.json'), 1)).toContain('"parties"');
  });

  it.each([
    [['out/north', '--match', '4'], 'matched.csv has only 3'],
    [['out', '--match', '1'], 'give a folder of a node’s results'],
    [['out', '--key', 'A'], 'give --match'],
    [['out/north', '--key', 'A'], 'give --match'],
    [['out/north'], 'or --match for matched rows'],
    [['out/north', '--match', '1', '--out', 'out/north/proofs.jsonl'], 'proofs.jsonl'],
  ])('refuses %j', async (args, message) => {
    expect(refusal(await run('receipt', ...args), 2)).toContain(message);
  });

  it('writes nothing from proofs of another run', async () => {
    folder.write('two/north/proofs.jsonl', folder.text('out/north/proofs.jsonl'));
    const ran = await run('receipt', 'two/north', '--match', '1', '--out', 'stale.json');
    expect(refusal(ran, 1)).toContain('proofs.jsonl: it does not verify');
    expect(() => folder.text('stale.json')).toThrow();
  });
});
