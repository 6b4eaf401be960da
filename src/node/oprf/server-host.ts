import { join } from 'node:path';
import { bool, bytes, decode, encode, nullable, struct, u32, u53 } from '../../crypto/encoding/encoding.js';
import { Host, type HostedStep, type MessageInput, messageInput, type TimerInput } from '../../host/host.js';
import type { Receiver } from '../../host/inbox.js';
import { fileOperation } from '../../host/storage/log-error.js';
import { LogFile, type LogIdentity } from '../../host/storage/log-file.js';
import { BudgetCounts, type OprfOwnFigures } from '../../protocol/oprf/budget-counts.js';
import type { OprfEffect, OprfJobResult } from '../../protocol/oprf/effects.js';
import { oprfProtocolError, oprfTermsOf } from '../../protocol/oprf/oprf.js';
import { OprfServer, type OprfUsage } from '../../protocol/oprf/server.js';
import { OprfPollTimer } from '../../protocol/oprf/timers.js';
import { type BankProgress, OPRF_INBOX_LIMITS, type OprfFolder, type OprfHostContext } from './context.js';
import { openOptionalFile, scanOptionalFile } from './optional-file.js';
import { DROP_CODES, type OprfEvent, type OprfStatus, oprfHostError } from './types.js';

/**
 * The only record in the `counts` file, which stores the evaluations granted to each bank. The file is always
 * replaced whole, so a truncated file cannot pass for an earlier state.
 */
interface SavedCounts {
  /** The version of the OPRF key. */
  version: number;
  /**
   * The bank's next epoch. It is written before the write-ahead log reaches that epoch, so a file that is
   * behind the log is an old copy.
   */
  reached: number;
  wereLost: boolean;
  /**
   * The server's encoded counts. Null until a server has run, and after a loss until one runs again, which
   * takes the bank's share.
   */
  counts: Uint8Array | null;
}

const codec = struct<SavedCounts>({
  version: u32,
  reached: u53,
  wereLost: bool,
  counts: nullable(bytes(1 << 20, 'counts')),
});

/** Returns the identity of a `counts` file. It belongs to a key rather than to a manifest, so the consortium id is zero. */
const identityOf = (bank: string): LogIdentity => ({
  kind: 'counts',
  consortiumId: new Uint8Array(32),
  bank,
});

/**
 * Returns the tokens that a bank has at its own server, or null if that has no reliable counts. Every server charges
 * every batch, so this estimates the bank's buckets at the others. It changes no file.
 */
export async function readOwnTokens(
  { fs, name, directory, manifest }: OprfFolder,
  now: number,
): Promise<number | null> {
  const records: SavedCounts[] = [];
  await scanOptionalFile(fs, join(directory, 'counts'), identityOf(name), (record) =>
    records.push(decode(codec, record)),
  );
  const [found] = records;
  if (!found?.counts || found.wereLost || found.version !== oprfTermsOf(manifest).version) return null;
  const bank = manifest.indexOf(name);
  return new BudgetCounts({ manifest, bank, now }, found.counts).left(bank);
}

type ServerInput =
  | MessageInput
  /** The bank has read an export. */
  | { readonly type: 'figures'; readonly figures: OprfOwnFigures }
  /** The bank's log is about to reach `epoch`, or was found to be lost. */
  | { readonly type: 'progress'; readonly epoch: number; readonly isLoss: boolean }
  /** A job that `server` started for a client has ended. */
  | {
      readonly type: 'finished';
      readonly server: OprfServer;
      readonly client: number;
      readonly id: number;
      readonly result: OprfJobResult;
    };

/** The effects of one step on behalf of a client. */
interface ServerStep extends HostedStep {
  readonly client: number;
  readonly effects: readonly OprfEffect[];
  /** Whether the `counts` file has to be written. */
  readonly mustSave: boolean;
}

/**
 * Runs a bank's `OprfServer` and persists its usage counts. No request is evaluated before its charge is
 * durable.
 */
export class OprfServerHost {
  readonly host: Host<ServerInput, ServerStep>;
  readonly receive: Receiver;
  readonly #share: Uint8Array | null;
  readonly #path: string;
  readonly #identity: LogIdentity;
  #saved: SavedCounts;
  #server: OprfServer | null = null;
  /** Whether the counts were already discarded for the bank's current amnesia. */
  #hasAmnesia = false;
  #ownFigures: OprfOwnFigures = { need: 0, tableSize: 0 };
  readonly #poll: OprfPollTimer;

  /** @param epoch the next epoch of the bank's log */
  constructor(
    private readonly context: OprfHostContext,
    epoch: number,
  ) {
    const { options, party, name } = context;
    this.host = new Host<ServerInput, ServerStep>(
      {
        limits: OPRF_INBOX_LIMITS,
        step: (inputs) => inputs.map((input) => this.#step(input)),
        write: (steps) => this.#write(steps),
        report: (step) => this.#report(step),
        onFailure: context.fail,
      },
      context.createEnvironment(),
    );
    this.receive = this.host.connect(party.manifest.size, messageInput);
    this.#poll = new OprfPollTimer(party.manifest, (after) => this.host.setTimer('poll', after));
    this.#share = options.share && new Uint8Array(options.share);
    this.#path = join(options.directory, 'counts');
    this.#identity = identityOf(name);
    this.#saved = {
      version: oprfTermsOf(party.manifest).version,
      reached: epoch,
      wereLost: false,
      counts: null,
    };
  }

  get usage(): OprfUsage[] {
    this.#server?.advance(this.context.now());
    return this.#server?.usage() ?? [];
  }

  get figures(): OprfStatus['figures'] {
    return this.#server?.figures ?? { tableSize: 0, need: 0 };
  }

