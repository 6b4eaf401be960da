/**
 * Strategies that try to exclude honest banks from the inputs, or to stall the steps that include them.
 */

import { lastSlotIndex } from '../../../consortium/signing/slot.js';
import { decode, encode } from '../../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../../errors/error.js';
import type { Input } from '../../../protocol/effects/effects.js';
import { ownOpening } from '../../../protocol/steps/shared/column-totals/openings.js';
import { messageCodec, messageTypeOf } from '../../../protocol/wire/message-codec.js';
import type { Message, MessageOf, MessageType } from '../../../protocol/wire/messages.js';
import { type AdversarialSend, type AttackContext, defineAdversary } from '../adversary.js';
import { honestBanks, isLeader, remember, signMessage, withhold } from '../toolkit/attack-steps.js';
import { decodeDraft, ownCommitment, ownData, signDraft } from '../toolkit/drafts.js';
import { forgeDrafts } from '../toolkit/forged-leader.js';

/** The types of message that a leader sends. */
const LEADER_MESSAGES: ReadonlySet<MessageType> = new Set([
  'new-view',
  'sketch-request',
  'draft',
  'proposal',
  'certificate',
]);

/** The choices that `censor` draws once for the whole run. */
interface Censorship {
  readonly victims: ReadonlySet<number>;
  /**
   * Whether the leader also withholds its messages from the victims, so that they learn of its draft only
   * from others.
   */
  readonly mute: boolean;
  /** Whether the leader ignores inclusion requests and refusals. */
  readonly stubborn: boolean;
}

function censorshipOf(context: AttackContext): Censorship {
  const { random, manifest } = context;
  return remember(context, 'censorship', () => ({
    victims: new Set(random.shuffle(honestBanks(context)).slice(0, 1 + random.int(manifest.faults))),
    mute: random.chance(0.7),
    stubborn: random.chance(0.5),
  }));
}

/**
 * Proposes a partial draft without some honest banks. The rules for partial drafts must get these banks
 * included anyway.
 */
export const censor = defineAdversary({
  name: 'censor',
  description:
    'as leader, excludes up to f honest banks from its drafts, withholds its messages from them and ignores objections',
  accepts: (context) => {
    const { input, received } = context;
    if (input.type !== 'message' || !received) return true;
    const { victims, stubborn } = censorshipOf(context);
    if (received.type === 'commitment' || received.type === 'sketch') return !victims.has(input.from);
    return !(stubborn && (received.type === 'refusal' || received.type === 'inclusion-request'));
  },
  attack: (outgoing, context) => {
    const { victims, mute } = censorshipOf(context);
    return outgoing.filter(({ to, bytes }) => {
      return !mute || !victims.has(to) || !LEADER_MESSAGES.has(context.decode(bytes).type);
    });
  },
});

/**
 * The maximum delay of each message of `late-inclusion`, in Δ: about as long as the other banks wait for it.
 */
const MAX_LATENESS = { 'inclusion-request': 2, acknowledgement: 4 };

/** Returns the one honest bank that a strategy singles out. It is drawn once. */
const targetOf = (context: AttackContext): number =>
  remember(context, 'confidant', () => context.random.pick(honestBanks(context)));

/**
 * Makes the others wait as long as possible on a partial draft: it gets itself excluded, then sends its
 * inclusion request and its acknowledgement late and to only one bank.
 */
export const lateInclusion = defineAdversary({
  name: 'late-inclusion',
  description:
    'withholds its commitment to force a partial draft, then sends its inclusion request and acknowledgement late, to one bank',
  attack: (outgoing, context) => {
    const { manifest, random } = context;
    const confidant = targetOf(context);
    return outgoing.flatMap((send) => {
      const { type } = context.decode(send.bytes);
      if (type === 'commitment') return [];
      if (type !== 'inclusion-request' && type !== 'acknowledgement') return [send];
      if (send.to !== confidant) return [];
      return [{ ...send, after: random.int(MAX_LATENESS[type] * manifest.delta) }];
    });
  },
});

/**
 * Never attests, so the leader waits until its timeout. The other banks must then vouch for the attacker's
 * column, and ask the attacker which slices it holds.
 */
export const reticent = defineAdversary({
  name: 'reticent',
  description:
    'commits and deals its slices but attests no draft, then tells only one bank, late, which slices it holds',
  attack: (outgoing, context) => {
    const { manifest, random } = context;
    const confidant = targetOf(context);
    return outgoing.flatMap((send) => {
      const message = context.decode(send.bytes);
      if (message.type === 'vote') return message.electorate === null ? [send] : [];
      if (message.type !== 'acknowledgement') return [send];
      if (send.to !== confidant) return [];
      return [{ ...send, after: random.int(2 * manifest.delta) }];
    });
  },
});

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
  const { draft, inclusionRequests } = message;
  const index = lastSlotIndex(context.manifest.faults);
  if (draft.header.slot.index >= index) return null;
  const header = { ...draft.header, slot: { ...draft.header.slot, index } };
  return { ...signDraft({ ...draft, header }, context), inclusionRequests };
}

/**
 * Returns an inclusion request by the leader against its own draft. A bank that alone acted on it would
 * refuse a draft that the others accept.
 */
