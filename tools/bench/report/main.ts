// Measures a report of 100,000 breaks in Chromium, from disk, and that of an earlier build if one is named.
//
//   npm run bench -- report [--rows N] [COMMIT|FOLDER]
import { equal } from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import type { Browser } from 'playwright-core';
import { type Built, buildOf } from '../epochs/build.js';
import { describeHost } from '../machine.js';
import { median } from '../measure.js';
import { duration, line } from '../table.js';
import { BREAKS_PER_ROW, keyOf, writeExports } from './exports.js';

const RUNS = 5;

const { values, positionals } = parseArgs({
  args: process.argv.slice(3),
  options: { rows: { type: 'string', default: '25000' } },
  allowPositionals: true,
});
const rowCount = Number(values.rows);
const breaks = rowCount * BREAKS_PER_ROW;

/** An expression that types a key into the search box, and returns the milliseconds of each keystroke. */
const TYPE_KEY = `[...${JSON.stringify(keyOf(Math.floor(0.9872 * rowCount)))}].map((character) => {
  const box = document.querySelector('form[role=search] input');
  const start = performance.now();
  box.value += character;
  box.dispatchEvent(new Event('input', { bubbles: true }));
  document.body.getBoundingClientRect();
  return performance.now() - start;
})`;
const NEXT_FRAME = 'new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))';
/** An expression for the number of breaks that the search covers, which the page states after "of". */
const SEARCHED = `/of ([0-9,]+)/.exec(document.querySelector('#differences output').textContent)[1]`;

/** Reconciles the exports with a build, and returns the path of its report. */
function writeReport({ folder }: Built, inputs: readonly string[], out: string): string {
  const main = resolve(folder, 'dist/cli/main.js');
  execFileSync(process.execPath, [main, 'reconcile', ...inputs, '--out', out], { stdio: 'ignore' });
  equal(readFileSync(join(out, 'breaks.csv'), 'utf8').trimEnd().split('\n').length - 1, breaks);
  return join(out, 'report.html');
}

/** Opens a report in a new tab, and searches it. Times are in milliseconds. */
async function visit(browser: Browser, report: string) {
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
  await page.goto(pathToFileURL(report).href);
  const opening = await page.evaluate<number>(`${NEXT_FRAME}.then(() => performance.now())`);
  const keystrokes = await page.evaluate<number[]>(TYPE_KEY);
  const searched = await page.evaluate<string>(SEARCHED);
  await page.close();
  const typing = keystrokes.reduce((sum, ms) => sum + ms);
  return { searched, times: [opening, typing, Math.max(...keystrokes)] };
}

const scratch = mkdtempSync(join(tmpdir(), 'concordat-bench-'));
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));
console.error(describeHost());
const inputs = writeExports(scratch, rowCount);
const builds = [...positionals, '.'].map((source, i) => buildOf(source, join(scratch, `build-${i}`)));
const reports = builds.map((build, i) => writeReport(build, inputs, join(scratch, `out-${i}`)));

// The launcher is JavaScript, which the benchmarks' compiler does not copy.
const { launchChromium } = await import(pathToFileURL('tools/chromium.mjs').href);
const browser: Browser = await launchChromium();
const visits = reports.map((): Awaited<ReturnType<typeof visit>>[] => []);
for (let run = 0; run < RUNS; run++) {
  for (const [i, report] of reports.entries()) visits[i]!.push(await visit(browser, report));
}
const version = browser.version();
await browser.close();

const rows = visits.map((runs, i) => {
  const size = `${(statSync(reports[i]!).size / 1e6).toFixed(1)} MB`;
  const medians = runs[0]!.times.map((_, part) => duration(median(runs.map(({ times }) => times[part]!))));
  return line(builds.length > 1 ? builds[i]!.name : 'this one', runs[0]!.searched, size, ...medians);
});
console.log(`Four banks have ${breaks.toLocaleString('en-US')} breaks. Chromium ${version} opens their \`report.html\` from disk, and a key of ${keyOf(0).length} characters is typed into the search box.
Times are wall-clock times, as medians of ${RUNS} runs. Opening ends with the first frame after loading, and a keystroke ends with the new layout.

| build | breaks searched | file | opening | typing the key | slowest keystroke |
| --- | --: | --: | --: | --: | --: |
${rows.join('\n')}`);
