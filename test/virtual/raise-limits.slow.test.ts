import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { Dataset, defineSchema, reconcile } from '../../src/index.js';
import { type DatasetsOptions, setUpReconcile } from '../../src/virtual/options.js';
import { withRaisedLimits } from '../../src/virtual/raise-limits.js';
import { build, concordat, ROOT } from '../cli/built.js';
import { Folder } from '../cli/folder.js';

const schema = defineSchema({
  name: 'prices',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: {
    id: { type: 'integer' },
    price: { type: 'integer', resolve: 'median', tolerance: '1' },
    note: { type: 'string', maxLength: 16_384, optional: true },
  },
});
const LONG = 'x'.repeat(16_000);
const table = (length: number, price: number, noteOf = (_: number): string | null => null) =>
  Dataset.fromRecords(
    schema,
    Array.from({ length }, (_, id) => [BigInt(id), BigInt(price), noteOf(id)]),
  );
const first = (dataset: Dataset, rows: number) => dataset.subset(dataset.rows.subarray(0, rows));

async function raised(tables: readonly Dataset[], options: Partial<DatasetsOptions> = {}) {
  const datasets = tables.map((dataset, i) => ({ id: `bank-${i}`, dataset }));
  return withRaisedLimits(await setUpReconcile({ schema, datasets, ...options })).raisedLimits;
}

