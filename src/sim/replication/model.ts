import type { SignedBatch } from '../../replication/operations/operation.js';
import type { OperationOutcome } from '../../replication/operations/outcome.js';
import { OPENING_BALANCE, readPayment, readTally } from './payments.js';

/**
 * What the ledger must be after an order of batches, by code of its own: it shares nothing with the executor, and remembers every
 * batch for ever.
 */
export class PaymentModel {
  #accounts = new Map<string, number>();
  #tallies = new Map<string, number>();
  /** What became of each batch, as text. */
  readonly #done = new Map<string, string>();
  /** By tally: what became of it and of the payments after it in its batch. */
  readonly #answers = new Map<string, string[]>();
  /** Accounts that any payment has named, done or not. */
  readonly #named = new Set<string>();

  /** Takes the batches of the next entry. Returns what became of each, as {@link outcomesText} writes it. */
  apply(batches: readonly SignedBatch[]): readonly string[] {
    return batches.map(({ batch }) => {
      const id = `${batch.bank}/${batch.number}`;
      const known = this.#done.get(id);
      if (known !== undefined) return known;
      const before = [new Map(this.#accounts), new Map(this.#tallies)] as const;
      const results = batch.operations.map((operation): string => {
        if (operation.kind === 'tally') {
          const name = readTally(operation);
          this.#tallies.set(name, this.tally(name) + 1);
          return 'done';
        }
        const { from, to, amount } = readPayment(operation);
        this.#named.add(from).add(to);
        // Money that somebody pays himself has to be there only once it has come.
        if (this.account(from) + (from === to ? amount : 0) < amount) return 'failed';
        this.#accounts.set(from, this.account(from) - amount);
        this.#accounts.set(to, this.account(to) + amount);
        return 'done';
      });
      const failed = results.indexOf('failed');
      if (batch.atomic && failed >= 0) {
        [this.#accounts, this.#tallies] = before;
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

  /** What is on an account. */
  account(name: string): number {
    return this.#accounts.get(name) ?? OPENING_BALANCE;
  }

  /** How often a tally was done. */
  tally(name: string): number {
    return this.#tallies.get(name) ?? 0;
  }

  /** What became of a batch, undefined when it was not ordered. */
  fate(id: string): string | undefined {
    return this.#done.get(id);
  }

  /** What became of the submission that begins with this tally, undefined when it was not ordered. */
  answer(tally: string): string | undefined {
    return this.#answers.get(tally)?.join();
  }

  /** Every key that an operation has named, with its value; null where all of them failed or were rolled back. */
  *state(): Generator<readonly [string, number | null]> {
    for (const name of this.#named) yield [`account/${name}`, this.#accounts.get(name) ?? null];
    for (const name of this.#answers.keys()) yield [`tally/${name}`, this.#tallies.get(name) ?? null];
  }
}

/** Outcomes as the model tells them. */
export const outcomesText = (outcomes: readonly OperationOutcome[]): string =>
  outcomes.map(({ type }) => type).join();
