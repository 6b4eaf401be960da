import { equalBytes, utf8 } from '../../crypto/encoding/bytes.js';
import { encode, struct, text, u8, u16 } from '../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { hash } from '../../crypto/hashes/hash.js';
import { identity } from '../../crypto/keys/identity.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { expectTolerance } from '../../protocol/config/quorum.js';

/** Why something about a decision was refused. */
export interface DecisionError {
  /**
   * `INVALID`: terms, an option or an input of the host. `RULE_UNKNOWN`: no rule has that name. `LOG_INVALID`: the log is not this
   * bank's of this decision. `NOT_PROVEN`: a vote, quorum or proof does not hold. `RULE_WEAK`: its threshold does not bear f liars.
   */
  readonly code:
    | 'DECISION_INVALID'
    | 'DECISION_RULE_UNKNOWN'
    | 'DECISION_LOG_INVALID'
    | 'DECISION_NOT_PROVEN'
    | 'DECISION_RULE_WEAK';
  /** What is wrong, in words. */
  readonly reason: string;
}

/** Throws a {@link DecisionError}. */
export function decisionError(code: DecisionError['code'], reason: string): never {
  throw new ConcordatError<DecisionError>({ code, reason }, reason);
}

/** Who decides, and how their signatures are checked. */
export interface DecisionCommittee {
  /** 32 bytes that name the consortium in every signature. */
  readonly consortiumId: Uint8Array;
  /** n. */
  readonly size: number;
  /** f, with n ≥ 3f + 1. */
  readonly faults: number;
  /** Whether this bank signed the statement. False for a bank that there is not and on anything malformed; never throws. */
  verify(bank: number, statement: Uint8Array, signature: Uint8Array): boolean;
}

/** One bank's place in a committee. */
export interface DecisionVoter extends DecisionCommittee {
  /** Its index. */
  readonly bank: number;
  /** Its signature, 64 bytes. */
  sign(statement: Uint8Array): Uint8Array;
}

/** The banks of a manifest, by their Ed25519 identity keys. */
export function committeeOf({ consortiumId, size, faults, banks }: Manifest): DecisionCommittee {
  const verify: DecisionCommittee['verify'] = (bank, statement, signature) =>
    bank < size && identity.verify(banks[bank]!.identity, hash('decision', statement), signature);
  return { consortiumId, size, faults, verify };
}

/**
 * The seat of the bank that has this secret identity key (32 bytes; kept, not copied).
 * @throws {@link DecisionError} when no bank of the manifest has it
 */
export function decisionVoter(manifest: Manifest, secretKey: Uint8Array): DecisionVoter {
  const key = identity.publicKey(secretKey);
  const bank = manifest.banks.findIndex((each) => equalBytes(each.identity, key));
  if (bank < 0) decisionError('DECISION_INVALID', 'no bank of the manifest has this key');
  return {
    ...committeeOf(manifest),
    bank,
    sign: (statement) => identity.sign(secretKey, hash('decision', statement)),
  };
}

/** What is decided, and how. All of it stands under every signature: other terms are another decision, even with the same `id`. */
export interface DecisionTerms {
  /** Names the decision, 1 to 128 bytes. A bank uses a name once. */
  readonly id: string;
  /** The question, up to 4,096 bytes; of something longer, its digest. */
  readonly subject: string;
  /** Name of the rule, 1 to 64 bytes. A label: what is guaranteed follows from `threshold` alone. */
  readonly rule: string;
  /** Equal votes that make a quorum: more than half of the banks. */
  readonly threshold: number;
  /** Rounds of an attempt, 3 to 15. */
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

/** Refuses all but a whole number from `low` to `high`. */
export function expectWithin(what: string, value: number, low: number, high: number): void {
  if (!Number.isInteger(value) || value < low || value > high)
    decisionError('DECISION_INVALID', `${what} is ${value}, not a whole number from ${low} to ${high}`);
}

/** Refuses all but text of `low` to `high` bytes. */
export function expectText(what: string, value: string, low: number, high: number): void {
  const length = typeof value === 'string' ? utf8(value).length : -1;
  if (length < low || length > high)
    decisionError('DECISION_INVALID', `${what} is not text of ${low} to ${high} bytes`);
}

/** Checks terms, and gives the 32 bytes that stand for them in this consortium. */
export function termsDigest(
  { size, faults, consortiumId }: DecisionCommittee,
  terms: DecisionTerms,
): Uint8Array {
  expectTolerance(size, faults);
  expectText('the id', terms.id, 1, 128);
  expectText('the subject', terms.subject, 0, 4096);
  expectText('the name of the rule', terms.rule, 1, 64);
  expectWithin('the number of rounds', terms.rounds, MIN_ROUNDS, MAX_ROUNDS);
  // With half or fewer, two groups could decide two things though nobody lies.
  expectWithin(`the threshold of "${terms.rule}"`, terms.threshold, Math.floor(size / 2) + 1, size);
  return hash('decision', consortiumId, encode(termsCodec, terms));
}
