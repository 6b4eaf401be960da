import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { Slot } from '../../protocol/signing/slot.js';
import { epochOf, type Message } from '../../protocol/wire/messages.js';
import type { Alarm, CheckerFacts } from './facts.js';
import { VoteOrderChecker } from './order.js';

/** Something that may be said in one way only: where, and what was said. */
interface SentSignature {
  readonly epoch: number;
  readonly place: string;
  readonly signature: Uint8Array;
}

/**
 * Watches that no honest bank contradicts itself: of what may be signed once it sends one version, to whomever, in whichever
 * epoch and however often it restarts. The protocol's own evidence needs one bank that heard both; this sees all that is
 * sent.
 */
export class EquivocationChecker {
  readonly #signatures = new Map<string, Uint8Array>();
  readonly #order: VoteOrderChecker;

  constructor(
    private readonly facts: Pick<CheckerFacts, 'ids'>,
    private readonly alarm: Alarm,
  ) {
    this.#order = new VoteOrderChecker(facts, alarm);
  }

  /** A message of an honest bank, when it is sent. */
  onMessage(from: number, message: Message): void {
    this.#order.onMessage(from, message);
    for (const { place, signature: word } of signaturesIn(message)) {
      const name = `${from}/${place}`;
      const earlier = this.#signatures.get(name);
      if (!earlier) this.#signatures.set(name, word);
      else if (!equalBytes(earlier, word))
        this.alarm('integrity', `honest ${this.facts.ids[from]} contradicts itself: ${place}`);
    }
  }
}

const at = ({ view, index }: Slot): string => `${view}.${index}`;

/** What a message signs in its sender's own name. Signatures here are deterministic: another one is another statement. */
export function signaturesIn(message: Message): SentSignature[] {
  const signed = (epoch: number, kind: string, where: string, signature: Uint8Array): SentSignature => ({
    epoch,
    place: `${kind} ${epoch}${where && `/${where}`}`,
    signature,
  });
  switch (message.type) {
    case 'commitment': {
      const { sketch, commitment } = message;
      return [
        signed(commitment.epoch, 'commitment', '', commitment.signature),
        signed(sketch.epoch, 'sketch', `${sketch.view}.${sketch.part}`, sketch.signature),
      ];
    }
    case 'sketch':
      return [signed(message.epoch, 'sketch', `${message.view}.${message.part}`, message.signature)];
    case 'new-view':
    case 'timeout':
      return [signed(message.epoch, message.type, `${message.view}`, message.signature)];
    case 'vote':
      return [signed(message.epoch, message.phase, at(message.slot), message.signature)];
    case 'result':
      return [signed(message.epoch, 'result', '', message.signature)];
    case 'slices':
      return [signed(message.epoch, 'slices', at(message.slot), message.dispersal.signature)];
    case 'acknowledgement':
    case 'inclusion-request':
      return [signed(message.epoch, message.type, at(message.slot), message.signature)];
    case 'draft':
      return [signed(epochOf(message), 'proposal', at(message.draft.header.slot), message.signature)];
    case 'reproposal':
    case 'proposal':
      return [signed(epochOf(message), 'proposal', at(message.slot), message.signature)];
    default:
      return [];
  }
}
