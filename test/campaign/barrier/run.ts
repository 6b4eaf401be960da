/**
 * Attacks the start barrier and the reconfiguration handshake of whole nodes on simulated computers. The checks see only
 * the statuses on the links, the nodes' logs and files, and the steps of their cores. Set `TRACE=1` to print the logs.
 */

import { deltaIn } from '../../../src/consortium/consensus/pacemaker.js';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { decodeReconfiguration } from '../../../src/consortium/reconfiguration/reconfiguration.js';
import { equalBytes, fromHex } from '../../../src/crypto/encoding/bytes.js';
import { MAX_BACKOFF } from '../../../src/protocol/bank/barrier/epoch-gate.js';
import { REPEAT_MS } from '../../../src/protocol/bank/barrier/start-barrier.js';
import type { BarrierStatus } from '../../../src/protocol/bank/barrier/status.js';
import { readSeal } from '../../../src/protocol/model/seal/documents.js';
import { chainEndAfter } from '../../../src/protocol/model/seal/sealed-epoch.js';
import { Cluster } from '../../../src/testing/cluster.js';
import { Random } from '../../../src/virtual/random.js';
import { type Verdict, violationOf } from '../campaign.js';
import type { Cryptography } from '../nodes/cryptography.js';
import { SCHEMA } from '../nodes/tables.js';
import { sizeCoverage } from '../sizes.js';
import { BankEnvironment, COMMON_ROWS, configOf } from './bank-environment.js';
import { ByzantineBank } from './byzantine-bank.js';
import { BarrierChecker, reconfigurationDigest } from './checker.js';
import { ByzantineRelay } from './linear-start.js';
import {
  type BarrierScenario,
  CALM_GATHER_MS,
  CALM_LATENCY_MS,
  DELTA,
  isDuring,
  MINUTE,
  nameOf,
  OPRF_WAIT_MS,
  START,
} from './scenario.js';

/** The situations whose share the campaign reports, with the share that each must reach. */
export const MIN_COVERAGE = {
  'a crash and restart': 0.4,
  'a crash after a write': 0.2,
  'a restored backup': 0.15,
  'an unreadable export': 0.15,
  'an abandoned read': 0.15,
  'a withdrawal': 0.15,
  'a move to a later run': 0.15,
  'a catch-up': 0.15,
  'a reported stall': 0.15,
  'a missed scheduled time': 0.15,
  'a reconfiguration': 1 / 3,
  'an attack on a reconfiguration': 0.1,
  'a stop in a begun epoch': 0.03,
  'a forwarded reconfiguration': 0.03,
  'an epoch begun upon an aggregate': 0.2,
  'an attack on the linear start': 0.15,
  'a restart between two steps': 0.1,
};

/** The interval at which operators act, and at which the rules about time are checked. */
const POLL_MS = 1000;

export class BarrierSimulation {
  readonly cluster: Cluster;
  /** The checker for the first manifest. It also collects the violations under the successor. */
  readonly checker: BarrierChecker;
  readonly facts = new Set<keyof typeof MIN_COVERAGE>();
  readonly honest: BankEnvironment[];
  /** The time that the specification gives a begun run, before any backoff. */
  readonly runTimeoutMs: number;
  /** The time that it gives a quorum to begin a run. */
  readonly preparationTimeoutMs: number;
  /** The last epoch that any operator has requested. */
  requested = -1;
  /** The latest run in which an epoch was sealed. */
  latestRun = 0;
  readonly #byzantine: (ByzantineBank | ByzantineRelay)[];
  readonly #successorChecker: BarrierChecker;
  /** The banks whose stored reconfiguration has been checked. */
  readonly #reconfigured = new Set<number>();
  /** The number of sealed epochs. */
  #sealed = 0;
  /** The highest view that an honest bank has entered, by epoch. */
  readonly #views = new Map<number, number>();
  /** The epoch that all honest banks must get past after the faults have ended. */
  #target = Number.POSITIVE_INFINITY;

