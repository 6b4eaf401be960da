import { decode, u53 } from '../../../src/crypto/encoding/encoding.js';
import type { OperationOutcome } from '../../../src/extensions/replication/core/operations/outcome.js';
import type { StateReader } from '../../../src/extensions/replication/core/operations/state-machine.js';
import { OPENING_BALANCE, type Payment } from '../../../src/extensions/replication/sim/log/payments.js';
import { type Call, isLinearizable, type SequentialModel } from './linearizability.js';

export const ACCOUNTS = ['a', 'b', 'c', 'd'];

/** What a caller wants done once: a tally with a unique name, followed by payments. */
export interface Request {
  readonly name: string;
  readonly payments: readonly Payment[];
  readonly atomic: boolean;
}

/** The end of one call that submits a request, in the terms of Jepsen. */
export type Completion =
  | { readonly type: 'ok'; readonly outcomes: readonly OperationOutcome[] }
  /** The call had no effect, and never will. */
  | { readonly type: 'fail' }
  /** The call may have had an effect, or may have one at any later time. */
  | { readonly type: 'unknown' };

interface Attempt {
  readonly invokedAt: number;
  failed: boolean;
}

/** Describes the outcomes of a request's payments: the payer's new balance, or the type of the outcome. */
const outputOf = (outcomes: readonly OperationOutcome[]): string =>
  outcomes
    .slice(1)
    .map((outcome) => (outcome.type === 'done' ? decode(u53, outcome.value) : outcome.type))
    .join();

/** The accounts as one sequential object. The state is the list of balances, and the input `read` returns it. */
const LEDGER: SequentialModel<Request | 'read'> = {
  initial: ACCOUNTS.map(() => OPENING_BALANCE).join(),
  step(state, input) {
    if (input === 'read') return { state, output: state };
    const balances = state.split(',').map(Number);
    const outputs = input.payments.map(({ from, to, amount }) => {
      const payer = ACCOUNTS.indexOf(from);
      if (from !== to && balances[payer]! < amount) return 'failed';
      balances[payer]! -= amount;
      balances[ACCOUNTS.indexOf(to)]! += amount;
      return balances[payer]!;
    });
    const failed = outputs.indexOf('failed');
    if (!input.atomic || failed < 0) return { state: balances.join(), output: outputs.join() };
    return { state, output: outputs.map((_, i) => (i === failed ? 'failed' : 'rolled-back')).join() };
  },
  isReadOnly: (input, output) => input === 'read' || !/\d/.test(output),
};

/**
 * Records what the callers of all banks did and saw, and checks that it is linearizable.
 *
 * A request may be submitted many times, and must take effect at most once. All its calls therefore count as
 * one, which starts with the first that did not fail and ends when somebody first sees the outcomes.
 */
export class History {
  readonly #requests = new Map<Request, { attempts: Attempt[]; seen: { at: number; output: string }[] }>();
  #now = 0;

  /** Records that a request is submitted. Returns the function that records the end of this call. */
  invoke(request: Request): (completion: Completion) => void {
    const attempt = { invokedAt: this.#now++, failed: false };
    if (!this.#requests.has(request)) this.#requests.set(request, { attempts: [], seen: [] });
    this.#requests.get(request)!.attempts.push(attempt);
    return (completion) => {
      attempt.failed = completion.type === 'fail';
      if (completion.type === 'ok') this.observe(request, completion.outcomes);
    };
  }

  /** Records that a caller was told a request's outcomes, by `submit` or by `outcomeOf`. */
  observe(request: Request, outcomes: readonly OperationOutcome[]): void {
    this.#requests.get(request)!.seen.push({ at: this.#now++, output: outputOf(outcomes) });
  }

  /**
   * Returns the violations of linearizability.
   * @param final the state after everything has been executed. Its tallies tell which requests took effect.
   * @param guess the names of the requests in the order to try first. It cannot change the verdict, but without
   * it a few dozen concurrent calls with unknown outcomes are too many to search.
   */
  check(final: Pick<StateReader, 'get'>, guess: readonly string[] = []): string[] {
    const read = (key: string): number | null => {
      const value = final.get(key);
      return value && decode(u53, value);
    };
    const calls: Call<Request | 'read', string>[] = [];
    const problems: string[] = [];
    const requests = [...this.#requests].sort(([a], [b]) => guess.indexOf(a.name) - guess.indexOf(b.name));
    for (const [request, { attempts, seen }] of requests) {
      const count = read(`tally/${request.name}`) ?? 0;
      const [first] = seen;
      const start = attempts.find(({ failed }) => !failed);
      const wasUndone = request.atomic && first?.output.includes('failed');
      if (count > 1 || (first && count !== (wasUndone ? 0 : 1)))
        problems.push(`${request.name} took effect ${count} times`);
      else if (seen.some(({ output }) => output !== first!.output))
        problems.push(`${request.name} has had different outcomes`);
      else if (first || count === 1) {
        const returnedAt = first?.at ?? this.#now;
        if (!start || start.invokedAt > returnedAt)
          problems.push(`${request.name} took effect although it failed`);
        else calls.push({ input: request, output: first?.output, invokedAt: start.invokedAt, returnedAt });
      }
    }
    const balances = ACCOUNTS.map((account) => read(`account/${account}`) ?? OPENING_BALANCE).join();
    calls.push({ input: 'read', output: balances, invokedAt: this.#now + 1, returnedAt: this.#now + 2 });
    if (problems.length === 0 && !isLinearizable(LEDGER, calls))
      problems.push(`no order of ${calls.length} calls explains what the callers saw`);
    return problems.map((problem) => `linearizability: ${problem}`);
  }
}
