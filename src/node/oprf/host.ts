import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { equalBytes, expectBytes } from '../../crypto/encoding/bytes.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import type { Outcome } from '../../data/outcome/outcome.js';
import type { Dataset } from '../../data/records/dataset.js';
import { isOprfRequest, MAX_OPRF_MESSAGE } from '../../protocol/oprf/messages.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { nodeFileSystem } from '../storage/file-system.js';
import { FileLock } from '../storage/lock.js';
import { fileOperation } from '../storage/log-error.js';
import { nodeProcesses } from '../storage/processes.js';
import type { StoreOptions } from '../storage/store.js';
import { OprfClientHost } from './client-host.js';
import { type BankProgress, type OprfHostContext, TaskTracker } from './context.js';
import { OprfJobPool } from './job-pool.js';
import { RoundRobinQueue } from './round-robin-queue.js';
import { OprfServerHost } from './server-host.js';
import {
  type NodeOprf,
  type OprfEvaluationResult,
  type OprfOptions,
  type OprfStatus,
  oprfHostError,
} from './types.js';

/** Messages of one bank that may wait, a megabyte: four times what an honest one has under way. */
export const MAX_QUEUED_OPRF_MESSAGES = 64;

/** The node that tags are for. */
interface OprfHostOptions extends StoreOptions {
  readonly oprf?: OprfOptions | undefined;
  readonly secrets: BankSecrets;
  readonly suite: Suite;
  readonly transport: Pick<OprfHostContext, 'send'>;
  readonly clock: Pick<OprfHostContext, 'after'>;
}

/** Refuses options that do not fit the manifest. @throws `OPRF_MISCONFIGURED` */
export function expectOprfOptions({
  manifest,
  oprf: tags,
}: Pick<OprfHostOptions, 'manifest' | 'oprf'>): void {
  if (!manifest.oprf) return;
  if (typeof tags?.directory !== 'string' || tags.share === undefined)
    throw oprfHostError(
      'OPRF_MISCONFIGURED',
      'the profile is private, so the node needs `tags`, with a share and a directory',
    );
  const { threads = 0, patienceMs = 1 } = tags;
  if (!Number.isSafeInteger(threads) || threads < 0 || !Number.isSafeInteger(patienceMs) || patienceMs < 1)
    throw oprfHostError('OPRF_MISCONFIGURED', 'threads is a whole number from 0, and patienceMs one from 1');
}

/** The tags of a node that has any. @throws `OPRF_MISCONFIGURED` */
export function expectOprf(host: NodeOprf | null): NodeOprf {
  if (!host) throw oprfHostError('OPRF_MISCONFIGURED', 'the manifest has the shared profile');
  return host;
}

/** Server and client of tags beside a bank's epochs, on its links. Their messages have queues of their own. */
export class OprfHost implements NodeOprf {
  readonly tracker: TaskTracker;
  readonly #context: OprfHostContext;
  readonly #server: OprfServerHost;
  readonly #client: OprfClientHost;
  readonly #inbox = new RoundRobinQueue<{ from: number; message: Uint8Array }>();
  #isReading = false;
  #isDraining = false;
  /** Stands for the buying that an epoch waits for, which `buy` must not supersede. */
  #preparation: object | null = null;
  #lock: FileLock | null = null;

  constructor(
    private readonly node: OprfHostOptions,
    private readonly bank: BankProgress,
    onFailure: (failure: unknown) => void,
  ) {
    const { manifest, secrets, suite, transport, clock, fileSystem: fs = nodeFileSystem } = node;
    const [options, self, work] = [node.oprf!, manifest.indexOf(node.bank), new TaskTracker(onFailure)];
    this.tracker = work;
    this.#context = {
      ...{ options, fs, tracker: work, name: node.bank },
      party: { manifest, secrets, bank: self, identity: suite.identity },
      now: () => Math.floor((options.now ?? Date.now)()),
      pool: new OprfJobPool(options.threads ?? availableParallelism()),
      after: (milliseconds, callback) => (work.failure ? () => {} : clock.after(milliseconds, callback)),
      emit: (event) => options.onEvent?.(event),
      send: (to, message) => {
        if (work.failure || this.#isDraining) return;
        if (to === self) this.receive(self, message);
        else transport.send(to, message);
      },
    };
    this.#server = new OprfServerHost(this.#context, bank.next.epoch);
    this.#client = new OprfClientHost(this.#context);
  }

