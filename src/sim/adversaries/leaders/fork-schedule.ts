import { leaderOf } from '../../../protocol/config/chain.js';
import { saltVrfInput, seedVrfInput } from '../../../protocol/proposal/commitment.js';
import { type DraftHeader, draftDigest, proposalStatement } from '../../../protocol/proposal/draft.js';
import type { Message } from '../../../protocol/wire/messages.js';
import { newViewStatement } from '../../../protocol/wire/requests.js';
import { type AdversarialSend, type AttackContext, defineAdversary } from '../strategy/adversary.js';
import { flipBit } from '../strategy/forgery.js';

/** A header of another chain: one in which the liar leads first, or that follows another epoch. */
function forkHeader(header: DraftHeader, { index, random }: AttackContext): DraftHeader {
  if (random.chance(0.5)) return { ...header, parent: flipBit(header.parent) };
  const schedule = [index, ...header.schedule.filter((bank) => bank !== index)];
  return { ...header, schedule: schedule[0] === header.schedule[0] ? schedule.reverse() : schedule };
}

/** Opens the view as if it led it. */
function usurpView(view: number, context: AttackContext): AdversarialSend[] {
  const { manifest, bank, suite, secrets, index, sign, encode } = context;
  const { chain } = bank;
  const proof = suite.vrf.prove(secrets.vrf, seedVrfInput(manifest, chain, view));
  const saltProof = suite.vrf.prove(secrets.vrf, saltVrfInput(manifest, chain, view));
  const proofs = { seed: chain.seed, proof, saltProof };
  const open = { epoch: chain.epoch, view, ...proofs, justification: null };
  const bytes = encode({ type: 'new-view', ...open, signature: sign(newViewStatement(open)) });
  return [...manifest.banks.keys()].filter((to) => to !== index).map((to) => ({ to, bytes }));
}

export const forkSchedule = defineAdversary({
  name: 'fork-schedule',
  description: 'as leader drafts under another schedule or chain; else opens views that it does not lead',
  attack: (outgoing, context) => {
    const { memory, received: heard, bank, index } = context;
    const sent = outgoing.map((send) => {
      const message = context.decode(send.bytes);
      if (message.type !== 'draft') return send;
      const { slot } = message.draft.header;
      const place = `draft ${message.draft.header.epoch}.${slot.view}.${slot.index}`;
      const bytes =
        (memory.get(place) as Uint8Array | undefined) ?? context.encode(forkDraft(message, context));
      memory.set(place, bytes);
      return { ...send, bytes };
    });
    const view = heard?.type === 'new-view' ? heard.view : null;
    if (view === null || leaderOf(bank.chain, view) === index || memory.has(`usurped ${view}`)) return sent;
    memory.set(`usurped ${view}`, true);
    return [...sent, ...usurpView(view, context)];
  },
});

function forkDraft(message: Extract<Message, { type: 'draft' }>, context: AttackContext): Message {
  const header = forkHeader(message.draft.header, context);
  const signature = context.sign(proposalStatement(header.epoch, header.slot, draftDigest(header)));
  return { ...message, draft: { ...message.draft, header }, signature };
}
