import { afterAll, describe, expect, it } from 'vitest';
import { concordat, refusal } from '../built.js';
import { Folder } from '../folder.js';

const folder = new Folder();
afterAll(() => folder.remove());

const schema = folder.write('schema.json', {
  name: 'prices',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'string' }, price: { type: 'integer' }, cost: { type: 'integer', sensitive: true } },
});
/** A is unanimous, and B and C are disputed. */
const files = [0, 1, 2, 3].map((bank) =>
  folder.write(`bank-${bank}.csv`, `id,price,cost\nA,1,1\nB,${10 + bank},2\nC,${20 + bank},987654321\n`),
);
const run = (...args: string[]) => concordat(folder.path, ...args);
const reconcile = (module: string) =>
  run('reconcile', '--schema', schema, '--function-module', module, ...files);
const verify = (...args: string[]) => run('verify', '--manifest', 'out/manifest.json', ...args);
const moduleWith = (name: string, body: string) =>
  folder.write(
    `${name}.mjs`,
    `export default { name: '${name}', version: 1, run: async ({ disputes }) => ${body} };`,
  );

describe('reconcile --function-module', () => {
  it('writes a result that verifies, gives receipts, and masks the function’s reasons', async () => {
    const module = moduleWith(
      'mine',
      "[{ row: { id: 'B', price: 77 } }, { key: { id: 'C' }, unresolved: 'it costs ' + disputes[1].sorted.cost[0] }]",
    );
    const { code, stdout, stderr } = await reconcile(module);
    expect(code, stderr).toBe(0);
    expect(stdout).toMatch(/Function +mine@1, whose output/);
    expect(folder.text('out/reconciled.csv')).toMatch(/^B,77,2/m);
    expect(folder.text('out/breaks.csv')).toContain('the reconcile function left it unresolved');
    for (const name of ['breaks.csv', 'explain.jsonl', 'report.html'])
      expect(folder.text(`out/${name}`), name).not.toContain('987654321');

    const verified = await verify('--result', 'out/reconciled.csv', '--json', 'out/seal.json');
    expect(JSON.parse(verified.stdout)).toMatchObject({ valid: true, resolution: { isCertified: true } });

    expect(await run('receipt', '--key', 'B')).toMatchObject({ code: 0, stderr: '' });
    expect(JSON.parse((await verify('--receipt', 'receipt.json', '--json')).stdout)).toMatchObject({
      resultRoot: folder.json('out/seal.json').resultRoot,
      claim: { row: { price: '77' } },
    });

    await run('receipt', '--key', 'C');
    expect((await verify('--receipt', 'receipt.json')).stdout).toContain('its key is only partly decided');

    folder.write('out/reconciled.csv', folder.text('out/reconciled.csv').replace('B,77', 'B,78'));
    refusal(await verify('--result', 'out/reconciled.csv', 'out/seal.json'), 1);
  });

  it.each([
    ['is missing', 'missing.mjs', 2, 'it cannot be loaded'],
    ['has no default export', folder.write('empty.mjs', 'export {};'), 2, 'it has no default export'],
    [
      'exports something else',
      folder.write('bare.mjs', 'export default () => [];'),
      2,
      '{ name, version, run }',
    ],
    ['throws', moduleWith('throws', '1n / 0n'), 1, 'threw an error: Division by zero'],
  ])('fails if the module %s', async (_, module, code, text) => {
    expect(refusal(await reconcile(module), code)).toContain(text);
  });
});
