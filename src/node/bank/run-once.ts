import type { RowInput } from '../../data/schema/row.js';
import type { Schema } from '../../data/schema/schema.js';
import { RunningBank } from './running-bank.js';
import type { EpochResult, OpenBankOptions } from './types.js';

/**
 * Opens a bank, runs one epoch with the other banks, closes the bank, and returns that epoch's result. It is
 * `concordat node --once` as a library call, for a program that runs every night.
 *
 * A bank that has missed epochs first catches up. If it finds an interrupted epoch with an earlier process's records, it
 * finishes that and runs another, unless it was restarted within the run's time limit. `epochs.gatherMs` defaults to at least 15
 * minutes, so the banks may start that far apart. The result may still leave this bank out: check `isClean`, or `notCompared`.
 *
 * @throws `EPOCH_HALTED` if the epoch stays halted for `stopMs`, as when too few banks run; the reason of `signal`, which
 * closes the bank; the errors of {@link openBank} and of {@link BankHandle.result}
 * @example
 * ```ts
 * import { runOnce } from 'concordat/node';
 *
 * // `concordat node init` has made this bank's folder.
 * // The three other banks hold 12.50, and have requested an epoch.
 * const { breaks, isClean } = await runOnce({
 *   config: 'bank/node.json',
 *   records: () => [{ account: 1, balance: '99.00' }],
 * });
 * console.log(isClean, breaks?.length); // false 1
 * ```
 * @category Running a bank
 * @stable
 */
export async function runOnce<S extends Schema = Schema, R extends RowInput<S> = RowInput<S>>(
  options: OpenBankOptions<S, R>,
  { signal }: { readonly signal?: AbortSignal | undefined } = {},
): Promise<EpochResult<S>> {
  signal?.throwIfAborted();
  const bank = await RunningBank.start(options as OpenBankOptions, { once: true });
  return (await bank.onlyResult(signal)) as EpochResult<S>;
}
