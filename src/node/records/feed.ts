/**
 * Feeds: streams of the changes to a bank's table, with which an epoch need not read the whole table.
 *
 * A feed has no snapshot of its own. Once it captures changes, the bank reads its whole source, and then
 * applies every change of the feed in order. A change states a whole record, so it does no harm if the read
 * already saw it. Watermarks are those of stream processing (Akidau et al., "The Dataflow Model", 2015): they
 * tell a quiet feed from a dead one.
 */

import type { UnreadableRecord } from '../../data/records/unreadable-record.js';
import type { Value } from '../../data/schema/value.js';

/** One change that a feed delivers. */
export interface FeedChange {
  /** The time at which the source committed the change, in Unix milliseconds. */
  readonly at: number;
  /** The whole record, in schema order. Of a removed or unreadable one, only the key fields are read. */
  readonly values: readonly Value[];
  readonly isRemoved: boolean;
  /** Set if the row that is new, or replaces the one with its key, has an invalid value. */
  readonly unreadable?: UnreadableRecord;
}

/** The receiver of a feed. */
export interface FeedSink {
  /**
   * Takes changes in the order of their commits. Changes to keys of other partitions are passed over.
   * @param watermark a time in Unix milliseconds up to which all changes have now been delivered. The first
   * call, which may have no changes, also says that the feed has begun: no later commit will be missed.
   * @throws `VALUE_INVALID` or `ENCODING_TOO_LARGE`, after which the feed has to fail
   */
  push(changes: Iterable<FeedChange>, watermark: number): void;
  /** Says that the source changed in a way that the feed cannot state, so that it must be read again. */
  reset(): void;
  /**
   * Says that the source is sound, but the feed cannot begin yet. Until the next `push`, each run reads the
   * source.
   */
  bypass(): void;
}

/** A source of changes. */
export interface Feed {
  /**
   * Delivers changes to the sink until the signal aborts, and then resolves. It rejects if it fails or may
   * have missed a change. The bank then reports the error, sits out, and later calls it again and reads its
   * source again.
   */
  follow(sink: FeedSink, signal: AbortSignal): Promise<void>;
  /**
   * Asks for a watermark of at least the current time. A requested epoch waits for it, and so includes
   * everything that was committed before the request.
   */
  requestWatermark?(): void;
  /**
   * Resolves once a read of the source would see every change that was delivered, and every change that
   * `reset` stood for. A feed needs this only if it can be ahead of its source.
   */
  awaitVisible?(signal: AbortSignal): Promise<void>;
}

/** The state of a feed, for the operator. */
export interface FeedStatus {
  /**
   * The time up to which all changes have arrived, in Unix milliseconds, or null until the feed has begun.
   */
  readonly watermark: number | null;
  /** The number of changes that wait for an epoch. */
  readonly pending: number;
  /** The number of whole reads that have found the feed to differ from its source. */
  readonly drifts: number;
  /** Whether the bank votes from whole reads, because the feed cannot begin yet. */
  readonly isBypassed: boolean;
  /** The reason why the feed may not vote now, or null. */
  readonly problem: string | null;
}
