import { expect, it } from 'vitest';
import { defineSchema } from '../../../../src/index.js';
import { simulate } from '../../../../src/sim/index.js';

const schema = defineSchema({
  name: 'clients',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' }, name: { type: 'string', sensitive: true } },
});

it('a seal does not grow with the records of a dealer that is proven faulty, so it cannot hold them', async () => {
  const sealLength = async (name: string) => {
    const rowsOf = (spelling: string) =>
      Array.from({ length: 20 }, (_, id) => ({ id, name: `${spelling} ${id}` }));
    const datasets = {
      west: rowsOf(name),
      north: rowsOf(name),
      south: rowsOf('Other'),
      east: rowsOf('Other'),
    };
    const { seal, report } = await simulate({
      schema,
      datasets,
      seed: 1,
      adversaries: { west: 'false-attestation' },
    });
    expect(report.perBank.find(({ id }) => id === 'west')!.evidence).toMatchObject([{ verified: true }]);
    return seal!.canonical.length;
  };
  expect(await sealLength('Secret client with a much longer name')).toBe(await sealLength('Secret'));
});
