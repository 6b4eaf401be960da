/** The program of the threads of `OprfJobPool`. It erases the secrets of each job after use. */

import { getPriority, setPriority } from 'node:os';
import { parentPort } from 'node:worker_threads';
import { loadRistretto } from '../../crypto/oprf/ristretto-load.js';
import { type OprfJob, runOprfJob } from '../../protocol/bank/oprf/effects.js';

try {
  // Lowers this thread's priority, so that epochs run first. Only Linux has a priority per thread; elsewhere
  // this would slow the whole node.
  if (process.platform === 'linux') setPriority(Math.min(19, getPriority() + 5));
} catch {
  // A sandbox may forbid this, and the thread then keeps the normal priority.
}
// Deno drops the messages that arrive during a top-level await, so the listener must come first.
const loading = loadRistretto();
parentPort!.on('message', async (job: OprfJob) => {
  const group = await loading;
  parentPort!.postMessage({ result: runOprfJob(group, job), backend: group.name });
  (job.type === 'evaluate' ? job.share : job.batch.seed).fill(0);
});
