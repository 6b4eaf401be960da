// The processor time and memory of other processes, from /proc. This needs Linux.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import type { Cost } from '../epochs/cost.js';

const proc = (path: string): string => readFileSync(`/proc/${path}`, 'utf8');

/** Returns the milliseconds that a process has used itself, and those of the children that it has waited for. */
function times(pid: number | 'self'): { own: number; children: number } {
  const ticks = proc(`${pid}/stat`).split(') ')[1]!.split(' ').slice(11, 15).map(Number);
  return { own: 10 * (ticks[0]! + ticks[1]!), children: 10 * (ticks[2]! + ticks[3]!) };
}

/** Returns the processor time of a running process in milliseconds, with all threads and finished children. */
export function processorMs(pid: number): number {
  const { own, children } = times(pid);
  return own + children;
}

/** Returns the processes that a running process has started from its main thread. */
export const childrenOf = (pid: number): number[] =>
  proc(`${pid}/task/${pid}/children`).split(' ').filter(Boolean).map(Number);

/** Returns the peak (`VmHWM`) or current (`VmRSS`) resident bytes of a process and its children; 0 if it has ended. */
export function residentBytes(pid: number, which: 'VmHWM' | 'VmRSS'): number {
  try {
    const own = 1024 * Number(new RegExp(`${which}:\\s*(\\d+)`).exec(proc(`${pid}/status`))?.[1] ?? 0);
    return childrenOf(pid).reduce((sum, child) => sum + residentBytes(child, which), own);
  } catch {
    return 0;
  }
}

/** Lowers the recorded peak of a process's resident memory to its current value. See proc(5). */
export function resetPeak(pid: number): void {
  writeFileSync(`/proc/${pid}/clear_refs`, '5');
}

/** Runs Node.js to its end, and returns what that cost. No other child may end meanwhile. */
export async function costOf(args: readonly string[], cwd?: string, env = process.env): Promise<Cost> {
  const before = times('self').children;
  const child = spawn(process.execPath, args, { cwd, env, stdio: ['ignore', 'ignore', 'pipe'] });
  const kill = () => child.kill('SIGKILL');
  process.prependListener('exit', kill);
  let errors = '';
  let peakBytes = 0;
  child.stderr.on('data', (data) => {
    errors += data;
  });
  const sampling = setInterval(() => {
    peakBytes = Math.max(peakBytes, residentBytes(child.pid!, 'VmHWM'));
  }, 20);
  const [code] = await once(child, 'close');
  process.off('exit', kill);
  clearInterval(sampling);
  if (code !== 0) throw new Error(`${args.join(' ')} ended with ${code}: ${errors}`);
  return { ms: times('self').children - before, peakBytes };
}

/** Returns the middle value, or the upper of the two. */
export const median = (values: readonly number[]): number =>
  [...values].sort((a, b) => a - b)[values.length >> 1]!;
