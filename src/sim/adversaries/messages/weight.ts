import { deal } from '../../../crypto/slices/slices.js';
import { dispersalShape } from '../../../protocol/dispersal/slice-check.js';
import {
  claimsDigest,
  dispersalContext,
  maxFragment,
  slicesStatement,
} from '../../../protocol/dispersal/slice-header.js';
import { payloadLimit } from '../../../protocol/dispersal/slice-payload.js';
import { verifyViewProofs } from '../../../protocol/proposal/opening.js';
import { compareSlots } from '../../../protocol/signing/slot.js';
import type { MessageOf } from '../../../protocol/wire/messages.js';
import {
  commonSketchRequestStatement,
  fetchStatement,
  inclusionRequestStatement,
  sketchStatement,
} from '../../../protocol/wire/requests.js';
import { type AdversarialSend, type AttackContext, defineAdversary } from '../strategy/adversary.js';
import { dealFrom, decodeDraft, ownData, replaceDealing, trackDrafts } from '../strategy/redealing.js';

// What costs its sender something once, and others several times over, if they pass it on or answer it in kind.

/** Versions that a made-up dealing claims to open: its payload may then be as long as a few hundred kilobytes. */
const JUNK_CLAIMS = 4096;
/** Bytes of that payload, at most. */
const JUNK_BYTES = 300_000;

/** A dealing that nobody asked for opens to junk: who deals it can prove that, and choose how much the proof weighs. */
export const heavyProof = defineAdversary({
  name: 'heavy-proof',
  description: 'makes up a long dealing of junk, proves itself faulty by it, and shows the proof to one bank',
  attack: (outgoing, context) => {
    const { bank, manifest, index, memory, encode, sign, decode } = context;
    const { epoch } = bank.chain;
    const sends = outgoing.map(({ to, bytes }) => ({ to, message: decode(bytes) }));
    const first = sends.find(({ message }) => message.type === 'commitment');
    if (first?.message.type !== 'commitment' || memory.get('proven') === epoch) return outgoing;
    memory.set('proven', epoch);
    const { commitment } = first.message;
    const key = new Uint8Array(32);
    const items = Array.from({ length: JUNK_CLAIMS }, (_, i) => new Uint8Array(24).fill(i & 255));
    const place = { epoch, slot: { view: 0, index: 0 }, dealer: index, draft: key };
    const claimed = { ...place, claims: claimsDigest(key, items) };
    const binding = dispersalContext(manifest, claimed, commitment.dataRoot);
    const payload = new Uint8Array(Math.min(JUNK_BYTES, payloadLimit(manifest, JUNK_CLAIMS)));
    const shape = dispersalShape(manifest);
    const junk = deal({ ...shape, payload, context: binding, entropy: key });
    const header = { ...claimed, dispersal: junk.header, statistics: null };
    const slices = { header, signature: sign(slicesStatement(header)) };
    const opened = junk.slices.slice(0, shape.k);
    const evidence = { accused: index, slices, commitment, claims: { key, items }, opened } as const;
    const bytes = encode({ type: 'evidence', evidence: { kind: 'bad-slices', ...evidence } });
    return [...outgoing, { to: first.to, bytes }];
  },
});

/** Bytes of the fragments that are signed in place of the true ones. */
const LONG_FRAGMENT_BYTES = 1 << 18;

/** A bad slice is proven by its dealer's signature over it: the proof would have to show all of it. */
export const heavySlices = defineAdversary({
  name: 'heavy-slices',
  description:
    'signs slices with fragments that are long and wrong, so that the proof of it would be long as well',
  attack: replaceDealing((read, context) => {
    const { header, fragments: parcels } = dealFrom(ownData(context), read, context);
    const fragment = new Uint8Array(Math.min(LONG_FRAGMENT_BYTES, maxFragment(context.manifest.size)));
    return (receiver) => {
      const { slice, share } = parcels[receiver]!;
      return { header, parcel: { slice: slice && { ...slice, fragment }, share } };
    };
  }),
});

/** Symbols of its sketch that a bank sends where hardly any are asked for. */
const EXCESS_SYMBOLS = 1 << 12;

