import { expect, it } from 'vitest';
import { sweep } from '../../sweep.js';
import { attack, REGRESSIONS, runSeed } from './regressions.js';

it.each(Object.keys(REGRESSIONS))('%s', async (title) => {
  await attack(title);
});

it('a node warns of a record that a power failure has torn', async () => {
  expect(await runSeed(151, 3)).toHaveProperty(['a torn log'], true);
});

it.each(Array.from({ length: sweep(1, 100) }, (_, i) => i + 1))('seed %i violates nothing', async (seed) => {
  await runSeed(seed);
});
