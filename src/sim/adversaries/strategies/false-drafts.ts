/**
 * Strategies of leaders that send a false conflict table.
 */

import { decode } from '../../../crypto/encoding/encoding.js';
import { abridgeTable } from '../../../data/conflict/abridged.js';
import { conflictTableCodec } from '../../../data/conflict/conflict.js';
import { maxTableRows, tableRule } from '../../../protocol/draft/draft.js';
import type { Message } from '../../../protocol/wire/messages.js';
import { defineAdversary } from '../adversary.js';
import { isLeader, rewriteMessages } from '../toolkit/attack-steps.js';
import { falsifyDraft } from '../toolkit/drafts.js';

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

/**
 * Falsifies an abridged conflict table: the compact, unsigned form that omits the digests its receiver holds.
 * The receiver must neither trust it nor let it displace the true table.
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
