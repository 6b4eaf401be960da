/**
 * Runs real start barriers in the simulator's world. The epoch between them is abstract: it is sealed once a
 * quorum of connected banks has offered records of one run for `epochMs`. Byzantine banks count towards that
 * quorum while the faults last, and refuse afterwards.
 */

import { maxFaults, quorum } from '../../../src/consortium/manifest/quorum.js';
import { MAX_BACKOFF, preparationTimeout, runTimeout } from '../../../src/protocol/barrier/epoch-gate.js';
import { REPEAT_MS } from '../../../src/protocol/barrier/start-barrier.js';
import type { BarrierStatus, Thresholds } from '../../../src/protocol/barrier/status.js';
import { Random } from '../../../src/protocol/local/random.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import { World } from '../../../src/sim/network/world.js';
import { type Verdict, violationOf } from '../campaign.js';
import { ByzantineNode } from './byzantine-node.js';
import { BarrierChecker } from './checker.js';
import { HonestNode, type Offer, POLL_MS, START } from './honest-node.js';
import { type BarrierScenario, DELTA, MINUTE } from './scenario.js';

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
  'a reconfiguration': 0.15,
  'a forwarded reconfiguration': 0.03,
};

/** The interval at which the abstract epoch looks at the banks. */
const EPOCH_POLL_MS = 1000;
const MAX_EVENTS = 500_000;

export class BarrierSimulation {
  readonly thresholds: Thresholds;
  /** The checker for the first manifest. It also collects the violations under the successor. */
  readonly checker: BarrierChecker;
  readonly #successorChecker: BarrierChecker;
  readonly facts = new Set<keyof typeof MIN_COVERAGE>();
  /** The run of each sealed epoch. */
  readonly runs: number[] = [];
  readonly honest: HonestNode[];
  readonly #world: World;
  readonly #crashes: number[];
  /** The run that a quorum has been offering, and since when. */
  #attempt: { readonly run: number; readonly since: number } | null = null;
  /** The epoch that all honest banks must get past after the faults have ended. */
  #target = Number.POSITIVE_INFINITY;

