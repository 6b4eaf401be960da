import { join } from 'node:path';
import { Host, type HostedStep, type MessageInput, messageInput, type TimerInput } from '../../host/host.js';
import type { Receiver } from '../../host/inbox.js';
import { LogFile, type LogIdentity } from '../../host/storage/log-file.js';
import { BudgetCounts } from '../../protocol/oprf/budget-counts.js';
import type { OprfEffect, OprfJobResult } from '../../protocol/oprf/effects.js';
import { OprfServer, type OprfUsage } from '../../protocol/oprf/server.js';
import { monotonicTime } from '../../system/time.js';
import { OPRF_INBOX_LIMITS, type OprfFolder, type OprfHostContext } from './context.js';
import { openOptionalFile, scanOptionalFile } from './optional-file.js';
import { DROP_CODES } from './types.js';

/**
 * Returns the identity of a `counts` file, whose only record is the server's counts. It belongs to a key rather than
 * to a manifest, so the consortium id is zero.
 */
const identityOf = (bank: string): LogIdentity => ({
  kind: 'counts',
  consortiumId: new Uint8Array(32),
  bank,
});

/**
 * Returns the tokens that a bank has at its own server. Every server charges
 * every batch, so this estimates the bank's buckets at the others. It changes no file.
 */
export async function readOwnTokens(
  { fs, name, directory, manifest }: OprfFolder,
  now: number,
): Promise<number> {
  const records: Uint8Array[] = [];
  await scanOptionalFile(fs, join(directory, 'counts'), identityOf(name), (record) => records.push(record));
  return new BudgetCounts({ manifest, now }, records[0] ?? null).accounts[manifest.indexOf(name)]!.tokens;
}

type ServerInput =
  | MessageInput
  /** The operator adds tokens for a client. */
  | { readonly type: 'top-up'; readonly client: number; readonly tokens: number }
  /** A job that the server started for a client has ended. */
  | {
      readonly type: 'finished';
      readonly client: number;
      readonly id: number;
      readonly result: OprfJobResult;
    };

/** The effects of one step on behalf of a client. */
interface ServerStep extends HostedStep {
  readonly client: number;
  readonly effects: readonly OprfEffect[];
}

/**
 * Runs a bank's `OprfServer` and persists its usage counts. No request is evaluated before its charge is
 * durable.
 */
export class OprfServerHost {
  readonly host: Host<ServerInput, ServerStep>;
  readonly receive: Receiver;
  readonly #path: string;
  readonly #identity: LogIdentity;
  /** The server, unless the bank has no share. */
  #server: OprfServer | null = null;
  /** The monotonic time at which the server was created. */
  #startedAt = 0;

  constructor(private readonly context: OprfHostContext) {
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
    this.#path = join(options.directory, 'counts');
    this.#identity = identityOf(name);
  }

  get usage(): OprfUsage[] {
    this.#advance();
    return this.#server?.usage() ?? [];
  }

  /** Starts the server from its stored counts, or with full buckets if they are missing or damaged. */
  async open(): Promise<void> {
    const { fs, options, party, now, emit } = this.context;
    if (!options.share) return;
    const records: Uint8Array[] = [];
    const file = await openOptionalFile(fs, this.#path, this.#identity, (record) => records.push(record));
    if (file instanceof LogFile) await file.close();
    const [counts = null] = records;
    if (!counts && file !== 'missing') emit({ type: 'counts-lost' });
    this.#server = new OprfServer({ ...party, now: now(), share: options.share, counts });
    this.#startedAt = monotonicTime();
    await this.#save(this.#server.counts());
  }

  erase(): void {
    this.#server?.erase();
  }

  #advance(): void {
    this.#server?.advance(Math.floor(monotonicTime() - this.#startedAt));
  }

  async #save(counts: Uint8Array): Promise<void> {
    const file = await LogFile.overwrite(this.context.fs, this.#path, this.#identity, [counts]);
    await file.close();
  }

  #step(input: ServerInput | TimerInput): ServerStep {
    const server = this.#server;
    if (!server || input.type === 'timer') return stepOf(this.context.party.bank, []);
    this.#advance();
    if (input.type === 'message') return stepOf(input.from, server.receive(input.from, input.bytes));
    if (input.type === 'top-up') return stepOf(input.client, server.topUp(input.client, input.tokens));
    return stepOf(input.client, server.finish(input.id, input.result));
  }

  async #write(steps: readonly ServerStep[]): Promise<void> {
    const latest = steps.flatMap(({ effects }) => effects).findLast((effect) => effect.type === 'persist');
    if (latest) await this.#save(latest.counts);
  }

  #report({ client, effects }: ServerStep): void {
    const { pool, emit } = this.context;
    for (const effect of effects) {
      if (effect.type === 'dropped') emit({ type: 'refused', from: client, code: DROP_CODES[effect.reason] });
      if (effect.type !== 'job') continue;
      const { id, job } = effect;
      this.host.track(pool.run(client, job).then((result) => ({ type: 'finished', client, id, result })));
    }
  }
}

function stepOf(client: number, effects: readonly OprfEffect[]): ServerStep {
  return { client, effects, send: effects.filter((effect) => effect.type === 'send'), timers: [] };
}
