// Prints the last lines of `.ci/run` from vitest's JSON reports, and fails unless every run has succeeded.
//
//   node tools/count-tests.mjs [--long] REPORT…
//
// Without --long, the tests with the tag `long` are counted apart. With it, each of them must have passed.
import { existsSync, readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';

/** The text by which `.ci/run --long` finds its files. */
const LONG_TAG = "tags: 'long'";

const { values, positionals: files } = parseArgs({
  options: { long: { type: 'boolean' } },
  allowPositionals: true,
});
const reports = files.filter(existsSync).map((file) => JSON.parse(readFileSync(file, 'utf8')));
const total = (name) => reports.reduce((sum, report) => sum + report[name], 0);

const deferred = reports
  .flatMap(({ testResults }) => testResults)
  .flatMap(({ name, assertionResults }) => assertionResults.map((test) => ({ ...test, file: name })))
  .filter(({ tags, status }) => tags.includes('long') && status === 'skipped');
const neverRun = deferred.filter(({ file }) => values.long || !readFileSync(file, 'utf8').includes(LONG_TAG));
const cause = values.long ? 'was skipped' : `would never run, because its file lacks the text ${LONG_TAG}`;
for (const { file, title } of neverRun) console.log(`FAILED: this long test ${cause}: ${file} > ${title}`);

const left = deferred.length - neverRun.length;
if (left > 0) console.log(`Long tests that are left to .ci/nightly: ${left}`);

const skipped = total('numPendingTests') - left;
const isComplete = reports.length === files.length;
const counts = [`${total('numPassedTests')} passed`, `${total('numFailedTests')} failed`];
if (skipped > 0) counts.push(`${skipped} skipped`);
if (!isComplete) counts.push('and a test run left no report');
console.log(counts.join(', '));

const haveSucceeded = reports.every(({ success, numPassedTests }) => success && numPassedTests > 0);
process.exitCode = isComplete && haveSucceeded && neverRun.length === 0 ? 0 : 1;
