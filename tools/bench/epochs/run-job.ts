// The process of one job. It receives the job and the build's folder from its parent, and sends back the
// result.
import { loadBuild } from './build.js';
import { JOBS, type Job } from './jobs.js';

process.once('message', async ({ folder, job, options }: { folder: string; job: Job; options: never }) => {
  process.send!(await JOBS[job](await loadBuild(folder), options), () => process.exit(0));
});
