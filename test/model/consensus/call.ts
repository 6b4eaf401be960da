import type { Slot } from '../../../src/consortium/signing/slot.js';
import { nameOfSlot, VALUES } from './bounds.js';

/**
 * The part of a timeout certificate that a prepare vote depends on: the view that it ends, and the value that
 * it names.
 */
export interface Justification {
  readonly view: number;
  readonly value: number | null;
}

/** One call to a bank's {@link Safety} rules, made by {@link BankMachine.apply}. */
export type Call =
  | {
      readonly act: 'prepare';
      readonly slot: Slot;
      readonly value: number;
      /** The timeout certificate that the bank is shown. It is null in view 0, or if none is shown. */
      readonly justification: Justification | null;
      /**
       * Says whether the bank attests the contents itself (with an electorate), or is shown that all inputs
       * attested them.
       */
      readonly attested: 'itself' | 'by all inputs' | 'no';
    }
  | { readonly act: 'commit'; readonly slot: Slot; readonly value: number }
  | { readonly act: 'hold'; readonly slot: Slot; readonly value: number }
  | { readonly act: 'timeout'; readonly view: number };

/** Returns a key that is equal for equal calls. */
export function keyOfCall(call: Call): string {
  if (call.act === 'timeout') return `timeout ${call.view}`;
  const what = `${call.act} ${VALUES[call.value]} in ${nameOfSlot(call.slot)}`;
  if (call.act !== 'prepare') return what;
  const { justification, attested } = call;
  const named = justification && (justification.value === null ? 'none' : VALUES[justification.value]);
  return `${what}${justification ? `, view ${justification.view} ended with ${named}` : ''}, attested ${attested}`;
}
