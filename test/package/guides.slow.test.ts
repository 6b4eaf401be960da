import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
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
  if (npx === 'node') {
    const { stdout } = await run(process.execPath, [join(ROOT, command!), ...args], { cwd: folder.path });
    return { code: 0, said: stdout };
  }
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
  const [, verified] = await follow('docs/tutorials/first-reconciliation.md');
  expect(verified).toMatch(/dry run/i);
  expect(folder.text('out/breaks.csv')).toMatch(/^2,balance,.*7\.00.*9000\.00/m);
  expect(existsSync(folder.at('out/report.html'))).toBe(true);
});

it('the nostro tutorial finds the breaks that it lists, and the ledger’s true balance', async () => {
  const outputs = await follow('docs/tutorials/match-a-nostro.md');
  expect(outputs.at(-1)).toMatch(/proposal.*After period 3/s);
  const [first, second] = outputs.filter((said) => said.includes('Matched'));
  expect(first).toMatch(
    /101 exact.*1 within tolerance.*1 grouped.*1 match with differences; 1 row unpaired/s,
  );
  expect(second).toMatch(/1 row unpaired.*1 earlier match.*1 amended, 1 cancelled/s);
  const rowsOf = (name: string) =>
    folder
      .text(name)
      .trimEnd()
      .split('\n')
      .slice(1)
      .map((line) => line.split(','));
  const breaks = rowsOf('out/ledger/breaks.csv');
  expect(breaks.map(([, kind]) => kind)).toEqual(['with-differences', ...Array(8).fill('unpaired')]);
  expect(breaks.slice(0, 2).map((cells) => cells[5])).toEqual(['-40.00', '-90000.00']);
  expect(rowsOf('out/ledger/proposals.csv')).toHaveLength(2);
  const cents = rowsOf('ledger.csv').reduce(
    (sum, [, , , , debit, credit]) => sum + Math.round(100 * (Number(credit) - Number(debit))),
    -250_000_000,
  );
  const balance = (cents / 100).toLocaleString('en', { minimumFractionDigits: 2 });
  expect(folder.text('out/ledger/report.html')).toContain(`${balance} <span class="soft">expected`);
});

describe('the programs of the guides', () => {
  /** A program is a `ts` block that a `text` block follows: what it prints. */
  const pages = markdownFiles().filter((file) =>
    /^docs\/(tutorials\/|guides\/|reference\/|evaluation)/.test(file),
  );
  const programs = pages.flatMap((file) => {
    const blocks = blocksOf(textOf(file));
    return blocks.flatMap((block, i): { name: string; code: string; printed: string }[] => {
      const next: Block | undefined = blocks[i + 1];
      if (block.language !== 'ts' || next?.language !== 'text') return [];
      return [{ name: `${file}:${block.line}`, code: block.code, printed: next.code }];
    });
  });

  it('print what the guides say', async () => {
    expect(programs.length).toBeGreaterThanOrEqual(8);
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
