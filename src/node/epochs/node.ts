/**
 * Runs the reconciliation protocol in a real process. The core is a pure state machine, which a `Host` drives. This
 * folder gives it its store, its callers and its slow work: results, proofs and reads of history.
 */

import type { ChainState } from '../../consortium/manifest/chain.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { ReconfigurationSignature } from '../../consortium/reconfiguration/reconfiguration.js';
import { defaultSuite } from '../../consortium/signing/suite.js';
import { loadBls } from '../../crypto/bls/load.js';
import { DeviceError, isConcordatError } from '../../crypto/encoding/error.js';
import type { Base, BaseStore } from '../../data/base/base.js';
import type { Claims } from '../../data/base/claims.js';
import { reconcileOutcome } from '../../data/outcome/outcome.js';
import type { ReconcileRequest } from '../../data/outcome/request.js';
import type { Dataset } from '../../data/records/dataset.js';
import { type Clock, nodeClock } from '../../host/clock.js';
import { Host, messageInput } from '../../host/host.js';
import type { Receiver } from '../../host/inbox.js';
import { realEnvironment } from '../../host/real-environment.js';
import type { StoredBases } from '../../host/storage/base-store.js';
import { channelRefusal, decodeFrame, encodeFrame } from '../../host/transport/channels.js';
import { Bank, type BankCoreOptions } from '../../protocol/bank.js';
import { BankDriver } from '../../protocol/bank-driver.js';
import type { Evidence } from '../../protocol/evidence/format.js';
import { historyResponse } from '../../protocol/sync/history-requests.js';
import type { Effects, Input, Output, SealedOutput } from '../../protocol/wire/effects.js';
import { INCARNATION_LENGTH } from '../../protocol/wire/statements.js';
import { facility } from '../../system/platform.js';
import { randomBytes } from '../../system/random.js';
import { expectOprfOptions, OprfHost } from '../oprf/host.js';
import type { NodeOprf } from '../oprf/types.js';
import { asClaims } from '../storage/claims-segments.js';
import type { EpochRun } from '../storage/run-store.js';
import { BankStore, openBankBases } from '../storage/store.js';
import { nodeError, skippedError } from './node-error.js';
import { emitOutput, type NodeOptions } from './node-options.js';
import { ownIndex } from './own-keys.js';
import { expectProver, ProofRunner } from './proof-runner.js';

export type { NodeOptions };

/** Creates a node's protocol core. On a simulated computer it may be a Byzantine one. */
export const coreFactory = facility((options: BankCoreOptions) => new Bank(options));

/** A call of `Node.reconcile` that waits for its seal. */
interface PendingEpoch {
  readonly resolve: (sealed: SealedOutput) => void;
  readonly reject: (error: unknown) => void;
  readonly claims: Claims;
  readonly run: number | undefined;
  readonly expectedEpoch: number | undefined;
}

/** A call of `Node.signReconfiguration` that waits for the bank's signature. */
interface PendingSignature {
  readonly epoch: number;
  /** Whether the bank gives up the epoch, if it has begun it. */
  readonly abandons: boolean;
  readonly resolve: (signed: ReconfigurationSignature) => void;
  readonly reject: (error: unknown) => void;
}

/** An input of the bank, or one that the node handles on the bank's behalf. */
type NodeInput =
  | Input
  /** Causes a batch, in which a pending call of `Node.reconcile` can advance. */
  | { readonly type: 'wake' }
  | { readonly type: 'sign-successor'; readonly successor: Manifest; readonly pending: PendingSignature };

/** Puts a step's messages on their channel. A broadcast names the same bytes for every receiver, and is copied once. */
function framed(effects: Effects): Effects {
  const frames = new Map<Uint8Array, Uint8Array>();
  const send = effects.send.map(({ to, bytes }) => {
    const frame = frames.get(bytes) ?? encodeFrame('epochs', bytes);
    frames.set(bytes, frame);
    return { to, bytes: frame };
  });
  return { ...effects, send };
}

/** Claims against a base without rows are the bank's whole table, which the bank can compare with any base. */
const inputOf = (claims: Claims): { dataset: Dataset } | { claims: Claims } =>
  claims.base.summary.rows === 0 ? { dataset: claims.records } : { claims };

/**
 * One bank in a process: a {@link Bank} with its durable store, its links and its timers.
 *
 * The node stops at the first failure of its store or its hardware token. It then sends nothing more, and pending calls reject with
 * that failure.
 */
