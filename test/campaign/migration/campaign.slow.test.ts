import { it } from 'vitest';
import { ATTACKS, attack } from './attacks.js';

it.each(Object.keys(ATTACKS))(
  'banks begin no epoch under an older protocol, and leave it, if %s',
  async (title) => {
    await attack(title);
  },
);
