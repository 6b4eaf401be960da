/**
 * Simulated replicas for `compare`, the playground and campaigns: honest and Byzantine hosts, a payment state
 * machine to replicate, and the invariant checkers that observe a run.
 */

import { equalBytes, toHex } from '../../../../crypto/encoding/bytes.js';
import { decode, u53 } from '../../../../crypto/encoding/encoding.js';
import { getOrInsert } from '../../../../data/maps.js';
import { errorMessage } from '../../../../errors/error.js';
import { decodeEntry } from '../../core/operations/entry.js';
import {
  BATCH_WINDOW,
  type BatchIdentity,
  batchId,
  type SignedBatch,
} from '../../core/operations/operation.js';
import type { OperationOutcome } from '../../core/operations/outcome.js';
import type { StateReader } from '../../core/operations/state-machine.js';
import type { BatchResult } from '../../core/operations/task.js';
import { OPENING_BALANCE, readPayment, readTally } from './payments.js';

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

  /** Returns the index of the entry in which a batch number was executed, if it was. */
  entryOf(batch: BatchIdentity): number | undefined {
    return this.#executedIn.get(batchId(batch));
  }

  /** The names of the ordered tallies, in order. */
  get tallies(): readonly string[] {
    return this.#model.tallies;
  }

  /** Checks an entry that a replica has committed. */
  committed(replica: number, index: number, payload: Uint8Array): void {
    const known = this.#order[index - 1];
    if (known) {
      if (!equalBytes(known, payload)) {
        this.violations.push(`order: ${replica} disagrees with the others on entry ${index}`);
      }
      return;
    }
    if (index !== this.last + 1) {
      this.violations.push(`order: ${replica} commits entry ${index} after ${this.last}`);
      return;
    }
    this.#order.push(payload);
    const batches = decodeEntry(payload);
    this.#expected.push(this.#model.apply(batches));
    for (const { batch } of batches) {
      if (this.#model.hasExecuted(batchId(batch)) && !this.#executedIn.has(batchId(batch))) {
        this.#executedIn.set(batchId(batch), index);
      }
    }
  }

  /**
   * Checks the results of an entry that a replica has executed. `root` is that of the checkpoint after it, if
   * any.
   */
  executed(replica: number, index: number, results: readonly BatchResult[], root: Uint8Array | null): void {
    for (const [i, result] of results.entries()) {
      const first = this.#executedIn.get(batchId(result)) === index;
      if ((result.status === 'executed') !== first) {
        this.violations.push(
          `once: ${replica} calls batch ${batchId(result)} ${result.status} in entry ${index}`,
        );
      } else if (result.outcomes && outcomesText(result.outcomes) !== this.#expected[index - 1]![i]) {
        this.violations.push(
          `outcome: ${replica} has ${outcomesText(result.outcomes)} for batch ${batchId(result)}`,
        );
      }
    }
    if (root) this.checkpoint(replica, index, root);
  }

  /** Checks a replica's root for the state after an entry. */
  checkpoint(replica: number, index: number, root: Uint8Array): void {
    const name = toHex(root);
    const known = getOrInsert(this.#roots, index, () => name);
    if (known !== name) {
      this.violations.push(
        `checkpoint: ${replica} disagrees with the others on the state after entry ${index}`,
      );
    }
  }

  /**
   * Checks the outcomes that a client accepted for one submission.
   * @param tally the name of the counter that the submission's first operation increments
   */
  acknowledged(client: number, tally: string, outcomes: readonly OperationOutcome[]): void {
    const done = outcomes[0]?.type === 'done';
    const count = this.#model.tally(tally);
    if (count !== (done ? 1 : 0)) {
      this.violations.push(
        `${count > 1 ? 'once' : 'acknowledged'}: ${client} got a result for ${tally}, which was executed ${count} times`,
      );
    } else if (outcomesText(outcomes) !== this.#model.answer(tally)) {
      this.violations.push(
        `acknowledged: ${client} got the wrong outcomes ${outcomesText(outcomes)} for ${tally}`,
      );
    }
  }

  /** Records that an honest replica has stopped, which no tolerated fault may cause. */
  stopped(replica: number, failure: unknown): void {
    this.violations.push(`error: ${replica} stops: ${errorMessage(failure)}`);
  }

  /** Checks the state of a replica that has executed all entries. */
  state(replica: number, state: Pick<StateReader, 'get'>): void {
    for (const [key, value] of this.#model.state()) {
      const stored = state.get(key);
      if ((stored && decode(u53, stored)) !== value) {
        this.violations.push(
          `state: ${replica} has ${stored && decode(u53, stored)} for ${key}, not ${value}`,
        );
      }
    }
  }
}

