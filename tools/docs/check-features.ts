// Checks that every test of docs/generated/features.md has passed. `.ci/run` gives it Vitest's JSON reports.
import { readFileSync } from 'node:fs';
import { unprovenTests } from './features.js';

const reports = process.argv.slice(2).map((file) => JSON.parse(readFileSync(file, 'utf8')));
for (const { file, title } of unprovenTests(reports)) {
  console.error(`missing, skipped or failed: ${file} > ${title}`);
  process.exitCode = 1;
}
