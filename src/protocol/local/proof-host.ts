import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { ChunkWitness } from '../../crypto/proofs/chunk.js';
import { simulateProofs, trapdoorProof } from '../../crypto/proofs/development-key.js';
import type { Claim, Verifier } from '../../crypto/proofs/groth16.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Manifest } from '../config/manifest.js';
import {
  developmentTerms,
  maxProvenRows,
  type ProofTerms,
  verificationKeyOf,
} from '../config/proof-terms.js';
import { findFalseClaim } from '../statistics/proof-check.js';
import type { ProofAnswer, ProofRequest } from '../wire/proofs.js';
import type { ProofCost } from './epoch-record.js';
import { optionError } from './option-error.js';
import type { Random } from './random.js';

/**
 * What makes a simulation's proofs, under the development keys: `await openProver({ keys: 'development' })` of `concordat/zk` for
 * real ones. `'stand-in'` checks the circuit's relation in plain arithmetic and makes a proof by the keys' trapdoor, which it
 * verifies by making it again: that tests the protocol, and says nothing of the circuit or of what proofs cost.
 */
export type DryRunProver =
  | 'stand-in'
  | {
      /** One proof for each witness. */
      proveSync(witnesses: readonly ChunkWitness[]): Uint8Array[];
    };

/** How a simulation that requires proofs comes by them. */
export interface DryRunProofs {
  /** What proves. */
  readonly prover: DryRunProver;
  /** As in the manifest's terms; by default as many as can be. */
  readonly maxRows?: number;
  /** Milliseconds by which the work is measured; nothing is without it. */
  readonly clock?: () => number;
  /** Told, in words, when a bank begins to prove. */
  readonly onProgress?: ((text: string) => void) | undefined;
}

/** Development keys, and ten Δ for proofs: long enough that a wait which forgot them would show. */
export const dryRunProofTerms = ({ maxRows }: DryRunProofs, schema: Schema, deltaMs: number): ProofTerms => ({
  ...developmentTerms(),
  maxRows: maxRows ?? maxProvenRows(schema),
  provingTime: Math.ceil(10 * deltaMs),
});

/** Does the `prove` and `verify` outputs of all banks of a simulation. A dealer's claims are verified once, for all that ask. */
export class ProofHost {
  readonly #verdicts = new Map<string, { readonly falseClaim: number | null; readonly ms: number }>();

  constructor(
    private readonly manifest: Manifest,
    private readonly options: DryRunProofs | undefined,
    private readonly random: Random,
  ) {
    if (manifest.proofs && !options) optionError('proofs', 'is missing, and the manifest requires them');
  }

  /** The answer, and the simulated milliseconds until it comes: a proving and a verification take less than `provingTime`. */
  answer(bank: number, request: ProofRequest, cost: ProofCost): { answer: ProofAnswer; after: number } {
    const { prover, clock = () => 0, onProgress } = this.options!;
    const terms = this.manifest.proofs!;
    const { job } = request;
    const after = this.random.int(Math.ceil(terms.provingTime / 2));
    const began = clock();
    if (request.type === 'prove') {
      const { witnesses } = request;
      onProgress?.(`${this.manifest.banks[bank]!.id} proves its statistics`);
      const proofs = prover === 'stand-in' ? simulateProofs(witnesses) : prover.proveSync(witnesses);
      cost.proofs += proofs.length;
      cost.provingMs += clock() - began;
      return { answer: { type: 'proved', job, proofs }, after };
    }
    if (!this.#verdicts.has(job)) {
      const verifier = prover === 'stand-in' ? BY_TRAPDOOR : verificationKeyOf(terms);
      const falseClaim = findFalseClaim(verifier, request.claims, this.random.bytes(32));
      this.#verdicts.set(job, { falseClaim, ms: clock() - began });
    }
    const { falseClaim, ms } = this.#verdicts.get(job)!;
    cost.verifyingMs += ms;
    return { answer: { type: 'verified', job, falseClaim }, after };
  }
}

const isByTrapdoor = ({ signals, proof }: Claim): boolean => equalBytes(proof, trapdoorProof(signals));
const BY_TRAPDOOR: Verifier = { verify: isByTrapdoor, verifyBatch: (claims) => claims.every(isByTrapdoor) };
