import { type Draft, draftSalt } from '../../../protocol/drafts/draft.js';
import { bookDigest } from '../../../protocol/inputs/opened-book.js';
import type { MessageOf } from '../../../protocol/wire/messages.js';
import { openStatement } from '../../../protocol/wire/requests.js';
import { type AttackContext, defineAdversary } from '../strategy/adversary.js';
import { withHoldings } from '../strategy/copied-draft.js';
import { forging } from '../strategy/forged-leading.js';
import { ownData, readAs } from '../strategy/redealing.js';

const claiming = forging((draft, seen, context) => {
  const { accomplices, random, manifest } = context;
  const { inputs, inherited } = draft.header;
  if (!inherited) return null;
  return withHoldings(draft, seen, context, ({ column }, held) =>
    column.filter((version) => version > 0).length > manifest.faults
      ? null
      : held.map((digest, i) => digest ?? (accomplices.includes(inputs[i]!) ? random.bytes(16) : null)),
  );
});

/** The Open that a leader would have sent had it held all along what a draft says that it holds. */
function fitted(open: MessageOf<'open'>, draft: Draft, context: AttackContext): MessageOf<'open'> {
  const read = readAs(context, draft);
  if (!read) return open;
  const place = draft.header.inputs.indexOf(context.index);
  const claimed = [...read.rows].flatMap(([id, { column }]) => (column[place]! > 0 ? [id] : []));
  const ids = new Set([...ownData(context).keyed(read.opened.key).ids, ...claimed]);
  const said = { ...open, book: bookDigest(draftSalt(open.saltProof), [...ids]) };
  return { ...said, signature: context.sign(openStatement(said)) };
}

/** An Open that travels beside the sketches binds nothing: nobody can tell that it waited for them. */
export const rushingLeader = defineAdversary({
  name: 'rushing-leader',
  description:
    'as leader under an inherited key opens only when it has the sketches, and claims the keys that it finds in them',
  attack: (outgoing, context) =>
    claiming(outgoing, context).flatMap((send) => {
      const { memory, decode, encode } = context;
      const message = decode(send.bytes);
      if (message.type === 'open' && message.inheritedKey) {
        memory.set(`rushing/${message.epoch}`, message);
        return [];
      }
      if (message.type !== 'draft' || !message.draft.inheritedKey) return [send];
      const open = memory.get(`rushing/${message.draft.header.epoch}`) as MessageOf<'open'> | undefined;
      return open ? [{ ...send, bytes: encode(fitted(open, message.draft, context)) }, send] : [send];
    }),
});