  get wereLost(): boolean {
    return this.#saved.wereLost;
  }

  /**
   * Restores the counts, or marks them as lost if they are missing or old.
   * @param store the folder of the bank's log, where an empty marker file records that counts have existed
   */
  async open(store: string, bank: BankProgress): Promise<void> {
    const { fs, options } = this.context;
    const { epoch } = bank.next;
    const { isFirstShare = epoch === 0 ? true : null } = options;
    const { version } = this.#saved;
    const mark = join(store, 'counted');
    const hasServed = await fileOperation(mark, 'look', () => fs.exists(mark));
    const records: SavedCounts[] = [];
    const file = await openOptionalFile(fs, this.#path, this.#identity, (record) =>
      records.push(decode(codec, record)),
    );
    if (file instanceof LogFile) await file.close();
    const [found] = records;
    if (found && found.version > version)
      oprfProtocolError('OPRF_COUNTS_UNUSABLE', `${this.#path} belongs to a later key than the manifest's`);
    this.#hasAmnesia = bank.hasAmnesia;
    if (bank.hasAmnesia) this.#discardCounts('log-lost');
    else if (!found) {
      // Neither guess is safe. Assuming that this is the bank's first share would refill the buckets.
      // Assuming that the counts were lost would, if f + 1 banks did so, stop all evaluations for two periods.
      if (!hasServed && isFirstShare === null && file === 'missing')
        throw oprfHostError(
          'OPRF_MISCONFIGURED',
          `${options.directory} has no counts: use the folder of the previous manifest, or say whether this is the bank's first share of the key`,
        );
      if (hasServed || !isFirstShare) this.#discardCounts(file === 'missing' ? file : 'damaged');
    } else if (hasServed && (found.version < version || found.reached < epoch)) this.#discardCounts('old');
    else if (found.version === version) this.#saved = { ...found, reached: Math.max(found.reached, epoch) };
    this.#startServer();
    await this.#save();
    if (hasServed) return;
    await fileOperation(mark, 'create', async () => {
      await (await fs.open(mark, 'empty')).close();
      await fs.syncDirectory(store);
    });
  }

  /**
   * Writes the bank's next epoch to the `counts` file. Call it before the write-ahead log reaches that epoch.
   */
  async recordProgress({ next: { epoch }, hasAmnesia }: BankProgress): Promise<void> {
    const isLoss = hasAmnesia && !this.#hasAmnesia;
    this.#hasAmnesia = hasAmnesia;
    if (!isLoss && epoch <= this.#saved.reached) return;
    await this.host.call({ type: 'progress', epoch, isLoss });
  }

  /** Passes the bank's need and table size to the server, which announces them. They must be durable. */
  setOwnFigures(figures: OprfOwnFigures): void {
    this.host.add({ type: 'figures', figures });
  }

  erase(): void {
    this.#share?.fill(0);
    this.#server?.erase();
  }

  #discardCounts(reason: Extract<OprfEvent, { type: 'counts-lost' }>['reason']): void {
    this.#saved = { ...this.#saved, wereLost: true, counts: null };
    this.context.emit({ type: 'counts-lost', reason });
  }

  #startServer(): void {
    if (!this.#share) return;
    const old = this.#server;
    // Running jobs still use the old server's copy of the share.
    if (old) void this.host.settled().then(() => old.erase());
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
    const file = await LogFile.overwrite(this.context.fs, this.#path, this.#identity, [
      encode(codec, this.#saved),
    ]);
    await file.close();
  }

  #step(input: ServerInput | TimerInput): ServerStep {
    const { bank } = this.context.party;
    this.#server?.advance(this.context.now());
    if (input.type === 'message')
      return this.#stepOf(input.from, this.#server?.receive(input.from, input.bytes) ?? []);
    if (input.type === 'figures') {
      this.#ownFigures = input.figures;
      return this.#stepOf(bank, this.#server?.setOwnFigures(input.figures) ?? []);
    }
    if (input.type === 'timer' && this.#server) return this.#stepOf(bank, this.#poll.expire(this.#server));
    if (input.type === 'finished' && input.server === this.#server)
      return this.#stepOf(input.client, input.server.finish(input.id, input.result));
    const empty = this.#stepOf(bank, []);
    if (input.type !== 'progress') return empty;
    const { epoch, isLoss } = input;
    this.#saved.reached = Math.max(epoch, this.#saved.reached);
    if (!isLoss) return { ...empty, mustSave: true };
    // If the log was rolled back, the counts probably were too.
    this.#discardCounts('log-lost');
    this.#startServer();
    return { ...this.#step({ type: 'figures', figures: this.#ownFigures }), mustSave: true };
  }

  #stepOf(client: number, effects: readonly OprfEffect[]): ServerStep {
    const charges = effects.filter((effect) => effect.type === 'persist');
    for (const effect of charges) {
      this.#saved.counts = effect.counts;
    }
    const send = effects.filter((effect) => effect.type === 'send');
    return { client, effects, send, timers: [], mustSave: charges.length > 0 };
  }

  async #write(steps: readonly ServerStep[]): Promise<void> {
    if (steps.some(({ mustSave }) => mustSave)) await this.#save();
  }

  #report({ client, effects }: ServerStep): void {
    const { pool, emit } = this.context;
    const server = this.#server;
    if (!server) return;
    this.#poll.onStep(server);
    for (const effect of effects) {
      if (effect.type === 'dropped') emit({ type: 'refused', from: client, code: DROP_CODES[effect.reason] });
      if (effect.type !== 'job') continue;
      const { id, job } = effect;
      this.host.track(
        pool.run(client, job).then((result) => ({ type: 'finished', server, client, id, result })),
      );
    }
  }
}
