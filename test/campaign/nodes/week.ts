/**
 * Runs a week of nightly programs, jobs and services on simulated computers, and judges what each of them got. Every
 * bank's table has one row with the number of the night, so a result shows when its records were read. The days are
 * skipped by moving all wall clocks. Set `TRACE=1` to print the logs.
 */

import { type ConcordatError, isConcordatError } from '../../../src/errors/error.js';
import { diskFailureOf } from '../../../src/host/storage/sqlite.js';
import { decodeFrame, encodeFrame } from '../../../src/host/transport/channels.js';
import type { RunningBank, StartedBank } from '../../../src/node/bank/running-bank.js';
import type { EpochResult } from '../../../src/node/bank/types.js';
import { epochFolder } from '../../../src/node/results/folders.js';
import { keptSeals } from '../../../src/node/results/index.js';
import type { BankError } from '../../../src/node/service/bank-error.js';
import type { LogFields } from '../../../src/node/service/logger.js';
import { decodeBarrierStatus, encodeBarrierStatus } from '../../../src/protocol/bank/barrier/status.js';
import { rmSync } from '../../../src/system/files.js';
import { Cluster, type SimulatedNode } from '../../../src/testing/cluster.js';
import type { DiskDirectory } from '../../../src/testing/disk.js';
import { Random } from '../../../src/virtual/random.js';
import { type Verdict, violationOf } from '../campaign.js';
import type { Cryptography } from './cryptography.js';
import { differenceInTables } from './every-table.js';
import { contributedDay, DAY_KEY } from './night.js';
import { DELTA } from './scenario.js';
import { csvOf, SCHEMA } from './tables.js';
import { type Incident, SPREAD_MS, type Week } from './week-scenario.js';

/** The situations of a week, with the share of all seeds that each must reach. Every fourth seed has a week. */
export const MIN_WEEK_COVERAGE = {
  'a week of nights': 0.2,
  'a nightly bank among services': 0.04,
  'a return after a missed night': 0.03,
  'a return after an interrupted night': 0.02,
  'a return after a late start': 0.01,
  'a return with an early start': 0.03,
  'a return after a restore': 0.05,
  'a return beside a false epoch': 0.04,
  'a return after a failed read': 0.05,
  'a collapsed or stale table': 0.01,
  'a return after a full disk': 0.05,
  'a program that is thrown its failed read': 0.01,
  'a program or a job that gives up on its disk': 0.03,
};

/** The wait for absent banks. Like the default, it outlasts the spread of the starts and a returning bank's wait for rows. */
const GATHER_MS = 2 * SPREAD_MS + 70 * DELTA;
/** The distance of an early or a late start from the scheduled time. */
const OFF_TIME_MS = GATHER_MS + 2 * SPREAD_MS;
/** The time after its start within which a program or a job must end. */
const LIMIT_MS = 600_000;
const POLL_MS = 1000;
/** The error of a `records` function on a night with a failed read. */
const DATABASE_DOWN = new Error('the database is down');

/** A result's epoch, and the night whose records it has from the bank that got it. That is undefined if it says nothing about them. */
interface DatedResult {
  readonly epoch: number;
  readonly night: number | null | undefined;
}

async function dateResult(result: EpochResult, bank: string): Promise<DatedResult> {
  return { epoch: result.epoch, night: await contributedDay(result, bank) };
}

/** The results that a bank's own program has got in one night. */
interface Report {
  /** The result that a program was returned or told of, the last one that a job has left, or those that a service was yielded. */
  readonly results: readonly DatedResult[];
  /** Whether a job has exited with 0, or a program's call has resolved. */
  readonly isDone?: boolean;
  /** The error with which a program or a job has ended. */
  readonly error?: unknown;
}

/** Returns whether a call has failed because a sealed epoch lacks the bank's records, or the bank lacks its rows. */
const isSealedFailure = (error: unknown): error is ConcordatError<BankError & { epoch: number }> =>
  isConcordatError(error) && /^(RECORDS_(FAILED|LATE|LEFT_OUT)|RESULT_UNAVAILABLE)$/.test(error.code);

/** Waits for the end of `runOnce`. If it fails after a seal, the report has the result that it left on disk. */
async function reportOfProgram(bank: RunningBank, name: string): Promise<Report> {
  try {
    return { results: [await dateResult(await bank.onlyResult(), name)], isDone: true };
  } catch (error) {
    if (!isSealedFailure(error)) throw error;
    return { results: [await dateResult(await bank.result(error.detail.epoch), name)], isDone: false, error };
  }
}

