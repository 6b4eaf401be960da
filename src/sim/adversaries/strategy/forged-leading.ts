import { toHex } from '../../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../../crypto/encoding/error.js';
import { checkColumn } from '../../../data/conflict/conflict.js';
import { SketchDecoder } from '../../../data/sketch/sketch-decoder.js';
import { AttestationTally } from '../../../protocol/drafts/attestations.js';
import type { Draft } from '../../../protocol/drafts/draft.js';
import type { Message } from '../../../protocol/wire/messages.js';
import type { AdversarialSend, Adversary, AttackContext } from './adversary.js';
import { ballotOn, blindVote, type Forged } from './forged-ballot.js';
import { signedDraft } from './lying-draft.js';
import { ownData, readAs } from './redealing.js';

/** What a leader has seen of other banks' records in a view: by bank, its version under each key id (hex) on which they differ. */
export type SeenBooks = ReadonlyMap<number, ReadonlyMap<string, Uint8Array>>;

/** What a leader makes of its core's draft; null for nothing else. */
export type Forgery = (draft: Draft, seen: SeenBooks, context: AttackContext) => Draft | null;

/** Whether a core says this of the draft that it believes it proposed in a view; nobody else knows that draft. */
function isOfTheCore(message: Message, view: number): boolean {
  switch (message.type) {
    case 'draft':
      return message.draft.header.slot.view === view;
    case 'forward':
      return message.open.view === view;
    case 'certificate':
      return message.certificate.slot.view === view;
    case 'slices':
    case 'proposal':
    case 'notice':
      return message.slot.view === view;
    default:
      return false;
  }
}

const toOthers = (message: Message, { manifest, index, encode }: AttackContext): AdversarialSend[] => {
  const bytes = encode(message);
  return [...manifest.banks.keys()].filter((to) => to !== index).map((to) => ({ to, bytes }));
};

/** What the first symbols of the banks' sketches tell a leader, as far as they list anything. */
function seenBooks(
  draft: Draft,
  sketches: ReadonlyMap<number, Uint8Array>,
  context: AttackContext,
): SeenBooks {
  const { sketch } = ownData(context).keyed(readAs(context, draft)!.opened.key);
  const seen = new Map<number, ReadonlyMap<string, Uint8Array>>();
  for (const [bank, symbols] of sketches) {
    const decoder = new SketchDecoder(sketch);
    try {
      decoder.add(symbols);
    } catch (error) {
      if (!isConcordatError(error)) throw error;
    }
    const items = decoder.complete ? decoder.remoteOnly : [];
    seen.set(bank, new Map(items.map((item) => [toHex(item.subarray(0, 8)), item.subarray(8)])));
  }
  return seen;
}

/** As leader: sends a forged draft instead of its core's first one, and has it voted on. */
function lead(
  forge: Forgery,
  outgoing: readonly AdversarialSend[],
  context: AttackContext,
): AdversarialSend[] {
  const { memory, heard, input, index, manifest, suite, decode, encode } = context;
  const sketches = (memory.get('sketches') as Map<number, Uint8Array> | undefined) ?? new Map();
  memory.set('sketches', sketches);
  if (heard?.type === 'commitment' && input.type === 'message')
    sketches.set(input.from, heard.sketch.symbols);
  const messages = outgoing.map((send) => ({ send, message: decode(send.bytes) }));
  const drafted = messages.flatMap(({ message }) => (message.type === 'draft' ? [message.draft] : []))[0];
  let forged = memory.get('forged') as Forged | undefined;
  if (forged?.header.epoch !== context.bank.chain.epoch) forged = undefined;
  const forgery: AdversarialSend[] = [];
  const isNew = drafted && forged?.view !== drafted.header.slot.view;
  const draft = isNew ? forge(drafted, seenBooks(drafted, sketches, context), context) : null;
  if (draft) {
    const { header } = draft;
    forged = { view: header.slot.view, header, tally: new AttestationTally(manifest, suite, header) };
    memory.set('forged', forged);
    forged.tally.add(index, blindVote(draft, context));
    forgery.push(...toOthers(signedDraft(draft, context), context));
  }
  if (!forged) return [...outgoing];
  if (heard?.type === 'vote' && input.type === 'message' && heard.slot.view === forged.view) {
    const answer = ballotOn(forged, input.from, heard, context);
    if (answer) forgery.push(...toOthers(answer, context));
  }
  const { view } = forged;
  const kept = messages.flatMap(({ send, message }) => {
    if (isOfTheCore(message, view)) return [];
    return message.type === 'timeout' ? [{ ...send, bytes: encode({ ...message, proposal: null }) }] : [send];
  });
  return [...kept, ...forgery];
}

/** An attack by leaders that draft other tables than their cores, and by their likes, who attest whatever they say of them. */
export const forging =
  (forge: Forgery): NonNullable<Adversary['attack']> =>
  (outgoing, context) => {
    const { heard, input, index, accomplices } = context;
    const sent = lead(forge, outgoing, context);
    const draft = heard?.type === 'draft' ? heard.draft : null;
    const place = draft?.header.inputs.indexOf(index) ?? -1;
    if (!draft || place < 0 || input.type !== 'message' || !accomplices.includes(input.from)) return sent;
    const read = readAs(context, draft);
    if (!read) return sent;
    // Its core attests a column that is right. Two votes would prove it faulty.
    const own = ownData(context).keyed(read.opened.key);
    if (!checkColumn(read.table, place, (id) => own.find(toHex(id))?.version ?? null)) return sent;
    return [...sent, { to: input.from, bytes: context.encode(blindVote(draft, context)) }];
  };
