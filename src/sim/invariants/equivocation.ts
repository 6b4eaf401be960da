import { type Slot, slotKey } from '../../consortium/signing/slot.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { getOrInsert } from '../../data/maps.js';
import { epochOf, type Message, type MessageOf } from '../../protocol/wire/messages.js';
import { type CheckerFacts, GuaranteeChecker } from './facts.js';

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
export class EquivocationChecker extends GuaranteeChecker<Pick<CheckerFacts, 'ids'>> {
  readonly #signatures = new Map<string, Uint8Array>();
  readonly #order = new VoteOrderChecker(this.facts, this.alarm);

  /** Checks a message that an honest bank sends. */
  onMessage(from: number, message: Message): void {
    this.#order.onMessage(from, message);
    for (const { place, signature: word } of signaturesIn(message)) {
      const name = `${from}/${place}`;
      const earlier = this.#signatures.get(name);
      if (!earlier) this.#signatures.set(name, word);
      else if (!equalBytes(earlier, word)) {
        this.alarm('integrity', `honest ${this.facts.ids[from]} contradicts itself: ${place}`);
      }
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
        signed(
          commitment.epoch,
          'commitment',
          commitment.run ? `run ${commitment.run}` : '',
          commitment.signature,
        ),
        ...signaturesIn({ ...sketch, type: 'sketch' }),
      ];
    }
    case 'sketch':
      return [signed(message.epoch, 'sketch', `${message.view}.${message.part}`, message.signature)];
    case 'new-view':
    case 'timeout':
      return [signed(message.epoch, message.type, `${message.view}`, message.signature)];
    case 'vote':
      return [signed(message.epoch, message.phase, slotKey(message.slot), message.signature)];
    case 'result':
      return [signed(message.epoch, 'result', '', message.signature)];
    case 'resolution-vote':
      return message.vote ? [signed(message.epoch, 'resolution', '', message.vote.signature)] : [];
    case 'slices':
      return [signed(message.epoch, 'slices', slotKey(message.slot), message.dispersal.signature)];
    case 'acknowledgement':
    case 'inclusion-request':
      return [signed(message.epoch, message.type, slotKey(message.slot), message.signature)];
    case 'draft':
      return [signed(epochOf(message), 'proposal', slotKey(message.draft.header.slot), message.signature)];
    case 'reproposal':
    case 'proposal':
      return [signed(epochOf(message), 'proposal', slotKey(message.slot), message.signature)];
    default:
      return [];
  }
}

/** The votes and timeouts of one bank in one epoch, which limit what it may still sign. */
interface VotingState {
  readonly voted: Set<string>;
  highest: Slot | null;
  /** The highest view in which the bank timed out, or −1. */
  timedOutView: number;
}

/**
 * Checks the voting rules on which agreement rests. An honest bank casts a prepare vote only in a slot above
 * all its earlier votes, casts a commit vote only in a slot that is not below them, and never votes in a view
 * in which it timed out. A bank can break these rules long before two values are decided, so they are checked
 * directly. A retransmitted vote is ignored.
 */
export class VoteOrderChecker extends GuaranteeChecker<Pick<CheckerFacts, 'ids'>> {
  readonly #states = new Map<string, VotingState>();

  /** Checks a message that an honest bank sends. */
  onMessage(from: number, message: Message): void {
    if (message.type === 'timeout') {
      const state = this.#stateOf(from, message.epoch);
      state.timedOutView = Math.max(state.timedOutView, message.view);
    }
    if (message.type === 'vote') this.#onVote(from, message);
  }

  #onVote(from: number, { phase, epoch, slot }: MessageOf<'vote'>): void {
    const state = this.#stateOf(from, epoch);
    const place = `${phase} ${epoch}/${slotKey(slot)}`;
    if (state.voted.has(place)) return;
    state.voted.add(place);
    const bank = `honest ${this.facts.ids[from]}`;
    if (slot.view <= state.timedOutView) {
      this.alarm('agreement', `${bank} votes in a view that it gave up on: ${place}`);
    }
    const { highest } = state;
    const above = highest ? slot.view - highest.view || slot.index - highest.index : 1;
    if (above < 0 || (above === 0 && phase === 'prepare')) {
      this.alarm('agreement', `${bank} votes after ${slotKey(highest!)}: ${place}`);
    }
    if (above > 0) state.highest = slot;
  }

  #stateOf(bank: number, epoch: number): VotingState {
    const create = (): VotingState => ({ voted: new Set(), highest: null, timedOutView: -1 });
    return getOrInsert(this.#states, `${bank}/${epoch}`, create);
  }
}
