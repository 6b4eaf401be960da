import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { decode, u53 } from '../../crypto/encoding/encoding.js';
import { decodeEntry } from '../../replication/operations/entry.js';
import { batchId } from '../../replication/operations/operation.js';
import type { OperationOutcome } from '../../replication/operations/outcome.js';
import type { StateReader } from '../../replication/operations/state-machine.js';
import type { BatchResult } from '../../replication/operations/task.js';
import { outcomesText, PaymentModel } from './model.js';

/**
 * Watches every honest replica and client of a run, and finds what may never be: two orders, an operation done twice, an answer that is
 * not true, something left of what failed, two states at one checkpoint.
 */
export class ReplicationChecker {
  readonly violations: string[] = [];
  readonly #model = new PaymentModel();
  /** The payloads, in order, as the first replica had them committed. */
  readonly #order: Uint8Array[] = [];
  /** What became of the batches of each entry, by the model. */
  readonly #expected: (readonly string[])[] = [];
  /** The entry in which each batch was executed. */
  readonly #executedIn = new Map<string, number>();
  readonly #roots = new Map<number, string>();

  /** Index of the last entry that any replica has committed. */
  get last(): number {
    return this.#order.length;
  }

  /** A replica has committed an entry. */
  committed(replica: number, index: number, payload: Uint8Array): void {
    const known = this.#order[index - 1];
    if (known) {
      if (!equalBytes(known, payload))
        this.#violated('order', `${replica} has another entry ${index} than others`);
      return;
    }
    if (index !== this.last + 1) {
      this.#violated('order', `${replica} commits entry ${index} after ${this.last}`);
      return;
    }
    this.#order.push(payload);
    const batches = decodeEntry(payload);
    this.#expected.push(this.#model.apply(batches));
    for (const { batch } of batches)
      if (!this.#executedIn.has(batchId(batch))) this.#executedIn.set(batchId(batch), index);
  }

  /** A replica has executed an entry; `root` is that of the checkpoint after it, if there is one. */
  executed(replica: number, index: number, results: readonly BatchResult[], root: Uint8Array | null): void {
    for (const [i, result] of results.entries()) {
      const first = this.#executedIn.get(batchId(result)) === index;
      if ((result.status === 'executed') !== first)
        this.#violated(
          'once',
          `${replica} calls batch ${batchId(result)} ${result.status} in entry ${index}`,
        );
      else if (result.outcomes && outcomesText(result.outcomes) !== this.#expected[index - 1]![i])
        this.#violated(
          'outcome',
          `${replica} has ${outcomesText(result.outcomes)} for batch ${batchId(result)}`,
        );
    }
    if (root) this.checkpoint(replica, index, root);
  }

  /** A replica takes this for the root of the state after an entry. */
  checkpoint(replica: number, index: number, root: Uint8Array): void {
    const name = toHex(root);
    const known = this.#roots.get(index) ?? name;
    this.#roots.set(index, known);
    if (known !== name)
      this.#violated('checkpoint', `${replica} has another state after entry ${index} than others`);
  }

  /** A client was told that operations were done, of which the first counts `tally`. */
  acknowledged(client: number, tally: string, outcomes: readonly OperationOutcome[]): void {
    const done = outcomes[0]?.type === 'done';
    const count = this.#model.tally(tally);
    if (count !== (done ? 1 : 0))
      this.#violated(
        count > 1 ? 'once' : 'acknowledged',
        `${client} was told of ${tally}, which was done ${count} times`,
      );
    else if (outcomesText(outcomes) !== this.#model.answer(tally))
      this.#violated(
        'acknowledged',
        `${client} was told ${outcomesText(outcomes)} of ${tally}, which is not so`,
      );
  }

  /** The state of a replica that has executed all entries. */
  state(replica: number, state: StateReader): void {
    for (const [key, value] of this.#model.state()) {
      const stored = state.get(key);
      if ((stored && decode(u53, stored)) !== value)
        this.#violated('state', `${replica} has ${stored && decode(u53, stored)} for ${key}, not ${value}`);
    }
  }

  #violated(guarantee: string, what: string): void {
    this.violations.push(`${guarantee}: ${what}`);
  }
}