export class Node {
  readonly #host: Host<NodeInput, Effects>;
  readonly #receiveMessage: Receiver;
  readonly #driver: BankDriver<PendingEpoch>;
  readonly #reconfigurations = new Set<PendingSignature>();
  readonly #clock: Clock;
  readonly #proofs: ProofRunner;
  #oprf: OprfHost | null = null;
  /** The pending calls of `reconcile`. At most one has started, and at most one waits to move its epoch. */
  #calls: PendingEpoch[] = [];
  #failure: unknown = null;
  #closing: Promise<void> | null = null;
  /** The call whose records the last write has stored. The next batch begins by starting it. */
  #stored: { readonly call: PendingEpoch; readonly claims: Claims } | null = null;

  private constructor(
    private readonly options: NodeOptions,
    private readonly store: BankStore,
    private readonly storedBases: StoredBases,
    private readonly core: Bank,
  ) {
    this.#clock = options.clock ?? nodeClock;
    this.#host = new Host<NodeInput, Effects>(
      {
        step: (inputs) =>
          [...this.#startStored(), ...inputs.flatMap((input) => this.#step(input))].map(framed),
        write: (steps) => this.#write(steps),
        report: (step) => this.#driver.report(step),
        onFailure: (failure) => this.#stop(failure),
      },
      realEnvironment((to, frame) => options.transport.send(to, frame), this.#clock),
    );
    this.#driver = new BankDriver(core, {
      reconcile: ({ epoch, request }) => this.#host.track(this.#reconcile(epoch, request)),
      loadRecords: ({ epoch, run }) => this.#host.track(this.#loadRun(epoch, run)),
      readHistory: (request) =>
        this.#host.track(
          store.page(request.epoch).then((page) => historyResponse(request, page, store.offer)),
        ),
      onOutput: (event) => this.#onOutput(event),
      onEnd: (epoch, event) => {
        for (const { resolve, reject } of this.#takeCalls())
          if (event.type === 'sealed') resolve(event);
          else reject(skippedError(epoch, event.chain.epoch));
      },
    });
    this.#receiveMessage = this.#host.connect(options.manifest.size, messageInput);
    this.#proofs = new ProofRunner(options, (refusal) => emitOutput(options, refusal));
  }

  /**
   * Opens the store, restores the bank from it, starts listening, and asks the other banks for the seals that
   * it missed.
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
    let bases: StoredBases | null = null;
    try {
      await options.recover?.(store);
      bases = await openBankBases(options);
      const { chain, entries: log } = store;
      const incarnation = new Uint8Array(randomBytes(INCARNATION_LENGTH));
      const core = coreFactory()({ manifest, index, secrets, suite, log, chain, incarnation, bases });
      const node = new Node(options, store, bases, core);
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
      node.#host.add({ type: 'catch-up' });
      return node;
    } catch (error) {
      bases?.close();
      await Promise.all([oprf?.close(error), store.close()]);
      throw error;
    }
  }

  /**
   * The chain state after the last seal. After `ConfigurationHistory.succeed`, the store for the successor
   * manifest starts from it.
   */
  get next(): ChainState {
    return this.core.next;
  }

  /** The epoch in progress, or else the next one to start. */
  get epoch(): number {
    return this.core.chain.epoch;
  }

  /** The base of the first unsealed epoch, or null while the bank fetches it. */
  get base(): Base | null {
    return this.core.base;
  }

  /** The bases that the bank holds. They are readable until the node is closed. */
  get bases(): BaseStore {
    return this.storedBases;
  }

  /** Whether this bank is following the protocol without signing, because it lost its log. */
  get abstains(): boolean {
    return this.core.abstains;
  }

  /** Whether the bank has cast no vote that a seal of the first unsealed epoch could contain. */
  get mayAbandon(): boolean {
    return this.core.mayAbandon;
  }

  /** The evidence that this bank holds of other banks' faults. */
  get evidence(): readonly Evidence[] {
    return this.core.evidence;
  }

  /** The node's OPRF client and server; null under the `shared` profile. */
  get oprf(): NodeOprf | null {
    return this.#oprf;
  }

  /** The error that stopped the node; null while it runs. */
  get failure(): unknown {
    return this.#failure;
  }

  /** Waits until every input received so far has been handled and is durable. */
  async settled(): Promise<void> {
    while (!this.#host.isIdle || this.#oprf?.isIdle === false)
      await Promise.all([this.#host.settled(), this.#oprf?.settled()]);
  }

  /**
   * Takes part in the next epoch with a whole dataset, or with claims against {@link Node.base}, and waits for
   * its seal. After a restart in the middle of an epoch, pass the same records again, or those of a later `run`.
   * Pass plain records: under the private profile, the node first requests the
   * missing OPRF evaluations, waiting for budget renewals if necessary.
   *
   * A bank that lost its log starts only after enough other banks have replied. `outcome` is null if this
   * bank is behind; otherwise compare its `root` with `seal.root` before you use it. A result may be
   * delivered again after a crash.
   *
   * After a seal, keep the node open for `lingerMs` to serve the other banks.
   *
   * A quorum must name the same run, which is 0 by default. A call with a later run and new records moves the epoch to
   * that run, from the next view on if the current one has begun. The earlier call, which must have named a run too,
   * then rejects with `NODE_RUN_REPLACED`. The seal may still name an earlier run, if its value may have been decided.
   *
   * @param target the epoch and the run that the records are meant for
   * @throws {@link NodeError}; `WAL_CONFLICT` if this bank leads and the records differ from those before the
   * restart (a bank that does not lead is left out of the inputs instead); or the error that stopped the node
   */
  async reconcile(records: Dataset | Claims, target: Partial<EpochRun> = {}): Promise<SealedOutput> {
    if (this.#failure) throw this.#failure;
    if (this.#isBusyFor(target))
      throw nodeError({ code: 'NODE_BUSY', epoch: this.epoch }, 'an epoch is in progress');
    const { run, epoch: expectedEpoch } = target;
    const claims = asClaims(records, this.bases);
    const sealed = new Promise<SealedOutput>((resolve, reject) => {
      this.#calls.push({ resolve, reject, claims, run, expectedEpoch });
    });
    const call = this.#calls.at(-1)!;
    this.#replace((earlier) => earlier !== this.#driver.started?.call, call);
    void this.#prepare(call);
    return sealed;
  }

  /**
   * Returns the runs of an epoch whose claims the bank may still ask for. Returns null if that is unknown, because the
   * bank has left the epoch in a step that may not be durable yet.
   */
  neededRuns(epoch: number): number[] | null {
    if (epoch !== this.next.epoch) return null;
    return [...this.core.neededRuns, ...this.#calls.flatMap(({ run }) => run ?? [])];
  }

  /** Whether `reconcile` refuses these options, because they do not move the pending epoch. */
  #isBusyFor({ epoch, run = 0 }: Partial<EpochRun>): boolean {
    const last = this.#calls.at(-1);
    if (!last) return false;
    const pendingEpoch = this.#driver.started?.epoch ?? last.expectedEpoch ?? this.core.next.epoch;
    return run <= (last.run ?? Infinity) || (epoch ?? pendingEpoch) !== pendingEpoch;
  }

  /** Rejects the selected calls, because `call` has replaced them. */
  #replace(isReplaced: (earlier: PendingEpoch) => boolean, call: PendingEpoch): void {
    const detail = { code: 'NODE_RUN_REPLACED', epoch: this.core.next.epoch, run: call.run ?? 0 } as const;
    for (const earlier of this.#calls.filter((each) => each !== call && isReplaced(each))) {
      this.#cancel(earlier);
      earlier.reject(
        nodeError(detail, `the call for run ${detail.run} has replaced this one, and gets the seal`),
      );
    }
  }

  async #prepare(call: PendingEpoch): Promise<void> {
    try {
      if (this.#oprf) await this.#oprf.prepare(call.claims);
      if (this.#calls.at(-1) === call) this.#driver.offer(call);
      this.#host.add({ type: 'wake' });
    } catch (error) {
      this.#cancel(call);
      call.reject(error);
    }
  }

  /** Forgets a pending call. */
  #cancel(call: PendingEpoch): void {
    this.#calls = this.#calls.filter((other) => other !== call);
    this.#driver.cancel(call);
  }

  /**
   * Signs that `successor` replaces this manifest from `epoch` on, and resolves once that is durable. See
   * `reconfigurationStatement` for what the signature promises. The signatures of a quorum make a
   * `Reconfiguration`.
   * @throws `WAL_CONFLICT` if this bank has signed another successor, or anything in that epoch or a later
   * one; `WAL_TOO_FAR_AHEAD` if that epoch is more than one after the next to be sealed
   */
  signReconfiguration(
    successor: Manifest,
    epoch: number,
    abandons = false,
  ): Promise<ReconfigurationSignature> {
    if (this.#failure) return Promise.reject(this.#failure);
    return new Promise((resolve, reject) => {
      const pending = { epoch, abandons, resolve, reject };
      this.#reconfigurations.add(pending);
      this.#host.add({ type: 'sign-successor', successor, pending });
    });
  }

  /**
   * Withdraws the records of a run because they have grown too old. The bank finishes the view that is using
   * them, and any value that may have been decided, but offers them for no other draft. The call of
   * {@link Node.reconcile} stays pending until the epoch is sealed or a call for a later run replaces it.
   */
  withdraw(epoch: number, run: number): void {
    this.#host.add({ type: 'withdraw', epoch, run });
  }

  /** Deletes the bases that were stored before the one with this root, once no other bank is fetching one. */
  pruneBases(before: Uint8Array): void {
    this.#host.add({ type: 'prune-bases', before });
  }

  /** Asks the other banks again for missed seals. Call it after a known loss of connectivity. */
  catchUp(): void {
    this.#host.add({ type: 'catch-up' });
  }

  /** Reports that an epoch is due and cannot begin, so that a bank that lacks the base is served again. */
  reportStall(epoch: number): void {
    this.#host.add({ type: 'stalled', epoch });
  }

  /**
   * Returns a page of encoded sealed epochs from `epoch` on, or null if the stored history starts later.
   * @throws `LogError`
   */
  history(epoch: number): Promise<Uint8Array[] | null> {
    return this.store.page(epoch);
  }

  /** Stops listening, handles the inputs already received, and closes the store. */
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
      // The caller has received the result of the finished epoch, so it must not be delivered again on
      // reopening.
      if (clean && this.core.next.epoch > this.store.chain.epoch)
        await this.store.advance(this.core.next, []);
    } finally {
      this.storedBases.close();
      await Promise.all([this.#oprf?.close(closed), this.store.close()]);
    }
  }

  #receive(from: number, bytes: Uint8Array): void {
    if (this.#failure || !this.options.manifest.banks[from]) return;
    try {
      const { channel, message } = decodeFrame(bytes);
      const receiver = channel && this.options.receivers?.[channel];
      if (receiver) receiver(from, message);
      else if (channel === 'oprf' && this.#oprf) this.#oprf.receive(from, message);
      else if (channel !== 'epochs') emitOutput(this.options, channelRefusal(from, channel));
      else if (this.#receiveMessage(from, message) === 'full')
        emitOutput(this.options, { type: 'refused', from, code: 'NODE_INBOX_FULL' });
    } catch (error) {
      this.#stop(error);
    }
  }

  #step(input: NodeInput): Effects[] {
    if (input.type === 'wake') return [];
    if (input.type === 'sign-successor') return this.#signSuccessor(input.successor, input.pending);
    this.#driver.onInput(input);
    return [this.core.step(input)];
  }

  /** Asks the bank for its signature. A refusal concerns only the caller, but a failed token stops the node. */
  #signSuccessor(successor: Manifest, pending: PendingSignature): Effects[] {
    try {
      return [
        this.core.step({ type: 'reconfigure', epoch: pending.epoch, successor, abandons: pending.abandons }),
      ];
    } catch (error) {
      if (error instanceof DeviceError) throw error;
      this.#reconfigurations.delete(pending);
      pending.reject(error);
      return [];
    }
  }

  /**
   * Makes the steps durable. Seals are written first, because a log ahead of the history would leave the bank
   * unable to prove its chain.
   */
  async #write(steps: readonly Effects[]): Promise<void> {
    const { store, core } = this;
    if (this.#oprf) await this.#oprf.recordProgress();
    for (const event of steps.flatMap((step) => step.output)) {
      if (event.type === 'sealed') await store.appendSeal(event);
      if (event.type === 'skipped') await store.skip(event.chain.epoch);
    }
    const entries = steps.flatMap((step) => step.persist);
    if (core.chain.epoch > store.chain.epoch) await store.advance(core.chain, entries);
    else await store.append(entries);
    if (this.#driver.due) await this.#storeCall(this.#driver.due);
  }

  /**
   * Completes a call's records for the next batch to start with. It is part of a write, because a step between
   * storing their OPRF elements and starting could change the epoch.
   */
  async #storeCall(call: PendingEpoch): Promise<void> {
    const claims = this.#oprf ? await this.#oprf.withOutputs(call.claims) : call.claims;
    if (this.#oprf) this.#storeEvaluated(call, claims);
    this.#stored = { call, claims };
    this.#host.add({ type: 'wake' });
  }

  /** Starts the call whose records are stored, unless it has ended or was replaced meanwhile. */
  #startStored(): Effects[] {
    const stored = this.#stored;
    this.#stored = null;
    return stored?.call === this.#driver.due ? this.#start(stored.call, stored.claims) : [];
  }

  /** Stores the OPRF elements of a call that names a run of the current epoch. */
  #storeEvaluated({ run, expectedEpoch }: PendingEpoch, claims: Claims): void {
    const { epoch } = this.next;
    if (run === undefined || this.#driver.isSealPending || (expectedEpoch ?? epoch) !== epoch) return;
    this.options.runs?.storeEvaluated({ epoch, run }, claims, this.core.committedRuns.includes(run));
  }

  async #loadRun(epoch: number, run: number): Promise<Input> {
    const { runs, manifest } = this.options;
    const claims = runs?.load({ epoch, run }, this.bases, manifest.oprf?.commitments[0]);
    if (!claims)
      emitOutput(this.options, { type: 'refused', from: this.core.index, code: 'NODE_RECORDS_LOST' });
    return { type: 'stored-records', epoch, run, ...(claims ? inputOf(claims) : { dataset: null }) };
  }

  /**
   * Starts the epoch, or moves it to a later run. This fails only for the wrong epoch or a conflict with the log, before anything is
   * signed.
   */
  #start(call: PendingEpoch, claims: Claims): Effects[] {
    if (this.#driver.isSealPending) {
      this.#driver.offer(null);
      return [];
    }
    try {
      const next = this.next.epoch;
      const { expectedEpoch: epoch = next, run } = call;
      if (epoch !== next)
        throw nodeError({ code: 'NODE_EPOCH_OTHER', epoch, next }, `the next epoch is ${next}, not ${epoch}`);
      const steps = [this.core.step({ type: 'start', ...inputOf(claims), run })];
      this.#driver.onStart(call, epoch);
      this.#replace(() => true, call);
      return steps;
    } catch (error) {
      if (error instanceof DeviceError) throw error;
      this.#cancel(call);
      call.reject(error);
      return [];
    }
  }

  #onOutput(event: Output): void {
    const work = this.#proofs.onOutput(event);
    if (work) this.#host.track(work);
    // A proof request contains secret witnesses, which a listener might log.
    if (event.type === 'prove') return;
    if (event.type === 'amnesia') this.#host.add({ type: 'wake' });
    emitOutput(this.options, event);
    if (event.type === 'sealed') this.#oprf?.learn(event.outcome);
    if (event.type === 'reconfiguration-signed')
      for (const pending of this.#reconfigurations)
        if (pending.epoch === event.epoch && this.#reconfigurations.delete(pending))
          pending.resolve(event.signed);
  }

  /** Removes and returns all pending calls of `reconcile`. */
  #takeCalls(): PendingEpoch[] {
    for (const call of this.#calls) this.#driver.cancel(call);
    return this.#calls.splice(0);
  }

  async #reconcile(epoch: number, request: ReconcileRequest): Promise<Input | null> {
    try {
      const compute = this.options.reconcile ?? reconcileOutcome;
      return { type: 'reconciled', epoch, outcome: await compute(request) };
    } catch (cause) {
      const text = `the result of epoch ${epoch} was not computed: ${String(cause)}`;
      for (const { reject } of this.#takeCalls())
        reject(nodeError({ code: 'NODE_RECONCILE_FAILED', epoch }, text, cause));
      return null;
    }
  }

  /** Stops the node for good, and rejects all pending calls. */
  #stop(failure: unknown): void {
    if (this.#failure) return;
    this.#failure = failure;
    this.#host.stop(failure);
    this.#proofs.close();
    this.#oprf?.stop(failure);
    for (const { reject } of this.#reconfigurations) reject(failure);
    this.#reconfigurations.clear();
    for (const { reject } of this.#takeCalls()) reject(failure);
    if (isConcordatError(failure, 'NODE_CLOSED')) return;
    void this.options.transport.stop();
    this.options.onFailure?.(failure);
  }
}
