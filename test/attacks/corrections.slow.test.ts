import { it } from 'vitest';
import { attack, CORRECTION_ATTACKS } from './corrections.js';

it.each(Object.keys(CORRECTION_ATTACKS))('each correction has its true standing and list if %s', (title) =>
  attack(title),
);
