import { execFile } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { build, ROOT } from '../cli/built.js';
import { Folder } from '../cli/folder.js';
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

/** Verifies the documents that the commands of the guide to receipts write. */
const VERIFIER = `
import { readFileSync } from 'node:fs';
import { verifyReceipt, verifySeal } from 'concordat/verify';

const read = (file) => JSON.parse(readFileSync(file, 'utf8'));
const manifest = read('out/manifest.json');
const { epoch, dryRun } = await verifySeal(manifest, read('out/seal.json'));
const { key, claim } = await verifyReceipt(manifest, read('receipt.json'));
console.log(epoch, dryRun, key, claim.state);
`;

describe('the commands of the guide', () => {
  it('to reading files infer a schema that has open questions', async () => {
    const { folder } = await follow('docs/guides/data-sources.md');
    expect(JSON.parse(folder.text('schema.json')).questions).not.toEqual([]);
  });

  it("to bank statements find five agreed entries, and then exactly the ledger's breaks in its table", async () => {
    const { folder, stdout } = await follow('docs/guides/statements.md');
    // In the record with the lowest key, the auditor's CSV file abstains on the fields about whole statements.
    expect(stdout).toMatch(/5 agreed\s+Breaks +none.*4 identical, 1 with a clear majority.*3 identical/s);
    const breaks = folder.text('out/breaks.csv').trimEnd().split('\n').slice(1);
    const rows = breaks.map((line) => {
      const reference = /EUR \/ ([\w-]+),\w*,unresolved,/.exec(line)?.[1];
      const amountOf = (side: string) => new RegExp(`(none|-?[\\d.]+)["}]*: ${side}`).exec(line)?.[1];
      return `| \`${reference}\` | ${amountOf('ledger')} | ${amountOf('correspondent')} |`;
    });
    expect(rows).toEqual(textOf('docs/guides/statements.md').match(/^\| `[A-Z]+-\d.*/gm));
  });

  it('to receipts write documents that a program verifies', async () => {
    const { folder } = await follow('docs/guides/verify.md');
    const program = folder.write('verify.mjs', VERIFIER);
    const { stdout } = await run(process.execPath, [program], { cwd: folder.path });
    expect(stdout).toMatch(/^0 true \{.*'1E5'.*\} present\n$/s);
  });
});
