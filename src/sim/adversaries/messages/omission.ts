import { joinBytes } from '../../../crypto/encoding/bytes.js';
import { MIN_SYMBOL_LENGTH } from '../../../data/sketch/sketch-symbols.js';
import type { MessageType } from '../../../protocol/wire/messages.js';
import { defineAdversary } from '../strategy/adversary.js';

export const silent = defineAdversary({
  name: 'silent',
  description: 'sends nothing at all',
  oprf: (_, { cancel }) => {
    cancel();
    return [];
  },
  attack: () => [],
});

export const crash = defineAdversary({
  name: 'crash',
  description: 'works as it should, then stops for good at a moment drawn from the seed',
  attack: (outgoing, { memory, random, stop }) => {
    const lives = (memory.get('lives') as number | undefined) ?? 1 + random.int(12);
    const sent = outgoing.slice(0, lives);
    memory.set('lives', lives - sent.length);
    if (sent.length === lives) stop();
    return sent;
  },
});

export const delay = defineAdversary({
  name: 'delay',
  description: 'sends everything up to four Δ too late',
  attack: (outgoing, { manifest, random }) =>
    outgoing.map((send) => ({ ...send, after: random.int(4 * manifest.parameters.delta) })),
});

const WITHHELD: ReadonlySet<MessageType> = new Set(['slices', 'release']);

/** Deals nothing and gives nothing back. */
export const withholdSlices = defineAdversary({
  name: 'withhold-slices',
  description: 'deals no slices and gives back none of those it was dealt; otherwise honest',
  attack: (outgoing, { decode }) => outgoing.filter(({ bytes }) => !WITHHELD.has(decode(bytes).type)),
});

/** Δ after which a bank that catches up asks another one, at most: an answer just before is listened to. */
const DRIP_DELTAS = 3.5;
/** Says that it is in nine records; no sum of nine is of such bytes. */
const INVALID_SYMBOL = Uint8Array.of(9, ...new Uint8Array(MIN_SYMBOL_LENGTH - 1).fill(7));

/** Keeps a bank that was left out busy for as long as others are there to help it. */
export const drip = defineAdversary({
  name: 'drip',
  description:
    'gives a bank that catches up symbols of no records, and no records, just before it would ask another bank',
  attack: (outgoing, { decode, encode, received: heard, manifest }) =>
    outgoing.flatMap((send) => {
      const message = decode(send.bytes);
      if (message.type === 'records') return [];
      if (message.type !== 'common-sketch' || heard?.type !== 'common-sketch-request') return [send];
      const symbols = joinBytes(Array.from({ length: heard.count }, () => INVALID_SYMBOL));
      const after = DRIP_DELTAS * manifest.parameters.delta;
      return [{ to: send.to, bytes: encode({ ...message, listed: false, symbols }), after }];
    }),
});
