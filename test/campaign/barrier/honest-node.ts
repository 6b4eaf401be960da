/** The simulated host of a real `StartBarrier`. It does what `Session` does, on a simulated disk and export. */

import { joinBytes } from '../../../src/crypto/encoding/bytes.js';
import { MIN_READ_INTERVAL_MS } from '../../../src/node/reconciliation/session.js';
import type { BarrierInput, BarrierOptions, BarrierOutput } from '../../../src/protocol/barrier/effects.js';
import { StartBarrier, TICK_TIMER } from '../../../src/protocol/barrier/start-barrier.js';
import { type Instant, Schedule } from '../../../src/protocol/barrier/time.js';
import { NO_EFFECTS, type NodeEffects, type SimNode } from '../../../src/sim/network/world.js';
import { type Records, signatureOf, successorId, verifySignature } from './checker.js';
import type { BarrierSimulation } from './run.js';
import { type BankSettings, DELTA, type Outage } from './scenario.js';

/** The wall clock time at which a simulation starts. */
export const START = Date.UTC(2030, 0, 1) + 1000;
export const POLL_MS = 2000;
const OPRF_WAIT_MS = 30_000;
/** The interval at which an export is rewritten. */
const EXPORT_MS = 15_000;
/** The longest time for which a bank may wait for an epoch without a warning. */
const MAX_SILENCE_MS = 60_000;

/** The first byte of a frame: a status under the first or the second manifest, or a forwarded reconfiguration. */
export const FORWARDED = 2;
/** The body of a forwarded reconfiguration that verifies. Byzantine banks cannot make one. */
const GENUINE = 1;

/** The contents of a bank's state folder. */
interface Disk {
  /** 0 under the first manifest, 1 under its successor. */
  readonly generation: number;
  readonly hasReconfiguration: boolean;
  readonly epoch: number;
  readonly served: number;
  readonly since: number;
  readonly entry?: Uint8Array | undefined;
  readonly records: Records | null;
}

/** The records that a bank offers in its epoch. */
export interface Offer {
  readonly records: Records;
  readonly beganAt: number;
  /** An upper bound on the factor by which the bank has lengthened its timeouts. */
  readonly backoff: number;
}

export class HonestNode implements SimNode {
  disk: Disk;
  barrier!: StartBarrier;
  options!: BarrierOptions;
  /** Whether the bank is in the epoch, so that it receives the seal without asking. */
  hasBegun = false;
  offer: Offer | null = null;
  isForwarding = false;
  readonly #backups: { readonly at: number; readonly disk: Disk }[] = [];
  #read: Records | null = null;
  #reading: { readonly epoch: number; readonly run: number; readonly since: number } | null = null;
  /** Whether the bank has begun a run and not withdrawn from it. */
  #isInRun = false;
  #consented = 0;
  #linked = '';
  #writes = 0;
  /** The time since which the bank has asked for an epoch without offering records or warning. */
  #silentSince: number | null = null;
  /** The runs that this process has been in during its epoch. */
  #runs = new Set<number>();
  #send: NodeEffects['send'][number][] = [];
  #timers: NodeEffects['timers'][number][] = [];

  constructor(
    private readonly simulation: BarrierSimulation,
    readonly bank: number,
    readonly settings: BankSettings,
  ) {
    const since = START + settings.skewMs;
    this.disk = { generation: 0, hasReconfiguration: false, epoch: 0, served: 0, since, records: null };
    this.#backups.push({ at: 0, disk: this.disk });
  }

  get now(): Instant {
    const { now, scenario } = this.simulation;
    const error = this.#during(scenario.clockErrors)?.byMs ?? 0;
    return { elapsed: now, wall: START + now + this.settings.skewMs + error };
  }

  start(): NodeEffects {
    this.#open();
    return this.#effects();
  }

  restart(): NodeEffects {
    return this.start();
  }

  /** Replaces the state folder by its contents at an earlier time. */
  restore(backupMs: number): void {
    // The `successors` folder is not part of the backup.
    const { hasReconfiguration } = this.disk;
    this.disk = { ...this.#backups.findLast(({ at }) => at <= backupMs)!.disk, hasReconfiguration };
  }

  message(from: number, frame: Uint8Array): NodeEffects {
    const [kind] = frame;
    const bytes = frame.subarray(1);
    const { generation } = this.disk;
    if (kind === generation) this.#step({ type: 'message', from, bytes });
    else if (kind === FORWARDED && generation === 0) this.#step({ type: 'forwarded', from, bytes });
    else if (kind === 0 && this.isForwarding) this.#step({ type: 'left-behind', from });
    return this.#effects();
  }

  timer(id: string): NodeEffects {
    if (id === TICK_TIMER) return this.#tick();
    this.#finishRead();
    return this.#effects();
  }

  /** Passes on the seals of the epochs before `next`. */
  onSealed(next: number): NodeEffects {
    this.#advanceTo(next);
    return this.#effects();
  }

  #open(): void {
    const { simulation, settings } = this;
    const successor = simulation.checker.successor;
    if (this.disk.hasReconfiguration && this.disk.generation === 0)
      this.#write({ generation: 1, epoch: successor!.epoch, entry: undefined, records: null });
    const { generation, epoch, served, since, entry, records } = this.disk;
    const period = settings.periodMs;
    const { phaseMs } = simulation.scenario;
    const after = (time: number) =>
      period ? time - ((time - phaseMs) % period) + period : Number.POSITIVE_INFINITY;
    this.options = {
      thresholds: simulation.thresholds,
      self: this.bank,
      firstEpoch: generation === 0 ? 0 : successor!.epoch,
      delta: DELTA,
      provingTime: 0,
      oprfWaitMs: OPRF_WAIT_MS,
      lingerMs: 20 * DELTA,
      pollMs: POLL_MS,
      follow: settings.follow,
      schedule: new Schedule(after, since),
      served,
      verify: verifySignature,
      saved: entry,
      stored: records ?? undefined,
    };
    this.barrier = new StartBarrier(this.options);
    this.isForwarding = generation > 0;
    this.#linked = '';
    this.#forgetEpoch();
    this.#step({ type: 'sealed', next: epoch, run: 0 });
    this.#catchUp();
  }

