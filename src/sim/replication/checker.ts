/**
 * Simulated replicas for `compare`, the playground and campaigns: honest and Byzantine hosts, a payment state
 * machine to replicate, and the invariant checkers that observe a run.
 */

import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { decode, u53 } from '../../crypto/encoding/encoding.js';
import { decodeEntry } from '../../replication/operations/entry.js';
import { batchId } from '../../replication/operations/operation.js';
import type { OperationOutcome } from '../../replication/operations/outcome.js';
import type { StateReader } from '../../replication/operations/state-machine.js';
import type { BatchResult } from '../../replication/operations/task.js';
import { outcomesText, PaymentModel } from './model.js';

/**
 * Checks the invariants of the operations log at every honest replica and client: one order, exactly-once
 * execution, correct replies, complete rollbacks, and one state per checkpoint.
 */
export class ReplicationChecker {
  readonly violations: string[] = [];
  readonly #model = new PaymentModel();
  /** The payloads in order, as the first replica to commit each had it. */
  readonly #order: Uint8Array[] = [];
  /** The model's outcomes for the batches of each entry. */
  readonly #expected: (readonly string[])[] = [];
  /** The entry in which each batch was executed. */
  readonly #executedIn = new Map<string, number>();
  readonly #roots = new Map<number, string>();

  /** The index of the last entry that any replica has committed. */
  get last(): number {
    return this.#order.length;
  }

  /** Checks an entry that a replica has committed. */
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

  /**
   * Checks the results of an entry that a replica has executed. `root` is that of the checkpoint after it, if
   * any.
   */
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

  /** Checks a replica's root for the state after an entry. */
  checkpoint(replica: number, index: number, root: Uint8Array): void {
    const name = toHex(root);
    const known = this.#roots.get(index) ?? name;
    this.#roots.set(index, known);
    if (known !== name)
      this.#violated('checkpoint', `${replica} has another state after entry ${index} than others`);
  }

  /** Checks the outcomes that a client accepted for the submission that starts with `tally`. */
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

  /** Checks the state of a replica that has executed all entries. */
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
