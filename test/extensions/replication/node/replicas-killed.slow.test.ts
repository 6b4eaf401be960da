import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { build } from 'esbuild';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { ENGINE_NAMES } from '../../../../src/extensions/replication/core/setup.js';
import { Random } from '../../../../src/virtual/random.js';
import { sweep } from '../../../sweep.js';
import type { ReplicasSaid } from './replicas-process.js';

const ROOT = resolve(import.meta.dirname, '../../../..');
/** Kills at random moments; 200 on each engine in `vitest --mode long`. */
const KILLS = sweep(2, 200);

let folder: string;
beforeAll(async () => {
  // Within the project, where the process finds the packages that this one does.
  await mkdir(join(ROOT, 'out'), { recursive: true });
  folder = await mkdtemp(join(ROOT, 'out/killed-'));
  await build({
    entryPoints: [join(ROOT, 'test/extensions/replication/node/replicas-process.ts')],
    outfile: join(folder, 'replicas.mjs'),
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'es2023',
    packages: 'external',
    logLevel: 'error',
  });
  const start = `import { main } from './replicas.mjs';
    process.once('message', ({ engine, run, names }) => main(import.meta.dirname, engine, run, names));`;
  await writeFile(join(folder, 'start.mjs'), start);
});
afterAll(() => rm(folder, { recursive: true }));

describe('replicas that are killed while operations flow', () => {
  it.each(ENGINE_NAMES)(
    'lose no acknowledged operation, and execute none twice: %s',
    { timeout: 120_000 + 10_000 * KILLS },
    async (engine) => {
      const random = new Random(engine);
      const submitted: string[] = [];
      const done = new Set<string>();
      const failures: string[] = [];
      const start = (run: string, names: readonly string[] | null) => {
        const child = fork(join(folder, 'start.mjs'));
        onTestFinished(() => void child.kill('SIGKILL'));
        child.on('message', (said: ReplicasSaid) => {
          if (said.type === 'submitted') submitted.push(said.name);
          if (said.type === 'done') done.add(said.name);
          if (said.type === 'failed') failures.push(said.what);
        });
        child.on('exit', (code) => code !== null && failures.push(`the process ended with ${code}`));
        child.send({ engine, run, names });
        return child;
      };
      for (let kill = 0; kill < KILLS; kill++) {
        const before = done.size;
        const child = start(`${kill}`, null);
        const ended = once(child, 'exit');
        // Until something was done again: else a slow machine would be killed before it has begun.
        while (done.size === before && failures.length === 0) await setTimeout(5);
        await setTimeout(random.int(300));
        child.kill('SIGKILL');
        await ended;
      }
      expect(failures).toEqual([]);
      const last = start('last', submitted);
      const ended = once(last, 'exit');
      const counts = await new Promise<readonly (readonly number[])[]>((found, lost) => {
        last.on('message', (said: ReplicasSaid) => {
          if (said.type === 'counts') found(said.counts);
          if (said.type === 'failed') lost(new Error(said.what));
        });
      });
      last.kill('SIGKILL');
      await ended;
      expect(failures).toEqual([]);
      expect(done.size).toBeGreaterThanOrEqual(KILLS);
      for (const all of counts) expect(all).toEqual(counts[0]);
      for (const [replica, all] of counts.entries())
        for (const [i, name] of submitted.entries()) {
          expect(all[i], `${name} at replica ${replica}`).toBeLessThanOrEqual(1);
          if (done.has(name)) expect(all[i], `${name} at replica ${replica}`).toBe(1);
        }
    },
  );
});
