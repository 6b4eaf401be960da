import { expect, it } from 'vitest';
import { defineSchema } from '../../../src/index.js';
import { epochFolder } from '../../../src/node/results/folders.js';
import { TableCluster } from './table-cluster.js';

/**
 * Returns a function that seals an epoch in which each bank has the given one-letter keys, or is down for null.
 * It returns the keys that have lost their rows at bank a, on which changes.csv and `results()` must agree.
 */
function consortium(banks: string, absence: 'vote' | 'abstain') {
  const fields = { k: { type: 'string' }, v: { type: 'string' } } as const;
  const schema = defineSchema({ name: 'x', version: 1, absence, key: ['k'], fields });
  const cluster = new TableCluster({ banks, schema, config: { minRows: 0 } });
  return async (...keys: (string | null)[]): Promise<string[]> => {
    const epoch = await cluster.sealRows(keys.map((own) => own?.replace(/./g, '$&,1\n') ?? null));
    const node = cluster.node('a');
    const { value: result } = await node.handle!.results({ after: epoch - 1 }).next();
    const lost: string[] = [];
    for await (const { type, before, after } of result!.changes!)
      if (!after) lost.push(`${type},${before!.k}`);
    const file = node.read(`${epochFolder('results', epoch)}/changes.csv`)!;
    expect(file.match(/^(removed|undecided),./gm)?.sort() ?? []).toEqual(lost.sort());
    return lost;
  };
}

it.each([
  ['vote', 't'],
  ['abstain', ''],
] as const)(
  'under %s, an outage removes no undecided key, and delays no other removal',
  async (absence, t) => {
    const seal = consortium('abcd', absence);
    await seal('pt', 'pt', 'pt', 'pt');
    expect(await seal('q', 'q', `q${t}`, 'qt')).toEqual(['removed,p', 'undecided,t']);
    expect(await seal('r', 'r', `r${t}`, null)).toEqual(['removed,q']);
    expect(await seal('s', 's', `s${t}`, null)).toEqual(['removed,r']);
    expect(await seal('s', 's', `s${t}`, 's')).toEqual(['removed,t']);
  },
);

it('during an outage, four of six banks remove a key, but three do not', async () => {
  const seal = consortium('abcdef', 'vote');
  await seal('pqr', 'pqr', 'pqr', 'pqr', 'pqr', 'pqr');
  expect(await seal('p', 'p', 'p', 'pq', 'pqr', null)).toEqual(['removed,r', 'undecided,q']);
});

it.each([
  ['one key', 'pt'],
  ['no key', 't'],
])('an outage removes no row of a sole holder that shared %s with the others', async (_, own) => {
  const seal = consortium('abc', 'abstain');
  await seal('p', 'p', own);
  expect(await seal('pq', 'pq', null)).toEqual(['undecided,t']);
  expect(await seal('p', 'p', null)).toEqual(['removed,q']);
  expect(await seal('p', 'p', 'p')).toEqual(['removed,t']);
});

it('exports that become empty one after the other remove no row', async () => {
  const seal = consortium('ab', 'abstain');
  await seal('pq', 'pq');
  await seal('pq', '');
  expect(await seal('', '')).toEqual(['undecided,p', 'undecided,q']);
});
