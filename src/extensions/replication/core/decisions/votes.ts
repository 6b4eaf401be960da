/** The votes of a decision: their encoding, signing, verification and storage. */

import { MAX_BANKS } from '../../../../consortium/manifest/manifest.js';
import { equalBytes, joinBytes } from '../../../../crypto/encoding/bytes.js';
import {
  type Codec,
  type Decoded,
  decode,
  encode,
  fixed,
  list,
  oneOf,
  struct,
  text,
  u8,
  u16,
  u32,
} from '../../../../crypto/encoding/encoding.js';
import {
  type DecisionCommittee,
  type DecisionTerms,
  type DecisionVoter,
  MAX_ROUNDS,
  termsDigest,
  throwDecisionError,
} from './terms.js';

/** The choices that a bank can vote for. */
export const DECISION_CHOICES = ['approve', 'reject', 'abstain'] as const;

/**
 * A bank's choice in a decision.
 * @category Decisions
 * @experimental
 */
export type DecisionChoice = 'approve' | 'reject' | 'abstain';

/**
 * A signed vote.
 * @category Decisions
 * @experimental
 */
export interface DecisionVote {
  /** The index of the voting bank. */
  readonly bank: number;
  /** The attempt to decide in which the vote was cast, from 1. Each attempt has several rounds. */
  readonly attempt: number;
  /** The round within the attempt, from 1. */
  readonly round: number;
  /** The choice. An honest bank signs the same one in all rounds of an attempt. */
  readonly choice: DecisionChoice;
  /**
   * The bank's reason, up to 256 bytes. It is visible to every bank and to anyone who gets the certificate.
   */
  readonly reason: string;
  /** The 64-byte signature over the consortium, the terms and all other fields. */
  readonly signature: Uint8Array;
}

/** A proof of equivocation: one bank signed two different choices in the same attempt. */
export interface ChangedVote {
  /** One vote. */
  readonly first: DecisionVote;
  /** A vote that contradicts the first. */
  readonly second: DecisionVote;
}

/** The only kind of message and of log entry. Every vote in it is signed, so any bank may relay it. */
export type DecisionMessage = Decoded<typeof messageCodec>;

export const MAX_REASON = 256;

type Unsigned = Omit<DecisionVote, 'signature'>;
const signedFields = {
  bank: u16,
  attempt: u32,
  round: u8,
  choice: oneOf(DECISION_CHOICES, 'choice'),
  reason: text(MAX_REASON, 'reason'),
};
const unsignedCodec = struct<Unsigned>(signedFields);
const voteCodec = struct<DecisionVote>({ ...signedFields, signature: fixed(64, 'signature') });
export const decisionVotesCodec: Codec<readonly DecisionVote[]> = list(
  voteCodec,
  MAX_BANKS + MAX_ROUNDS,
  'votes',
);
export const changesCodec = list(
  struct<ChangedVote>({ first: voteCodec, second: voteCodec }),
  MAX_BANKS,
  'proofs',
);
export const messageCodec = struct({
  /** The digest of the terms. */
  decision: fixed(32, 'decision'),
  votes: decisionVotesCodec,
  /** A lock or a certificate, depending on the votes' round. May be empty. */
  quorum: decisionVotesCodec,
  proofs: changesCodec,
});

const throwUnproven = (reason: string): never => throwDecisionError('DECISION_NOT_PROVEN', reason);

/**
 * Encodes, signs and verifies the votes of one decision, for banks and auditors alike. The checks throw
 * `DECISION_NOT_PROVEN`.
 */
export class DecisionContext {
  readonly digest: Uint8Array;

  constructor(
    readonly committee: DecisionCommittee,
    readonly terms: DecisionTerms,
  ) {
    this.digest = termsDigest(committee, terms);
  }

