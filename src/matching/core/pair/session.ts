/**
 * The pair protocol: one bank's part in matching its rows with one counterparty in one period.
 *
 * Each bank sends a signed commitment to its rows, reveals its seed once it holds the other's commitment, runs the row
 * exchange and the matcher, and signs the result. `docs/reference/matching.md` has the rules.
 *
 * A bank's messages are numbered, and are a function of its input and of the other's earlier messages. Each is accepted
 * once and made durable first. So a crash is repaired by replaying the records, a loss by sending the same bytes again,
 * and nothing that the other bank sends can make this one repeat a step or change a key.
 */

import { equalBytes, joinBytes, uint64 } from '../../../crypto/encoding/bytes.js';
import { type Codec, decode, encode } from '../../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../../crypto/encoding/error.js';
import { hash, keyedHash } from '../../../crypto/hashes/hash.js';
import { matchingRules } from '../../../data/schema/matching/compile.js';
import type { MatchingRules } from '../../../data/schema/matching/rules.js';
import { commitRows, type RowCommitment } from '../exchange/row-codec.js';
import { type ExchangeStep, maxExchangeMessageBytes, RowExchange } from '../exchange/row-exchange.js';
import { matchRows } from '../matcher/match-rows.js';
import { canonicalRows, type Side, sideOf } from '../rows.js';
import { isStatementSigned, type Signer, signStatement } from '../signing.js';
import type { BookRow, BothSides, PairInput, PairOutcome, SharedRow } from '../types.js';
import { BODY_SIZE, BodyTree, leafContents } from './body.js';
import { commonActions, type ListedAction, listActions } from './manual.js';
import {
  MAX_OPENING_BYTES,
  offerStatement,
  type PairMessage,
  type PairRecord,
  pairMessageCodec,
  pairRecordCodec,
  revealCodec,
  signedOfferCodec,
} from './messages.js';
import { type CoSignedResult, type PairResult, pairResultDigest, resultStatement } from './result.js';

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

/** The limits of a session that is given none. Both banks should have the same. */
export const DEFAULT_PAIR_LIMITS: PairLimits = { rows: 2 ** 20, bytes: 2 ** 27 };

/** A result that this bank has signed, with all that stands behind it. */
export interface SignedPair {
  readonly result: PairResult;
  readonly outcome: PairOutcome;
  /** The key of the salts in `result.body`. Receipts need it. */
  readonly bodyKey: Uint8Array;
}

/** A result that both banks have signed, with all that stands behind it. */
export interface CoSignedPair extends SignedPair, CoSignedResult {}

/** The options of a {@link PairSession}. */
export interface PairSessionOptions extends Signer {
  /** The index of the other bank. */
  readonly counterparty: number;
  readonly period: number;
  /** The period of the pair's last confirmed result, or null if there is none. The rows must reflect that result. */
  readonly previous: number | null;
  readonly limits?: PairLimits;
}

/** The effects of one step. The host makes `persist` durable, all or nothing, before it sends anything. */
export interface PairStep {
  /** Records to append, for {@link PairSession.restore}. */
  readonly persist: Uint8Array[];
  /**
   * Messages for the counterparty, over an authenticated and confidential link that may lose, repeat and reorder
   * them. They do not name their period, so the host must.
   */
  readonly send: Uint8Array[];
}

/** The reasons why a session cannot complete, each as a clause for the operator. */
const FAILURES = {
  PAIR_OWN_ROWS_TOO_LARGE: 'this bank’s rows for the pair exceed the limit',
  PAIR_OFFER_TOO_LARGE: 'the counterparty offers more rows than the limit allows',
  PAIR_SURPLUS_TOO_LARGE: 'the counterparty’s offer exceeds this bank’s by more than the limit allows',
  PAIR_MALFORMED: 'the counterparty sent a malformed message',
  PAIR_SIGNATURE_INVALID: 'the counterparty sent an invalid signature',
  PAIR_ROWS_CHANGED: 'the counterparty’s rows are not those to which it committed',
  PAIR_RESULT_DIFFERS: 'the counterparty did not sign the same result',
  PAIR_COUNTERPARTY_BEHIND: 'the counterparty does not know of the pair’s last confirmed result',
  PAIR_BEHIND_COUNTERPARTY: 'the counterparty names a confirmed result that this bank’s records lack',
  PAIR_RECORDS_DIFFER: 'this bank’s records no longer give the result that it has signed',
} as const;

/** The reason why a session cannot complete. The pair's rows stay open. */
export interface PairFailure {
  readonly code: keyof typeof FAILURES;
  readonly message: string;
}

