import { decode, encode } from '../../../crypto/encoding/encoding.js';
import { type SealedEpoch, sealedEpochCodec } from '../../../protocol/seal/sealed-epoch.js';
import type { MessageOf } from '../../../protocol/wire/messages.js';
import { PAGE_EPOCHS } from '../../../protocol/wire/requests.js';
import { type AttackContext, defineAdversary } from '../strategy/adversary.js';
import { flipBit } from '../strategy/forgery.js';

type History = MessageOf<'history-response'>;
type HistoryLie = (history: History, context: AttackContext) => History;

/** Alters the last epoch of a response, so that no later epoch contradicts it. */
const alterLastEpoch =
  (change: (epoch: Uint8Array, context: AttackContext) => Uint8Array): HistoryLie =>
  (history, context) => ({
    ...history,
    epochs: history.epochs.with(-1, change(history.epochs.at(-1)!, context)),
  });

/** Alters the content of the last seal and keeps its signatures. */
const alterLastSeal = (change: (epoch: SealedEpoch) => SealedEpoch): HistoryLie =>
  alterLastEpoch((bytes, { manifest }) => {
    const codec = sealedEpochCodec(manifest.size);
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
 * Offers checkpoints with a false parent or false disclosure debts. Each is repeated f + 1 times, as if
 * enough banks vouched for it.
 */
function falseOffer(offer: MessageOf<'pruned'>, { random, manifest }: AttackContext): MessageOf<'pruned'> {
  const lies = offer.checkpoints
    .slice(-3)
    .map((chain) =>
      random.chance(0.5)
        ? { ...chain, parent: flipBit(chain.parent) }
        : { ...chain, disclosureDebt: chain.disclosureDebt.map((owed) => owed + 9) },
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
