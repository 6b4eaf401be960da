import { onTestFinished, vi } from 'vitest';
import { Bank } from '../../src/protocol/bank/bank.js';

/**
 * Changes the root of every result that a bank computes until the test ends, as a different version of the code would.
 * @param mask gives the bits to flip for each computation, counted from 0
 */
export function alterResults(mask: (computation: number) => number): void {
  const { step } = Bank.prototype;
  let computations = 0;
  const spy = vi.spyOn(Bank.prototype, 'step').mockImplementation(function (this: Bank, input) {
    if (input.type !== 'reconciled') return step.call(this, input);
    const { root } = input.outcome;
    return step.call(this, {
      ...input,
      outcome: { ...input.outcome, root: root.with(0, root[0]! ^ mask(computations++)) },
    });
  });
  onTestFinished(() => spy.mockRestore());
}
