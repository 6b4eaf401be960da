/**
 * One attempt of two banks to compute their next result. Each commits to its rows, reveals its seed once it holds the
 * other's commitment, runs the row exchange and the matcher, and sends the digest of its result. `chain.ts` signs it.
 *
 * Messages are numbered, and each is accepted once. So a loss is repaired by sending the same bytes again, and nothing
 * that the other bank sends can make this one repeat a step or change a key. A crash ends the attempt.
 */

import { equalBytes, joinBytes, utf8 } from '../../../crypto/encoding/bytes.js';
import { decode, encode } from '../../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../../crypto/encoding/error.js';
import { hash } from '../../../crypto/hashes/hash.js';
import type { MatchingRules } from '../../../data/matching-rules/rules.js';
import { isNfc } from '../../../data/schema/normalise.js';
import { canonicalRows, commitRows, type RowCommitment, rowCommitmentCodec } from '../exchange/row-codec.js';
import { type ExchangeStep, maxExchangeMessageBytes, RowExchange } from '../exchange/row-exchange.js';
import { findMentions, type Mention } from '../matcher/mentions.js';
import { bothSides, type Side } from '../rows.js';
import type { BookRow, BothSides, PairInput, SharedRow } from '../types.js';
import { BODY_SIZE, BodyTree, leafContents } from './body.js';
import { concludePeriod, outcomeAt } from './conclusion.js';
import { commonActions, type ListedAction, listActions } from './manual.js';
import { MAX_OPENING_BYTES, mentionsCodec, revealCodec, type SessionMessage } from './messages.js';
import {
  balanceDigest,
  balanceSalt,
  type ComputedPair,
  type PairResult,
  pairResultDigest,
} from './result.js';

/** The most that one bank may offer to one counterparty in a period. */
export interface PairLimits {
  readonly rows: number;
  /** The size of the encoded rows, before compression. */
  readonly bytes: number;
  /**
   * The most rows by which the counterparty's offer may exceed this bank's, at {@link SURPLUS_ROW_BYTES} each. It ties
   * the memory that a Byzantine bank can take to the business that this bank has with it. The default is no limit.
   */
  readonly surplus?: number;
}

/** The bytes that each row of {@link PairLimits.surplus} allows, on average. */
const SURPLUS_ROW_BYTES = 128;

/** The limits of a bank that is given none. Both banks should have the same. */
export const DEFAULT_PAIR_LIMITS: PairLimits = { rows: 2 ** 20, bytes: 2 ** 27 };

/** The reason why an attempt has failed. */
export type SessionFailure =
  | 'PAIR_OWN_ROWS_TOO_LARGE'
  | 'PAIR_OFFER_TOO_LARGE'
  | 'PAIR_SURPLUS_TOO_LARGE'
  | 'PAIR_MALFORMED'
  | 'PAIR_ROWS_CHANGED'
  | 'PAIR_RESULT_DIFFERS';

/** The options of a {@link PairSession}. */
export interface PairSessionOptions {
  readonly rules: MatchingRules;
  /** True under protocol 8, where the other bank's texts must be in Unicode form C. */
  readonly requiresNfc: boolean;
  readonly side: Side;
  readonly attempt: number;
  /** The part of the result that follows from the two announcements. */
  readonly head: Omit<PairResult, 'body' | 'withdrawals' | 'balance'>;
  readonly input: PairInput;
  /** 32 secret bytes that no other attempt has. */
  readonly seed: Uint8Array;
  readonly limits: PairLimits;
  /** Sends a message over a link that may lose, repeat and reorder it. */
  send(message: SessionMessage): void;
}

/** A bank sends at most three messages without waiting for an answer, so no more are kept for their turn. */
const WINDOW = 3;

/** The state while the rows are exchanged. */
interface Exchanging {
  readonly exchange: RowExchange;
  readonly secret: Uint8Array;
  /** The manual matches that both banks have listed. */
  readonly common: readonly ListedAction[];
}

