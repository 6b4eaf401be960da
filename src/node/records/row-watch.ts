/**
 * Compares each read of an export with the previous one, refuses a collapse, and reports a new notice.
 * Agreement cannot find a collapse, if the exports of most banks fail in the same way.
 */

import { isDeepStrictEqual } from 'node:util';
import { MAX_CODE_BYTES, MAX_CODES } from '../../consortium/manifest/owner-terms.js';
import { bool, list, struct, text, u53 } from '../../crypto/encoding/encoding.js';
import type { BaseSummary } from '../../data/base/base.js';
import { unlessRefused } from '../../errors/error.js';
import type { StateFile } from '../../host/storage/state-file.js';
import { counted, grouped } from '../../report/text/numbers.js';
import { type Notice, noticeText, topicOf, withoutCell } from '../../sources/notice.js';
import { facility } from '../../system/platform.js';
import { wallTime } from '../../system/time.js';
import { epochNotes, ResultIndex } from '../results/index.js';
import { bankError } from '../service/bank-error.js';
import { errorFields, type NodeLog } from '../service/logger.js';

/**
 * The notices that only repeat what the operator has configured. One that quotes a day is new in every epoch.
 */
const SELECTIONS: readonly Notice['kind'][] = ['excluded-rows', 'other-partition'];

/**
 * A read that had lost more than half of the rows of the previous one, with its time in Unix milliseconds.
 */
export interface Collapse {
  readonly rows: number;
  readonly previous: number;
  readonly at: number;
}

/** The stored form of a {@link Collapse}. */
export const collapseCodec = struct({ rows: u53, previous: u53, at: u53 });

/**
 * Returns the `minRows` that applies, given the configured one. A test's Byzantine bank has 0, because an
 * attacker would not refuse its own records.
 */
export const minRowsInForce = facility((configured: number | undefined) => configured);

/** Returns the fewest rows that are no collapse. A table may halve, as a tiny one often does. */
const fewestRowsAfter = (previous: number): number => Math.ceil(previous / 2);

/** The size of a read, and that of the sealed table. */
export interface RowCount {
  /** The rows that the node would offer, apart from those that other members own. */
  readonly own: number;
  /** The rows that belong to other partitions. */
  readonly others: number;
  readonly sealed: BaseSummary;
  /** Present if the table has owners. */
  readonly owned?: {
    /** The rows of the read that the bank owns. */
    readonly rows: number;
    /** The rows of the read that other members own. */
    readonly copies: number;
    readonly codes: readonly string[];
    /** The losses among all the bank's rows, and among those of each code that it has gained since its last export. */
    readonly losses: readonly Loss[];
  };
}

/** Some rows that a bank owns, and the number of them that a read keeps. */
export interface Loss {
  readonly code?: string;
  readonly kept: number;
  readonly previous: number;
}

/**
 * Returns whether a read has lost over half of the rows of both the last accepted read and the sealed table.
 * The last read alone would not do, because it may have been too large. A table that never had a row, as under
 * a new schema, shows nothing.
 */
function isCollapse({ own, others, sealed, owned }: RowCount, previous: number): boolean {
  // The first leaf is the sentinel.
  const hadRows = sealed.leaves > 1;
  // Before a new table, the last read may have been one without owners, of which every row counted.
  const copies = hadRows ? 0 : (owned?.copies ?? 0);
  const fitsSealedTable = hadRows && own >= fewestRowsAfter(sealed.rows);
  return own + others + copies < fewestRowsAfter(previous) && !fitsSealedTable;
}

/**
 * Checks the number of a bank's rows against the setting `minRows` or, if that is unset, for a collapse. A
 * collapse of the rows that it owns is refused unless `minRows` is 0, because no vote would stop it.
 * @throws `RECORDS_TOO_FEW`
 */
