import { it } from 'vitest';
import { ATTACKS } from '../../attacks/feeds.js';

it.each(Object.entries(ATTACKS))('a bank votes only for its true table when %s', (_, attack) => attack());
