// Renders docs/generated/checks.md from the data in this folder.
import { basename } from 'node:path';
import { BOUNDS } from './bounds.js';
import { CONSTRUCTIONS } from './constructions.js';
import { DERIVATIONS } from './derivations.js';
import { CHECKS, REDUNDANT_CHECKS } from './guarantees.js';
import type { NamesByFile } from './types.js';

const code = (text: string): string => `\`${text}\``;

/** Returns a link from the page to a file of the project. A folder is only named, because the site cannot link to it. */
const link = (path: string, text = basename(path)): string =>
  path.endsWith('/') ? code(path) : `[${text}](../../${path})`;

const fileLinks = (paths: readonly string[]): string => paths.map((path) => link(path)).join(', ');

const codeLinks = (declarations: NamesByFile): string =>
  Object.entries(declarations)
    .flatMap(([file, names]) => names.map((name) => link(file, code(name))))
    .join(', ');

const testLinks = (tests: NamesByFile): string =>
  Object.entries(tests)
    .map(([file, titles]) => [link(file), ...titles.map((title) => `"${title}"`)].join(', '))
    .join('; ');

function table(columns: readonly string[], rows: readonly (readonly string[])[]): string {
  return [columns, columns.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

/** Returns the Markdown of the page, without the comment that names the command. */
export function checksPage(): string {
  const blocks = [
    '# Security checks',
    'These tables list the checks behind [the security argument](../explanation/security.md), and the tests that fail without them. ' +
      '`npm run mutation -- --only NAME` removes a check from a copy of the sources and looks for the resulting violation.',
    ...Object.entries(CHECKS).flatMap(([guarantee, checks]) => [
      `## ${guarantee}`,
      table(
        ['Check', 'Attack that it stops', 'Code', 'Tests', 'Mutations'],
        checks.map((check) => [
          check.rule,
          check.attack,
          codeLinks(check.code),
          testLinks(check.tests),
          check.mutations.map(code).join(', '),
        ]),
      ),
    ]),
    '## Redundant checks',
    table(
      ['Check', 'Why the guarantee holds without it', 'Code', 'Tests'],
      REDUNDANT_CHECKS.map((check) => [
        check.rule,
        check.coveredBy,
        codeLinks(check.code),
        testLinks(check.tests),
      ]),
    ),
    '## Bounds against exhaustion',
    table(
      ['Resource', 'Bound', 'Code'],
      BOUNDS.map((bound) => [bound.resource, bound.bound, codeLinks(bound.code)]),
    ),
    '## Keyed derivations',
    "A value repeats only if its key and its whole context do. The vault key is a bank's symmetric master secret.",
    table(
      ['Value', 'Key', 'Context'],
      DERIVATIONS.map(({ value, key, context }) => [value, key, context]),
    ),
    '## Constructions of our own',
    'None of these has been audited. "Properties" means that the tests have no second implementation or official vectors to compare with.',
    table(
      ['Construction', 'Code', 'Tested against', 'Tests'],
      CONSTRUCTIONS.map(({ name, files, testedAgainst, tests }) => [
        name,
        fileLinks(files),
        testedAgainst,
        fileLinks(tests),
      ]),
    ),
  ];
  return `${blocks.join('\n\n')}\n`;
}
