/**
 * The setting of a decision: the voting committee, the signed terms, and the rules that choose a threshold.
 */

import type { Manifest } from '../../../../consortium/manifest/manifest.js';
import { expectTolerance, quorum } from '../../../../consortium/manifest/quorum.js';
import { equalBytes, utf8 } from '../../../../crypto/encoding/bytes.js';
import { encode, struct, text, u8, u16 } from '../../../../crypto/encoding/encoding.js';
import { hash } from '../../../../crypto/hashes/hash.js';
import { identity } from '../../../../crypto/keys/identity.js';
import { ConcordatError } from '../../../../errors/error.js';

/** An error in a decision's terms, inputs, log or proofs. */
export interface DecisionError {
  /**
   * The kind of error.
   *
   * - `DECISION_INVALID`: invalid terms, options or host input.
   * - `DECISION_LOG_INVALID`: the log is not this bank's log of this decision.
   * - `DECISION_NOT_PROVEN`: a vote, quorum or proof is invalid.
   * - `DECISION_RULE_WEAK`: the threshold does not tolerate f Byzantine banks.
   */
  readonly code: 'DECISION_INVALID' | 'DECISION_LOG_INVALID' | 'DECISION_NOT_PROVEN' | 'DECISION_RULE_WEAK';
  /** A readable description. */
  readonly reason: string;
}

/** Throws a `DecisionError`. */
export function throwDecisionError(code: DecisionError['code'], reason: string): never {
  throw new ConcordatError<DecisionError>({ code, reason }, reason);
}

/** The banks that vote in a decision, and the means to verify their signatures. */
export interface DecisionCommittee {
  /** The 32-byte consortium id, which every signature covers. */
  readonly consortiumId: Uint8Array;
  /** The number of banks, n. */
  readonly size: number;
  /** The number of tolerated faults, f, with n ≥ 3f + 1. */
  readonly faults: number;
  /** The banks' names and public keys, by which they are recognised in other manifests. */
  readonly banks: readonly { readonly id: string; readonly identity: Uint8Array }[];
  /**
   * Returns whether the bank signed the statement. Returns false for an unknown bank or malformed input, and
   * never throws.
   */
  verify(bank: number, statement: Uint8Array, signature: Uint8Array): boolean;
}

/** The rank of a lock or certificate. Locks are ordered by manifest, and then by attempt. */
export interface QuorumRank {
  /** The manifest's position in the history, from 0. */
  readonly position: number;
  readonly attempt: number;
  readonly isCertificate: boolean;
}

/** One bank of a committee, with the means to sign its votes. */
export interface DecisionVoter extends DecisionCommittee {
  /** The bank's index. */
  readonly bank: number;
  /** The committees of the earlier manifests, oldest first. */
  readonly predecessors?: readonly DecisionCommittee[];
  /** Whether the bank once lost its log, and so may have cast votes that it does not know of. */
  readonly hasLostLog?: boolean;
  /** Returns whether the handover from the earlier manifests still keeps the bank from signing round 2. */
  awaitsHandover?(id: string, rank: QuorumRank | undefined): boolean;
  /** Returns the bank's 64-byte signature over the statement. */
  sign(statement: Uint8Array): Uint8Array;
}

/** Returns the committee of a manifest's banks, which sign with their Ed25519 identity keys. */
export function committeeOf(
  { consortiumId, size, faults, banks }: Manifest,
  scheme: Pick<typeof identity, 'verify'> = identity,
): DecisionCommittee {
  const verify: DecisionCommittee['verify'] = (bank, statement, signature) =>
    bank < size && scheme.verify(banks[bank]!.identity, hash('decision', statement), signature);
  return { consortiumId, size, faults, banks, verify };
}

/**
 * Returns the voter for the bank with this 32-byte secret identity key. The key is referenced, not copied.
 * @throws `DecisionError` if no bank in the manifest has the key
 */
export function decisionVoter(manifest: Manifest, secretKey: Uint8Array): DecisionVoter {
  const key = identity.publicKey(secretKey);
  const bank = manifest.banks.findIndex((each) => equalBytes(each.identity, key));
  if (bank < 0) throwDecisionError('DECISION_INVALID', 'no bank of the manifest has this key');
  return {
    ...committeeOf(manifest),
    bank,
    sign: (statement) => identity.sign(secretKey, hash('decision', statement)),
  };
}

/**
 * The question and the voting rule. Every signature covers all of it, so different terms are a different
 * decision, even with the same `id`.
 * @category Decisions
 * @experimental
 */
