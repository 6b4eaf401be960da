import type { SignedBatch } from '../../replication/operations/operation.js';
import type { OperationOutcome } from '../../replication/operations/outcome.js';
import { OPENING_BALANCE, readPayment, readTally } from './payments.js';

/**
 * A reference model of the payment state machine. It shares no code with the executor and remembers every
 * batch forever.
 */
export class PaymentModel {
  #accounts = new Map<string, number>();
  #tallies = new Map<string, number>();
  /** The outcomes of each batch as text, by batch id. */
  readonly #done = new Map<string, string>();
  /** The outcomes of each submission, by the name of the tally that starts it. */
  readonly #answers = new Map<string, string[]>();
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
      const accounts = new Map(this.#accounts);
      const tallies = new Map(this.#tallies);
      const results = batch.operations.map((operation): string => {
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
export const outcomesText = (outcomes: readonly OperationOutcome[]): string =>
  outcomes.map(({ type }) => type).join();
