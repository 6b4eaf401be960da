/** The means with which a job adds its calls to a bank's handle. */

import { usageError } from '../../system/errors.js';
import type { Job, NodeSetup } from './job.js';

/** The parts of a running bank that the calls of all jobs share. */
export interface HandleContext {
  setup(): NodeSetup;
  /** Returns the job of this name, if the bank runs it. A handle also has the calls of the jobs that it does not run. */
  job<T extends Job>(name: T['name']): T | undefined;
  /** @throws `BANK_CLOSED` */
  expectOpen(): void;
}

/** Checks an argument that numbers something. */
export function expectNumberOf(name: string, value: unknown, min: number, what: string): void {
  if (!Number.isSafeInteger(value) || (value as number) < min)
    usageError(`${name} must be the number of ${what}`);
}
