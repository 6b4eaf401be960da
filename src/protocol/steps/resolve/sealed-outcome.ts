import type { Manifest } from '../../../consortium/manifest/manifest.js';
import { equalBytes } from '../../../crypto/encoding/bytes.js';
import { ConcordatError } from '../../../errors/error.js';
import type { SealedOutput } from '../../effects/effects.js';
import { notComparedIn } from '../../model/outcome/not-compared.js';
import type { Outcome } from '../../model/outcome/outcome.js';
import { type ReconciledTable, reconciledTable } from '../../model/outcome/reconciled-table.js';
import { resultRows } from '../../model/outcome/result.js';
import { resultRootOf } from '../../model/seal/seal.js';

/** The errors for a sealed epoch whose result a bank does not have. */
export type OutcomeError =
  /** The bank has the seal but not the result, because it was down or is behind. */
  | { readonly code: 'OUTCOME_MISSING'; readonly epoch: number }
  /** The bank computed a result that differs from the sealed one, which indicates a fault. */
  | { readonly code: 'OUTCOME_UNSEALED'; readonly epoch: number };

/**
 * Returns the result that a bank computed, after checking that it is the sealed one.
 * @param bank the bank's name in messages
 * @throws {@link OutcomeError}
 */
export function sealedOutcome({ epoch, outcome, seal }: SealedOutput, bank = 'this bank'): Outcome {
  if (outcome === null) {
    throw new ConcordatError<OutcomeError>(
      { code: 'OUTCOME_MISSING', epoch },
      `${bank} has the seal of epoch ${epoch} and not its rows: it was away, or too late`,
    );
  }
  if (!equalBytes(outcome.root, resultRootOf(seal))) {
    throw new ConcordatError<OutcomeError>(
      { code: 'OUTCOME_UNSEALED', epoch },
      `what ${bank} computed for epoch ${epoch} is not what was sealed`,
    );
  }
  return outcome;
}

/**
 * Returns the rows and breaks of a sealed epoch as objects by field name. Each bank computes the rows by
 * itself, so this first checks them against the root in the seal.
 *
 * @param manifest the manifest under which the epoch was sealed
 * @param sealed the `sealed` output of a bank
 * @throws `OUTCOME_MISSING` if the bank has only the seal, as after it was offline; `OUTCOME_UNSEALED` if its
 * result is not the sealed one
 * @category Hosting a bank
 * @experimental
 */
export function sealedTable(manifest: Manifest, sealed: SealedOutput): ReconciledTable {
  const outcome = sealedOutcome(sealed);
  return reconciledTable(
    manifest.schema,
    outcome,
    resultRows(outcome),
    notComparedIn(manifest, sealed.seal, outcome),
  );
}
