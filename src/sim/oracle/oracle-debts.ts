import type { Seal } from '../../protocol/seal/seal.js';
import type { Alarm, OracleFacts } from './facts/oracle-facts.js';

/** By index, what banks owe in an epoch for versions that they claimed in others and that never opened. */
export function owedIn({ ids }: OracleFacts, seals: ReadonlyMap<number, Seal>, epoch: number): number[] {
  let owed = ids.map(() => 0);
  for (let earlier = 0; earlier < epoch; earlier++) {
    const seal = seals.get(earlier);
    owed = owed.map((debt, bank) => {
      const place = seal?.header.inputs.indexOf(bank) ?? -1;
      return Math.floor((7 * debt) / 8) + (seal?.unopened[place] ?? 0);
    });
  }
  return owed;
}

/** Whoever follows the protocol opens what it claims, where the network is in time: it owes nothing. */
export function checkDebts(
  { ids, honest, timely }: OracleFacts,
  { header, unopened }: Seal,
  excuses: (bank: number) => boolean,
  alarm: Alarm,
): void {
  for (const [place, bank] of header.inputs.entries())
    if (timely && honest.includes(bank) && !excuses(bank) && unopened[place])
      alarm('inclusion', `honest ${ids[bank]} is to pay for versions that it opened`);
}
