import { randomBytes } from 'node:crypto';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { decode, encode } from '../../crypto/encoding/encoding.js';
import type { ChainState } from '../../protocol/config/chain.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import type { Seal } from '../../protocol/seal/seal.js';
import { extendChain, sealedEpochCodec } from '../../protocol/seal/sealed-epoch.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { vouchedCheckpoint } from '../../protocol/sync/checkpoints.js';
import { messageCodec } from '../../protocol/wire/message-codec.js';
import type { Message } from '../../protocol/wire/messages.js';
import { INCARNATION_LENGTH } from '../../protocol/wire/requests.js';
import type { CheckpointOffer } from '../../protocol/wire/settling-messages.js';

/** Follows the chain by verified seals, apart from the hostile core: a strategy may stop that, or make it deaf. */
export class Referee {
  readonly #incarnation = new Uint8Array(randomBytes(INCARNATION_LENGTH));
  readonly #offers = new Map<number, CheckpointOffer>();

  /** @param chain the first epoch not known to be sealed */
  constructor(
    private readonly manifest: Manifest,
    private readonly suite: Suite,
    public chain: ChainState,
    private readonly onSealed: (seal: Seal) => void,
  ) {}

  /** Asks a bank what was sealed since. */
  get question(): Uint8Array {
    return encode(messageCodec(this.manifest.size), {
      type: 'recall',
      epoch: this.chain.epoch,
      incarnation: this.#incarnation,
    });
  }

  /** @returns whether this was an answer to it @throws what `extendChain` does, or an encoding error */
  hear(from: number, message: Message): boolean {
    if (message.type !== 'history' && message.type !== 'pruned') return false;
    if (!equalBytes(message.incarnation, this.#incarnation)) return false;
    const { size, faults } = this.manifest;
    if (message.type === 'history')
      for (const bytes of message.epochs) this.take(decode(sealedEpochCodec(size), bytes).seal);
    else {
      this.#offers.set(from, message);
      this.chain = vouchedCheckpoint([...this.#offers.values()], faults, this.chain.epoch) ?? this.chain;
    }
    return true;
  }

  /** Goes on after this seal, if it is of the next epoch. @throws what `extendChain` does */
  take(seal: Seal): void {
    const { manifest, suite, chain } = this;
    if (seal.header.epoch !== chain.epoch) return;
    this.chain = extendChain({ manifest, suite, chain }, { seal });
    this.onSealed(seal);
  }
}
