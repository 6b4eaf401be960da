/**
 * Explains why a due epoch is not sealed, and why scheduled times are missed. The log, `/ready`, the metrics
 * and `onError` all take a halt from {@link HaltDetector}.
 *
 * A peer's status is its own claim. A cause is therefore named only if more than f banks are hindered, so
 * that Byzantine banks alone cannot make a node advise a recovery.
 *
 * A lost log counts for every epoch that its bank's abstention covers, even if that bank is behind. Byzantine banks
 * can keep that bank behind by offering no checkpoint, but the honest banks that are furthest ahead still name the
 * loss. A bank that does not yet know the end of its abstention counts for any epoch, because the abstention that
 * it will adopt covers the first epoch without a seal. The status of a bank that is behind may be stale, so it
 * counts only after 130 seconds, when a dead link has been closed. A node forgets a bank's losses when their link
 * goes down, and counts them again only once the bank repeats them, which an honest bank does within a minute. A
 * link that has died can hide a repair for those 130 seconds after the next message on it.
 */

import { getOrInsert } from '../../../data/maps.js';
import { DEAD_LINK_MS } from '../../../host/transport/limits.js';
import type { Stall, StalledBank } from '../../../protocol/bank/barrier/effects.js';
import type { StallDetector } from '../../../protocol/bank/barrier/stall.js';
import type { BarrierStage, BarrierStatus, Losses } from '../../../protocol/bank/barrier/status.js';
import type { Instant } from '../../../protocol/bank/barrier/time.js';
import type { EpochMachine } from '../../../protocol/bank/machine/epoch-machine.js';
import type { Output } from '../../../protocol/effects/effects.js';
import { allInWords } from '../../../report/text/numbers.js';
import type { Halt } from '../../service/bank-error.js';
import type { NodeConfig } from '../../service/config.js';
import { describeHalt, HALT_CAUSES, type HaltFindings } from './halt-text.js';

type NameOf = (bank: number) => string;

/**
 * The time without a tick after which the delay is this node's own, because it has not watched the others.
 */
const MAX_TICK_GAP_MS = 5000;

/**
 * The time for which an epoch may show no progress without a known cause. It exceeds the default of
 * `oprfWaitMs`.
 */
const PATIENCE_MS = 20 * 60_000;
/**
 * The number of runs that may end without agreement. A heavy epoch may lose one, and then gets twice the
 * time.
 */
const TOLERATED_RETRIES = 1;

/** The offset below which a clock counts as equal to this bank's. It includes the delay of a message. */
const EQUAL_CLOCKS_MS = 1500;
/** Banks with equal clocks also ask for different times for a moment, as when they return after a halt. */
const DIFFERENT_STARTS = 'the banks have yet to agree on a start time';
const DIFFERENT_CLOCKS = 'the banks’ clocks or schedules give different start times';

type Finding = [cause: HaltFindings['cause'], banks: readonly number[]];

/** Tells a halt of one epoch from a slow epoch, and finds its cause. */
export class HaltDetector {
  /** The number of runs that have ended without agreement. */
  retries = 0;
  /** The number of rounds of requests for the base that have failed since a bank was last not linked. */
  failedRounds = 0;
  /** Whether this bank has read its records for the epoch, which is progress once. */
  hasRead = false;
  /** The last sign of progress, and the time for which the epoch had then been due. */
  progress = { sign: '', waitedMs: 0 };
  /** The causes of which the program has been told. */
  readonly reported = new Set<string>();
  /** Whether the node has the signed link to a successor of the manifest under which it runs. */
  isReplaced = false;
  /** Whether more than f banks have forwarded a reconfiguration that is too new for this release. */
  isOutdated = false;
  /**
   * The limits that this bank met as a leader, in the last view in which it met any. Agreement ends their
   * relevance.
   */
  #excess: { readonly view: number; readonly banks: number[]; isTableFull: boolean } | null = null;

  /** Notes the limits on differences that an output reports. */
  observe(output: Output): void {
    if (output.type === 'agreed') this.#excess = null;
    if (output.type !== 'too-different' && output.type !== 'table-full') return;
    if (this.#excess?.view !== output.view) {
      this.#excess = { view: output.view, banks: [], isTableFull: false };
    }
    if (output.type === 'table-full') this.#excess.isTableFull = true;
    else this.#excess.banks.push(output.bank);
  }

