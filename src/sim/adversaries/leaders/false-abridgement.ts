import { decode } from '../../../crypto/encoding/encoding.js';
import { abridgeTable } from '../../../data/conflict/abridged.js';
import { conflictTableCodec } from '../../../data/conflict/conflict.js';
import { maxTableRows, tableRule } from '../../../protocol/proposal/draft.js';
import { defineAdversary } from '../strategy/adversary.js';

/** What a reader is sent of a table is under no signature: it must neither be believed, nor keep the true table out. */
export const falseAbridgement = defineAdversary({
  name: 'false-abridgement',
  description:
    'as leader sends one input a table with false digests of what it lacks, and the others true ones',
  attack: (outgoing, context) => {
    const { manifest, bank, random } = context;
    let deceived = false;
    return outgoing.map((send) => {
      const message = context.decode(send.bytes);
      if (message.type !== 'draft' || !message.draft.header.inputs.includes(send.to)) return send;
      const { draft } = message;
      const place = draft.header.inputs.indexOf(send.to);
      const rule = tableRule(manifest, bank.chain, draft.header);
      const truth = decode(
        conflictTableCodec(draft.header.inputs.length, rule, maxTableRows(manifest)),
        draft.table,
      );
      const rows = truth.rows.map((row) => ({
        ...row,
        digests: row.digests.map((digest) => digest && random.bytes(digest.length)),
      }));
      const table = abridgeTable(deceived ? truth : { ...truth, rows })(place);
      deceived ||= rows.some(({ digests, column }) =>
        digests.some((digest, v) => digest && column[place] !== v + 1),
      );
      return { ...send, bytes: context.encode({ ...message, draft: { ...draft, table } }) };
    });
  },
});
