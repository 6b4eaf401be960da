import { decode, encode } from '../../crypto/encoding/encoding.js';
import type { FileSystem } from '../../host/storage/file-system.js';
import { type DroppedTail, LogFile, type LogIdentity } from '../../host/storage/log-file.js';
import { decodeOrCorrupt, historyRecordCodec, throwCorrupt } from '../../host/storage/records.js';
import { historyPageOf } from '../../protocol/bank/sync/history-sync.js';
import { SerialQueue } from '../../system/serial-queue.js';

/**
 * A store's `history` file: the sealed epochs, each followed by the reasons why records were disclosed in it.
 * Methods throw `LogError`.
 */
export class HistoryFile {
  /** Serialises reading and pruning. Pages are read in the background, and pruning moves their records. */
  readonly #queue = new SerialQueue();

  private constructor(
    readonly file: LogFile,
    readonly dropped: DroppedTail | null,
    /** The file offset of every seal, including those before a gap of skipped epochs. */
    private offsets: number[],
    /** The epochs since the last gap, from `first` to before `next`. The last offsets are their seals. */
    readonly span: { first: number; next: number },
  ) {}

  /** @param begin the first epoch of an empty history */
  static async open(
    fs: FileSystem,
    path: string,
    identity: LogIdentity,
    begin: number,
  ): Promise<HistoryFile> {
    const offsets: number[] = [];
    let span: HistoryFile['span'] | undefined;
    const take = (bytes: Uint8Array, offset: number): void => {
      const record = decode(historyRecordCodec, bytes);
      if (record.type === 'disclosed') return;
      const { type, epoch } = record;
      if (!span || (type === 'skipped' && epoch > span.next)) span = { first: epoch, next: epoch };
      if (epoch !== span.next) throwCorrupt(path, offset, 'order');
      if (type === 'skipped') return;
      offsets.push(offset);
      span.next++;
    };
    const { log, dropped } = await LogFile.open(fs, path, identity, (record, offset) =>
      decodeOrCorrupt(path, offset, () => take(record, offset)),
    );
    return new HistoryFile(log, dropped, offsets, span ?? { first: begin, next: begin });
  }

  /** The number of seals in the file. */
  get sealed(): number {
    return this.offsets.length;
  }

  /** Appends an encoded sealed epoch if it is the next one, and otherwise does nothing. */
  async append(epoch: number, sealed: Uint8Array): Promise<void> {
    if (epoch !== this.span.next) return;
    this.offsets.push(await this.file.append(encode(historyRecordCodec, { type: 'sealed', epoch, sealed })));
    this.span.next++;
  }

  /** Skips ahead to this epoch, unless the history has already reached it. */
  async skip(epoch: number): Promise<void> {
    if (epoch <= this.span.next) return;
    await this.file.append(encode(historyRecordCodec, { type: 'skipped', epoch }));
    Object.assign(this.span, { first: epoch, next: epoch });
  }

  /** Atomically drops everything before the last `keep` seals. */
  prune(keep: number): Promise<void> {
    return this.#queue.run(async () => {
      if (this.offsets.length <= keep) return;
      const { file, span } = this;
      const kept = this.offsets.slice(-keep);
      const before = file.size;
      await file.replace(file.records(kept[0]!));
      this.offsets = kept.map((offset) => offset - (before - file.size));
      span.first = Math.max(span.first, span.next - keep);
    });
  }

  /** Implements `BankStore.page`. */
  page(epoch: number): Promise<Uint8Array[] | null> {
    return this.#queue.run(async () => {
      const { file, span, offsets: places } = this;
      if (epoch < span.first) return null;
      const epochs: Uint8Array[] = [];
      const end = places.length;
      for (let position = end - (span.next - epoch); position < end; position++) {
        const offset = places[position]!;
        const bytes = await file.read(offset);
        decodeOrCorrupt(file.path, offset, () => {
          const record = decode(historyRecordCodec, bytes);
          if (record.type !== 'sealed') throwCorrupt(file.path, offset, 'order');
          else epochs.push(record.sealed);
        });
        if (historyPageOf(epochs).length < epochs.length) break;
      }
      return historyPageOf(epochs);
    });
  }
}
