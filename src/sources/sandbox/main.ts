/**
 * The program of the sandboxed process that decodes binary formats. Decoders trust the sizes that a file
 * states, so a crafted file could exhaust memory, loop or crash; here that ends only this process. To add a
 * binary format, list its decoder in `KINDS`.
 */

import { on, once } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { ConcordatError } from '../../crypto/encoding/error.js';
import { MAX_CELLS } from '../readers/csv/parser.js';
import { importOptional, type SourceError, sourceError, sourceFailed } from '../source-error.js';
import { SourceFile } from '../source-file.js';
import { type Decoder, expectAtMost, LimitExceeded } from './decoder.js';
import type { DecoderReply, DecoderTask } from './open.js';

type Decode = (file: SourceFile, task: DecoderTask) => Promise<Decoder>;

const KINDS: Record<
  DecoderTask['kind'],
  readonly [packages: string, load: () => Promise<{ decode: Decode }>]
> = {
  xlsx: ['yauzl saxes', () => import('../readers/xlsx/decoder.js')],
  parquet: ['hyparquet@1.35.0 fzstd', () => import('../readers/parquet/decoder.js')],
  duckdb: ['@duckdb/node-api@1.5.6-r.1', () => import('../readers/duckdb/decoder.js')],
};

/**
 * The source of a watchdog thread, which kills the process if it exceeds its memory limit or its parent
 * exits. It is a thread because a runaway decoder blocks timers. A heap limit would not cover buffers and
 * native code.
 */
const WATCHDOG = `
  const { workerData: { bytes, parent }, parentPort } = require('node:worker_threads');
  const look = () => {
    if (process.memoryUsage.rss() > bytes || process.ppid !== parent) process.kill(process.pid, 'SIGKILL');
  };
  look();
  setInterval(look, 25);
  parentPort.postMessage('watching');`;

const messages = on(process, 'message');
const next = async <T>(): Promise<T> => (await messages.next()).value[0];
const answer = (message: DecoderReply): void => void process.send!(message);

async function serve(task: DecoderTask): Promise<void> {
  try {
    const workerData = { bytes: task.memoryMiB * 2 ** 20, parent: process.ppid };
    await once(new Worker(WATCHDOG, { eval: true, workerData }), 'message');
    const file = new SourceFile(task.path);
    const [packages, load] = KINDS[task.kind];
    const { decode } = await importOptional(task.path, packages, load());
    const decoder = await decode(file, task);
    expectAtMost(decoder.header.cells.length, MAX_CELLS, 'columns');
    answer({ header: decoder.header });
    const batches = decoder.batches(await next());
    let step = await batches.next();
    while (!step.done) {
      answer({ batch: step.value });
      await next();
      step = await batches.next();
    }
    file.read(0, 0); // Throws if the file has changed.
    answer({ notices: step.value, footer: decoder.footer ?? [] });
  } catch (error) {
    if (error instanceof LimitExceeded) sourceError('SOURCE_TOO_LARGE', task.path, error.message);
    // DuckDB has its own memory limit, which may be reached before the watchdog acts.
    if (error instanceof Error && error.message.startsWith('Out of Memory Error'))
      sourceError(
        'SOURCE_TOO_LARGE',
        task.path,
        `its decoder needs more than ${task.memoryMiB} MiB ("memoryMiB")`,
      );
    sourceFailed(task.path, error);
  }
}

process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
await serve(await next()).catch(({ detail }: ConcordatError<SourceError>) => answer({ error: detail }));
