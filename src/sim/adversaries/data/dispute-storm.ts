import { concatBytes, utf8 } from '../../../crypto/encoding/bytes.js';
import { Dataset } from '../../../data/records/dataset.js';
import { Random } from '../../../protocol/local/random.js';
import { misstateField } from '../../datasets/falsify.js';
import { defineAdversary } from '../strategy/adversary.js';

/**
 * Changes every record, so that every key enters the conflict table. Together with an honest bank's error, or
 * with accomplices that make the same change, this can turn a settled key into a disputed one that has to be
 * opened. All accomplices make the same change on half of the keys.
 */
export const disputeStorm = defineAdversary({
  name: 'dispute-storm',
  description:
    'commits to a false version of every record, half of them shared with its accomplices, to force records to be opened',
  records: (dataset, { random, sharedRandom: common }) => {
    const seed = common.fork('storm').bytes(32);
    const rows = dataset.entries.map(({ values, keyDigest }) => {
      const shared = new Random(concatBytes(seed, keyDigest, utf8('version')));
      return misstateField(dataset.schema, values, shared.chance(0.5) ? shared : random);
    });
    return Dataset.fromRecords(dataset.schema, rows);
  },
});
