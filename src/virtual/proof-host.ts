import type { Manifest } from '../consortium/manifest/manifest.js';
import {
  developmentTerms,
  maxProvenRows,
  type ProofTerms,
  verificationKeyOf,
} from '../consortium/manifest/proof-terms.js';
import { equalBytes } from '../crypto/encoding/bytes.js';
import type { Prover } from '../crypto/proofs/chunk.js';
import { simulateProofs, trapdoorProof } from '../crypto/proofs/development-key.js';
import type { Claim, Verifier } from '../crypto/proofs/groth16.js';
import { throwOptionError } from '../data/option-error.js';
import type { Schema } from '../data/schema/schema.js';
import { findFalseClaim } from '../protocol/steps/shared/column-totals/proof-check.js';
import type { ProofAnswer, ProofRequest } from '../protocol/wire/proofs.js';
import type { ProofCost } from './epoch-record.js';
import type { Random } from './random.js';

/**
 * The prover of a dry run, which uses the development keys. For real proofs pass
 * `await openProver({ keys: 'development' })` of `concordat/zk`.
 *
 * `'stand-in'` checks the circuit's relation in plain arithmetic, makes a proof with the keys' trapdoor, and
 * verifies it by making it again. That tests the protocol, but neither the circuit nor the cost of proofs.
 */
export type DryRunProver = 'stand-in' | Pick<Prover, 'proveSync'>;

/** The settings of a dry run that requires proofs. */
export interface DryRunProofs {
  /** The prover that all banks use. */
  readonly prover: DryRunProver;
  /**
   * The most rows that a bank may have to prove, for the manifest. The default is the largest possible
   * number.
   */
  readonly maxRows?: number;
  /** A clock in milliseconds for timing the work. Without it, all times are reported as 0. */
  readonly clock?: () => number;
  /** Called with a short description when a bank starts to prove. */
  readonly onProgress?: ((text: string) => void) | undefined;
}

/**
 * Returns the manifest's proof settings for a dry run, with the development keys. The proving time is 10Δ, so
 * that a timeout which fails to allow for it shows up.
 */
export const dryRunProofTerms = ({ maxRows }: DryRunProofs, schema: Schema, deltaMs: number): ProofTerms => ({
  ...developmentTerms(),
  maxRows: maxRows ?? maxProvenRows(schema),
  provingTime: Math.ceil(10 * deltaMs),
});

/**
 * Answers the `prove` and `verify` outputs of all banks of a dry run. Each dealer's claims are verified once
 * for all banks.
 */
export class ProofHost {
  readonly #verdicts = new Map<string, { readonly falseClaim: number | null; readonly ms: number }>();

  constructor(
    private readonly manifest: Manifest,
    private readonly options: DryRunProofs | undefined,
    private readonly random: Random,
  ) {
    if (manifest.proofs && !options) throwOptionError('proofs', 'is missing, and the manifest requires them');
  }

  /**
   * Does the requested work and adds it to `cost`. Returns the answer and its virtual delay in milliseconds,
   * which is below half of `provingTime`, so that proving and verifying together fit into it.
   */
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
const BY_TRAPDOOR: Verifier = { verifyBatch: (claims) => claims.every(isByTrapdoor) };
