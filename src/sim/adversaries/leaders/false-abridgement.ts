import { decode } from '../../../crypto/encoding/encoding.js';
import { abridgeTable } from '../../../data/conflict/abridged.js';
import { conflictTableCodec } from '../../../data/conflict/conflict.js';
import { maxTableRows, tableRule } from '../../../protocol/proposal/draft.js';
import { defineAdversary } from '../strategy/adversary.js';

/**
 * Falsifies an abridged conflict table, which no signature covers. The receiver must neither trust it nor let
 * it displace the true table.
 */
export const falseAbridgement = defineAdversary({
  name: 'false-abridgement',
  description:
    'as leader, sends one input a table with false digests for the versions it lacks, and true tables to the others',
  attack: (outgoing, context) => {
    const { manifest, bank, random } = context;
    let deceived = false;
    return rewriteMessages(outgoing, context, (message, to) => {
      if (message.type !== 'draft' || !message.draft.header.inputs.includes(to)) return message;
      const { draft } = message;
      const place = draft.header.inputs.indexOf(to);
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
      return { ...message, draft: { ...draft, table } };
    });
  },
});
