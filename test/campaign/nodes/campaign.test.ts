import { it } from 'vitest';
import { sweep } from '../../sweep.js';
import { attack, REGRESSIONS, runSeed } from './regressions.js';

it.each(Object.keys(REGRESSIONS))('%s', attack);

it.each(Array.from({ length: sweep(1, 100) }, (_, i) => i + 1))('seed %i violates nothing', runSeed);
