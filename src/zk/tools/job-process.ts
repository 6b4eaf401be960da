// The program that `runJobs` starts: jobs from standard input, an answer a line to standard output.

import { randomBytes } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { deserialize } from 'node:v8';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { writeChecked } from './job-output.js';
import type { Job } from './jobs.js';
import { loadSnarkjs } from './snarkjs.js';

const parent = process.ppid;
// Work that nobody waits for ends, also when who started it was killed. Elsewhere than on POSIX the next answer finds that out.
setInterval(() => process.ppid === parent || process.exit(1), 500).unref();
// snarkjs prints some of its refusals; the output is for answers.
console.log = console.error;
const { curves, groth16, powersOfTau, wtns, zKey } = await loadSnarkjs();
const phases = { 1: powersOfTau, 2: zKey };

async function answer(job: Job): Promise<unknown> {
  switch (job.kind) {
    case 'prove': {
      // Where snarkjs keeps its curve. Asked for one thread in each call, it would build a new one for every proof.
      const kept = globalThis as { curve_bn128?: object };
      kept.curve_bn128 ??= await curves.getCurveFromName('bn128', { singleThread: job.alone });
      const witness = { type: 'mem' } as const;
      await wtns.calculate(job.input, job.wasm, witness, { memorySize: 0 });
      return (await groth16.prove(job.zkey, witness)).proof;
    }
    case 'check-powers':
      return (await powersOfTau.verify(job.powers)) === true;
    case 'check-key':
      return (await zKey.verifyFromInit(job.first, job.powers, job.key)) === true;
    case 'first-powers':
      return writeChecked(job, async () =>
        powersOfTau.newAccumulator(await curves.getCurveFromName('bn128'), job.power, job.to),
      );
    case 'first-key':
      return writeChecked(job, () => zKey.newZKey(job.r1cs, job.powers, job.to));
    case 'contribute':
      // The secret is drawn here, and ends with this process.
      return writeChecked(job, () =>
        phases[job.phase].contribute(job.from, job.to, '', randomBytes(64).toString('hex')),
      );
    case 'beacon':
      return writeChecked(job, () => phases[job.phase].beacon(job.from, job.to, '', job.beacon, job.delay));
    case 'prepare':
      return writeChecked(job, () => powersOfTau.preparePhase2(job.from, job.to));
  }
}

try {
  for (const job of deserialize(await buffer(process.stdin)) as Job[]) {
    const answered = await answer(job);
    await new Promise((resolve, reject) =>
      process.stdout.write(`${JSON.stringify(answered)}\n`, (error) =>
        error ? reject(error) : resolve(null),
      ),
    );
    if (answered === false) break;
  }
  process.exit(0);
} catch (error) {
  process.stderr.write(`${isConcordatError(error) ? error.message : error}\n`, () => process.exit(1));
}