/** An amendment is refused with, comes with the next draft and is shown again: every byte of it is sent some 4n times. */
export const paddedInclusionRequest = defineAdversary({
  name: 'padded-inclusion-request',
  description:
    'holds its Commitment back, and then says with thousands of symbols too many what the draft lacks without it',
  attack: (outgoing, context) => {
    const drafts = trackDrafts(outgoing, context);
    return outgoing.flatMap((send) => {
      const message = context.decode(send.bytes);
      if (message.type === 'commitment') return [];
      if (message.type !== 'inclusion-request') return [send];
      const { epoch, slot } = message;
      const draft = [...drafts.values()].find(
        ({ header }) => header.epoch === epoch && compareSlots(header.slot, slot) === 0,
      );
      const read = draft && decodeDraft(context, draft);
      if (!read) return [send];
      const { sketch } = ownData(context).keyed(read.newView.sketchKey);
      const padded = { ...message, symbols: sketch.symbols(0, EXCESS_SYMBOLS) };
      const signature = context.sign(inclusionRequestStatement(padded));
      return [{ ...send, bytes: context.encode({ ...padded, signature }) }];
    });
  },
});

/** A leader shows as many symbols of its own as it was shown. */
export const longSketch = defineAdversary({
  name: 'long-sketch',
  description: 'sends thousands of symbols with its Commitment, of which the last ones are of no records',
  attack: (outgoing, context) => {
    const { received: heard, manifest, suite, bank } = context;
    if (heard?.type !== 'new-view') return outgoing;
    const place = { manifest, suite, chain: bank.chain };
    const opened = verifyViewProofs(place, heard.view, heard.proof, heard.saltProof);
    return outgoing.map((send) => {
      const message = context.decode(send.bytes);
      if (message.type !== 'commitment' || !opened) return send;
      const symbols = ownData(context).keyed(opened.sketchKey).sketch.symbols(0, EXCESS_SYMBOLS);
      symbols.fill(7, symbols.length - 20);
      const part = { ...message.sketch, symbols };
      const sketch = { ...part, signature: context.sign(sketchStatement(part)) };
      return { ...send, bytes: context.encode({ ...message, sketch }) };
    });
  },
});

/** What a straggler never says: with any of it the others would take it in. */
const INCLUSION_MESSAGES: ReadonlySet<string> = new Set(['commitment', 'inclusion-request']);
/** Requests of each kind to each bank. */
const STRAGGLER_REQUESTS = 12;

/** Who is left out may ask for all that the inputs agree on: to ask costs next to nothing. */
export const straggler = defineAdversary({
  name: 'straggler',
  description:
    'keeps out of every draft, and then asks each input again and again for all that they have in common',
  attack: (outgoing, context) => {
    const { received: heard, memory, manifest, index, bank, decode } = context;
    const drafts = trackDrafts(outgoing, context);
    const kept = outgoing.filter(({ bytes }) => !INCLUSION_MESSAGES.has(decode(bytes).type));
    const decided = heard?.type === 'certificate' || heard?.type === 'release' ? heard.certificate : null;
    const draft = [...drafts.values()].at(-1);
    if (decided?.phase !== 'commit' || !draft || memory.get('strayed') === bank.chain.epoch) return kept;
    memory.set('strayed', bank.chain.epoch);
    const requests = stragglerRequests(decided.value, draft, context);
    // The commit certificate comes to others a moment later than to this bank.
    const after = manifest.parameters.delta;
    const others = [...manifest.banks.keys()].filter((to) => to !== index);
    return [
      ...kept,
      ...others.flatMap((to) =>
        requests.flatMap((bytes) => Array.from({ length: STRAGGLER_REQUESTS }, () => ({ to, bytes, after }))),
      ),
    ];
  },
});

function stragglerRequests(
  value: Uint8Array,
  draft: MessageOf<'draft'>['draft'],
  context: AttackContext,
): AdversarialSend['bytes'][] {
  const { manifest, bank, encode, sign } = context;
  const { epoch } = bank.chain;
  const read = decodeDraft(context, draft);
  if (!read) return []; // the last draft seen is of the epoch before
  const { key, entries: held } = ownData(context).keyed(read.newView.sketchKey);
  const compare = { epoch, value, from: 0, count: 4 * manifest.parameters.maxDifferences };
  const ids = held.slice(0, 4096).map(({ keyDigest }) => key.keyId(keyDigest));
  const fetch = { epoch, value, ids };
  return [
    encode({
      type: 'common-sketch-request',
      ...compare,
      signature: sign(commonSketchRequestStatement(compare)),
    }),
    encode({ type: 'fetch', ...fetch, signature: sign(fetchStatement(fetch)) }),
  ];
}
