import { describe, expect, it } from 'vitest';
import { oprfProtocolAttacks } from '../../../attacks/oprf-protocol.js';

const attacks = oprfProtocolAttacks();
/** Schedules of each attack. */
const SEEDS = Number(process.env.ASKING_SEEDS ?? 1);

describe('the OPRF client and server', () => {
  it.each(Object.entries(attacks))('%s', (_, attack) => {
    for (let seed = 1; seed <= SEEDS; seed++) expect(attack(seed), `seed ${seed}`).toEqual([]);
  });
});
