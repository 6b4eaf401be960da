import { it } from 'vitest';
import { attack, RECOVERY_ATTACKS } from './recovery-checks.js';

it.each(Object.keys(RECOVERY_ATTACKS))('a recovery stays safe if %s', (title) => attack(title));
