import { Dataset } from '../../../data/records/dataset.js';
import { fetchStatement } from '../../../protocol/wire/requests.js';
import { defineAdversary } from '../strategy/adversary.js';
import { decodeDraft, trackDrafts } from '../strategy/redealing.js';

/** The fractions of its records that `feigned-lack` may deny holding. It picks one in each epoch. */
const DENIED_SHARES = [1, 0.5];

/** Pretends to lack records so that it is entitled to request them. */
export const feignedLack = defineAdversary({
  name: 'feigned-lack',
  description:
    'commits to none or half of its records, then requests every record in the conflict table from every bank',
  records: (dataset, { random }) => {
    const denied = random.pick(DENIED_SHARES);
    const kept = dataset.entries.filter(() => !random.chance(denied));
    return Dataset.fromRecords(
      dataset.schema,
      kept.map(({ values }) => values),
    );
  },
  attack: (outgoing, context) => {
    const { bank, received, sign, memory } = context;
    const drafts = trackDrafts(outgoing, context);
    const decided = heard?.type === 'certificate' || heard?.type === 'release' ? heard.certificate : null;
    if (decided?.phase !== 'commit' || memory.has('asked')) return outgoing;
    memory.set('asked', true);
    const { epoch } = bank.chain;
    const { value } = decided;
    const requests = [...drafts.values()].flatMap((draft) => {
      const ids = decodeDraft(context, draft)?.table.rows.map(({ id }) => id) ?? [];
      const fetch = { epoch, value, ids };
      return toOthers({ type: 'fetch', ...fetch, signature: sign(fetchStatement(fetch)) }, context);
    });
    return [...outgoing, ...requests];
  },
});