  constructor(readonly scenario: BarrierScenario) {
    const { honest, byzantine, partitions, unstable, seed } = scenario;
    const random = new Random(seed).fork('world');
    const size = honest.length + byzantine.length;
    const faults = maxFaults(size);
    this.thresholds = { size, faults, quorum: quorum(size, faults) };
    this.checker = new BarrierChecker(this.thresholds, byzantine.length);
    this.#successorChecker = new BarrierChecker(this.thresholds, byzantine.length, this.checker.violations);
    this.#crashes = Array.from({ length: size }, () => 0);
    this.honest = honest.map((settings, bank) => new HonestNode(this, bank, settings));
    const attackers = byzantine.map(
      (strategy, i) => new ByzantineNode(honest.length + i, strategy, this.honest, random.fork(`bank ${i}`)),
    );
    const network = {
      ...networkPreset('synchronous', { banks: size }),
      latencyMs: { min: 5, max: DELTA / 2 },
      deltaMs: DELTA,
      partitions: partitions.filter(({ groups }) => groups.every((group) => group.length > 0)),
      ...(unstable && { unstable }),
    };
    this.#world = new World({
      nodes: [...this.honest, ...attackers],
      network,
      random,
      label: () => 'status',
    });
  }

  get now(): number {
    return this.#world.now;
  }

  /** Returns a number that changes whenever a bank restarts or changes its manifest. */
  incarnation(bank: number): number {
    return 2 * this.#crashes[bank]! + (this.honest[bank]?.disk.generation ?? 0);
  }

  /** Returns the banks with which this one has a link. */
  linked(bank: number): number[] {
    const { generation } = this.honest[bank]!.disk;
    return [...this.#crashes.keys()].filter((peer) => {
      const other = this.honest[peer];
      const speaksAlike =
        !other || other.disk.generation === generation || (generation === 0 && other.isForwarding);
      return peer !== bank && speaksAlike && this.#canReach(bank, peer);
    });
  }

  /** Returns the latest epoch that this bank, or an honest bank that it can ask, has reached. */
  knownEpoch(bank: number): number {
    const { generation } = this.honest[bank]!.disk;
    const peers = this.honest.filter(
      (peer) => peer.disk.generation === generation && this.#canReach(bank, peer.bank),
    );
    return Math.max(0, ...peers.map(({ disk }) => disk.epoch));
  }

  checkerOf({ disk }: HonestNode): BarrierChecker {
    return disk.generation === 0 ? this.checker : this.#successorChecker;
  }

  isPast(epoch: number): boolean {
    return epoch < this.runs.length;
  }

  /** Operators request the first two epochs, and the one that follows the faults. */
  isRequested(bank: number, epoch: number): boolean {
    const isWanted = epoch < 2 || epoch === this.#target;
    return isWanted && this.scenario.requests.some((each) => each.bank === bank && each.atMs <= this.now);
  }

  /** Returns the successor in a bank's folder, or 0 for none. */
  placed(bank: number): number {
    const { placements, isUnanimous, healMs } = this.scenario;
    if (!isUnanimous && this.now >= healMs) return 0;
    return placements.findLast((each) => each.bank === bank && each.atMs <= this.now)?.successor ?? 0;
  }

  onCrash(bank: number): void {
    this.facts.add('a crash and restart');
    this.#crashes[bank]!++;
  }

  onStatus(node: HonestNode, status: BarrierStatus): void {
    const { bank } = node;
    const { honest, clockErrors, requests } = this.scenario;
    const { epoch, wish } = status;
    const isCalledFor =
      honest.some(({ periodMs }) => periodMs > 0) ||
      (requests.length > 0 && (epoch < 2 || epoch === this.#target));
    const lead =
      Math.max(...honest.map(({ skewMs }) => skewMs)) + Math.max(0, ...clockErrors.map(({ byMs }) => byMs));
    this.checker.require(
      wish === 0 || (isCalledFor && wish <= START + this.now + lead + 1000),
      () => `validity: bank ${bank} asks for run ${wish} of epoch ${epoch}, which no honest bank calls for`,
    );
    this.checkerOf(node).onStatus(bank, status, this.isPast(epoch));
  }

  /**
   * Checks that records on offer are fresh.
   * @param slackMs the time that the bank may need to notice that they are not
   */
  checkOffer(
    { bank, now, options }: HonestNode,
    { records, beganAt, backoff }: Offer,
    slackMs: number,
  ): void {
    const where = `bank ${bank} offers records in epoch ${records.epoch}`;
    const hasClockError = this.scenario.clockErrors.some((each) => each.bank === bank);
    this.checker.require(
      now.wall <= (records.expiresAt ?? Number.POSITIVE_INFINITY) + slackMs || (hasClockError && slackMs > 0),
      () => `freshness: ${where} that are older than the limit`,
    );
    this.checker.require(
      now.elapsed <= beganAt + backoff * runTimeout(options) + slackMs,
      () => `freshness: ${where} long after their run timed out`,
    );
    this.checker.require(
      beganAt <= records.readAt + backoff * (preparationTimeout(options) + runTimeout(options)) ||
        hasClockError,
      () => `freshness: ${where} that it read long before it began`,
    );
  }

  run(): void {
    const { scenario, checker } = this;
    const world = this.#world;
    for (const { bank, fromMs, untilMs, backupMs } of scenario.crashes)
      world.after(fromMs + 1, () => {
        this.onCrash(bank);
        world.stop(bank);
        world.restart(bank, untilMs - fromMs - 1);
        if (backupMs === undefined) return;
        this.facts.add('a restored backup');
        for (const each of [checker, this.#successorChecker]) each.onRestored(bank, this.runs.length);
        this.honest[bank]!.restore(backupMs);
      });
    world.after(EPOCH_POLL_MS, () => this.#pollEpoch());
    world.run({ maxTimeMs: scenario.healMs, maxEvents: MAX_EVENTS });

    this.#target = Math.max(this.runs.length, scenario.isUnanimous ? 1 : 0);
    const isIdle = scenario.requests.length === 0 && scenario.honest.every(({ periodMs }) => periodMs === 0);
    const isDone = () =>
      isIdle || this.#isSplitByOperators() || this.honest.every(({ disk }) => disk.epoch > this.#target);
    const limitMs = this.#terminationBound();
    const end = world.run({ until: isDone, maxTimeMs: scenario.healMs + limitMs, maxEvents: MAX_EVENTS });
    checker.require(isDone(), () => {
      if (end === 'events') return `termination: the simulation stopped at its limit of ${MAX_EVENTS} events`;
      const statuses = this.honest.map(
        ({ barrier: { status } }) => `${status.epoch} ${status.stage} ${status.wish && status.wish - START}`,
      );
      return `termination: epoch ${this.#target} is not sealed ${limitMs} ms after the faults: ${statuses.join(', ')}`;
    });
    checker.require(
      !scenario.isUnanimous || isIdle || checker.successor !== null,
      () => 'termination: the successor to which all operators consent is not in force',
    );
    if (checker.successor) this.facts.add('a reconfiguration');
  }

  /**
   * Returns the time within which the target epoch must be sealed: lost statuses are repeated, every wall clock
   * passes the runs that a wrong one has named, and each of two epochs waits for its schedule and takes a few runs.
   */
  #terminationBound(): number {
    const { honest, clockErrors } = this.scenario;
    const { options } = this.honest[0]!;
    const clocks =
      Math.max(...honest.map(({ skewMs }) => skewMs)) +
      Math.max(0, ...clockErrors.map(({ byMs }) => Math.abs(byMs)));
    const schedule = Math.max(MINUTE, ...honest.map(({ periodMs }) => periodMs));
    return 2 * REPEAT_MS + clocks + 2 * (schedule + (MAX_BACKOFF / 16) * preparationTimeout(options));
  }

  /**
   * Returns whether an honest bank is bound to a successor that its operator, or other operators, have taken
   * back. Progress is not guaranteed then: see docs/explanation/security-of-features.md.
   */
  #isSplitByOperators(): boolean {
    const { checker, scenario } = this;
    const isSigned = this.honest.some(({ bank }) => checker.hasSigned(bank, 1));
    return !scenario.isUnanimous && isSigned && !checker.successor && !this.isPast(1);
  }

  #canReach(one: number, other: number): boolean {
    const { now } = this;
    if (this.#world.isDown(other)) return false;
    return !this.scenario.partitions.some(
      ({ fromMs, untilMs, groups }) =>
        fromMs <= now &&
        now < untilMs &&
        groups.some((group) => group.includes(one) !== group.includes(other)) &&
        Math.max(one, other) < this.honest.length,
    );
  }

  #pollEpoch(): void {
    const world = this.#world;
    world.after(EPOCH_POLL_MS, () => this.#pollEpoch());
    const running = this.honest.filter(({ bank, hasBegun }) => hasBegun && !world.isDown(bank));
    // A bank that is in an epoch gets the seal from any bank that has it.
    for (const node of running)
      if (this.isPast(node.barrier.epoch)) world.inject(node.bank, node.onSealed(this.knownEpoch(node.bank)));
    const offering = running.filter(({ offer }) => offer?.records.epoch === this.runs.length);
    for (const node of offering) this.checkOffer(node, node.offer!, POLL_MS);
    const helpers =
      this.now < this.scenario.healMs ? this.scenario.byzantine.filter((each) => each !== 'silent') : [];
    const inputs = offering
      .map((leader) =>
        offering.filter(
          (node) =>
            node.offer!.records.run === leader.offer!.records.run &&
            node.disk.generation === leader.disk.generation &&
            this.#canReach(leader.bank, node.bank),
        ),
      )
      .find((group) => group.length + helpers.length >= this.thresholds.quorum);
    if (!inputs) {
      this.#attempt = null;
      return;
    }
    const { run } = inputs[0]!.offer!.records;
    if (this.#attempt?.run !== run) this.#attempt = { run, since: this.now };
    if (this.now - this.#attempt.since >= this.scenario.epochMs) this.#seal(run, inputs);
  }

  #seal(run: number, inputs: readonly HonestNode[]): void {
    const { honest, requests, crashes } = this.scenario;
    const isOneSchedule =
      requests.length === 0 && honest.every(({ periodMs }) => periodMs === honest[0]!.periodMs);
    const isOncePerTime = isOneSchedule && crashes.every(({ backupMs }) => backupMs === undefined);
    this.checkerOf(inputs[0]!).onSeal(this.runs.length, run, isOncePerTime);
    this.runs.push(run);
    this.#attempt = null;
    for (const node of inputs) this.#world.inject(node.bank, node.onSealed(this.runs.length));
  }
}

export function runBarrier(scenario: BarrierScenario): Verdict {
  const simulation = new BarrierSimulation(scenario);
  const { violations } = simulation.checker;
  try {
    simulation.run();
  } catch (error) {
    violations.push(violationOf(error));
  }
  const situations = Object.keys(MIN_COVERAGE) as (keyof typeof MIN_COVERAGE)[];
  return {
    violations,
    coverage: Object.fromEntries(situations.map((each) => [each, simulation.facts.has(each)])),
  };
}
