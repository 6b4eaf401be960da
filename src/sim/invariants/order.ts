import type { Slot } from '../../protocol/signing/slot.js';
import type { Message, MessageOf } from '../../protocol/wire/messages.js';
import type { Alarm, CheckerFacts } from './facts.js';

/** The votes and timeouts of one bank in one epoch, which limit what it may still sign. */
interface VotingHistory {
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
export class VoteOrderChecker {
  readonly #histories = new Map<string, VotingHistory>();

  constructor(
    private readonly facts: Pick<CheckerFacts, 'ids'>,
    private readonly alarm: Alarm,
  ) {}

  /** Checks a message that an honest bank sends. */
  onMessage(from: number, message: Message): void {
    if (message.type === 'timeout') {
      const history = this.#historyOf(from, message.epoch);
      history.timedOutView = Math.max(history.timedOutView, message.view);
    }
    if (message.type === 'vote') this.#onVote(from, message);
  }

  #onVote(from: number, { phase, epoch, slot }: MessageOf<'vote'>): void {
    const history = this.#historyOf(from, epoch);
    const place = `${phase} ${epoch}/${slotName(slot)}`;
    if (history.voted.has(place)) return;
    history.voted.add(place);
    const bank = `honest ${this.facts.ids[from]}`;
    if (slot.view <= history.timedOutView)
      this.alarm('agreement', `${bank} votes in a view that it gave up on: ${place}`);
    const { highest } = history;
    const above = highest ? slot.view - highest.view || slot.index - highest.index : 1;
    if (above < 0 || (above === 0 && phase === 'prepare'))
      this.alarm('agreement', `${bank} votes after ${slotName(highest!)}: ${place}`);
    if (above > 0) history.highest = slot;
  }

  #historyOf(bank: number, epoch: number): VotingHistory {
    const key = `${bank}/${epoch}`;
    const history = this.#histories.get(key) ?? { voted: new Set(), highest: null, timedOutView: -1 };
    this.#histories.set(key, history);
    return history;
  }
}
