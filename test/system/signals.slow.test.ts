import { fork, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { beforeAll, describe, expect, it } from 'vitest';
import { build, ROOT } from '../cli/built.js';
import { textOf } from '../package/documents.js';
import { LACKS_SIGNALS } from '../platform.js';

beforeAll(() => build());

const preloading = (code: string) => ['--import', `data:text/javascript,${encodeURIComponent(code)}`];

/** Signals the process as soon as it listens, and reports on the debugger once both signals have been handled. */
const SIGNALLER = `
  import { url } from 'node:inspector';
  const { exit } = process;
  process.exit = () => {};
  const timer = setInterval(() => {
    if (process.listenerCount('SIGUSR1') === 0 || process.listenerCount('SIGUSR2') === 0) return;
    timer.close();
    setInterval(() => {}, 1000);
    process.once('SIGUSR2', () => process.stderr.write('debugger: ' + url(), () => exit(0)));
    for (const signal of ['SIGUSR1', 'SIGUSR2']) process.kill(process.pid, signal);
  }, 5);`;

describe.skipIf(LACKS_SIGNALS)('a signal from log rotation', () => {
  it.for([
    'cli/main.js',
    'extensions/temporal/job-process.js',
    'node/reconciliation/function-process.js',
    'node/backup/snapshot-process.js',
    'sources/readers/sandbox-process.js',
    'extensions/zk/tools/job-process.js',
  ])('neither ends %s nor opens its debugger', async (program, { onTestFinished }) => {
    const child = fork(join(ROOT, 'dist', program), ['--version'], {
      execArgv: preloading(SIGNALLER),
      silent: true,
    });
    onTestFinished(() => void child.kill('SIGKILL'));
    const [said, [code]] = await Promise.all([text(child.stderr!), once(child, 'exit')]);
    expect([code, said]).toEqual([0, expect.stringContaining('debugger: undefined')]);
  });

  it('leaves no debugger open if it arrives while the program loads', () => {
    const early = `
      import { url } from 'node:inspector';
      process.debugPort = 0;
      process.kill(process.pid, 'SIGUSR1');
      while (!url()) await new Promise((resolve) => setTimeout(resolve, 5));
      process.on('exit', () => console.log('debugger: ' + url()));`;
    const args = [...preloading(early), join(ROOT, 'dist/cli/main.js'), '--version'];
    const { stdout } = spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 60_000 });
    expect(stdout).toContain('debugger: undefined');
  });

  it('does not end a node for good under the example unit, although SIGHUP gives a clean exit', () => {
    expect(textOf('examples/node/concordat.service')).toMatch(/^Restart=always$/m);
  });
});
