// Renews the measured passages of the page on costs and of the simulator's guide, and the README's headlines.
//
//   npm run measure [-- [--trial] NAME…]
//
// A name is that of a section, or `times` or `counts` for all sections of that kind. Without a name, all are renewed.
// A section that fails stays as it was, and the others still run. A trial is small, and writes nothing.

import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { buildOf } from '../bench/epochs/build.js';
import { describeHostBriefly } from '../bench/machine.js';
import { HEADLINES, README, withHeadlines } from './headlines.js';
import { COSTS_PAGE, originComment, withOrigins, withPassage } from './passages.js';
import { SECTIONS, type Section, sectionsIn } from './sections.js';

/** A section that takes longer has hung, and must not keep the others from running. */
const TIMEOUT_MS = 20 * 60_000;

const { values, positionals } = parseArgs({
  options: { trial: { type: 'boolean' } },
  allowPositionals: true,
});
const names = ['times', 'counts', ...Object.keys(SECTIONS)];
if (positionals.some((name) => !names.includes(name))) {
  console.error(`usage: npm run measure -- [--trial] [NAME…]\nnames: ${names.join(', ')}`);
  process.exit(2);
}
const build = buildOf('.', '');

/** Runs a section's program, and returns its passage. */
function measure({ program, full, trial, legend }: Section): string {
  const words = `${program} ${(values.trial ? trial : full) ?? ''}`.trim().split(' ');
  const { status, signal, stdout } = spawnSync(process.execPath, words, {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: TIMEOUT_MS,
  });
  console.log(stdout);
  if (status !== 0) throw new Error(`its program ended with ${status ?? signal}`);

  const origin = originComment(`${build.name}, on ${describeHostBriefly()}`);
  return [legend, stdout.trim(), origin].filter((part) => part !== undefined).join('\n\n');
}

function rewrite(file: string, change: (page: string) => string): void {
  if (!values.trial) writeFileSync(file, change(readFileSync(file, 'utf8')));
}

const chosen = Object.entries(SECTIONS).filter(
  ([name, { kind }]) => positionals.length === 0 || positionals.includes(name) || positionals.includes(kind),
);
const failed: string[] = [];
for (const [index, [name, section]] of chosen.entries()) {
  console.error(`measure: ${name}, ${index + 1} of ${chosen.length}`);
  const start = performance.now();
  try {
    const passage = measure(section);
    rewrite(section.page ?? COSTS_PAGE, (page) => withPassage(page, name, passage));
    rewrite(COSTS_PAGE, (page) => withOrigins(page, sectionsIn(COSTS_PAGE)));
    const headlinesOf = HEADLINES[name];
    if (headlinesOf) rewrite(README, (page) => withHeadlines(page, headlinesOf(passage)));
    console.error(`measure: ${name} took ${Math.round((performance.now() - start) / 1000)} s`);
  } catch (error) {
    console.error(`measure: ${name} failed: ${(error as Error).message}`);
    failed.push(name);
  }
}
if (failed.length > 0) {
  console.error(`measure: to repeat what failed, run \`npm run measure -- ${failed.join(' ')}\``);
  process.exitCode = 1;
}
