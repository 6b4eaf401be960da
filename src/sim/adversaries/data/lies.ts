import { concatBytes } from '../../../crypto/encoding/bytes.js';
import { Dataset, type Entry } from '../../../data/records/dataset.js';
import { Random } from '../../../protocol/local/random.js';
import type { Message } from '../../../protocol/wire/messages.js';
import { sketchStatement } from '../../../protocol/wire/requests.js';
import { falsifyRecord } from '../../datasets/falsify.js';
import { defineAdversary, type RecordsContext } from '../strategy/adversary.js';
import { falsifyDraft } from '../strategy/lying-draft.js';

/** The fraction of its records that `falsify` and `collude` alter. */
const FALSIFIED_SHARE = 0.05;

export const falsify = defineAdversary({
  name: 'falsify',
  description: 'alters 5% of its records, then follows the protocol',
  records: (dataset, { random }) =>
    Dataset.fromRecords(
      dataset.schema,
      dataset.entries.map(({ values }) =>
        random.next() < FALSIFIED_SHARE ? falsifyRecord(dataset.schema, values, random) : values,
      ),
    ),
});

export const collude = defineAdversary({
  name: 'collude',
  description: 'all colluding banks make the same changes to the same 5% of the records',
  records: (dataset, { sharedRandom: common }: RecordsContext) => {
    const seed = common.fork('lie').bytes(32);
    return Dataset.fromRecords(
      dataset.schema,
      dataset.entries.map(({ values, keyDigest }) => {
        const choice = new Random(concatBytes(seed, keyDigest));
        return choice.next() < FALSIFIED_SHARE ? falsifyRecord(dataset.schema, values, choice) : values;
      }),
    );
  },
});

export const lyingLeader = defineAdversary({
  name: 'lying-leader',
  description: 'as leader, drafts a conflict table with a row omitted or an entry changed; otherwise honest',
  attack: (outgoing, context) => {
    // All receivers get the same false draft. Two versions would be equivocation, which is a different attack.
    let lie: Message | undefined;
    return rewriteMessages(outgoing, context, (message) => {
      if (message.type === 'draft') {
        lie ??= falsifyDraft(message, context);
        return lie;
      }
      // The core would reveal the draft that was never sent, which is evidence of equivocation.
      if (message.type === 'timeout' && message.proposal && isLeader(context, message.proposal.slot.view))
        return { ...message, proposal: null };
      return message.type === 'forward' && isLeader(context, message.newView.view) ? null : message;
    });
  },
});

export const garbageSketch = defineAdversary({
  name: 'garbage-sketch',
  description: 'sends random bytes instead of the symbols of its sketch',
  attack: (outgoing, context) =>
    rewriteMessages(outgoing, context, (message) => {
      const part =
        message.type === 'commitment' ? message.sketch : message.type === 'sketch' ? message : null;
      if (!part) return message;
      const unsigned = { ...part, symbols: context.random.bytes(part.symbols.length) };
      const sketch = { ...unsigned, signature: context.sign(sketchStatement(unsigned)) };
      return message.type === 'commitment' ? { ...message, sketch } : { ...sketch, type: 'sketch' };
    }),
});

/**
 * The fraction of its records for which `false-attestation` claims a different version than it committed to.
 */
const MISCLAIMED_SHARE = 0.25;

/**
 * Claims versions in its sketch and its column that differ from those under its data root. Both versions are
 * false, so the true version has the same number of holders either way.
 */
export const falseAttestation = defineAdversary({
  name: 'false-attestation',
  description:
    'for a quarter of its records, commits to one version and claims another in its sketch and its votes',
  records: (dataset, { random }) => {
    const falsified = (): Entry[] => {
      const rows = dataset.entries.map(({ values }) => falsifyRecord(dataset.schema, values, random));
      return [...Dataset.fromRecords(dataset.schema, rows).entries];
    };
    const committed = falsified();
    const claimed = falsified();
    const entries = dataset.entries.map((entry, i) =>
      random.next() < MISCLAIMED_SHARE ? { ...committed[i]!, digest: claimed[i]!.digest } : entry,
    );
    return Dataset.unchecked(dataset.schema, entries);
  },
});
