import { it } from 'vitest';
import { ATTACKS, attack } from './restart-attacks.js';

it.each(Object.keys(ATTACKS))('a node that restarts in an epoch withstands %s', attack);
