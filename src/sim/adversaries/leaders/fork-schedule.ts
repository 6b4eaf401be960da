import { saltVrfInput, seedVrfInput } from '../../../protocol/proposal/commitment.js';
import { type DraftHeader, draftDigest, proposalStatement } from '../../../protocol/proposal/draft.js';
import type { Message } from '../../../protocol/wire/messages.js';
import { newViewStatement } from '../../../protocol/wire/requests.js';
import { type AdversarialSend, type AttackContext, defineAdversary } from '../strategy/adversary.js';
import { flipBit } from '../strategy/forgery.js';

/** Returns a header for a different chain: one with another parent, or with another first leader. */
function forkHeader(header: DraftHeader, { index, random }: AttackContext): DraftHeader {
  if (random.chance(0.5)) return { ...header, parent: flipBit(header.parent) };
  const schedule = [index, ...header.schedule.filter((bank) => bank !== index)];
  return { ...header, schedule: schedule[0] === header.schedule[0] ? schedule.reverse() : schedule };
}

/** Broadcasts a new-view message for a view that this bank does not lead. */
function usurpView(view: number, context: AttackContext): AdversarialSend[] {
  const { manifest, bank, suite, secrets, sign } = context;
  const { chain } = bank;
  const proof = suite.vrf.prove(secrets.vrf, seedVrfInput(manifest, chain, view));
  const saltProof = suite.vrf.prove(secrets.vrf, saltVrfInput(manifest, chain, view));
  const proofs = { seed: chain.seed, proof, saltProof };
  const newView = { epoch: chain.epoch, view, ...proofs, justification: null };
  return toOthers({ type: 'new-view', ...newView, signature: sign(newViewStatement(newView)) }, context);
}

export const forkSchedule = defineAdversary({
  name: 'fork-schedule',
  description:
    'as leader, drafts under a different leader schedule or chain; otherwise starts views that it does not lead',
  attack: (outgoing, context) => {
    const { memory, received } = context;
    const sent = rewriteMessages(outgoing, context, (message) => {
      if (message.type !== 'draft') return message;
      const { epoch, slot } = message.draft.header;
      return remember(context, `draft ${epoch}.${slot.view}.${slot.index}`, () =>
        forkDraft(message, context),
      );
    });
    const view = received?.type === 'new-view' ? received.view : null;
    if (view === null || isLeader(context, view) || memory.has(`usurped ${view}`)) return sent;
    memory.set(`usurped ${view}`, true);
    return [...sent, ...usurpView(view, context)];
  },
});

function forkDraft(message: Extract<Message, { type: 'draft' }>, context: AttackContext): Message {
  const header = forkHeader(message.draft.header, context);
  const signature = context.sign(proposalStatement(header.epoch, header.slot, draftDigest(header)));
  return { ...message, draft: { ...message.draft, header }, signature };
}