/**
 * A reference model of the payment state machine. It shares no code with the executor and remembers every
 * batch forever.
 */
class PaymentModel {
  #accounts = new Map<string, number>();
  #tallies = new Map<string, number>();
  /** The outcomes of each batch as text, by batch id. */
  readonly #done = new Map<string, string>();
  /** Each bank's highest executed batch number. */
  readonly #last = new Map<number, number>();
  /** The outcomes of each submission, by the name of the tally that starts it. */
  readonly #answers = new Map<string, string[]>();
  /** The idempotency keys that were used, each after its bank. */
  readonly #keys = new Set<string>();
  /** The accounts that any payment has named, whether or not it succeeded. */
  readonly #named = new Set<string>();

  /**
   * Applies the batches of the next entry. Returns each one's outcomes in the form of {@link outcomesText}.
   */
  apply(batches: readonly SignedBatch[]): readonly string[] {
    return batches.map(({ batch }) => {
      const id = `${batch.bank}/${batch.number}`;
      const known = this.#done.get(id);
      if (known !== undefined) return known;
      const last = this.#last.get(batch.bank) ?? 0;
      if (batch.number <= last - BATCH_WINDOW) return 'expired';
      this.#last.set(batch.bank, Math.max(last, batch.number));
      const accounts = new Map(this.#accounts);
      const tallies = new Map(this.#tallies);
      const used = batch.keys.filter(({ key }) => this.#keys.has(`${batch.bank}/${key}`));
      for (const { key } of batch.keys) this.#keys.add(`${batch.bank}/${key}`);
      const results = batch.operations.map((operation, i): string => {
        if (used.some(({ from, to }) => from <= i && i < to)) return 'denied';
        if (operation.kind === 'tally') {
          const name = readTally(operation);
          this.#tallies.set(name, this.tally(name) + 1);
          return 'done';
        }
        const { from, to, amount } = readPayment(operation);
        this.#named.add(from).add(to);
        // A payment to the same account always succeeds, because the credit comes first.
        if (this.account(from) + (from === to ? amount : 0) < amount) return 'failed';
        this.#accounts.set(from, this.account(from) - amount);
        this.#accounts.set(to, this.account(to) + amount);
        return 'done';
      });
      const failed = results.indexOf('failed');
      if (batch.atomic && failed >= 0) {
        this.#accounts = accounts;
        this.#tallies = tallies;
        for (const i of results.keys()) results[i] = i === failed ? 'failed' : 'rolled-back';
      }
      let answer: string[] = [];
      for (const [i, operation] of batch.operations.entries()) {
        if (results[i] === 'denied') continue;
        if (operation.kind === 'tally') {
          answer = [];
          this.#answers.set(readTally(operation), answer);
        }
        answer.push(results[i]!);
      }
      this.#done.set(id, results.join());
      return results.join();
    });
  }

  /** Returns whether the batch with this id was executed. */
  hasExecuted(id: string): boolean {
    return this.#done.has(id);
  }

  /** The names of the ordered tallies, in order. */
  get tallies(): readonly string[] {
    return [...this.#answers.keys()];
  }

  /** Returns an account's balance. */
  account(name: string): number {
    return this.#accounts.get(name) ?? OPENING_BALANCE;
  }

  /** Returns how often a tally was executed. */
  tally(name: string): number {
    return this.#tallies.get(name) ?? 0;
  }

  /**
   * Returns the outcomes of the submission that starts with this tally, or undefined if it was not ordered.
   */
  answer(tally: string): string | undefined {
    return this.#answers.get(tally)?.join();
  }

  /**
   * Yields every key that an operation has named with its value, which is null if no operation on it
   * succeeded.
   */
  *state(): Generator<readonly [string, number | null]> {
    for (const name of this.#named) yield [`account/${name}`, this.#accounts.get(name) ?? null];
    for (const name of this.#answers.keys()) yield [`tally/${name}`, this.#tallies.get(name) ?? null];
  }
}

/** Formats outcomes as the model does. */
const outcomesText = (outcomes: readonly OperationOutcome[]): string =>
  outcomes.map(({ type }) => type).join();
