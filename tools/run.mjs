// Runs a TypeScript program of this repository without a build: `node tools/run.mjs FILE [ARGUMENTS…]`.
import { resolve } from 'node:path';
import { importTypeScript } from './import-typescript.mjs';

// The program sees its own path and arguments, as if Node.js had started it.
process.argv.splice(1, 1);
await importTypeScript(resolve(process.argv[1]));
