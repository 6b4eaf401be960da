/**
 * A bank's table as a feed keeps it up to date. `feed.ts` explains why a whole read and a feed fit together.
 */

import { EventEmitter, once } from 'node:events';
import { scheduledTimeOf } from '../../consortium/signing/run.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import type { Base } from '../../data/base/base.js';
import {
  type Claims,
  changeClaims,
  differingKeys,
  type RecordChange,
  rebase,
} from '../../data/base/claims.js';
import { getOrInsert } from '../../data/maps.js';
import type { UnreadableRecord } from '../../data/records/unreadable-record.js';
import { rangeOf } from '../../data/schema/key-range.js';
import { placeholderOf } from '../../data/schema/placeholder.js';
import { encodeRecord, keyDigest } from '../../data/schema/record.js';
import type { Schema } from '../../data/schema/schema.js';
import { errorMessage } from '../../errors/error.js';
import { counted } from '../../report/text/numbers.js';
import { monotonicTime, sleep, startTimer, wallTime } from '../../system/time.js';
import { type BankError, bankError } from '../service/bank-error.js';
import type { Feed, FeedChange, FeedStatus } from './feed.js';

/** The memory that waiting changes may take. With more, they are dropped, and the source is read again. */
const MAX_BUFFERED_BYTES = 2 ** 27;
/** The approximate memory of a waiting change, apart from its record. */
const CHANGE_BYTES = 500;
/** The age that a watermark may have when an epoch is requested, even if the minute has only just begun. */
const REQUEST_SLACK_MS = 10_000;
/** The delay before a failed feed is followed again. It doubles up to {@link LAST_RETRY_MS}. */
const FIRST_RETRY_MS = 1000;
const LAST_RETRY_MS = 60_000;
/** The time after which a whole read is taken to hang. */
const MAX_READ_MS = 3_600_000;
/**
 * The age at which a watermark is reported although no run waits for it, and the time between two looks at
 * it.
 */
const MAX_WATERMARK_AGE_MS = 60_000;
const WATCH_INTERVAL_MS = 10_000;
/**
 * The pause before an early check, as a multiple of the last whole read's duration. A Byzantine bank can
 * cause a new break in every epoch, but can thus keep the source busy for only a tenth of the time.
 */
const PAUSE_PER_READ = 9;

interface TimedChange extends RecordChange {
  readonly at: number;
  readonly unreadable: UnreadableRecord | undefined;
}

/** A bank's table, with the rows for which its claims have placeholders. */
interface OwnTable {
  readonly claims: Claims;
  readonly unreadable?: readonly UnreadableRecord[];
}

/** A whole read of the source that is in progress. */
interface WholeRead {
  readonly controller: AbortController;
  /**
   * The changes that were waiting when it began, and all later ones. It may or may not have seen each of
   * them.
   */
  readonly changes: TimedChange[];
  /** The number of runs that wait for it. */
  waiting: number;
}

/** The settings of a {@link FedTable}, and the parts of the node that it uses. */
export interface FedTableOptions {
  readonly schema: Schema;
  /** The time for which a run waits for its watermark before the feed is reported as late. */
  readonly lateAfterMs: number;
  /** The time from the end of one whole read to the start of the next. */
  readonly checkEveryMs: number;
  readonly maxBufferedBytes?: number;
  /** The manifest's limit on unreadable rows, and the bank's index. By default, no such row is allowed. */
  readonly placeholders?: { readonly limit: number; readonly bank: number };
  /** Reads the whole source as it is now. */
  readWhole(signal: AbortSignal): Promise<OwnTable>;
  /** Tells the operator and the program of a problem. */
  report(error: unknown): void;
}

/**
 * Buffers the changes of a feed, and applies them up to the cut-off of each run. It reads the whole source at
 * first, and then at intervals and after new breaks to check the feed. Such a read runs in the background and
 * outlasts runs, because it may take longer than an epoch.
 */
