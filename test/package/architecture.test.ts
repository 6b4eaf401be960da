import { existsSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ROOT } from '../cli/built.js';
import { textOf } from './documents.js';

const filesUnder = (folder: string): string[] =>
  readdirSync(join(ROOT, folder), { recursive: true }).map((name) => join(folder, String(name)));

describe('docs/explanation/architecture.md', () => {
  const text = textOf('docs/explanation/architecture.md');
  const named = [...text.matchAll(/`((?:src|test|tools|circuits|findings)\/[\w./-]*)`/g)].map(
    ([, path]) => path!,
  );

  it('names only files and folders that exist', () => {
    expect(named.length).toBeGreaterThan(50);
    expect(named.filter((path) => !existsSync(join(ROOT, path)))).toEqual([]);
  });

  it.each(['src', 'src/protocol'])('describes every folder of %s', (parent) => {
    const folders = readdirSync(join(ROOT, parent), { withFileTypes: true }).filter((entry) =>
      entry.isDirectory(),
    );
    expect(named).toEqual(expect.arrayContaining(folders.map(({ name }) => `${parent}/${name}/`)));
  });
});

describe('docs/explanation/security.md', () => {
  const text = textOf('docs/explanation/security.md');
  const testFiles = filesUnder('test').filter((file) => file.endsWith('.test.ts'));

  it('names for each guarantee tests that there are, by what they say', () => {
    const named = [...text.matchAll(/([\w-]+\.test\.ts)((?:, "[^"]+")*)/g)];
    expect(named.length).toBeGreaterThan(100);
    const missing = named.flatMap(([, file, titles]) => {
      // Several folders may have a test file of this name.
      const matches = testFiles.filter((path) => basename(path) === file);
      if (matches.length === 0) return [file!];
      const code = matches
        .map(textOf)
        .join('\n')
        .replaceAll(/\\'/g, "'")
        .replaceAll(/'\s*\+\s*'/g, '');
      return [...titles!.matchAll(/"([^"]+)"/g)].flatMap(([, title]) =>
        code.includes(title!) ? [] : [`${file}: ${title}`],
      );
    });
    expect(missing).toEqual([]);
  });

  it('names for each guarantee the check that carries it', () => {
    const code = filesUnder('src')
      .filter((file) => file.endsWith('.ts'))
      .map((file) => textOf(file).replace(/^\s*(\/\/|\*|\/\*).*$/gm, ''))
      .join('\n');
    const checks = [...text.matchAll(/^\| [^|]*\(((?:`[\w.#]+`(?:, )?)+)[^|]*\) \|/gm)].flatMap(([, list]) =>
      [...list!.matchAll(/`([\w.#]+)`/g)].map(([, name]) => name!),
    );
    expect(checks.length).toBeGreaterThan(40);
    const lacking = checks.filter(
      (name) => !name.split('.').every((part) => new RegExp(`(^|[^\\w])${part}\\b`).test(code)),
    );
    expect(lacking).toEqual([]);
  });
});
