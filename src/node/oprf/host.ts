/**
 * Runs the threshold OPRF of the private profile in a node: a server that evaluates other banks' blinded
 * inputs within their budgets, and a client that obtains the outputs for this bank's records. The state
 * machines are in `protocol/oprf`; this folder adds files, timers and threads.
 */

import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import type { Suite } from '../../consortium/signing/suite.js';
import { equalBytes, expectBytes } from '../../crypto/encoding/bytes.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import type { Claims } from '../../data/base/claims.js';
import type { Outcome } from '../../data/outcome/outcome.js';
import type { Clock } from '../../host/clock.js';
import type { Environment } from '../../host/host.js';
import { realEnvironment } from '../../host/real-environment.js';
import { nodeFileSystem } from '../../host/storage/file-system.js';
import { FileLock } from '../../host/storage/lock.js';
import { fileOperation } from '../../host/storage/log-error.js';
import { nodeProcesses } from '../../host/storage/processes.js';
import { isOprfRequest, MAX_OPRF_MESSAGE } from '../../protocol/oprf/messages.js';
import { wallTime } from '../../system/time.js';
import type { StoreOptions } from '../storage/store.js';
import { OprfClientHost } from './client-host.js';
import type { OprfHostContext } from './context.js';
import { OprfJobPool } from './job-pool.js';
import { OprfServerHost } from './server-host.js';
import {
  type NodeOprf,
  type OprfEvaluationResult,
  type OprfOptions,
  type OprfStatus,
  oprfHostError,
} from './types.js';

/** The options that an OPRF host takes from its node. */
interface OprfHostOptions extends StoreOptions {
  readonly oprf?: OprfOptions | undefined;
  readonly secrets: BankSecrets;
  readonly suite: Suite;
  readonly transport: Pick<Environment, 'send'>;
  readonly clock: Clock;
}

/**
 * Checks that the OPRF options fit the manifest.
 * @throws `OPRF_MISCONFIGURED`
 */
export function expectOprfOptions({ manifest, oprf }: Pick<OprfHostOptions, 'manifest' | 'oprf'>): void {
  if (!manifest.oprf) return;
  if (typeof oprf?.directory !== 'string' || oprf.share === undefined)
    throw oprfHostError(
      'OPRF_MISCONFIGURED',
      'the profile is private, so the node needs `oprf`, with a share and a directory',
    );
  const { threads = 0, patienceMs = 1 } = oprf;
  if (!Number.isSafeInteger(threads) || threads < 0 || !Number.isSafeInteger(patienceMs) || patienceMs < 1)
    throw oprfHostError(
      'OPRF_MISCONFIGURED',
      'threads must be an integer of at least 0, and patienceMs of at least 1',
    );
}

/**
 * Returns a node's OPRF interface.
 * @throws `OPRF_MISCONFIGURED` if the node has none
 */
export function expectOprf(host: NodeOprf | null): NodeOprf {
  if (!host) throw oprfHostError('OPRF_MISCONFIGURED', 'the manifest has the shared profile');
  return host;
}

/** A bank's OPRF server and client. They share the node's links, but have their own message queues. */
export class OprfHost implements NodeOprf {
  readonly #context: OprfHostContext;
  readonly #server: OprfServerHost;
  readonly #client: OprfClientHost;
  /** Whether messages may leave. The transport starts only after `open`. */
  #isSending = false;
  /** Identifies the running call of `prepare`. An epoch waits for it, so `evaluate` must not supersede it. */
  #preparation: object | null = null;
  #lock: FileLock | null = null;

  constructor(
    private readonly node: OprfHostOptions,
    onFailure: (failure: unknown) => void,
  ) {
    const { manifest, secrets, suite, transport, clock, fileSystem: fs = nodeFileSystem } = node;
    const options = node.oprf!;
    const self = manifest.indexOf(node.bank);
    const send = (to: number, message: Uint8Array): void => {
      if (!this.#isSending) return;
      if (to === self) this.receive(self, message);
      else transport.send(to, message);
    };
    this.#context = {
      options,
      fs,
      name: node.bank,
      party: { manifest, secrets, bank: self, identity: suite.identity },
      now: () => Math.floor((options.now ?? wallTime)()),
      clock,
      pool: new OprfJobPool(options.threads ?? availableParallelism()),
      createEnvironment: () => realEnvironment(send, clock),
      emit: (event) => options.onEvent?.(event),
      fail: (failure) => {
        this.stop(failure);
        onFailure(failure);
      },
    };
    this.#server = new OprfServerHost(this.#context);
    this.#client = new OprfClientHost(this.#context);
  }

