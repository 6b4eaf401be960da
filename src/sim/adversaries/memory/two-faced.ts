import { recordsIn } from '../../../protocol/proposal/amendment.js';
import { maxRequestSymbols } from '../../../protocol/proposal/amendment-size.js';
import { lastSlotIndex } from '../../../protocol/signing/slot.js';
import type { MessageOf } from '../../../protocol/wire/messages.js';
import { inclusionRequestStatement } from '../../../protocol/wire/requests.js';
import { type AdversarialSend, type AttackContext, defineAdversary } from '../strategy/adversary.js';
import { signDraft } from '../strategy/lying-draft.js';
import { decodeDraft, ownData } from '../strategy/redealing.js';

/** The maximum delay of a draft of `two-faced`, in Δ. It is longer than any bank waits for another. */
const MAX_DRAFT_DELAY = 5;

/**
 * The bank that `two-faced` treats differently, and whether it is excluded from drafts. Both are drawn once.
 */
interface TwoFacedPlan {
  readonly victim: number;
  readonly isExcluded: boolean;
}

function twoFacedPlanOf(context: AttackContext): TwoFacedPlan {
  const { random } = context;
  return remember(context, 'two-faced', () => ({
    victim: random.pick(honestBanks(context)),
    isExcluded: random.chance(0.7),
  }));
}

/**
 * Returns the same draft in the view's last slot. A bank that has seen it can no longer vote in the earlier
 * slots.
 */
function inLastSlot(message: MessageOf<'draft'>, context: AttackContext): MessageOf<'draft'> | null {
  const { draft, inclusionRequests: amendments } = message;
  const index = lastSlotIndex(context.manifest.faults);
  if (draft.header.slot.index >= index) return null;
  const header = { ...draft.header, slot: { ...draft.header.slot, index } };
  return { ...signDraft({ ...draft, header }, context), inclusionRequests: amendments };
}

/**
 * Returns an inclusion request by the leader against its own draft. A bank that alone acted on it would
 * refuse a draft that the others accept.
 */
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
  // The draft already covers all of the leader's records, so the minimum number of symbols is enough.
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

/** Sends a draft to the victim either before or after the other banks, possibly with extra messages. */
function deliverDraft(
  send: AdversarialSend,
  message: MessageOf<'draft'>,
  context: AttackContext,
): AdversarialSend[] {
  const { random, manifest, encode } = context;
  const { victim } = twoFacedPlanOf(context);
  const { view, index } = message.draft.header.slot;
  const victimFirst = remember(context, `first/${view}.${index}`, () => random.chance(0.5));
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
 * Tries to exclude an honest bank through the order and timing of messages alone. Every message is correctly
 * signed, and no bank sees a contradiction.
 */
export const twoFaced = defineAdversary({
  name: 'two-faced',
  description:
    'as leader, sends its drafts to one honest bank much earlier or later than to the others, with extra slots and inclusion requests',
  accepts: (context) => {
    const { input, received: heard } = context;
    const { victim, isExcluded } = twoFacedPlanOf(context);
    const isSketch = received?.type === 'commitment' || received?.type === 'sketch';
    return !(isExcluded && input.type === 'message' && input.from === victim && isSketch);
  },
  attack: (outgoing, context) =>
    outgoing.flatMap((send) => {
      const message = context.decode(send.bytes);
      if (message.type === 'draft') return deliverDraft(send, message, context);
      return message.type === 'forward' && isLeader(context, message.newView.view) ? [] : [send];
    }),
});
