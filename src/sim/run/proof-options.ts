import type { Schema } from '../../data/schema/schema.js';
import type { ProtocolParameters } from '../../protocol/config/parameters.js';
import { PROOFS_MODES, type ProofsMode, proofsConflict } from '../../protocol/config/proof-terms.js';
import { optionError } from '../../protocol/local/option-error.js';
import type { DryRunProver } from '../../protocol/local/proof-host.js';

/** Whether the banks of a run prove their statistics, and with what. */
export interface ProofOptions {
  /** `none` by default. `required` takes development keys and aggregate statistics. */
  readonly proofs?: ProofsMode;
  /** Needed with `proofs: 'required'`. Real proofs are random, so their bytes do not follow from the seed. */
  readonly prover?: DryRunProver;
}

/** The prover of a run; undefined where it has no proofs. @throws `OPTION_INVALID` */
export function proverOf(
  { proofs = 'none', prover }: ProofOptions,
  schema: Schema,
  parameters: Partial<ProtocolParameters>,
): DryRunProver | undefined {
  if (!PROOFS_MODES.includes(proofs)) optionError('proofs', 'is neither none nor required');
  if (proofs === 'none') return prover && optionError('prover', 'is given, and no proofs are required');
  const conflict = proofsConflict(schema, parameters);
  if (conflict) optionError('proofs', conflict);
  if (prover === 'stand-in' || typeof prover?.proveSync === 'function') return prover;
  return optionError(
    'prover',
    "is needed for proofs: openProver({ keys: 'development' }) of concordat/zk, or 'stand-in'",
  );
}

/** What a report's parameters say of proofs. */
export const describeProofs = (prover: DryRunProver | undefined): Record<string, string> =>
  prover
    ? { proofs: 'required', prover: prover === 'stand-in' ? prover : 'groth16', proofKeys: 'development' }
    : {};