  /**
   * Locks the folder and opens its files. Call `close` even if this throws. The lock keeps the nodes of two
   * manifests from each granting a full budget.
   */
  async open(): Promise<void> {
    const {
      fs,
      options: { directory },
    } = this.#context;
    await fileOperation(directory, 'mkdir', () => fs.makeDirectory(directory));
    this.#lock = await FileLock.acquire(fs, join(directory, 'lock'), this.node.processes ?? nodeProcesses());
    await this.#server.open();
    await this.#client.file.open();
    this.#isSending = true;
  }

  /** Whether neither the client nor the server has an input, a write or a job in progress. */
  get isIdle(): boolean {
    return this.#server.host.isIdle && this.#client.host.isIdle;
  }

  /** Waits until both are idle. Each may give the other new work. */
  async settled(): Promise<void> {
    while (!this.isIdle) await Promise.all([this.#server.host.settled(), this.#client.host.settled()]);
  }

  async status(): Promise<OprfStatus> {
    const { usage } = this.#server;
    const { cache, largest } = this.#client.file;
    const { backend, threads } = this.#context.pool;
    return { usage, cached: cache.size, isFirst: largest === 0, backend, threads };
  }

  async topUp(client: number, tokens: number): Promise<void> {
    if (this.#server.usage.length === 0)
      throw oprfHostError('OPRF_UNAVAILABLE', 'this bank has no share of the key, and grants no evaluations');
    await this.#server.host.call({ type: 'top-up', client, tokens });
  }

  /** Queues a message from the `oprf` channel. */
  receive(from: number, bytes: Uint8Array): void {
    if (!this.node.manifest.banks[from]) return;
    const receiver = isOprfRequest(bytes) ? this.#server : this.#client;
    if (bytes.length > MAX_OPRF_MESSAGE) this.#context.emit({ type: 'refused', from, code: 'OPRF_TOO_LONG' });
    else if (receiver.receive(from, bytes) === 'full')
      this.#context.emit({ type: 'refused', from, code: 'OPRF_INBOX_FULL' });
  }

  async evaluate(claims: Claims, isPrefetch = false): Promise<OprfEvaluationResult> {
    if (this.#preparation)
      throw oprfHostError('OPRF_UNAVAILABLE', 'the evaluations for an epoch are in progress');
    return this.#client.evaluate(this.#expectPlain(claims), isPrefetch);
  }

  /** Obtains the outputs for an epoch that is about to start, however long the bank must save for them. */
  async prepare(claims: Claims): Promise<void> {
    this.#expectPlain(claims);
    const preparation = {};
    this.#preparation = preparation;
    await this.#client.evaluate(claims).finally(() => {
      if (this.#preparation === preparation) this.#preparation = null;
    });
  }

  /** Returns the claims with their OPRF outputs, for the next epoch. `prepare` must have finished. */
  withOutputs(claims: Claims): Promise<Claims> {
    return this.#client.withFile((file) => file.withOutputs(claims));
  }

  /** Stores the OPRF elements that came with other banks' records. */
  learn(outcome: Outcome | null): void {
    const learned = outcome?.learnedElements;
    if (learned) this.#client.host.add({ type: 'file', use: (file) => file.add(learned) });
  }

  async transcript(digest: Uint8Array): Promise<Uint8Array> {
    return this.#client.transcript(expectBytes(digest, 32, 'key digest'));
  }

  /** Stops sending, even to this bank itself, so that the work in progress runs out while the node closes. */
  drain(): void {
    this.#isSending = false;
  }

  /** Fails the current request, stops the threads, and prevents further steps. */
  stop(failure: unknown): void {
    this.#server.host.stop(failure);
    this.#client.stop(failure);
    this.#server.host.track(this.#context.pool.close().then(() => null));
  }

  /** Stops, erases the key share and releases the folder. */
  async close(reason: unknown): Promise<void> {
    this.stop(reason);
    await this.settled();
    this.#server.erase();
    await this.#client.file.close().finally(() => this.#lock?.release());
  }

  /** Validates claims before any budget is spent on them. */
  #expectPlain(claims: Claims): Claims {
    const dataset = claims.records;
    if (dataset.oprf || !equalBytes(dataset.schema.digest, this.node.manifest.schema.digest))
      throw oprfHostError(
        'OPRF_MISCONFIGURED',
        "a node takes plain records in its manifest's schema, and adds the OPRF outputs itself",
      );
    return claims;
  }
}
