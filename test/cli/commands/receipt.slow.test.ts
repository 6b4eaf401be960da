import { readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { concordat, refusal } from '../built.js';
import { Folder } from '../folder.js';

const SCHEMA = {
  name: 'x',
  version: 1,
  absence: 'abstain',
  key: ['id', 'day'],
  fields: {
    id: { type: 'string', normalise: ['upper'] },
    day: { type: 'date', formats: ['dd.MM.yyyy'] },
    note: { type: 'string', optional: true },
    amount: { type: 'decimal', scale: 2, sensitive: true },
  },
} as const;
const folder = new Folder();
const run = (...args: string[]) => concordat(folder.path, ...args);
const receipt = (id: string, ...more: string[]) =>
  run('receipt', '--key', id, '--key', '2024-02-01', ...more);
const verify = (...args: string[]) => run('verify', '--manifest', 'out/manifest.json', ...args);

beforeAll(async () => {
  const files = [0, 1, 2, 3].map((bank) => {
    // B is disputed and left half open, C disputed and decided, U held by one bank.
    const rows = [
      'A,@,,12.50',
      `B,@,n${bank},1`,
      `C,@,${bank === 0 ? 'x' : 'y'},${bank === 1 ? 2 : 3}`,
      ...(bank === 0 ? ['U,@,,1'] : []),
    ];
    return folder.write(
      `${bank}.csv`,
      `id,day,note,amount\n${rows.join('\n').replaceAll('@', '01.02.2024')}\n`,
    );
  });
  expect(
    await run('reconcile', '--schema', folder.write('schema.json', SCHEMA), '--seed', '1', ...files),
  ).toMatchObject({ code: 0, stderr: '' });
});
afterAll(() => folder.remove());

describe('receipt', () => {
  it.each([
    ['A', { claim: { state: 'present', row: { note: null, amount: '***' } }, undecidedFields: [] }],
    ['B', { claim: { state: 'present' }, undecidedFields: ['note'] }],
    ['C', { claim: { row: { note: 'y' } } }],
    ['U', { claim: { state: 'undecided', class: 'unvouched' } }],
    ['Z', { claim: { state: 'absent' } }],
  ])('proves the state of key %s in the result', async (id, said) => {
    expect(await receipt(id, '--absent')).toMatchObject({ code: 0, stderr: '' });
    const { stdout } = await verify('--receipt', 'receipt.json', '--json');
    expect(JSON.parse(stdout)).toMatchObject({
      valid: true,
      dryRun: true,
      resultRoot: folder.json('out/seal.json').resultRoot,
      ...said,
    });
  });

  it('proves absence only when asked, and not of a spelling that no key can have', async () => {
    expect(refusal(await receipt('Z'), 2)).toContain('--absent');
    expect(refusal(await receipt('a', '--absent'), 2)).toContain('normalises');
    expect(refusal(await run('receipt', '--key', 'A'), 2)).toContain('id, day');
    refusal(await receipt('A', '--out', 'out/tree.bin'), 2);
  });

  it('is not accepted as a seal, or with an altered value', async () => {
    await receipt('A');
    expect((await verify('--receipt', 'receipt.json')).stdout).toMatch(
      /its key is present.*Dry run.*amount: "\*\*\*"/s,
    );
    expect(refusal(await verify('receipt.json'), 2)).toContain('--receipt');
    refusal(
      await verify(
        '--receipt',
        folder.write('forged.json', folder.text('receipt.json').replace('12.50', '12.51')),
      ),
      1,
    );
  });
});

describe('verify --result', () => {
  const result = (...args: string[]) => verify('out/seal.json', '--result', ...args);

  it('takes the sealed table, with its own schema and tree only', async () => {
    expect((await result('out/reconciled.csv', '--schema', 'schema.json')).stdout).toContain(
      'is the sealed result: 3 rows',
    );
    refusal(
      await result('out/reconciled.csv', '--schema', folder.write('other.json', { ...SCHEMA, version: 2 })),
      1,
    );
    writeFileSync(folder.at('other.bin'), readFileSync(folder.at('out/tree.bin')).subarray(0, -1));
    expect(refusal(await result('out/reconciled.csv', '--tree', 'other.bin'), 1)).toContain('other.bin');
  });

  it.each([
    ['a value changed', /12.50/, '12.51'],
    ['an undecided cell filled', /,,1.00/, ',n1,1.00'],
    ['a row less', /A.*\n/, ''],
    ['a row twice', /A.*\n/, '$&$&'],
    ['rows exchanged', /(A.*\n)(B.*\n)/, '$2$1'],
    ['another header', /amount/, 'debt'],
    ['a cell more', /12.50/, '12.50,x'],
    ['a line more', /$/, '\n'],
    ['nothing', /.*/s, ''],
  ])('refuses a table with %s', async (_, from, to) => {
    expect(
      refusal(
        await result(folder.write('out/changed.csv', folder.text('out/reconciled.csv').replace(from, to))),
        1,
      ),
    ).toContain('changed.csv');
  });
});
