import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { commandsPage, descendantsOf, fullProgram, pathOf } from '../../tools/docs/commands.js';
import { CODES_FILE, codesDeclaration, readSources } from '../../tools/docs/error-codes.js';
import { FEATURE_TESTS, unprovenTests } from '../../tools/docs/features.js';
import { pagesWithMemberTables, withMemberTables } from '../../tools/docs/member-tables.js';
import { generatedPage, PAGES } from '../../tools/docs/pages.js';

it.each(Object.keys(PAGES))('docs/generated/%s.md is up to date', async (name) => {
  const text = readFileSync(new URL(`../../docs/generated/${name}.md`, import.meta.url), 'utf8');
  expect(text, 'run npm run docs:generate').toBe(await generatedPage(name));
});

it('the tables of settings are up to date', () => {
  const sources = readSources();
  for (const path of pagesWithMemberTables()) {
    const text = readFileSync(path, 'utf8');
    expect(text, `${path}: run npm run docs:generate`).toBe(withMemberTables(text, sources));
  }
});

it('the type ErrorCode has exactly the codes of the sources', () =>
  expect(readFileSync(CODES_FILE, 'utf8'), 'run npm run docs:generate').toBe(codesDeclaration()));

describe('the command reference', () => {
  it('has a section for every command, which describes each argument and option', async () => {
    const sections = (await commandsPage()).replaceAll('\\|', '|').split(/^#+ /m);
    for (const command of descendantsOf(await fullProgram())) {
      const path = pathOf(command);
      const section = sections.find((text) => text.startsWith(`${path}\n`));
      for (const { flags } of command.options) expect(section, path).toContain(`| \`${flags}\` |`);
      for (const each of [
        command.description(),
        ...[...command.registeredArguments, ...command.options].map(({ description }) => description),
      ])
        expect(each, path).not.toBe('');
    }
  });

  it('has the exit codes, defaults, required options and notes, with markup escaped', async () => {
    const page = await commandsPage();
    for (const text of [
      '2  bad usage or unreadable input',
      '| `-n, --banks <n>` | number of banks (default: 7) |',
      '| the manifest of the consortium that signed it (required) |',
      'which is encrypted and stays with the bank',
      '`--max-breaks <N\\|P%>`',
      '\\<id>.keystore.json',
    ])
      expect(page).toContain(text);
  });
});

describe('the table of features', () => {
  it('names tests that exist', () => {
    for (const { file, title } of FEATURE_TESTS)
      expect(readFileSync(file, 'utf8'), file).toContain(`('${title}'`);
  });

  it('reports a named test as unproven if it was skipped or did not run', () => {
    const skipped = FEATURE_TESTS.filter(({ title }) => title === 'work with a bank on a token');
    const testResults = FEATURE_TESTS.map((test) => ({
      name: `/project/${test.file}`,
      assertionResults: [
        {
          title: test.title,
          status: skipped.includes(test) ? 'skipped' : 'passed',
        },
      ],
    }));
    expect(unprovenTests([{ testResults }])).toEqual(skipped);
    expect(unprovenTests([])).toEqual(FEATURE_TESTS);
  });
});
