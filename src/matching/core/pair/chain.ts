/**
 * One bank's end of a pair's chain of co-signed results. The construction is our own, and resembles two-phase commit.
 * docs/reference/matching.md has the rules, and `test/model/pair-chain` checks these three:
 *
 * 1. A bank stores its result before it tells the other that it has one, and signs only if the other has told it so.
 * 2. A bank that has signed announces no further attempt, and repeats its signature. So it signs one result for each
 *    parent, and a counterparty that withholds its own signature gains no second result.
 * 3. A bank that gives up an attempt keeps its result until both have announced a later one. Until then the other may
 *    have signed it, and could go on with no other.
 *
 * A bank signs nothing that only its counterparty asserts. A result holds each bank's day apart, and its parent is
 * either this bank's last result or one that this bank has signed.
 */

import type { Manifest } from '../../../consortium/manifest/manifest.js';
import type { Suite } from '../../../consortium/signing/suite.js';
import { equalBytes, equalOrAbsent, toHex, utf8 } from '../../../crypto/encoding/bytes.js';
import { encode } from '../../../crypto/encoding/encoding.js';
import { keyedHash } from '../../../crypto/hashes/hash.js';
import type { BankSecrets } from '../../../crypto/keys/keys.js';
import type { Book } from '../book/book.js';
import type { PairBook } from '../book/pair-book.js';
import type { BookStore } from '../book/store.js';
import { bothSides, otherSide } from '../rows.js';
import {
  type Announcement,
  announcementCodec,
  MAX_OPENING_BYTES,
  type PairMessage,
  type SessionMessage,
} from './messages.js';
import {
  type ComputedPair,
  type CoSignedPair,
  type CoSignedResult,
  isCoSigned,
  pairResultDigest,
} from './result.js';
import { DEFAULT_PAIR_LIMITS, type PairLimits, PairSession } from './session.js';

/** The most days between the two readings of a period. It allows for holidays, and for a bank that was down. */
const MAX_DAYS_APART = 14;

/** The reasons why a pair has no result for a reading, each as a clause for the operator. Its rows stay open. */
export const PAIR_PROBLEMS = {
  PAIR_NO_ANSWER: 'the counterparty is down, or has not read its export since the last period',
  PAIR_STALLED: 'the counterparty did not finish the period in time',
  PAIR_SIGNATURE_AWAITED: 'this bank has signed a result, and the counterparty has not',
  PAIR_MANIFEST_DIFFERS: 'the counterparty runs another manifest',
  PAIR_COUNTERPARTY_BEHIND:
    'the counterparty lacks the pair’s last result, so both banks must approve a restart',
  PAIR_BEHIND_COUNTERPARTY:
    'the counterparty names a result that this bank lacks, so both must approve a restart',
  PAIR_RESTART_NEEDED: 'one of the banks can go on only after a restart, which both must approve',
  PAIR_RESULT_UNPROVEN: 'the counterparty would restart from a result whose signatures do not verify here',
  PAIR_DAYS_APART: 'the readings are more than 14 days apart, so check both clocks and read again',
  PAIR_WITHDRAWAL_DISPUTED:
    'a withdrawal is in time by one bank’s days and too late by the other’s, so both must read again on a later day',
  PAIR_OWN_ROWS_TOO_LARGE: 'this bank’s rows for the pair exceed the limit',
  PAIR_OFFER_TOO_LARGE: 'the counterparty offers more rows than the limit allows',
  PAIR_SURPLUS_TOO_LARGE: 'the counterparty’s offer exceeds this bank’s by more than the limit allows',
  PAIR_MALFORMED: 'the counterparty sent a malformed message',
  PAIR_ROWS_CHANGED: 'the counterparty’s rows are not those to which it committed',
  PAIR_RESULT_DIFFERS: 'the counterparty did not compute the same result',
} as const;

export type PairProblem = keyof typeof PAIR_PROBLEMS;

