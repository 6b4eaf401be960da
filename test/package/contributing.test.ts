import { existsSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ROOT } from '../cli/built.js';
import { textOf } from './documents.js';

const text = textOf('CONTRIBUTING.md');

/** Files under a folder whose names end so; not the generated reference. */
const filesIn = (folder: string, ending: string): string[] =>
  readdirSync(join(ROOT, folder), { recursive: true })
    .map((name) => join(folder, String(name)))
    .filter((name) => name.endsWith(ending) && !name.startsWith(join('docs', 'api')));

describe('CONTRIBUTING.md', () => {
  it('tells how to add each of seven things', () => {
    const sections = text.slice(text.indexOf('## How to add')).split(/^### /m).slice(1);
    expect(sections.map((section) => section.split('\n')[0])).toEqual([
      'An adversary',
      'A conformance vector',
      'An error code',
      'A message type',
      'A primitive',
      'A resolve rule',
      'A reader',
    ]);
  });

  it('names only files, scripts and identifiers that exist', () => {
    const named = [...text.matchAll(/`([\w.-]+\/[\w./-]*)`/g)].map(([, path]) => path!);
    expect(named.length).toBeGreaterThan(15);
    for (const path of named) expect(existsSync(join(ROOT, path)), path).toBe(true);
    const { scripts } = JSON.parse(textOf('package.json')) as { scripts: Record<string, string> };
    for (const [, script] of text.matchAll(/npm run ([\w:-]+)/g)) expect(scripts).toHaveProperty([script!]);
    for (const [, identifier, file] of text.matchAll(/`(\w+)`(?:,)? in\s+`(src\/[\w./-]+\.ts)`/g))
      expect(textOf(file!), `${identifier} in ${file}`).toMatch(new RegExp(`\\b${identifier}\\b`));
  });

  /** The steps under a heading, in one line. */
  const recipe = (heading: string): string =>
    text
      .slice(text.indexOf(`### ${heading}\n`))
      .split(/^### /m)[1]!
      .replaceAll(/\s+/g, ' ');
  /** Source files and documents of the project that `knows` is true of. */
  const whereverKnown = (knows: (content: string) => boolean): string[] =>
    [...filesIn('src', '.ts'), ...filesIn('docs', '.md'), 'README.md'].filter((file) => knows(textOf(file)));

  it('names every file that must change for a new resolve rule', () => {
    // Other pages only mention rules as examples.
    const known = whereverKnown((content) => content.includes('trimmed-mean')).filter((file) =>
      /^(src|docs.reference)/.test(file),
    );
    expect(known.length).toBeGreaterThan(6);
    const steps = recipe('A resolve rule');
    const named = (file: string): boolean =>
      steps.includes(`\`${file}\``) || steps.includes(`\`${dirname(file)}/\``);
    expect(known.filter((file) => !named(file))).toEqual([]);
  });

  it('names every file that must change for a new message type', () => {
    const declared = /export type MessageTypes = \{([\s\S]*?)\n\};/.exec(
      textOf('src/protocol/wire/messages.ts'),
    )![1]!;
    const types = [...declared.matchAll(/^ {2}(?:readonly )?'?([\w-]+)'?: \w+;$/gm)].map(([, type]) => type!);
    expect(types.length).toBeGreaterThan(30);
    const lists = (content: string): boolean =>
      types.every((type) => new RegExp(`['"\`]${type}['"\`]|^ *${type}:`, 'm').test(content));
    const known = whereverKnown(lists);
    expect(known).toEqual(
      expect.arrayContaining(['src/protocol/wire/messages.ts', 'src/report/html/phases.ts']),
    );
    const steps = recipe('A message type');
    expect(known.filter((file) => !steps.includes(`\`${file}\``))).toEqual([]);
  });
});