/** One bank's state machine for one attempt. It sends its commitment at once. */
export class PairSession {
  /** This bank's result. It must be durable before the message that the same call has sent may leave. */
  computed: ComputedPair | null = null;
  /** Whether the other bank has the same result. */
  isAgreed = false;
  failure: SessionFailure | null = null;
  /** The number of the other's messages that were accepted. */
  accepted = 0;
  readonly #own: { readonly shared: readonly SharedRow[]; readonly own: readonly BookRow[] };
  readonly #commitment: RowCommitment;
  readonly #manual: readonly ListedAction[];
  /** Both commitments, once the other's is accepted. */
  #commitments: BothSides<RowCommitment> | null = null;
  #exchanging: Exchanging | null = null;
  /** Handles the other's mentions. It is set once this bank has sent its own. */
  #onMentions: ((payload: Uint8Array) => SessionFailure | null) | null = null;
  readonly #sent: SessionMessage[] = [];
  /** The payloads of the other's messages that wait for their turn, by index. */
  readonly #inbox = new Map<number, Uint8Array>();
  #hasProgressed = true;
  #mayResend = true;

  constructor(readonly options: PairSessionOptions) {
    const { rules, input, side, seed } = options;
    this.#own = canonicalRows(rules, input.rows, side);
    this.#commitment = commitRows(rules, this.#own.shared, seed);
    this.#manual = listActions(rules, input.manual);
    // The commitment goes out in any case, so that the other bank learns why the attempt fails.
    this.#sendNext(encode(rowCommitmentCodec, this.#commitment));
    if (this.#exceedsLimits(this.#commitment)) this.failure = 'PAIR_OWN_ROWS_TOO_LARGE';
  }

  /** Handles a message of this attempt. It never throws on what the message holds. */
  receive(message: SessionMessage): void {
    if (message.type === 'request') this.#resend(message.index);
    else this.#enqueue(message.index, message.payload);
    while (!this.isAgreed && !this.failure && this.#inbox.has(this.accepted)) {
      const index = this.accepted++;
      this.#hasProgressed = true;
      this.failure = this.#handle(index, this.#inbox.get(index)!);
      this.#inbox.delete(index);
    }
  }

  /** Asks again for what is missing, if nothing has arrived since the last call. Call it every few Δ. */
  retry(): void {
    const { attempt, send } = this.options;
    if (!this.#hasProgressed) send({ type: 'request', attempt, index: this.accepted });
    this.#hasProgressed = false;
    this.#mayResend = true;
  }

  #exceedsLimits({ count, bytes }: RowCommitment): boolean {
    const { limits } = this.options;
    return count > Math.min(limits.rows, BODY_SIZE) || bytes > limits.bytes;
  }

  #exceedsSurplus(theirs: RowCommitment): boolean {
    const { surplus = Number.POSITIVE_INFINITY } = this.options.limits;
    const { count, bytes } = this.#commitment;
    return theirs.count > count + surplus || theirs.bytes > bytes + SURPLUS_ROW_BYTES * surplus;
  }

