import { equalBytes } from '../../crypto/encoding/bytes.js';
import { epochOf, type Message } from '../../protocol/wire/messages.js';
import type { Alarm, CheckerFacts } from './facts.js';
import { VoteOrderChecker } from './order.js';

/**
 * A signature that a bank sent. `place` names the statement, which an honest bank signs in only one version.
 */
interface SentSignature {
  readonly epoch: number;
  readonly place: string;
  readonly signature: Uint8Array;
}

/**
 * Checks that no honest bank equivocates: it sends only one version of each statement that may be signed
 * once, across all receivers, epochs and restarts. The protocol's own evidence requires one bank to receive
 * both versions, whereas this checker sees every message.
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

  /** Checks a message that an honest bank sends. */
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

/**
 * Returns the sender's own signatures in a message. Signatures are deterministic, so a different signature
 * means a different statement.
 */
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
      return [signed(message.epoch, message.phase, slotName(message.slot), message.signature)];
    case 'result':
      return [signed(message.epoch, 'result', '', message.signature)];
    case 'slices':
      return [signed(message.epoch, 'slices', slotName(message.slot), message.dispersal.signature)];
    case 'acknowledgement':
    case 'inclusion-request':
      return [signed(message.epoch, message.type, slotName(message.slot), message.signature)];
    case 'draft':
      return [signed(epochOf(message), 'proposal', slotName(message.draft.header.slot), message.signature)];
    case 'reproposal':
    case 'proposal':
      return [signed(epochOf(message), 'proposal', slotName(message.slot), message.signature)];
    default:
      return [];
  }
}

const slotName = ({ view, index }: Slot): string => `${view}.${index}`;
