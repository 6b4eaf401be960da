/**
 * Evidence: proofs that a bank is faulty, which anyone with the manifest can check offline and which cannot
 * be forged against an honest bank. The kinds and their checks are our own construction.
 *
 * This file defines the kinds, their encoding and their verification. `EquivocationDetector` finds
 * conflicting signatures, and `EvidencePool` logs and gossips what a bank has found.
 */

import { equalBytes } from '../../crypto/encoding/bytes.js';
import { type Codec, encode, oneOf, struct, u16 } from '../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { MAX_BANKS, type Manifest } from '../config/manifest.js';
import type { QuorumCertificate } from '../consensus/certificate.js';
import {
  ballotStatement,
  certificateCodec,
  certifiedBallot,
  verifyCertificate,
} from '../consensus/certificate.js';
import { runOfStatement } from '../signing/run.js';
import { compareSlots } from '../signing/slot.js';
import {
  REPEATABLE,
  STATEMENT_TYPES,
  type Statement,
  type StatementType,
  statementKey,
} from '../signing/statement.js';
import type { Suite } from '../signing/suite.js';
import { EquivocationDetector } from './equivocation-detector.js';
import {
  type BadProof,
  badProofCodec,
  badProofRefusal,
  type FalseProof,
  falseProofCodec,
  falseProofRefusal,
} from './proof-evidence.js';
import { type SignedStatement, signedStatementCodec, verifySignedStatement } from './signed-statement.js';
import {
  badSharesCodec,
  openedProofCodec,
  type SliceEvidence,
  type SliceRefusal,
  sliceRefusal,
} from './slice-evidence.js';

/** The error for evidence that does not verify. Such evidence proves nothing about anybody. */
export type EvidenceError = {
  readonly code: 'EVIDENCE_INVALID';
  /** The check that failed. */
  readonly reason:
    | 'unknown-bank'
    | 'not-unique'
    | 'not-in-conflict'
    | 'signature'
    | 'no-fault'
    | SliceRefusal;
};

/** Evidence that a bank signed two different statements where the protocol allows one. */
export interface Equivocation {
  /** The kind of evidence. */
  readonly kind: 'equivocation';
  /** The index of the faulty bank. */
  readonly accused: number;
  /** @internal A statement signed by the accused. */
  readonly first: SignedStatement;
  /** @internal A different statement of the same type, epoch and slot, also signed by the accused. */
  readonly second: SignedStatement;
}

/**
 * Evidence that a bank cast two votes in one phase and slot, one of which is known only as part of a
 * certificate. It is needed because, when votes are broadcast, it may be that no bank receives both. It is
 * sound because every BLS key has a proof of possession, so a valid aggregate includes the signature of each
 * honest bank that it names.
 */
export interface ContraryVote {
  /** The kind of evidence. */
  readonly kind: 'contrary-vote';
  /** The index of the faulty bank. */
  readonly accused: number;
  /** @internal A certificate that has the accused among its signers. */
  readonly certificate: QuorumCertificate;
  /** @internal The accused's vote for something else in the certificate's epoch, phase and slot. */
  readonly vote: SignedStatement;
}

/** Evidence is decoded without a manifest, so the certificate uses the widest bitmap of signers. */
const contraryVoteCodec = struct<Omit<ContraryVote, 'kind'>>({
  accused: u16,
  certificate: certificateCodec(MAX_BANKS),
  vote: signedStatementCodec,
});

/** Returns the statement that each signer of a certificate signed. */
export const certifiedStatement = ({ size }: Manifest, certificate: QuorumCertificate): Statement =>
  ballotStatement(certifiedBallot(certificate), size);

/**
 * A proof that a bank is Byzantine, such as two signed votes that contradict each other. `accused` is the bank's
 * index, and `kind` the type of proof. Pass it on with {@link encodeEvidence}.
 *
 * @category Receipts and evidence
 * @stable
 */
export type Evidence = Equivocation | SliceEvidence | BadProof | ContraryVote | FalseProof;

type EvidenceKind = Evidence['kind'];

const equivocationCodec = struct<Omit<Equivocation, 'kind'>>({
  accused: u16,
  first: signedStatementCodec,
  second: signedStatementCodec,
});

const kindCodec = oneOf(
  [
    'equivocation',
    'bad-shares',
    'bad-slices',
    'false-attestation',
    'bad-proof',
    'contrary-vote',
    'false-proof',
  ] as const satisfies EvidenceKind[],
  'kind',
);
const codecs: { readonly [K in EvidenceKind]: Codec<Omit<Extract<Evidence, { kind: K }>, 'kind'>> } = {
  equivocation: equivocationCodec,
  'bad-shares': badSharesCodec,
  'bad-slices': openedProofCodec,
  'false-attestation': openedProofCodec,
  'bad-proof': badProofCodec,
  'contrary-vote': contraryVoteCodec,
  'false-proof': falseProofCodec,
};

/**
 * The canonical encoding of evidence: one byte for the kind, then its fields. Evidence of bad slices is as
 * long as the payload that they open to, plus 24 bytes for each claimed version.
 */
export const evidenceCodec: Codec<Evidence> = {
  write: (writer, evidence) => {
    kindCodec.write(writer, evidence.kind);
    (codecs[evidence.kind] as Codec<unknown>).write(writer, evidence);
  },
  read: (reader) => {
    const kind = kindCodec.read(reader);
    return { kind, ...codecs[kind].read(reader) } as Evidence;
  },
};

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

const PLURALS: Partial<Record<StatementType, string>> = { sketch: 'sketches', slices: 'slices' };

/**
 * Returns the name of a fault for reports: for an equivocation `two-commitments` or the like, and otherwise
 * the kind.
 */
export function evidenceName(evidence: Evidence): string {
  if (evidence.kind !== 'equivocation') return evidence.kind;
  const { type } = evidence.first.statement;
  return `two-${PLURALS[type] ?? `${type}s`}`;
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
  if (reason)
    throw new ConcordatError<EvidenceError>(
      { code: 'EVIDENCE_INVALID', reason },
      `evidence refused: ${reason}`,
    );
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

/**
 * The maximum bytes of evidence in a seal: enough for bad slices of a few hundred records, or for hundreds of
 * other proofs. Evidence that does not fit stays with the banks. The limit is needed because a seal is sent
 * to every bank and kept forever, and a Byzantine collector could fill it with made-up proofs against itself.
 */
export const MAX_EVIDENCE_BYTES = 1 << 16;

/** Returns as much of the evidence as fits into a seal, smallest first. */
export function evidenceForSeal(evidence: readonly Evidence[]): Evidence[] {
  const weighed = evidence.map((each) => ({ each, weight: encodedSizeOf(each) }));
  weighed.sort((a, b) => a.weight - b.weight || a.each.accused - b.each.accused);
  let total = 0;
  return weighed.flatMap(({ each, weight }) => {
    total += weight;
    return total <= MAX_EVIDENCE_BYTES ? [each] : [];
  });
}

/**
 * Returns the index of the first piece of evidence that exceeds a seal's size limit or accuses a bank for the
 * second time, or −1. No signature of a seal covers its evidence, so whoever forwards a seal could attach any
 * valid evidence to it.
 */
export function surplusEvidence(evidence: readonly Evidence[]): number {
  const accused = new Set<number>();
  let total = 0;
  return evidence.findIndex((each) => {
    total += encodedSizeOf(each);
    const again = accused.has(each.accused);
    accused.add(each.accused);
    return again || total > MAX_EVIDENCE_BYTES;
  });
}

function encodedSizeOf(evidence: Evidence): number {
  return encode(evidenceCodec, evidence).length;
}
