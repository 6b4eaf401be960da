import type { StepEffects } from '../../consortium/machine/effects.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { keepsTable } from '../../consortium/reconfiguration/inheritance.js';
import { reconfigurationStatement } from '../../consortium/reconfiguration/reconfiguration.js';
import { runOf } from '../../consortium/signing/run.js';
import { statementDigest } from '../../consortium/signing/statement.js';
import type { Suite } from '../../consortium/signing/suite.js';
import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { decode } from '../../crypto/encoding/encoding.js';
import { isConcordatError, unlessRefused } from '../../crypto/encoding/error.js';
import type { Base } from '../../data/base/base.js';
import { type Claims, tableSize } from '../../data/base/claims.js';
import { Host, type TimerInput } from '../../host/host.js';
import { realEnvironment } from '../../host/real-environment.js';
import type { BarrierInput, BarrierOutput, BarrierTick, Stall } from '../../protocol/barrier/effects.js';
import { StartBarrier } from '../../protocol/barrier/start-barrier.js';
import type { Instant } from '../../protocol/barrier/time.js';
import { type Evidence, evidenceName } from '../../protocol/evidence/format.js';
import { sealedEpochCodec } from '../../protocol/seal/sealed-epoch.js';
import { lingerMs, missedEpochOutput } from '../../protocol/sync/epoch-sync.js';
import type { Output, SealedOutput } from '../../protocol/wire/effects.js';
import { monotonicTime, wallTime } from '../../system/time.js';
import type { Node } from '../epochs/node.js';
import { bankError } from '../service/bank-error.js';
import { storeFolder } from '../service/config.js';
import { errorFields } from '../service/logger.js';
import { describePendingChange } from '../service/pending-change.js';
import {
  type ConsortiumConfiguration,
  storeAssembled,
  storeForwarded,
  tableEpochOf,
} from '../service/reconfiguration.js';
import { PAUSE_MS, TICK_MS } from '../service/schedule.js';
import { type EpochRun, RunStore } from '../storage/run-store.js';
import { basesPath } from '../storage/store.js';
import { describeWait, OprfStatusTracker } from './oprf-status.js';
import { RecordReader } from './record-reader.js';
import { type EpochInfo, resultState, runFields } from './result-writer.js';
import { describeBanks, describeStall } from './stall-text.js';
import type { ConnectedBank, SessionDependencies } from './types.js';

/** The errors of `reconcile` that say only that the epoch goes on in another way. */
const OVERTAKEN = ['NODE_BUSY', 'NODE_RUN_REPLACED', 'NODE_EPOCH_OTHER', 'NODE_EPOCH_SKIPPED'];

/** The shortest time between the starts of two reads, however often Byzantine banks change the run. */
const MIN_READ_INTERVAL_MS = 200;

/** The claims of one run. */
interface RunRecords extends EpochRun {
  readonly claims: Claims;
  /** The details of the read. They are unknown after a restart. */
  readonly info?: EpochInfo;
}

type ReconfigurationTask = Extract<BarrierOutput, { type: 'sign' | 'assemble' }>;
type BeginOutput = Extract<BarrierOutput, { type: 'begin' }>;

type PeerInput = Extract<BarrierInput, { type: 'message' | 'forwarded' }>;
type BarrierStep = StepEffects<BarrierOutput>;

/** The service's findings on which the barrier's decisions rest. They hold for one epoch. */
interface Clearance {
  readonly epoch: number;
  readonly mayEnter: boolean;
  readonly isRequested: boolean;
}

const now = (): Instant => ({ elapsed: monotonicTime(), wall: wallTime() });

/**
 * Runs the start barrier in a {@link Host} under one manifest, for as long as the bank's store and links are open. The
 * barrier takes all decisions; the session reads and writes its state, calls the bank, and reports to the operator.
 */
