import { getPriority, setPriority } from 'node:os';
import { parentPort } from 'node:worker_threads';
import { loadRistretto } from '../../crypto/oprf/ristretto-load.js';
import { type OprfJob, runOprfJob } from '../../protocol/oprf/effects.js';

try {
  // Epochs go first. On Linux a priority is a thread's; elsewhere it would be the whole node's.
  if (process.platform === 'linux') setPriority(Math.min(19, getPriority() + 5));
} catch {
  // A sandbox may forbid it: the thread then has its equal part.
}
const group = await loadRistretto();
parentPort!.on('message', (job: OprfJob) => {
  parentPort!.postMessage({ result: runOprfJob(group, job), backend: group.name });
  (job.type === 'evaluate' ? job.share : job.batch.seed).fill(0);
});
