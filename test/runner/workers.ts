// Chooses how many test files run at once. By default vitest ignores the memory, and leaves one core unused.
import { existsSync, readFileSync } from 'node:fs';
import { availableParallelism, totalmem } from 'node:os';

/** The memory that is set aside for each worker and the processes that its tests start. */
const WORKER_BYTES = 1.5 * 2 ** 30;
/** The memory that is set aside for vitest itself. */
const RUNNER_BYTES = 0.5 * 2 ** 30;
const CPU_MAX_FILE = '/sys/fs/cgroup/cpu.max';

/** The resources of a machine, and the limits of the container, if there is one. */
export interface Machine {
  readonly cores: number;
  readonly memoryBytes: number;
  /** The limit on memory. Without one, Node.js reports 0 or a huge number. */
  readonly memoryLimitBytes: number;
  /** The processor quota and its period, as cgroup v2 states them. Node.js 20 counts cores without them. */
  readonly cpuMax: string;
}

/** Describes the machine that runs this process. */
export const thisMachine = (): Machine => ({
  cores: availableParallelism(),
  memoryBytes: totalmem(),
  memoryLimitBytes: process.constrainedMemory(),
  cpuMax: existsSync(CPU_MAX_FILE) ? readFileSync(CPU_MAX_FILE, 'utf8') : 'max',
});

/** Returns one worker for each usable core, as far as the memory allows, and at least one. */
export function countWorkers({ cores, memoryBytes, memoryLimitBytes, cpuMax }: Machine): number {
  const [quota, period] = cpuMax.split(' ');
  const withinQuota = quota === 'max' ? cores : Math.ceil(Number(quota) / Number(period));
  const usableBytes = Math.min(memoryBytes, memoryLimitBytes || memoryBytes);
  const withinMemory = Math.floor((usableBytes - RUNNER_BYTES) / WORKER_BYTES);
  return Math.max(1, Math.min(cores, withinQuota, withinMemory));
}