export class Session {
  readonly barrier: StartBarrier;
  /** The OPRF status under the private profile, else null. */
  readonly oprf: OprfStatusTracker | null;
  readonly reader: RecordReader;
  readonly runs: RunStore;
  proposal: Manifest | null = null;
  evidence: readonly Evidence[] = [];
  /** The last epoch that was begun and sealed in this session. */
  last: { readonly wasLate: boolean; readonly isComplete: boolean } | null = null;
  readonly #host = new Host<PeerInput | TimerInput, BarrierStep>(
    {
      step: (inputs) => this.#stepBatch(inputs),
      write: (steps) => {
        for (const step of steps) this.#persist(step);
      },
      report: (step) => this.#act(step),
      onFailure: (failure) => this.dependencies.fail(failure),
    },
    realEnvironment((to, status) => this.#connected.announce(to, status)),
  );
  /** The bank, which is known from the first clearance on. */
  #connected!: ConnectedBank;
  /** The last clearance, or null while the barrier waits for the next. */
  #clearance: Clearance | null = null;
  #isDecisionDue = false;
  /** Whether a reconfiguration is being signed or stored. The barrier decides nothing meanwhile. */
  #isReconfiguring = false;
  /** The records that were last read. */
  #read: (RunRecords & { readonly isCurrent: () => boolean }) | null = null;
  /** The name of the barrier's entry in the state file. */
  readonly #barrierName: string;
  /** The claims that were stored last, or null if an earlier process stored them. */
  #stored: RunRecords | null = null;
  /** The base of the current epoch, or null until the bank has it. */
  #base: Base | null = null;
  /** Whether the bank lacked that base when it was last asked. */
  #lacksBase = false;
  /** The problem and its remedy, if the other banks have failed to supply that base. */
  #baseProblem: string | null = null;
  /** The run that the bank is to begin as soon as it has its base. */
  #toBegin: BeginOutput | null = null;
  /** The run that was last passed to the bank, with the start of its epoch on the monotonic clock. */
  #begun: { run: number; info: EpochInfo; wasLate: boolean; at: number } | null = null;
  /** The code of the error with which the last read failed. */
  #unreadable: string | null = null;
  /** The read for whose answer the barrier waits. */
  #reading: { readonly run: number; readonly since: number } | null = null;
  /** Whether a run of the current epoch has ended without agreement. */
  #hasFailedRun = false;
  #abstains = false;
  #statusEpoch = -1;

