/** Checks what honest banks disclose when they serve results and seals. It sees only the messages on the wire. */

import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { decode } from '../../../src/crypto/encoding/encoding.js';
import type { Value } from '../../../src/data/schema/value.js';
import { resultListCodec } from '../../../src/protocol/model/outcome/result.js';
import type { Message } from '../../../src/protocol/wire/messages.js';

/** Returns whether a listed row shows something that only too few banks hold. */
export type IsSecret = (values: readonly (Value | undefined)[]) => boolean;

/**
 * Requires three things of every honest answer to a `result-request` or a `seal-request`:
 * - The manifest has protocol 13 or a later one.
 * - The epoch was decided, under a manifest of which the receiver was a member. An honest bank's vote for a result
 *   shows such a decision.
 * - No row has a secret.
 */
export class ResultPrivacyChecker {
  /** The number of lists that were sent in one part, and so were read. */
  lists = 0;
  readonly #manifestByDecidedEpoch = new Map<number, Manifest>();

  constructor(
    private readonly isSecret: IsSecret,
    private readonly violate: (violation: string) => void,
  ) {}

  /** Takes a message that an honest bank sends. */
  onMessage(manifest: Manifest, from: number, to: number, message: Message): void {
    if (message.type === 'result') this.#manifestByDecidedEpoch.set(message.epoch, manifest);
    if (message.type !== 'result-part' && message.type !== 'seal-page') return;

    const { epoch } = message;
    const receiver = manifest.banks[to]!.id;
    const sends = `privacy: ${manifest.banks[from]!.id} sends ${receiver}`;
    if (manifest.protocol < 13) this.violate(`${sends} a result under protocol ${manifest.protocol}`);
    if (message.type === 'seal-page') {
      for (const position of message.seals.keys()) this.#checkMember(receiver, epoch - position, sends);
      return;
    }

    const { length, bytes } = message;
    const sealer = length > 0 && this.#checkMember(receiver, epoch, sends);
    if (!sealer || bytes.length < length) return;
    this.lists++;
    for (const { values } of decode(resultListCodec(sealer.schema), bytes).rows) {
      if (this.isSecret(values)) this.violate(`${sends} the secret row ${values} of epoch ${epoch}`);
    }
  }

  /** Returns the manifest that has decided an epoch. It is a violation if none has with this bank as a member. */
  #checkMember(bank: string, epoch: number, sends: string): Manifest | null {
    const sealer = this.#manifestByDecidedEpoch.get(epoch);
    if (sealer && sealer.indexOf(bank) >= 0) return sealer;
    this.violate(`${sends} epoch ${epoch}, which was not decided while that bank was a member`);
    return null;
  }
}
