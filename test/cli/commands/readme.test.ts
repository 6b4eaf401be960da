import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { writeSnapshots } from '../../../examples/bank-branches/snapshots.mjs';
import { concordat, ROOT } from '../built.js';

const readme = readFileSync(join(ROOT, 'README.md'), 'utf8');
const guide = readFileSync(join(ROOT, 'docs/generated/commands.md'), 'utf8');

let cwd: string;
beforeAll(() => {
  cwd = mkdtempSync(`${tmpdir()}/concordat-readme-`);
});
afterAll(() => rmSync(cwd, { recursive: true, force: true }));

describe('the README', () => {
  it('leads to a guide with every option of a command, and only to files that exist', async () => {
    for (const command of ['reconcile', 'simulate', 'verify']) {
      const { stdout } = await concordat(cwd, command, '--help');
      for (const [option] of stdout.matchAll(/--[a-z-]+/g)) expect(guide).toContain(option);
    }
    for (const [, file] of readme.matchAll(/\]\(([^)#:]+)\)/g))
      expect(existsSync(join(ROOT, file!))).toBe(true);
  });
});

describe('the example that npm start runs', () => {
  it('decides disputed keys through slices, beats naive broadcast and gives a seal that verifies', async () => {
    const schema = join(ROOT, 'examples/bank-branches/schema.json');
    const options = [
      '--schema',
      schema,
      '--adversary',
      'bank-4=falsify',
      '--baseline',
      '--seed',
      '1',
      '--json',
    ];
    const { code, stdout } = await concordat(
      cwd,
      'reconcile',
      ...options,
      ...writeSnapshots(join(cwd, 'data')),
    );
    expect(code).toBe(0);
    const report = JSON.parse(stdout);
    expect(report).toMatchObject({ banks: 7, faults: 2, agreement: true, violations: [], skippedRows: [] });
    expect(report.keys.total).toBeGreaterThan(29_000);
    expect(report.keys.disputed).toBeGreaterThan(10);
    expect(report.bytes.total).toBeLessThan(report.naive.bytes / 20);
    const rows = readFileSync(join(cwd, 'out/reconciled.csv'), 'utf8').trimEnd().split('\n');
    expect(rows.length).toBeGreaterThan(28_900);
    expect(rows).toContainEqual(expect.stringMatching(/^0001,001,/));
    expect((await concordat(cwd, 'verify', '--manifest', 'out/manifest.json', 'out/seal.json')).code).toBe(0);
  });
});