  /** @throws `INPUT_UNREADABLE` if the state file is damaged */
  constructor(
    readonly consortium: ConsortiumConfiguration,
    private readonly dependencies: SessionDependencies,
    private readonly suite: Suite,
  ) {
    const { manifest, chain } = consortium;
    const { config, schedule, results } = dependencies;
    const { state } = results;
    this.oprf =
      manifest.oprf && new OprfStatusTracker(manifest, { ...dependencies, wake: () => this.#wake() });
    this.reader = new RecordReader(manifest, dependencies);
    this.runs = new RunStore(state, manifest);
    this.#barrierName = `barrier/${toHex(manifest.consortiumId)}`;
    const stored = this.runs.latest ?? undefined;
    const [saved] = state.pieces(this.#barrierName);
    const create = () =>
      new StartBarrier({
        thresholds: manifest,
        self: manifest.indexOf(config.bank),
        firstEpoch: chain.epoch,
        delta: manifest.parameters.delta,
        provingTime: manifest.proofs?.provingTime ?? 0,
        gatherMs: config.epochs.gatherMs,
        oprfWaitMs: config.epochs.oprfWaitMs,
        lingerMs: lingerMs(manifest),
        pollMs: TICK_MS,
        follow: config.epochs.follow.map((bank) => manifest.indexOf(bank)),
        schedule,
        served: results.progress.served,
        verify: (bank, epoch, consortiumId, signature) => {
          const statement = reconfigurationStatement(epoch, { consortiumId });
          const digest = statementDigest(manifest.consortiumId, statement);
          return suite.identity.verify(manifest.banks[bank]!.identity, digest, signature);
        },
        saved,
        stored,
      });
    this.barrier = saved ? (unlessRefused(create) ?? state.throwDamaged()) : create();
  }

  /** The first epoch not known to be sealed. */
  get epoch(): number {
    return this.barrier.epoch;
  }

  /** The base of that epoch, or null until the bank has it. */
  get base(): Base | null {
    return this.#base;
  }

  /** Whether other banks rely on this one, in this epoch or the last, so that it should not stop yet. */
  get isNeeded(): boolean {
    return this.#isReconfiguring || this.barrier.isNeeded(now());
  }

  /** Whether some bank, linked or not, has yet to announce that it has the last seal. */
  get isAnyBankBehind(): boolean {
    const { statuses } = this.barrier.board;
    return this.consortium.manifest.banks.some((_, bank) => (statuses.get(bank)?.epoch ?? 0) < this.epoch);
  }

  /** Whether the handshake allows the node to close its links under this manifest. */
  get mayLeave(): boolean {
    return !this.#isReconfiguring && this.barrier.mayLeave(now());
  }

  /** This bank's own problem, followed by the state of all banks if a due epoch has not begun, or null. */
  get notReadyReason(): string | null {
    const stall = this.barrier.stall(now());
    const delay = stall ? this.#describe(stall) : this.#retryProblem;
    const { feed } = this.reader;
    const feedProblem = feed?.isBypassed ? null : feed?.problem;
    const reasons = [feedProblem ?? this.#ownProblem, delay];
    return reasons.filter((reason) => reason !== null).join('; ') || null;
  }

  /** The problem of an epoch that begins again and again, as when too many banks are ready but sign nothing, or null. */
  get #retryProblem(): string | null {
    if (!this.#hasFailedRun) return null;
    return `epoch ${this.epoch} was not agreed in time and is being retried; check that a quorum of banks can sign`;
  }

  /** The reason why this bank could not take part in an epoch now, or null. */
  get #ownProblem(): string | null {
    if (this.#statusEpoch < 0) return 'it is starting';
    if (this.#abstains) return 'it has lost its log, and follows without signing';
    if (this.#lacksBase && !this.barrier.isCatchingUp)
      return this.#baseProblem ?? 'it is fetching the sealed table from the other banks';
    if (this.#unreadable) return `its records cannot be read (${this.#unreadable})`;
    if (this.oprf?.wait) return describeWait(this.oprf.wait);
    return this.barrier.isCatchingUp ? 'it is catching up' : null;
  }

  get #proposesEmptyStart(): boolean {
    return this.proposal !== null && !keepsTable(this.consortium.manifest.body, this.proposal.body);
  }

  /** The consents to a successor, and the reason why this bank cannot go on with it, or null if there is neither. */
  get pendingChange(): string | null {
    const { barrier, proposal, epoch } = this;
    const { manifest, chain } = this.consortium;
    let obstacle = proposal && this.#consentProblem;
    if (proposal && epoch === chain.epoch) obstacle = 'the manifest in force must first seal an epoch';
    else if (barrier.isStopped)
      obstacle ??= `the banks have stopped before epoch ${epoch} until a quorum signs`;
    return describePendingChange(manifest, barrier.board.pending(), obstacle);
  }

  /** The reason why this bank could not sign for its operator's successor, or null. */
  get #consentProblem(): string | null {
    if (this.#abstains) return 'this bank has lost its log, and cannot sign yet';
    if (!this.#lacksBase || this.#proposesEmptyStart) return null;
    return 'the new manifest keeps the sealed table, which this bank lacks; if no bank has it, withdraw the change and make it again with --empty-start';
  }

  /** Returns the receiver of the peers' statuses, or of the reconfigurations that they forward. */
  connect(type: PeerInput['type']): (from: number, bytes: Uint8Array) => void {
    const receive = this.#host.connect(this.consortium.manifest.size, (from, bytes) => ({
      type,
      from,
      bytes,
    }));
    return (from, bytes) => {
      if (receive(from, bytes) === 'full') this.onOutput({ type: 'refused', from, code: 'NODE_INBOX_FULL' });
    };
  }

  /**
   * Passes an event to the barrier, which acts on it at its next decision. An event neither persists nor sends, so local
   * ones skip the inbox: the run of a seal must be recorded even if the host has stopped.
   */
  step(input: Exclude<BarrierInput, BarrierTick>): void {
    for (const output of this.barrier.step(input, now()).output) this.#report(output);
    this.#wake();
  }

  /** Asks for an early decision. A pending timer is not restarted, or a flooding peer could postpone it forever. */
  #wake(): void {
    if (!this.#isDecisionDue) this.#host.setTimer('event', PAUSE_MS);
    this.#isDecisionDue = true;
    this.dependencies.wake();
  }

  /** Returns whether a bank that writes under the previous manifest is to be sent the reconfiguration now. */
  mayForwardTo(from: number): boolean {
    return this.barrier.step({ type: 'left-behind', from }, now()).output.length > 0;
  }

  onOutput(event: Output): void {
    const { log, monitor } = this.dependencies;
    monitor.output(event);
    if (event.type === 'sealed') this.#onSealed(event);
    else if (event.type === 'agreed') this.step({ type: 'agreed', epoch: event.epoch });
    else if (event.type === 'base-unavailable') this.#reportUnavailableBase(event.lacking);
    else if (event.type === 'base-fetched') {
      log.write('info', 'sealed table fetched', { rows: event.base.rows, root: toHex(event.base.root) });
      this.#wake();
    } else if (event.type === 'skipped') {
      const { since } = event;
      const next = event.chain.epoch;
      log.write('warn', 'epochs skipped', { since, next });
      monitor.notice(
        'warn',
        `the others have pruned epochs ${since} to ${next - 1}: this bank has no seals of them`,
      );
      this.#advanceTo(next, 0);
    } else if (event.type === 'view')
      log.write(event.view > 0 ? 'info' : 'debug', 'view', { epoch: event.epoch, view: event.view });
    else if (event.type === 'refused')
      log.throttled('info', 'message refused', { peer: this.#name(event.from), code: event.code });
    else if (event.type === 'evidence')
      log.write('error', 'evidence', {
        peer: this.#name(event.evidence.accused),
        kind: evidenceName(event.evidence),
      });
    else if (event.type === 'suspected' || event.type === 'too-different')
      log.throttled('warn', event.type, { epoch: event.epoch, peer: this.#name(event.bank) });
    else if (event.type === 'amnesia' || event.type === 'recovered') {
      this.#abstains = true;
      log.write('warn', event.type, { epoch: event.epoch });
    }
  }

  /** Recovers after a restart: queues the seals whose results were not written, and moves to the bank's epoch. */
  async resume(node: Node): Promise<void> {
    const { manifest, chain } = this.consortium;
    const { results } = this.dependencies;
    const { next } = node;
    let run = 0;
    for (let epoch = Math.max(chain.epoch, results.progress.published); epoch < next.epoch; ) {
      const page = (await node.history(epoch)) ?? [];
      for (const bytes of page.slice(0, next.epoch - epoch)) {
        const sealed = missedEpochOutput(decode(sealedEpochCodec(manifest.size), bytes).seal) as SealedOutput;
        this.#addResult(sealed, null);
        run = runOf(sealed.seal.header);
      }
      epoch += Math.max(1, page.length);
    }
    this.#advanceTo(next.epoch, run);
  }

  /**
   * Gives the barrier a clearance, once the service has written its results and looked for a successor. A changed
   * clearance is acted on at once, so that a node that stops has announced its last status.
   * @param mayEnter whether the bank may move towards a run for which it has not yet announced `go`
   * @throws the errors of the store and the file system
   */
  async grantClearance(connected: ConnectedBank, mayEnter: boolean): Promise<void> {
    const { epoch } = this;
    const isRequested = this.dependencies.isRequested(epoch);
    if (connected.node.oprf) await this.oprf!.poll(connected.node.oprf);
    const last = this.#clearance;
    this.#connected = connected;
    this.#clearance = { epoch, mayEnter, isRequested };
    if (last?.epoch === epoch && last.mayEnter === mayEnter && last.isRequested === isRequested) return;
    await this.#host.call({ type: 'timer', id: 'event' });
  }

  /** Stops the barrier's host, and resolves once no reconfiguration is being signed or stored. */
  close(): Promise<void> {
    this.#host.stop();
    return this.#host.settled();
  }

  /** Takes in the peers' messages, and lets the barrier decide if a timer has expired. */
  #stepBatch(inputs: readonly (PeerInput | TimerInput)[]): BarrierStep[] {
    for (const input of inputs) if (input.type !== 'timer') this.step(input);
    if (!inputs.some(({ type }) => type === 'timer')) return [];
    this.#isDecisionDue = false;
    if (this.#isReconfiguring) return [];
    if (this.#clearance && this.#isCurrent(this.#clearance)) return [this.#decide(this.#clearance)];
    this.#clearance = null;
    this.dependencies.wake();
    return [];
  }

  #isCurrent({ epoch }: Clearance): boolean {
    return epoch === this.epoch && !this.oprf?.isPollDue;
  }

  #decide(clearance: Clearance): BarrierStep {
    const { epoch, barrier } = this;
    const { node } = this.#connected;
    if (this.#statusEpoch < epoch) {
      this.#statusEpoch = epoch;
      ({ abstains: this.#abstains, evidence: this.evidence } = node);
    }
    if (!this.#base) this.#takeBase(node);
    return barrier.step(this.#facts(clearance), now());
  }

  /** Carries out a decision that is durable and announced. */
  #act({ output }: BarrierStep): void {
    const { epoch, barrier } = this;
    const { node } = this.#connected;
    this.#reportProgress();
    this.#abandonSupersededRead();
    for (const each of output) this.#perform(each, this.#connected);
    const tasks = output.filter((each) => each.type === 'sign' || each.type === 'assemble');
    if (tasks.length > 0) this.#host.track(this.#reconfigureInOrder(tasks, node));
    if (this.#toBegin && this.#base) this.#begin(this.#toBegin, node);
    const base = this.#base;
    const isIdle = this.#clearance?.mayEnter && !barrier.isWanted && !barrier.isStopped && !this.#reading;
    if (node.oprf && isIdle && base)
      this.oprf!.prefetch(node.oprf, epoch, () =>
        this.reader.readAhead(epoch, barrier.status.wish, base),
      ).catch(this.dependencies.fail);
  }

  /** Makes the barrier's entry and the records of its run durable, in one transaction. */
  #persist({ persist, output }: BarrierStep): void {
    const { node } = this.#connected;
    const entry = persist.at(-1);
    const records = output.some(({ type }) => type === 'store') ? this.#read : null;
    if (!entry && !records) return;
    const { state } = this.dependencies.results;
    state.transaction(() => {
      if (records) this.runs.store(records, records.claims, node.neededRuns(records.epoch));
      if (entry) state.setPieces(this.#barrierName, [entry]);
    });
    if (records) this.#stored = records;
  }

  /** Looks for the base of the current epoch. The reader gets it at once, so that the next read need not wait. */
  #takeBase(node: Node): void {
    const base = node.next.epoch === this.epoch ? node.base : null;
    this.#lacksBase = !base;
    if (!base) return;
    this.#baseProblem = null;
    this.#base = base;
    this.reader.rebase(base);
  }

  #reportUnavailableBase(lacking: readonly number[]): void {
    // The bank also fetches the table of an epoch that is not sealed yet, to which the remedy does not apply.
    if (!this.#lacksBase) return;
    const { epoch } = this;
    const { config, log } = this.dependencies;
    const silent = this.consortium.manifest.banks
      .filter(({ id }, bank) => id !== config.bank && !lacking.includes(bank))
      .map(({ id }) => id);
    const remedy = this.#remedyForLostBase();
    this.#baseProblem =
      silent.length === 0
        ? `no bank has the sealed table: ${remedy}`
        : `no bank has supplied the sealed table: bring back ${silent.join(', ')} or, if no copy is left, ${remedy}`;
    log.alert('error', 'sealed table unavailable', { epoch, reason: this.#baseProblem });
  }

  #remedyForLostBase(): string {
    const { epoch } = this;
    const { manifest, chain } = this.consortium;
    const file = basesPath(storeFolder(this.dependencies.config.directory, tableEpochOf(this.consortium)));
    const lastResort =
      `stop one bank's node and put back its file of bases (here ${file}) as it was after epoch ${epoch - 1}, ` +
      'or create a new consortium in empty folders (`concordat node init`)';
    if (epoch === chain.epoch)
      return `${lastResort}, because a manifest cannot be replaced before its first seal`;
    return (
      `sign a new manifest with an empty start (\`concordat rotate refresh --empty-start\`). ` +
      `That needs ${manifest.quorum} banks that have not voted to commit epoch ${epoch}, and this bank ` +
      `${this.#connected.node.mayAbandon ? 'has not' : 'has'} voted. With fewer, the epoch may be sealed already, so ${lastResort}`
    );
  }

  #facts({ mayEnter, isRequested }: Clearance): BarrierTick {
    const { node } = this.#connected;
    const { barrier, epoch, oprf } = this;
    const linked = this.#connected.linked();
    const records = barrier.hasRecords ? this.#read : null;
    let evaluation: BarrierTick['evaluation'] = 'ready';
    if (records && node.oprf && !oprf!.ensureOutputs(node.oprf, records.claims))
      evaluation = oprf!.isOutOfBudget ? 'out-of-budget' : 'evaluating';
    const evaluating = barrier.board.banksWith(epoch, ({ stage }) => stage === 'evaluating');
    const successor = this.proposal && !this.#consentProblem ? this.proposal.consortiumId : null;
    return {
      type: 'tick',
      linked,
      mayEnter: mayEnter && this.#base !== null,
      isRequested,
      isExportChanged: records !== null && !records.isCurrent(),
      evaluation,
      allowedWaitMs: oprf?.allowedWaitMs(evaluating.filter((bank) => linked.includes(bank))) ?? 0,
      consent: successor && {
        successor,
        mayAbandon: this.#proposesEmptyStart && node.mayAbandon,
        isBaseLost: this.#baseProblem !== null,
      },
    };
  }

  #perform(output: BarrierOutput, { node, stopForwarding }: ConnectedBank): void {
    switch (output.type) {
      case 'read':
        // The read may take long, and the bank must serve the others meanwhile.
        if (this.#base) this.#readFor(output, this.#base).catch(this.dependencies.fail);
        else this.step({ type: 'read-abandoned' });
        return;
      case 'begin':
        this.#toBegin = output;
        if (this.#base) this.#begin(output, node);
        return;
      case 'withdraw':
        this.#hasFailedRun = true;
        this.dependencies.log.alert('warn', 'records withdrawn', {
          epoch: output.epoch,
          ...runFields(output.run),
        });
        node.withdraw(output.epoch, output.run);
        return;
      case 'catch-up':
        node.catchUp();
        return;
      case 'stalled':
        node.reportStall(output.epoch);
        this.#report(output);
        return;
      case 'check-forwarded':
        this.#checkForwarded(output);
        return;
      case 'stop-forwarding':
        stopForwarding().catch(this.dependencies.fail);
        return;
      default:
        this.#report(output);
    }
  }

  /** Handles the outputs that need no bank. */
  #report(output: BarrierOutput): void {
    const { log, results } = this.dependencies;
    if (output.type === 'refused') this.onOutput(output);
    else if (output.type === 'stalled')
      log.alert('warn', 'epoch not begun', {
        epoch: output.epoch,
        waitedMs: Math.round(output.waitedMs),
        reason: this.#describe(output),
      });
    else if (output.type === 'missed')
      log.alert('warn', 'scheduled times missed', {
        missed: output.missedTimes,
        reason: `compare the clocks and schedules: ${describeBanks(output, (bank) => this.#name(bank))}`,
      });
    else if (output.type === 'served') {
      results.progress.served = output.run;
      results.progress.since = output.since ?? results.progress.since;
    }
  }

  #reportProgress(): void {
    const { barrier } = this;
    const { monitor, log } = this.dependencies;
    const { epoch, wish, stage } = barrier.status;
    if (wish > 0) monitor.phase(epoch, barrier.hasRecords ? 'gathering' : 'asked');
    if (stage !== 'ready') return;
    const short = barrier.board.banksWith(epoch, (status) => status.stage === 'out-of-budget');
    log.throttled('info', 'waiting', {
      epoch,
      for: barrier.awaited().map((bank) => this.#name(bank)),
      ...(short.length > 0 && { outOfOprfBudget: short.map((bank) => this.#name(bank)) }),
    });
  }

  async #readFor({ epoch, run }: EpochRun, base: Base): Promise<void> {
    const { log, report, records } = this.dependencies;
    this.#reading = { run, since: monotonicTime() };
    try {
      const read = await this.reader.read(epoch, run, base);
      if (!read || epoch !== this.epoch) return;
      const { isCurrent, expiresAt, notices, skipped } = read;
      const before = this.#read?.claims;
      const claims = before && this.oprf && areEqualClaims(before, read.claims) ? before : read.claims;
      this.#read = { epoch, run, claims, isCurrent, info: { ...countsOf(claims), notices, skipped } };
      this.#reading = null;
      this.#unreadable = null;
      if (skipped > 0) log.alert('warn', 'rows left out', { epoch, rows: skipped });
      this.step({ type: 'records', expiresAt });
    } catch (error) {
      if (epoch !== this.epoch) return;
      this.#reading = null;
      const { code } = errorFields(error);
      this.#unreadable = code;
      // The error's message is not logged, because it may quote a cell.
      const reason = records ? 'the option onError receives the cause' : '`concordat node check` says why';
      log.alert('error', 'records unreadable', { epoch, code, reason });
      report(error);
      this.step({ type: 'unreadable' });
    }
  }

  /** Gives up a read for a run that the bank has left, so that a read that hangs does not block the next run. */
  #abandonSupersededRead(): void {
    if (!this.#reading) return;
    const { run, since } = this.#reading;
    const elapsed = monotonicTime() - since;
    if (run === this.barrier.status.run || elapsed < MIN_READ_INTERVAL_MS) return;
    if (elapsed > this.consortium.manifest.parameters.delta) this.#reportLateRecords();
    this.#reading = null;
    this.reader.abort('its run is superseded');
    this.step({ type: 'read-abandoned' });
  }

  #reportLateRecords(): void {
    const { epoch } = this;
    const reason = `the banks moved on before this bank had read its records for epoch ${epoch}`;
    this.dependencies.log.alert('warn', 'records late', { epoch, reason });
    this.dependencies.report(bankError({ code: 'RECORDS_LATE', epoch }, reason));
  }

  #begin({ epoch, run, isLate }: BeginOutput, node: Node): void {
    const { log, fail, results } = this.dependencies;
    // A vote to commit would keep the bank from signing the empty start to which it consents.
    if (this.barrier.status.consent && this.#proposesEmptyStart && !isLate) return;
    this.#toBegin = null;
    this.#stored ??= {
      epoch,
      run,
      claims: this.runs.load({ epoch, run }, node.bases) ?? results.state.throwDamaged(),
    };
    const { claims, info = countsOf(claims) } = this.#stored;
    this.#begun = { run, info, wasLate: isLate, at: this.#begun?.at ?? monotonicTime() };
    log.write('info', 'epoch begun', {
      epoch,
      records: info.records,
      claims: info.claims,
      ...runFields(run),
    });
    // The seal arrives as an output.
    node.reconcile(claims, { epoch, run }).catch((error) => {
      if (isConcordatError(error, 'WAL_CONFLICT'))
        log.alert('error', 'epoch left to the others', { epoch, ...errorFields(error) });
      else if (!OVERTAKEN.includes(errorFields(error).code)) fail(error);
    });
  }

  async #reconfigureInOrder(tasks: readonly ReconfigurationTask[], node: Node): Promise<null> {
    this.#isReconfiguring = true;
    for (const task of tasks) if (task.epoch === this.epoch) await this.#reconfigure(task, node);
    this.#isReconfiguring = false;
    this.#wake();
    return null;
  }

  /** Signs or stores a reconfiguration. A failure is only logged, because the barrier repeats the task. */
  async #reconfigure(task: ReconfigurationTask, node: Node): Promise<void> {
    const { config, log } = this.dependencies;
    const { epoch } = task;
    const successor = this.proposal;
    let signature: Uint8Array | null = null;
    try {
      // A bank whose file was removed after it signed gets the reconfiguration from the others.
      if (!successor || !equalBytes(successor.consortiumId, task.successor)) return;
      if (task.type === 'sign')
        ({ signature } = await node.signReconfiguration(successor, epoch, this.#proposesEmptyStart));
      else if (
        await storeAssembled(
          this.consortium.manifest,
          { ...task, successor },
          node,
          config.successors,
          this.suite,
        )
      )
        this.step({ type: 'assembled', epoch });
    } catch (error) {
      log.alert('error', 'successor not taken', errorFields(error));
    } finally {
      if (task.type === 'sign') this.step({ type: 'signed', epoch, signature });
    }
  }

  #checkForwarded({ from, bytes }: { readonly from: number; readonly bytes: Uint8Array }): void {
    const { config, log } = this.dependencies;
    try {
      storeForwarded(this.consortium, bytes, config.successors, this.suite);
      this.step({ type: 'forwarded-checked', isValid: true });
    } catch (error) {
      log.alert('warn', 'reconfiguration refused', { peer: this.#name(from), code: errorFields(error).code });
      this.step({ type: 'forwarded-checked', isValid: false });
    }
  }

  #onSealed(sealed: SealedOutput): void {
    const { epoch, seal } = sealed;
    const { log } = this.dependencies;
    const run = runOf(seal.header);
    const begun = epoch === this.epoch ? this.#begun : null;
    const ownInfo = begun && {
      // An earlier run is sealed if its value may have been decided before the bank moved on.
      ...(begun.run === run && begun.info),
      durationMs: Math.round(monotonicTime() - begun.at),
      ...this.oprf?.takeEpochInfo(),
    };
    const state = resultState(sealed);
    this.#addResult(sealed, ownInfo);
    log.write('info', 'epoch sealed', {
      epoch,
      ...runFields(run),
      state,
      root: toHex(seal.root),
      inputs: sealed.inputs.map((bank) => this.#name(bank)),
      durationMs: ownInfo?.durationMs,
    });
    if (state === 'differs') log.alert('error', 'result differs from the seal', { epoch });
    if (begun) this.last = { wasLate: begun.wasLate, isComplete: state === 'complete' };
    if (sealed.outcome) this.reader.onBreaks(sealed.outcome.breaks);
    this.#advanceTo(epoch + 1, run);
  }

  #addResult(sealed: SealedOutput, info: EpochInfo | null): void {
    const { results, config } = this.dependencies;
    const { manifest } = this.consortium;
    const tableEpoch = tableEpochOf(this.consortium);
    results.add({ manifest, bank: config.bank, sealed, tableEpoch }, info);
  }

  #advanceTo(next: number, run: number): void {
    if (next > this.epoch) {
      this.oprf?.onEpochSealed();
      if (this.#stored && this.#stored.epoch < next) this.#stored = null;
      this.#base = null;
      this.#baseProblem = null;
      this.#toBegin = null;
      this.#read = null;
      this.#begun = null;
      this.#hasFailedRun = false;
      this.#unreadable = null;
      if (this.#reading) this.#reportLateRecords();
      this.#reading = null;
      this.reader.abort('its epoch is sealed');
    }
    this.step({ type: 'sealed', next, run });
  }

  #describe(stall: Stall): string {
    return describeStall(stall, (bank) => this.#name(bank));
  }

  #name(bank: number): string {
    return this.consortium.manifest.banks[bank]?.id ?? 'unknown';
  }
}

/** Returns whether two claims against one base are equal. The OPRF evaluation of the first then need not start over. */
function areEqualClaims(a: Claims, b: Claims): boolean {
  if (a.records.size !== b.records.size || a.removed.length !== b.removed.length) return false;
  const bytesAt = ({ records }: Claims, i: number) => records.store.bytes(records.rows[i]!);
  return (
    a.removed.every((number, i) => number === b.removed[i]) &&
    a.records.rows.every((_, i) => equalBytes(bytesAt(a, i), bytesAt(b, i)))
  );
}

/** Counts the records of a bank's whole table, and its claims. */
const countsOf = (claims: Claims): EpochInfo => ({
  records: tableSize(claims),
  claims: claims.records.size + claims.removed.length,
});
