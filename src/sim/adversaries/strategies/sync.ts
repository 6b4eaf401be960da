/**
 * Strategies that mislead or stall a bank that is catching up.
 */

import { joinBytes } from '../../../crypto/encoding/bytes.js';
import { decode, encode } from '../../../crypto/encoding/encoding.js';
import type { SealedEpoch } from '../../../protocol/model/seal/sealed-epoch.js';
import { MIN_SYMBOL_LENGTH } from '../../../protocol/model/sketch/sketch-symbols.js';
import type { MessageOf } from '../../../protocol/wire/messages.js';
import { PAGE_EPOCHS } from '../../../protocol/wire/statements.js';
import { type AttackContext, defineAdversary } from '../adversary.js';
import { flipBit, rewriteMessages } from '../toolkit/attack-steps.js';

type History = MessageOf<'history-response'>;
type HistoryLie = (history: History, context: AttackContext) => History;

/**
 * Creates a lie that alters one epoch of a history response: the last, so that no later epoch contradicts it.
 */
const alterLastEpoch =
  (change: (epoch: Uint8Array, context: AttackContext) => Uint8Array): HistoryLie =>
  (history, context) => ({
    ...history,
    epochs: history.epochs.with(-1, change(history.epochs.at(-1)!, context)),
  });

/** Alters the content of the last seal and keeps its signatures. */
const alterLastSeal = (change: (epoch: SealedEpoch) => SealedEpoch): HistoryLie =>
  alterLastEpoch((bytes, { manifest, protocol }) => {
    const codec = protocol.sealedEpochCodec(manifest.size);
    return encode(codec, change(decode(codec, bytes)));
  });

/** The lies that are possible in a response without any epochs. */
const EMPTY_HISTORY_LIES: readonly HistoryLie[] = [
  (history, { random }) => ({ ...history, incarnation: random.bytes(history.incarnation.length) }),
  (history) => ({ ...history, epoch: history.epoch + 1 }),
];

const HISTORY_LIES: readonly HistoryLie[] = [
  ...EMPTY_HISTORY_LIES,
  (history) => ({ ...history, epochs: [] }),
  (history, { random }) => ({
    ...history,
    epochs: history.epochs.slice(0, random.int(history.epochs.length)),
  }),
  (history) => ({ ...history, epochs: [...history.epochs.slice(1), history.epochs[0]!] }),
  (history) => ({ ...history, epochs: [history.epochs[0]!, ...history.epochs].slice(0, PAGE_EPOCHS) }),
  alterLastEpoch((bytes, { random }) => bytes.subarray(0, random.int(bytes.length))),
  alterLastSeal(({ seal, ...epoch }) => ({ ...epoch, seal: { ...seal, root: flipBit(seal.root) } })),
  // A different VRF proof or view would change the next epoch's order of leaders.
  alterLastSeal(({ seal }) => ({
    seal: { ...seal, header: { ...seal.header, vrfProof: flipBit(seal.header.vrfProof) } },
  })),
  alterLastSeal(({ seal }) => {
    const { view, index } = seal.header.slot;
    return { seal: { ...seal, header: { ...seal.header, slot: { view: view + 1, index } } } };
  }),
];

/**
 * Offers checkpoints with a false parent or false disclosure penalties. Each is repeated f + 1 times, as if
 * enough banks vouched for it.
 */
function falseOffer(offer: MessageOf<'pruned'>, { random, manifest }: AttackContext): MessageOf<'pruned'> {
  const lies = offer.checkpoints
    .slice(-3)
    .map((chain) =>
      random.chance(0.5)
        ? { ...chain, parent: flipBit(chain.parent) }
        : { ...chain, disclosurePenalties: chain.disclosurePenalties.map((penalty) => penalty + 9) },
    );
  const checkpoints = lies.flatMap((chain) => Array(Math.min(manifest.faults + 1, 32)).fill(chain));
  return { ...offer, first: random.pick([offer.epoch + 1, offer.first, 2 ** 30]), checkpoints };
}

export const falseHistory = defineAdversary({
  name: 'false-history',
  description: 'sends false or incomplete history to banks that are catching up; otherwise honest',
  attack: (outgoing, context) =>
    rewriteMessages(outgoing, context, (message) => {
      if (message.type === 'pruned') return falseOffer(message, context);
      if (message.type !== 'history-response') return message;
      const lie = context.random.pick(message.epochs.length > 0 ? HISTORY_LIES : EMPTY_HISTORY_LIES);
      return lie(message, context);
    }),
});

/** The delay of `drip`'s responses, in Δ: just before a bank that is catching up would query another one. */
const DRIP_DELTAS = 3.5;
/** A sketch symbol that claims to contain nine records, but is not the sum of any real ones. */
const INVALID_SYMBOL = Uint8Array.of(9, ...new Uint8Array(MIN_SYMBOL_LENGTH - 1).fill(7));

/** Stalls an excluded bank for as long as possible while it catches up. */
export const drip = defineAdversary({
  name: 'drip',
  description:
    'sends no records, and answers a bank that is catching up with useless sketch symbols, just before it would ask another bank',
  attack: (outgoing, { decode, encode, received, manifest }) =>
    outgoing.flatMap((send) => {
      const message = decode(send.bytes);
      if (message.type === 'records') return [];
      if (message.type !== 'common-sketch' || received?.type !== 'common-sketch-request') return [send];
      const symbols = joinBytes(Array.from({ length: received.count }, () => INVALID_SYMBOL));
      const after = DRIP_DELTAS * manifest.delta;
      return [{ to: send.to, bytes: encode({ ...message, listed: false, symbols }), after }];
    }),
});
