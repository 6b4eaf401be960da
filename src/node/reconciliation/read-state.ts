/**
 * Remembers that a bank could not read its records, until it can. The other banks seal the epoch without it,
 * and nothing would read again before the next one. So the node checks its source meanwhile, and is ready as
 * soon as the operator has corrected it.
 */

import { isConcordatError } from '../../errors/error.js';
import { monotonicTime, wallTime } from '../../system/time.js';
import { isExportNewer } from '../records/data-source.js';
import { describeReadFailure } from '../records/read-failure.js';
import type { RecordReader } from '../records/record-reader.js';
import type { NodeConfig } from '../service/config.js';
import type { JobContext } from '../service/job.js';
import { errorFields } from '../service/logger.js';

const TOPIC = 'records unreadable';
/** The interval at which the node looks whether the export has been written. */
const POLL_MS = 2000;
/**
 * The first and the longest pause before the source is read although no file has changed. It may be a
 * database, or its dialect may have been corrected. The pause doubles.
 */
const FIRST_PAUSE_MS = 60_000;
const LAST_PAUSE_MS = 3_600_000;

/** A failed read, in words that quote no cell. */
export interface FailedRead {
  /** The epoch for which the bank read. */
  readonly epoch: number;
  /** The code of the error. It is unknown if an earlier process has read. */
  readonly code?: string;
  /** A short clause. */
  readonly fact: string;
  /** The fact, and what the operator should do. */
  readonly reason: string;
  readonly mayBeLate?: true;
}

/** The outcome of a node's last read. It outlives the node's sessions. */
export class ReadState {
  #failure: FailedRead | null = null;
  /** The wall clock time after which a change of the export is news. */
  #readAt = 0;
  #pollAt = 0;
  #retry = { at: 0, pauseMs: FIRST_PAUSE_MS };
  #isChecking = false;

  constructor(private readonly context: JobContext) {}

  /** The failure of the last read, or null. */
  get failure(): FailedRead | null {
    return this.#failure;
  }

  /** Takes over the failure that an earlier process has noted in the last result. It is checked at once. */
  resume(epoch: number, reason: string): void {
    this.#failure = { epoch, fact: reason.split('. ', 1)[0]!, reason };
  }

  onSuccess(): void {
    this.#failure = null;
    this.context.monitor.end(TOPIC);
  }

  /** Notes and logs that the read for an epoch has failed. */
  onFailure(epoch: number, error: unknown): void {
    this.#failure = this.#describe(epoch, error);
    this.#readAt = wallTime();
    this.#retry = { at: monotonicTime() + FIRST_PAUSE_MS, pauseMs: FIRST_PAUSE_MS };
    this.context.log.alert('error', TOPIC, { ...this.#failure });
  }

  /** Reads the source in the background if the last read has failed, and another one may succeed by now. */
  checkIfDue(reader: RecordReader, data: NonNullable<NodeConfig['data']>, epoch: number): void {
    const failure = this.#failure;
    const now = monotonicTime();
    if (!failure || this.#isChecking || now < this.#pollAt) return;
    this.#pollAt = now + POLL_MS;
    if (now < this.#retry.at && !isExportNewer(data, epoch, this.#readAt)) return;

    const pauseMs = Math.min(2 * this.#retry.pauseMs, LAST_PAUSE_MS);
    this.#retry = { at: now + pauseMs, pauseMs };
    this.#readAt = wallTime();
    this.#isChecking = true;
    void this.#check(reader, epoch, failure).finally(() => {
      this.#isChecking = false;
    });
  }

  /** Checks the source. A read for an epoch that has ended meanwhile counts instead. */
  async #check(reader: RecordReader, epoch: number, failure: FailedRead): Promise<void> {
    const { log } = this.context;
    try {
      await reader.check(epoch);
      if (this.#failure !== failure) return;
      log.write('info', 'records readable');
      this.onSuccess();
    } catch (error) {
      if (this.#failure !== failure || reader.isClosed) return;
      // A partition reads only what is older than the present minute.
      if (isConcordatError(error, 'EXPORT_NOT_AT_CUT')) {
        this.#retry = { at: monotonicTime() + FIRST_PAUSE_MS, pauseMs: FIRST_PAUSE_MS };
        return;
      }
      this.#failure = this.#describe(failure.epoch, error);
      if (failure.code && this.#failure.reason === failure.reason) return;
      log.alert('error', TOPIC, { ...this.#failure });
    }
  }

  #describe(epoch: number, error: unknown): FailedRead {
    const { setup, cut } = this.context;
    const { code } = errorFields(error);
    return { epoch, code, ...describeReadFailure(error, setup.records !== undefined, cut) };
  }
}
