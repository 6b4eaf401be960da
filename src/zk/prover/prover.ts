import { randomBytes } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { availableParallelism } from 'node:os';
import { expectObject, wrongType } from '../../crypto/encoding/argument.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { type ChunkWitness, expectWitnesses, type Prover, publicSignals } from '../../crypto/proofs/chunk.js';
import type { VerificationKey } from '../../crypto/proofs/groth16.js';
import { readBounded } from '../tools/bounded-file.js';
import { statisticsCircuit } from '../tools/compile.js';
import { fitsCircuit, keyOf, proofOf, type SnarkjsProof } from '../tools/formats.js';
import { type Job, runJobs, runJobsSync } from '../tools/jobs.js';
import { zkError } from '../tools/zk-error.js';
import { circuitInput } from './circuit-input.js';
import { DEVELOPMENT, developmentZkey } from './development-zkey.js';

/** What to prove with. */
export interface ProverOptions {
  /**
   * The `proving.zkey` of a ceremony that this bank has verified: under a key that somebody else made up, proofs may tell their
   * witnesses. Or `'development'`, under which anybody proves anything.
   */
  readonly keys:
    | 'development'
    | {
        /** Its path. */
        readonly file: string;
      };
  /** Most processes at a time, from 1 to 64; by default one for each core, and at most 4. Each takes under 200 MB. */
  readonly workers?: number;
  /** Ends the processes of `prove`, which then rejects with `ZK_ABORTED`, as all later calls do. */
  readonly signal?: AbortSignal;
}

/** A prover of Groth16 by snarkjs. Its processes live only during a call, so there is nothing to close. */
export interface SnarkProver extends Prover {
  /** What its proofs verify under: compare it with the key that was agreed on. */
  readonly key: VerificationKey;
  /** As `prove`, while this thread waits: for simulations. One process does the proofs in turn, each on all cores. */
  proveSync(witnesses: readonly ChunkWitness[]): Uint8Array[];
}

/**
 * Reads the keys, and compiles the circuit if this is its first use: into `CONCORDAT_CACHE`, or else `concordat` in the user's cache.
 *
 * Calls of `prove` are served one after the other, so that `workers` bounds the memory. Witnesses are checked before, and proofs are
 * verified after, both on the caller's thread. Not guaranteed: constant time; that witnesses stay out of swap.
 *
 * @throws {@link ZkError}, as proving does; `ProofError` for a key with a false point.
 */
export async function openProver(options: ProverOptions): Promise<SnarkProver> {
  const { keys, workers = Math.min(4, availableParallelism()), signal } = expectObject(options, 'options');
  if (!Number.isInteger(workers) || workers < 1 || workers > 64)
    wrongType('workers', 'a number from 1 to 64');
  const file = keys === 'development' ? DEVELOPMENT : keys?.file;
  if (typeof file !== 'string') wrongType('keys', "'development' or { file }");
  const circuit = await statisticsCircuit();
  const bytes = keys === 'development' ? developmentZkey() : readBounded(file);
  const unfit = (): never =>
    zkError({ code: 'ZK_KEYS_UNFIT', file }, `${file}: these are no keys for the circuit of statistics`);
  if (!fitsCircuit(bytes, circuit, file)) unfit();
  const key = keyOf(bytes, file);
  // No Buffer, whose `slice` does not copy as snarkjs expects. Jobs share it, and it is sent to a process once.
  const zkey = new Uint8Array(bytes);

  const jobsOf = (witnesses: readonly ChunkWitness[], alone: boolean): Job[] =>
    witnesses.map((witness) => ({
      kind: 'prove',
      input: circuitInput(witness),
      wasm: circuit.wasm,
      zkey,
      alone,
    }));

  /** A false proof is evidence against who signs it: a damaged key must not make one. */
  function verified(witnesses: readonly ChunkWitness[], answers: readonly unknown[]): Uint8Array[] {
    const proofs = unlessRefused(() => (answers as SnarkjsProof[]).map(proofOf)) ?? unfit();
    const claims = witnesses.map((witness, i) => ({ signals: publicSignals(witness), proof: proofs[i]! }));
    return key.verifyBatch(claims, randomBytes(32)) ? proofs : unfit();
  }

  let turn: Promise<unknown> = Promise.resolve();
  return {
    key,
    async prove(witnesses, progress) {
      expectWitnesses(witnesses);
      const answers = turn.then(() => inParallel(jobsOf(witnesses, true), workers, progress, signal));
      turn = Promise.allSettled([answers]);
      return verified(witnesses, await answers);
    },
    proveSync(witnesses) {
      expectWitnesses(witnesses);
      return witnesses.length === 0 ? [] : verified(witnesses, runJobsSync(jobsOf(witnesses, false)));
    },
  };
}

/** Deals jobs out in turn. The first failure ends the other processes, and is thrown when all have ended. */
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
