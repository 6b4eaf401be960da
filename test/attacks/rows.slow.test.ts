import { expect, it } from 'vitest';
import { createRowRunner, ROW_ATTACKS } from './rows.js';

const run = await createRowRunner();
const attacks = Object.entries(ROW_ATTACKS);

it.each(attacks)('no row is composed if %s', (_, attack) => {
  expect(run(attack)).toEqual({ row: attack.guarded, violations: [] });
});

it.each(attacks)('protocol 12 keeps its verdict if %s', (_, attack) => {
  expect(run(attack, 12)).toEqual({ row: attack.unguarded, violations: [] });
});
