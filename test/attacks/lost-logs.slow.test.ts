import { it } from 'vitest';
import { attack, LOST_LOG_ATTACKS } from './lost-logs.js';

it.each(Object.keys(LOST_LOG_ATTACKS))('no rule is broken if %s', (title) => attack(title));
