/** The means with which a job adds its calls to a bank's handle. */

import type { Job } from './job.js';

/** The parts of a running bank that the calls of all jobs share. */
export interface HandleContext {
  /**
   * Returns the job of this name, if the bank runs it. A handle also has the calls of the jobs that it does
   * not run.
   */
  job<T extends Job>(name: T['name']): T | undefined;
  /** @throws `BANK_CLOSED` */
  expectOpen(): void;
}
