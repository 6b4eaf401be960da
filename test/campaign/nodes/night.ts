/**
 * A night that interrupts an epoch, and the check of the requests of the next morning. The epoch that a request names must have no
 * records that its bank read more than a minute before the call, unless they are still the same. The check knows only what each bank's source returned and when, the
 * numbers that the calls returned, and the results.
 */

import { isConcordatError } from '../../../src/errors/error.js';
import type { EpochResult } from '../../../src/node/bank/types.js';
import type { Cluster, SimulatedNode } from '../../../src/testing/cluster.js';
import { Random } from '../../../src/virtual/random.js';
import type { NodeScenario } from './scenario.js';
import type { Table } from './tables.js';

const MINUTE_MS = 60_000;
const HOUR_MS = 3_600_000;
/** The key of the row whose value changes overnight. */
export const DAY_KEY = -2;

/** An interruption of an epoch, which ends after all clocks have moved on. */
export interface Night {
  /** Whether all banks lose power, or all links are cut. */
  readonly type: 'blackout' | 'cut';
  /** The time from the first bank's beginning of the epoch to the interruption, as a share of the last epoch's duration. */
  readonly share: number;
  readonly hours: number;
}

/** Adds a night to each scenario whose records come from a function, unless it has a dead end. */
export function withNight(scenario: NodeScenario): NodeScenario {
  if (scenario.source !== 'function' || scenario.deadEnd) return scenario;
  const random = new Random(scenario.seed).fork('night');
  const night: Night = {
    type: random.pick(['blackout', 'cut'] as const),
    share: random.int(100) / 100,
    hours: random.pick([1.01, 24]),
  };
  // Within the hour, the banks compare their records with a new read.
  return { ...scenario, night: random.int(3) === 0 ? { ...night, hours: 50 / 60 } : night };
}

/** Returns the value of the day's row that a bank has contributed, null if it lacked the row, or undefined if the result does not say. */
export async function contributedDay(result: EpochResult, bank: string): Promise<number | null | undefined> {
  if (result.state !== 'complete') return undefined;
  // The day's row can always be read.
  if (result.notCompared.some((each) => each.bank === bank && each.cause !== 'unreadable')) return undefined;
  const mayBeAboutDay = result.breaks.filter(({ key }) => key === null || Number(key.k) === DAY_KEY);
  for (const { key, field, sides } of mayBeAboutDay) {
    const { holds, value } = sides.find(({ banks }) => banks.includes(bank)) ?? {};
    if (holds === 'agreed') continue;
    if (key === null || value === undefined) return undefined;
    return Number(field === null ? (value as { v: unknown }).v : value);
  }

  let day = null;
  for await (const { k, v } of result.rows) if (Number(k) === DAY_KEY) day = Number(v);
  return day;
}

/** Brings a night upon the banks, calls `requestEpoch` from the morning on, and judges the answers. */
export class NightChecker {
  /** The interrupted epoch, once the night has passed. */
  #epoch: number | null = null;
  #isScheduled = false;
  /** The time that the night has added to the scheduler's. */
  #skippedMs = 0;
  /** The last time at which a source returned a day's row, by bank and day. */
  readonly #readAtByDay = new Map<string, number>();
  readonly #calls: { readonly bank: string; readonly at: number; readonly epoch: number }[] = [];
  /** The day that a result has from a bank, by bank and epoch. */
  readonly #dayByEpoch = new Map<string, number | null>();
  /** The pairs of bank and epoch whose result has been read. */
  readonly #readResults = new Set<string>();

  constructor(
    private readonly cluster: Cluster,
    private readonly night: Night,
  ) {}

  /** Whether some call has named an epoch in whose result its bank's contribution was found. */
  get hasJudged(): boolean {
    return this.#calls.some(({ bank, epoch }) => this.#dayByEpoch.has(`${bank}/${epoch}`));
  }

  get #now(): number {
    return this.cluster.scheduler.now + this.#skippedMs;
  }

  /** Returns the row that a bank's source adds to its table now. */
  read(bank: string): Table {
    const day = this.#epoch === null ? 0 : 1;
    this.#readAtByDay.set(`${bank}/${day}`, this.#now);
    return [{ k: DAY_KEY, v: day }];
  }

  /** Schedules the night during the first epoch that a bank begins with the day's row. */
  onBegun(bank: string, epoch: number, usualMs: number): void {
    if (this.#isScheduled || !this.#readAtByDay.has(`${bank}/0`)) return;
    this.#isScheduled = true;
    this.cluster.scheduler.after(Math.round(this.night.share * usualMs), () => this.#strike(epoch));
  }

  #strike(epoch: number): void {
    const { nodes, network, scheduler } = this.cluster;
    const { type, hours } = this.night;
    this.#epoch = epoch;
    this.#skippedMs = Math.round(hours * HOUR_MS);
    for (const { name, computer } of nodes.values()) {
      computer.clockOffset += this.#skippedMs;
      if (type === 'blackout') computer.crash('power');
      else for (const other of nodes.keys()) network.setCut(name, other, true);
    }
    scheduler.after(1000, () => network.heal());
  }

  /**
   * Lets each bank call until it has passed the epoch after the interrupted one, and reads the new results.
   * @param writtenBy returns the epochs whose results a bank has
   * @returns whether every bank has called, and has reached the epochs that the calls named
   */
  async poll(banks: readonly SimulatedNode[], writtenBy: (bank: string) => Set<number>): Promise<boolean> {
    if (this.#epoch === null) return false;
    const hasCalled = (bank: string) => this.#calls.some((call) => call.bank === bank);
    for (const { name: bank, handle } of banks) {
      const status = handle!.status();
      if (status.state !== 'open' || (hasCalled(bank) && status.epoch > this.#epoch + 1)) continue;
      const at = this.#now;
      this.#calls.push({ bank, at, epoch: await handle!.requestEpoch() });
    }

    const named = [...new Set(this.#calls.map(({ epoch }) => epoch))];
    for (const node of banks.filter(({ isRunning }) => isRunning))
      for (const epoch of named)
        if (writtenBy(node.name).has(epoch)) await this.#readResult(node, epoch, banks);
    return banks.every(({ name }) => hasCalled(name) && Math.max(...writtenBy(name)) >= Math.max(...named));
  }

  /** Takes what one bank's result says about all banks, because a bank that has restarted may get only the seal. */
  async #readResult({ name, handle }: SimulatedNode, epoch: number, banks: readonly SimulatedNode[]) {
    if (this.#readResults.has(`${name}/${epoch}`)) return;
    this.#readResults.add(`${name}/${epoch}`);
    try {
      const result = await handle!.result(epoch);
      for (const { name: bank } of banks) {
        const day = await contributedDay(result, bank);
        if (day !== undefined) this.#dayByEpoch.set(`${bank}/${epoch}`, day);
      }
    } catch (error) {
      if (!isConcordatError(error, 'RESULT_PRUNED')) throw error;
    }
  }

  /** Yields each call whose epoch has records that the bank's source last returned more than a minute before it. */
  *violations(): Iterable<string> {
    for (const { bank, at, epoch } of this.#calls) {
      const day = this.#dayByEpoch.get(`${bank}/${epoch}`);
      if (day === undefined) continue;
      // Records without the day's row were read before this check began, and so before the night.
      const readAt = this.#readAtByDay.get(`${bank}/${day}`) ?? Number.NEGATIVE_INFINITY;
      if (at - readAt > MINUTE_MS)
        yield `freshness: a request of ${bank} names epoch ${epoch}, whose records it read over a minute earlier`;
    }
  }
}