  #forgetEpoch(): void {
    this.#silentSince = null;
    this.#isInRun = false;
    this.hasBegun = false;
    this.offer = null;
    this.#read = null;
    this.#reading = null;
    this.#consented = 0;
    this.#runs = new Set();
  }

  #advanceTo(next: number): void {
    if (next <= this.barrier.epoch) return;
    this.#forgetEpoch();
    this.#write({ epoch: next });
    this.#step({ type: 'sealed', next, run: this.simulation.runs[next - 1]! });
  }

  #catchUp(): void {
    this.#advanceTo(this.simulation.knownEpoch(this.bank));
  }

  #tick(): NodeEffects {
    const { simulation, barrier, bank, now } = this;
    const { epoch } = barrier;
    const linked = simulation.linked(bank);
    // Real links report every new connection, also to a peer that has restarted in the meantime.
    const connections = linked.map((peer) => `${peer}/${simulation.incarnation(peer)}`).join();
    if (connections !== this.#linked) barrier.step({ type: 'resend' }, now);
    this.#linked = connections;
    const placed = this.disk.generation === 0 && epoch === 1 ? simulation.placed(bank) : 0;
    if (placed !== this.#consented)
      this.#step({ type: 'consent', epoch, successor: placed ? successorId(placed) : null });
    this.#consented = placed;
    this.#abandonSupersededRead();

    const read = barrier.hasRecords ? this.#read : null;
    const isEvaluating = read !== null && now.elapsed < read.readAt + this.settings.evaluateMs;
    const evaluating = barrier.board.banksWith(epoch, ({ stage }) => stage === 'evaluating');
    const { persist, send, timers, output } = barrier.step(
      {
        type: 'tick',
        linked,
        mayEnter: true,
        isRequested: simulation.isRequested(bank, epoch),
        isExportChanged: read !== null && read.version !== this.#exportVersion(),
        evaluation: isEvaluating ? 'evaluating' : 'ready',
        allowedWaitMs: evaluating.length > 0 ? 10_000 : 0,
      },
      now,
    );
    if (output.some(({ type }) => type === 'store')) this.#write({ records: this.#read });
    const crash = this.#crashAfterWrite(output.some(({ type }) => type === 'store'));
    if (crash) return crash;
    for (const entry of persist) this.#write({ entry });
    if (persist.length > 0 || send.length > 0) simulation.onStatus(this, barrier.status);
    const laterCrash = this.#crashAfterWrite(persist.length > 0);
    if (laterCrash) return laterCrash;
    const tag = Uint8Array.of(this.disk.generation);
    for (const { to, bytes } of send) this.#send.push({ to, bytes: joinBytes([tag, bytes]) });
    this.#timers.push(...timers);
    for (const each of output) if (barrier.epoch === epoch || !('epoch' in each)) this.#perform(each);
    this.#checkSilence();
    if (this.disk.hasReconfiguration && this.disk.generation === 0 && barrier.mayLeave(now)) this.#open();
    return this.#effects();
  }

  #checkSilence(): void {
    const { simulation, bank } = this;
    const { epoch, wish } = this.barrier.status;
    const isWaiting = (wish > 0 || simulation.isRequested(bank, epoch)) && !this.#isInRun;
    this.#silentSince = isWaiting ? (this.#silentSince ?? simulation.now) : null;
    simulation.checker.require(
      this.#silentSince === null || simulation.now - this.#silentSince <= MAX_SILENCE_MS,
      () => `silence: bank ${bank} waits for epoch ${epoch} without a warning`,
    );
  }

  #crashAfterWrite(hasWritten: boolean): NodeEffects | null {
    if (!hasWritten) return null;
    const { scenario, now, facts } = this.simulation;
    const entry = ++this.#writes;
    const isDue = scenario.writeCrashes.some((each) => each.bank === this.bank && each.entry === entry);
    if (!isDue || now > scenario.healMs - 3000) return null;
    facts.add('a crash after a write');
    this.simulation.onCrash(this.bank);
    this.#effects();
    return { ...NO_EFFECTS, downMs: 3000 };
  }

  #step(input: BarrierInput): void {
    const { timers, output } = this.barrier.step(input, this.now);
    this.#timers.push(...timers);
    for (const each of output) this.#perform(each);
  }

  #perform(output: BarrierOutput): void {
    const { simulation, bank } = this;
    const { facts } = simulation;
    const checker = simulation.checkerOf(this);
    switch (output.type) {
      case 'read':
        this.#reading = { ...output, since: simulation.now };
        this.#runs.add(output.run);
        this.#timers.push({ id: 'read', after: this.settings.readMs });
        break;
      case 'begin': {
        const { records } = this.disk;
        if (this.hasBegun) facts.add('a move to a later run');
        const mayCommit = checker.onBegin(
          bank,
          output.epoch,
          output.run,
          records,
          simulation.isPast(output.epoch),
        );
        const backoff = 2 ** Math.min(6, this.#runs.size);
        this.hasBegun = true;
        this.#isInRun = true;
        this.offer = mayCommit && records ? { records, beganAt: simulation.now, backoff } : null;
        if (this.offer) simulation.checkOffer(this, this.offer, 0);
        break;
      }
      case 'withdraw':
        facts.add('a withdrawal');
        this.#isInRun = false;
        this.offer = null;
        break;
      case 'stalled':
        facts.add('a reported stall');
        checker.require(
          !this.#isInRun,
          () => `false alarm: bank ${bank} warns of an epoch that it has begun`,
        );
        this.#silentSince = null;
        break;
      case 'catch-up':
        facts.add('a catch-up');
        this.#catchUp();
        break;
      case 'served':
        this.#write({ served: output.run, since: output.since ?? this.disk.since });
        break;
      case 'sign': {
        const { epoch, successor } = output;
        const maySign = checker.onSign(bank, epoch, successor[0]!, this.#consented);
        this.#step({
          type: 'signed',
          epoch,
          signature: maySign ? signatureOf(bank, epoch, successor) : null,
        });
        break;
      }
      case 'assemble':
        // A real host needs the manifest's file to assemble the reconfiguration.
        if (this.#consented !== output.successor[0]) break;
        if (!checker.onAssemble(output.epoch, output.successor, output.signatures)) break;
        this.#write({ hasReconfiguration: true });
        this.#step({ type: 'assembled', epoch: output.epoch });
        break;
      case 'check-forwarded': {
        const isValid = output.bytes[0] === GENUINE;
        if (isValid) facts.add('a forwarded reconfiguration');
        if (isValid) this.#write({ hasReconfiguration: true });
        this.#step({ type: 'forwarded-checked', isValid });
        break;
      }
      case 'forward':
        this.#send.push({ to: output.to, bytes: Uint8Array.of(FORWARDED, GENUINE) });
        break;
      case 'stop-forwarding':
        this.isForwarding = false;
        break;
    }
  }

  /** Returns the simulated time at which the export was last written, or -1 if it is missing. */
  #exportVersion(): number {
    const late = this.#during(this.simulation.scenario.lateExports);
    const time = late?.fromMs ?? this.simulation.now;
    return late?.isMissing ? -1 : time - (time % EXPORT_MS);
  }

  /** Gives up a read for a run that the bank has left, as a real node does. */
  #abandonSupersededRead(): void {
    const reading = this.#reading;
    if (!reading || reading.run === this.barrier.status.run) return;
    if (this.simulation.now - reading.since < MIN_READ_INTERVAL_MS) return;
    this.simulation.facts.add('an abandoned read');
    this.#reading = null;
    this.#step({ type: 'read-abandoned' });
  }

  #finishRead(): void {
    if (!this.#reading) return;
    const { now, scenario } = this.simulation;
    const version = this.#exportVersion();
    const expiresAt = scenario.maxAgeMs && START + this.settings.skewMs + version + scenario.maxAgeMs;
    const isReadable = version >= 0 && this.now.wall <= (expiresAt ?? Number.POSITIVE_INFINITY);
    if (isReadable)
      this.#read = { epoch: this.#reading.epoch, run: this.#reading.run, readAt: now, version, expiresAt };
    else this.simulation.facts.add('an unreadable export');
    this.#reading = null;
    this.#step(isReadable ? { type: 'records', expiresAt } : { type: 'unreadable' });
  }

  #write(changes: Partial<Disk>): void {
    this.disk = { ...this.disk, ...changes };
    this.#backups.push({ at: this.simulation.now, disk: this.disk });
  }

  #during<T extends Outage>(outages: readonly T[]): T | undefined {
    const { now } = this.simulation;
    return outages.find(({ bank, fromMs, untilMs }) => bank === this.bank && fromMs <= now && now < untilMs);
  }

  #effects(): NodeEffects {
    const effects = { send: this.#send, timers: this.#timers };
    this.#send = [];
    this.#timers = [];
    return effects;
  }
}
