import { verificationKeyOf } from '../../consortium/manifest/proof-terms.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { publicSignals } from '../../crypto/proofs/chunk.js';
import type { Claim } from '../../crypto/proofs/groth16.js';
import { isConcordatError } from '../../errors/error.js';
import type { Output } from '../../protocol/effects/effects.js';
import { findFalseClaim } from '../../protocol/steps/shared/column-totals/proof-check.js';
import type { ProofAnswer, ProofRequest } from '../../protocol/wire/proofs.js';
import { randomBytes } from '../../system/random.js';
import { nextTurn } from '../../system/time.js';
import { nodeError } from './node-error.js';
import { emitOutput, type NodeOptions } from './node-options.js';

/** The number of proofs verified before yielding to messages and timers. */
const CLAIMS_PER_BATCH = 16;
/** The number of proofs made before checking that they are still needed. */
const CHUNKS_PER_BATCH = 16;

/**
 * Checks that there is a prover with the manifest's keys, if the manifest requires proofs.
 * @throws `NODE_PROVER_UNFIT`
 */
export function expectProver({
  manifest: { proofs },
  prover,
}: Pick<NodeOptions, 'manifest' | 'prover'>): void {
  if (!proofs || (prover && equalBytes(prover.key.bytes, proofs.key))) return;
  const text = prover
    ? 'the prover has other keys than the manifest'
    : 'the manifest requires proofs: pass a prover of concordat/zk';
  throw nodeError({ code: 'NODE_PROVER_UNFIT' }, text);
}

/** Makes and verifies zero-knowledge proofs in the background. Work is abandoned when its view ends. */
export class ProofRunner {
  /** A counter that grows whenever a view ends, so that running work can tell that it is obsolete. */
  #generation = 0;
  #closed = false;

  constructor(private readonly options: NodeOptions) {}

  /**
   * Observes an output of the bank, and returns the work that it starts, if any. Work that fails or is
   * abandoned resolves with null. It rejects only if the listener `options.onOutput` throws.
   */
  onOutput(output: Output): Promise<ProofAnswer | null> | null {
    if (output.type === 'view' || output.type === 'agreed') this.#generation++;
    if (output.type !== 'prove' && output.type !== 'verify') return null;
    const { manifest, bank } = this.options;
    return this.#answer(output).catch((error) => {
      const code = isConcordatError(error) ? error.code : 'NODE_PROVING_FAILED';
      emitOutput(this.options, { type: 'refused', from: manifest.indexOf(bank), code });
      return null;
    });
  }

  /** Prevents further batches from starting. */
  close(): void {
    this.#closed = true;
  }

  async #answer(request: ProofRequest): Promise<ProofAnswer | null> {
    const { job } = request;
    const generation = this.#generation;
    const isWanted = () => nextTurn().then(() => !this.#closed && generation === this.#generation);
    if (request.type === 'verify') {
      for (let at = 0; at < request.claims.length; at += CLAIMS_PER_BATCH) {
        if (!(await isWanted())) return null;
        const found = this.#findFalse(request.claims.slice(at, at + CLAIMS_PER_BATCH));
        if (found !== null) return { type: 'verified', job, falseClaim: at + found };
      }
      return { type: 'verified', job, falseClaim: null };
    }
    const proofs: Uint8Array[] = [];
    for (let at = 0; at < request.witnesses.length; at += CHUNKS_PER_BATCH) {
      if (!(await isWanted())) return null;
      const batch = request.witnesses.slice(at, at + CHUNKS_PER_BATCH);
      const made = await this.options.prover!.prove(batch);
      // Never trusts the prover: an invalid proof, once signed, is evidence against this bank.
      const claims = batch.map((witness, i) => ({ signals: publicSignals(witness), proof: made[i]! }));
      if (this.#findFalse(claims) !== null) {
        throw nodeError({ code: 'NODE_PROVER_UNFIT' }, "the prover's proofs do not verify");
      }
      proofs.push(...claims.map(({ proof }) => proof));
    }
    return { type: 'proved', job, proofs };
  }

  #findFalse(claims: readonly Claim[]): number | null {
    return findFalseClaim(verificationKeyOf(this.options.manifest.proofs!), claims, randomBytes(32));
  }
}
