import { joinBytes, toHex } from '../../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../../crypto/encoding/error.js';
import { checkColumn } from '../../../data/conflict/conflict.js';
import { SketchDecoder } from '../../../data/sketch/sketch-decoder.js';
import { AttestationTally } from '../../../protocol/proposal/attestations.js';
import { rowsWithHiddenVersion } from '../../../protocol/proposal/column.js';
import type { DraftProposal } from '../../../protocol/proposal/draft.js';
import type { NonAttester } from '../../../protocol/proposal/silent-input.js';
import type { Message } from '../../../protocol/wire/messages.js';
import { hashSymbols } from '../../../protocol/wire/requests.js';
import type { SketchPart } from '../../../protocol/wire/view-messages.js';
import type { AdversarialSend, Adversary, AttackContext } from './adversary.js';
import { blindAttestation, countForgedVote, type ForgedBallot } from './forged-ballot.js';
import { signDraft } from './lying-draft.js';
import { decodeDraft, ownData } from './redealing.js';

/** What a leader has seen of other banks' records in a view: by bank, its version under each key id (hex) on which they differ. */
export type SeenVersions = ReadonlyMap<number, ReadonlyMap<string, Uint8Array>>;

/** What a leader makes of its core's draft; null for nothing else. */
export type DraftForgery = (
  draft: DraftProposal,
  seen: SeenVersions,
  context: AttackContext,
) => DraftProposal | null;

/** Whether a core says this of the draft that it believes it proposed in a view; nobody else knows that draft. */
function isAboutCoreDraft(message: Message, view: number): boolean {
  switch (message.type) {
    case 'draft':
      return message.draft.header.slot.view === view;
    case 'forward':
      return message.newView.view === view;
    case 'certificate':
      return message.certificate.slot.view === view;
    case 'slices':
    case 'proposal':
    case 'proposal-notice':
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
function decodeSeenVersions(
  draft: DraftProposal,
  sketches: ReadonlyMap<number, SketchPart>,
  context: AttackContext,
): SeenVersions {
  const { sketch } = ownData(context).keyed(decodeDraft(context, draft)!.newView.sketchKey);
  const seen = new Map<number, ReadonlyMap<string, Uint8Array>>();
  for (const [bank, { symbols }] of sketches) {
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

/** Presents a bank as one that did not attest a draft, with the signature that it gave with its sketch. */
function presentAsNonAttesting(
  bank: number,
  { records, symbols, signature }: SketchPart,
  draft: DraftProposal,
  seen: SeenVersions,
  context: AttackContext,
): NonAttester {
  const { table, newView: opened } = decodeDraft(context, draft)!;
  const own = ownData(context).keyed(opened.sketchKey);
  const versions = [...rowsWithHiddenVersion(table.rows, draft.header.inputs.indexOf(bank))].flatMap(
    ({ id }) => seen.get(bank)?.get(toHex(id)) ?? own.find(toHex(id))?.version ?? [],
  );
  return { bank, records: records!, symbols: hashSymbols(symbols), signature, versions: joinBytes(versions) };
}

/** As leader: sends a forged draft instead of its core's first one, and has it voted on. */
function leadWithForgery(
  forge: DraftForgery,
  victim: number | undefined,
  outgoing: readonly AdversarialSend[],
  context: AttackContext,
): AdversarialSend[] {
  const { memory, received: heard, input, index, manifest, suite, decode, encode } = context;
  const sketches = (memory.get('sketches') as Map<number, SketchPart> | undefined) ?? new Map();
  memory.set('sketches', sketches);
  if (heard?.type === 'commitment' && input.type === 'message') sketches.set(input.from, heard.sketch);
  const messages = outgoing.map((send) => ({ send, message: decode(send.bytes) }));
  const drafted = messages.flatMap(({ message }) => (message.type === 'draft' ? [message.draft] : []))[0];
  let forged = memory.get('forged') as ForgedBallot | undefined;
  if (forged?.header.epoch !== context.bank.chain.epoch) forged = undefined;
  const forgery: AdversarialSend[] = [];
  const isNew = drafted && forged?.view !== drafted.header.slot.view;
  const seen = isNew ? decodeSeenVersions(drafted, sketches, context) : null;
  const draft = drafted && seen && forge(drafted, seen, context);
  if (draft) {
    const { header } = draft;
    const sketch = victim !== undefined && header.inputs.includes(victim) && sketches.get(victim);
    memory.set('silent', sketch ? presentAsNonAttesting(victim, sketch, draft, seen, context) : undefined);
    forged = { view: header.slot.view, header, tally: new AttestationTally(manifest, suite, header) };
    memory.set('forged', forged);
    forged.tally.add(index, blindAttestation(draft, context));
    forgery.push(...toOthers(signDraft(draft, context), context));
  }
  if (!forged) return [...outgoing];
  if (heard?.type === 'vote' && input.type === 'message' && heard.slot.view === forged.view) {
    const silent = memory.get('silent') as NonAttester | undefined;
    const missing = forged.tally instanceof AttestationTally ? forged.tally.missing : [];
    const isLast = missing.every((bank) => bank === victim || bank === input.from);
    const answer = countForgedVote(
      forged,
      input.from,
      heard,
      context,
      silent && isLast ? () => silent : null,
    );
    if (answer) forgery.push(...toOthers(answer, context));
  }
  const { view } = forged;
  const kept = messages.flatMap(({ send, message }) => {
    if (isAboutCoreDraft(message, view)) return [];
    return message.type === 'timeout' ? [{ ...send, bytes: encode({ ...message, proposal: null }) }] : [send];
  });
  // The victim hears only of certificates, and so of the draft only when it is too late to object.
  const delivered = forgery.filter(({ to, bytes }) => to !== victim || decode(bytes).type === 'certificate');
  return [...kept, ...delivered];
}

/**
 * An attack by leaders that draft other tables than their cores, and by their likes, who attest whatever they say of them.
 * @param victimOf chooses a bank that is not sent the forged draft and is presented as silent
 */
export const forgeDrafts =
  (forge: DraftForgery, victimOf?: (context: AttackContext) => number): NonNullable<Adversary['attack']> =>
  (outgoing, context) => {
    const { received: heard, input, index, accomplices } = context;
    const sent = leadWithForgery(forge, victimOf?.(context), outgoing, context);
    const draft = heard?.type === 'draft' ? heard.draft : null;
    const place = draft?.header.inputs.indexOf(index) ?? -1;
    if (!draft || place < 0 || input.type !== 'message' || !accomplices.includes(input.from)) return sent;
    const read = decodeDraft(context, draft);
    if (!read) return sent;
    // Its core attests a column that is right. Two votes would prove it faulty.
    const own = ownData(context).keyed(read.newView.sketchKey);
    if (!checkColumn(read.table, place, (id) => own.find(toHex(id))?.version ?? null)) return sent;
    return [...sent, { to: input.from, bytes: context.encode(blindAttestation(draft, context)) }];
  };
