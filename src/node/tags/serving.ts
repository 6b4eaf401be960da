import { join } from 'node:path';
import { bool, bytes, decode, encode, nullable, struct, u32, u53 } from '../../crypto/encoding/encoding.js';
import type { TagEffect } from '../../protocol/tags/effects.js';
import { taggingError, termsOf } from '../../protocol/tags/party.js';
import { type TagMeter, TagServer } from '../../protocol/tags/server.js';
import { attempt } from '../log/log-error.js';
import { LogFile, type LogIdentity } from '../log/log-file.js';
import type { BankStanding, TagContext, Work } from './context.js';
import { type TagEvent, tagHostError } from './contract.js';
import { openKept } from './files.js';

/** The one record of `counts`. The file is replaced whole, so that none that is cut short reads as an earlier one. */
interface Saved {
  /** Of the key. */
  version: number;
  /** Written before the log comes to this epoch: counts that are behind the log are an old copy. */
  reached: number;
  /** Their sum, which a bank without its share could not read from the counts. */
  granted: number;
  wereLost: boolean;
  /** Null before any were made. After a loss that is until it is known in which epochs the server may have served. */
  counts: Uint8Array | null;
}

const codec = struct<Saved>({
  version: u32,
  reached: u53,
  granted: u53,
  wereLost: bool,
  counts: nullable(bytes(1 << 20, 'counts')),
});
/** No chain comes so far. */
const NEVER = 2 ** 48;

/** A bank's `TagServer` with its counts on disk. Nothing is evaluated before it is durable that it was charged. */
export class Serving {
  /** Evaluations in the counts on disk. */
  granted = 0;
  readonly #inLine: ReturnType<Work['line']>;
  readonly #share: Uint8Array | null;
  readonly #path: string;
  readonly #identity: LogIdentity;
  #saved: Saved;
  #server: TagServer | null = null;
  #epoch: number;

  constructor(private readonly context: TagContext) {
    const { options, party, name, work } = context;
    this.#inLine = work.line();
    this.#share = options.share && new Uint8Array(options.share);
    this.#path = join(options.directory, 'counts');
    // Of no one manifest: the counts name their key.
    this.#identity = { kind: 'counts', consortiumId: new Uint8Array(32), bank: name };
    this.#epoch = party.epoch;
    this.#saved = {
      version: termsOf(party.manifest).version,
      reached: party.epoch,
      granted: 0,
      wereLost: false,
      counts: null,
    };
  }

  get meters(): TagMeter[] {
    return this.#server?.meters() ?? [];
  }

  get wereLost(): boolean {
    return this.#saved.wereLost;
  }

  /** @param store the folder of the bank's log, where an empty file says that there have been counts beside it */
  async open(store: string, bank: BankStanding): Promise<void> {
    const { fs, options } = this.context;
    const { isFirstShare = this.#epoch === 0 ? true : null } = options;
    const { version } = this.#saved;
    const mark = join(store, 'counted');
    const hasServed = await attempt(mark, 'look', () => fs.exists(mark));
    const records: Saved[] = [];
    const file = await openKept(fs, this.#path, this.#identity, (record) =>
      records.push(decode(codec, record)),
    );
    if (file instanceof LogFile) await file.close();
    const [found] = records;
    if (found && found.version > version)
      taggingError('TAGGING_COUNTS_UNUSABLE', `${this.#path} is of a later key than the manifest's`);
    if (bank.forgotten) this.#lose('log-lost');
    else if (!found) {
      // Guessed one way it refills allowances. Guessed the other way, at f + 1 banks alike, it ends them for all.
      if (!hasServed && isFirstShare === null && file === 'missing')
        throw tagHostError(
          'TAGS_UNFIT',
          `${options.directory} has no counts: name the folder of the manifest before, or say whether this is the bank's first share of the key`,
        );
      if (hasServed || !isFirstShare) this.#lose(file === 'missing' ? file : 'damaged');
    } else if (hasServed && (found.version < version || found.reached < this.#epoch)) this.#lose('old');
    else if (found.version === version)
      this.#saved = { ...found, reached: Math.max(found.reached, this.#epoch) };
    // The log stays in an epoch after its seal, and the server goes on to the next.
    this.#begin(bank.forgotten || bank.abstains ? NEVER : this.#epoch + 1);
    await this.#save();
    if (hasServed) return;
    await attempt(mark, 'create', async () => {
      await (await fs.open(mark, 'empty')).close();
      await fs.syncDirectory(store);
    });
  }

  /** Before the log is told where the bank stands. */
  async note({ next: { epoch }, forgotten, abstains }: BankStanding): Promise<void> {
    const isLoss = forgotten && !this.#isInDoubt;
    const isOver = this.#isInDoubt && this.#server !== null && !forgotten && !abstains;
    if (!isLoss && !isOver && epoch <= this.#saved.reached) return;
    await this.#inLine(() => {
      this.#saved.reached = Math.max(epoch, this.#saved.reached);
      // An old copy of the log comes with an old copy of the counts.
      if (isLoss) this.#lose('log-lost');
      if (isLoss || isOver) this.#begin(isLoss ? NEVER : epoch);
      return this.#save();
    });
  }

  /** Once the seal before this epoch is durable. The counts are written with the first charge. */
  enter(epoch: number): void {
    this.#epoch = epoch;
    void this.#inLine(() => this.#server?.enter(epoch));
  }

  receive(from: number, message: Uint8Array): Promise<void> {
    return this.#inLine(() => this.#carryOut(from, this.#server?.receive(from, message) ?? []));
  }

  erase(): void {
    this.#share?.fill(0);
    this.#server?.erase();
  }

  get #isInDoubt(): boolean {
    return this.#saved.wereLost && !this.#saved.counts;
  }

  #lose(reason: Extract<TagEvent, { type: 'counts-lost' }>['reason']): void {
    this.#saved = { ...this.#saved, granted: 0, wereLost: true, counts: null };
    this.context.tell({ type: 'counts-lost', reason });
  }

  #begin(lostThrough: number): void {
    if (!this.#share) return;
    const old = this.#server;
    // Its jobs still have its copy of the share.
    if (old) void this.context.work.settled().then(() => old.erase());
    const counts = this.#saved.counts ?? (this.#saved.wereLost ? { lostThrough } : 'new');
    this.#server = new TagServer({ ...this.context.party, epoch: this.#epoch, share: this.#share, counts });
    if (lostThrough !== NEVER) this.#saved.counts = this.#server.counts();
  }

  async #save(): Promise<void> {
    if (this.#server) this.#saved.granted = this.meters.reduce((sum, { total }) => sum + total, 0);
    const file = await LogFile.overwrite(this.context.fs, this.#path, this.#identity, [
      encode(codec, this.#saved),
    ]);
    await file.close();
    this.granted = this.#saved.granted;
  }

  async #carryOut(client: number, effects: readonly TagEffect[]): Promise<void> {
    const { pool, work, send, tell } = this.context;
    const server = this.#server!;
    for (const effect of effects) {
      if (effect.type === 'persist') {
        this.#saved.counts = effect.counts;
        await this.#save();
      } else if (effect.type === 'job')
        work.watch(
          pool
            .run(client, effect.job)
            .then((result) =>
              this.#inLine(() =>
                this.#carryOut(client, server === this.#server ? server.finish(effect.id, result) : []),
              ),
            ),
        );
      else if (effect.type === 'send') send(effect.to, effect.bytes);
      else if (effect.type === 'dropped')
        tell({ type: 'refused', from: client, code: `TAGS_${effect.reason.toUpperCase()}` });
    }
  }
}
