import type { Bank } from '../../protocol/bank.js';
import type { Effects, OutgoingMessage, Output, TimerRequest } from '../../protocol/wire/effects.js';
import type { BankStore } from './store.js';

/**
 * The effects of steps whose log entries are already durable. The node sends only from an instance of this
 * class, and only {@link DurableEffects.persist} creates one, so no message can leave before its signature is
 * in the log.
 */
export class DurableEffects {
  private constructor(
    readonly send: readonly OutgoingMessage[],
    readonly timers: readonly TimerRequest[],
    readonly output: readonly Output[],
  ) {}

  /**
   * Makes the steps durable. Seals are written first, because a log ahead of the history would leave the bank
   * unable to prove its chain.
   */
  static async persist(store: BankStore, bank: Bank, steps: readonly Effects[]): Promise<DurableEffects> {
    const output = steps.flatMap((step) => step.output);
    for (const event of output) {
      if (event.type === 'sealed') await store.appendSeal(event);
      if (event.type === 'skipped') await store.skip(event.chain.epoch);
    }
    const entries = steps.flatMap((step) => step.persist);
    if (bank.chain.epoch > store.chain.epoch) await store.advance(bank.chain, entries);
    else await store.append(entries);
    return new DurableEffects(
      steps.flatMap((step) => step.send),
      steps.flatMap((step) => step.timers),
      output,
    );
  }
}
