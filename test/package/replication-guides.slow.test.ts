import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { build } from '../cli/built.js';
import { Folder } from '../cli/folder.js';
import { reservePort } from '../ports.js';
import { blocksOf, textOf } from './documents.js';
import { installForShell } from './shell.js';

const GUIDE = textOf('docs/guides/replicated-log.md');
const END_OF_BLOCK = '== end of block ==';

/** Returns a pattern for output that a guide shows, in which an ellipsis stands for any text. */
function patternOf(shown: string): RegExp {
  const parts = shown.split('…').map((part) => part.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&'));
  return new RegExp(`^${parts.join('[^]*')}$`);
}

it('the commands of the guide to the log and to decisions print what they show, in one shell', {
  tags: 'long',
  timeout: 240_000,
}, async ({ onTestFinished }) => {
  build();
  const folder = new Folder();
  const env = installForShell(folder);
  let guide = GUIDE;
  for (const port of new Set(GUIDE.match(/\b74[08]\d\b/g)))
    guide = guide.replaceAll(new RegExp(`\\b${port}\\b`, 'g'), String(await reservePort()));
  const blocks = blocksOf(guide);
  for (const { language, title, code } of blocks) if (language !== 'sh' && title) folder.write(title, code);
  const steps = blocks
    .map((block, i) => ({
      ...block,
      shown: blocks[i + 1]?.language === 'text' ? blocks[i + 1]!.code : null,
    }))
    .filter(({ language }) => language === 'sh')
    .sort((a, b) => Number(a.title === 'last') - Number(b.title === 'last'));
  const script = steps.map(({ code }) => `${code}echo '${END_OF_BLOCK}'\n`);

  const shell = spawn('bash', ['-ec', script.join('')], { cwd: folder.path, env, detached: true });
  /** Kills the shell's process group, which includes the nodes that a failed script has left running. */
  const killAll = (): void => {
    try {
      process.kill(-shell.pid!, 'SIGKILL');
    } catch {
      // The group has already ended.
    }
  };
  onTestFinished(() => {
    killAll();
    folder.remove();
  });
  const [stdout, stderr] = [text(shell.stdout), text(shell.stderr)];
  const [code] = await once(shell, 'exit');
  killAll();
  expect(code, `${await stdout}${await stderr}`).toBe(0);
  const printed = (await stdout).split(`${END_OF_BLOCK}\n`);
  expect(steps.filter(({ shown }) => shown)).toHaveLength(3);
  for (const [i, { shown }] of steps.entries()) if (shown) expect(printed[i]).toMatch(patternOf(shown));
});
