import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { adversaries } from '../../src/sim/adversaries/adversaries.js';
import { concordat } from './built.js';

let cwd: string;
beforeAll(() => {
  cwd = mkdtempSync(`${tmpdir()}/concordat-usage-`);
});
afterAll(() => rmSync(cwd, { recursive: true, force: true }));

describe('help', () => {
  it.each([
    [[]],
    [['reconcile']],
    [['check']],
    [['simulate']],
    [['verify']],
    [['receipt']],
    [['decide']],
    [['keygen']],
    [['manifest']],
    [['ceremony']],
    [['ceremony', 'contribute']],
    [['ceremony', 'development-key']],
    [['node']],
    [['node', 'run']],
    [['node', 'check']],
    [['node', 'init']],
    [['node', 'backup']],
    [['node', 'restore']],
    [['reveal']],
    [['log', 'verify']],
    [['playground']],
    [['breaks']],
    [['breaks', 'resolve']],
    [['rotate']],
    [['rotate', 'start']],
    [['rotate', 'refresh']],
    [['token']],
    [['token', 'enrol']],
    [['token', 'login']],
    [['sign']],
  ])('of %j is on stdout and tells exit codes', async (command) => {
    const { code, stdout, stderr } = await concordat(cwd, ...command, '--help');
    expect([code, stderr]).toEqual([0, '']);
    expect(stdout).toContain('Usage: concordat');
    expect(stdout).toContain('Exit codes:');
    for (const line of stdout.split('\n')) expect(line.length).toBeLessThanOrEqual(80);
  });

  it('groups the commands by who uses them, and says how to list the adversaries where they can be named', async () => {
    const { stdout } = await concordat(cwd, '--help');
    expect(stdout).toMatch(
      /analysts.*:\n {2}reconcile .*evaluators:\n {2}simulate .*auditors:\n {2}verify .*consortium:\n {2}keygen .*operators.*:\n {2}node /s,
    );
    expect(stdout).not.toContain('Commands:');
    for (const command of ['reconcile', 'simulate'])
      expect((await concordat(cwd, command, '--help')).stdout).toContain('--list-adversaries');
  });

  it('keeps the names of adversaries apart from what they do', async () => {
    const { stdout } = await concordat(cwd, 'simulate', '--list-adversaries');
    for (const name of Object.keys(adversaries)) expect(stdout).toMatch(new RegExp(`^${name}  +\\S`, 'm'));
  });
});