/** The options of a bank's chains. */
export interface ChainOptions {
  /** The manifest in force, whose schema has the rules of `book`. Chains outlive it, because they go by names. */
  readonly manifest: Manifest;
  /** Earlier manifests, to verify a result that this bank has lost, and that the counterparty shows for a restart. */
  readonly earlierManifests?: readonly Manifest[];
  readonly suite: Pick<Suite, 'identity'>;
  readonly secrets: BankSecrets;
  /** The bank's book, whose store holds the chains too. */
  readonly book: Book;
  /** Random bytes that differ at each start, so that a bank with a restored store repeats no seed. */
  readonly incarnation: Uint8Array;
  readonly limits?: PairLimits | undefined;
  /** The time without progress after which a pair counts as overdue. It is at least 60Δ, which is the default. */
  readonly patienceMs?: number | undefined;
}

/** The state of one pair. */
export interface PairStatus {
  readonly counterparty: string;
  /** The period of the last co-signed result, or 0. */
  readonly period: number;
  /** Whether the latest reading still has no result, and the pair is neither overdue nor out of attempts. */
  readonly isBusy: boolean;
  /** The reason why the latest reading has no result, or null if it has one. */
  readonly problem: PairProblem | null;
  /** Whether the counterparty waits for this bank's next reading. */
  readonly isInvited: boolean;
}

/** A result that the other bank may sign. It has all that finishing takes, so it outlives a change of keys. */
interface Prepared {
  readonly digest: Uint8Array;
  readonly signature: Uint8Array;
  readonly theirKey: Uint8Array;
  /** Whether the signature may have left this bank. */
  readonly isSigned: boolean;
  /** The approval that the result uses up, if it is a restart. */
  readonly approval: string | null;
}

interface ChainState {
  readonly last: CoSignedResult | null;
  /** The last attempt that this bank has announced. */
  readonly attempt: number;
  readonly prepared: Prepared | null;
}

/** The length of a tick, in Δ. */
export const TICK = 10;
const MIN_PATIENCE_TICKS = 6;
/** The ticks after which a bank gives up an attempt in which it has not signed. */
const DEADLINE_TICKS = 60;
/** The most attempts for one reading. They bound the work that a counterparty can cause, and survive its crashes. */
const MAX_ATTEMPTS = 3;

/** Returns the state of each chain, by the counterparty's name. */
export const chainsIn = (store: BookStore) => store.table<ChainState>('chains');
/** The prepared results, and the co-signed ones that the host has not reported, by digest. */
const detailsIn = (store: BookStore) => store.table<ComputedPair>('details', 'resident');
const unreportedIn = (store: BookStore) => store.table<CoSignedResult>('unreported');

/** Returns the co-signed results that have not been passed to {@link markReported}, in the order of each chain. */
export function unreportedResults({ store }: Book): CoSignedPair[] {
  const nameOf = ({ outcome }: CoSignedPair) => outcome.counterparty;
  return [...unreportedIn(store).values()]
    .map((each) => ({ ...detailsIn(store).get(toHex(pairResultDigest(each.result)))!, ...each }))
    .sort((a, b) =>
      nameOf(a) === nameOf(b) ? a.result.period - b.result.period : nameOf(a) < nameOf(b) ? -1 : 1,
    );
}

/** Forgets the details of results whose files the host has durably written. */
export function markReported({ store }: Book, results: readonly CoSignedResult[]): void {
  store.transaction(() => {
    for (const { result } of results)
      for (const table of [unreportedIn(store), detailsIn(store)])
        table.delete(toHex(pairResultDigest(result)));
  });
}

/** One chain. What a call has written to the store must be durable before what it has sent leaves the bank. */
export class PairChain {
  readonly #pair: PairBook;
  readonly #patience: number;
  #state: ChainState;
  /** The latest reading, until a result reflects it. */
  #reading: { readonly day: number; attempts: number } | null = null;
  /** The reading whose rows the latest attempt has offered. */
  #offered: object | null = null;
  #ours: Announcement | null = null;
  #theirs: Announcement | null = null;
  #session: PairSession | null = null;
  /** A first message that has overtaken its announcement. */
  #early: SessionMessage | null = null;
  #problem: PairProblem | null = null;
  #idleTicks = 0;
  #sessionTicks = 0;
  #mayRepeat = false;

  constructor(
    private readonly options: ChainOptions,
    readonly counterparty: string,
    private readonly effects: { send(message: PairMessage): void; onCoSigned(pair: CoSignedPair): void },
  ) {
    const { book, manifest, patienceMs = 0 } = options;
    this.#pair = book.pairWith(counterparty);
    this.#patience = Math.max(MIN_PATIENCE_TICKS, patienceMs / (TICK * manifest.parameters.delta));
    this.#state = chainsIn(book.store).get(counterparty) ?? { last: null, attempt: 0, prepared: null };
  }

