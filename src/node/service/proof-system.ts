/** The interface through which a node and its setup reach the prover and its ceremony. */

import type { ProofTerms } from '../../consortium/manifest/proof-terms.js';
import type { ProposedBank } from '../../consortium/setup/manifest-proposal.js';
import type { Prover } from '../../crypto/proofs/chunk.js';

/** The facts of a verified ceremony. Digests are in hexadecimal. */
interface CeremonyFacts {
  /** The verifying key, or null if the ceremony is not finished. */
  readonly key: { readonly bytes: ProofTerms['key'] } | null;
  readonly practice: boolean;
  readonly circuit: string;
  readonly head: string;
  readonly phases: readonly { readonly contributors: readonly string[] }[];
}

/** A system that proves statistics. Verifying proofs needs none, because that is part of the protocol. */
export interface ProofSystem {
  /** Opens a prover with the proving key in a file, or with the insecure key for dry runs. */
  openProver(options: { readonly keys: 'development' | { readonly file: string } }): Promise<Prover>;
  /** Verifies that the ceremony in a folder was held by exactly these banks. */
  verifyCeremony(
    options: { readonly folder: string; readonly progress: (text: string) => void },
    banks: readonly ProposedBank[],
  ): Promise<CeremonyFacts>;
}
