import { expect, it } from 'vitest';
import { countWorkers, type Machine } from './workers.js';

const GIB = 2 ** 30;
const LARGE: Machine = { cores: 16, memoryBytes: 64 * GIB, memoryLimitBytes: 0, cpuMax: 'max 100000\n' };

it.each<[string, Partial<Machine>, number]>([
  ['uses every core', {}, 16],
  ['stays within the memory of the machine', { memoryBytes: 8 * GIB, memoryLimitBytes: 2 ** 64 }, 5],
  ['stays within the memory of a container', { memoryLimitBytes: 4 * GIB }, 2],
  ['rounds up the processor quota of a container', { cpuMax: '250000 100000\n' }, 3],
  ['is never zero', { memoryLimitBytes: GIB }, 1],
])('the number of workers %s', (_, machine, workers) => {
  expect(countWorkers({ ...LARGE, ...machine })).toBe(workers);
});
