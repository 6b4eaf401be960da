import { join } from 'node:path';
import { bool, bytes, decode, encode, nullable, struct, u32, u53 } from '../../crypto/encoding/encoding.js';
import type { OprfEffect } from '../../protocol/oprf/effects.js';
import { oprfProtocolError, oprfTermsOf } from '../../protocol/oprf/oprf.js';
import { OprfServer, type OprfUsage } from '../../protocol/oprf/server.js';
import { attempt } from '../storage/log-error.js';
import { LogFile, type LogIdentity } from '../storage/log-file.js';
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
  /** Null before any were made, and after a loss until the bank has its share. */
  counts: Uint8Array | null;
}

const codec = struct<Saved>({
  version: u32,
  reached: u53,
  granted: u53,
  wereLost: bool,
  counts: nullable(bytes(1 << 20, 'counts')),
});

/** A bank's `OprfServer` with its counts on disk. Nothing is evaluated before it is durable that it was charged. */
export class Serving {
  /** Evaluations in the counts on disk. */
  granted = 0;
  readonly #inLine: ReturnType<Work['line']>;
  readonly #share: Uint8Array | null;
  readonly #path: string;
  readonly #identity: LogIdentity;
  #saved: Saved;
  #server: OprfServer | null = null;
  /** Whether the counts were given up for the bank's present lack of a log. */
  #isForgotten = false;

  /** @param epoch the next epoch of the bank's log */
  constructor(
    private readonly context: TagContext,
    epoch: number,
  ) {
    const { options, party, name, work } = context;
    this.#inLine = work.line();
    this.#share = options.share && new Uint8Array(options.share);
    this.#path = join(options.directory, 'counts');
    // Of no one manifest: the counts name their key.
    this.#identity = { kind: 'counts', consortiumId: new Uint8Array(32), bank: name };
    this.#saved = {
      version: oprfTermsOf(party.manifest).version,
      reached: epoch,
      granted: 0,
      wereLost: false,
      counts: null,
    };
  }

  get meters(): OprfUsage[] {
    this.#server?.advance(this.context.now());
    return this.#server?.usage() ?? [];
  }

  get wereLost(): boolean {
    return this.#saved.wereLost;
  }

  /** @param store the folder of the bank's log, where an empty file says that there have been counts beside it */
  async open(store: string, bank: BankStanding): Promise<void> {
    const { fs, options } = this.context;
    const { epoch } = bank.next;
    const { isFirstShare = epoch === 0 ? true : null } = options;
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
      oprfProtocolError('OPRF_COUNTS_UNUSABLE', `${this.#path} is of a later key than the manifest's`);
    this.#isForgotten = bank.hasAmnesia;
    if (bank.hasAmnesia) this.#lose('log-lost');
    else if (!found) {
      // Guessed one way it refills allowances. Guessed the other way, at f + 1 banks alike, it ends them for all.
      if (!hasServed && isFirstShare === null && file === 'missing')
        throw tagHostError(
          'TAGS_UNFIT',
          `${options.directory} has no counts: name the folder of the manifest before, or say whether this is the bank's first share of the key`,
        );
      if (hasServed || !isFirstShare) this.#lose(file === 'missing' ? file : 'damaged');
    } else if (hasServed && (found.version < version || found.reached < epoch)) this.#lose('old');
    else if (found.version === version) this.#saved = { ...found, reached: Math.max(found.reached, epoch) };
    this.#begin();
    await this.#save();
    if (hasServed) return;
    await attempt(mark, 'create', async () => {
      await (await fs.open(mark, 'empty')).close();
      await fs.syncDirectory(store);
    });
  }

  /** Before the log is told where the bank stands. */
  async note({ next: { epoch }, hasAmnesia: forgotten }: BankStanding): Promise<void> {
    const isLoss = forgotten && !this.#isForgotten;
    this.#isForgotten = forgotten;
    if (!isLoss && epoch <= this.#saved.reached) return;
    await this.#inLine(() => {
      this.#saved.reached = Math.max(epoch, this.#saved.reached);
      // An old copy of the log comes with an old copy of the counts.
      if (isLoss) {
        this.#lose('log-lost');
        this.#begin();
      }
      return this.#save();
    });
  }

  receive(from: number, message: Uint8Array): Promise<void> {
    return this.#inLine(() => {
      this.#server?.advance(this.context.now());
      return this.#carryOut(from, this.#server?.receive(from, message) ?? []);
    });
  }

  erase(): void {
    this.#share?.fill(0);
    this.#server?.erase();
  }

  #lose(reason: Extract<TagEvent, { type: 'counts-lost' }>['reason']): void {
    this.#saved = { ...this.#saved, granted: 0, wereLost: true, counts: null };
    this.context.tell({ type: 'counts-lost', reason });
  }

  #begin(): void {
    if (!this.#share) return;
    const old = this.#server;
    // Its jobs still have its copy of the share.
    if (old) void this.context.work.settled().then(() => old.erase());
    const counts = this.#saved.counts ?? (this.#saved.wereLost ? 'lost' : 'new');
    this.#server = new OprfServer({
      ...this.context.party,
      now: this.context.now(),
      share: this.#share,
      counts,
    });
    this.#saved.counts = this.#server.counts();
  }

  async #save(): Promise<void> {
    if (this.#server) this.#saved.granted = this.meters.reduce((sum, { total }) => sum + total, 0);
    const file = await LogFile.overwrite(this.context.fs, this.#path, this.#identity, [
      encode(codec, this.#saved),
    ]);
    await file.close();
    this.granted = this.#saved.granted;
  }

  async #carryOut(client: number, effects: readonly OprfEffect[]): Promise<void> {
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