  #enqueue(index: number, payload: Uint8Array): void {
    if (index < this.accepted || index >= this.accepted + WINDOW) return;
    // Large messages follow this bank's seed, and so the accepted commitment that bounds them.
    const limit =
      index >= 2 && this.#commitments ? maxExchangeMessageBytes(this.#commitments) : MAX_OPENING_BYTES;
    if (payload.length <= limit) this.#inbox.set(index, payload);
  }

  #handle(index: number, payload: Uint8Array): SessionFailure | null {
    if (index === 0) return this.#onCommitment(payload);
    if (index === 1) return this.#onReveal(payload);
    if (this.#exchanging) return this.#onExchange(this.#exchanging.exchange.receive(payload));
    if (!this.computed) return this.#onMentions!(payload);
    this.isAgreed = equalBytes(payload, pairResultDigest(this.computed.result));
    return this.isAgreed ? null : 'PAIR_RESULT_DIFFERS';
  }

  #onCommitment(payload: Uint8Array): SessionFailure | null {
    const { side, seed } = this.options;
    const theirs = unlessRefused(() => decode(rowCommitmentCodec, payload));
    if (!theirs) return 'PAIR_MALFORMED';
    if (this.#exceedsLimits(theirs)) return 'PAIR_OFFER_TOO_LARGE';
    if (this.#exceedsSurplus(theirs)) return 'PAIR_SURPLUS_TOO_LARGE';
    this.#commitments = bothSides(side, this.#commitment, theirs);
    this.#sendNext(encode(revealCodec, { seed, manual: this.#manual.map(({ digest }) => digest) }));
    return null;
  }

  #onReveal(payload: Uint8Array): SessionFailure | null {
    const reveal = unlessRefused(() => decode(revealCodec, payload));
    if (!reveal) return 'PAIR_MALFORMED';
    const { rules, side, seed } = this.options;
    const seeds = bothSides(side, seed, reveal.seed);
    const exchange = new RowExchange({
      rules,
      side,
      rows: this.#own.shared,
      commitments: this.#commitments!,
      seeds,
    });
    const secret = hash('pair-secret', seeds.first, seeds.second);
    this.#exchanging = { exchange, secret, common: commonActions(this.#manual, reveal.manual) };
    return this.#onExchange(exchange.start());
  }

  #onExchange(step: ExchangeStep): SessionFailure | null {
    if (step.type === 'failed') return step.reason === 'wrong-rows' ? 'PAIR_ROWS_CHANGED' : 'PAIR_MALFORMED';
    if (this.options.requiresNfc && step.type === 'done' && !step.rows.every((row) => row.every(isNfc)))
      return 'PAIR_MALFORMED';
    if (step.send) this.#sendNext(step.send);
    if (step.type === 'waiting') return null;
    const exchanged = this.#exchanging!;
    this.#exchanging = null;
    const { rules, side } = this.options;
    const { shared, own } = this.#own;
    const rows = bothSides(side, shared, step.rows);
    const ours = findMentions(rules, rows, side, (index) => own[index]!.values);
    const conclude = (theirs: readonly Mention[]): null => {
      this.computed = this.#conclude(rows, bothSides(side, ours, theirs), exchanged);
      this.#sendNext(pairResultDigest(this.computed.result));
      return null;
    };
    if (rules.referenceIn === null) return conclude([]);
    this.#sendNext(encode(mentionsCodec(shared.length, step.rows.length), ours));
    this.#onMentions = (payload) => {
      const theirs = unlessRefused(() => decode(mentionsCodec(step.rows.length, shared.length), payload));
      return theirs ? conclude(theirs) : 'PAIR_MALFORMED';
    };
    return null;
  }

  /** Runs the matcher, and builds the result. The mentions are bound by the matches that follow from them. */
  #conclude(
    rows: BothSides<readonly SharedRow[]>,
    mentions: BothSides<readonly Mention[]>,
    { secret, common }: Exchanging,
  ): ComputedPair {
    const { rules, side, head, input } = this.options;
    const { first, second } = this.#commitments!;
    const actions = common.map(({ action }) => action);
    const conclusion = concludePeriod(rules, rows, mentions, input, actions);
    const manual = joinBytes(
      common.flatMap(({ action, digest }) => (conclusion.manual.includes(action) ? [digest] : [])),
    );
    const bodyKey = hash('pair-body', secret, first.root, second.root, manual);
    const body = new BodyTree(bodyKey, leafContents(rules, conclusion)).root;
    const outcome = outcomeAt(side, head, { ...input, rows: this.#own.own }, conclusion);
    const names = input.withdrawn.map(({ period, leaf, byHand }) => [period, leaf, byHand]);
    const result: PairResult = {
      ...head,
      body,
      withdrawals: hash('pair-withdrawals', bodyKey, utf8(JSON.stringify(names))),
      balance: balanceDigest(balanceSalt(bodyKey), outcome.agreed),
    };
    return { result, outcome, bodyKey };
  }

  /** Answers a request, at most once between two calls of `retry`, because the answer can be far larger. */
  #resend(index: number): void {
    if (!this.#mayResend || index >= this.#sent.length) return;
    this.#mayResend = false;
    for (const message of this.#sent.slice(index)) this.options.send(message);
  }

  #sendNext(payload: Uint8Array): void {
    const { attempt, send } = this.options;
    this.#sent.push({ type: 'numbered', attempt, index: this.#sent.length, payload });
    send(this.#sent.at(-1)!);
  }
}
