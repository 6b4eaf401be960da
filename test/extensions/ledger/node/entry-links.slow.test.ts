import { expect, it } from 'vitest';
import { defineSchema } from '../../../../src/data/definition/schema-json.js';
import { ServedCluster } from '../../../node/bank/served-cluster.js';

const fields = { k: { type: 'integer', sensitive: true }, v: { type: 'string' } } as const;
const schema = defineSchema({ name: 'x', version: 1, absence: 'vote', key: ['k'], fields });

/** Returns an export in which these keys have values of their own. */
const exportWith = (...wrong: number[]): string =>
  Array.from({ length: 9 }, (_, k) => `${k},${wrong.includes(k) ? `wrong-${k}` : 'right'}`).join('\n');

it('a break with a redacted key leads to its own entry or to none, although each epoch numbers keys anew', async () => {
  const cluster = new ServedCluster({ schema });
  for (const wrong of [
    [0, 1, 2, 3],
    [3, 4, 5, 6],
  ]) {
    await cluster.sealRows([exportWith(...wrong), exportWith(), exportWith(), exportWith()]);
  }

  const linked: string[] = [];
  for (const epoch of [0, 1]) {
    const page = await cluster.page('a', `?breaks=${epoch}`);
    for (const [row] of page.matchAll(/<tr data-state.*?<\/tr>/gs)) {
      const [value] = /wrong-\d/.exec(row)!;
      const id = /data-does="work" value="(\w+)"/.exec(row)?.[1];
      if (!id) continue;
      expect((await cluster.during(cluster.get('a', `/ledger/${id}`))).body).toContain(value);
      linked.push(value);
    }
  }
  expect(linked.sort()).toEqual([0, 1, 2, 3, 4, 5, 6].map((k) => `wrong-${k}`));
});
