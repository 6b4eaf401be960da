import * as pedersen from '../../../crypto/sharing/pedersen.js';
import type { StatisticsMode } from '../../../protocol/config/parameters.js';
import { OwnData } from '../../../protocol/dispersal/own-data.js';
import type { StatisticsOpening } from '../../../protocol/dispersal/slice-payload.js';
import { type AttackContext, defineAdversary } from '../strategy/adversary.js';
import { otherScalar } from '../strategy/forgery.js';
import { dealFrom, ownDataPlace, replaceDealing } from '../strategy/redealing.js';
import { falsifyStatistics } from './proofs.js';

/** Says other figures than it committed to. */
class OtherFigures extends OwnData {
  override statistics(mode: StatisticsMode): StatisticsOpening {
    const { values, blinding } = super.statistics(mode);
    return { values: values.map(otherScalar), blinding };
  }

  /** What it committed to: the other figures do not open it. */
  override statisticsCommitment(mode: StatisticsMode): Uint8Array {
    const { values, blinding } = super.statistics(mode);
    return pedersen.commit(values, blinding);
  }
}

const dealOtherFigures = replaceDealing((read, context) => {
  const { dataset, secrets } = context;
  const { header, fragments: parcels } = dealFrom(
    new OtherFigures(dataset, secrets.vault, ownDataPlace(context)),
    read,
    context,
  );
  return (receiver) => ({ header, parcel: parcels[receiver]! });
});

/** Whether the bank lies about its own figures, too: drawn once. */
function dealsFalsely({ memory, random }: AttackContext): boolean {
  const drawn = (memory.get('deals falsely') as boolean | undefined) ?? random.chance(0.5);
  memory.set('deals falsely', drawn);
  return drawn;
}

/** Lies about sums, which the others recover without it; perhaps also about its own figures, which its word proves. */
export const forgeStats = defineAdversary({
  name: 'forge-stats',
  description:
    'gives back a wrong share of the summed statistics; as its stream has it, also deals figures it did not commit to; with proofs, commits to false ones',
  records: falsifyStatistics('common'),
  attack: (outgoing, context) => {
    const dealt = dealsFalsely(context) ? dealOtherFigures(outgoing, context) : outgoing;
    return dealt.map((send) => {
      const message = context.decode(send.bytes);
      if (message.type !== 'release' || !message.share) return send;
      return { ...send, bytes: context.encode({ ...message, share: message.share.map(otherScalar) }) };
    });
  },
});