  /** Whether the chain waits for the counterparty, and so needs ticks. */
  get isWaiting(): boolean {
    return this.#ours !== null || this.#hasSigned;
  }

  get isBusy(): boolean {
    return this.#reading !== null && this.isWaiting && this.#idleTicks < this.#patience;
  }

  get status(): PairStatus {
    const waiting = this.#hasSigned
      ? 'PAIR_SIGNATURE_AWAITED'
      : this.#session
        ? 'PAIR_STALLED'
        : 'PAIR_NO_ANSWER';
    return {
      counterparty: this.counterparty,
      period: this.#state.last?.result.period ?? 0,
      isBusy: this.isBusy,
      problem: this.#reading || this.#hasSigned ? (this.#problem ?? waiting) : null,
      isInvited:
        (this.#theirs?.attempt ?? 0) > this.#state.attempt && (!this.#reading || this.#isReadingTooOld),
    };
  }

  /** Whether this bank's reading can have no result, and the counterparty has read on a later day. */
  get #isReadingTooOld(): boolean {
    const { day, attempts } = this.#reading!;
    return (attempts >= MAX_ATTEMPTS || this.#problem === 'PAIR_DAYS_APART') && day < this.#theirs!.day;
  }

  get #hasSigned(): boolean {
    return this.#state.prepared?.isSigned === true;
  }

  /** Asks for a period with the book as it is now, and gives up an attempt in which this bank has not signed. */
  onReading(day: number): void {
    this.#reading = { day, attempts: 0 };
    this.#problem = null;
    this.#idleTicks = 0;
    this.#announce();
  }