export function expectEnoughRows(count: RowCount, last: LastExport, minRows: number | undefined): void {
  const rows = count.own + count.others;
  const previous = last.rows;
  if (count.owned && minRows !== 0) count.owned.losses.forEach(expectOwnedRows);
  if (minRows !== undefined && rows < minRows) {
    throw bankError(
      { code: 'RECORDS_TOO_FEW', rows, minRows },
      [
        `the export has ${counted(rows, 'row')}, but "minRows" is ${grouped(minRows)}.`,
        'Complete the export.',
        'If the table has really shrunk, lower "minRows" and restart the node',
      ].join(' '),
    );
  }
  if (minRows === undefined && isCollapse(count, previous)) {
    throw bankError(
      { code: 'RECORDS_TOO_FEW', rows, minRows: fewestRowsAfter(previous), previous },
      [
        `the export has ${counted(rows, 'row')}, but the last accepted one had ${grouped(previous)}.`,
        'Complete the export.',
        'If the table has really shrunk, or is a daily table, set "minRows" to the fewest rows that it may have,',
        'which may be 0, and restart the node',
      ].join(' '),
    );
  }
}

function expectOwnedRows({ code, kept: rows, previous }: Loss): void {
  const minRows = fewestRowsAfter(previous);
  if (rows >= minRows) return;
  throw bankError(
    { code: 'RECORDS_TOO_FEW', rows, minRows, previous },
    [
      `the export has only ${grouped(rows)} of the ${counted(previous, 'row')}`,
      code === undefined
        ? 'that this bank owns,'
        : `with the code ${JSON.stringify(code)}, which has passed to this bank,`,
      'and the epoch would remove the others for all banks.',
      'Complete the export.',
      'If they are really gone, set "minRows" to 0 until they have been removed, and restart the node',
    ].join(' '),
  );
}

/** The facts about an accepted export with which the next one is compared. */
export interface LastExport {
  readonly rows: number;
  /** The number of those that the bank owns. The results do not have it. */
  readonly ownedRows: number;
  /** The codes that the bank had. The results do not have them either. */
  readonly codes: readonly string[];
  readonly hasLineEnd: boolean;
}

/** The stored form of the facts on the bank's own rows. */
export const ownedCodec = struct({
  ownedRows: u53,
  codes: list(text(MAX_CODE_BYTES, 'code'), MAX_CODES, 'codes'),
});

/** The facts that are assumed before the first export. They refuse nothing. */
export const NO_EXPORT: LastExport = { rows: 0, ownedRows: 0, codes: [], hasLineEnd: false };

/** Returns the last export that the results mention. Unlike the state folder, they are part of a backup. */
function lastOffered(results: string): LastExport {
  const epochs = unlessRefused(() => new ResultIndex(results).allFrom(0)) ?? [];
  for (const epoch of epochs.reverse()) {
    const details = epochNotes.firstDetails(results, epoch);
    const { records, otherPartitionRows = 0, hasLineEnd = false } = details ?? {};
    if (records !== undefined) return { ...NO_EXPORT, rows: records + otherPartitionRows, hasLineEnd };
  }
  return NO_EXPORT;
}

/**
 * Returns a node's last accepted export.
 * @param codes the codes that it is assumed to have had, if the state file does not say
 * @throws `INPUT_UNREADABLE` if the state file is damaged
 */
export function lastExport(state: StateFile, results: string, codes: readonly string[]): LastExport {
  const rows = state.get('export-rows', u53);
  const hasLineEnd = state.get('export-line-end', bool);
  const owned = state.get('export-owned', ownedCodec) ?? { ownedRows: 0, codes };
  if (rows !== null && hasLineEnd !== null) return { rows, ...owned, hasLineEnd };
  const offered = lastOffered(results);
  return { rows: rows ?? offered.rows, ...owned, hasLineEnd: hasLineEnd ?? offered.hasLineEnd };
}

/**
 * Remembers the number of rows, the ending and the notices of the last export. They survive a restart, which
 * `--once` makes daily.
 */
export class RowWatch {
  /** The latest collapse, whether or not it was refused, or null if there was none. */
  collapse: Collapse | null;
  #loaded: LastExport | null = null;
  /** The topics of the last whole read's notices, without those of selections. */
  #topics: ReadonlySet<string>;

