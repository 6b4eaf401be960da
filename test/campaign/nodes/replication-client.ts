/** A service at one bank, which submits to the log and votes on a decision, and repeats each call until it succeeds. */

import { isConcordatError } from '../../../src/errors/error.js';
import type { StateMachine } from '../../../src/extensions/replication/core/operations/state-machine.js';
import type { BankHandle } from '../../../src/node/bank/types.js';
import type { SimulatedNode } from '../../../src/testing/cluster.js';

/** Appends each payload to one value, which therefore shows the order and the number of executions. */
export const MACHINE: StateMachine = {
  kinds: { append: [1] },
  execute: ({ payload }, state) =>
    void state.set('list', Uint8Array.of(...(state.get('list') ?? []), ...payload)),
};

export class ReplicationClient {
  /** The bytes whose submission the bank has confirmed. */
  readonly confirmed: number[] = [];
  /** The bank's list and the outcome of its decision, when they were last read. */
  list: readonly number[] = [];
  outcome: string | undefined;
  /** The last error of a call, for the report of a halt. */
  lastError = '';
  #toSubmit: number[] = [];
  #isVoteDue = false;
  readonly #pending = new Set<string>();

  constructor(
    private readonly node: SimulatedNode,
    private readonly violate: (violation: string) => void,
  ) {}

  get isDone(): boolean {
    return this.#toSubmit.length === 0 && this.outcome === 'approved';
  }

  submit(byte: number): void {
    this.#toSubmit.push(byte);
  }

  vote(): void {
    this.#isVoteDue = true;
  }

  /** Makes the calls that are due and not under way. */
  poll(): void {
    for (const byte of this.#toSubmit)
      this.#call(`submit ${byte}`, async ({ log }) => {
        const operation = { kind: 'append', schema: 1, payload: Uint8Array.of(byte) };
        const [outcome] = await log.submit([operation], { idempotencyKey: `${byte}` });
        if (outcome!.type !== 'done') this.violate(`log: submission ${byte} is ${outcome!.type}`);
        this.#toSubmit = this.#toSubmit.filter((each) => each !== byte);
        this.confirmed.push(byte);
      });
    if (this.#isVoteDue)
      this.#call('vote', async ({ decisions }) => {
        // Every vote is the same, so a bank that has lost its log cannot contradict itself.
        await decisions.vote({ id: 'question', subject: 'subject', choice: 'approve', neverVoted: true });
        this.#isVoteDue = false;
      });
    this.#call('read', async ({ log, decisions }) => {
      this.list = [...((await log.get('list')) ?? [])];
      this.outcome = (await decisions.get('question'))?.outcome;
    });
  }

  #call(name: string, call: (bank: BankHandle) => Promise<void>): void {
    if (this.#pending.has(name)) return;
    this.#pending.add(name);
    call(this.node.handle!)
      .catch((error) => {
        this.lastError = `${name}: ${error}`;
        if (!isConcordatError(error))
          this.violate(`error: ${this.node.name} gives an untyped error to ${this.lastError}`);
      })
      .then(() => this.#pending.delete(name));
  }
}
