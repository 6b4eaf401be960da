/**
 * Evidence: proofs that a bank is faulty, which anyone with the manifest can check offline and which cannot
 * be forged against an honest bank. The kinds and their checks are our own construction.
 *
 * This file verifies evidence, and format.ts defines its kinds and encoding. `EquivocationDetector` finds
 * conflicting signatures, and `EvidencePool` logs and gossips what a bank has found.
 */

import type { QuorumCertificate } from '../../../consortium/consensus/certificate.js';
import {
  ballotStatement,
  certifiedBallot,
  verifyCertificate,
} from '../../../consortium/consensus/certificate.js';
import type { Manifest } from '../../../consortium/manifest/manifest.js';
import { EquivocationDetector } from '../../../consortium/signing/equivocation-detector.js';
import { runOfStatement } from '../../../consortium/signing/run.js';
import { compareSlots } from '../../../consortium/signing/slot.js';
import {
  REPEATABLE,
  STATEMENT_TYPES,
  type Statement,
  statementKey,
} from '../../../consortium/signing/statement.js';
import type { Suite } from '../../../consortium/signing/suite.js';
import { equalBytes } from '../../../crypto/encoding/bytes.js';
import { ConcordatError } from '../../../errors/error.js';
import type { Evidence } from './format.js';
import { badProofRefusal, falseProofRefusal } from './proof-evidence.js';
import { type SignedStatement, verifySignedStatement } from './signed-statement.js';
import { type SliceRefusal, sliceRefusal } from './slice-evidence.js';

/** The error for evidence that does not verify. Such evidence proves nothing about anybody. */
export type EvidenceError = {
  /** The evidence does not verify. */
  readonly code: 'EVIDENCE_INVALID';
  /** The check that failed. */
  readonly reason:
    | 'other-manifest'
    | 'unknown-bank'
    | 'not-unique'
    | 'not-in-conflict'
    | 'signature'
    | 'no-fault'
    | SliceRefusal;
};

/** Returns the statement that each signer of a certificate signed. */
export const certifiedStatement = ({ size }: Manifest, certificate: QuorumCertificate): Statement =>
  ballotStatement(certifiedBallot(certificate), size);

/**
 * Returns whether two statements differ although a bank may sign only one of that type in that epoch and
 * slot or, for a commitment, in that epoch and run.
 */
function inConflict(a: Statement, b: Statement): boolean {
  if (a.type !== b.type || a.epoch !== b.epoch || REPEATABLE.has(a.type)) return false;
  if (runOfStatement(a) !== runOfStatement(b)) return false;
  if ((a.slot === null) !== (b.slot === null)) return false;
  if (a.slot && b.slot && compareSlots(a.slot, b.slot) !== 0) return false;
  return !equalBytes(a.body, b.body);
}

/**
 * Verifies a proof of fault offline.
 *
 * An honest bank cannot be accused. It signs at most one statement of each type, epoch and slot, even after a
 * crash, as long as it keeps its log and its keys. For its slices, see `sliceRefusal`.
 *
 * @throws {@link EvidenceError}
 */
export function checkEvidence(manifest: Manifest, evidence: Evidence, suite: Suite): void {
  const reason = evidenceRefusal(manifest, suite, evidence);
  if (reason) {
    throw new ConcordatError<EvidenceError>(
      { code: 'EVIDENCE_INVALID', reason },
      `evidence refused: ${reason}`,
    );
  }
}

function evidenceRefusal(
  manifest: Manifest,
  suite: Suite,
  evidence: Evidence,
): EvidenceError['reason'] | null {
  if (!manifest.banks[evidence.accused]) return 'unknown-bank';
  const isSigned = (signed: SignedStatement) =>
    verifySignedStatement(manifest, suite, evidence.accused, signed);
  switch (evidence.kind) {
    case 'equivocation': {
      const { first, second } = evidence;
      if (!STATEMENT_TYPES.includes(first.statement.type)) return 'not-unique';
      if (!inConflict(first.statement, second.statement)) return 'not-in-conflict';
      return isSigned(first) && isSigned(second) ? null : 'signature';
    }
    case 'contrary-vote': {
      const { accused, certificate, vote } = evidence;
      if (!certificate.signers.includes(accused)) return 'no-fault';
      if (!verifyCertificate(manifest, suite, certificate)) return 'signature';
      if (!inConflict(certifiedStatement(manifest, certificate), vote.statement)) return 'not-in-conflict';
      return isSigned(vote) ? null : 'signature';
    }
    case 'false-proof':
      return falseProofRefusal(manifest, suite, evidence);
    case 'bad-proof':
      return badProofRefusal(manifest, suite, evidence);
    default:
      return sliceRefusal(manifest, suite, evidence);
  }
}

/** A statement signed by one bank, or by all signers of a certificate. */
type ObservedStatement = SignedStatement & { readonly certificate?: QuorumCertificate };

/** The equivocation detector for the statements of banks. */
export type StatementDetector = EquivocationDetector<ObservedStatement, Evidence>;

/** Creates a detector that turns two conflicting statements of one bank into evidence. */
export function statementDetector(manifest: Manifest, suite: Suite): StatementDetector {
  return new EquivocationDetector<ObservedStatement, Evidence>({
    positionOf: ({ statement }) => (REPEATABLE.has(statement.type) ? null : statementKey(statement)),
    conflict: (earlier, later) => inConflict(earlier.statement, later.statement),
    verify: (bank, signed) => verifySignedStatement(manifest, suite, bank, signed),
    prove: (accused, first, second) =>
      first.certificate
        ? { kind: 'contrary-vote', accused, certificate: first.certificate, vote: second }
        : { kind: 'equivocation', accused, first, second },
  });
}
