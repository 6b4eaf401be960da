/**
 * One bank's part in bilateral matching, as a state machine without a clock or a network. It has a book (`book/`), and
 * with every other bank a chain of co-signed results (`pair/`). No pair waits for another.
 * docs/reference/matching.md specifies both.
 */

import { Outbox, type StepEffects } from '../../consortium/machine/effects.js';
import { encode } from '../../crypto/encoding/encoding.js';
import { type ChainOptions, PairChain, type PairStatus, TICK } from './pair/chain.js';
import { pairMessageCodec, readPairMessage } from './pair/messages.js';
import type { CoSignedPair } from './pair/result.js';

/** An event that the host passes to a {@link MatchingBank}. */
export type MatchingInput =
  /** Repeats what the counterparties may have missed. Pass it at the start, and when a link comes up. */
  | { readonly type: 'resend' }
  /**
   * Asks every counterparty for a period. Pass it straight after each change of the book, and after a restart whose
   * last reading is unfinished. A period takes a reading at both banks, and this one stays valid until it has had one.
   * After a restart, `except` names the counterparties with which it has.
   */
  | { readonly type: 'reading'; readonly day: number; readonly except?: readonly string[] }
  /** Takes the last reading back from the pairs that have not begun on it, as a crash would, because a newer one is due. */
  | { readonly type: 'expire' }
  /** Untrusted bytes from the bank with index `from`, over an authenticated and encrypted link. */
  | { readonly type: 'message'; readonly from: number; readonly bytes: Uint8Array }
  | { readonly type: 'timer'; readonly id: string };

/** An event that a {@link MatchingBank} reports. None needs an answer. */
export type MatchingOutput =
  /** A result has taken effect in the book. `unreportedResults` has it too, also after a crash. */
  | { readonly type: 'co-signed'; readonly pair: CoSignedPair }
  /** A peer's message was malformed. */
  | { readonly type: 'refused'; readonly from: number; readonly code: string };

/** The effects of one step. Nothing is left to persist, because the step has written to the book's store. */
export type MatchingEffects = StepEffects<MatchingOutput>;

/** The state machine that a host drives. After a crash or an error, the host creates a new one over the same store. */
export class MatchingBank {
  readonly #outbox = new Outbox<MatchingOutput>();
  /** The chains by the index of their counterparty. */
  readonly #chains = new Map<number, PairChain>();
  #isTicking = false;

  constructor(private readonly options: ChainOptions) {
    for (const [peer, { id }] of options.manifest.banks.entries()) {
      if (id === options.book.bank) continue;
      const chain = new PairChain(options, id, {
        send: (message) => this.#outbox.send(peer, encode(pairMessageCodec, message)),
        onCoSigned: (pair) => this.#outbox.output({ type: 'co-signed', pair }),
      });
      this.#chains.set(peer, chain);
    }
  }

  /** The state of each pair, in the order of the manifest. */
  get pairs(): PairStatus[] {
    return [...this.#chains.values()].map(({ status }) => status);
  }

  /** Whether some pair is still at work on the latest reading, so that it is too early to report on it. */
  get isBusy(): boolean {
    return [...this.#chains.values()].some(({ isBusy }) => isBusy);
  }

  /** Handles inputs in one transaction of the store. A peer cannot make it throw. */
  step(inputs: readonly MatchingInput[]): MatchingEffects {
    const { book, manifest } = this.options;
    book.store.transaction(() => {
      for (const input of inputs) this.#handle(input);
    });
    if (!this.#isTicking && [...this.#chains.values()].some(({ isWaiting }) => isWaiting)) {
      this.#isTicking = true;
      this.#outbox.timer('tick', TICK * manifest.parameters.delta);
    }
    return this.#outbox.take();
  }

  #handle(input: MatchingInput): void {
    if (input.type === 'message') {
      const message = readPairMessage(input.bytes);
      if (!message) this.#outbox.output({ type: 'refused', from: input.from, code: 'PAIR_MALFORMED' });
      else this.#chains.get(input.from)?.receive(message);
      return;
    }
    if (input.type === 'timer') this.#isTicking = false;
    for (const chain of this.#chains.values()) {
      if (input.type === 'reading') {
        if (!input.except?.includes(chain.counterparty)) chain.onReading(input.day);
      } else if (input.type === 'expire') chain.expire();
      else if (input.type === 'timer') chain.onTick();
      else chain.repeat();
    }
  }
}
