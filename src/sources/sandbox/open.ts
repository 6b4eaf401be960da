import { fork } from 'node:child_process';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { PLAIN_DIALECT } from '../dialects/dialect.js';
import { limitsOf, queryOf } from '../options.js';
import type { Source, SourceOptions } from '../source.js';
import type { SourceError } from '../source-error.js';
import type { SourceRow } from '../table/source-row.js';

/** The file that a decoder process is to open, with its options. */
export interface DecoderTask {
  readonly kind: 'xlsx' | 'parquet' | 'duckdb';
  readonly path: string;
  readonly sheet: string | undefined;
  readonly query: string | undefined;
  readonly skipLines: number;
  readonly footerRows: number;
  readonly columns: readonly string[] | null;
  readonly memoryMiB: number;
}

/** The text of a cell, or the reason why it has no exact text. */
export type DecodedCell = string | { readonly fault: string };

/**
 * A batch of rows, by column. A column is its cells joined by U+0000 (which is fast to send), a list of
 * cells, or null if it is not wanted.
 */
export interface ColumnBatch {
  readonly first: number;
  readonly count: number;
  readonly typed: readonly boolean[];
  readonly columns: readonly (string | readonly DecodedCell[] | null)[];
}

/**
 * A message from the decoder process. It replies to the task with a header, to each request for columns with
 * a batch, and after the last batch with the notices.
 */
export interface DecoderReply {
  readonly header?: SourceRow;
  readonly batch?: ColumnBatch | SourceRow[];
  readonly notices?: readonly string[];
  readonly footer?: readonly SourceRow[];
  readonly error?: Omit<SourceError, 'source'>;
}

/** The built program, from the sources too. */
const PROGRAM = new URL('../../../dist/sources/sandbox/main.js', import.meta.url);

/**
 * A file that is decoded in a process of its own. Decoders of binary formats believe the sizes that a file states: one that is led
 * to take all memory, to loop or to crash must not take a node with it.
 */
export async function openSandboxed(
  kind: DecoderTask['kind'],
  path: string,
  options: SourceOptions,
): Promise<Source> {
  const { timeoutMs, memoryMiB } = limitsOf(path, options);
  const { dialect = PLAIN_DIALECT, sheet } = options;
  const { skipLines, footerRows, columns } = dialect;
  const query = queryOf(path, options);
  const { ask, close } = startDecoder(timeoutMs, memoryMiB);
  const sound = async (asked: Promise<DecoderReply>): Promise<DecoderReply> => {
    const answer = await asked;
    if (!answer.error) return answer;
    await close();
    throw new ConcordatError<SourceError>(
      { ...answer.error, source: path },
      `${path}: ${answer.error.reason}`,
    );
  };
  const header = (await sound(ask({ kind, path, sheet, query, skipLines, footerRows, columns, memoryMiB })))
    .header!;
  const notices: string[] = [];
  const footer: SourceRow[] = [];
  async function* batches(wanted: ReadonlySet<number> = new Set(header.cells.keys())) {
    let answer = await sound(ask(wanted));
    while (answer.batch) {
      const ahead = ask(wanted);
      yield Array.isArray(answer.batch) ? answer.batch : rowsOf(answer.batch);
      answer = await sound(ahead);
    }
    notices.push(...answer.notices!);
    for (const row of answer.footer!) footer.push(row);
  }
  return { name: path, header, notices, footer, dialect, batches, close };
}

function startDecoder(timeoutMs: number, memoryMiB: number) {
  const { SystemRoot, LD_LIBRARY_PATH } = process.env;
  const child = fork(PROGRAM, {
    execArgv: [],
    env: { SystemRoot, LD_LIBRARY_PATH, TZ: 'UTC' },
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
  });
  let hear = (_: DecoderReply): void => {};
  let last: DecoderReply | undefined;
  const fail = (code: SourceError['code'], reason: string): void => {
    last ??= { error: { code, reason } };
    hear(last);
  };
  const ended = new Promise<void>((resolve) => {
    child.on('error', ({ message }) =>
      resolve(fail('SOURCE_UNREADABLE', `its decoder does not run: ${message}`)),
    );
    child.on('exit', (code, signal) => {
      if (signal === 'SIGKILL')
        fail('SOURCE_TOO_LARGE', `its decoder was ended, as it is above ${memoryMiB} MiB ("memoryMiB")`);
      else fail('SOURCE_UNREADABLE', `its decoder broke off (${signal ?? code}): the file may be damaged`);
      resolve();
    });
  });
  child.on('message', (answer) => hear(answer as DecoderReply));
  const close = (): Promise<void> => {
    fail('SOURCE_UNREADABLE', 'it is closed');
    child.kill('SIGKILL');
    return ended;
  };
  const ask = async (message: DecoderTask | ReadonlySet<number>): Promise<DecoderReply> =>
    last ??
    new Promise((resolve) => {
      const timer = setTimeout(() => {
        fail(
          'SOURCE_UNREADABLE',
          `its decoder gave nothing in ${timeoutMs / 1000} seconds ("timeoutSeconds")`,
        );
        void close();
      }, timeoutMs);
      hear = (answer) => {
        clearTimeout(timer);
        resolve(answer);
      };
      // Where it cannot be sent, the end of the process says why.
      if (child.connected) child.send(message, () => {});
    });
  return { ask, close };
}

function rowsOf({ first, count, typed, columns }: ColumnBatch): SourceRow[] {
  const lists = columns.map((column) => (typeof column === 'string' ? column.split('\0') : column));
  const rows: SourceRow[] = [];
  for (let row = 0; row < count; row++) {
    let cellErrors: Map<number, string> | undefined;
    const cells = lists.map((list, column) => {
      const cell = list === null ? '' : list[row]!;
      if (typeof cell === 'string') return cell;
      cellErrors = (cellErrors ?? new Map()).set(column, cell.fault);
      return '';
    });
    const line = first + row;
    rows.push(cellErrors ? { line, cells, typed, cellErrors } : { line, cells, typed });
  }
  return rows;
}
