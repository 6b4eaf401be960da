import fc from 'fast-check';
import { IS_LONG } from './sweep.js';

// A fixed seed makes the result of a commit reproducible. The long run draws new cases, and fast-check prints
// the seed of a failure.
if (process.env.SEED || !IS_LONG) fc.configureGlobal({ seed: Number(process.env.SEED ?? 1) });
