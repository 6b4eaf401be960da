import type { RowInput } from '../../data/schema/row.js';
import type { Schema } from '../../data/schema/schema.js';
import { RunningBank } from './running-bank.js';
import type { BankHandle, OpenBankOptions } from './types.js';

/**
 * Runs a bank inside this process. It is the whole of `concordat node`, and works with banks that run that command:
 * it starts epochs together with them, follows reconfigurations, and serves the operator page and the replicated
 * log if they are configured. `concordat node init` creates the keys, the manifest and the configuration.
 *
 * It resolves when the bank is in service, without waiting for other banks. If the bank uses a remote signer or
 * has to wait for its disk, it resolves earlier, and {@link BankHandle.status} says what is missing. The bank
 * installs no signal handlers, never prompts, and writes no output except to `logger`. It computes on the calling
 * thread, so for large tables call it in a worker thread.
 *
 * @throws {@link BankError} `CONFIG_INVALID` or `SCHEMA_MISMATCH`; `USAGE_INVALID` for a wrong option; `LOG_LOCKED` if
 * the bank already runs; the errors of the transport. Nothing is then left open.
 * @example
 * ```ts
 * import { openBank } from 'concordat/node';
 *
 * export async function serve(config: string, signal: AbortSignal) {
 *   const bank = await openBank({ config, records: () => [{ account: 1, balance: '12.50' }] });
 *   signal.addEventListener('abort', () => bank.close());
 *   for await (const { epoch, rows } of bank.results()) console.log(epoch, rows);
 * }
 *
 * const refused = await serve('missing/node.json', AbortSignal.timeout(60_000)).catch((error) => error);
 * console.log(refused.code); // INPUT_UNREADABLE
 * ```
 * @category Running a bank
 * @stable
 */
export async function openBank<S extends Schema = Schema, R extends RowInput<S> = RowInput<S>>(
  options: OpenBankOptions<S, R>,
): Promise<BankHandle<S>> {
  const bank = await RunningBank.start(options as OpenBankOptions);
  await bank.opened();
  // The bank checks every result against the schema, which the compiler cannot see.
  return bank as unknown as BankHandle<S>;
}
