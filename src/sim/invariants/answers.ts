import { slotKey } from '../../protocol/signing/slot.js';
import { epochOf, type Message, type MessageOf, type MessageType } from '../../protocol/wire/messages.js';
import type { Alarm, CheckerFacts } from './facts.js';

/** What banks give when they are asked, and how often they send it unasked, to one bank in an epoch. */
const UNSOLICITED_RESPONSES: Partial<Record<MessageType, number>> = { seal: 1, release: 1, 'draft-copy': 0 };
/** Answers that a bank may have at once, and the Δ after which it may have one more; the next after twice as many. */
const BURST = 2;
const FIRST_REFILL_DELTAS = 4;
/** An epoch is served while it is under way, and counted anew when the next one has begun. */
const LIMITER_RESETS = 2;
/** Times that one bank shows another a draft: for its slices before it attests, and before it acknowledges; and for its list. */
const MAX_FORWARDS = 3;

/**
 * Watches that nobody is given the same thing without end: a seal, slices or a draft goes to one bank twice at once, and then
 * once more whenever twice as long has passed. Asked only if nothing crashed: who starts anew has forgotten what it gave.
 */
export class ResponseRateChecker {
  readonly #responses = new Map<string, { readonly since: number; count: number; isReported: boolean }>();
  readonly #forwards = new Map<string, number>();

  constructor(
    private readonly facts: CheckerFacts,
    private readonly alarm: Alarm,
  ) {}

  /** A message of an honest bank. */
  onMessage(from: number, to: number, message: Message): void {
    const { ids, timely, clock } = this.facts;
    if (message.type === 'forward' && timely) this.#onForward(from, to, message);
    const unasked = UNSOLICITED_RESPONSES[message.type];
    if (unasked === undefined || !timely || !clock) return;
    if (message.type !== 'seal' && message.type !== 'release' && message.type !== 'draft-copy') return;
    const now = clock.now();
    const what = `${message.type} of epoch ${epochOf(message)}`;
    const name = `${from}/${to}/${what}/${slotOfCopy(message)}`;
    const given = this.#responses.get(name) ?? { since: now, count: 0, isReported: false };
    this.#responses.set(name, given);
    given.count++;
    const turns = (now - given.since) / (FIRST_REFILL_DELTAS * clock.deltaMs);
    const limit = unasked + LIMITER_RESETS * (BURST + 1 + Math.floor(Math.log2(1 + turns)));
    if (given.count <= limit || given.isReported) return;
    given.isReported = true;
    this.alarm(
      'bytes',
      `${ids[from]} gave ${ids[to]} ${given.count} times the ${what}, where ${limit} suffice`,
    );
  }

  #onForward(from: number, to: number, { draft: { draft } }: MessageOf<'forward'>): void {
    const { ids } = this.facts;
    const what = `${ids[from]} shows ${ids[to]} the draft ${draft.header.epoch}/${slotKey(draft.header.slot)}`;
    this.#forwards.set(what, (this.#forwards.get(what) ?? 0) + 1);
    if (this.#forwards.get(what) === MAX_FORWARDS + 1)
      this.alarm('bytes', `${what} more than ${MAX_FORWARDS} times`);
  }
}

/** Drafts of one epoch are several. */
function slotOfCopy(message: Message): string {
  if (message.type !== 'draft-copy') return '';
  const { view, index } = message.contents.draft.header.slot;
  return `${view}.${index}`;
}