  /** Returns the cause and the remedy of a halt, or null if the epoch may merely be slow. */
  diagnose(
    stall: Stall,
    machine: EpochMachine,
    { epochs }: NodeConfig,
    nameOf: NameOf,
    readFailure: string | null = null,
  ): Halt | null {
    const { owners, proofs, parameters } = machine.parts.manifest;
    const workMs = (proofs?.provingTime ?? 0) + (parameters.reconcileFunction?.timeLimitMs ?? 0);
    const limitMs = PATIENCE_MS + (epochs.oprfWaitMs ?? 0) + (epochs.gatherMs ?? 0) + workMs;
    const isOverdue = stall.waitedMs - this.progress.waitedMs > limitMs || this.retries > TOLERATED_RETRIES;
    const [cause, indices = []] = this.#findCause(stall, machine, isOverdue) ?? [];
    if (!cause) return null;
    const { epoch } = stall;
    const [remedy] = HALT_CAUSES[cause];
    const banks = indices.map(nameOf).sort();
    const isGuess = !this.#findCause(stall, machine, false);
    const isFirstEpoch = !machine.parts.barrier!.core.isReplaceable;
    const isOwnersStart = owners !== undefined && epoch === 0;
    const { maxDifferences } = parameters;
    const reason = describeHalt({
      epoch,
      cause,
      banks,
      isGuess,
      isFirstEpoch,
      isOwnersStart,
      maxDifferences,
      readFailure,
    });
    return { epoch, cause, banks, remedy, reason };
  }

