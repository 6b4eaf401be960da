// The Groth16 prover for chunks of statistics. It runs snarkjs in child processes, and verifies every proof
// before returning it.

import { randomBytes } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { availableParallelism } from 'node:os';
import {
  type ChunkWitness,
  expectWitnesses,
  type Prover,
  publicSignals,
} from '../../../crypto/proofs/chunk.js';
import { expectObject, throwWrongType } from '../../../errors/argument.js';
import { unlessRefused } from '../../../errors/error.js';
import { SerialQueue } from '../../../system/serial-queue.js';
import { statisticsCircuit } from '../tools/compile.js';
import { fitsCircuit, keyOf, proofOf, readBounded, type SnarkjsProof } from '../tools/formats.js';
import { type Job, runJobs, runJobsSync } from '../tools/jobs.js';
import { throwZkError } from '../tools/zk-error.js';
import { circuitInput } from './circuit-input.js';
import { developmentZkey, developmentZkeyFile } from './development-zkey.js';

/**
 * The options of {@link openProver}.
 *
 * @category Proving
 * @experimental
 */
export interface ProverOptions {
  /**
   * The proving key: a file, or `'development'`. The file must be the `proving.zkey` of a ceremony that this
   * bank has verified, because proofs under a malicious key may leak their witnesses. Under the development
   * key anybody can prove anything. That key is not in the published package: generate it with
   * `concordat ceremony development-key`.
   */
  readonly keys:
    | 'development'
    | {
        /** The path of the proving key. */
        readonly file: string;
      };
  /**
   * The maximum number of concurrent processes, 1 to 64. Defaults to one per core, at most 4. Each takes
   * under 200 MB.
   */
  readonly workers?: number;
  /**
   * Aborts proving: the processes are killed, and this and all later calls of `prove` reject with
   * `ZK_ABORTED`.
   */
  readonly signal?: AbortSignal;
}

/**
 * Loads the proving key and returns a prover. On first use it compiles the circuit into `CONCORDAT_CACHE`, or
 * else into `concordat` in the user's cache folder.
 *
 * Calls of `prove` run one at a time, so `workers` bounds the memory. Witnesses are checked beforehand and
 * proofs verified afterwards, both on the caller's thread. Proving is not constant-time, and witnesses may
 * reach swap space.
 *
 * @throws a `ZK_…` code, as proving does; a `PROOF_…` code for a key with an invalid point.
 * @example
 * ```ts
 * import { openProver } from 'concordat/zk';
 *
 * // `concordat ceremony` has written this file.
 * const prover = await openProver({ keys: { file: 'ceremony/proving.zkey' }, workers: 2 });
 * console.log(typeof prover.proveSync); // function
 * ```
 * @category Proving
 * @experimental
 */
export async function openProver(options: ProverOptions): Promise<Prover> {
  const { keys, workers = Math.min(4, availableParallelism()), signal } = expectObject(options, 'options');
  if (!Number.isInteger(workers) || workers < 1 || workers > 64) {
    throwWrongType('workers', 'a number from 1 to 64');
  }
  const file = keys === 'development' ? developmentZkeyFile() : keys?.file;
  if (typeof file !== 'string') throwWrongType('keys', "'development' or { file }");
  const circuit = await statisticsCircuit();
  const bytes = keys === 'development' ? developmentZkey(file) : readBounded(file);
  const throwUnfit = (): never =>
    throwZkError(
      { code: 'ZK_KEYS_UNFIT', file },
      `${file}: this is not a valid proving key for the circuit of statistics`,
    );
  if (!fitsCircuit(bytes, circuit, file)) throwUnfit();
  const key = keyOf(bytes, file);
  // A plain Uint8Array, because snarkjs expects `slice` to copy. The jobs share it, so it is sent to each
  // process once.
  const zkey = new Uint8Array(bytes);

  const jobsOf = (witnesses: readonly ChunkWitness[], alone: boolean): Job[] =>
    witnesses.map((witness) => ({
      kind: 'prove',
      input: circuitInput(witness),
      wasm: circuit.wasm,
      zkey,
      alone,
    }));

  /**
   * Encodes and verifies the new proofs. A bank that signs an invalid proof is provably faulty, so a damaged
   * key must cause an error here instead.
   */
  function verified(witnesses: readonly ChunkWitness[], answers: readonly unknown[]): Uint8Array[] {
    const proofs = unlessRefused(() => (answers as SnarkjsProof[]).map(proofOf)) ?? throwUnfit();
    const claims = witnesses.map((witness, i) => ({ signals: publicSignals(witness), proof: proofs[i]! }));
    return key.verifyBatch(claims, randomBytes(32)) ? proofs : throwUnfit();
  }

  const queue = new SerialQueue();
  return {
    key,
    async prove(witnesses, progress) {
      expectWitnesses(witnesses);
      const answers = queue.run(() => inParallel(jobsOf(witnesses, true), workers, progress, signal));
      return verified(witnesses, await answers);
    },
    proveSync(witnesses) {
      expectWitnesses(witnesses);
      return witnesses.length === 0 ? [] : verified(witnesses, runJobsSync(jobsOf(witnesses, false)));
    },
  };
}

/**
 * Distributes jobs round-robin over processes. The first failure stops the others, and is thrown once all
 * have exited.
 */
async function inParallel(
  jobs: readonly Job[],
  workers: number,
  progress?: (done: number, total: number) => void,
  signal?: AbortSignal,
): Promise<unknown[]> {
  const failure = new AbortController();
  const stop = signal ? AbortSignal.any([signal, failure.signal]) : failure.signal;
  setMaxListeners(workers, stop);
  let done = 0;
  const shares = await Promise.all(
    Array.from({ length: Math.min(workers, jobs.length) }, (_, worker) =>
      runJobs(
        jobs.filter((_, i) => i % workers === worker),
        () => progress?.(++done, jobs.length),
        stop,
      ).catch((error) => {
        failure.abort(error);
        return [];
      }),
    ),
  );
  failure.signal.throwIfAborted();
  return jobs.map((_, i) => shares[i % workers]![Math.floor(i / workers)]);
}
