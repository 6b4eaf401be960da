/**
 * Compares each read of an export with the previous one, and reports a collapse or a new notice. Agreement
 * cannot find a collapse, if the exports of most banks fail in the same way.
 */

import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { bool, struct, u53 } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../errors/error.js';
import type { StateFile } from '../../host/storage/state-file.js';
import { counted, grouped } from '../../report/text/numbers.js';
import { type Notice, noticeText, topicOf, withoutCell } from '../../sources/notice.js';
import { readJson } from '../../system/input.js';
import { wallTime } from '../../system/time.js';
import { bankError } from '../service/bank-error.js';
import { errorFields, type NodeLog } from '../service/logger.js';
import { epochFolders } from '../storage/result-folders.js';
import type { EpochInfo } from './result-writer.js';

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
 * Checks the number of a bank's rows against the setting `minRows`.
 * @throws `RECORDS_TOO_FEW`
 */
export function expectMinRows(rows: number, minRows = 0): void {
  if (rows >= minRows) return;
  throw bankError(
    { code: 'RECORDS_TOO_FEW', rows, minRows },
    [
      `the export has ${counted(rows, 'row')}, but "minRows" is ${grouped(minRows)}.`,
      'Complete the export.',
      'If the table has really shrunk, lower "minRows" and restart the node',
    ].join(' '),
  );
}

/**
 * Returns the details of the last export that the results mention. Unlike the state folder, they are part of
 * a backup.
 */
function lastOffered(results: string): { rows: number; hasLineEnd: boolean } {
  const folders = unlessRefused(() => epochFolders(results)) ?? [];
  for (const folder of folders.reverse()) {
    const info = unlessRefused(() => readJson(join(folder, 'epoch.json')) as EpochInfo | null);
    const { records, otherPartitionRows = 0, hasLineEnd = false } = info ?? {};
    if (Number.isSafeInteger(records)) return { rows: records! + otherPartitionRows, hasLineEnd };
  }
  return { rows: 0, hasLineEnd: false };
}

/** Returns whether a node's last accepted export ended with a line end. */
export const lastExportHadLineEnd = (state: StateFile, results: string): boolean =>
  state.get('export-line-end', bool) ?? lastOffered(results).hasLineEnd;

/**
 * Remembers the number of rows, the ending and the notices of the last export. They survive a restart, which
 * `--once` makes daily.
 */
export class RowWatch {
  /** The latest collapse, or null if there was none. */
  collapse: Collapse | null;
  /** Whether the last accepted export ended with a line end. */
  hadLineEnd: boolean;
  #previous: number;
  /** The topics of the last whole read's notices, without those of selections. */
  #topics: ReadonlySet<string>;

  /** @throws `INPUT_UNREADABLE` if the state file is damaged */
  constructor(
    private readonly state: StateFile,
    private readonly log: NodeLog,
    results: string,
    private readonly minRows = 0,
  ) {
    this.#previous = state.get('export-rows', u53) ?? lastOffered(results).rows;
    this.hadLineEnd = lastExportHadLineEnd(state, results);
    this.collapse = state.get('export-collapse', collapseCodec);
    this.#topics = new Set(
      Array.from(state.pieces('export-notices'), (bytes) => Buffer.from(bytes).toString()),
    );
  }

  /** Returns whether a read of this many rows would be refused or reported. */
  isAlarming(rows: number): boolean {
    return rows < Math.max(this.minRows, this.#previous / 2);
  }

  /**
   * Takes the number of rows of a read. A collapse only warns, because a daily table shrinks so on a holiday.
   * @throws `RECORDS_TOO_FEW`, and the read then does not count as the previous one
   */
  accept(epoch: number, rows: number, hasLineEnd?: boolean | null): void {
    expectMinRows(rows, this.minRows);
    const previous = this.#previous;
    const hadLineEnd = this.hadLineEnd;
    this.hadLineEnd = hasLineEnd ?? hadLineEnd;
    if (rows === previous && this.hadLineEnd === hadLineEnd) return;
    const collapse = this.isAlarming(rows) ? { rows, previous, at: Math.floor(wallTime()) } : null;
    this.#previous = rows;
    this.collapse = collapse ?? this.collapse;
    if (collapse) this.log.alert('warn', 'export collapsed', { epoch, rows, previous });
    try {
      if (collapse) this.state.set('export-collapse', collapseCodec, collapse);
      this.state.set('export-rows', u53, rows);
      if (this.hadLineEnd !== hadLineEnd) this.state.set('export-line-end', bool, this.hadLineEnd);
    } catch (error) {
      // The results repeat these facts, so a full disk must not make the records unreadable.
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