  /** Returns a cause with its banks. Dead ends come first, because no other remedy would end them. */
  #findCause(
    { epoch, banks, waitedMs }: Stall,
    { parts, state }: EpochMachine,
    isOverdue: boolean,
  ): Finding | null {
    // Banks that have left this manifest send no further status, so every other finding would blame them.
    if (this.isOutdated) return ['outdated', []];

    const { size, quorum, faults, executors, sealQuorum } = parts.manifest;
    const claiming = (holds: (status: BarrierStatus) => unknown): number[] =>
      banks.flatMap(({ isPresent, status }, bank) => (isPresent && status && holds(status) ? [bank] : []));
    const inStage = (stage: BarrierStage) => claiming((each) => each.epoch <= epoch && each.stage === stage);
    const without = (loss: keyof Losses) => claiming((each) => each.epoch >= epoch && each.losses?.[loss]);
    const lastsIntoEpoch = (each: BarrierStatus) => (each.losses?.log ?? 0) > Math.max(0, epoch - each.epoch);
    const haveDeadLinksClosed = waitedMs > DEAD_LINK_MS;
    // The abstention of a bank that is behind counts only once no dead link can hide that it has caught up.
    const abstaining = haveDeadLinksClosed ? claiming(lastsIntoEpoch) : without('log');
    const isBlocking = (...groups: number[][]): boolean => new Set(groups.flat()).size > size - quorum;
    // An honest bank has the seal and serves it, so this bank is only behind.
    if (claiming((each) => each.epoch > epoch && !each.losses?.log).length > faults) {
      return isOverdue ? ['unknown', []] : null;
    }
    if (isBlocking(abstaining)) return ['logs-lost', abstaining];

    // Each executor signs only once, so a seal is impossible if more votes are lost than executors are spare.
    const spareExecutors = executors - sealQuorum;
    const { outside = [], dissenters = [] } = parts.bank.resultVotes ?? {};
    const differing = [...dissenters, ...without('result')];
    const lostVotes = outside.filter((bank) => differing.includes(bank) || abstaining.includes(bank));
    if (lostVotes.length > spareExecutors) {
      return [differing.length > 0 ? 'split-results' : 'logs-lost', lostVotes];
    }

    // A bank that has not answered may hold the base, unless it has been linked throughout a round of
    // requests.
    const withoutBase = state.base.name === 'unavailable' ? [parts.bank.index, ...state.base.lacking] : [];
    if (withoutBase.length >= size - (this.failedRounds > 1 ? faults : 0)) return ['base-lost', withoutBase];

    const absent = banks.flatMap(({ isPresent, status }, bank) => (isPresent && status ? [] : [bank]));
    const spareServers = size - without('share').length - (2 * faults + 1);
    const unserved = absent.length > spareServers ? inStage('evaluating') : [];
    const spent = parts.manifest.oprf ? inStage('out-of-budget') : [];
    const unavailable = inStage('unavailable');
    // A bank behind a dead link seems idle until that link is replaced, although it may have asked for the
    // epoch.
    const idle = haveDeadLinksClosed ? claiming((each) => each.epoch === epoch && each.wish === 0) : [];
    const barrier = parts.barrier!.core;
    const isStopped = barrier.isStopped && !barrier.status.consent?.done;
    const isStopping = barrier.isStopOverdue;
    // A bank that has consented has done its part, and may only lack its links.
    const isChanging = barrier.isStopped || this.isReplaced || (barrier.status.pending && isBlocking(absent));
    if (barrier.awaitsUpgrade && !isChanging) return ['older-protocol', []];
    // If some banks are not executors, a quorum can remain although too few of the agreed executors do.
    const lacksExecutors = (...groups: number[][]): boolean =>
      outside.filter((bank) => groups.flat().includes(bank)).length > spareExecutors;
    // This bank may be the odd one, and another leader may succeed, so its findings count only after a run
    // has failed.
    const excess = this.retries > 0 || isOverdue ? this.#excess : null;
    const unlike = excess?.banks ?? [];
    const obstacles = [absent, abstaining, lostVotes, unserved, spent, unavailable, idle, unlike];
    const isBlocked = isBlocking(...obstacles) || lacksExecutors(...obstacles);
    if (!isBlocked && !isStopped && !isStopping && !isOverdue && !excess?.isTableFull) return null;
    // A bank cannot consent to a successor without its share of that successor's key, which lay in the same
    // folder.
    if (spareServers < 0 && (unserved.length > 0 || isStopped)) return ['shares-lost', without('share')];
    const needsAbsent = lacksExecutors(absent, lostVotes) || isBlocking(absent, abstaining);
    if (needsAbsent || (absent.length > 0 && withoutBase.length > 0)) return ['unreachable', absent];
    // Nobody offers records under a replaced manifest, and the statuses of banks that have left it are stale.
    if (this.isReplaced) return ['not-switched', []];
    if (isStopped) {
      const awaited = [...banks.keys()].filter((bank) => barrier.awaitsSignature(bank));
      return [awaited.length > 0 ? 'stopped' : 'not-switched', awaited];
    }
    if (isStopping) return ['stopping', []];
    // A top-up comes last, because a Byzantine bank would gain guesses from it.
    const hindered: Finding[] = [
      ['records-unavailable', unavailable],
      ['not-requested', idle],
      ['too-different', unlike],
      ['budget-spent', spent],
    ];
    const sufficient = hindered.find(([, group]) => isBlocking([...group]) || lacksExecutors([...group]));
    const found = sufficient ?? hindered.find(([, group]) => isBlocked && group.length > 0);
    if (!found && excess?.isTableFull) return ['table-full', []];
    // A linked bank may be silent, so an overdue epoch may need a bank that it seems able to do without.
    return found ?? [absent.length > 0 ? 'unreachable' : 'unknown', absent];
  }
}

/** Says first what holds each bank up, and then which start each bank asks for. */
export const describeStall = (stall: Stall, nameOf: NameOf): string =>
  `${causesOf(stall, nameOf).join('; ')}. The banks now: ${describeBanks(stall, nameOf)}`;

/**
 * Explains missed scheduled times by measuring how long each cause lasts while the bank is behind its
 * schedule. The state at one instant says little, because even a bank that delays every epoch passes through
 * the ordinary stages.
 */
export class DelayAccount {
  /** The milliseconds of each cause, since the last warning or since the bank was last on schedule. */
  readonly #durations = new Map<string, number>();
  #lastTick = { at: 0, causes: [] as string[] };
  /**
   * The count of missed times, and the durations at the last of them. The warning may come a minute later.
   */
  #lastMiss = { count: 0, durations: new Map<string, number>() };

