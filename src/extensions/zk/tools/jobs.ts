/**
 * Runs snarkjs in a child process. Jobs hold secrets, so they travel through a pipe: never in arguments, the
 * environment or a file.
 */

import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { serialize } from 'node:v8';
import { Subprocess } from '../../../system/subprocess.js';
import { builtProgram } from '../../../system/thread.js';
import { digestOf } from './formats.js';
import { throwZkError } from './zk-error.js';

type Contribution = { readonly phase: 1 | 2; readonly from: string; readonly to: string };

/** One task for snarkjs. All strings except `kind` and `beacon` are file paths. */
export type Job =
  /**
   * Creates a proof. If `alone` is true it uses a single thread, because other processes use the other cores.
   */
  | {
      readonly kind: 'prove';
      readonly input: object;
      readonly wasm: string;
      readonly zkey: Uint8Array;
      readonly alone: boolean;
    }
  | { readonly kind: 'first-powers'; readonly power: number; readonly to: string }
  | { readonly kind: 'first-key'; readonly r1cs: string; readonly powers: string; readonly to: string }
  | ({ readonly kind: 'contribute' } & Contribution)
  | ({ readonly kind: 'beacon'; readonly beacon: string; readonly delay: number } & Contribution)
  | { readonly kind: 'prepare'; readonly from: string; readonly to: string }
  /** The two checks return true or false. After false, no later job runs. */
  | { readonly kind: 'check-powers'; readonly powers: string }
  | { readonly kind: 'check-key'; readonly first: string; readonly powers: string; readonly key: string };

const PROGRAM = builtProgram('extensions/zk/tools/job-process.js');

function throwFailed(stderr: string, status: unknown): never {
  const reason = stderr.trim().split('\n').at(-1) || `it ended with ${status}`;
  throwZkError({ code: 'ZK_TOOL_FAILED', reason }, `snarkjs failed: ${reason}`);
}

/**
 * Runs jobs in order in a new process, and returns their results. The process has ended when this settles.
 * @param onProgress called after each job with the number of finished jobs
 * @throws `ZK_TOOL_FAILED`, `ZK_ABORTED`
 */
export async function runJobs(
  jobs: readonly Job[],
  onProgress: (count: number) => void,
  signal?: AbortSignal,
): Promise<unknown[]> {
  const child = new Subprocess<Job, unknown>(PROGRAM);
  const abort = (): void => void child.close();
  signal?.addEventListener('abort', abort);
  const results: unknown[] = [];
  try {
    for (const job of jobs) {
      if (signal?.aborted) break;
      const result = await child.request(job);
      if (result.type === 'exited') throwFailed(result.stderr, result.status);
      if (result.type === 'not-started') throwFailed(result.message, null);
      if (result.type !== 'reply') break;
      onProgress(results.push(result.reply));
      if (result.reply === false) break;
    }
  } finally {
    signal?.removeEventListener('abort', abort);
    await child.close();
  }
  if (signal?.aborted) throwZkError({ code: 'ZK_ABORTED' }, 'the work was stopped');
  return results;
}

/** Like {@link runJobs}, but blocks this thread. */
export function runJobsSync(jobs: readonly Job[]): unknown[] {
  const { status, signal, error, stdout, stderr } = spawnSync(process.execPath, [fileURLToPath(PROGRAM)], {
    input: serialize(jobs),
    encoding: 'utf8',
    maxBuffer: 65536 + 1024 * jobs.length,
  });
  if (status !== 0) throwFailed(stderr ?? '', error ?? status ?? signal);
  const results = stdout
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line));
  return results.length === jobs.length || results.at(-1) === false ? results : throwFailed(stderr, status);
}

/** A job of snarkjs that writes the file `to`, in most cases from the file `from`. */
interface WritingJob {
  readonly kind: string;
  readonly from?: string;
  readonly to: string;
}

const digestAt = (file: string | undefined): string | null =>
  file !== undefined && existsSync(file) && statSync(file).size > 0 ? digestOf(readFileSync(file)) : null;

/**
 * Runs a function of snarkjs that writes a file, and checks that it did. snarkjs reports several failures
 * only by returning −1 or false, sometimes after it has created the file.
 * @throws `ZK_TOOL_FAILED` if it returns −1 or false, or if the file is missing, empty, as it was before, or
 * a copy of the input
 */
export async function writeChecked(
  { kind, from, to }: WritingJob,
  write: () => Promise<unknown>,
): Promise<true> {
  const fail = (what: string): never => {
    const reason = `the step "${kind}" ${what}`;
    return throwZkError({ code: 'ZK_TOOL_FAILED', reason }, reason);
  };
  const before = digestAt(to);
  const returned = await write();
  if (returned === -1 || returned === false) fail(`returned ${returned}`);
  const after = digestAt(to);
  if (after === null) fail('wrote no file');
  if (after === before) fail('left its output file unchanged');
  if (after === digestAt(from)) fail('wrote a copy of its input');
  return true;
}
