import { randomBytes } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { loadBls } from '../../crypto/bls/bls-load.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { reconcileOutcome } from '../../data/outcome/outcome.js';
import type { ReconcileRequest } from '../../data/outcome/request.js';
import type { Dataset } from '../../data/records/dataset.js';
import { Bank } from '../../protocol/bank.js';
import type { ChainState } from '../../protocol/config/chain.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import type { Evidence } from '../../protocol/evidence/evidence.js';
import type { ReconfigurationSignature } from '../../protocol/reconfiguration/reconfiguration.js';
import { defaultSuite } from '../../protocol/signing/suite.js';
import type { Effects, Output, SealedOutput } from '../../protocol/wire/effects.js';
import { INCARNATION_LENGTH } from '../../protocol/wire/statements.js';
import { expectOprfOptions, OprfHost } from '../oprf/host.js';
import type { NodeOprf } from '../oprf/types.js';
import { DurableEffects } from '../storage/durable-effects.js';
import { BankStore } from '../storage/store.js';
import { type PendingEpoch, ReconfigurationWaiters, Timers } from './awaited.js';
import { channelRefusal, decodeFrame, encodeFrame } from './channels.js';
import { Inbox, type QueuedInput } from './inbox.js';
import { nodeError, skippedError } from './node-error.js';
import { emitOutput, type NodeOptions } from './node-options.js';
import { ownIndex } from './own-keys.js';
import { expectProver, ProofRunner } from './proof-runner.js';
import { HistoryRequestQueue, readHistoryResponse } from './recalls.js';
import { type Clock, nodeClock } from './transport.js';
import { expectEpoch, expectWait, type WaitEnd, type WaitOptions, waitFor } from './wait.js';

export type { NodeOptions };

/**
 * One bank as a process: {@link Bank}, its durable store, its links and its timers.
 *
 * ```ts
 * const node = await Node.open({ directory, manifest, bank: 'bank-a', secrets, transport });
 * const { seal, outcome } = await node.reconcile(dataset);
 * ```
 *
 * Stops at the first failure of its store: it then sends nothing more, and whoever waits gets the failure.
 */
export class Node {
  readonly #inbox: Inbox;
  readonly #historyRequests = new HistoryRequestQueue();
  readonly #timers: Timers;
  readonly #tasks = new Set<Promise<void>>();
  readonly #reconfigurations = new ReconfigurationWaiters();
  readonly #clock: Clock;
  readonly #proofs: ProofRunner;
  #oprf: OprfHost | null = null;
  #run: PendingEpoch | null = null;
  #working: Promise<void> | null = null;
  #failure: unknown = null;
  #closing: Promise<void> | null = null;
  /** A dataset that waits until this bank may begin. */
  #readyDataset: Dataset | null = null;