export class FedTable {
  /** The number of removals so far that were passed over because they belong to other partitions. */
  otherPartitionRemovals = 0;
  /** The table as of the last cut-off, or null until the source has been read. */
  #claims: Claims | null = null;
  /** The unreadable rows of that table, by the hex of their key digests. */
  #unreadable = new Map<string, UnreadableRecord>();
  #pending: TimedChange[] = [];
  #bufferedBytes = 0;
  /** The time up to which all changes have arrived, or null until the feed has begun. */
  #watermark: number | null = null;
  #wholeRead: WholeRead | null = null;
  /**
   * The error of the last whole read, or its finding of a drift. The feed votes again once a check has
   * passed.
   */
  #doubt: { readonly error: unknown } | null = null;
  /** The watermark that a run has waited for too long. */
  #overdue: number | null = null;
  #hasFailed = false;
  #isBypassed = false;
  /** Whether the watermark was found to be too old, and has not caught up since. */
  #isStale = false;
  /** Whether the last run got exactly the records of a whole read for which it had waited. */
  #isVoteFromSource = false;
  /** Whether an early check was requested since the last whole read began. */
  #isCheckRequested = false;
  /** The end of the last whole read on the monotonic clock, and its duration. */
  #lastRead = { endedAt: 0, durationMs: 0 };
  #drifts = 0;
  #cancelCheck = (): void => {};
  /** Emits `change` whenever something may have happened that a read waits for. */
  readonly #events = new EventEmitter();
  readonly #closing = new AbortController();
  readonly #following: Promise<unknown>;

  constructor(
    private readonly feed: Feed,
    private readonly options: FedTableOptions,
  ) {
    const { signal } = this.#closing;
    this.#following = Promise.all([this.#follow(signal), this.#watch(signal)]);
  }

  get status(): FeedStatus {
    return {
      watermark: this.#watermark,
      pending: this.#pending.length,
      drifts: this.#drifts,
      isBypassed: this.#isBypassed,
      problem: this.#problem,
    };
  }