  sign(
    voter: DecisionVoter,
    { attempt, round, choice }: Omit<Unsigned, 'bank' | 'reason'>,
    reason: string,
  ): DecisionVote {
    const vote = { bank: voter.bank, attempt, round, choice, reason };
    return { ...vote, signature: voter.sign(this.#statement(vote)) };
  }

  encode(parts: Partial<DecisionMessage>): Uint8Array {
    return encode(messageCodec, { decision: this.digest, votes: [], quorum: [], proofs: [], ...parts });
  }

  /** Returns whether a message or a log entry starts with this decision's digest. */
  isOwn(bytes: Uint8Array): boolean {
    return equalBytes(bytes.subarray(0, this.digest.length), this.digest);
  }

  /** Decodes a message of this decision without verifying its signatures. */
  decode(bytes: Uint8Array): DecisionMessage {
    const message = decode(messageCodec, bytes);
    if (!equalBytes(message.decision, this.digest)) {
      throwUnproven('the message belongs to another decision or other terms');
    }
    return message;
  }

  checkVote(vote: DecisionVote): void {
    if (vote.attempt < 1 || vote.round < 1 || vote.round > this.terms.rounds) {
      throwUnproven('there is no such round');
    }
    if (!this.committee.verify(vote.bank, this.#statement(vote), vote.signature)) {
      throwUnproven(`the signature of bank ${vote.bank} is invalid`);
    }
  }

  /** Checks that enough banks, in ascending order, signed the same outcome in this round of one attempt. */
  checkQuorum(votes: readonly DecisionVote[], round: number): void {
    if (votes.length < this.terms.threshold) throwUnproven(`${votes.length} votes are too few`);
    const { attempt, choice } = votes[0]!;
    if (choice === 'abstain') throwUnproven('abstentions decide nothing');
    for (const [i, vote] of votes.entries()) {
      if (i > 0 && vote.bank <= votes[i - 1]!.bank) throwUnproven('voters are repeated or out of order');
      if (vote.round !== round) throwUnproven(`a vote is not from round ${round}`);
      if (vote.attempt !== attempt || vote.choice !== choice) {
        throwUnproven('the votes differ in attempt or choice');
      }
    }
    for (const vote of votes) this.checkVote(vote);
  }

  checkChange({ first, second }: ChangedVote): void {
    if (first.bank !== second.bank) throwUnproven('the votes are from different banks');
    if (first.attempt !== second.attempt) throwUnproven('the votes are from different attempts');
    if (first.choice === second.choice) throwUnproven('the votes agree');
    this.checkVote(first);
    this.checkVote(second);
  }

  #statement(vote: Unsigned): Uint8Array {
    return joinBytes([this.digest, encode(unsignedCodec, vote)]);
  }
}

/**
 * Stores verified votes. For each bank it keeps the votes of only two attempts, the one that this bank is in
 * and the latest of that bank, so it never holds more than 2 · n · rounds votes.
 */
export class VoteStore {
  /** One proof for each bank that equivocated. Such a bank is not counted in any attempt. */
  readonly proofs = new Map<number, ChangedVote>();
  readonly #banks: Map<number, DecisionVote[]>[];
  #attempt = 0;

  constructor(size: number) {
    this.#banks = Array.from({ length: size }, () => new Map());
  }

  enter(attempt: number): void {
    this.#attempt = attempt;
    for (const kept of this.#banks) this.#prune(kept);
  }

  /** Returns whether the vote adds nothing, so that its signature need not be verified. */
  isStale({ bank, attempt, round, choice }: DecisionVote): boolean {
    const kept = this.#banks[bank];
    if (!kept) return false;
    if (this.proofs.has(bank) || !this.#keeps(kept, attempt)) return true;
    return kept.get(attempt)?.some((vote) => vote.round === round && vote.choice === choice) ?? false;
  }

  /**
   * Stores a verified vote that is not stale. If it contradicts an earlier vote, returns the proof instead.
   */
  add(vote: DecisionVote): ChangedVote | null {
    const kept = this.#banks[vote.bank]!;
    const before = kept.get(vote.attempt) ?? [];
    if (before[0] && before[0].choice !== vote.choice) return { first: before[0], second: vote };
    kept.set(vote.attempt, [...before, vote]);
    this.#prune(kept);
    return null;
  }

  /**
   * Returns one vote of the current attempt for each bank that is not proven faulty, sorted by bank. The
   * votes are from `round`, or from any round if it is omitted.
   */
  counted(round?: number): DecisionVote[] {
    const votes: DecisionVote[] = [];
    for (const [bank, kept] of this.#banks.entries()) {
      const vote = kept.get(this.#attempt)?.find((each) => round === undefined || each.round === round);
      if (vote && !this.proofs.has(bank)) votes.push(vote);
    }
    return votes;
  }

  /** Returns the latest attempt that this many banks have reached. */
  reachedBy(banks: number): number {
    return this.#banks.map((kept) => Math.max(0, ...kept.keys())).sort((a, b) => b - a)[banks - 1]!;
  }

  #keeps(kept: ReadonlyMap<number, unknown>, attempt: number): boolean {
    return attempt === this.#attempt || attempt >= Math.max(...kept.keys());
  }

  #prune(kept: Map<number, unknown>): void {
    for (const attempt of kept.keys()) if (!this.#keeps(kept, attempt)) kept.delete(attempt);
  }
}
