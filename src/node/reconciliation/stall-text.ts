/** Puts a stall of the start barrier into words, for the log and for `/ready`. */

import type { Stall, StalledBank } from '../../protocol/barrier/effects.js';
import type { BarrierStage } from '../../protocol/barrier/status.js';

/** Says first what keeps each bank from starting, then which epoch waits and which start each bank asks for. */
export function describeStall(stall: Stall, nameOf: (bank: number) => string): string {
  const cause =
    obstaclesOf(stall, nameOf).join('; ') ||
    'the banks have no common start time, or still read their exports';
  return `${cause}. Epoch ${stall.epoch} is due and has not begun: ${describeBanks(stall, nameOf)}`;
}

/** Returns a clause for each bank that something keeps from starting the epoch. */
export function obstaclesOf(stall: Omit<Stall, 'waitedMs'>, nameOf: (bank: number) => string): string[] {
  return stall.banks.flatMap((bank, index) => {
    const obstacle = obstacleOf(bank, stall.epoch);
    return obstacle === undefined ? [] : [`${nameOf(index)} ${obstacle}`];
  });
}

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
export const describeBanks = ({ banks }: Pick<Stall, 'banks'>, nameOf: (bank: number) => string): string =>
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