describe('a run on one’s own files', () => {
  it('raises maxDifferences only beyond its default, and refuses what exceeds the ceiling', async () => {
    const large = table(74_899, 1);
    const against = (rows: number) => raised([first(large, rows), ...Array(15).fill(first(large, 0))]);
    expect(await against(65_536)).toEqual({});
    expect(await against(65_537)).toEqual({ maxDifferences: 65_537 });
    expect(await against(74_898)).toEqual({ maxDifferences: 74_898 });
    await expect(against(74_899)).rejects.toMatchObject({
      detail: { code: 'TOO_MANY_DIFFERENCES', limit: 'differences', needed: 74_899, available: 74_898 },
      message: expect.stringContaining('bank-0 and bank-1 differ'),
    });
  });

  it('raises the disclosure rate limit only beyond its default, and then finds no false break', async () => {
    const pair = (rows: number) =>
      [1, 2].map((price) => table(rows, price, (id) => (id === 0 ? LONG : null)));
    const setup = await setUpReconcile({ schema, datasets: { north: pair(1)[0]! } });
    const limit = setup.manifestParameters.disclosureRateLimit!;
    expect(await raised(pair(limit))).toEqual({});
    expect(await raised(pair(limit + 1), { disclosureRateLimit: 5 })).toEqual({});
    const [north, south] = pair(limit + 1) as [Dataset, Dataset];
    expect(await reconcile({ schema, datasets: { north, south } })).toMatchObject({
      breaks: [],
      notCompared: [],
      raisedLimits: { disclosureRateLimit: limit + 1 },
    });
  });

  it('refuses disputed records beyond 16 MiB, which an explicit rate limit reports as withheld', {
    tags: 'long',
  }, async () => {
    const tables = [table(1049, 1, () => LONG), table(1049, 1)];
    expect(await raised(tables.map((each) => first(each, 1047)))).toEqual({ disclosureRateLimit: 1047 });
    await expect(raised(tables)).rejects.toMatchObject({
      detail: { code: 'TOO_MANY_DIFFERENCES', limit: 'payload' },
      message: expect.stringMatching(/in several parts(?!.*--ignore)/),
    });
    const { notCompared } = await reconcile({
      schema,
      datasets: { north: tables[0]!, south: tables[1]! },
      disclosureRateLimit: 2000,
    });
    expect(notCompared).toEqual([{ bank: 'north', keys: 1049, cause: 'withheld' }]);
  });

  it('throws instead of filling the heap', () => {
    build();
    const program = `
      import { defineSchema, reconcile } from 'concordat';
      const table = (price) => Array.from({ length: 20000 }, (_, id) => ({ id, price, note: null }));
      await reconcile({ schema: defineSchema(${JSON.stringify(schema)}), datasets: { north: table(1), south: table(5) } })
        .catch(({ detail }) => console.log(JSON.stringify(detail)));`;
    const args = ['--max-old-space-size=96', '--input-type=module', '--eval', program];
    const { limit, needed } = JSON.parse(
      execFileSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8' }),
    );
    expect(limit).toBe('heap');
    // Such a key takes about 3.2 kB, so a higher estimate would refuse runs that fit.
    expect(needed / 20000).toBeLessThan(4500);
  });

  it.each([
    [
      'two banks differ in all times under a composite key',
      { type: 'timestamp', keyFields: 4, fields: 8, banks: 2 },
    ],
    ['one of four banks lacks rows of many dates', { type: 'date', keyFields: 0, fields: 30, banks: 4 }],
  ])(
    'estimates more heap than a run takes, but less than twice as much, if %s',
    { tags: 'long' },
    (_, shape) => {
      build();
      const program = `
      import v8 from 'node:v8';
      import { defineSchema, reconcile } from 'concordat';
      const { type, keyFields, fields, banks } = ${JSON.stringify(shape)};
      const names = Array.from({ length: keyFields + fields }, (_, f) => 'f' + f);
      const byName = (of) => Object.fromEntries(names.map((name, f) => [name, of(f)]));
      const schema = defineSchema({
        name: 'shape', version: 1, absence: 'vote', key: ['id', ...names.slice(0, keyFields)],
        fields: { id: { type: 'integer' }, ...byName(() => ({ type })) },
      });
      const valueOf = (n) => (type === 'date' ? '2020-01-01' : new Date(1e12 + n));
      const rowOf = (bank, id) => ({ id, ...byName((f) => valueOf(f < keyFields ? id : id + bank)) });
      function* table(bank, keys) {
        for (let id = 0; id < (bank === 3 ? 1 : keys); id++) yield rowOf(bank, id);
      }
      const run = (keys) => {
        const tables = Array.from({ length: banks }, (_, bank) => ['bank' + bank, table(bank, keys)]);
        return reconcile({ schema, datasets: Object.fromEntries(tables) });
      };
      // The last step of a run adds its receipts, while both the epoch and the result are still in memory.
      let peak;
      const { defineProperties } = Object;
      Object.defineProperties = (object, descriptors) => {
        if ('receipt' in descriptors) {
          gc();
          peak = process.memoryUsage().heapUsed;
        }
        return defineProperties(object, descriptors);
      };
      // The difference between two runs leaves out compiled code and other fixed costs.
      await run(640);
      const before = peak;
      await run(640 + 1280);
      v8.getHeapStatistics = () => ({ heap_size_limit: 0, used_heap_size: 0 });
      const { needed } = await run(1280).catch(({ detail }) => detail);
      console.log(needed / (peak - before));`;
      const args = ['--expose-gc', '--input-type=module', '--eval', program];
      const ratio = Number(execFileSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8' }));
      expect(ratio).toBeGreaterThan(1);
      expect(ratio).toBeLessThan(2);
    },
  );
});

describe('the command', () => {
  async function run(header: string, lines: (price: number) => string[], ...commands: string[]) {
    const folder = new Folder();
    folder.write('schema.json', schema);
    for (const price of [1, 2, 3, 4]) folder.write(`${price}.csv`, [header, ...lines(price), ''].join('\n'));
    const runs = [];
    for (const command of commands) runs.push(await concordat(folder.path, ...command.split(' ')));
    folder.remove();
    return runs;
  }
  const RECONCILE = 'reconcile --schema schema.json --max-breaks 0 1.csv 2.csv';

  it('says what a real consortium would need, also when it runs in the simulator', async () => {
    const lines = (price: number) =>
      Array.from({ length: 950 }, (_, id) => `${id},${price},${id === 0 ? LONG : ''}`);
    for (const { code, stdout } of await run('id,price,note', lines, RECONCILE, `${RECONCILE} --baseline`))
      expect([code, stdout.replace(/\s+/g, ' ')]).toEqual([
        0,
        expect.stringContaining('"disclosureRateLimit" of at least 950'),
      ]);
  });

  it('refuses files that all lack a field', async () => {
    const [gated] = await run('id,price,notes', (price) => [`1,1,${price}`], RECONCILE);
    expect(gated).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('no column for "note"'),
    });
  });

  it('names a silent attacker in the summary and in `verify`, and keeps the tick but fails the gate', async () => {
    const verify = 'verify out/seal.json --manifest out/manifest.json';
    const [summary, verified, json] = await run(
      'id,price,note',
      () => ['1,1,x'],
      `${RECONCILE} 3.csv 4.csv --adversary 4=silent`,
      verify,
      `${verify} --json`,
    );
    expect(summary).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/✔ agreed.*all keys of 4 \(left out/s),
    });
    expect(verified!.stdout).toMatch(/! the seal is valid, 1 bank was left out.*Left out +4/s);
    expect(JSON.parse(json!.stdout).notCompared).toEqual([{ bank: '4', keys: 'all', cause: 'left-out' }]);
  });
});
