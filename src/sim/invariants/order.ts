import type { Slot } from '../../protocol/signing/slot.js';
import type { Message, MessageOf } from '../../protocol/wire/messages.js';
import type { Alarm, CheckerFacts } from './facts.js';

/** What one bank has signed in one epoch, as far as it bounds what it may still sign. */
interface VotingHistory {
  readonly voted: Set<string>;
  highest: Slot | null;
  /** The highest view that it gave up on; −1 before the first. */
  timedOutView: number;
}

/**
 * Watches that honest banks vote upwards: for the first time only in a slot above all in which they voted, for the second
 * time not below one, and not at all in a view that they gave up on. Agreement rests on it, and a bank that breaks it may do
 * so for long before two values are decided. A vote that is sent again is none.
 */
export class VoteOrderChecker {
  readonly #histories = new Map<string, VotingHistory>();

  constructor(
    private readonly facts: Pick<CheckerFacts, 'ids'>,
    private readonly alarm: Alarm,
  ) {}

  /** A message of an honest bank, when it is sent. */
  onMessage(from: number, message: Message): void {
    if (message.type === 'timeout') {
      const history = this.#historyOf(from, message.epoch);
      history.timedOutView = Math.max(history.timedOutView, message.view);
    }
    if (message.type === 'vote') this.#onVote(from, message);
  }

  #onVote(from: number, { phase, epoch, slot }: MessageOf<'vote'>): void {
    const history = this.#historyOf(from, epoch);
    const place = `${phase} ${epoch}/${name(slot)}`;
    if (history.voted.has(place)) return;
    history.voted.add(place);
    const bank = `honest ${this.facts.ids[from]}`;
    if (slot.view <= history.timedOutView)
      this.alarm('agreement', `${bank} votes in a view that it gave up on: ${place}`);
    const { highest } = history;
    const above = highest ? slot.view - highest.view || slot.index - highest.index : 1;
    if (above < 0 || (above === 0 && phase === 'prepare'))
      this.alarm('agreement', `${bank} votes after ${name(highest!)}: ${place}`);
    if (above > 0) history.highest = slot;
  }

  #historyOf(bank: number, epoch: number): VotingHistory {
    const key = `${bank}/${epoch}`;
    const history = this.#histories.get(key) ?? { voted: new Set(), highest: null, timedOutView: -1 };
    this.#histories.set(key, history);
    return history;
  }
}

const name = ({ view, index }: Slot): string => `${view}.${index}`;