/** The verdict on a message: the reason to give up, or null. */
type Fault = PairFailure['code'] | null;

/** A bank sends at most three messages without waiting for an answer, so no more are kept for their turn. */
const WINDOW = 3;

/** This bank's input, in the form in which it has offered it. */
interface Own {
  readonly commitment: RowCommitment;
  readonly seed: Uint8Array;
  readonly shared: readonly SharedRow[];
  readonly booked: readonly BookRow[];
  readonly manual: readonly ListedAction[];
}

/** The state while the rows are exchanged. */
interface Exchanging {
  readonly exchange: RowExchange;
  readonly secret: Uint8Array;
  /** The manual actions that both banks have listed. */
  readonly agreed: readonly ListedAction[];
}

/** One bank's state machine for one pair and period. Read `coSigned` and `failure` after each step. */
export class PairSession {
  readonly #rules: MatchingRules;
  readonly #side: Side;
  readonly #name: string;
  readonly #records: Codec<PairRecord>;

  #own: Own | null = null;
  /** Both commitments, once the other's offer is accepted. */
  #commitments: BothSides<RowCommitment> | null = null;
  #exchanging: Exchanging | null = null;
  #signed: { readonly pair: SignedPair; readonly signature: Uint8Array } | null = null;
  /** The digest of the result that this bank signed before a crash. */
  #signedBefore: Uint8Array | null = null;
  #coSigned: CoSignedPair | null = null;
  #failure: PairFailure | null = null;

  /** This bank's numbered messages. */
  readonly #outbox: Uint8Array[] = [];
  /** The payloads of the other's messages that wait for their turn, by index. */
  readonly #inbox = new Map<number, Uint8Array>();
  /** The index of the other's next message. */
  #next = 0;
  #hasProgressed = true;
  #mayResend = true;
  #step: PairStep = { persist: [], send: [] };

  constructor(readonly options: PairSessionOptions) {
    const { manifest, index, counterparty } = options;
    this.#rules = matchingRules(manifest.schema);
    this.#name = manifest.banks[counterparty]!.id;
    this.#side = sideOf(manifest.banks[index]!.id, this.#name);
    this.#records = pairRecordCodec(this.#rules, this.#name);
  }

  /** Whether `start` or `restore` has been called. */
  get hasStarted(): boolean {
    return this.#own !== null;
  }

  /** The result, once this bank has signed it. */
  get signed(): SignedPair | null {
    return this.#signed?.pair ?? null;
  }

  /** The result, once both banks have signed it. */
  get coSigned(): CoSignedPair | null {
    return this.#coSigned;
  }

  /** The reason why the session cannot complete, if any. */
  get failure(): PairFailure | null {
    return this.#failure;
  }

  /**
   * Offers this bank's open rows. The records include the input, so the host need not store it. A session that has
   * started ignores the call.
   */
  start(input: PairInput): PairStep {
    if (this.hasStarted) return this.#flush();
    this.#offer(input);
    this.#advance();
    return this.#flush();
  }

