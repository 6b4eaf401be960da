import { expect, it } from 'vitest';
import { consortium } from '../../protocol/fixtures/network.js';
import { StopNet, stopAttacks } from './stop.js';

it.each(Object.entries(await stopAttacks()))('no rule is broken if %s', (_, attack) => {
  expect(attack()).toEqual([]);
});

it.each([
  [1, 0],
  [2, 0],
  [3, 0],
  [6, 1],
  [17, 5],
])('%i banks stop although %i are absent, the first leader among them', async (size, faults) => {
  const fixture = await consortium(size, faults);
  const { schedule } = new StopNet(fixture).banks[0]!.chain;
  const absent = faults > 0 ? [schedule[0]!, ...schedule.slice(size - faults + 1)] : [];
  const present = schedule.filter((bank) => !absent.includes(bank));
  expect(new StopNet(fixture, { absent }).wantStop(present).expectStop(present)).toEqual([]);
});
