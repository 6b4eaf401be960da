import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, rmdirSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { vi } from 'vitest';

/** The project's directory. */
export const ROOT = resolve(import.meta.dirname, '../..');
const MAIN = join(ROOT, 'dist/cli/main.js');
const TYPES = join(ROOT, 'dist/index.d.ts');
const LOCK = join(ROOT, 'dist/.building');

/**
 * Builds `dist` unless it is newer than every source. Test files run in parallel, so one builds while the
 * others wait.
 *
 * @param types also builds the declaration files, which only slow tests may ask for
 */
export function build({ types = false } = {}): void {
  // Avoid taking the lock if possible: it would appear and vanish in a folder that another test may be
  // packing.
  if (isBuilt(types ? TYPES : MAIN) && !existsSync(LOCK)) return;
  mkdirSync(join(ROOT, 'dist'), { recursive: true });
  for (const deadline = Date.now() + 100_000; ;) {
    try {
      mkdirSync(LOCK);
      break;
    } catch {
      // A stale lock must not block the tests forever.
      if (Date.now() > deadline) break;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
    }
  }
  try {
    execFileSync(process.execPath, ['tools/build.mjs', ...(types ? [] : ['--no-types'])], { cwd: ROOT });
  } finally {
    rmdirSync(LOCK);
  }
}

const isBuilt = (output: string): boolean => existsSync(output) && newestSource() <= statSync(output).mtimeMs;

function newestSource(): number {
  const files = readdirSync(join(ROOT, 'src'), { recursive: true, withFileTypes: true }).filter((e) =>
    e.isFile(),
  );
  return Math.max(...files.map((file) => statSync(join(file.parentPath, file.name)).mtimeMs));
}

/** The exit code and output of one run of the command line. */
export interface Run {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs the built command line in `cwd`, in a process of its own. */
export function spawned(cwd: string, ...args: readonly string[]): Run {
  const { status, stdout, stderr } = spawnSync(process.execPath, [MAIN, ...args], {
    cwd,
    encoding: 'utf8',
    maxBuffer: 1 << 28,
  });
  return { code: status, stdout, stderr };
}

/**
 * Runs the command line inside this process, from the sources. This needs no build, and avoids loading the
 * program for each case, which would take most of the time.
 */
export async function concordat(cwd: string, ...args: readonly string[]): Promise<Run> {
  const { run } = await import('../../src/cli/program.js');
  const home = process.cwd();
  const written = { stdout: '', stderr: '' };
  const spies = (['stdout', 'stderr'] as const).map((name) =>
    vi.spyOn(process[name], 'write').mockImplementation((text) => {
      written[name] += String(text);
      return true;
    }),
  );
  process.chdir(cwd);
  try {
    return { code: await run(args), ...written };
  } finally {
    for (const spy of spies) spy.mockRestore();
    process.chdir(home);
    process.exitCode = undefined;
  }
}

/** Removes from standard error the privacy notice that commands print before a bank signs. */
const withoutNotice = (stderr: string): string =>
  stderr.replace(/^concordat: before you sign, .*\n(?: {2}.*\n){5}(?: {2}To compare the profiles.*\n)?/, '');

/**
 * Returns the error message of a refused command. Throws unless the exit code matches and the only output is
 * one line without a stack trace.
 */
export function refusal(run: Run, code: number): string {
  const { stdout } = run;
  const stderr = withoutNotice(run.stderr);
  if (run.code !== code) throw new Error(`exit ${run.code}, not ${code}: ${stderr}${stdout}`);
  if (!/^concordat: [^\n]+\n$/.test(stderr) || /^\s*at /m.test(stderr))
    throw new Error(`not one line: ${stderr}`);
  if (stdout !== '') throw new Error(`stdout is not empty: ${stdout}`);
  return stderr.slice('concordat: '.length, -1);
}
