/** Puts a stall of the start barrier into words, for the log and for `/ready`. */

import type { Stall, StalledBank } from '../../protocol/barrier/effects.js';

/** Says which epoch waits, and what each bank last announced. */
export const describeStall = (stall: Stall, nameOf: (bank: number) => string): string =>
  `epoch ${stall.epoch} is due and has not begun: ${describeBanks(stall, nameOf)}`;

/** Says what each bank last announced, and how far its clock is from this bank's. */
export const describeBanks = (
  { epoch, banks }: Omit<Stall, 'waitedMs'>,
  nameOf: (bank: number) => string,
): string => banks.map((bank, index) => `${nameOf(index)} (${describeBank(bank, epoch)})`).join(', ');

function describeBank({ isPresent, status, clockOffsetMs }: StalledBank, epoch: number): string {
  const facts = isPresent ? [] : ['not linked'];
  if (!status) return [...facts, 'no status'].join(', ');
  if (status.epoch !== epoch) facts.push(`in epoch ${status.epoch}`);
  // A Byzantine bank may name a run that no date can represent.
  const wish = new Date(status.wish).toJSON() ?? status.wish;
  facts.push(`wish ${status.wish > 0 ? wish : 'none'}`, `stage ${status.stage}`);
  if (status.decision === 'stop') facts.push('stopped for a new manifest');
  if (clockOffsetMs !== null) {
    const seconds = Math.round(clockOffsetMs / 1000);
    facts.push(`clock offset ${seconds > 0 ? '+' : ''}${seconds} s`);
  }
  return facts.join(', ');
}
