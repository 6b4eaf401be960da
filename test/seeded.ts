import fc from 'fast-check';
import { IS_LONG } from './sweep.js';

// One commit has one verdict. The long run draws new cases, and fast-check prints the seed of one that fails.
if (process.env.SEED || !IS_LONG) fc.configureGlobal({ seed: Number(process.env.SEED ?? 1) });