  /** To be closed also when this throws. The lock keeps the nodes of two manifests from granting one budget each. */
  async open(): Promise<void> {
    const {
      fs,
      options: { directory },
    } = this.#context;
    await fileOperation(directory, 'mkdir', () => fs.makeDirectory(directory));
    this.#lock = await FileLock.acquire(fs, join(directory, 'lock'), this.node.processes ?? nodeProcesses);
    await this.#server.open(this.node.directory, this.bank);
    await this.#client.file.open();
  }

  async status(): Promise<OprfStatus> {
    const { usage: meters, wereLost } = this.#server;
    const { cache, largest } = this.#client.file;
    const { backend, threads } = this.#context.pool;
    return {
      usage: meters,
      countsLost: wereLost,
      cached: cache.size,
      isFirst: largest === 0,
      backend,
      threads,
    };
  }

  /** Evaluations in the counts on disk. */
  get granted(): number {
    return this.#server.granted;
  }

  /** Queues a message of the channel `oprf`. */
  receive(from: number, bytes: Uint8Array): void {
    if (!this.node.manifest.banks[from]) return;
    if (bytes.length > MAX_OPRF_MESSAGE) this.#context.emit({ type: 'refused', from, code: 'OPRF_TOO_LONG' });
    else if (this.#inbox.lengthOf(from) >= MAX_QUEUED_OPRF_MESSAGES)
      this.#context.emit({ type: 'refused', from, code: 'OPRF_INBOX_FULL' });
    else this.#inbox.add(from, { from, message: new Uint8Array(bytes) });
    if (!this.#isReading) this.tracker.track(this.#read());
  }

  /** Notes in the counts where the bank stands, before its log does: counts that are behind the log are then an old copy. */
  recordProgress(): Promise<void> {
    return this.#server.recordProgress(this.bank);
  }

  async evaluate(dataset: Dataset): Promise<OprfEvaluationResult> {
    if (this.#preparation) throw oprfHostError('OPRF_UNAVAILABLE', 'those of an epoch are being bought');
    return this.#client.evaluate(this.#expectPlainDataset(dataset));
  }

  /** Buys for an epoch that is about to begin, however many periods that takes. */
  async prepare(dataset: Dataset): Promise<void> {
    this.#expectPlainDataset(dataset);
    const preparation = {};
    this.#preparation = preparation;
    await this.#client.evaluate(dataset).finally(() => {
      if (this.#preparation === preparation) this.#preparation = null;
    });
  }

  /** No epoch waits for the tags of `prepare` any more. They are still bought, unless another dataset is given. */
  abandon(): void {
    this.#preparation = null;
  }

  /** The book as the bank is given it for its next epoch, once `prepare` is done. */
  withOutputs(dataset: Dataset): Promise<Dataset> {
    return this.#client.withFile((file) => file.withOutputs(dataset));
  }

  /** Keeps the witnesses that came with other banks' records. */
  learn(outcome: Outcome | null): void {
    const learned = outcome?.learnedElements;
    if (learned) void this.#client.withFile((file) => file.add(learned));
  }

  async transcript(digest: Uint8Array): Promise<Uint8Array> {
    return this.#client.transcript(expectBytes(digest, 32, 'key digest'));
  }

  /** The node is closing: what is under way ends by itself, and no message of the bank to itself brings more. */
  drain(): void {
    this.#isDraining = true;
  }

  /** Sends and begins nothing any more. */
  stop(failure: unknown): void {
    this.tracker.failure ??= failure;
    this.#client.stop(failure);
    this.tracker.track(this.#context.pool.close());
  }

  /** Stops, and lets go of its folder. */
  async close(reason: unknown): Promise<void> {
    this.stop(reason);
    await this.tracker.settled();
    this.#server.erase();
    await this.#client.file.close().finally(() => this.#lock?.release());
  }

  /** Before any budget is spent on it. */
  #expectPlainDataset(dataset: Dataset): Dataset {
    if (dataset.oprf || !equalBytes(dataset.schema.digest, this.node.manifest.schema.digest))
      throw oprfHostError(
        'OPRF_MISCONFIGURED',
        'a node takes plain records of the schema of its manifest, and tags them itself',
      );
    return dataset;
  }

  /** One message in a turn of the event loop: an epoch waits for one signature to be checked and one to be made. */
  async #read(): Promise<void> {
    this.#isReading = true;
    while (!this.#inbox.isEmpty) {
      await setImmediate();
      const { from, message } = this.#inbox.take();
      await (isOprfRequest(message) ? this.#server : this.#client).receive(from, message);
    }
    this.#isReading = false;
  }
}
