import { type ChainState, parentOf } from '../../consortium/manifest/chain.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { Seal } from '../../protocol/model/seal/seal.js';
import type { Alarm, CheckerFacts } from './facts.js';

/**
 * Returns each bank's disclosure penalty in an epoch, which lowers its rate limit. A bank incurs it by
 * claiming versions that it never opens, and it decays by an eighth in each epoch.
 */
export function penaltiesInEpoch(
  { ids }: CheckerFacts,
  seals: ReadonlyMap<number, Seal>,
  epoch: number,
): number[] {
  let penalties = ids.map(() => 0);
  for (let earlier = 0; earlier < epoch; earlier++) {
    const seal = seals.get(earlier);
    penalties = penalties.map((penalty, bank) => {
      const place = seal?.header.inputs.indexOf(bank) ?? -1;
      return Math.floor((7 * penalty) / 8) + (seal?.unopened[place] ?? 0);
    });
  }
  return penalties;
}

/** Checks that no honest bank incurs a penalty for unopened versions while Δ holds. */
export function checkPenalties(
  { ids, honest, timely }: CheckerFacts,
  { header, unopened }: Seal,
  isExcused: (bank: number) => boolean,
  alarm: Alarm,
): void {
  for (const [place, bank] of header.inputs.entries()) {
    if (timely && honest.includes(bank) && !isExcused(bank) && unopened[place]) {
      alarm(
        'inclusion',
        `honest ${ids[bank]} is charged a disclosure penalty although it opened its versions`,
      );
    }
  }
}

/**
 * Checks that a checkpoint adopted by an honest bank follows the previous seal, and has the penalties that
 * result from all earlier seals.
 */
export function checkCheckpoint(
  facts: CheckerFacts,
  seals: ReadonlyMap<number, Seal>,
  bank: number,
  { epoch, parent, disclosurePenalties: penalties }: ChainState,
  alarm: Alarm,
): void {
  const seal = seals.get(epoch - 1);
  const follows = seal && equalBytes(parent, parentOf(epoch - 1, seal.commit.value, seal.root));
  if (!follows || penalties.join() !== penaltiesInEpoch(facts, seals, epoch).join()) {
    alarm('agreement', `${facts.ids[bank]} resumes from a false checkpoint of epoch ${epoch}`);
  }
}
