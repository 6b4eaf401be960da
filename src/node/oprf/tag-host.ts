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
import { Lock } from '../storage/lock.js';
import { attempt } from '../storage/log-error.js';
import { nodeProcesses } from '../storage/processes.js';
import type { StoreOptions } from '../storage/store.js';
import { Buying } from './buying.js';
import { type BankStanding, type TagContext, Work } from './context.js';
import {
  type NodeTags,
  type TagOptions,
  type TagReport,
  type TagStanding,
  tagHostError,
} from './contract.js';
import { Pool } from './pool.js';
import { Serving } from './serving.js';
import { Turns } from './turns.js';

/** Messages of one bank that may wait, a megabyte: four times what an honest one has under way. */
export const MAX_TAG_MESSAGES = 64;

/** The node that tags are for. */
interface Surroundings extends StoreOptions {
  readonly tags?: TagOptions | undefined;
  readonly secrets: BankSecrets;
  readonly suite: Suite;
  readonly transport: Pick<TagContext, 'send'>;
  readonly clock: Pick<TagContext, 'after'>;
}

/** Refuses options that do not fit the manifest. @throws `TAGS_UNFIT` */
export function expectTagOptions({ manifest, tags }: Pick<Surroundings, 'manifest' | 'tags'>): void {
  if (!manifest.oprf) return;
  if (typeof tags?.directory !== 'string' || tags.share === undefined)
    throw tagHostError(
      'TAGS_UNFIT',
      'the profile is private, so the node needs `tags`, with a share and a directory',
    );
  const { threads = 0, patienceMs = 1 } = tags;
  if (!Number.isSafeInteger(threads) || threads < 0 || !Number.isSafeInteger(patienceMs) || patienceMs < 1)
    throw tagHostError('TAGS_UNFIT', 'threads is a whole number from 0, and patienceMs one from 1');
}

/** The tags of a node that has any. @throws `TAGS_UNFIT` */
export function expectTags(host: NodeTags | null): NodeTags {
  if (!host) throw tagHostError('TAGS_UNFIT', 'the manifest has the shared profile');
  return host;
}

/** Server and client of tags beside a bank's epochs, on its links. Their messages have queues of their own. */
export class TagHost implements NodeTags {
  readonly work: Work;
  readonly #context: TagContext;
  readonly #serving: Serving;
  readonly #buying: Buying;
  readonly #inbox = new Turns<{ from: number; message: Uint8Array }>();
  #isReading = false;
  #isResting = false;
  /** Stands for the buying that an epoch waits for, which `buy` must not supersede. */
  #preparation: object | null = null;
  #lock: Lock | null = null;

  constructor(
    private readonly node: Surroundings,
    private readonly bank: BankStanding,
    onFailure: (failure: unknown) => void,
  ) {
    const { manifest, secrets, suite, transport, clock, fileSystem: fs = nodeFileSystem } = node;
    const [options, self, work] = [node.tags!, manifest.indexOf(node.bank), new Work(onFailure)];
    this.work = work;
    this.#context = {
      ...{ options, fs, work, name: node.bank },
      party: { manifest, secrets, bank: self, identity: suite.identity },
      now: () => Math.floor((options.now ?? Date.now)()),
      pool: new Pool(options.threads ?? availableParallelism()),
      after: (milliseconds, ring) => (work.failure ? () => {} : clock.after(milliseconds, ring)),
      tell: (event) => options.onEvent?.(event),
      send: (to, message) => {
        if (work.failure || this.#isResting) return;
        if (to === self) this.receive(self, message);
        else transport.send(to, message);
      },
    };
    this.#serving = new Serving(this.#context, bank.next.epoch);
    this.#buying = new Buying(this.#context);
  }

  /** To be closed also when this throws. The lock keeps the nodes of two manifests from granting one budget each. */
  async open(): Promise<void> {
    const {
      fs,
      options: { directory },
    } = this.#context;
    await attempt(directory, 'mkdir', () => fs.makeDirectory(directory));
    this.#lock = await Lock.take(fs, join(directory, 'lock'), this.node.processes ?? nodeProcesses);
    await this.#serving.open(this.node.directory, this.bank);
    await this.#buying.file.open();
  }