  /** Forgets the reading, unless an attempt is under way. */
  expire(): void {
    if (this.#session) return;
    this.#reading = null;
    this.#ours = null;
  }

  /** Repeats this bank's announcement and signature, if the counterparty has not answered them. */
  repeat(): void {
    if (this.#ours && !this.#session?.accepted)
      this.effects.send({ type: 'announce', announcement: this.#ours });
    if (this.#hasSigned)
      this.effects.send({ type: 'signature', signature: this.#state.prepared!.signature, asks: true });
  }

  onTick(): void {
    this.#mayRepeat = true;
    const isOverdue = ++this.#idleTicks > this.#patience;
    if (!isOverdue || this.#idleTicks % MIN_PATIENCE_TICKS === 0) this.repeat();
    this.#session?.retry();
    if (this.#session && ++this.#sessionTicks >= DEADLINE_TICKS) this.#fail('PAIR_STALLED');
  }

  receive(message: PairMessage): void {
    if (message.type === 'announce') this.#onAnnouncement(message.announcement);
    else if (message.type === 'signature') this.#onSignature(message.signature, message.asks);
    else if (message.attempt === this.#session?.options.attempt) this.#advance(this.#session, message);
    else if (message.type === 'numbered' && message.payload.length <= MAX_OPENING_BYTES)
      this.#early = message;
  }

  #save(changes: Partial<ChainState>): void {
    this.#state = { ...this.#state, ...changes };
    chainsIn(this.options.book.store).set(this.counterparty, this.#state);
  }

  /** Ends the current attempt, and announces the next one if a reading still has one left. */
  #announce(): void {
    const { manifest, book } = this.options;
    const { last, attempt, prepared } = this.#state;
    const reading = this.#reading;
    this.#session = null;
    this.#ours = null;
    if (!reading || reading.attempts >= MAX_ATTEMPTS) return;
    const { approval, isComplete, isNeeded } = this.#pair.restart;
    const mayRestart = isComplete && !(this.#hasSigned && approval === prepared!.approval);
    const mustRestart = isNeeded || this.#hasSigned;
    if (isNeeded || book.isOutdated) this.#problem = 'PAIR_RESTART_NEEDED';
    if ((mustRestart && !mayRestart) || book.isOutdated) return;
    this.#save({ attempt: Math.max(attempt + 1, this.#theirs?.attempt ?? 0) });
    this.#ours = {
      attempt: this.#state.attempt,
      consortiumId: manifest.consortiumId,
      last: last && linkTo(last),
      day: reading.day,
      restart: mustRestart ? 'only' : mayRestart ? 'approved' : 'no',
      shown: mayRestart ? last : null,
      withdrawals: this.#pair.withdrawals(),
    };
    this.effects.send({ type: 'announce', announcement: this.#ours });
    this.#begin();
  }

  #onAnnouncement(theirs: Announcement): void {
    if (this.#mayRepeat) this.repeat();
    this.#mayRepeat = false;
    if (theirs.attempt < (this.#theirs?.attempt ?? 0)) return;
    this.#theirs = theirs;
    if (!this.#ours) return;
    // Only an announcement that can lead to an attempt is followed, so that the attempts bound all work.
    const obstacle = this.#obstacleBetween(this.#ours, theirs);
    if (obstacle && !this.#session) this.#problem = obstacle;
    else if (theirs.attempt > this.#ours.attempt) this.#announce();
    else this.#begin();
  }

  /** Begins an attempt that both banks have announced. */
  #begin(): void {
    const ours = this.#ours!;
    const theirs = this.#theirs;
    if (this.#session || theirs?.attempt !== ours.attempt) return;
    const obstacle = this.#obstacleBetween(ours, theirs);
    if (obstacle) {
      this.#problem = obstacle;
      return;
    }
    const { manifest, secrets, book, incarnation, limits = DEFAULT_PAIR_LIMITS } = this.options;
    const { side } = this.#pair;
    const { first, second } = bothSides(side, ours, theirs);
    const isRestart = isRestartOf(ours, theirs);
    const shown = isRestart ? laterOf(first.shown, second.shown) : null;
    const last = shown ? linkTo(shown) : ours.last;
    const days = { first: first.day, second: second.day };
    const withdrawals = { first: first.withdrawals, second: second.withdrawals };
    const input = this.#pair.offer({ withdrawals, days, isRestart });
    this.#dropPrepared();
    if (this.#reading!.attempts++ === 0) this.#problem = null;
    if (input.isDisputed) {
      this.#fail('PAIR_WITHDRAWAL_DISPUTED');
      return;
    }
    this.#offered = this.#reading;
    this.#idleTicks = 0;
    this.#sessionTicks = 0;
    this.#session = new PairSession({
      rules: book.rules,
      requiresNfc: manifest.requiresNfc,
      side,
      attempt: ours.attempt,
      head: {
        ...bothSides(side, book.bank, this.counterparty),
        consortiumId: manifest.consortiumId,
        period: (last?.period ?? 0) + 1,
        parent: last?.digest ?? null,
        days,
        isRestart,
      },
      input,
      seed: secrets.use('vault', (vault) =>
        keyedHash('pair-seed', vault, incarnation, utf8(this.counterparty), encode(announcementCodec, ours)),
      ),
      limits,
      send: this.effects.send,
    });
    this.#advance(this.#session, this.#early?.attempt === ours.attempt ? this.#early : null);
  }

  /** Returns the reason why two announcements allow no attempt, or null. */
  #obstacleBetween(ours: Announcement, theirs: Announcement): PairProblem | null {
    if (!equalBytes(ours.consortiumId, theirs.consortiumId)) return 'PAIR_MANIFEST_DIFFERS';
    if (Math.abs(ours.day - theirs.day) > MAX_DAYS_APART) return 'PAIR_DAYS_APART';
    if (isRestartOf(ours, theirs)) {
      const { first, second } = bothSides(this.#pair.side, ours.shown, theirs.shown);
      const parent = laterOf(first, second);
      return parent === null || this.#isGenuine(parent) ? null : 'PAIR_RESULT_UNPROVEN';
    }
    if (ours.restart === 'only' || theirs.restart === 'only') return 'PAIR_RESTART_NEEDED';
    // The bank that is behind still has rows open that are matched, and they could match a second time.
    const ahead = (ours.last?.period ?? 0) - (theirs.last?.period ?? 0);
    if (ahead === 0 && equalOrAbsent(ours.last?.digest ?? null, theirs.last?.digest ?? null)) return null;
    return ahead > 0 ? 'PAIR_COUNTERPARTY_BEHIND' : 'PAIR_BEHIND_COUNTERPARTY';
  }

  /** Returns whether a result is this bank's last, or another of this pair that both banks have signed. */
  #isGenuine(shown: CoSignedResult): boolean {
    const { manifest, earlierManifests = [], suite, book } = this.options;
    const { last } = this.#state;
    const { side } = this.#pair;
    const { result } = shown;
    if (last && equalBytes(pairResultDigest(result), pairResultDigest(last.result))) return true;
    if (result[side] !== book.bank || result[otherSide(side)] !== this.counterparty) return false;
    return [manifest, ...earlierManifests].some((each) => isCoSigned({ manifest: each, suite }, shown));
  }

  #dropPrepared(): void {
    const { prepared } = this.#state;
    if (!prepared) return;
    // The signature is out, so only a restart may take the place of its result.
    if (prepared.isSigned) this.#pair.updateRestart({ isNeeded: true });
    detailsIn(this.options.book.store).delete(toHex(prepared.digest));
    this.#save({ prepared: null });
  }

  #advance(session: PairSession, message: SessionMessage | null): void {
    const { accepted } = session;
    if (message) session.receive(message);
    if (session.accepted > accepted) this.#idleTicks = 0;
    if (session.computed && !this.#state.prepared) this.#prepare(session.computed);
    if (session.failure) this.#fail(session.failure);
    if (!session.isAgreed) return;
    const prepared = { ...this.#state.prepared!, isSigned: true };
    this.#save({ prepared });
    this.#session = null;
    this.#ours = null;
    this.#problem = null;
    this.effects.send({ type: 'signature', signature: prepared.signature, asks: false });
  }

  #prepare(pair: ComputedPair): void {
    const { manifest, suite, secrets, book } = this.options;
    const digest = pairResultDigest(pair.result);
    detailsIn(book.store).set(toHex(digest), pair);
    this.#save({
      prepared: {
        digest,
        signature: secrets.sign(digest, suite.identity),
        theirKey: manifest.banks[manifest.indexOf(this.counterparty)]!.identity,
        isSigned: false,
        approval: pair.result.isRestart ? this.#pair.restart.approval : null,
      },
    });
  }

  #fail(problem: PairProblem): void {
    this.#problem = problem;
    this.#announce();
  }

  #onSignature(theirs: Uint8Array, asks: boolean): void {
    const { suite, book } = this.options;
    const { last, prepared } = this.#state;
    const { side } = this.#pair;
    if (last && equalBytes(theirs, last.signatures[otherSide(side)])) {
      if (asks) this.effects.send({ type: 'signature', signature: last.signatures[side], asks: false });
      return;
    }
    if (!prepared || !suite.identity.verify(prepared.theirKey, prepared.digest, theirs)) return;
    const pair = detailsIn(book.store).get(toHex(prepared.digest))!;
    const coSigned = { result: pair.result, signatures: bothSides(side, prepared.signature, theirs) };
    if (asks || !prepared.isSigned)
      this.effects.send({ type: 'signature', signature: prepared.signature, asks: false });
    this.#save({ last: coSigned, prepared: null });
    // After a change of fields the rows of the result mean nothing to the book, and a restart follows.
    if (book.isOutdated || (this.#pair.restart.isNeeded && !pair.result.isRestart)) {
      detailsIn(book.store).delete(toHex(prepared.digest));
    } else {
      book.enter(this.counterparty).apply(pair.outcome);
      unreportedIn(book.store).set(toHex(prepared.digest), coSigned);
      this.effects.onCoSigned({ ...pair, ...coSigned });
    }
    if (this.#offered === this.#reading) this.#reading = null;
    this.#problem = null;
    this.#idleTicks = 0;
    this.#announce();
  }
}

const isRestartOf = (ours: Announcement, theirs: Announcement): boolean =>
  ours.restart !== 'no' && theirs.restart !== 'no';

const linkTo = ({ result }: CoSignedResult) => ({ period: result.period, digest: pairResultDigest(result) });

/** Returns the result that a restart follows. Within a period, a restart has voided an ordinary result. */
function laterOf(first: CoSignedResult | null, second: CoSignedResult | null): CoSignedResult | null {
  if (!first || !second) return first ?? second;
  const lead =
    first.result.period - second.result.period ||
    Number(first.result.isRestart) - Number(second.result.isRestart);
  return lead >= 0 ? first : second;
}
