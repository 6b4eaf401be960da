import { equalBytes } from '../../crypto/encoding/bytes.js';
import { type Codec, oneOf, struct, u16 } from '../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import type { Manifest } from '../config/manifest.js';
import { type QuorumCertificate, verifyCertificate } from '../consensus/certificate.js';
import { compareSlots, slotKey } from '../signing/slot.js';
import { REPEATABLE, STATEMENT_TYPES, type Statement, type StatementType } from '../signing/statement.js';
import type { Suite } from '../signing/suite.js';
import { type ContraryVote, certifiedStatement, contraryVoteCodec } from './contrary-vote.js';
import { type FalseProof, falseProofCodec, falseProofRefusal } from './false-proof.js';
import { type BadProof, badProofCodec, badProofRefusal } from './proof-evidence.js';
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
  if (!manifest.banks[evidence.accused]) refuse('unknown-bank');
  if (evidence.kind === 'contrary-vote') {
    const { accused, certificate, vote: testimony } = evidence;
    if (!certificate.signers.includes(accused)) refuse('no-fault');
    if (!verifyCertificate(manifest, suite, certificate)) refuse('signature');
    if (!inConflict(certifiedStatement(manifest, certificate), testimony.statement))
      refuse('not-in-conflict');
    if (!verifySignedStatement(manifest, suite, accused, testimony)) refuse('signature');
    return;
  }
  if (evidence.kind === 'false-proof') {
    const reason = falseProofRefusal(manifest, suite, evidence);
    if (reason) refuse(reason);
    return;
  }
  if (evidence.kind === 'bad-proof') {
    const reason = badProofRefusal(manifest, suite, evidence);
    if (reason) refuse(reason);
    return;
  }
  if (evidence.kind !== 'equivocation') {
    const reason = sliceRefusal(manifest, suite, evidence);
    if (reason) refuse(reason);
    return;
  }
  if (!STATEMENT_TYPES.includes(evidence.first.statement.type)) refuse('not-unique');
  if (!inConflict(evidence.first.statement, evidence.second.statement)) refuse('not-in-conflict');
  for (const testimony of [evidence.first, evidence.second])
    if (!verifySignedStatement(manifest, suite, evidence.accused, testimony)) refuse('signature');
}

function refuse(reason: EvidenceError['reason']): never {
  throw new ConcordatError<EvidenceError>(
    { code: 'EVIDENCE_INVALID', reason },
    `evidence refused: ${reason}`,
  );
}

/** Names the place of a bank's statement in a map. */
const positionOf = (bank: number, { type, epoch, slot }: Statement): string =>
  `${bank}/${type}/${epoch}/${slot ? slotKey(slot) : ''}`;

/** A statement that was seen, and whether its signature was checked. */
interface Noted {
  testimony: SignedStatement;
  verified: boolean;
}

/**
 * Remembers one statement for each bank and place, and makes evidence of a second one. Votes are observed unverified,
 * since verifying each would cost what aggregation saves: both are verified only when two of them differ.
 */
export class Witness {
  readonly #seen = new Map<string, Noted>();
  /** For each bank and place, a certificate that has its vote, and what that says. */
  readonly #certified = new Map<string, { certificate: QuorumCertificate; statement: Statement }>();
  readonly #proven = new Set<number>();

  constructor(
    private readonly manifest: Manifest,
    private readonly suite: Suite,
  ) {}

  /**
   * Notes what `bank` signed. Returns evidence the first time it proves that bank faulty.
   * @param verified whether the signature was already checked
   */
  observe(bank: number, testimony: SignedStatement, verified: boolean): Evidence | null {
    const { statement } = testimony;
    if (REPEATABLE.has(statement.type)) return null;
    const key = positionOf(bank, statement);
    const earlier = this.#seen.get(key);
    if (!earlier) {
      this.#seen.set(key, { testimony, verified });
      return this.#againstCertificate(bank, key);
    }
    if (!inConflict(earlier.testimony.statement, statement)) {
      // The same words again under another signature: a first one that does not hold would hide the fault of this bank.
      if (equalBytes(earlier.testimony.signature, testimony.signature)) earlier.verified ||= verified;
      else this.#settleSignature(key, bank, earlier, { testimony, verified });
      return null;
    }
    if (this.#proven.has(bank)) return null;
    if (!verified && !verifySignedStatement(this.manifest, this.suite, bank, testimony)) return null;
    if (!earlier.verified && !verifySignedStatement(this.manifest, this.suite, bank, earlier.testimony)) {
      this.#seen.set(key, { testimony, verified: true });
      return this.#againstCertificate(bank, key);
    }
    earlier.verified = true;
    this.#proven.add(bank);
    return { kind: 'equivocation', accused: bank, first: earlier.testimony, second: testimony };
  }

  /** Notes a verified certificate. Returns evidence against those that it proves faulty for the first time. */
  observeCertificate(certificate: QuorumCertificate): Evidence[] {
    const statement = certifiedStatement(this.manifest, certificate);
    return certificate.signers.flatMap((bank) => {
      const key = positionOf(bank, statement);
      this.#certified.set(key, { certificate, statement });
      return this.#againstCertificate(bank, key) ?? [];
    });
  }

  #againstCertificate(bank: number, key: string): ContraryVote | null {
    const certified = this.#certified.get(key);
    const testimony = this.#seen.get(key)?.testimony;
    if (!certified || !testimony || this.#proven.has(bank)) return null;
    if (!inConflict(certified.statement, testimony.statement)) return null;
    if (!verifySignedStatement(this.manifest, this.suite, bank, testimony)) {
      this.#seen.delete(key);
      return null;
    }
    this.#proven.add(bank);
    return { kind: 'contrary-vote', accused: bank, certificate: certified.certificate, vote: testimony };
  }

  /** Of two signatures under one statement keeps one that holds. */
  #settleSignature(key: string, bank: number, earlier: Noted, later: Noted): void {
    const holds = ({ testimony, verified }: Noted) =>
      verified || verifySignedStatement(this.manifest, this.suite, bank, testimony);
    if (holds(earlier)) earlier.verified = true;
    else if (holds(later)) this.#seen.set(key, { ...later, verified: true });
  }

  /** Takes over evidence that someone else found. False when it is not news. The caller has verified it. */
  adopt(evidence: Evidence): boolean {
    if (this.#proven.has(evidence.accused)) return false;
    this.#proven.add(evidence.accused);
    return true;
  }

  /** Whether this bank was proven faulty. */
  isProven(bank: number): boolean {
    return this.#proven.has(bank);
  }

  /** Forgets the places of an epoch; proofs stay. */
  forgetEpoch(): void {
    this.#seen.clear();
    this.#certified.clear();
  }
}
