import { randomBytes } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { deserialize } from 'node:v8';
import { isConcordatError } from '../../../errors/error.js';
import { ignoreUserSignals } from '../../../system/signals.js';
import { connectToParent, startWatchdog } from '../../../system/subprocess.js';
import type { Job } from './jobs.js';
import { writeChecked } from './jobs.js';
import { loadSnarkjs } from './snarkjs.js';

ignoreUserSignals();
const parent = process.send ? connectToParent() : null;
await startWatchdog();
// snarkjs prints some of its errors, and standard output is reserved for results.
console.log = console.error;
const { curves, groth16, powersOfTau, wtns, zKey } = await loadSnarkjs();
const phases = { 1: powersOfTau, 2: zKey };

async function callSnarkjs(job: Job): Promise<unknown> {
  switch (job.kind) {
    case 'prove': {
      // snarkjs caches its curve in this global. If each call asked for a single thread, it would build a new
      // curve for every proof.
      const cache = globalThis as { curve_bn128?: object };
      cache.curve_bn128 ??= await curves.getCurveFromName('bn128', { singleThread: job.alone });
      const witness = { type: 'mem' } as const;
      await wtns.calculate(job.input, job.wasm, witness, { memorySize: 0 });
      return (await groth16.prove(job.zkey, witness)).proof;
    }
    case 'check-powers':
      return (await powersOfTau.verify(job.powers)) === true;
    case 'check-key':
      return (await zKey.verifyFromInit(job.first, job.powers, job.key)) === true;
    case 'first-powers':
      return powersOfTau.newAccumulator(await curves.getCurveFromName('bn128'), job.power, job.to);
    case 'first-key':
      return zKey.newZKey(job.r1cs, job.powers, job.to);
    case 'contribute':
      // The secret is generated here, and never leaves this process.
      return phases[job.phase].contribute(job.from, job.to, '', randomBytes(64).toString('hex'));
    case 'beacon':
      return phases[job.phase].beacon(job.from, job.to, '', job.beacon, job.delay);
    case 'prepare':
      return powersOfTau.preparePhase2(job.from, job.to);
  }
}

/** Runs a job, and checks its output file if it has one. */
const run = (job: Job) => ('to' in job ? writeChecked(job, () => callSnarkjs(job)) : callSnarkjs(job));

try {
  while (parent) parent.reply(await run(await parent.next()));
  for (const job of deserialize(await buffer(process.stdin)) as Job[]) {
    const result = await run(job);
    await new Promise((resolve, reject) =>
      process.stdout.write(`${JSON.stringify(result)}\n`, (error) => (error ? reject(error) : resolve(null))),
    );
    if (result === false) break;
  }
  process.exit(0);
} catch (error) {
  process.stderr.write(`${isConcordatError(error) ? error.message : error}\n`, () => process.exit(1));
}