  constructor(
    readonly scenario: BarrierScenario,
    cryptography: Cryptography,
  ) {
    const { honest, byzantine, placements, seed, calm } = scenario;
    const random = new Random(seed).fork('world');
    const banks = [...honest, ...byzantine].map((_, bank) => nameOf(bank));
    const cluster = new Cluster({
      // The pinned seeds were found with the delays of this start.
      firstLog: 'new',
      ...cryptography(),
      banks,
      random,
      startTime: START,
      terms: {
        schema: SCHEMA,
        parameters: { delta: DELTA, statistics: 'none' },
        oprf: honest.some(({ evaluateMs }) => evaluateMs > 0) ? {} : undefined,
      },
      configOf: (name) => {
        // A Byzantine relay keeps the schedule, and takes its records from the function below.
        const settings = honest[banks.indexOf(name)] ?? (calm && { ...honest[0]!, readMs: 1 });
        return settings ? configOf(settings, scenario) : {};
      },
      records: (name, request) => this.honest[banks.indexOf(name)]?.read(request) ?? COMMON_ROWS,
      onLog: (name, _, event, fields) => {
        if (process.env.TRACE) console.log(this.now, name, event, JSON.stringify(fields));
        const bank = this.honest[banks.indexOf(name)];
        bank?.observer.onLog(event, fields);
        if (bank && event === 'view') this.#onView(fields.epoch as number, fields.view as number);
      },
    });
    this.cluster = cluster;
    cluster.network.maxLatencyMs = calm ? CALM_LATENCY_MS : DELTA / 2;
    while (placements.some(({ successor }) => !cluster.generations[successor])) cluster.prepareSuccessor({});

    const { manifest } = cluster.generations[0]!;
    this.runTimeoutMs = (manifest.faults + 1) * 32 * DELTA;
    this.preparationTimeoutMs = (calm ? CALM_GATHER_MS : 2 * DELTA) + OPRF_WAIT_MS + this.runTimeoutMs;
    this.checker = new BarrierChecker(manifest, byzantine.length);
    this.#successorChecker = new BarrierChecker(manifest, byzantine.length, this.checker.violations);
    const nodes = [...cluster.nodes.values()];
    this.honest = honest.map(
      (_, bank) => new BankEnvironment(this, bank, nodes[bank]!, random.fork(nameOf(bank))),
    );
    this.#byzantine = byzantine.map((strategy, i) => {
      const bank = honest.length + i;
      const create = () => new ByzantineBank(this, bank, nodes[bank]!, strategy, random.fork(nameOf(bank)));
      return calm ? new ByzantineRelay(this, nodes[bank]!, calm, () => create().begin()) : create();
    });
  }

  get now(): number {
    return this.cluster.scheduler.now;
  }

  get isCalm(): boolean {
    return this.now < (this.scenario.calm?.untilMs ?? 0);
  }

  /** Schedules an action for a time, or for now if that has passed. */
  at(time: number, action: () => void): void {
    this.cluster.scheduler.after(Math.max(0, time - this.now), action);
  }

  /** Returns 0 for the first manifest, and otherwise the number of the successor. */
  generationOf({ consortiumId }: Manifest): number {
    return this.cluster.generations.findIndex(({ manifest }) =>
      equalBytes(manifest.consortiumId, consortiumId),
    );
  }

  checkerOf(manifest: Manifest): BarrierChecker {
    return this.generationOf(manifest) === 0 ? this.checker : this.#successorChecker;
  }

  isPast(epoch: number): boolean {
    return epoch < this.#sealed;
  }

  /** Operators request the first two epochs, and the one that follows the faults. */
  isRequested(bank: number, epoch: number): boolean {
    const isWanted = epoch < 2 || epoch === this.#target;
    return isWanted && this.scenario.requests.some((each) => each.bank === bank && each.atMs <= this.now);
  }

  /** Returns the successor that is in a bank's folder at a time, or 0 for none. */
  placed(bank: number, time: number): number {
    const { placements, isUnanimous, healMs } = this.scenario;
    const polledAt = time - (time % POLL_MS);
    if (!isUnanimous && polledAt >= healMs) return 0;
    return placements.findLast((each) => each.bank === bank && each.atMs <= polledAt)?.successor ?? 0;
  }

  onRestored(bank: number): void {
    this.facts.add('a restored backup');
    for (const each of [this.checker, this.#successorChecker]) each.onRestored(bank, this.#sealed);
  }

  onStatus(bank: number, manifest: Manifest, status: BarrierStatus): void {
    const { honest, clockErrors } = this.scenario;
    const { epoch, wish } = status;
    const isCalledFor = honest.some(({ periodMs }) => periodMs > 0) || epoch <= this.requested;
    const lead =
      Math.max(...honest.map(({ skewMs }) => skewMs)) + Math.max(0, ...clockErrors.map(({ byMs }) => byMs));
    this.checker.require(
      wish === 0 || (isCalledFor && wish <= START + this.now + lead + 1000),
      () => `validity: bank ${bank} asks for run ${wish} of epoch ${epoch}, which no honest bank calls for`,
    );
    this.checkerOf(manifest).onStatus(bank, status, this.isPast(epoch));
  }

  onSeal(manifest: Manifest, epoch: number, run: number): void {
    const { honest, requests, crashes } = this.scenario;
    const isOneSchedule =
      requests.length === 0 && honest.every(({ periodMs }) => periodMs === honest[0]!.periodMs);
    const isOncePerTime = isOneSchedule && crashes.every(({ backupMs }) => backupMs === undefined);
    this.checkerOf(manifest).onSeal(epoch, run, isOncePerTime && !this.isPast(epoch));
    this.#sealed = Math.max(this.#sealed, epoch + 1);
    this.latestRun = Math.max(this.latestRun, run);
  }

  /**
   * Requires that a seal of the calm period has all honest banks as inputs, unless one has crashed. A leader of more than
   * q + f banks may leave some out.
   */
  checkInclusion(epoch: number, inputs: readonly string[]): void {
    const { size, quorum, faults } = this.cluster.generations[0]!.manifest;
    if (!this.isCalm || this.facts.has('a crash and restart') || size > quorum + faults) return;
    const missing = this.honest.filter(({ bank }) => !inputs.includes(nameOf(bank))).map(({ bank }) => bank);
    this.checker.require(
      missing.length === 0,
      () => `inclusion: epoch ${epoch} is sealed without bank ${missing}`,
    );
  }

  async run(): Promise<void> {
    const { scenario, checker } = this;
    await Promise.all([...this.honest, ...this.#byzantine].map((bank) => bank.begin()));
    for (const { fromMs, untilMs } of scenario.partitions)
      for (const time of [fromMs, untilMs]) this.at(time, () => this.#partition());
    await this.#runUntil(() => this.now >= scenario.healMs);

    this.#target = Math.max(this.#sealed, scenario.isUnanimous ? 1 : 0);
    const isIdle = scenario.requests.length === 0 && scenario.honest.every(({ periodMs }) => periodMs === 0);
    const isDone = () =>
      isIdle ||
      this.#isSplitByOperators() ||
      (this.honest.every(({ observer }) => observer.current.epoch > this.#target) &&
        (!scenario.isUnanimous || checker.successor !== null));
    const limitMs = Math.max(this.#terminationBound(), this.#viewsBound());
    await this.#runUntil(() => isDone() || this.now >= scenario.healMs + limitMs);
    if (checker.violations.length > 0) return;
    checker.require(isDone(), () => {
      const statuses = this.honest.map(({ observer }) => {
        const { epoch, status } = observer.current;
        return `${epoch} ${status?.stage} ${status?.wish && status.wish - START}`;
      });
      return `termination: epoch ${this.#target} is not sealed ${limitMs} ms after the faults: ${statuses.join(', ')}`;
    });
    checker.require(
      !scenario.isUnanimous || isIdle || checker.successor !== null,
      () => 'termination: the successor to which all operators consent is not in force',
    );
    if (!checker.successor) return;
    this.facts.add('a reconfiguration');
    if (scenario.byzantine.includes('split-stop')) this.facts.add('an attack on a reconfiguration');
  }

  /**
   * Returns the time within which the target epoch must be sealed: lost statuses are repeated, every wall clock
   * passes the runs that a wrong one has named, and each of two epochs waits for its schedule and takes a few runs.
   */
  #terminationBound(): number {
    const { honest, clockErrors } = this.scenario;
    const clocks =
      Math.max(...honest.map(({ skewMs }) => skewMs)) +
      Math.max(0, ...clockErrors.map(({ byMs }) => Math.abs(byMs)));
    const schedule = Math.max(MINUTE, ...honest.map(({ periodMs }) => periodMs));
    return 2 * REPEAT_MS + clocks + 2 * (schedule + (MAX_BACKOFF / 16) * this.preparationTimeoutMs);
  }

  #onView(epoch: number, view: number): void {
    this.#views.set(epoch, Math.max(view, this.#views.get(epoch) ?? 0));
  }

  /**
   * Returns the time that the views of the open epoch may still take, whose timeouts have grown during the faults. Each takes
   * at most 30 of its Δ. The current view may fail, then one that begins during a change of run, and f with Byzantine leaders.
   */
  #viewsBound(): number {
    const { manifest } = this.cluster.generations[0]!;
    const current = this.#views.get(this.#sealed) ?? 0;
    const views = Array.from({ length: manifest.faults + 3 }, (_, later) => current + later);
    return views.reduce((sum, view) => sum + 32 * deltaIn(manifest, view), 0);
  }

  /**
   * Returns whether the banks have stopped for a successor that their operators have taken
   * back. Progress is not guaranteed then: see docs/explanation/security-of-features.md.
   */
  #isSplitByOperators(): boolean {
    const { checker, scenario } = this;
    return !scenario.isUnanimous && checker.isStopped && !checker.successor;
  }

  /** Lets time pass until a condition holds or a rule is broken. */
  async #runUntil(isOver: () => boolean): Promise<void> {
    while (!isOver() && this.checker.violations.length === 0) {
      for (const bank of this.honest) bank.poll();
      for (const bank of this.#byzantine) if (bank instanceof ByzantineRelay) bank.poll();
      await this.cluster.scheduler.advance(POLL_MS - (this.now % POLL_MS));
      for (const bank of this.honest) this.#checkReconfiguration(bank);
    }
  }

  /** Cuts exactly the links that the present partitions cross. Byzantine banks reach both sides. */
  #partition(): void {
    const groups = this.scenario.partitions.flatMap((each) => (isDuring(each, this.now) ? each.groups : []));
    for (const one of this.honest.keys())
      for (let other = 0; other < one; other++) {
        const isCut = groups.some((group) => group.includes(one) !== group.includes(other));
        this.cluster.network.setCut(nameOf(one), nameOf(other), isCut);
      }
  }

  #checkReconfiguration({ bank, node }: BankEnvironment): void {
    const [first] = this.#reconfigured.has(bank) ? [] : node.reconfigurations;
    if (first === undefined) return;
    const text = node.read(`successors/${first}.succession.json`)!;
    this.#reconfigured.add(bank);
    const { suite } = this.cluster.options;
    const { manifest } = this.cluster.generations[0]!;
    const { succession, seal } = JSON.parse(text);
    const { epoch, successor, signatures } = decodeReconfiguration(fromHex(succession), suite);
    const end = chainEndAfter(manifest, readSeal(seal, manifest));
    const digest = reconfigurationDigest(manifest, epoch, successor.consortiumId, end);
    const verified = signatures.map((each) => ({
      bank: each.bank,
      isValid: suite.identity.verify(manifest.banks[each.bank]!.identity, digest, each.signature),
    }));
    this.checker.onStored(epoch, successor.consortiumId, verified);
  }
}

export async function runBarrier(scenario: BarrierScenario, cryptography: Cryptography): Promise<Verdict> {
  const simulation = new BarrierSimulation(scenario, cryptography);
  const { violations } = simulation.checker;
  // A rejection that nobody handles ends the process of a real node.
  const onError = (error: unknown) => violations.push(violationOf(error));
  process.on('unhandledRejection', onError);
  await simulation.run().catch(onError);
  await simulation.cluster.close();
  process.off('unhandledRejection', onError);
  const situations = Object.keys(MIN_COVERAGE) as (keyof typeof MIN_COVERAGE)[];
  return {
    violations,
    coverage: {
      ...Object.fromEntries(situations.map((each) => [each, simulation.facts.has(each)])),
      ...sizeCoverage(scenario.honest.length + scenario.byzantine.length),
    },
  };
}
