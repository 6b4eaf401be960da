import { join, resolve, sep } from 'node:path';
import { bool, decode, encode, list, nullable, struct, text, u53 } from '../../crypto/encoding/encoding.js';
import { signerError } from '../host/signer.js';
import { nodeFileSystem } from '../storage/file-system.js';
import { FileLock } from '../storage/lock.js';
import { fileOperation, throwLogError } from '../storage/log-error.js';
import { LogFile } from '../storage/log-file.js';
import { type Stamp, stampCodec } from './envelopes.js';
import type { SignerOptions } from './options.js';

/** The size in bytes at which the record or anchor file is compacted to its latest value. */
const COMPACT_AT = 1 << 20;

const stateCodec = struct({
  count: u53,
  /** Whether an earlier record of this bank and manifest was declared lost. */
  lost: bool,
  /** Whether another bank has shown this record to be out of date. */
  superseded: bool,
  positions: list(struct({ service: text(32, 'service'), position: u53 }), 256),
  seen: list(nullable(stampCodec), 1 << 16),
});

const ROLLBACK_REASONS = {
  anchor: 'the record is older than its anchor, or the anchor is missing',
  log: 'the log of a service is older than the record, or missing',
  peer: 'another bank has seen later messages than the record covers: it is an old copy, or a second signer is running',
} as const;

/** Creates the error for a signer whose files are older than messages that it has sent. */
export const rolledBack = (by: keyof typeof ROLLBACK_REASONS): Error =>
  signerError(
    { code: 'SIGNER_ROLLED_BACK', by },
    `${ROLLBACK_REASONS[by]}; restore the latest files, or declare the record lost`,
  );

/** A durable value in a file that this process has locked. */
interface DurableValue {
  readonly initial: Uint8Array | null;
  write(value: Uint8Array): Promise<void>;
  close(): Promise<void>;
}

async function openDurableValue(
  options: SignerOptions,
  directory: string,
  kind: 'record' | 'anchor',
): Promise<DurableValue> {
  const { fileSystem: fs = nodeFileSystem, manifest, bank } = options;
  const identity = { kind, consortiumId: manifest.consortiumId, bank };
  const path = join(directory, `signer.${kind}`);
  await fileOperation(directory, 'mkdir', () => fs.makeDirectory(directory));
  const lock = await FileLock.acquire(fs, `${path}.lock`, options.processes);
  let file: LogFile | null = null;
  let found: Uint8Array | null = null;
  try {
    // A start with `lost` may have failed after moving the record and anchor aside. That must not pass for a
    // new signer.
    if (options.record === 'new' && (await fileOperation(path, 'look', () => fs.exists(`${path}.lost`))))
      throwLogError(
        { code: 'LOG_EXISTS', path: directory },
        'a record was declared lost here, so it is not new',
      );
    if (await fileOperation(path, 'look', () => fs.exists(path))) {
      const take = (value: Uint8Array): void => {
        found = value;
      };
      if (options.record === 'lost')
        await fileOperation(path, 'rename', () => fs.rename(path, `${path}.lost`));
      else file = (await LogFile.open(fs, path, identity, take)).log;
    }
  } catch (error) {
    await lock.release();
    throw error;
  }
  return {
    initial: found,
    async write(value) {
      if (!file) file = await LogFile.create(fs, path, identity, [value]);
      else if (file.size < COMPACT_AT) await file.append(value);
      else await file.replace([value]);
    },
    close: () => Promise.resolve(file?.close()).finally(() => lock.release()),
  };
}

/**
 * A signer's durable progress: a counter, the position of each service's log at that count, and the highest
 * stamp seen from each other bank. The anchor is a copy of the counter in a folder that is never restored
 * from a backup. Writes go to the log, the record and the anchor in that order, so a crash never leaves the
 * log behind the record, or the record behind the anchor.
 */
export class SignerRecord {
  count = 0;
  lost = false;
  superseded = false;
  readonly positions = new Map<string, number>();
  seen: (Stamp | null)[] = [];

  private constructor(
    private readonly file: DurableValue,
    private readonly anchor: DurableValue | null,
  ) {}

  /** @throws `LogError`, `SIGNER_OPTION` or `SIGNER_ROLLED_BACK` */
  static async open(options: SignerOptions): Promise<SignerRecord> {
    const { directory, anchor: place, record: state = 'existing' } = options;
    if (!['existing', 'new', 'lost'].includes(state))
      throw signerError({ code: 'SIGNER_OPTION', option: 'record' }, 'record must be existing, new or lost');
    if (place !== null && (!place || (resolve(place) + sep).startsWith(resolve(directory) + sep)))
      throw signerError(
        { code: 'SIGNER_OPTION', option: 'anchor' },
        "the anchor must be a folder outside the record's folder",
      );
    const file = await openDurableValue(options, directory, 'record');
    let anchor: DurableValue | null = null;
    try {
      if (place !== null) anchor = await openDurableValue(options, place, 'anchor');
      if (state === 'existing' && !file.initial)
        throwLogError(
          { code: 'LOG_MISSING', path: directory },
          'there is no record of a signer: say whether it is new or lost',
        );
      if (state === 'new' && file.initial)
        throwLogError({ code: 'LOG_EXISTS', path: directory }, 'there is a record already');
      const record = new SignerRecord(file, anchor);
      record.#restore(options);
      return record;
    } catch (error) {
      await Promise.all([file.close(), anchor?.close()]);
      throw error;
    }
  }

  #restore({ manifest, record }: SignerOptions): void {
    const { file, anchor } = this;
    this.seen = manifest.banks.map(() => null);
    if (file.initial) {
      const { positions, ...rest } = decode(stateCodec, file.initial);
      Object.assign(this, rest);
      for (const { service, position } of positions) this.positions.set(service, position);
    }
    if (record === 'lost') {
      this.lost = true;
      // The time in microseconds exceeds every earlier count, because no write takes less than a microsecond.
      // If the clock is behind, the other banks reject the record.
      this.count = Date.now() * 1000;
      return;
    }
    if (this.superseded) throw rolledBack('peer');
    if (anchor?.initial && decode(u53, anchor.initial) > this.count) throw rolledBack('anchor');
    if (anchor && !anchor.initial && this.count > 0) throw rolledBack('anchor');
  }

  /** Makes the current state durable. Calls must not overlap. */
  async save(): Promise<void> {
    const { count, lost, superseded, seen } = this;
    const positions = [...this.positions].map(([service, position]) => ({ service, position }));
    await this.file.write(encode(stateCodec, { count, lost, superseded, positions, seen }));
    await this.anchor?.write(encode(u53, count));
  }

  async close(): Promise<void> {
    await Promise.all([this.file.close(), this.anchor?.close()]);
  }
}