  async standing(): Promise<TagStanding> {
    const { meters, wereLost } = this.#serving;
    const { cache, largest } = this.#buying.file;
    const { backend, threads } = this.#context.pool;
    return { meters, countsLost: wereLost, kept: cache.size, isFirst: largest === 0, backend, threads };
  }

  /** Evaluations in the counts on disk. */
  get granted(): number {
    return this.#serving.granted;
  }

  /** Queues a message of the channel `oprf`. */
  receive(from: number, bytes: Uint8Array): void {
    if (!this.node.manifest.banks[from]) return;
    if (bytes.length > MAX_OPRF_MESSAGE) this.#context.tell({ type: 'refused', from, code: 'TAGS_TOO_LONG' });
    else if (this.#inbox.waiting(from) >= MAX_TAG_MESSAGES)
      this.#context.tell({ type: 'refused', from, code: 'TAGS_INBOX_FULL' });
    else this.#inbox.add(from, { from, message: new Uint8Array(bytes) });
    if (!this.#isReading) this.work.watch(this.#read());
  }

  /** Notes in the counts where the bank stands, before its log does: counts that are behind the log are then an old copy. */
  follow(): Promise<void> {
    return this.#serving.note(this.bank);
  }

  async buy(book: Dataset): Promise<TagReport> {
    if (this.#preparation) throw tagHostError('TAGS_UNAVAILABLE', 'those of an epoch are being bought');
    return this.#buying.buy(this.#expectBook(book));
  }

  /** Buys for an epoch that is about to begin, however many periods that takes. */
  async prepare(book: Dataset): Promise<void> {
    this.#expectBook(book);
    const preparation = {};
    this.#preparation = preparation;
    await this.#buying.buy(book).finally(() => {
      if (this.#preparation === preparation) this.#preparation = null;
    });
  }

  /** No epoch waits for the tags of `prepare` any more. They are still bought, unless another dataset is given. */
  abandon(): void {
    this.#preparation = null;
  }

  /** The book as the bank is given it for its next epoch, once `prepare` is done. */
  take(book: Dataset): Promise<Dataset> {
    return this.#buying.withFile((file) => file.take(book));
  }

  /** Keeps the witnesses that came with other banks' records. */
  learn(outcome: Outcome | null): void {
    const learnt = outcome?.learnedElements;
    if (learnt) void this.#buying.withFile((file) => file.add(learnt));
  }

  async transcript(digest: Uint8Array): Promise<Uint8Array> {
    return this.#buying.transcript(expectBytes(digest, 32, 'key digest'));
  }

  /** The node is closing: what is under way ends by itself, and no message of the bank to itself brings more. */
  rest(): void {
    this.#isResting = true;
  }

  /** Sends and begins nothing any more. */
  stop(failure: unknown): void {
    this.work.failure ??= failure;
    this.#buying.stop(failure);
    this.work.watch(this.#context.pool.close());
  }

  /** Stops, and lets go of its folder. */
  async close(reason: unknown): Promise<void> {
    this.stop(reason);
    await this.work.settled();
    this.#serving.erase();
    await this.#buying.file.close().finally(() => this.#lock?.release());
  }

  /** Before any budget is spent on it. */
  #expectBook(book: Dataset): Dataset {
    if (book.oprf || !equalBytes(book.schema.digest, this.node.manifest.schema.digest))
      throw tagHostError(
        'TAGS_UNFIT',
        'a node takes plain records of the schema of its manifest, and tags them itself',
      );
    return book;
  }

  /** One message in a turn of the event loop: an epoch waits for one signature to be checked and one to be made. */
  async #read(): Promise<void> {
    this.#isReading = true;
    while (!this.#inbox.isEmpty) {
      await setImmediate();
      const { from, message } = this.#inbox.take();
      await (isOprfRequest(message) ? this.#serving : this.#buying).receive(from, message);
    }
    this.#isReading = false;
  }
}
