import { spawn, spawnSync } from 'node:child_process';
import { createInterface } from 'node:readline';
import { serialize } from 'node:v8';
import { inPackage } from './peers.js';
import { zkError } from './zk-error.js';

/** One thing for snarkjs to do. Texts name files, but for `beacon`. */
export type Job =
  /** Answers a proof. `alone`: on one thread, since other processes have the other cores. */
  | {
      readonly kind: 'prove';
      readonly input: object;
      readonly wasm: string;
      readonly zkey: Uint8Array;
      readonly alone: boolean;
    }
  | { readonly kind: 'first-powers'; readonly power: number; readonly to: string }
  | { readonly kind: 'first-key'; readonly r1cs: string; readonly powers: string; readonly to: string }
  | { readonly kind: 'contribute'; readonly phase: 1 | 2; readonly from: string; readonly to: string }
  | {
      readonly kind: 'beacon';
      readonly phase: 1 | 2;
      readonly from: string;
      readonly to: string;
      readonly beacon: string;
      readonly delay: number;
    }
  | { readonly kind: 'prepare'; readonly from: string; readonly to: string }
  /** The two checks answer true, or false, and then no later job is done. */
  | { readonly kind: 'check-powers'; readonly powers: string }
  | { readonly kind: 'check-key'; readonly first: string; readonly powers: string; readonly key: string };

/** Jobs hold secrets, so they go through a pipe: never into arguments, the environment or a file. */
const COMMAND = [inPackage('dist/zk/tools/job-process.js')];

/** Whether every job was answered, or the last answer is a check's false, after which no job is done. */
const areComplete = (jobs: readonly Job[], answers: readonly unknown[]): boolean =>
  answers.length === jobs.length || answers.at(-1) === false;

function failed(said: string, end: unknown): never {
  const reason = said.trim().split('\n').at(-1) || `it ended with ${end}`;
  zkError({ code: 'ZK_TOOL_FAILED', reason }, `snarkjs failed: ${reason}`);
}

/**
 * Does jobs in turn in a new process, and gives their answers. However it settles, the process has ended by then.
 * @param done told after each job how many are done
 * @throws `ZK_TOOL_FAILED`, `ZK_ABORTED`
 */
export async function runJobs(
  jobs: readonly Job[],
  done: (count: number) => void,
  signal?: AbortSignal,
): Promise<unknown[]> {
  const child = spawn(process.execPath, COMMAND, { signal, killSignal: 'SIGKILL' });
  let said = '';
  const hear = (text: unknown): void => {
    said = `${said}${text}`.slice(-1000);
  };
  const ended = new Promise((resolve) =>
    child.on('error', hear).on('close', (code, killed) => resolve(code ?? killed)),
  );
  const answers: unknown[] = [];
  try {
    child.stderr.on('data', hear);
    // A process that died before it had read is told by how it ended.
    child.stdin.on('error', () => {}).end(serialize(jobs));
    for await (const line of createInterface(child.stdout)) done(answers.push(JSON.parse(line)));
    const end = await ended;
    if (signal?.aborted) zkError({ code: 'ZK_ABORTED' }, 'the work was stopped');
    return end === 0 && areComplete(jobs, answers) ? answers : failed(said, end);
  } finally {
    child.kill('SIGKILL');
    await ended;
  }
}

/** {@link runJobs}, while this thread waits. */
export function runJobsSync(jobs: readonly Job[]): unknown[] {
  const { status, signal, error, stdout, stderr } = spawnSync(process.execPath, COMMAND, {
    input: serialize(jobs),
    encoding: 'utf8',
    maxBuffer: 65536 + 1024 * jobs.length,
  });
  if (status !== 0) failed(stderr ?? '', error ?? status ?? signal);
  const answers = stdout
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line));
  return areComplete(jobs, answers) ? answers : failed(stderr, status);
}
