import { expect, it } from 'vitest';
import { isConcordatError } from '../../src/errors/error.js';
import { invariant } from '../../src/errors/invariant.js';
import { consortium, Net, sampleDataset } from '../protocol/fixtures/network.js';

it('a broken invariant throws a descriptive error that cannot be mistaken for a refused message', () => {
  expect(() => invariant(true, 'all is well')).not.toThrow();
  let thrown: unknown;
  try {
    invariant(false, 'an epoch is decided once');
  } catch (error) {
    thrown = error;
  }
  expect(isConcordatError(thrown)).toBe(false);
  expect((thrown as Error).message).toBe('invariant broken: an epoch is decided once');
});

it('no run of honest banks breaks an invariant', async () => {
  const fixture = await consortium(4, 1);
  const net = new Net(fixture, { datasets: [0, 1, 2, 3].map(() => sampleDataset()) });
  expect(() => net.start().run()).not.toThrow();
  expect(net.sealed([0, 1, 2, 3])).toBe(true);
});
