import { toHex } from '../../../src/crypto/encoding/bytes.js';
import type { MessageOf } from '../../../src/protocol/wire/messages.js';
import { defineAdversary } from '../../../src/sim/adversaries/adversary.js';
import { remember } from '../../../src/sim/adversaries/toolkit/attack-steps.js';
import { dealFrom, replaceDealing } from '../../../src/sim/adversaries/toolkit/dealing.js';
import { ownData } from '../../../src/sim/adversaries/toolkit/drafts.js';

/** Returns strategies of dealers that withhold or falsify their slices. */
export function dispersalStrategies() {
  const hoarder = (name: string, fewer: number) =>
    defineAdversary({
      name,
      attack: (outgoing, { decode, manifest, accomplices, memory, random }) => {
        const others = [...manifest.banks.keys()].filter((bank) => !accomplices.includes(bank));
        const count = manifest.quorum - accomplices.length - fewer;
        const chosen = remember({ memory }, 'chosen', () => new Set(random.shuffle(others).slice(0, count)));
        return outgoing.filter(({ to, bytes }) => {
          const { type } = decode(bytes);
          return type === 'slices' ? accomplices.includes(to) || chosen.has(to) : type !== 'release';
        });
      },
    });
  /** After dealing under two headers, answers a request for one of them with the other. */
  const otherHeader = defineAdversary({
    name: 'other-header',
    attack: (outgoing, { decode, encode, memory, index }) =>
      outgoing.map((send) => {
        const message = decode(send.bytes);
        const sent = remember({ memory }, 'parts', () => new Map<string, MessageOf<'slices'>['dispersal']>());
        if (message.type === 'slices') sent.set(toHex(message.dispersal.signature), message.dispersal);
        if (message.type !== 'draft-copy') return send;
        const dispersals = message.dispersals.map((each) => {
          const other = [...sent.values()].find(
            ({ signature }) => toHex(signature) !== toHex(each.part.signature),
          );
          return each.dealer === index && other ? { ...each, part: other } : each;
        });
        return { ...send, bytes: encode({ ...message, dispersals }) };
      }),
  });
  /** Signs a share of its statistics that has the greatest length that can be decoded. */
  const longShare = defineAdversary({
    name: 'long-share',
    attack: replaceDealing((decoded, context) => {
      const { header, fragments } = dealFrom(ownData(context), decoded, context);
      return { header, fragments: fragments.map((each) => ({ ...each, share: new Array(4097).fill(1n) })) };
    }),
  });
  return {
    'long-share': longShare,
    'other-header': otherHeader,
    /** Deals to just enough banks for the dispersal to be attested, and never releases its own slices. */
    hoarder: hoarder('hoarder', 0),
    /** Deals to one bank fewer than `hoarder` does. */
    'stingy-hoarder': hoarder('stingy-hoarder', 1),
  };
}
