import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { ENVIRONMENT } from '../nodes/consortium.js';
import { childrenOf, processorMs, residentBytes } from '../nodes/usage.js';

/** The time between two samples, and so the most time of an ending program that goes uncounted. */
const SAMPLE_MS = 100;

const running = new Set<Program>();
process.prependListener('exit', () => {
  for (const program of running) program.kill();
});

/** A program in a process group of its own, whose use of the machine is sampled. It ends with the benchmark. */
export class Program {
  /** Resolves with the program's output once it has succeeded or was killed here, and rejects if it fails. */
  readonly ended: Promise<string>;
  /** The processor time of the program and its finished children, at the last sample. */
  ms = 0;
  /** The peak resident memory of the program with its children. */
  peakBytes = 0;
  /** The peak resident memory of any one child. */
  childPeakBytes = 0;
  readonly #child: ChildProcess;
  #isKilled = false;

  /** @param onLine receives each line of the standard output */
  constructor(cwd: string, file: string, args: readonly string[], onLine?: (line: string) => void) {
    const child = spawn(file, args, {
      cwd,
      env: ENVIRONMENT,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.#child = child;
    running.add(this);

    let output = '';
    let errors = '';
    createInterface(child.stdout).on('line', (line) => {
      output += `${line}\n`;
      onLine?.(line);
    });
    child.stderr.on('data', (data) => {
      errors += data;
    });

    const sampling = setInterval(() => this.#sample(), SAMPLE_MS).unref();
    child.on('exit', () => {
      clearInterval(sampling);
      running.delete(this);
    });
    this.ended = once(child, 'close').then(([code]) => {
      if (code === 0 || this.#isKilled) return output;
      throw new Error(`${args.join(' ')} ended with ${code}: ${output.slice(-2000)}${errors.slice(-2000)}`);
    });
  }

  /** Kills the program and its children at once, as the failure of their machine would. */
  kill(): void {
    if (!running.delete(this) || !this.#child.pid) return;
    this.#isKilled = true;
    process.kill(-this.#child.pid, 'SIGKILL');
  }

  #sample(): void {
    const { pid } = this.#child;
    if (!pid) return;
    this.ms = processorMs(pid);
    this.peakBytes = Math.max(this.peakBytes, residentBytes(pid, 'VmRSS'));
    for (const child of childrenOf(pid))
      this.childPeakBytes = Math.max(this.childPeakBytes, residentBytes(child, 'VmHWM'));
  }
}
