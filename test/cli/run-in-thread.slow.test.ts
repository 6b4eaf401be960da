import { spawn } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { StopGate } from '../../src/system/signals.js';
import { build, ROOT } from './built.js';

let cwd: string;
beforeAll(() => {
  build();
  cwd = mkdtempSync(join(tmpdir(), 'concordat-supervised-'));
});
afterAll(() => rmSync(cwd, { recursive: true }));

describe('a command that is computing', () => {
  it.each([
    ['SIGINT', 130],
    ['SIGTERM', 143],
  ] as const)('stops at once on %s, writes no file, and says so', async (signal, code) => {
    // The signal comes when the command's thread first tells of its progress.
    const sender = `process.on('worker', (thread) => thread.once('message', () => process.kill(process.pid, '${signal}')))`;
    const child = spawn(
      process.execPath,
      [
        '--import',
        `data:text/javascript,${sender}`,
        join(ROOT, 'dist/cli/main.js'),
        'simulate',
        '--banks',
        '100',
        '--report',
        'report.html',
      ],
      { cwd, stdio: ['ignore', 'pipe', 'pipe'] },
    );
    const written = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const)
      child[name].on('data', (chunk) => {
        written[name] += chunk;
      });
    const ended = await new Promise((done) => child.on('close', (...end) => done(end)));
    expect([ended, written]).toEqual([
      [code, null],
      { stdout: '', stderr: `concordat: stopped by ${signal}, nothing was written\n` },
    ]);
    expect(readdirSync(cwd)).toEqual([]);
  });
});

describe('the race between a stop signal and the writing of output', () => {
  it('refuses a stop once writing has begun', () => {
    const phase = new StopGate();
    phase.beginWriting();
    phase.beginWriting();
    expect(phase.tryStop()).toBe(false);
  });

  it('accepts repeated stops before writing has begun', () => {
    const phase = new StopGate();
    expect([phase.tryStop(), phase.tryStop()]).toEqual([true, true]);
  });
});
