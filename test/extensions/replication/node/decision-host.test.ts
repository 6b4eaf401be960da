import { it } from 'vitest';
import { ATTACKS, attack } from './decision-attacks.js';

it.each(Object.keys(ATTACKS))('%s', attack);
