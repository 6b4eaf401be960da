import { expect, it } from 'vitest';
import { loadCryptography } from './cryptography.js';
import { runNodes } from './run.js';
import { drawNodeScenario } from './scenario.js';

const cryptography = await loadCryptography();

it.each([
  [39, 'the results folder survives a power failure'],
  [31, 'the files of a result survive a power failure'],
  [196, 'the banks go on after the only one with the seal has crashed before sending it'],
])('seed %i: %s', async (seed) => {
  const { violations, coverage } = await runNodes(drawNodeScenario(seed), cryptography);
  expect(violations).toEqual([]);
  expect(coverage['a power failure'] || coverage['a power failure of all banks']).toBe(true);
});
