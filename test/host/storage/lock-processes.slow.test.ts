// Tests the lock with real processes and the real kernel's lock. `.ci/nightly kubernetes` does so with whole nodes.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { Folder } from '../../cli/folder.js';

describe.skipIf(process.platform !== 'linux')('the lock of a process on another machine', () => {
  let folder: Folder;

  beforeEach(() => {
    folder = new Folder();
    const entryPoints = [join(import.meta.dirname, 'lock-process.ts')];
    buildSync({ entryPoints, outfile: folder.at('main.mjs'), bundle: true, platform: 'node', format: 'esm' });
    return () => folder.remove();
  });

  async function start({ place = 'here', triesFlock = true, isVolumeExclusive = true } = {}) {
    const script = `exec 9>>container.lock; ${triesFlock ? 'flock -n 9;' : ''} exec "$0" main.mjs ${place}`;
    const settings = { CONCORDAT_FLOCK_FD: '9', CONCORDAT_EXCLUSIVE_VOLUME: String(isVolumeExclusive) };
    const env = { ...process.env, ...settings };
    const child = spawn('sh', ['-c', script, process.execPath], { cwd: folder.path, env });
    const ended = once(child, 'close');
    onTestFinished(() => void child.kill('SIGKILL'));
    const outcome = String(await once(child.stdout, 'data')).trim();
    if (outcome !== 'taken') await ended;
    return { child, ended, outcome };
  }

  it.each([true, false])('is kept while its owner is paused (with the flock: %s)', async (triesFlock) => {
    const owner = await start({ place: 'elsewhere', triesFlock });
    expect(owner.outcome).toBe('taken');
    owner.child.kill('SIGSTOP');
    expect((await start()).outcome).toBe('LOG_LOCKED');
  });

  it('is taken over after its owner’s death only if the volume is declared exclusive', async () => {
    const owner = await start({ place: 'elsewhere' });
    owner.child.kill('SIGKILL');
    await owner.ended;
    expect((await start({ isVolumeExclusive: false })).outcome).toBe('LOG_LOCKED');
    expect((await start()).outcome).toBe('taken');
  });
});
