/** Strategies against the fetching of seals. Each is otherwise honest. */

import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { unlessRefused } from '../../../src/errors/error.js';
import { type Seal, sealCodec } from '../../../src/protocol/model/seal/seal.js';
import { PAGE_SEALS } from '../../../src/protocol/wire/seal-messages.js';
import { type Adversary, defineAdversary } from '../../../src/sim/adversaries/adversary.js';
import {
  alterMessages,
  count,
  flipBit,
  otherBanks,
  withhold,
} from '../../../src/sim/adversaries/toolkit/attack-steps.js';

/** Returns a strategy that alters every seal that it serves. */
export const alteringSeals = (name: string, alter: (seal: Seal) => Seal): Adversary =>
  defineAdversary({
    name,
    attack: alterMessages('seal-page', (page, { manifest }) => {
      // The manifest of a seal has at most two banks more or fewer than the one in force.
      const codecs = [0, 1, -1, 2, -2].map((more) => sealCodec(manifest.size + more));
      const seals = page.seals.map((bytes) => {
        const codec = codecs.find((each) => unlessRefused(() => decode(each, bytes)))!;
        return encode(codec, alter(decode(codec, bytes)));
      });
      return { ...page, seals };
    }),
  });

/** Names another base in each seal. The chain's hashes do not show that. */
const falseSeal = alteringSeals('false-seal', (seal) => ({
  ...seal,
  base: { ...seal.base, root: flipBit(seal.base.root) },
}));

/** Sends true seals, but leaves out the first of each page. */
const shiftedSeals = defineAdversary({
  name: 'shifted-seals',
  attack: alterMessages('seal-page', (page) => ({ ...page, seals: page.seals.slice(1) })),
});

/** Says that it has no seals. */
const deniedSeals = defineAdversary({
  name: 'denied-seals',
  attack: alterMessages('seal-page', (page) => ({ ...page, seals: [] })),
});

/** Never answers a request for seals. */
const withheldSeals = defineAdversary({
  name: 'withheld-seals',
  attack: (outgoing) => withhold(outgoing, 'seal-page'),
});

/** Sends one true seal for each request, just in time. */
const singleSeals = defineAdversary({
  name: 'single-seals',
  attack: (outgoing, context) =>
    outgoing.map((send) => {
      const message = context.decode(send.bytes);
      if (message.type !== 'seal-page') return send;
      const bytes = context.encode({ ...message, seals: message.seals.slice(0, 1) });
      return { to: send.to, bytes, after: 3 * context.manifest.delta };
    }),
});

/** The number of requests that `seal-beggar` sends to each bank in an epoch. */
const BEGGED_PAGES = 200;

/** Requests the latest page of seals from every bank again and again. */
const sealBeggar = defineAdversary({
  name: 'seal-beggar',
  attack(outgoing, context) {
    const { bank, received, incoming, manifest } = context;
    const { epoch } = bank.next;
    if (epoch === 0) return outgoing;
    const bytes = context.encode({ type: 'seal-request', epoch: epoch - 1, count: PAGE_SEALS });
    const requestsTo = (to: number, after: number) =>
      count(context, `begged seals/${epoch}/${to}`) < BEGGED_PAGES ? [{ to, bytes, after }] : [];
    if (received?.type === 'seal-page') return [...outgoing, ...requestsTo(incoming!.from, 0)];
    if (count(context, `began to beg for seals/${epoch}`) > 0) return outgoing;
    // The delay lets the links come up, and the other banks seal.
    return [...outgoing, ...otherBanks(context).flatMap((to) => requestsTo(to, 4 * manifest.delta))];
  },
});

export const SEAL_ADVERSARIES = {
  'false-seal': falseSeal,
  'shifted-seals': shiftedSeals,
  'denied-seals': deniedSeals,
  'withheld-seals': withheldSeals,
  'single-seals': singleSeals,
  'seal-beggar': sealBeggar,
};

export type SealStrategy = keyof typeof SEAL_ADVERSARIES;
