import { slotKey } from '../../protocol/signing/slot.js';
import { epochOf, type Message, type MessageOf, type MessageType } from '../../protocol/wire/messages.js';
import type { Alarm, CheckerFacts } from './facts.js';

/**
 * The message types that banks send on request, each with the number of times that it is also sent
 * unrequested to one bank in an epoch.
 */
const UNSOLICITED_RESPONSES: Partial<Record<MessageType, number>> = { seal: 1, release: 1, 'draft-copy': 0 };
/** The number of responses that a bank may receive immediately. */
const BURST = 2;
/** The wait for one more response, in Δ. Each further wait is twice as long. */
const FIRST_REFILL_DELTAS = 4;
/**
 * The number of allowances for one epoch's data: one while the epoch runs, and a fresh one when the next has
 * begun.
 */
const LIMITER_RESETS = 2;
/**
 * The number of times that one bank may forward a draft to another: for its slices before attesting, again
 * before acknowledging, and for its list.
 */
const MAX_FORWARDS = 3;

/**
 * Checks the rate limit on large responses. A seal, a release of slices or a draft may go to one bank twice
 * immediately, and then once more after each doubling of the waiting time. The check applies only if nothing
 * crashed, because a restarted bank has forgotten what it sent.
 */
export class ResponseRateChecker {
  readonly #responses = new Map<string, { readonly since: number; count: number; isReported: boolean }>();
  readonly #forwards = new Map<string, number>();

  constructor(
    private readonly facts: CheckerFacts,
    private readonly alarm: Alarm,
  ) {}

  /** Checks a message that an honest bank sends. */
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

/**
 * Returns the slot of a draft copy, since an epoch can have several drafts. Returns an empty string for other
 * messages.
 */
function slotOfCopy(message: Message): string {
  if (message.type !== 'draft-copy') return '';
  const { view, index } = message.contents.draft.header.slot;
  return `${view}.${index}`;
}
