import { afterAll, expect, it } from 'vitest';
import { concordat } from '../../cli/built.js';
import { Folder } from '../../cli/folder.js';

const folder = new Folder();
afterAll(() => folder.remove());

const amountsByBank = {
  a: [1, 2, 3, 4, 7771],
  b: [1, 2, 3, 4, 7771],
  c: [100, 200, 300, 9, 7772],
  d: [1, 2, 3, 4, 7773],
};

async function told(flags: string[]): Promise<string> {
  const fields = { id: { type: 'integer' }, amount: { type: 'integer' } };
  folder.write(
    'schema.json',
    JSON.stringify({ name: 't', version: 1, absence: 'vote', key: ['id'], fields }),
  );
  for (const [bank, amounts] of Object.entries(amountsByBank))
    folder.write(`${bank}.csv`, `id,amount\n${amounts.map((amount, id) => `${id},${amount}\n`).join('')}`);
  const run = await concordat(
    folder.path,
    ...'reconcile --schema schema.json --seed 1 a.csv b.csv c.csv d.csv'.split(' '),
    ...flags,
  );
  expect(run.code, run.stderr).toBe(0);
  return run.stdout;
}

it('a bank is told the rule behind its breaks', async () => {
  for (const text of [await told(['--for', 'c', '--profile', 'shared']), folder.text('out/report.html')]) {
    expect(text).toContain('c: amount 100 times too large in 3 rows (of 4');
  }
});

it('another bank is not told the rule, from which it could compute hidden values', async () => {
  expect(JSON.parse(await told(['--for', 'a', '--profile', 'shared', '--json']))).toMatchObject({
    patterns: [],
  });
  expect(folder.text('out/report.html')).not.toContain('times too large');
});
