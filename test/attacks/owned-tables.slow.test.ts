import { it } from 'vitest';
import { attack, OWNED_TABLE_ATTACKS } from './owned-tables.js';

it.each(Object.keys(OWNED_TABLE_ATTACKS))('a table with owners stays right if %s', (title) => attack(title));
