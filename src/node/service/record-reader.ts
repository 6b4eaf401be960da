/** Reads a bank's records in the background: from the program's function, or from the source in `node.json`. */

import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { Base } from '../../data/base/base.js';
import { type Claims, claimsOf } from '../../data/base/claims.js';
import { Dataset, expectPlain } from '../../data/records/dataset.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { expectProvable } from '../../protocol/statistics/rows.js';
import { usageError } from '../../system/errors.js';
import { bankError } from './bank-error.js';
import type { NodeConfig } from './config.js';
import { readRecords, type WholeRecords } from './data-source.js';

/**
 * The argument of the `records` function of {@link openBank}.
 *
 * @category Running a bank
 * @stable
 */
export interface RecordsRequest {
  /** The epoch that the records are for or, in bilateral matching, the period. */
  readonly epoch: number;
  /**
   * The time that names the run, which is the same at all banks: the scheduled time or, for a requested epoch,
   * the start of the minute of the request. It is the current time if there is no run, as when OPRF outputs are
   * requested ahead of an epoch. For a period it is this bank's scheduled time, or else the current time.
   */
  readonly run: Date;
  /** Aborts when the records are no longer needed: the run is superseded, the epoch is sealed, or the bank closes. */
  readonly signal: AbortSignal;
}

/** Rows, or a dataset that was built from them. */
type Records<R> = Iterable<R> | AsyncIterable<R> | Dataset;

/** A program's function that returns a bank's records, with the schema that the program expects, if it gave one. */
export interface RecordsFunction {
  readonly read: (request: RecordsRequest) => Records<object> | PromiseLike<Records<object>>;
  readonly schema: Schema | undefined;
}

/**
 * Checks that a program's schema, if it gave one, is the manifest's.
 * @throws `SCHEMA_MISMATCH`
 */
export function expectSchema(schema: Schema | undefined, manifest: Manifest, epoch: number): void {
  if (!schema || equalBytes(schema.digest, manifest.schema.digest)) return;
  const { name, version } = manifest.schema;
  throw bankError(
    { code: 'SCHEMA_MISMATCH', epoch },
    `the program's schema differs from the one that the banks signed for epoch ${epoch}, "${name}" version ${version}`,
  );
}

/** Returns the time of a run without the milliseconds that number its retries. Runs 0 and 1 name no time. */
const timeOf = (run: number): Date => new Date(run > 1 ? run - (run % 1000) : Date.now());

/** A bank's records for an epoch, with the diagnostics from reading them. */
export interface EpochRecords extends WholeRecords {
  /** The bank's table, as plain claims against the epoch's base. */
  readonly claims: Claims;
  /** The number of records in the whole table. */
  readonly size: number;
}

/** The parts of the service that a reader uses. */
interface ReaderDependencies {
  readonly config: NodeConfig;
  readonly records?: RecordsFunction | undefined;
  report(error: unknown): void;
}

/** Runs one read at a time under one manifest. A new read aborts the previous one. */
export class RecordReader {
  #controller: AbortController | null = null;
  /** The end of the last read of `data.source`. Such reads cannot be aborted, and share one cache. */
  #exportRead: Promise<void> = Promise.resolve();

  constructor(
    private readonly manifest: Manifest,
    private readonly dependencies: ReaderDependencies,
  ) {}

  /**
   * Reads the records for a run. Resolves with null as soon as the read is aborted, even if it never ends.
   * @throws `RECORDS_FAILED`, `SCHEMA_MISMATCH`, or the errors of `readRecords`
   */
  async read(epoch: number, run: number, base?: Base): Promise<EpochRecords | null> {
    this.abort('a later read replaces it');
    const controller = new AbortController();
    const { signal } = controller;
    const { records } = this.dependencies;
    this.#controller = controller;
    const aborted = new Promise<null>((resolve) => signal.addEventListener('abort', () => resolve(null)));
    const reading = records
      ? this.#call(records, { epoch, run: timeOf(run), signal })
      : this.#readExport(epoch, run, signal);
    try {
      const read = await Promise.race([aborted, reading]);
      if (!read) return null;
      const claims = (base && claimsOf(base, read.dataset))!;
      return { ...read, claims, size: read.dataset.size };
    } finally {
      if (this.#controller === controller) this.#controller = null;
    }
  }

  /**
   * Reads the records ahead of an epoch. Resolves with null if that fails. A failure of the program's function is
   * reported, whereas an export need not exist yet.
   */
  readAhead(epoch: number, run: number, base?: Base): Promise<EpochRecords | null> {
    return this.read(epoch, run, base).catch((error) => {
      if (this.dependencies.records) this.dependencies.report(error);
      return null;
    });
  }

  /** Moves the table that is kept between reads to the base of the next epoch. Call it right after a seal. */
  rebase(_base: Base): void {}

  /** Aborts the running read, if there is one. */
  abort(reason: string): void {
    this.#controller?.abort(new DOMException(`the records are not needed: ${reason}`, 'AbortError'));
    this.#controller = null;
  }

  /** Aborts the running read, and waits until no export is being read. It does not wait for the program. */
  async close(): Promise<void> {
    this.abort('the bank closes');
    await this.#exportRead;
  }

  #readExport(epoch: number, due: number, signal: AbortSignal): Promise<WholeRecords | null> {
    const { config } = this.dependencies;
    const options = { ...config, scratch: { folder: config.directory }, due };
    const reading = this.#exportRead.then(() =>
      signal.aborted ? null : readRecords(options, this.manifest, epoch),
    );
    // The promise that is kept must not hold the dataset.
    this.#exportRead = Promise.allSettled([reading]).then(() => {});
    return reading;
  }

  #call(records: RecordsFunction, request: RecordsRequest): Promise<WholeRecords> {
    return callRecords(records, request, this.manifest, async (rows) => {
      const dataset = await this.#datasetOf(rows, request.signal);
      expectProvable(this.manifest, dataset);
      return { dataset, notices: [], skipped: 0, isCurrent: () => true, expiresAt: null };
    });
  }

  async #datasetOf(records: Records<object>, signal: AbortSignal): Promise<Dataset> {
    const { schema } = this.manifest;
    return records instanceof Dataset ? expectPlain(records) : Dataset.fromAsync(schema, records, { signal });
  }
}

/**
 * Calls a program's function, and passes its rows to `load`.
 * @throws `SCHEMA_MISMATCH`; `RECORDS_FAILED` if either of the two fails
 */
export async function callRecords<T>(
  { read, schema }: RecordsFunction,
  request: RecordsRequest,
  manifest: Manifest,
  load: (records: Records<object>) => Promise<T>,
): Promise<T> {
  const { epoch } = request;
  expectSchema(schema, manifest, epoch);
  try {
    const records = await read(request);
    const isIterable =
      typeof records === 'object' &&
      records !== null &&
      (Symbol.iterator in records || Symbol.asyncIterator in records);
    if (records instanceof Dataset) {
      if (!equalBytes(records.schema.digest, manifest.schema.digest))
        usageError('the dataset has another schema than the manifest');
    } else if (!isIterable)
      usageError('records must return an array, an iterable, an async iterable or a Dataset');
    return await load(records);
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    const occasion = manifest.hasTable ? 'epoch' : 'period';
    throw bankError({ code: 'RECORDS_FAILED', epoch }, `no records for ${occasion} ${epoch}: ${reason}`, {
      cause,
    });
  }
}
