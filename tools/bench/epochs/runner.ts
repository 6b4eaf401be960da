import { fork } from 'node:child_process';
import { totalmem } from 'node:os';
import type { Job, Run } from './jobs.js';

/**
 * Runs a job with the build in this folder. It gets its own process, so that time and peak memory are only
 * the job's.
 */
export function runInProcess(folder: string, job: Job, options: object): Promise<unknown> {
  return new Promise((resolve, reject) => {
    // A million records as objects exceed the default heap limit of Node.js.
    const execArgv = [`--max-old-space-size=${Math.floor(totalmem() / 2 ** 21)}`];
    const child = fork(new URL('./run-job.js', import.meta.url), { execArgv });
    const stop = () => child.kill();
    process.prependListener('exit', stop);
    let result: unknown;
    child.on('message', (message) => {
      result = message;
    });
    child.on('error', reject);
    child.on('close', (code, signal) => {
      process.off('exit', stop);
      if (code === 0 && result !== undefined) resolve(result);
      else reject(new Error(`${job} ended with ${code ?? signal}`));
    });
    child.send({ folder, job, options });
  });
}

/** Memoises a job runner, including its failures. */
export function once(run: (job: Job, options: object) => Promise<unknown>): Run {
  const known = new Map<string, Promise<unknown>>();
  return ((job: Job, options: object) => {
    const name = JSON.stringify([job, Object.entries(options).sort(([a], [b]) => (a < b ? -1 : 1))]);
    if (!known.has(name)) known.set(name, run(job, options));
    return known.get(name);
  }) as Run;
}
