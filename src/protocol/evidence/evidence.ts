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
import { compareSlots, slotKey } from '../signing/slot.js';
import { REPEATABLE, STATEMENT_TYPES, type Statement, type StatementType } from '../signing/statement.js';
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

/** Why evidence was refused. It then proves nothing, about anybody. */
export type EvidenceError = {
  readonly code: 'EVIDENCE_INVALID';
  /** The check that does not hold. */
  readonly reason:
    | 'unknown-bank'
    | 'not-unique'
    | 'not-in-conflict'
    | 'signature'
    | 'no-fault'
    | SliceRefusal;
};

/** Two different statements where the protocol allows one. */
export interface Equivocation {
  /** Tells it from other `Evidence`. */
  readonly kind: 'equivocation';
  /** Index of the faulty bank. */
  readonly accused: number;
  /** One statement, signed by the accused. */
  readonly first: SignedStatement;
  /** Another of the same type, epoch and slot, signed by the accused too. */
  readonly second: SignedStatement;
}

/**
 * Two votes in one phase and slot, of which one is known only inside a certificate: where votes go to all, the halves of an
 * equivocation lie at different banks. Sound because every key has a proof of possession: an aggregate that holds has the
 * signature of each honest bank that it names.
 */
export interface ContraryVote {
  /** Tells it from other `Evidence`. */
  readonly kind: 'contrary-vote';
  /** Index of the faulty bank. */
  readonly accused: number;
  /** Names the accused among its signers. */
  readonly certificate: QuorumCertificate;
  /** The accused's vote for something else in the certificate's epoch, phase and slot. */
  readonly vote: SignedStatement;
}

/** The canonical form of {@link ContraryVote}, without its kind. Evidence is read without a manifest, hence the widest bitmap. */
const contraryVoteCodec = struct<Omit<ContraryVote, 'kind'>>({
  accused: u16,
  certificate: certificateCodec(MAX_BANKS),
  vote: signedStatementCodec,
});

/** What each signer of a verified certificate signed. */
export const certifiedStatement = ({ size }: Manifest, certificate: QuorumCertificate): Statement =>
  ballotStatement(certifiedBallot(certificate), size);

/** A proof of fault that anyone who has the manifest can check. */
export type Evidence = Equivocation | SliceEvidence | BadProof | ContraryVote | FalseProof;

/** What a bank was proven to have done. */
export type EvidenceKind = Evidence['kind'];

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
 * Strict encoding of evidence, a byte for its kind and then that kind's form. A proof by slices is as long as the payload
 * they open, and claims of 24 bytes for each version in it.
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

/** Whether two statements stand in the same place, where one bank may sign only one of them. */
export function inConflict(a: Statement, b: Statement): boolean {
  if (a.type !== b.type || a.epoch !== b.epoch || REPEATABLE.has(a.type)) return false;
  if ((a.slot === null) !== (b.slot === null)) return false;
  if (a.slot && b.slot && compareSlots(a.slot, b.slot) !== 0) return false;
  return !equalBytes(a.body, b.body);
}

const PLURALS: Partial<Record<StatementType, string>> = { sketch: 'sketches', slices: 'slices' };

/** The kind of fault as a word for reports: `two-commitments` and the like for equivocation, else its kind. */
export function evidenceName(evidence: Evidence): string {
  if (evidence.kind !== 'equivocation') return evidence.kind;
  const { type } = evidence.first.statement;
  return `two-${PLURALS[type] ?? `${type}s`}`;
}

/**
 * Checks a proof of fault, offline.
 *
 * @throws {@link EvidenceError}. A bank that follows the protocol cannot be accused: it signs at most one statement in
 * each place, even after a crash, as long as its log and its keys are its own; of what it deals, see `sliceRefusal`.
 */
export function verifyEvidence(manifest: Manifest, evidence: Evidence, suite: Suite): void {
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
    positionOf: ({ statement: { type, epoch, slot } }) =>
      REPEATABLE.has(type) ? null : `${type}/${epoch}/${slot ? slotKey(slot) : ''}`,
    conflict: (earlier, later) => inConflict(earlier.statement, later.statement),
    verify: (bank, signed) => verifySignedStatement(manifest, suite, bank, signed),
    prove: (accused, first, second) =>
      first.certificate
        ? { kind: 'contrary-vote', accused, certificate: first.certificate, vote: second }
        : { kind: 'equivocation', accused, first, second },
  });
}

/**
 * Bytes of evidence in a seal, at most: proofs by slices that opened some hundred records, or hundreds of other ones. What is
 * left out stays with the banks, each of which has found it. A seal is shown to every bank, kept for ever, and told to whoever
 * was away, and a collector may put into it whatever proof against itself it has made up.
 */
export const MAX_EVIDENCE_BYTES = 1 << 16;

/** As much evidence as a seal may carry, the lightest first: a proof of bad slices weighs as much as they do. */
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
 * Index of the first piece of evidence that a seal may not carry: more than it has room for, or a second against one bank.
 * −1 for none. Evidence is under no signature of the seal, so whoever passes a seal on could hang anything on it that holds.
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
