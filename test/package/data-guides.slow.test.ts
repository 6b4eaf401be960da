import { execFile } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { build, ROOT } from '../cli/built.js';
import { Folder } from '../cli/folder.js';
import { transpiled } from './consumer.js';
import { blocksOf, textOf } from './documents.js';
import { installForShell } from './shell.js';

const run = promisify(execFile);
beforeAll(() => build());

const codeOf = (guide: string, language: string): string =>
  blocksOf(textOf(guide))
    .filter((block) => block.language === language)
    .map(({ code }) => code)
    .join('');

/** Runs the commands of a guide in a new folder, and fails at the first one that fails. */
async function follow(guide: string): Promise<{ folder: Folder; stdout: string }> {
  const folder = new Folder();
  onTestFinished(() => folder.remove());
  symlinkSync(join(ROOT, 'examples'), folder.at('examples'), 'dir');
  const env = installForShell(folder);
  const { stdout } = await run('bash', ['-ec', codeOf(guide, 'sh')], { cwd: folder.path, env });
  return { folder, stdout };
}

describe('the commands of the guide', () => {
  it('to reading files infer a schema that has open questions', async () => {
    const { folder } = await follow('docs/guides/data-sources.md#read-files-and-databases');
    expect(JSON.parse(folder.text('schema.json')).questions).not.toEqual([]);
  });

  it("to bank statements find five agreed entries, and then exactly the ledger's breaks in its table", async () => {
    const { folder, stdout } = await follow('docs/guides/data-sources.md#reconcile-bank-statements');
    // In the record with the lowest key, the auditor's CSV file abstains on the fields about whole statements.
    expect(stdout).toMatch(/5 agreed\s+Breaks +none.*4 identical, 1 with a clear majority.*3 identical/s);
    const breaks = folder.text('out/breaks.csv').trimEnd().split('\n').slice(1);
    const rows = breaks.map((line) => {
      const reference = /EUR \/ ([\w-]+),\w*,unresolved,/.exec(line)?.[1];
      const amountOf = (side: string) => new RegExp(`(none|-?[\\d.]+)["}]*: ${side}`).exec(line)?.[1];
      return `| \`${reference}\` | ${amountOf('ledger')} | ${amountOf('correspondent')} |`;
    });
    expect(rows).toEqual(
      textOf('docs/guides/data-sources.md#reconcile-bank-statements').match(/^\| `[A-Z]+-\d.*/gm),
    );
  });

  it('to receipts write documents that its program verifies', async () => {
    const { folder } = await follow('docs/guides/verify.md');
    const program = folder.write('verify.mjs', transpiled(codeOf('docs/guides/verify.md', 'ts')));
    const { stdout } = await run(process.execPath, [program], { cwd: folder.path });
    expect(stdout).toMatch(/^0 true \{.*'1E5'.*\} present\n$/s);
  });
});
