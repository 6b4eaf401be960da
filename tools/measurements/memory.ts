import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

// This makes the garbage collector available without starting Node.js with `--expose-gc`.
setFlagsFromString('--expose-gc');
const collectGarbage: () => void = runInNewContext('gc');

/** Collects garbage and returns the process's memory usage. */
export function memoryAfterGc(): NodeJS.MemoryUsage {
  collectGarbage();
  collectGarbage();
  return process.memoryUsage();
}
