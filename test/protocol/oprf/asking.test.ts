import { resolve } from 'node:path';
import { describe, expect, it } from 'vitest';

const from = (path: string) => import(/* @vite-ignore */ resolve(import.meta.dirname, '../../..', path));
const { askingAttacks } = await from('test/mutation/asking/attacks.mjs');
const attacks: Record<string, (seed: number) => string[]> = await askingAttacks((path: string) =>
  from(`src/${path}.ts`),
);
/** Schedules of each attack. */
const SEEDS = Number(process.env.ASKING_SEEDS ?? 1);

describe('asking for tags', () => {
  it.each(Object.entries(attacks))('%s', (_, attack) => {
    for (let seed = 1; seed <= SEEDS; seed++) expect(attack(seed), `seed ${seed}`).toEqual([]);
  });
});
