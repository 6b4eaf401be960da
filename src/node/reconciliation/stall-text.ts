/** Puts a stall of the start barrier, or missed scheduled times, into words for the log and for `/ready`. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { Stall, StalledBank } from '../../protocol/barrier/effects.js';
import type { StartBarrier } from '../../protocol/barrier/start-barrier.js';
import type { BarrierStage } from '../../protocol/barrier/status.js';

/** Says first what keeps each bank from starting, then which epoch waits and which start each bank asks for. */
export function describeStall(stall: Stall, nameOf: (bank: number) => string): string {
  const cause =
    joinClauses(
      stall.banks.map((bank) => obstacleOf(bank, stall.epoch)),
      nameOf,
    ) || 'the banks have no common start time, or still read their exports';
  return `${cause}. Epoch ${stall.epoch} is due and has not begun: ${describeBanks(stall, nameOf)}`;
}

/**
 * Explains scheduled times that were missed although epochs begin. A bank's stage at one instant says little about
 * that, because even a bank that delays every epoch passes through the ordinary stages in each.
 */
export class MissedTimesCause {
  /** The stage in which each bank's latest preparation has ended. */
  readonly #outcomes = new Map<number, BarrierStage>();
  /** The last epoch for which this bank has stopped waiting, and the banks that were not ready then. */
  #lastStart: { readonly epoch: number; readonly without: readonly number[] } = { epoch: -1, without: [] };
  /** The count of missed times, and each bank's obstacle at the last of them. The warning may come a minute later. */
  #lastMiss = { count: 0, obstacles: new Map<number, string>() };

  /** Notes the banks' stages. Call it after each tick of the barrier. */
  observe(barrier: StartBarrier): void {
    for (const [bank, { stage }] of barrier.board.statuses) {
      // A bank without budget falls behind, and is unavailable whenever it catches up.
      const isConsequence = stage === 'unavailable' && this.#outcomes.get(bank) === 'out-of-budget';
      if (stage !== 'waiting' && stage !== 'evaluating' && !isConsequence) this.#outcomes.set(bank, stage);
    }
    const { epoch, stage } = barrier.status;
    if (stage === 'go' && epoch > this.#lastStart.epoch)
      this.#lastStart = { epoch, without: barrier.awaited() };
    const count = barrier.stalls.missedTimes;
    if (count === this.#lastMiss.count) return;
    const obstacles = new Map(this.#lastStart.without.map((bank) => [bank, 'was not ready in time']));
    for (const [bank, outcome] of this.#outcomes) {
      const obstacle = OBSTACLES[outcome];
      if (obstacle) obstacles.set(bank, obstacle);
    }
    this.#lastMiss = { count, obstacles };
  }

  /** Says first which banks have delayed the epochs and why, then which start each bank asks for. */
  describe(
    banks: readonly StalledBank[],
    { delta, reconcileFunction }: Manifest['parameters'],
    nameOf: (bank: number) => string,
  ): string {
    const clauses = banks.map(({ isPresent, clockOffsetMs }, bank) => {
      if (!isPresent) return 'is not linked';
      // The delay of a status alone explains an offset of up to Δ.
      if (Math.abs(clockOffsetMs ?? 0) > 2 * delta) return 'has a clock that differs from ours';
      return this.#lastMiss.obstacles.get(bank);
    });
    const slow = reconcileFunction ? 'epochs, with their reconcile function,' : 'epochs';
    const cause =
      joinClauses(clauses, nameOf) || `${slow} outlast the schedule’s period, or the banks’ schedules differ`;
    return `${cause}. The banks now: ${describeBanks({ banks }, nameOf)}`;
  }
}

/** Puts each bank's name before its predicate, and leaves out the banks that have none. */
const joinClauses = (predicates: readonly (string | undefined)[], nameOf: (bank: number) => string): string =>
  predicates.flatMap((predicate, bank) => (predicate ? [`${nameOf(bank)} ${predicate}`] : [])).join('; ');

/** The stages that keep a bank from starting, each as the predicate of a sentence. */
const OBSTACLES: Readonly<Partial<Record<BarrierStage, string>>> = {
  unavailable: 'cannot take part, for example because its export is missing or too old',
  withdrawn: 'has withdrawn its records and needs a later start',
  'out-of-budget': 'has used up its OPRF budget',
  evaluating: 'still waits for OPRF evaluations',
};

function obstacleOf({ isPresent, status }: StalledBank, epoch: number): string | undefined {
  if (!isPresent) return 'is not linked';
  if (!status) return 'has sent no status';
  if (status.epoch !== epoch) return `is in epoch ${status.epoch}`;
  if (status.decision === 'stop') return 'has stopped for a new manifest';
  return OBSTACLES[status.stage] ?? (status.wish === 0 ? 'has not asked for the epoch' : undefined);
}

/** Says which start each bank last asked for, whether it is ready, and how far its clock is from this bank's. */
const describeBanks = ({ banks }: Pick<Stall, 'banks'>, nameOf: (bank: number) => string): string =>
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
