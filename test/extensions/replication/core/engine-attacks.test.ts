import { describe, expect, it } from 'vitest';
import { engineAttacks } from '../../../attacks/engines.js';

describe('the engines withstand', () => {
  it.each(Object.entries(engineAttacks()))('%s', (_, attack) => {
    expect(attack()).toEqual([]);
  });
});
