import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { build, concordat, ROOT } from '../cli/built.js';
import { Folder } from '../cli/folder.js';
import { transpiled } from './consumer.js';
import { type Block, blocksOf, markdownFiles, textOf } from './documents.js';

const run = promisify(execFile);
let folder: Folder;
beforeAll(() => {
  build();
  folder = new Folder();
  mkdirSync(folder.at('node_modules'));
  symlinkSync(ROOT, folder.at('node_modules/concordat'), 'dir');
});
afterAll(() => folder.remove());

/** Words of a line as a shell makes them, names with an asterisk replaced by the files that fit. */
function words(line: string): string[] {
  return [...line.matchAll(/'([^']*)'|(\S+)/g)].flatMap(([, quoted, bare]) => {
    if (quoted !== undefined || !bare!.includes('*')) return [quoted ?? bare!];
    const [before, after] = bare!.split('*');
    return readdirSync(folder.path)
      .filter((name) => name.startsWith(before!) && name.endsWith(after!))
      .sort();
  });
}

/** Runs one line of a guide; gives the exit code, and what was said. */
async function execute(line: string): Promise<{ code: number | null; said: string }> {
  const [npx, command, ...args] = words(line);
  expect([npx, command], line).toEqual(['npx', 'concordat']);
  const { code, stdout, stderr } = await concordat(folder.path, ...args);
  return { code, said: stdout + stderr };
}

/**
 * Follows a page. A file that it shows is written, unless it is in `out/`: then it is compared.
 * @returns the output of each command
 */
async function follow(page: string): Promise<string[]> {
  const outputs: string[] = [];
  for (const { language, title, code } of blocksOf(textOf(page))) {
    if (language === 'sh')
      for (const line of code.trimEnd().split('\n')) {
        const { code: exit, said } = await execute(line);
        expect(exit, `${line}\n${said}`).toBe(0);
        outputs.push(said);
      }
    else if (!title.startsWith('out/')) folder.write(title, code);
    else expect(folder.text(title), title).toBe(code);
  }
  return outputs;
}

it('the first tutorial gives the files that it shows', async () => {
  const page = 'docs/tutorials/getting-started.md';
  const [, verified] = await follow(page);
  expect(verified).toMatch(/dry run/i);
  expect(folder.text('out/breaks.csv')).toMatch(/^2,balance,.*7\.00.*9000\.00/m);
  expect(folder.text('out/breaks.csv')).toMatch(/^3,/m);
  expect(existsSync(folder.at('out/report.html'))).toBe(true);
  expect(folder.text('loads/breaks.csv').match(/^\d+,\w+/gm)).toEqual(['2,balance']);
});

describe('the programs of the guides', () => {
  /** A program is an untitled `ts` block that a `text` block follows: what it prints. */
  const pages = markdownFiles().filter((file) => /^docs\/(tutorials|guides|reference)\//.test(file));
  const programs = pages.flatMap((file) => {
    const blocks = blocksOf(textOf(file));
    return blocks.flatMap((block, i): { name: string; code: string; printed: string }[] => {
      const next: Block | undefined = blocks[i + 1];
      if (block.language !== 'ts' || block.title !== '' || next?.language !== 'text') return [];
      return [{ name: `${file}:${block.line}`, code: block.code, printed: next.code }];
    });
  });

  it('print what the guides say', async () => {
    expect(programs.length).toBeGreaterThanOrEqual(6);
    const marks = programs.map(({ name, code }, i) => {
      folder.write(`program-${i}.mjs`, transpiled(code));
      return `console.log('== ${name}');\nawait import('./program-${i}.mjs');`;
    });
    folder.write('programs.mjs', marks.join('\n'));
    const { stdout } = await run(process.execPath, ['programs.mjs'], { cwd: folder.path });
    const expected = programs.map(({ name, printed }) => `== ${name}\n${printed}`);
    expect(stdout.split(/^(?=== )/m)).toEqual(expected);
  });
});
