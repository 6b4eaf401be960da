// Attacks of `costs.mjs` on the version before there were bounds, which is not to change any more: commit 7a9596e. They do to its
// messages what the built-in strategies of the same names do to today's.
import { join } from 'node:path';

const MANY = 1 << 12;
const REQUESTS = 12;

/** By name; `folder` has that version, built. */
export async function strategiesBefore(folder) {
  const from = (path) => import(join(folder, 'dist', `${path}.js`));
  const [
    { defineAdversary },
    { dealFrom, draftsSeen, ownData, readAs, redealing },
    { deal },
    { claimsDigest, dealingContext, slicesStatement },
    { dealingShape },
    { amendmentStatement, compareStatement, fetchStatement, missingStatement, sketchStatement, ...requests },
    { openedBy, commitmentIn },
    { leaderOf },
  ] = await Promise.all(
    [
      'sim/adversary',
      'sim/redealing',
      'crypto/slices',
      'protocol/slice-header',
      'protocol/slice-check',
      'protocol/requests',
      'protocol/reading',
      'protocol/chain',
    ].map(from),
  );

  const others = ({ manifest, index }) => [...manifest.banks.keys()].filter((to) => to !== index);
  /** True the first time in an epoch. */
  const once = ({ memory, bank }, name) => {
    const news = memory.get(name) !== bank.chain.epoch;
    memory.set(name, bank.chain.epoch);
    return news;
  };
  const decidedBy = (heard) =>
    (heard?.type === 'certificate' || heard?.type === 'release') && heard.certificate.phase === 'commit'
      ? heard.certificate.value
      : null;
  const altering = (type, alter) => (outgoing, context) =>
    outgoing.map((send) => {
      const message = context.decode(send.bytes);
      return message.type === type ? { ...send, bytes: context.encode(alter(message, context)) } : send;
    });
  const junkDealt = (context, place, payload) =>
    deal({ ...dealingShape(context.manifest), payload, context: place, entropy: new Uint8Array(32) });

  const strategies = {
    'early-slices-flood': (outgoing, context) => {
      if (context.heard?.type !== 'open' || !once(context, 'flooded')) return outgoing;
      const { bank, index, manifest, encode } = context;
      const { epoch } = bank.chain;
      const slice = { index: 0, fragment: new Uint8Array(1 << 23), proof: [], share: 1n };
      const signature = new Uint8Array(64);
      const first = leaderOf(bank.chain, 0);
      const to = first === index ? (index + 1) % manifest.size : first;
      const flood = Array.from({ length: 15 }, (_, i) => ({
        to,
        bytes: encode({
          ...{ type: 'slices', epoch, slot: { view: Math.floor(i / 5), index: i % 5 } },
          dealing: { dealing: null, statistics: null, signature },
          envelope: { slice, share: null, signature },
        }),
      }));
      return [...outgoing, ...flood];
    },
    beggar: (outgoing, context) => {
      const { heard, bank, encode, sign } = context;
      const value = decidedBy(heard) ?? (heard?.type === 'seal' ? heard.seal.commit.value : null);
      if (!value || !once(context, `begged/${heard.type === 'seal'}`)) return outgoing;
      const { epoch } = bank.chain;
      const messages = [
        { type: 'want', epoch, value, signature: sign(requests.wantStatement({ epoch, value })) },
        { type: 'want', epoch, value: null, signature: sign(requests.wantStatement({ epoch, value: null })) },
        { type: 'missing', epoch, value, signature: sign(missingStatement({ epoch, value })) },
        { type: 'recall', epoch: 0, incarnation: new Uint8Array(16) },
      ].map(encode);
      const begging = others(context).flatMap((to) =>
        messages.flatMap((bytes) => Array.from({ length: 40 }, () => ({ to, bytes }))),
      );
      return [...outgoing, ...begging];
    },
    'evidence-bomb': redealing((read, context) => {
      const dealt = dealFrom(ownData(context), read, context);
      const place = dealingContext(
        context.manifest,
        dealt.header,
        commitmentIn(read, context.index).dataRoot,
      );
      const junk = dealt.header.dealing && junkDealt(context, place, new Uint8Array(3_900_000));
      return (receiver) => ({
        header: { ...dealt.header, dealing: junk?.header ?? null },
        parcel: { slice: junk?.slices[receiver] ?? null, share: dealt.parcels[receiver].share },
      });
    }),
    'heavy-proof': (outgoing, context) => {
      const { bank, manifest, index, encode, sign, decode } = context;
      const sent = outgoing.find(({ bytes }) => decode(bytes).type === 'commitment');
      if (!sent || !once(context, 'proven')) return outgoing;
      const { commitment } = decode(sent.bytes);
      const key = new Uint8Array(32);
      const items = Array.from({ length: 4096 }, (_, i) => new Uint8Array(24).fill(i & 255));
      const place = {
        ...{ epoch: bank.chain.epoch, slot: { view: 0, index: 0 }, dealer: index, draft: key },
        claims: claimsDigest(key, items),
      };
      const binding = dealingContext(manifest, place, commitment.dataRoot);
      const junk = junkDealt(context, binding, new Uint8Array(300_000));
      const header = { ...place, dealing: junk.header, statistics: null };
      const slices = { header, signature: sign(slicesStatement(header)) };
      const opened = junk.slices.slice(0, dealingShape(manifest).k);
      const evidence = {
        kind: 'bad-slices',
        accused: index,
        slices,
        commitment,
        claims: { key, items },
        opened,
      };
      return [...outgoing, { to: sent.to, bytes: encode({ type: 'evidence', evidence }) }];
    },
    'heavy-slices': redealing((read, context) => {
      const { header, parcels } = dealFrom(ownData(context), read, context);
      const fragment = new Uint8Array(1 << 18);
      return (receiver) => {
        const { slice, share } = parcels[receiver];
        return { header, parcel: { slice: slice && { ...slice, fragment }, share } };
      };
    }),
    'padded-amendment': (outgoing, context) => {
      const drafts = draftsSeen(outgoing, context);
      const said = outgoing.filter(({ bytes }) => context.decode(bytes).type !== 'commitment');
      const pad = altering('amendment', (message) => {
        const { epoch, slot } = message;
        const isOf = ({ header }) =>
          header.epoch === epoch && header.slot.view === slot.view && header.slot.index === slot.index;
        const read = readAs(context, [...drafts.values()].find(isOf));
        const { sketch } = ownData(context).keyed(read.opened.key);
        const padded = { ...message, symbols: sketch.symbols(0, MANY) };
        return { ...padded, signature: context.sign(amendmentStatement(padded)) };
      });
      return pad(said, context);
    },
    'long-sketch': (outgoing, context) => {
      const { heard, manifest, suite, bank, sign } = context;
      if (heard?.type !== 'open') return outgoing;
      const opened = openedBy({ manifest, suite, chain: bank.chain }, heard.view, heard.proof);
      const lengthen = altering('commitment', (message) => {
        const symbols = ownData(context).keyed(opened.key).sketch.symbols(0, MANY);
        symbols.fill(7, symbols.length - 20);
        const part = { ...message.sketch, symbols };
        return { ...message, sketch: { ...part, signature: sign(sketchStatement(part)) } };
      });
      return lengthen(outgoing, context);
    },
    straggler: (outgoing, context) => {
      const { bank, manifest, heard, encode, sign, decode } = context;
      const drafts = draftsSeen(outgoing, context);
      const kept = outgoing.filter(({ bytes }) => !['commitment', 'amendment'].includes(decode(bytes).type));
      const value = decidedBy(heard);
      const draft = [...drafts.values()].at(-1);
      if (!value || !draft || !once(context, 'strayed')) return kept;
      const { epoch } = bank.chain;
      const { key, held } = ownData(context).keyed(readAs(context, draft).opened.key);
      const compare = { epoch, value, from: 0, count: 2 * manifest.parameters.maxDifferences };
      const fetch = { epoch, value, ids: held.slice(0, 4096).map(({ keyDigest }) => key.keyId(keyDigest)) };
      const messages = [
        { type: 'compare', ...compare, signature: sign(compareStatement(compare)) },
        { type: 'fetch', ...fetch, signature: sign(fetchStatement(fetch)) },
      ].map(encode);
      const after = manifest.parameters.delta;
      const asking = others(context).flatMap((to) =>
        messages.flatMap((bytes) => Array.from({ length: REQUESTS }, () => ({ to, bytes, after }))),
      );
      return [...kept, ...asking];
    },
    'greedy-leader': (outgoing, context) => {
      const { heard, input, encode, sign } = context;
      if (heard?.type !== 'commitment') return outgoing;
      const { epoch, view } = heard.sketch;
      const asked = { epoch, view, count: 2 * context.manifest.parameters.maxDifferences - 256 };
      const bytes = encode({ type: 'symbols', ...asked, signature: sign(requests.symbolsStatement(asked)) });
      const sent = outgoing.filter((send) => context.decode(send.bytes).type !== 'symbols');
      return [...sent, { to: input.from, bytes }];
    },
  };
  return Object.fromEntries(
    Object.entries(strategies).map(([name, attack]) => [name, defineAdversary({ name, attack })]),
  );
}
