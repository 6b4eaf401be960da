// Without a terminal, `npx concordat` fetches and runs whichever package has that name, unless ours is installed.

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ROOT } from '../cli/built.js';
import { blocksOf, markdownFiles, textOf } from './documents.js';

/** Matches a call of our command that may fetch it, also as a list of words in a program. */
const FETCHING = /\bnpx\W+concordat\b/;
/** Matches a loop, or a command in the background. */
const SCRIPT = /^ *(for|while|until) |[^&]&(?!&)/m;
/** Matches the commands that are meant for a job scheduler or a supervisor. */
const JOB = /--once|--max-breaks|--fail-on|partitions (run|worker)/;

/** Returns the calls in a page that may fetch the package, and that nobody types at a terminal. */
function unattendedFetches(markdown: string): string[] {
  const scripts = blocksOf(markdown).filter(({ language, code }) => language !== 'sh' || SCRIPT.test(code));
  const scriptLines = scripts.flatMap(({ code }) => code.split('\n'));
  const jobs = markdown.match(/\bnpx [^`\n]*/g)?.filter((call) => JOB.test(call)) ?? [];
  return [...scriptLines, ...jobs].filter((line) => FETCHING.test(line));
}

function filesUnder(folder: string): string[] {
  return readdirSync(join(ROOT, folder), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).slice(ROOT.length));
}

describe('npx cannot fetch a package by our name', () => {
  it('in a script or a job of the documents', () => {
    const found = markdownFiles().flatMap((file) =>
      unattendedFetches(textOf(file)).map((line) => `${file}: ${line}`),
    );
    expect(found).toEqual([]);
  });

  it.each(['examples', 'src'])('in a program, a unit, a container or a printed hint under %s', (folder) => {
    const files = filesUnder(folder).filter((file) => !/\.(md|csv|gz|br)$/.test(file));
    expect(files.length).toBeGreaterThan(50);
    expect(files.filter((file) => FETCHING.test(textOf(file)))).toEqual([]);
  });
});

describe('the check of documents', () => {
  const block = (language: string, code: string): string => `\`\`\`${language}\n${code}\n\`\`\`\n`;

  it.each([
    block('sh', 'for bank in a b; do\n  npx concordat export\ndone'),
    block('sh', 'npx concordat node > log &'),
    block('text', '0 2 * * * npx concordat node backup backup.tar.gz'),
    'Schedule `npx concordat node --once`.',
  ])('finds the call in %j', (page) => expect(unattendedFetches(page)).toHaveLength(1));

  it.each([block('sh', 'npm ci && npx concordat simulate'), block('sh', 'npx --no concordat node --once &')])(
    'accepts %j',
    (page) => expect(unattendedFetches(page)).toEqual([]),
  );
});
