/** Puts a stall of the start barrier, or missed scheduled times, into words for the log and for `/ready`. */

import type { Stall, StalledBank } from '../../protocol/barrier/effects.js';
import type { StallDetector } from '../../protocol/barrier/stall.js';
import type { BarrierStage } from '../../protocol/barrier/status.js';
import type { Instant } from '../../protocol/barrier/time.js';

type NameOf = (bank: number) => string;

/** The time without a tick after which the delay is this node's own, because it has not watched the others. */
const MAX_TICK_GAP_MS = 5000;

/** Says first what keeps each bank from starting, then which epoch waits and which start each bank asks for. */
export function describeStall(stall: Stall, nameOf: NameOf): string {
  const causes = causesOf(stall, nameOf).join('; ');
  return `${causes}. Epoch ${stall.epoch} is due and has not begun: ${describeBanks(stall, nameOf)}`;
}

/**
 * Explains missed scheduled times by measuring how long each cause lasts while the bank is behind its schedule. The
 * state at one instant says little, because even a bank that delays every epoch passes through the ordinary stages.
 */
export class DelayAccount {
  /** The milliseconds of each cause, since the last warning or since the bank was last on schedule. */
  readonly #durations = new Map<string, number>();
  #lastTick = { at: 0, causes: [] as string[] };
  /** The count of missed times, and the durations at the last of them. The warning may come a minute later. */
  #lastMiss = { count: 0, durations: new Map<string, number>() };

  constructor(private readonly nameOf: NameOf) {}

  /** Adds the time since the last call to the causes that held then. Call it after each tick of the barrier. */
  observe(stalls: StallDetector, now: Instant): void {
    const durations = this.#durations;
    const { at, causes } = this.#lastTick;
    const ms = now.elapsed - at;
    const wasPaused = causes.length > 0 && ms > MAX_TICK_GAP_MS;
    for (const cause of wasPaused ? ['this node is busy or suspended'] : causes)
      durations.set(cause, (durations.get(cause) ?? 0) + ms);
    if (stalls.missedTimes > this.#lastMiss.count)
      this.#lastMiss = { count: stalls.missedTimes, durations: new Map(durations) };
    const backlog = stalls.backlog(now);
    this.#lastTick = { at: now.elapsed, causes: backlog ? causesOf(backlog, this.nameOf) : [] };
    if (!backlog) durations.clear();
  }

  /** Returns the text of a warning, and begins a new account. Causes shorter than a tenth of the longest are left out. */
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
 * Returns a clause for each bank that something keeps from starting the epoch, and one if the others do not meet. Such a
 * bank also delays an epoch that is under way without it, because the leader waits for its commitment.
 */
function causesOf(
  { epoch, banks, isUnderWay }: Omit<Stall, 'waitedMs'> & { readonly isUnderWay?: boolean },
  nameOf: NameOf,
): string[] {
  const causes = [];
  const starts = new Set<number>();
  for (const [index, bank] of banks.entries()) {
    const obstacle = obstacleOf(bank, epoch);
    if (obstacle) causes.push(`${nameOf(index)} ${obstacle}`);
    else if (bank.status?.epoch === epoch) starts.add(bank.status.wish);
  }
  if (isUnderWay) return causes.length > 0 ? causes : ['an epoch is under way'];
  if (starts.size > 1) causes.push('the banks’ clocks or schedules give different start times');
  return causes.length > 0 ? causes : ['the banks are exchanging the messages that start an epoch'];
}

/** The stages that keep a bank from starting, each as the predicate of a sentence. */
const OBSTACLES: Readonly<Partial<Record<BarrierStage, string>>> = {
  unavailable: 'cannot take part, for example because its export is unusable or it is catching up',
  withdrawn: 'has withdrawn its records and needs a later start',
  'out-of-budget': 'has used up its OPRF budget',
  evaluating: 'still waits for OPRF evaluations',
};

function obstacleOf({ isPresent, status }: StalledBank, epoch: number): string | undefined {
  if (!isPresent) return 'is not linked';
  if (!status) return 'has sent no status';
  // A bank that is past the epoch holds nobody up.
  if (status.epoch > epoch) return undefined;
  if (status.epoch < epoch) return OBSTACLES[status.stage] ?? 'is in an earlier epoch';
  if (status.decision === 'stop') return 'has stopped for a new manifest';
  if (status.stage === 'waiting' && status.run > 0) return 'still reads its records';
  return OBSTACLES[status.stage] ?? (status.wish === 0 ? 'has not asked for the epoch' : undefined);
}

/** Says which start each bank last asked for, whether it is ready, and how far its clock is from this bank's. */
const describeBanks = ({ banks }: Pick<Stall, 'banks'>, nameOf: NameOf): string =>
  banks.map((bank, index) => `${nameOf(index)} (${describeBank(bank)})`).join(', ');

function describeBank({ isPresent, status, clockOffsetMs }: StalledBank): string {
  const facts = isPresent ? [] : ['not linked'];
  if (!status) return [...facts, 'no status'].join(', ');
  facts.push(status.stage === 'ready' || status.stage === 'go' ? 'ready' : 'not ready');
  // A Byzantine bank may name a run that no date can represent.
  if (status.wish > 0) facts.push(`asks to start at ${new Date(status.wish).toJSON() ?? status.wish}`);
  if (clockOffsetMs !== null) {
    const seconds = Math.round(clockOffsetMs / 1000);
    facts.push(`clock offset ${seconds > 0 ? '+' : ''}${seconds} s`);
  }
  return facts.join(', ');
}
