import * as pedersen from '../../../crypto/sharing/pedersen.js';
import type { StatisticsMode } from '../../../protocol/config/parameters.js';
import { OwnData } from '../../../protocol/dispersal/own-data.js';
import type { StatisticsOpening } from '../../../protocol/dispersal/slice-payload.js';
import { defineAdversary } from '../strategy/adversary.js';
import { otherScalar } from '../strategy/forgery.js';
import { dealFrom, ownDataPlace, replaceDealing } from '../strategy/redealing.js';
import { falsifyStatistics } from './proofs.js';

/** The bank's data with statistics that differ from the committed ones. */
class OtherFigures extends OwnData {
  override statistics(mode: StatisticsMode): StatisticsOpening {
    const { values, blinding } = super.statistics(mode);
    return { values: values.map(otherScalar), blinding };
  }

  /** Returns the commitment to the true figures, which the altered ones do not open. */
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

/**
 * Releases a wrong share of the sums, which the others must reconstruct without it. In half of the runs it
 * also deals false figures of its own, which its signature proves.
 */
export const forgeStats = defineAdversary({
  name: 'forge-stats',
  description:
    'releases a wrong share of the summed statistics, and may deal figures it did not commit to; with proofs, commits to false ones',
  records: falsifyStatistics('common'),
  attack: (outgoing, context) => {
    const dealsFalsely = remember(context, 'deals falsely', () => context.random.chance(0.5));
    const dealt = dealsFalsely ? dealOtherFigures(outgoing, context) : outgoing;
    return rewriteMessages(dealt, context, (message) =>
      message.type === 'release' && message.share
        ? { ...message, share: message.share.map(otherScalar) }
        : message,
    );
  },
});