function ownInclusionRequest({ draft }: MessageOf<'draft'>, context: AttackContext): Message | null {
  const { index, bank } = context;
  const decoded = decodeDraft(context, draft);
  if (!draft.header.inputs.includes(index) || !decoded) return null;
  const { slot } = draft.header;
  const own = ownData(context);
  const { sketch } = own.keyed(decoded.newView.sketchKey);
  // The draft already covers all of the leader's records, so the minimum number of symbols is enough.
  const symbols = sketch.symbols(0, context.protocol.maxRequestSymbols(0));
  const request = {
    epoch: bank.chain.epoch,
    slot,
    commitment: ownCommitment(context),
    opening: ownOpening({ manifest: context.manifest, own }),
    ...context.protocol.recordsIn(own, decoded),
    symbols,
  };
  return signMessage({ type: 'inclusion-request', ...request }, context);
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
  const sends = [{ ...send, after: first ? 0 : random.int(MAX_DRAFT_DELAY * manifest.delta) }];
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
    const { input, received } = context;
    const { victim, isExcluded } = twoFacedPlanOf(context);
    const isSketch = received?.type === 'commitment' || received?.type === 'sketch';
    return !(isExcluded && input.type === 'message' && input.from === victim && isSketch);
  },
  attack: (outgoing, context) =>
    outgoing.flatMap((send) => {
      const message = context.decode(send.bytes);
      if (message.type === 'draft') return deliverDraft(send, message, context);
      if (message.type === 'omitted' && isLeader(context, message.slot.view)) return [];
      return message.type === 'forward' && isLeader(context, message.newView.view) ? [] : [send];
    }),
});

/** Leads with the core's first draft moved to slot 1, and withholds it from one honest bank. */
const leadInSecondSlot = forgeDrafts((draft) => {
  const { view, index } = draft.header.slot;
  return index === 0 ? { ...draft, header: { ...draft.header, slot: { view, index: 1 } } } : null;
}, targetOf);

/**
 * Has each attester tell an omitted bank of two drafts, the obsolete one last. That bank is censored unless
 * its answer to the draft of the higher slot counts.
 */
export const reorderSlots = defineAdversary({
  name: 'reorder-slots',
  description: 'as leader, omits an honest bank, and sends the others its draft in slot 1 and then in slot 0',
  accepts: (context) =>
    context.received?.type !== 'commitment' || context.received.commitment.bank !== targetOf(context),
  attack: (outgoing, context) => {
    const obsolete = outgoing.filter(({ to, bytes }) => {
      const message = context.decode(bytes);
      return message.type === 'draft' && message.draft.header.slot.index === 0 && to !== targetOf(context);
    });
    const after = context.manifest.delta >> 1;
    return [...leadInSecondSlot(outgoing, context), ...obsolete.map((send) => ({ ...send, after }))];
  },
});

/** Draws a copy of a partial draft from every input, and makes all of them extend their wait in vain. */
export const silentAsker = defineAdversary({
  name: 'silent-asker',
  description:
    'forces a partial draft, asks every input for it again and again, and never requests inclusion',
  attack: (outgoing, { input, received, encode, manifest }) => {
    const kept = withhold(outgoing, 'commitment', 'inclusion-request');
    if (received?.type !== 'omitted' || input.type !== 'message') return kept;
    const bytes = encode({ ...received, type: 'forward-request' });
    return [
      ...kept,
      ...[0, 1, 2, 3].map((turn) => ({ to: input.from, bytes, after: turn * (manifest.delta >> 1) })),
    ];
  },
});

/** The protocol allows this: a bank's versions need to be fixed only before any record is disclosed. */
export const commitAfterDraft = defineAdversary({
  name: 'commit-after-draft',
  description: 'withholds its commitment until it has read a draft, and then requests inclusion',
  attack: (outgoing) => withhold(outgoing, 'commitment'),
});

/**
 * Tries to keep rows of three honest banks closed. It makes one of them late, and then drafts as if nobody
 * had vouched for that bank. The other holders must not attest such a draft.
 */
export const omitVouchers = defineAdversary({
  name: 'omit-vouchers',
  description:
    'as leader, makes honest banks join by request, and then hides who confirmed that they know their keys',
  accepts: (context) => {
    const { input, received, manifest, random } = context;
    if (input.type !== 'message' || received?.type !== 'commitment') return true;
    const drawVictims = () => random.shuffle(honestBanks(context)).slice(0, manifest.size - manifest.quorum);
    return !remember(context, 'made late', drawVictims).includes(input.from);
  },
  core: ({ bank, manifest }) => {
    const codec = messageCodec(manifest.size);
    const withoutVouchers = (input: Input): Input => {
      if (input.type !== 'message' || messageTypeOf(input.bytes) !== 'refusal') return input;
      const message = unlessRefused(() => decode(codec, input.bytes));
      if (message?.type !== 'refusal') return input;
      const { vouchesFor: _, ...refusal } = message;
      return { ...input, bytes: encode(codec, refusal) };
    };
    return { step: (input) => bank.step(withoutVouchers(input)) };
  },
});
