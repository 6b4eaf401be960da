import { joinBytes, toHex } from '../../../crypto/encoding/bytes.js';
import { unlessRefused } from '../../../crypto/encoding/error.js';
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

/**
 * The versions that a leader has learnt from the sketches of a view: by bank, and then by the key id (hex) on
 * which that bank differs from the leader.
 */
export type SeenVersions = ReadonlyMap<number, ReadonlyMap<string, Uint8Array>>;

/** Turns the core's draft into a forged one, or returns null to leave it unchanged. */
export type DraftForgery = (
  draft: DraftProposal,
  seen: SeenVersions,
  context: AttackContext,
) => DraftProposal | null;

/** Returns whether a message of the leader's core refers to its own draft of this view, which a forged one has replaced. */
export function isAboutCoreDraft(message: Message, view: number): boolean {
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

/**
 * Decodes each bank's differences from the first symbols of its sketch. A sketch that cannot be decoded
 * yields none.
 */
function decodeSeenVersions(
  draft: DraftProposal,
  sketches: ReadonlyMap<number, SketchPart>,
  context: AttackContext,
): SeenVersions {
  const { sketch } = ownData(context).keyed(decodeDraft(context, draft)!.newView.sketchKey);
  const seen = new Map<number, ReadonlyMap<string, Uint8Array>>();
  for (const [bank, { symbols }] of sketches) {
    const decoder = new SketchDecoder(sketch);
    unlessRefused(() => decoder.add(symbols));
    const items = decoder.complete ? decoder.remoteOnly : [];
    seen.set(bank, new Map(items.map((item) => [toHex(item.subarray(0, 8)), item.subarray(8)])));
  }
  return seen;
}

/** Presents a bank as not having attested a draft, using the signature that came with its sketch. */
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

/** Replaces the first draft of the leader's core with a forged one, and collects the votes on it. */
function leadWithForgery(
  forge: DraftForgery,
  victim: number | undefined,
  outgoing: readonly AdversarialSend[],
  context: AttackContext,
): AdversarialSend[] {
  const { memory, received: heard, input, index, manifest, suite, decode, encode } = context;
  const sketches = remember(context, 'sketches', () => new Map<number, SketchPart>());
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
  // The victim receives only certificates, so it learns of the draft too late to object.
  const delivered = forgery.filter(({ to, bytes }) => to !== victim || decode(bytes).type === 'certificate');
  return [...kept, ...delivered];
}

/**
 * Creates an attack in which a Byzantine leader forges the conflict table, and its accomplices attest
 * whatever the table says about them.
 * @param victimOf chooses a bank that does not receive the forged draft and is presented as non-attesting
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
    // The core attests a correct column by itself, and a second vote would be evidence of equivocation.
    const own = ownData(context).keyed(read.newView.sketchKey);
    if (!checkColumn(read.table, place, (id) => own.find(toHex(id))?.version ?? null)) return sent;
    return [...sent, { to: input.from, bytes: context.encode(blindAttestation(draft, context)) }];
  };