const isWriteFailure = (error: unknown): boolean =>
  isConcordatError(error) && (/^(LOG|OUTPUT)_FAILED$/.test(error.code) || diskFailureOf(error) !== null);

class WeekSimulation {
  readonly violations: string[] = [];
  readonly cluster: Cluster;
  /** The incidents after which the victim has been an input again. */
  readonly #returns = new Set<Incident['type']>();
  /** The victim's incidents since it was last an input. */
  #pending: Incident['type'][] = [];
  /** The banks that were on time and undisturbed last night, but no input. */
  readonly #leftOut = new Set<string>();
  /** The incidents for whose error the victim's program or job has ended. */
  readonly #thrown = new Set<Incident['type']>();
  /** Whether the victim's records have been collapsed or stale. */
  #hasFlaw = false;
  #night = 0;
  #incident: Incident = { type: 'none' };
  #restoredAt = Number.NEGATIVE_INFINITY;
  /** The last epoch that any bank has sealed. */
  #lastSealed = -1;
  #sealedBeforeTonight = -1;
  /** The power failure that waits for the victim to begin an epoch. */
  #interruption: Extract<Incident, { afterMs: number }> | null = null;
  #backup: DiskDirectory | undefined;

  constructor(
    private readonly week: Week,
    cryptography: Cryptography,
  ) {
    const { seed, banks, profile, hasCommonSchedule } = week;
    this.cluster = new Cluster({
      ...cryptography(),
      banks: Object.keys(banks),
      random: new Random(seed).fork('week'),
      startTime: Date.UTC(2030, 0, 1, 12),
      terms: {
        schema: SCHEMA,
        profile,
        oprf: profile === 'private' ? {} : undefined,
        parameters: { delta: DELTA, statistics: 'none' },
      },
      configOf: (bank) => ({
        stopMs: 5000,
        epochs: {
          gatherMs: GATHER_MS,
          ...((hasCommonSchedule || banks[bank]!.role === 'service') && { cron: '0 22 * * *' }),
        },
        ...(banks[bank]!.role === 'job' && { data: { source: 'export.csv' } }),
      }),
      records: (bank) => {
        if (this.#flawAt(bank) === 'collapsed') return [];
        if (bank === week.victim && this.#incident.type === 'failed-read') throw DATABASE_DOWN;
        return this.#table;
      },
      onLog: (bank, _, event, fields) => this.#onLog(bank, event, fields),
    });
  }

  get coverage(): Record<keyof typeof MIN_WEEK_COVERAGE, boolean> {
    const { banks, victim, falseEpoch } = this.week;
    const returns = this.#returns;
    const hasService = Object.values(banks).some(({ role }) => role === 'service');
    return {
      'a week of nights': true,
      'a nightly bank among services': hasService && banks[victim]!.role !== 'service',
      'a return after a missed night': returns.has('missed'),
      'a return after an interrupted night': returns.has('crash') || returns.has('blackout'),
      'a return after a late start': returns.has('late'),
      'a return with an early start': returns.has('early'),
      'a return after a restore': returns.has('snapshot') || returns.has('archive'),
      'a return beside a false epoch': falseEpoch !== undefined && returns.size > 0,
      'a return after a failed read': returns.has('failed-read'),
      'a collapsed or stale table': this.#hasFlaw,
      'a return after a full disk': returns.has('full-disk'),
      'a program that is thrown its failed read': this.#thrown.has('failed-read'),
      'a program or a job that gives up on its disk': this.#thrown.has('full-disk'),
    };
  }

  async run(): Promise<void> {
    const { nights, falseEpoch } = this.week;
    if (falseEpoch) this.#falsifyEpoch(this.#node(falseEpoch.bank), falseEpoch.by);
    for (const incident of nights) {
      await this.#passNight(incident);
      if (this.violations.length > 0) return;
      this.#backup ??= this.#node(this.week.victim).backUp();
      this.#night++;
    }
    await this.#judgeTables();
  }

  /** Checks that all honest banks hold every table from before the last night, if they have all met in that one. */
  async #judgeTables(): Promise<void> {
    const { nights, falseEpoch } = this.week;
    if (nights.at(-1)!.type !== 'none') return;
    const honest = [...this.cluster.nodes.values()].filter(({ name }) => name !== falseEpoch?.bank);
    const difference = await differenceInTables(honest, [...Array(this.#sealedBeforeTonight + 1).keys()]);
    if (difference) this.violations.push(`every table: ${difference}`);
  }

  get #table() {
    return [{ k: DAY_KEY, v: this.#night }];
  }

  /** Returns the flaw of a bank's records tonight. Only a job has a file, which may be stale or late. */
  #flawAt(bank: string) {
    const incident = this.#incident;
    if (bank !== this.week.victim || incident.type !== 'failed-read') return undefined;
    return incident.flaw === 'collapsed' || this.week.banks[bank]!.role === 'job' ? incident.flaw : undefined;
  }

  #node(bank: string): SimulatedNode {
    return this.cluster.nodes.get(bank)!;
  }

  #violate(guarantee: string, bank: string, what: string): void {
    const { role } = this.week.banks[bank]!;
    this.violations.push(`${guarantee}: on night ${this.#night}, the ${role} of ${bank} ${what}`);
  }

  #falsifyEpoch(node: SimulatedNode, by: number): void {
    const victim = this.cluster.generations[0]!.manifest.indexOf(this.week.victim);
    node.wrapLinks = (links) => {
      const send = links.send.bind(links);
      links.send = (to, frame) => {
        const { channel, message } = decodeFrame(frame);
        const status = to === victim && channel === 'start-barrier' ? decodeBarrierStatus(message) : null;
        if (!status) return send(to, frame);
        const falsified = { ...status, epoch: Math.max(0, status.epoch + by) };
        return send(to, encodeFrame('start-barrier', encodeBarrierStatus(falsified, status.sentAt)));
      };
      return links;
    };
  }

  #onLog(bank: string, event: string, fields: LogFields): void {
    const { scheduler, nodes } = this.cluster;
    if (process.env.TRACE) console.log(this.#night, scheduler.now, bank, event, JSON.stringify(fields));
    const { computer } = this.#node(bank);
    // Whether a bank with a full disk was right to fail is judged at the end of the night.
    const isFailure = event === 'evidence' || (event === 'failed' && !computer.isDiskFull);
    if (isFailure) this.#violate('failure', bank, `logs "${event}"`);
    if (event === 'epoch sealed') this.#lastSealed = Math.max(this.#lastSealed, fields.epoch as number);
    // A resumed run has the records of an earlier night, but no crash precedes a night with a flaw.
    const flaw = this.#flawAt(bank);
    if (flaw && event === 'epoch begun') this.#violate('validity', bank, `offers a ${flaw} table`);

    const incident = this.#incident;
    if (bank === this.week.victim && incident.type === 'full-disk' && event === incident.from) {
      computer.isDiskFull = true;
    }

    const interruption = this.#interruption;
    if (!interruption || event !== 'epoch begun' || bank !== this.week.victim) return;
    this.#interruption = null;
    const struck = interruption.type === 'blackout' ? [...nodes.values()] : [this.#node(bank)];
    scheduler.after(interruption.afterMs, () => {
      for (const node of struck) node.computer.crash('power');
    });
  }

  async #passNight(incident: Incident): Promise<void> {
    const { scheduler, nodes } = this.cluster;
    const { victim, falseEpoch } = this.week;
    const evening = Date.UTC(2030, 0, 1 + this.#night, 22) - OFF_TIME_MS;
    this.#incident = incident;
    for (const node of nodes.values()) {
      node.computer.clockOffset = evening - scheduler.now;
      const flaw = this.#flawAt(node.name);
      if (flaw === 'late') this.#delayLastExport(node);
      else if (flaw !== 'stale') node.write('export.csv', csvOf(this.#table));
    }
    this.#prepare(incident);

    this.#sealedBeforeTonight = this.#lastSealed;
    const banks = [...nodes.keys()];
    const reports = await Promise.all(
      banks.map((bank) => this.#runBank(bank, bank === victim ? incident : { type: 'none' })),
    );
    for (const [i, bank] of banks.entries()) {
      if (bank === falseEpoch?.bank) continue;
      this.#judgeEnd(bank, reports[i]!);
      this.#judgeFreshness(bank, reports[i]!);
      this.#judgeReturn(bank, reports[i]!, incident);
    }
    // A power failure may still be due.
    await scheduler.advance(POLL_MS);
  }

  /** Dates the export that a bank last compared to the moment before that result, so that it is under a day old tonight. */
  #delayLastExport(node: SimulatedNode): void {
    const { computer } = node;
    const { clockOffset } = computer;
    const last = epochFolder('results', this.#epochsOf(node).at(-1)!);
    const details = JSON.parse(node.read(`${last}/epoch.json`)!);
    const exported = new Date(Date.parse(details.written) - 1);
    node.write(`${last}/epoch.json`, JSON.stringify({ ...details, exported }));
    computer.clockOffset += exported.getTime() - computer.wallTime;
    node.write('export.csv', node.read('export.csv')!);
    computer.clockOffset = clockOffset;
  }

  #prepare(incident: Incident): void {
    const node = this.#node(this.week.victim);
    const { type } = incident;
    const flaw = this.#flawAt(node.name);
    this.#hasFlaw ||= flaw !== undefined;
    this.#interruption = 'afterMs' in incident ? incident : null;
    node.computer.isDiskFull = type === 'full-disk' && incident.from === 'evening';
    if (flaw === 'collapsed') node.write('export.csv', 'k,v\n');
    if (type === 'failed-read' && !flaw) node.write('export.csv', `${csvOf(this.#table)}no key,no value\n`);
    if (type === 'missed' || type === 'late') node.computer.crash('kill');
    if (type !== 'snapshot' && type !== 'archive') return;
    node.replaceDisk(this.#backup);
    if (type === 'archive') node.computer.operate(() => rmSync(node.path('state'), { recursive: true }));
    this.#restoredAt = this.#night;
  }

  /** Runs one bank through a night. */
  async #runBank(bank: string, { type }: Incident): Promise<Report> {
    if (type === 'missed') return { results: [] };
    const { role, startMs } = this.week.banks[bank]!;
    const offTimeMs = type === 'early' ? -OFF_TIME_MS : OFF_TIME_MS;
    const delayMs = OFF_TIME_MS + (type === 'early' || type === 'late' ? offTimeMs : startMs);
    const node = this.#node(bank);
    try {
      return await (role === 'service' ? this.#serve(node, delayMs) : this.#runOnce(node, delayMs));
    } catch (error) {
      return { results: [], error };
    }
  }

  async #runOnce(node: SimulatedNode, delayMs: number): Promise<Report> {
    const { scheduler } = this.cluster;
    await scheduler.advance(delayMs);
    const bank = (await node.start({ once: true })) as StartedBank;
    const cancel = scheduler.after(LIMIT_MS, () => {
      this.#violate('termination', node.name, 'does not end');
      node.computer.crash('kill');
    });
    try {
      if (this.week.banks[node.name]!.role === 'program') return await reportOfProgram(bank, node.name);
      await bank.closed;
      const isDone = await node.outcome;
      return { results: [await dateResult(await bank.result(), node.name)], isDone };
    } finally {
      cancel();
    }
  }

  /** Starts a service if it is down, and reads its new results until one has tonight's records or the night is over. */
  async #serve(node: SimulatedNode, delayMs: number): Promise<Report> {
    const { scheduler } = this.cluster;
    const seen = new Set(this.#epochsOf(node));
    const scheduledAt = scheduler.now + OFF_TIME_MS;
    // A node's schedule begins at its first start, which must therefore precede the first scheduled time.
    await scheduler.advance(this.#night === 0 ? 0 : delayMs);
    if (!node.isRunning) await node.start();

    const results: DatedResult[] = [];
    // The epoch that early programs request does not spare the services their scheduled one.
    while (scheduler.now < scheduledAt + (this.#hasTonight(results) ? 2 * SPREAD_MS : 2 * OFF_TIME_MS)) {
      await scheduler.advance(POLL_MS);
      if (!node.isRunning) break;
      for (const epoch of this.#epochsOf(node).filter((each) => !seen.has(each))) {
        seen.add(epoch);
        results.push(await dateResult(await node.handle!.result(epoch), node.name));
      }
    }
    return { results };
  }

  #epochsOf(node: SimulatedNode): number[] {
    return node.computer.operate(() => keptSeals.epochs(node.path('results')));
  }

  #hasTonight(results: readonly DatedResult[]): boolean {
    return results.some(({ night }) => night === this.#night);
  }

  /** Checks that a failed read or a full disk ends a run with its true cause, and that nothing else ends one badly. */
  #judgeEnd(bank: string, { error }: Report): void {
    const { role } = this.week.banks[bank]!;
    const node = this.#node(bank);
    const { size, quorum } = this.cluster.generations[0]!.manifest;
    const hasFailedRead = bank === this.week.victim && this.#incident.type === 'failed-read';
    const got = error ? `gets ${error}` : 'gets no error';

    if (node.computer.isDiskFull && role === 'service') {
      if (!node.isRunning) this.#violate('termination', bank, 'does not wait for its disk');
    } else if (node.computer.isDiskFull) {
      if (isWriteFailure(error)) this.#thrown.add('full-disk');
      else this.#violate('cause', bank, `has a full disk, and ${got}`);
    } else if (hasFailedRead && role === 'program' && size > quorum) {
      if (this.#isLeftOutError(node, error)) this.#thrown.add('failed-read');
      else this.#violate('cause', bank, `cannot read its records, and ${got}`);
    } else if (isSealedFailure(error)) {
      // Whether the night did fail is judged with its result.
      if (error.code === 'RECORDS_FAILED' && !hasFailedRead)
        this.#violate('cause', bank, `can read, and ${got}`);
    } else if (error && !isConcordatError(error, 'BANK_CLOSED') && !isConcordatError(error, 'EPOCH_HALTED')) {
      // A crash ends a call with `BANK_CLOSED`. Whether a halt was justified shows in the count of nights without the bank.
      this.violations.push(violationOf(error));
    }
  }

  /** Returns whether an error has the program's own failure, and names an epoch of tonight that is on the bank's disk. */
  #isLeftOutError(node: SimulatedNode, error: unknown): boolean {
    if (!isConcordatError(error, 'RECORDS_FAILED')) return false;
    const { cause } = error;
    const isTrueCause = this.#flawAt(node.name)
      ? isConcordatError(cause, 'RECORDS_TOO_FEW')
      : cause === DATABASE_DOWN;
    if (!isTrueCause) return false;
    const { epoch } = (error as ConcordatError<Extract<BankError, { code: 'RECORDS_FAILED' }>>).detail;
    return epoch > this.#sealedBeforeTonight && this.#epochsOf(node).includes(epoch);
  }

  /** Checks that a program or a job succeeds exactly if it has a result with its records of tonight. */
  #judgeFreshness(bank: string, { results, isDone }: Report): void {
    const { role } = this.week.banks[bank]!;
    const [result] = results;
    if (role === 'service' || !result) return;
    const { epoch, night } = result;
    const isInput = night === this.#night;
    if (isDone !== isInput) {
      this.#violate('freshness', bank, `${isDone ? 'succeeds' : 'fails'} after epoch ${epoch}`);
    }
    // A job that has failed may have no result of tonight.
    if (role === 'program' && epoch <= this.#sealedBeforeTonight) {
      this.#violate('freshness', bank, `gets epoch ${epoch}, which was sealed on an earlier night`);
    }
  }

  /** Checks that a bank that is on time is an input by its second night, and that a restored one keeps up until then. */
  #judgeReturn(bank: string, report: Report, { type }: Incident): void {
    const { results } = report;
    const isInput = this.#hasTonight(results);
    const { victim } = this.week;
    const { size, quorum } = this.cluster.generations[0]!.manifest;
    if (bank === victim) this.#noteReturn(type, isInput);

    const isVictimAway = ['missed', 'late', 'crash', 'failed-read', 'full-disk'].includes(type);
    const isExcused = type === 'blackout' || (isVictimAway && (bank === victim || size === quorum));
    const abstains = bank === victim && this.#night <= this.#restoredAt;
    if (abstains && !this.#hasKeptUp(bank, report)) {
      this.#violate('termination', bank, 'does not keep up while it abstains');
    }
    if (isInput || isExcused || abstains) this.#leftOut.delete(bank);
    else if (this.#leftOut.has(bank)) this.#violate('termination', bank, 'is on time and left out again');
    else this.#leftOut.add(bank);
  }

  /**
   * Returns whether a bank has got an epoch that was sealed tonight. A program that is no input of an epoch with
   * yesterday's run cannot tell it from yesterday's epoch, so it stays for the next. If that halts because the
   * jobs have left, the program is told so, and must have stored tonight's result all the same.
   */
  #hasKeptUp(bank: string, { results, error }: Report): boolean {
    const stored = isConcordatError(error, 'EPOCH_HALTED') ? this.#epochsOf(this.#node(bank)) : [];
    return [...results.map(({ epoch }) => epoch), ...stored].some(
      (epoch) => epoch > this.#sealedBeforeTonight,
    );
  }

  /** Notes for the coverage after which incidents the victim has become an input again. */
  #noteReturn(type: Incident['type'], isInput: boolean): void {
    const isBehind = this.#pending.length > 0;
    if (type === 'early' ? isBehind : type !== 'none') this.#pending.push(type);
    if (!isInput) return;
    for (const each of this.#pending) this.#returns.add(each);
    this.#pending = [];
  }
}

/** Runs a week in a consortium of its own. */
export async function runWeek(week: Week, cryptography: Cryptography): Promise<Verdict> {
  const simulation = new WeekSimulation(week, cryptography);
  const { violations } = simulation;
  await simulation.run().catch((error) => violations.push(violationOf(error)));
  await simulation.cluster.close();
  return { violations, coverage: simulation.coverage };
}