export interface DecisionTerms {
  /** The decision's id, 1 to 128 bytes. A bank uses each id once. */
  readonly id: string;
  /** The question, up to 4,096 bytes. Use a digest for anything longer. */
  readonly subject: string;
  /** The rule's name, 1 to 64 bytes. It is only a label: the guarantee follows from `threshold`. */
  readonly rule: string;
  /** The number of equal votes that form a quorum, more than half of the banks. */
  readonly threshold: number;
  /** The number of voting rounds in each attempt to decide, 3 to 15. */
  readonly rounds: number;
}

export const MIN_ROUNDS = 3;
export const MAX_ROUNDS = 15;

export const termsCodec = struct<DecisionTerms>({
  id: text(128, 'id'),
  subject: text(4096, 'subject'),
  rule: text(64, 'rule'),
  threshold: u16,
  rounds: u8,
});

/** Throws `DECISION_INVALID` unless the value is an integer from `low` to `high`. */
export function expectWithin(what: string, value: number, low: number, high: number): void {
  if (!Number.isInteger(value) || value < low || value > high) {
    throwDecisionError('DECISION_INVALID', `${what} is ${value}, not a whole number from ${low} to ${high}`);
  }
}

/** Throws `DECISION_INVALID` unless the value is a string of `low` to `high` bytes. */
export function expectText(what: string, value: string, low: number, high: number): void {
  const length = typeof value === 'string' ? utf8(value).length : -1;
  if (length < low || length > high) {
    throwDecisionError('DECISION_INVALID', `${what} is not text of ${low} to ${high} bytes`);
  }
}

/** Validates the terms and returns their 32-byte digest, bound to the consortium. */
export function termsDigest(
  { size, faults, consortiumId }: DecisionCommittee,
  terms: DecisionTerms,
): Uint8Array {
  expectTolerance(size, faults);
  expectText('the id', terms.id, 1, 128);
  expectText('the subject', terms.subject, 0, 4096);
  expectText('the name of the rule', terms.rule, 1, 64);
  expectWithin('the number of rounds', terms.rounds, MIN_ROUNDS, MAX_ROUNDS);
  // With half of the banks or fewer, two disjoint groups of honest banks could certify different outcomes.
  expectWithin(`the threshold of "${terms.rule}"`, terms.threshold, Math.floor(size / 2) + 1, size);
  return hash('decision', consortiumId, encode(termsCodec, terms));
}

/**
 * A voting rule: the number t of equal votes that decide. Among n banks it tolerates 2t − n − 1 Byzantine
 * banks and n − t absent ones.
 * @category Decisions
 * @experimental
 */
export interface DecisionRule {
  /** The rule's name, 1 to 64 bytes. */
  readonly name: string;
  /**
   * Returns the threshold. Proposing fails unless it is an integer above half of `banks` and at most `banks`.
   */
  threshold(banks: number, faults: number): number;
}

/**
 * The Byzantine quorum of ⌈(n + f + 1)/2⌉ votes. It is safe with f Byzantine banks and can decide without
 * them.
 */
export const byzantineRule: DecisionRule = { name: 'byzantine', threshold: quorum };

/**
 * A simple majority, as in Raft, for banks that may crash but are never Byzantine. With an odd number of
 * banks, one Byzantine bank can get both outcomes certified. Only the threshold comes from Raft: there is no
 * leader or log.
 */
export const raftRule: DecisionRule = { name: 'raft', threshold: (banks) => Math.floor(banks / 2) + 1 };

/**
 * Returns a rule that requires a percentage of all banks, including absent ones. A threshold below the
 * Byzantine quorum does not tolerate f Byzantine banks, and one above n − f lets them block the decision.
 * @param percent an integer from 51 to 100
 * @throws `DecisionError`
 */
export function quorumRule(percent = 67): DecisionRule {
  expectWithin('the percentage', percent, 51, 100);
  return { name: 'quorum', threshold: (banks) => Math.ceil((banks * percent) / 100) };
}

/**
 * The faults that a threshold of t votes among n banks tolerates.
 *
 * @category Decisions
 * @experimental
 */
export interface DecisionGuarantee {
  /** The most Byzantine banks with which no two certificates can conflict: 2t − n − 1. */
  readonly maxByzantine: number;
  /** The most banks that may be absent or dissent while the others can still decide: n − t. */
  readonly maxAbsent: number;
  /**
   * True if all of these hold: the threshold tolerates f Byzantine banks, at most f banks are proven faulty,
   * and at least t banks are not. Undetected faults are not counted.
   */
  readonly byzantineSafe: boolean;
}

/** Computes a threshold's guarantee, given the number of banks proven faulty. */
export function guaranteeOf(
  { size, faults }: DecisionCommittee,
  threshold: number,
  proven: number,
): DecisionGuarantee {
  const maxByzantine = 2 * threshold - size - 1;
  const maxAbsent = size - threshold;
  return {
    maxByzantine,
    maxAbsent,
    byzantineSafe: maxByzantine >= faults && proven <= faults && proven <= maxAbsent,
  };
}
