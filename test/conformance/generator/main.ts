// Writes the conformance vectors: `node tools/run.mjs test/conformance/generator/main.ts`.
import { writeFileSync } from 'node:fs';
import { generateFiles } from './files.js';

for (const [path, text] of await generateFiles()) writeFileSync(path, text);
