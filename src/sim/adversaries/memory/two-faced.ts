import { leaderOf } from '../../../protocol/config/chain.js';
import { recordsIn } from '../../../protocol/proposal/amendment.js';
import { maxRequestSymbols } from '../../../protocol/proposal/amendment-size.js';
import { lastSlotIndex } from '../../../protocol/signing/slot.js';
import type { MessageOf } from '../../../protocol/wire/messages.js';
import { inclusionRequestStatement } from '../../../protocol/wire/requests.js';
import { type AdversarialSend, type AttackContext, defineAdversary } from '../strategy/adversary.js';
import { signDraft } from '../strategy/lying-draft.js';
import { decodeDraft, ownData } from '../strategy/redealing.js';

/** How late a leader may show something, in Δ: beyond what anybody waits for a bank. */
const MAX_DRAFT_DELAY = 5;

/** Whom a leader shows something else than the others, and whether it leaves that bank out, for all of the epoch. */
interface TwoFacedPlan {
  readonly victim: number;
  readonly isExcluded: boolean;
}

function twoFacedPlanOf({ memory, random, manifest, accomplices }: AttackContext): TwoFacedPlan {
  const honest = [...manifest.banks.keys()].filter((bank) => !accomplices.includes(bank));
  const drawn = (memory.get('faces') as TwoFacedPlan | undefined) ?? {
    victim: random.pick(honest),
    isExcluded: random.chance(0.7),
  };
  memory.set('faces', drawn);
  return drawn;
}

/** The same draft in a later slot, for the victim alone: whoever has seen it cannot vote in the slots before. */
function inLastSlot(message: MessageOf<'draft'>, context: AttackContext): MessageOf<'draft'> | null {
  const { draft, inclusionRequests: amendments } = message;
  const index = lastSlotIndex(context.manifest.faults);
  if (draft.header.slot.index >= index) return null;
  const header = { ...draft.header, slot: { ...draft.header.slot, index } };
  return { ...signDraft({ ...draft, header }, context), inclusionRequests: amendments };
}

/** An amendment of its own draft: who believes it alone refuses what the others do not. */
function ownInclusionRequest(
  { draft }: MessageOf<'draft'>,
  context: AttackContext,
): MessageOf<'inclusion-request'> | null {
  const { index, bank, sign } = context;
  const place = draft.header.inputs.indexOf(index);
  const read = decodeDraft(context, draft);
  if (place < 0 || !read) return null;
  const { slot } = draft.header;
  const own = ownData(context);
  const { sketch } = own.keyed(read.newView.sketchKey);
  // All that it holds is in its draft: any symbols list the rest.
  const symbols = sketch.symbols(0, maxRequestSymbols(0));
  const request = {
    epoch: bank.chain.epoch,
    slot,
    commitment: draft.commitments[place]!,
    ...recordsIn(own, read),
    symbols,
  };
  return { type: 'inclusion-request', ...request, signature: sign(inclusionRequestStatement(request)) };
}

/** One draft, as one bank is shown it: sooner or later than others, and the victim more than that. */
function deliverDraft(
  send: AdversarialSend,
  message: MessageOf<'draft'>,
  context: AttackContext,
): AdversarialSend[] {
  const { random, manifest, memory, encode } = context;
  const { victim } = twoFacedPlanOf(context);
  const { view, index } = message.draft.header.slot;
  const name = `first/${view}.${index}`;
  const victimFirst = (memory.get(name) as boolean | undefined) ?? random.chance(0.5);
  memory.set(name, victimFirst);
  const first = (send.to === victim) === victimFirst;
  const sends = [{ ...send, after: first ? 0 : random.int(MAX_DRAFT_DELAY * manifest.parameters.delta) }];
  if (send.to !== victim) return sends;
  const asides = [
    random.chance(0.5) && inLastSlot(message, context),
    random.chance(0.5) && ownInclusionRequest(message, context),
  ];
  return [...asides.flatMap((each) => (each ? [{ to: victim, bytes: encode(each) }] : [])), ...sends];
}

/**
 * Leaves an honest bank out by the order and the time in which it shows things: each is on time and signed, and nobody sees
 * a contradiction.
 */
export const twoFaced = defineAdversary({
  name: 'two-faced',
  description:
    'as leader shows one honest bank its drafts much sooner or later than the others, and later slots and amendments alone',
  accepts: (context) => {
    const { input, received: heard } = context;
    const { victim, isExcluded: shut } = twoFacedPlanOf(context);
    const opening = heard?.type === 'commitment' || heard?.type === 'sketch';
    return !(shut && input.type === 'message' && input.from === victim && opening);
  },
  attack: (outgoing, context) => {
    const { bank, index } = context;
    return outgoing.flatMap((send) => {
      const message = context.decode(send.bytes);
      if (message.type === 'draft') return deliverDraft(send, message, context);
      const own = message.type === 'forward' && leaderOf(bank.chain, message.newView.view) === index;
      return own ? [] : [send];
    });
  },
});
