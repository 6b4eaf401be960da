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
  description: 'follows the protocol, then stops permanently at a random point',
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
  description: 'delays every message by up to 4Δ',
  attack: (outgoing, { manifest, random }) =>
    outgoing.map((send) => ({ ...send, after: random.int(4 * manifest.parameters.delta) })),
});

const WITHHELD: ReadonlySet<MessageType> = new Set(['slices', 'release']);

export const withholdSlices = defineAdversary({
  name: 'withhold-slices',
  description: 'deals no slices and releases none of those it received; otherwise honest',
  attack: (outgoing, { decode }) => outgoing.filter(({ bytes }) => !WITHHELD.has(decode(bytes).type)),
});

/** The delay of `drip`'s responses, in Δ: just before a bank that is catching up would query another one. */
const DRIP_DELTAS = 3.5;
/** A sketch symbol that claims to contain nine records, but is not the sum of any real ones. */
const INVALID_SYMBOL = Uint8Array.of(9, ...new Uint8Array(MIN_SYMBOL_LENGTH - 1).fill(7));

/** Stalls an excluded bank for as long as possible while it catches up. */
export const drip = defineAdversary({
  name: 'drip',
  description:
    'answers a bank that is catching up with useless sketch symbols and no records, just before it would ask another bank',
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
