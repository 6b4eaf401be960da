/**
 * Decides whether the current epoch can answer a request. It cannot if it may seal records that the bank no
 * longer has, and a begun run cannot be taken back, because its draft may be decided. Requests at several
 * banks must still lead to one epoch, so a recent read is accepted, and an older one is compared with a new
 * read.
 */

import { type Claims, isSameTable } from '../../data/base/claims.js';
import type { StartBarrier } from '../../protocol/bank/barrier/start-barrier.js';
import { inTurns, startTimer, wallTime } from '../../system/time.js';
import type { Node } from '../epochs/node.js';
import type { RunStore } from '../storage/run-store.js';
import type { EpochRecords } from './export-reader.js';
import type { RecordReader } from './record-reader.js';

/** The age up to which a read needs no comparison. On live data, no two reads are equal. */
const RECENT_MS = 60_000;
/**
 * The age above which a read belongs to an interrupted epoch. All banks pass over that one, because a bank
 * whose records alone have changed would otherwise be alone in requesting the next.
 */
const INTERRUPTED_MS = 3_600_000;
/** The time after which a comparison is given up, so that a source that hangs does not hold a request. */
const COMPARISON_MS = 600_000;

/** A read that the epoch may seal. */
interface Offer {
  /** The wall clock time at or after which the read began. */
  readonly readAt: number;
  /** Returns whether the epoch can get no other table from this read. */
  matches(present: Claims): Promise<boolean>;
}

/** The records that a bank has read for its current epoch, in this process or an earlier one. */
export class OfferedRecords {
  /** The epoch's latest read. It resolves with null if it fails or is given up. */
  #reading: Promise<EpochRecords | null> | null = null;
  /** The last comparison, which also answers the requests of the following minute. */
  #comparison: { readonly epoch: number; readonly at: number; readonly isSame: Promise<boolean> } | null =
    null;
  readonly #closing = new AbortController();

  constructor(
    private readonly barrier: StartBarrier,
    private readonly reader: RecordReader,
    private readonly runs: RunStore,
  ) {}

  /** Notes a read for the next run, and returns it. */
  track(read: Promise<EpochRecords | null>): Promise<EpochRecords | null> {
    this.#reading = read.catch(() => null);
    return read;
  }

  /** Forgets the reads of an epoch that is sealed. */
  onSealed(): void {
    this.#reading = null;
  }

  /** Returns whether all that the epoch may seal of this bank is recent, or is still in its source. */
  async areCurrent(node: Node): Promise<boolean> {
    const { epoch } = this.barrier;
    const at = wallTime();
    const old = this.#offers(node).filter(({ readAt }) => at - readAt > RECENT_MS);
    if (old.length === 0) return true;
    if (old.some(({ readAt }) => at - readAt > INTERRUPTED_MS)) return false;

    const last = this.#comparison;
    if (last?.epoch === epoch && Math.abs(at - last.at) <= RECENT_MS) return last.isSame;
    this.#comparison = { epoch, at, isSame: this.#compare(epoch, old) };
    return this.#comparison.isSame;
  }

  /** Gives up all comparisons. */
  close(): void {
    this.#closing.abort();
  }

  #offers(node: Node): Offer[] {
    const { epoch, begun, readAt } = this.barrier;
    const { stored } = node.machine.state;
    const begunRuns = begun ? this.runs.runsOf(epoch).filter((run) => run <= begun.run) : [];
    const offers = begunRuns.map((run): Offer => {
      // Only the last run has the time of its read stored. An earlier run was read after the time that it
      // names.
      const readAt = run === begun?.run ? begun.readAt : run;
      const load = () => (stored?.run === run ? stored.claims : this.runs.load({ epoch, run }, node.bases));
      return { readAt, matches: (present) => isSame(load(), present) };
    });
    // The bank has committed to a run whose records it has lost.
    if (begun && !begunRuns.includes(begun.run)) {
      offers.push({ readAt: begun.readAt, matches: async () => false });
    }

    const reading = this.#reading;
    if (readAt === null || !reading) return offers;
    const matches = async (present: Claims): Promise<boolean> => {
      const read = await reading;
      return !read || isSame(read.claims, present);
    };
    return [...offers, { readAt, matches }];
  }

  /**
   * Reads the records again, and returns whether they are those of each offer. A failure counts as a change.
   */
  async #compare(epoch: number, offers: readonly Offer[]): Promise<boolean> {
    const timeout = new AbortController();
    const signal = AbortSignal.any([timeout.signal, this.#closing.signal]);
    const cancel = startTimer(COMPARISON_MS, () => timeout.abort());
    const aborted = new Promise<false>((resolve) => signal.addEventListener('abort', () => resolve(false)));
    const compareAll = async (): Promise<boolean> => {
      // A source may not be able to serve two reads at once.
      await this.#reading;
      signal.throwIfAborted();
      const present = await this.reader.readPresent(epoch, signal);
      for (const offer of offers) if (!(await offer.matches(present))) return false;
      return true;
    };
    return Promise.race([aborted, compareAll().catch(() => false)]).finally(cancel);
  }
}

const isSame = async (offered: Claims | null, present: Claims): Promise<boolean> =>
  offered !== null && inTurns(isSameTable(offered, present));
