import type { Bank } from '../../protocol/bank.js';
import type { Effects, OutgoingMessage, Output, TimerRequest } from '../../protocol/wire/effects.js';
import type { BankStore } from './store.js';

/**
 * What steps ask for, after what they ask to be kept has become durable. Nothing else has messages to send, and nobody but
 * {@link DurableEffects.persist} makes one: a message cannot leave before its signature is in the log.
 */
export class DurableEffects {
  private constructor(
    readonly send: readonly OutgoingMessage[],
    readonly timers: readonly TimerRequest[],
    readonly output: readonly Output[],
  ) {}

  /** Sealed epochs first: a chain in the log that the history does not lead to could be shown to nobody. */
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