  constructor(private readonly nameOf: NameOf) {}

  /**
   * Adds the time since the last call to the causes that held then. Call it after each tick of the barrier.
   */
  observe(stalls: StallDetector, now: Instant): void {
    const durations = this.#durations;
    const { at, causes } = this.#lastTick;
    const ms = now.elapsed - at;
    const wasPaused = causes.length > 0 && ms > MAX_TICK_GAP_MS;
    for (const cause of wasPaused ? ['this node is busy or suspended'] : causes) {
      durations.set(cause, (durations.get(cause) ?? 0) + ms);
    }
    if (stalls.missedTimes > this.#lastMiss.count) {
      this.#lastMiss = { count: stalls.missedTimes, durations: new Map(durations) };
    }
    const backlog = stalls.backlog(now);
    this.#lastTick = { at: now.elapsed, causes: backlog ? causesOf(backlog, this.nameOf) : [] };
    if (!backlog) durations.clear();
  }

  /**
   * Returns the text of a warning, and begins a new account. Causes shorter than a tenth of the longest are
   * left out.
   */
  close(banks: readonly StalledBank[]): string {
    const durations = [...this.#lastMiss.durations].sort(([, one], [, other]) => other - one);
    const causes = durations
      .filter(([, ms]) => 10 * ms >= durations[0]![1])
      .map(([cause, ms]) => `${cause} (for ${Math.ceil(ms / 1000)} s)`);
    this.#durations.clear();
    return `${causes.join('; ')}. The banks now: ${describeBanks({ banks }, this.nameOf)}`;
  }
}

/**
 * Returns a clause for each state that keeps banks from starting the epoch, and one if the others do not
 * meet. Such a bank also delays an epoch that is under way without it, because the leader waits for its
 * commitment.
 */
export function causesOf({ epoch, banks, isUnderWay }: Omit<Stall, 'waitedMs'>, nameOf: NameOf): string[] {
  const obstacles = banks.map((bank) => (bank.isUnheard ? undefined : obstacleOf(bank, epoch)));
  const asking = banks.filter(
    ({ isUnheard, status }, i) => !isUnheard && !obstacles[i] && status?.epoch === epoch,
  );
  const starts = new Set(asking.map(({ status }) => status!.wish));
  // This bank has no offset from itself.
  const offsets = asking.flatMap(({ clockOffsetMs }) => clockOffsetMs ?? []);
  const areClocksEqual = offsets.length > 0 && offsets.every((ms) => Math.abs(ms) < EQUAL_CLOCKS_MS);
  const causes = clausesOf(obstacles, nameOf);
  if (isUnderWay) return causes.length > 0 ? causes : ['an epoch is under way'];
  // A bank without its share cannot see whether an evaluation advances, so it waits for as long as it may.
  const isEvaluating = banks.some(({ isPresent, status }) => isPresent && status?.stage === 'evaluating');
  const waits = banks.map(({ isPresent, status }) =>
    isEvaluating && isPresent && status?.stage === 'ready' && status.losses?.share ? 'no-share' : undefined,
  );
  causes.push(...clausesOf(waits, nameOf));
  if (starts.size > 1) causes.push(areClocksEqual ? DIFFERENT_STARTS : DIFFERENT_CLOCKS);
  return causes.length > 0 ? causes : ['the banks are exchanging the messages that start an epoch'];
}

/**
 * The states that keep a bank from starting, each as the predicate of a sentence about one bank and about
 * several.
 */
const OBSTACLES = {
  absent: ['is not linked', 'are not linked'],
  silent: ['has sent no status', 'have sent no status'],
  'no-log': ['has lost its log', 'have lost their logs'],
  'no-share': [
    'has lost its OPRF share, but waits up to `epochs.oprfWaitMs` for those evaluations',
    'have lost their OPRF shares, but wait up to `epochs.oprfWaitMs` for those evaluations',
  ],
  behind: ['is in an earlier epoch', 'are in an earlier epoch'],
  stopped: ['has stopped for a new manifest', 'have stopped for a new manifest'],
  reading: ['still reads its records', 'still read their records'],
  idle: ['has not asked for the epoch', 'have not asked for the epoch'],
  unavailable: ['cannot offer its records', 'cannot offer their records'],
  withdrawn: [
    'has withdrawn its records and needs a later start',
    'have withdrawn their records and need a later start',
  ],
  'out-of-budget': ['has used up its OPRF budget', 'have used up their OPRF budgets'],
  evaluating: ['still waits for OPRF evaluations', 'still wait for OPRF evaluations'],
} as const;

type Obstacle = keyof typeof OBSTACLES;

function obstacleOf({ isPresent, status }: StalledBank, epoch: number): Obstacle | undefined {
  if (!isPresent) return 'absent';
  if (!status) return 'silent';
  if (status.losses?.log) return 'no-log';
  // A bank that is past the epoch holds nobody up.
  if (status.epoch > epoch) return undefined;
  const { stage } = status;
  const inStage = stage === 'waiting' || stage === 'ready' || stage === 'go' ? undefined : stage;
  if (status.epoch < epoch) return inStage ?? 'behind';
  if (status.hasStopped) return 'stopped';
  if (stage === 'waiting' && status.run > 0) return 'reading';
  return inStage ?? (status.wish === 0 ? 'idle' : undefined);
}

/**
 * Says what kept a bank out of an epoch, from its state when the others began. Returns null if it may only
 * have been slow, so that more time would help.
 * @param hasDroppedOut whether it has lost its link or its log since then
 */
export function describeAbsence(
  bank: StalledBank,
  epoch: number,
  name: string,
  hasDroppedOut = false,
): string | null {
  const obstacle = bank.isUnheard ? undefined : obstacleOf(bank, epoch);
  if (!obstacle && hasDroppedOut) {
    return `${name} dropped out after the epoch began: its node or its link went down`;
  }
  const causes: Partial<Record<Obstacle, string>> = {
    absent: 'was not linked when the epoch began, so its node or its link was down',
    unavailable:
      'could not offer its records, for example because its export was invalid or missing. Its own page says why',
    'no-log': 'has lost its log, and abstains for up to three epochs',
    'out-of-budget': 'had used up its OPRF budget',
  };
  const cause = obstacle && causes[obstacle];
  return cause ? `${name} ${cause}` : null;
}

/** Returns each state with the names of the banks that share it, given the state of each bank. */
function namesByState<T>(states: readonly (T | undefined)[], nameOf: NameOf): [T, string[]][] {
  const names = new Map<T, string[]>();
  for (const [bank, state] of states.entries()) {
    if (state) getOrInsert(names, state, () => []).push(nameOf(bank));
  }
  return [...names];
}

const clausesOf = (obstacles: readonly (Obstacle | undefined)[], nameOf: NameOf): string[] =>
  namesByState(obstacles, nameOf).map(
    ([obstacle, names]) => `${allInWords(names)} ${OBSTACLES[obstacle][names.length > 1 ? 1 : 0]}`,
  );

/**
 * Says which start each bank last asked for, whether it is ready, and how far its clock is from this bank's.
 */
const describeBanks = ({ banks }: Pick<Stall, 'banks'>, nameOf: NameOf): string =>
  namesByState(banks.map(describeBank), nameOf)
    .map(([state, names]) => `${allInWords(names)} (${state})`)
    .join(', ');

function describeBank({ isPresent, isUnheard, status, clockOffsetMs }: StalledBank): string {
  if (isUnheard) return 'no trouble reported';
  if (!status) return isPresent ? 'no status' : 'not linked, no status';
  // The last status of a bank without a link says nothing about the present.
  if (!isPresent) return 'not linked';
  const facts = [status.stage === 'ready' || status.stage === 'go' ? 'ready' : 'not ready'];
  // A Byzantine bank may name a run that no date can represent.
  if (status.wish > 0) facts.push(`asks to start at ${new Date(status.wish).toJSON() ?? status.wish}`);
  if (clockOffsetMs !== null) {
    const seconds = Math.round(clockOffsetMs / 1000);
    facts.push(`clock offset ${seconds > 0 ? '+' : ''}${seconds} s`);
  }
  return facts.join(', ');
}