  /**
   * Resumes after a crash, instead of `start`, from all records of this session in order.
   * @throws `EncodingError` for a damaged record
   */
  restore(records: readonly Uint8Array[]): PairStep {
    const decoded = records.map((record) => decode(this.#records, record));
    this.#signedBefore = decoded.find((record) => record.type === 'signed')?.digest ?? null;
    for (const record of decoded) {
      if (record.type === 'offered') this.#offer(record);
      if (record.type === 'received' && this.#isWaiting) this.#accept(record.payload);
    }
    // The replay has repeated effects that were carried out before the crash.
    this.#flush();
    if (this.#isWaiting) this.#send({ type: 'request', index: this.#next });
    // A counterparty that had not begun has not been sent the offer, and would ask for it only after two retries.
    if (this.#isWaiting && this.#next === 0) this.#step.send.push(...this.#outbox);
    return this.#flush();
  }

  /** Handles a message from the counterparty, also before `start`. It never throws on what the message holds. */
  receive(bytes: Uint8Array): PairStep {
    const message = unlessRefused(() => decode(pairMessageCodec, bytes));
    if (message?.type === 'request') this.#resend(message.index);
    else if (message) this.#enqueue(message.index, message.payload);
    this.#advance();
    return this.#flush();
  }

  /**
   * Asks again for what is missing, if nothing has arrived since the last call. Call it every few Δ until the cut-off,
   * also after the session has ended, because a session answers only one such request between two calls.
   */
  retry(): PairStep {
    if (this.#isWaiting && !this.#hasProgressed) this.#send({ type: 'request', index: this.#next });
    this.#hasProgressed = false;
    this.#mayResend = true;
    return this.#flush();
  }

  get #isWaiting(): boolean {
    return this.hasStarted && !this.#coSigned && !this.#failure;
  }

  #offer(input: PairInput): void {
    const { manifest, secrets, period, previous, counterparty } = this.options;
    const record = this.#persist({ type: 'offered', rows: input.rows, manual: input.manual });
    // The seed depends on the whole input, so it never salts other rows, even if the bank has lost its records.
    const seed = secrets.use('vault', (vault) =>
      keyedHash('pair-seed', vault, manifest.consortiumId, uint64(period), uint64(counterparty), record),
    );
    const { shared, own: booked } = canonicalRows(this.#rules, input.rows, this.#side);
    const offer = { commitment: commitRows(this.#rules, shared, seed), previous };
    const manual = listActions(this.#rules, input.manual);
    this.#own = { commitment: offer.commitment, seed, shared, booked, manual };
    this.#hasProgressed = true;
    if (this.#exceedsLimits(offer.commitment)) {
      this.#fail('PAIR_OWN_ROWS_TOO_LARGE');
      return;
    }
    const signature = signStatement(this.options, offerStatement(period, counterparty, offer));
    this.#sendNext(encode(signedOfferCodec, { offer, signature }));
  }

  #exceedsLimits({ count, bytes }: RowCommitment): boolean {
    // The other bank may already count a signed result, so lower limits after a restart must not undo it.
    if (this.#signedBefore) return false;
    const { limits = DEFAULT_PAIR_LIMITS } = this.options;
    return count > Math.min(limits.rows, BODY_SIZE) || bytes > limits.bytes;
  }

  #exceedsSurplus(theirs: RowCommitment): boolean {
    const surplus = this.options.limits?.surplus;
    if (surplus === undefined || this.#signedBefore) return false;
    const { count, bytes } = this.#own!.commitment;
    return theirs.count > count + surplus || theirs.bytes > bytes + SURPLUS_ROW_BYTES * surplus;
  }

  #enqueue(index: number, payload: Uint8Array): void {
    if (this.#coSigned || this.#failure || index < this.#next || index >= this.#next + WINDOW) return;
    // Large messages follow this bank's seed, and so the accepted offer that bounds them.
    const limit =
      index >= 2 && this.#commitments ? maxExchangeMessageBytes(this.#commitments) : MAX_OPENING_BYTES;
    if (payload.length <= limit) this.#inbox.set(index, payload);
  }

  /** Accepts the messages whose turn has come. */
  #advance(): void {
    while (this.#isWaiting) {
      const payload = this.#inbox.get(this.#next);
      if (!payload) return;
      this.#inbox.delete(this.#next);
      this.#persist({ type: 'received', payload });
      this.#accept(payload);
    }
  }

  #accept(payload: Uint8Array): void {
    const index = this.#next++;
    this.#hasProgressed = true;
    const fault = this.#handle(index, payload);
    if (fault) this.#fail(fault);
  }

  #handle(index: number, payload: Uint8Array): Fault {
    if (index === 0) return this.#onOffer(payload);
    if (index === 1) return this.#onReveal(payload);
    if (this.#exchanging) return this.#onExchange(this.#exchanging.exchange.receive(payload));
    return this.#onSignature(payload);
  }

  #onOffer(payload: Uint8Array): Fault {
    const { period, previous, index, counterparty } = this.options;
    const signed = unlessRefused(() => decode(signedOfferCodec, payload));
    if (!signed) return 'PAIR_MALFORMED';
    const { offer, signature } = signed;
    if (!isStatementSigned(this.options, counterparty, offerStatement(period, index, offer), signature))
      return 'PAIR_SIGNATURE_INVALID';
    // The bank that is behind still has rows open that are matched, and they could match a second time.
    if ((offer.previous ?? -1) < (previous ?? -1)) return 'PAIR_COUNTERPARTY_BEHIND';
    if (offer.previous !== previous) return 'PAIR_BEHIND_COUNTERPARTY';
    if (this.#exceedsLimits(offer.commitment)) return 'PAIR_OFFER_TOO_LARGE';
    if (this.#exceedsSurplus(offer.commitment)) return 'PAIR_SURPLUS_TOO_LARGE';
    const { commitment, seed, manual } = this.#own!;
    this.#commitments = this.#bothSides(commitment, offer.commitment);
    this.#sendNext(encode(revealCodec, { seed, manual: manual.map(({ digest }) => digest) }));
    return null;
  }

  #onReveal(payload: Uint8Array): Fault {
    const reveal = unlessRefused(() => decode(revealCodec, payload));
    if (!reveal) return 'PAIR_MALFORMED';
    const { manifest, period } = this.options;
    const { seed, shared, manual } = this.#own!;
    const seeds = this.#bothSides(seed, reveal.seed);
    const commitments = this.#commitments!;
    const exchange = new RowExchange({
      rules: this.#rules,
      side: this.#side,
      rows: shared,
      commitments,
      seeds,
    });
    const secret = hash('pair-secret', manifest.consortiumId, uint64(period), seeds.first, seeds.second);
    this.#exchanging = { exchange, secret, agreed: commonActions(manual, reveal.manual) };
    return this.#onExchange(exchange.start());
  }

  #onExchange(step: ExchangeStep): Fault {
    if (step.type === 'failed') return step.reason === 'wrong-rows' ? 'PAIR_ROWS_CHANGED' : 'PAIR_MALFORMED';
    if (step.send) this.#sendNext(step.send);
    if (step.type === 'waiting') return null;
    const pair = this.#conclude(step.rows, this.#exchanging!);
    this.#exchanging = null;
    const digest = pairResultDigest(pair.result);
    // A replay gives another result only if the software has changed. A second signature would convict this bank.
    if (this.#signedBefore && !equalBytes(this.#signedBefore, digest)) return 'PAIR_RECORDS_DIFFER';
    this.#persist({ type: 'signed', digest });
    this.#signed = { pair, signature: signStatement(this.options, resultStatement(pair.result)) };
    this.#sendNext(this.#signed.signature);
    return null;
  }

  /** Runs the matcher, and builds the result. */
  #conclude(theirs: readonly SharedRow[], { secret, agreed }: Exchanging): SignedPair {
    const { period, previous, index, counterparty } = this.options;
    const { shared, booked } = this.#own!;
    const rules = this.#rules;
    const rows = this.#bothSides(shared, theirs);
    const actions = agreed.map(({ action }) => action);
    const { takesEffect, ...matches } = matchRows(rules, rows, actions);
    const effective = agreed.filter(
      ({ action }) => action.type === 'reversal' || takesEffect.includes(action),
    );
    const outcome: PairOutcome = {
      period,
      counterparty: this.#name,
      side: this.#side,
      rows,
      ownRows: booked,
      matches,
      manual: effective.map(({ action }) => action),
    };
    const { first, second } = this.#commitments!;
    const manual = joinBytes(effective.map(({ digest }) => digest));
    const bodyKey = hash('pair-body', secret, first.root, second.root, manual);
    const result: PairResult = {
      period,
      ...this.#bothSides(index, counterparty),
      previous,
      body: new BodyTree(bodyKey, leafContents(rules, outcome)).root,
    };
    return { result, outcome, bodyKey };
  }

  #onSignature(theirs: Uint8Array): Fault {
    const { pair, signature } = this.#signed!;
    if (!isStatementSigned(this.options, this.options.counterparty, resultStatement(pair.result), theirs))
      return 'PAIR_RESULT_DIFFERS';
    this.#coSigned = { ...pair, signatures: this.#bothSides(signature, theirs) };
    this.#inbox.clear();
    return null;
  }

  /** Answers a request, at most once between two calls of `retry`, because the answer can be far larger. */
  #resend(index: number): void {
    if (!this.#mayResend || index >= this.#outbox.length) return;
    this.#mayResend = false;
    this.#step.send.push(...this.#outbox.slice(index));
  }

  #fail(code: PairFailure['code']): void {
    this.#failure = { code, message: FAILURES[code] };
    this.#exchanging = null;
    this.#inbox.clear();
  }

  #bothSides<T>(ours: T, theirs: T): BothSides<T> {
    return this.#side === 'first' ? { first: ours, second: theirs } : { first: theirs, second: ours };
  }

  #sendNext(payload: Uint8Array): void {
    this.#outbox.push(this.#send({ type: 'numbered', index: this.#outbox.length, payload }));
  }

  #send(message: PairMessage): Uint8Array {
    const bytes = encode(pairMessageCodec, message);
    this.#step.send.push(bytes);
    return bytes;
  }

  #persist(record: PairRecord): Uint8Array {
    const bytes = encode(this.#records, record);
    this.#step.persist.push(bytes);
    return bytes;
  }

  #flush(): PairStep {
    const step = this.#step;
    this.#step = { persist: [], send: [] };
    return step;
  }
}