  private constructor(
    private readonly options: NodeOptions,
    private readonly store: BankStore,
    private readonly core: Bank,
  ) {
    this.#inbox = new Inbox(options.manifest.size);
    this.#clock = options.clock ?? nodeClock;
    this.#timers = new Timers(this.#clock, (id) => this.#enqueue({ input: { type: 'timer', id } }));
    this.#proofs = new ProofRunner(options, (result) =>
      result.type === 'refused' ? emitOutput(this.options, result) : this.#enqueue({ input: result }),
    );
  }

  /**
   * Opens the store, restores the bank from it, begins to listen, and asks the other banks what was sealed meanwhile.
   * @throws {@link NodeError}, `LogError`, `OprfHostError` or `OprfProtocolError`
   */
  static async open(options: NodeOptions): Promise<Node> {
    const { manifest, bank, secrets } = options;
    const suite = options.suite ?? defaultSuite(await loadBls());
    const index = ownIndex(manifest, bank, secrets, suite);
    expectProver(options);
    expectOprfOptions(options);
    const store = await BankStore.open(options);
    let oprf: OprfHost | null = null;
    try {
      const { chain, entries: log } = store;
      const incarnation = new Uint8Array(randomBytes(INCARNATION_LENGTH));
      const core = new Bank({ manifest, index, secrets, suite, log, chain, incarnation });
      const node = new Node(options, store, core);
      if (manifest.oprf) {
        const send = (to: number, message: Uint8Array) =>
          options.transport.send(to, encodeFrame('oprf', message));
        oprf = new OprfHost({ ...options, suite, transport: { send }, clock: node.#clock }, core, (error) =>
          node.#stop(error),
        );
        node.#oprf = oprf;
        await oprf.open();
      }
      await options.transport.start((from, bytes) => node.#receive(from, bytes));
      node.#enqueue({ input: { type: 'catch-up' } });
      return node;
    } catch (error) {
      await Promise.all([oprf?.close(error), store.close()]);
      throw error;
    }
  }

  /** Where the chain goes on: what a store of the successor of this manifest begins with, after `ConfigurationHistory.succeed`. */
  get next(): ChainState {
    return this.core.next;
  }

  /** The epoch under way, or the next one to start. */
  get epoch(): number {
    return this.core.chain.epoch;
  }

  /** Whether this bank lost its log, and follows without signing anything. */
  get abstains(): boolean {
    return this.core.abstains;
  }

  /** Every fault this bank has proof of. */
  get evidence(): readonly Evidence[] {
    return this.core.evidence;
  }

  /** Null where the profile is `shared`. */
  get oprf(): NodeOprf | null {
    return this.#oprf;
  }

  /** @internal Grows with all that its log makes durable: a signer knows an older copy by it. */
  get position(): number {
    return this.store.chain.epoch * 2 ** 24 + this.store.entries.length;
  }

  /** @internal Evaluations in its counts on disk: the same for those. */
  get granted(): number {
    return this.#oprf?.granted ?? 0;
  }

  /** Why the node stopped by itself; null while it has not. */
  get failure(): unknown {
    return this.#failure;
  }

  /** Waits until everything that has reached this node so far was handled and is durable. */
  async settled(): Promise<void> {
    while (this.#working || this.#tasks.size > 0 || this.#oprf?.tracker.tasks.size)
      await Promise.all([this.#working, ...this.#tasks, this.#oprf?.tracker.settled()]);
  }

  /**
   * Takes part in the next epoch with these records, and waits for its seal. After a restart in an epoch, with the same
   * records as before. They are plain ones: under the private profile, the node first buys the tags that they lack,
   * and waits for renewals of the budget if it has to.
   *
   * A bank without its log begins once it has heard enough others. `outcome` is null when this bank is behind; compare
   * its `root` with `seal.root` before you use it. A result may be given again after a crash.
   *
   * The wait ends by `signal` or `timeoutMs` with `NODE_WAIT_OVER`. An epoch that has begun goes on: what this bank signed
   * stands, the others count on it, and its seal comes as the output `sealed`; until then the node is busy. One that had not
   * begun is not begun. After a seal keep the node open for the others for `lingerMs`.
   *
   * @throws {@link NodeError}; `WAL_CONFLICT` when the records are others than before the restart and this bank leads
   * (one that does not is left out of the inputs then); or why the node stopped
   */
  async reconcile(dataset: Dataset, wait: WaitOptions = {}): Promise<SealedOutput> {
    expectWait(wait);
    if (this.#failure) throw this.#failure;
    if (this.#run) throw nodeError({ code: 'NODE_BUSY', epoch: this.epoch }, 'an epoch is under way');
    if (wait.signal?.aborted) throw this.#abandon('aborted');
    const sealed = new Promise<SealedOutput>((resolve, reject) => {
      this.#run = {
        resolve,
        reject,
        dataset,
        expectedEpoch: wait.epoch,
        overrideSets: wait.overrideSets,
        epoch: null,
      };
    });
    void this.#prepare(this.#run!);
    return waitFor(sealed, wait, this.#clock, (by) => this.#abandon(by));
  }

  async #prepare(run: PendingEpoch): Promise<void> {
    try {
      if (this.#oprf) await this.#oprf.prepare(run.dataset);
      if (this.#run === run) this.#readyDataset = run.dataset;
      this.#wake();
    } catch (error) {
      if (this.#run === run) this.#run = null;
      run.reject(error);
    }
  }

  /** Nobody waits for the run any more: forgotten if it has not begun. */
  #abandon(by: WaitEnd): unknown {
    const began = typeof this.#run?.epoch === 'number';
    if (!began) [this.#run, this.#readyDataset] = [null, null];
    this.#oprf?.abandon();
    const text = began ? 'the epoch goes on' : 'the epoch had not begun, and is not begun';
    return nodeError({ code: 'NODE_WAIT_OVER', epoch: this.epoch, by, began }, `the wait is over: ${text}`);
  }

  /**
   * Signs that `successor` succeeds this manifest from `epoch` on, once it is durable that it did: see
   * `reconfigurationStatement` for what that promises. A quorum of these signatures makes a `Reconfiguration`.
   * @throws `WAL_CONFLICT` when this bank has signed something of that epoch or later, or another successor;
   * `WAL_TOO_FAR_AHEAD` when that epoch is later than the one after the next to be sealed
   */
  signReconfiguration(successor: Manifest, epoch: number): Promise<ReconfigurationSignature> {
    if (this.#failure) return Promise.reject(this.#failure);
    return this.#reconfigurations.request(epoch, (refused) =>
      this.#enqueue({ input: { type: 'reconfigure', epoch, successor }, onRefused: refused }),
    );
  }

  /** Asks the others again what was sealed: for a host that knows it was cut off. */
  catchUp(): void {
    this.#enqueue({ input: { type: 'catch-up' } });
  }

  /** A page of encoded sealed epochs from `epoch` on; null where the store begins later. @throws `LogError` */
  history(epoch: number): Promise<Uint8Array[] | null> {
    return this.store.page(epoch);
  }

  /** Stops listening, finishes what has reached it, and closes the store. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    const closed = nodeError({ code: 'NODE_CLOSED' }, 'the node is closed');
    this.#oprf?.drain();
    this.#proofs.close();
    if (!this.#failure) await this.options.transport.stop();
    await this.settled();
    const clean = this.#failure === null;
    this.#stop(closed);
    try {
      // Whoever closes has had the result of an epoch that is over, and is not given it again.
      if (clean && this.core.next.epoch > this.store.chain.epoch)
        await this.store.advance(this.core.next, []);
    } finally {
      await Promise.all([this.#oprf?.close(closed), this.store.close()]);
    }
  }

  #receive(from: number, bytes: Uint8Array): void {
    if (this.#failure || !this.options.manifest.banks[from]) return;
    try {
      const { channel, message } = decodeFrame(bytes);
      if (channel === 'oprf' && this.#oprf) this.#oprf.receive(from, message);
      else if (channel !== 'epochs') emitOutput(this.options, channelRefusal(from, channel));
      else if (this.#inbox.receive(from, message) === 'full')
        emitOutput(this.options, { type: 'refused', from, code: 'NODE_INBOX_FULL' });
    } catch (error) {
      this.#stop(error);
    }
    this.#wake();
  }

  #enqueue(queued: QueuedInput): void {
    if (this.#failure) return;
    this.#inbox.add(queued);
    this.#wake();
  }

  /** One loop at a time: a step's effects are carried out before the next step's. */
  #wake(): void {
    if (this.#working || this.#failure) return;
    this.#working = this.#loop().finally(() => {
      this.#working = null;
      if (this.#busy) this.#wake();
    });
  }

  get #busy(): boolean {
    return !this.#failure && (!this.#inbox.isEmpty || this.#startable);
  }

  get #startable(): boolean {
    return this.#readyDataset !== null && !this.core.hasAmnesia;
  }

  async #loop(): Promise<void> {
    try {
      await Promise.resolve(); // so that what comes in at one moment becomes durable at one go
      while (this.#busy) {
        const batch = this.#inbox.take();
        const steps = batch.flatMap((queued) => this.#step(queued));
        const plain = this.#startable ? this.#readyDataset : null;
        const dataset = plain && this.#oprf ? await this.#oprf.withOutputs(plain) : plain;
        if (dataset && plain === this.#readyDataset) steps.push(...this.#start(dataset));
        if (this.#oprf) await this.#oprf.recordProgress();
        this.#perform(await DurableEffects.persist(this.store, this.core, steps));
        if (batch.some(({ input }) => 'request' in input)) this.#historyRequests.answered();
        this.#answerHistoryRequest();
        // Steps that ask for nothing to be kept wait for nothing: timers and links would, for as long as messages come.
        if (this.#busy) await setImmediate();
      }
    } catch (error) {
      this.#stop(error);
    }
  }

  #step({ input, onRefused: refused }: QueuedInput): Effects[] {
    try {
      return [this.core.step(input)];
    } catch (error) {
      if (!refused) throw error;
      refused(error);
      return [];
    }
  }

  /** Only what contradicts the log throws, and then nothing was signed. */
  #start(dataset: Dataset): Effects[] {
    this.#readyDataset = null;
    try {
      expectEpoch(this.#run?.expectedEpoch, this.core.next.epoch);
      const steps = [this.core.step({ type: 'start', dataset, overrideSets: this.#run?.overrideSets })];
      if (this.#run) this.#run.epoch = this.core.chain.epoch;
      return steps;
    } catch (error) {
      this.#run?.reject(error);
      this.#run = null;
      return [];
    }
  }

  #perform({ send, timers, output }: DurableEffects): void {
    if (this.#failure) return;
    const { transport } = this.options;
    // A broadcast names the same bytes for every receiver, and is copied only once.
    const frames = new Map<Uint8Array, Uint8Array>();
    for (const { to, bytes } of send) {
      const frame = frames.get(bytes) ?? encodeFrame('epochs', bytes);
      frames.set(bytes, frame);
      transport.send(to, frame);
    }
    for (const { id, after } of timers) this.#timers.set(id, after);
    for (const event of output) this.#onOutput(event);
  }

  #onOutput(event: Output): void {
    const work = this.#proofs.onOutput(event);
    if (work) this.#inBackground(work);
    if (event.type === 'prove') return; // its witnesses are not for a listener, which may log them
    if (event.type === 'reconcile') this.#inBackground(this.#reconcile(event.epoch, event.request));
    if (event.type === 'history-request') this.#historyRequests.add(event.request);
    // What was under way was dropped: it begins again, without signatures, once other banks have been heard.
    if (event.type === 'amnesia' && typeof this.#run?.epoch === 'number')
      this.#readyDataset = this.#run.dataset;
    emitOutput(this.options, event);
    if (event.type === 'sealed') this.#oprf?.learn(event.outcome);
    if (event.type === 'reconfiguration-signed') this.#reconfigurations.resolve(event);
    if (event.type === 'skipped' && this.#run && (this.#run.epoch ?? Infinity) < event.chain.epoch) {
      this.#run.reject(skippedError(this.#run.epoch!, event.chain.epoch));
      [this.#run, this.#readyDataset] = [null, null];
    }
    if (event.type === 'sealed' && this.#run?.epoch === event.epoch) {
      const { resolve } = this.#run;
      this.#run = null;
      this.#readyDataset = null;
      resolve(event);
    }
  }

  /** Goes on beside the steps. A failure stops the node. */
  #inBackground(task: Promise<void>): void {
    const done = task.catch((error) => this.#stop(error)).finally(() => this.#tasks.delete(done));
    this.#tasks.add(done);
  }

  async #reconcile(epoch: number, request: ReconcileRequest): Promise<void> {
    try {
      const compute = this.options.reconcile ?? reconcileOutcome;
      this.#enqueue({ input: { type: 'reconciled', epoch, outcome: await compute(request) } });
    } catch (cause) {
      const text = `the result of epoch ${epoch} was not computed: ${String(cause)}`;
      this.#run?.reject(nodeError({ code: 'NODE_RECONCILE_FAILED', epoch }, text, cause));
      this.#run = null;
    }
  }

  /** Begins to answer the next bank that asked for sealed epochs, unless one is being answered. */
  #answerHistoryRequest(): void {
    const request = this.#failure ? null : this.#historyRequests.next();
    if (request)
      this.#inBackground(readHistoryResponse(this.store, request).then((input) => this.#enqueue({ input })));
  }

  /** Sends nothing any more. */
  #stop(failure: unknown): void {
    if (this.#failure) return;
    this.#failure = failure;
    this.#inbox.clear();
    this.#proofs.close();
    this.#oprf?.stop(failure);
    this.#timers.clear();
    this.#reconfigurations.fail(failure);
    this.#run?.reject(failure);
    this.#run = null;
    this.#readyDataset = null;
    if (isConcordatError(failure, 'NODE_CLOSED')) return;
    void this.options.transport.stop();
    this.options.onFailure?.(failure);
  }
}
