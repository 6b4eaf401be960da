import { decode, encode } from '../../../crypto/encoding/encoding.js';
import { type SealedEpoch, sealedEpochCodec } from '../../../protocol/seal/sealed-epoch.js';
import type { MessageOf } from '../../../protocol/wire/messages.js';
import { PAGE_EPOCHS } from '../../../protocol/wire/requests.js';
import { type AttackContext, defineAdversary } from '../strategy/adversary.js';
import { flipBit } from '../strategy/forgery.js';

type History = MessageOf<'history-response'>;
type HistoryLie = (history: History, context: AttackContext) => History;

/** An answer whose last epoch is changed: nothing in it comes after that could contradict. */
const alterLastEpoch =
  (change: (epoch: Uint8Array, context: AttackContext) => Uint8Array): HistoryLie =>
  (history, context) => ({
    ...history,
    epochs: history.epochs.with(-1, change(history.epochs.at(-1)!, context)),
  });

/** The epoch with something else in it, under the signatures that it had. */
const alterLastSeal = (change: (epoch: SealedEpoch) => SealedEpoch): HistoryLie =>
  alterLastEpoch((bytes, { manifest }) => {
    const codec = sealedEpochCodec(manifest.size);
    return encode(codec, change(decode(codec, bytes)));
  });

/** Where there is nothing to tell only these can be told. */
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
  // With another opening, or made in another view, the next leaders would come in another order.
  alterLastSeal(({ seal }) => ({
    seal: { ...seal, header: { ...seal.header, vrfProof: flipBit(seal.header.vrfProof) } },
  })),
  alterLastSeal(({ seal }) => {
    const { view, index } = seal.header.slot;
    return { seal: { ...seal, header: { ...seal.header, slot: { view: view + 1, index } } } };
  }),
];

/** Checkpoints with another parent, or with debts that no seal shows to be false; each as often as it takes banks to vouch. */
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
  description: 'tells banks that were away of epochs that were not sealed so, or of fewer; otherwise honest',
  attack: (outgoing, context) =>
    outgoing.map((send) => {
      const message = context.decode(send.bytes);
      if (message.type === 'pruned') return { ...send, bytes: context.encode(falseOffer(message, context)) };
      if (message.type !== 'history-response') return send;
      const lie = context.random.pick(message.epochs.length > 0 ? HISTORY_LIES : EMPTY_HISTORY_LIES);
      return { ...send, bytes: context.encode(lie(message, context)) };
    }),
});