  get #problem(): string | null {
    if (this.#isBypassed) return 'its feed cannot begin yet';
    if (this.#hasFailed) return 'its feed has failed';
    if (this.#overdue !== null) {
      return `its feed is late: it has not reached ${new Date(this.#overdue).toJSON()}`;
    }
    if (this.#isStale) return 'its feed is late: it has no watermark from the last minute';
    return this.#doubt && 'its feed has not passed the last check against its source';
  }

  /**
   * Returns the table for a run, once the watermark allows it. A scheduled run gets the changes up to its
   * time, so all banks make the same cut. A requested run has no such time, and gets all changes that have
   * arrived.
   * @throws the reason of the signal; the error of a whole read that it waited for; `FEED_DRIFTED`
   */
  async read(run: number, base: Base, signal: AbortSignal): Promise<OwnTable & { isCurrent(): boolean }> {
    const scheduled = run > 1 ? scheduledTimeOf(run) : 0;
    const needed = scheduled || this.#watermarkForRequest(run);
    let hasReadSource = false;
    for (;;) {
      await this.#awaitWatermark(needed, signal);
      if (this.#isBypassed) return { ...(await this.options.readWhole(signal)), isCurrent: () => true };
      this.rebase(base);
      if (this.#claims && !this.#doubt) {
        const table = this.#advance(scheduled, hasReadSource);
        if (table) return table;
      }
      const wholeRead = this.#wholeRead ?? this.#startWholeRead();
      wholeRead.waiting++;
      try {
        while (this.#wholeRead === wholeRead) await this.#change(signal);
      } finally {
        wholeRead.waiting--;
      }
      if (this.#doubt) throw this.#doubt.error;
      hasReadSource = true;
    }
  }

  /**
   * Applies the changes up to a scheduled time, or all for 0. If they leave too many unreadable rows, it forgets
   * the table and returns null, so that a whole read reports them.
   */
  #advance(scheduled: number, hasReadSource: boolean): (OwnTable & { isCurrent(): boolean }) | null {
    const { due, later } = splitAt(this.#pending, scheduled || Number.POSITIVE_INFINITY);
    for (const { keyDigest: key, unreadable } of due) {
      if (unreadable) this.#unreadable.set(toHex(key), unreadable);
      else if (this.#unreadable.size > 0) this.#unreadable.delete(toHex(key));
    }
    if (this.#unreadable.size > (this.options.placeholders?.limit ?? 0)) {
      this.#reset();
      return null;
    }

    const claims = changeClaims(this.#claims!, due);
    this.#claims = claims;
    this.#setPending(later);
    this.#isVoteFromSource = hasReadSource && due.length === 0;
    const isCurrent = (): boolean =>
      this.#claims !== null && !this.#doubt && (scheduled > 0 || this.#pending.length === 0);
    return { claims, unreadable: [...this.#unreadable.values()], isCurrent };
  }

  /**
   * Brings the next check forward, because the last vote is in question. The check reads the whole source: a
   * bank may not know a key that it lacks, and a key that was normalised cannot be looked up. No run waits
   * for it.
   */
  requestCheck(): void {
    if (!this.#claims || this.#isVoteFromSource) return;
    this.#isCheckRequested = true;
    if (!this.#wholeRead) this.#scheduleCheck();
  }

  /** Moves the table to another base. If that fails, the source is read again. */
  rebase(base: Base): void {
    const claims = this.#claims;
    try {
      this.#claims = claims && rebase(claims, base);
    } catch {
      this.#reset();
    }
  }

  /** Stops following the feed. It does not wait for a whole read. */
  async close(): Promise<void> {
    this.#closing.abort();
    this.#reset();
    await this.#following;
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const sink = {
      push: this.#push.bind(this),
      reset: this.#reset.bind(this),
      bypass: this.#bypass.bind(this),
    };
    for (let delay = FIRST_RETRY_MS; !signal.aborted; delay = Math.min(2 * delay, LAST_RETRY_MS)) {
      let cause: unknown = new Error('it has ended');
      try {
        await this.feed.follow(sink, signal);
      } catch (error) {
        cause = error;
      }
      if (signal.aborted) return;
      if (!this.#hasFailed) delay = FIRST_RETRY_MS;
      this.#hasFailed = true;
      this.#watermark = null;
      this.#reset();
      const reason = errorMessage(cause);
      this.#report({ code: 'FEED_FAILED' }, `the feed has failed: ${reason}`, { cause });
      await sleep(delay, signal);
    }
  }

  /** Reports a feed that dies or falls behind between runs, while the operator still has time to act. */
  async #watch(signal: AbortSignal): Promise<void> {
    await sleep(MAX_WATERMARK_AGE_MS, signal);
    while (!signal.aborted) {
      const needed = wallTime() - MAX_WATERMARK_AGE_MS;
      const isReported = this.#isStale || this.#hasFailed || this.#isBypassed || this.#overdue !== null;
      this.#isStale = !this.#hasReached(needed);
      if (this.#isStale && !isReported) this.#reportLate(needed);
      await sleep(WATCH_INTERVAL_MS, signal);
    }
  }

  #bypass(): void {
    this.#isBypassed = true;
    this.#watermark = null;
    this.#reset();
  }

  #push(changes: Iterable<FeedChange>, watermark: number): void {
    const { schema, maxBufferedBytes = MAX_BUFFERED_BYTES } = this.options;
    for (const each of changes) {
      const { at, values, isRemoved, unreadable } = each;
      const key = keyDigest(schema, values);
      if (schema.partition && rangeOf(schema, values) !== schema.partition.index) {
        if (isRemoved) this.otherPartitionRemovals++;
        continue;
      }
      const change = { at, keyDigest: key, bytes: this.#bytesOf(each), unreadable };
      this.#pending.push(change);
      this.#wholeRead?.changes.push(change);
      this.#bufferedBytes += memoryOf(change);
      if (this.#bufferedBytes <= maxBufferedBytes) continue;
      this.#reset();
      this.#report(
        { code: 'FEED_OVERFLOW' },
        'too many changes wait for an epoch, so the source is read again. Nothing is lost. If this repeats, run epochs more often',
      );
    }
    // A watermark in the future would let a feed that dies look quiet until then.
    this.#watermark = Math.max(this.#watermark ?? 0, Math.min(watermark, wallTime()));
    this.#hasFailed = false;
    this.#isBypassed = false;
    this.#isStale &&= !this.#hasReached(wallTime() - MAX_WATERMARK_AGE_MS);
    if (this.#overdue !== null && this.#watermark >= this.#overdue) this.#overdue = null;
    this.#events.emit('change');
  }

  #bytesOf({ values, isRemoved, unreadable }: FeedChange): Uint8Array | null {
    const { schema, placeholders } = this.options;
    if (isRemoved) return null;
    return unreadable ? placeholderOf(schema, values, placeholders?.bank ?? 0) : encodeRecord(schema, values);
  }

  /** Forgets the table. The next whole read sees every change that is dropped here. */
  #reset(): void {
    this.#cancelCheck();
    this.#wholeRead?.controller.abort(new DOMException('the records are not needed any more', 'AbortError'));
    this.#wholeRead = null;
    this.#claims = null;
    this.#doubt = null;
    this.#setPending([]);
    this.#events.emit('change');
  }

  #setPending(changes: TimedChange[]): void {
    this.#pending = changes;
    this.#bufferedBytes = (this.#wholeRead?.changes ?? changes).reduce(
      (sum, each) => sum + memoryOf(each),
      0,
    );
  }

  #watermarkForRequest(run: number): number {
    const now = wallTime();
    if (this.feed.requestWatermark) return now;
    return Math.min(run > 1 ? run - (run % 1000) : now, now - REQUEST_SLACK_MS);
  }

  #hasReached(time: number): boolean {
    return this.#watermark !== null && this.#watermark >= time;
  }

  /**
   * Waits until the watermark has reached a time or the feed is bypassed, and reports the feed if that takes
   * too long.
   */
  async #awaitWatermark(time: number, signal: AbortSignal): Promise<void> {
    if (this.#hasReached(time)) return;
    const cancel = startTimer(this.options.lateAfterMs, () => {
      this.#overdue = time;
      this.#reportLate(time);
    });
    try {
      this.feed.requestWatermark?.();
      while (!this.#hasReached(time) && !this.#isBypassed) await this.#change(signal);
    } finally {
      cancel();
    }
  }

  #reportLate(time: number): void {
    const watermark = this.#watermark === null ? null : new Date(this.#watermark).toJSON();
    const needed = new Date(time).toJSON();
    const reason = [
      `the feed is late: it should have the watermark ${needed}, and it has ${watermark ?? 'none'}.`,
      'Check that the source is reachable and sends watermarks, and that its clock agrees with the node’s',
    ].join(' ');
    this.#report({ code: 'FEED_LATE', watermark, needed }, reason);
  }

  #scheduleCheck(): void {
    const { checkEveryMs } = this.options;
    const { endedAt, durationMs } = this.#lastRead;
    const pause = this.#isCheckRequested ? Math.min(checkEveryMs, PAUSE_PER_READ * durationMs) : checkEveryMs;
    this.#cancelCheck();
    this.#cancelCheck = startTimer(Math.max(0, endedAt + pause - monotonicTime()), () =>
      this.#startWholeRead(),
    );
  }

  #startWholeRead(): WholeRead {
    const startedAt = monotonicTime();
    this.#isCheckRequested = false;
    const read: WholeRead = { controller: new AbortController(), changes: [...this.#pending], waiting: 0 };
    const end = (doubt: { readonly error: unknown } | null): void => {
      if (this.#wholeRead !== read) return;
      if (doubt) read.controller.abort();
      this.#wholeRead = null;
      this.#doubt = doubt;
      this.#setPending(this.#pending);
      const endedAt = monotonicTime();
      this.#lastRead = { endedAt, durationMs: endedAt - startedAt };
      this.#scheduleCheck();
      // A run that waits throws the error, and its caller reports it.
      if (doubt && read.waiting === 0) this.options.report(doubt.error);
      this.#events.emit('change');
    };
    const giveUp = (): void =>
      end({
        error: bankError(
          { code: 'FEED_FAILED' },
          [
            'the feed could not be checked against its source in an hour.',
            'Check that the source can be read, and that the feed sends watermarks.',
            'The bank tries again by itself',
          ].join(' '),
        ),
      });
    this.#cancelCheck();
    this.#cancelCheck = startTimer(MAX_READ_MS, giveUp);
    this.#wholeRead = read;
    this.#readAndCheck(read).then(
      () => end(null),
      (error) => end({ error }),
    );
    return read;
  }

  /**
   * Reads the source, and takes it as the table if there is none or if the feed has drifted from it.
   * @throws `FEED_DRIFTED`; the errors of `readWhole`
   */
  async #readAndCheck({ controller: { signal }, changes }: WholeRead): Promise<void> {
    if (this.feed.awaitVisible) await this.feed.awaitVisible(signal);
    const { claims, unreadable = [] } = await this.options.readWhole(signal);
    let source = claims;
    signal.throwIfAborted();
    const readAt = wallTime();
    let keys = 0;
    // The source may be ahead of the feed, so a difference counts only once the feed has caught up with the
    // read.
    for (let hasAsked = false; this.#claims; hasAsked = true) {
      source = rebase(source, this.#claims.base);
      keys = 0;
      for (const _ of differingKeys(
        changeClaims(source, changes),
        changeClaims(this.#claims, this.#pending),
      )) {
        keys++;
      }
      if (keys === 0) return;
      if (hasAsked) break;
      this.feed.requestWatermark?.();
      while (!this.#hasReached(readAt)) await this.#change(signal);
      signal.throwIfAborted();
    }
    this.#claims = source;
    const { schema } = this.options;
    this.#unreadable = new Map(unreadable.map((row) => [toHex(keyDigest(schema, row.values)), row]));
    this.#pending = [...changes];
    if (keys === 0) return;
    this.#drifts++;
    throw bankError(
      { code: 'FEED_DRIFTED', keys },
      [
        `the feed and its source differ in ${counted(keys, 'key')}.`,
        'The bank has taken the source’s records, and offers none until a check passes.',
        'Find out which changes the feed loses',
      ].join(' '),
    );
  }

  #report(detail: BankError, message: string, options?: ErrorOptions): void {
    this.options.report(bankError(detail, message, options));
  }

  async #change(signal: AbortSignal): Promise<void> {
    await once(this.#events, 'change', { signal }).catch(() => {});
    signal.throwIfAborted();
  }
}

const memoryOf = ({ bytes }: TimedChange): number => CHANGE_BYTES + (bytes?.length ?? 0);

/** Splits changes at a cut-off. A later change is dropped if its key has a due change that came after it. */
function splitAt(
  changes: readonly TimedChange[],
  cutOff: number,
): { due: TimedChange[]; later: TimedChange[] } {
  const due: TimedChange[] = [];
  const later = new Map<string, TimedChange[]>();
  const nameOf = (change: TimedChange): string => Buffer.from(change.keyDigest).toString('latin1');
  for (const change of changes) {
    if (change.at <= cutOff) {
      due.push(change);
      if (later.size > 0) later.delete(nameOf(change));
      continue;
    }
    getOrInsert(later, nameOf(change), () => []).push(change);
  }
  return { due, later: [...later.values()].flat() };
}