  /** @throws `INPUT_UNREADABLE` if the state file is damaged */
  constructor(
    private readonly state: StateFile,
    private readonly log: NodeLog,
    private readonly results: string,
    private readonly minRows?: number,
    private readonly originalCodes: readonly string[] = [],
  ) {
    this.collapse = state.get('export-collapse', collapseCodec);
    this.#topics = new Set(
      Array.from(state.pieces('export-notices'), (bytes) => Buffer.from(bytes).toString()),
    );
  }

  /**
   * The last accepted export. It is found on first use, or a node without records would search all results.
   */
  get last(): LastExport {
    this.#loaded ??= lastExport(this.state, this.results, this.originalCodes);
    return this.#loaded;
  }

  /** Whether the last accepted export ended with a line end. */
  get hadLineEnd(): boolean {
    return this.last.hasLineEnd;
  }

  /** Returns whether a read of this many rows could be refused or reported. */
  isAlarming(rows: number): boolean {
    return rows < Math.max(this.minRows ?? 0, fewestRowsAfter(this.last.rows));
  }

  /**
   * Checks the number of rows like {@link accept}, but neither reports nor remembers it.
   * @throws `RECORDS_TOO_FEW`
   */
  expectEnough(count: RowCount): void {
    expectEnoughRows(count, this.last, minRowsInForce()(this.minRows));
  }

  /**
   * Takes the number of rows of a read. A collapse is refused, unless the operator has set `minRows`: a daily
   * table shrinks so on a holiday. It is reported in either case.
   * @throws `RECORDS_TOO_FEW`, and the read then does not count as the previous one
   */
  accept(epoch: number, count: RowCount, hasLineEnd?: boolean | null): void {
    const rows = count.own + count.others;
    const last = this.last;
    const minRows = minRowsInForce()(this.minRows);
    if (rows >= (minRows ?? 0) && isCollapse(count, last.rows)) this.#reportCollapse(epoch, rows);
    expectEnoughRows(count, last, minRows);

    const owned = { ownedRows: count.owned?.rows ?? 0, codes: [...(count.owned?.codes ?? [])] };
    const next = { rows, ...owned, hasLineEnd: hasLineEnd ?? last.hasLineEnd };
    // Unless the state file has both facts, every start would search the results for them.
    const isStored = this.state.get('export-line-end', bool) !== null;
    if (isStored && isDeepStrictEqual(next, last)) return;
    this.#loaded = next;
    this.#save(() => {
      this.state.set('export-rows', u53, rows);
      if (count.owned) this.state.set('export-owned', ownedCodec, owned);
      if (!isStored || next.hasLineEnd !== last.hasLineEnd) {
        this.state.set('export-line-end', bool, next.hasLineEnd);
      }
    });
  }

  #reportCollapse(epoch: number, rows: number): void {
    const previous = this.last.rows;
    const collapse = { rows, previous, at: Math.floor(wallTime()) };
    this.collapse = collapse;
    const reason = `it has ${counted(rows, 'row')} in epoch ${epoch}, after ${grouped(previous)} before`;
    this.log.alert('warn', 'export collapsed', { epoch, rows, previous, reason });
    this.#save(() => this.state.set('export-collapse', collapseCodec, collapse));
  }

  /** Writes to the state file. The results repeat its facts, so a full disk must not fail the read. */
  #save(write: () => void): void {
    try {
      write();
    } catch (error) {
      this.log.throttled('warn', 'row count not saved', errorFields(error));
    }
  }

  /**
   * Logs the selections of a whole read, and warns of the notices that the previous one did not have. It
   * quotes no cell.
   */
  logNewNotices(epoch: number, notices: readonly Notice[]): void {
    const previous = this.#topics;
    const topics = new Set<string>();
    for (const notice of notices) {
      const fields = { epoch, reason: noticeText(withoutCell(notice)) };
      if (SELECTIONS.includes(notice.kind)) {
        this.log.write('info', 'rows selected', fields);
        continue;
      }
      const topic = topicOf(notice);
      topics.add(topic);
      if (!previous.has(topic)) this.log.alert('warn', 'export notice', fields, Number.POSITIVE_INFINITY);
    }

    this.#topics = topics;
    if (isDeepStrictEqual(topics, previous)) return;
    const pieces = Array.from(topics, (topic) => Buffer.from(topic));
    // If they cannot be saved, the next process only repeats the warnings.
    unlessRefused(() => this.state.setPieces('export-notices', pieces));
  }
}
