import { maxFaults } from '../../protocol/config/quorum.js';
import { type Consortium, createConsortium } from '../../protocol/local/consortium.js';
import { Random, xoshiro128 } from '../../protocol/local/random.js';
import type { Suite } from '../../protocol/signing/suite.js';
import type { StepEffects } from '../../protocol/wire/effects.js';
import { Client, type ClientOptions, type ClientOutput } from '../../replication/client/client.js';
import { encodeReply } from '../../replication/log/messages.js';
import type { Operation } from '../../replication/operations/operation.js';
import type { NodeEffects, SimNode } from '../network/world.js';
import type { ReplicationChecker } from '../replication/checker.js';
import { payment, tally } from '../replication/payments.js';

const ACCOUNTS = 100;

/** Returns small payments among a hundred accounts. They depend only on the batch number and size. */
export function paymentsOf(batch: number, size: number): Operation[] {
  const next = xoshiro128(
    Uint32Array.of(0x9e3779b9, batch + 1, 0x85ebca6b, Math.imul(batch + 1, 0xc2b2ae35)),
  );
  const account = (): string => `account-${next() % ACCOUNTS}`;
  return Array.from({ length: size }, () => payment({ from: account(), to: account(), amount: 1 }));
}

/** Creates a consortium of this size with publicly derivable keys, tolerating as many faults as possible. */
export function dryRunConsortium(banks: number, suite: Suite): Consortium {
  const ids = Array.from({ length: banks }, (_, i) => `bank-${i + 1}`);
  return createConsortium({
    name: 'Comparison',
    ids,
    faults: maxFaults(banks),
    suite,
    random: new Random(1),
  });
}

/** The total number of operations to submit, and how they are batched. */
export interface Workload {
  readonly operations: number;
  /** The number of operations in a batch. */
  readonly batch: number;
}

/** The number of banks that submit. They take batches in turn. */
export const CLIENTS = 2;

/**
 * Returns a workload in which every client gets a batch. If necessary, it shrinks the batches and raises the
 * number of operations to one per client.
 */
export function spreadOverClients(workload: Workload): Workload {
  if (workload.operations > (CLIENTS - 1) * workload.batch) return workload;
  const operations = Math.max(CLIENTS, workload.operations);
  return { operations, batch: Math.floor(operations / CLIENTS) };
}

/** The number of batches that each client keeps in flight. */
const MAX_IN_FLIGHT = 16;

/** A closed-loop client that submits its share of a workload as fast as results arrive. */
export class LoadNode implements SimNode {
  readonly #client: Client;
  #next: number;
  #window = 0;
  /** The number of operations with a result. */
  answered = 0;

  constructor(
    private readonly options: Pick<ClientOptions, 'bank' | 'replicas' | 'maxByzantine' | 'authenticator'>,
    leader: number,
    private readonly workload: Workload,
    private readonly checker: ReplicationChecker,
  ) {
    this.#client = new Client({ ...options, home: null, log: [], delay: 0 });
    this.#next = options.bank;
    // Tell the client who leads, as its first reply would.
    this.message(
      leader,
      encodeReply({ bank: options.bank, number: 0, leader, answer: { type: 'forwarded' } }),
    );
  }

  start(): NodeEffects {
    return this.#after(this.#client.step({ type: 'start' }));
  }

  message(from: number, bytes: Uint8Array): NodeEffects {
    return this.#after(this.#client.step({ type: 'reply', from, bytes }));
  }

  timer(id: string): NodeEffects {
    return this.#after(this.#client.step({ type: 'timer', id }));
  }

  /** Starts submitting, and keeps `window` batches in flight. */
  open(window = MAX_IN_FLIGHT): NodeEffects {
    this.#window = window;
    return this.#after({ persist: [], send: [], timers: [], output: [] });
  }

  #size(ticket: number): number {
    const { operations, batch } = this.workload;
    return Math.min(batch, operations - ticket * batch);
  }

  #after(step: StepEffects<ClientOutput>): NodeEffects {
    for (const event of step.output) {
      if (event.type !== 'executed') continue;
      this.answered += this.#size(event.ticket);
      this.checker.acknowledged(this.options.bank, `batch-${event.ticket}`, event.outcomes);
    }
    const steps = [step];
    for (; this.#client.waiting < this.#window && this.#size(this.#next) > 0; this.#next += CLIENTS) {
      const ticket = this.#next;
      // The tally operation increments a counter, which shows the invariant checker how often the batch was
      // executed.
      const operations = [tally(`batch-${ticket}`), ...paymentsOf(ticket, this.#size(ticket) - 1)];
      steps.push(this.#client.step({ type: 'submit', ticket, operations, atomic: false }));
    }
    return { send: steps.flatMap(({ send }) => send), timers: steps.flatMap(({ timers }) => timers) };
  }
}
