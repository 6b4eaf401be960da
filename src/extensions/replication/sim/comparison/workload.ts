import { maxFaults } from '../../../../consortium/manifest/quorum.js';
import type { Suite } from '../../../../consortium/signing/suite.js';
import { type Consortium, createConsortium } from '../../../../virtual/consortium.js';
import { Random, xoshiro128 } from '../../../../virtual/random.js';
import type { World } from '../../../../virtual/world.js';
import type { Operation } from '../../core/operations/operation.js';
import type { ReplicationChecker } from '../log/checker.js';
import { payment, tally } from '../log/payments.js';
import type { ReplicaNode } from '../log/replica-node.js';

const ACCOUNTS = 100;

/** Returns small payments among a hundred accounts. They depend only on the batch number and size. */
function paymentsOf(batch: number, size: number): Operation[] {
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

/**
 * A closed-loop caller that submits its share of a workload to its bank's replica, as fast as results arrive.
 */
export class Load {
  /** The number of operations with a result. */
  answered = 0;
  #inFlight = 0;

  /** @param next the number of the first batch of this caller's share */
  constructor(
    private readonly bank: number,
    private readonly node: ReplicaNode,
    private next: number,
    private readonly workload: Workload,
    private readonly checker: ReplicationChecker,
  ) {}

  /** Submits batches until `window` of them are in flight. */
  fill(world: World, window = MAX_IN_FLIGHT): void {
    const { operations: total, batch } = this.workload;
    for (; this.#inFlight < window && this.next * batch < total; this.next += CLIENTS) {
      const name = `batch-${this.next}`;
      const size = Math.min(batch, total - this.next * batch);
      // The tally operation increments a counter, which shows the invariant checker how often the batch was
      // executed.
      const operations = [tally(name), ...paymentsOf(this.next, size - 1)];
      this.#inFlight++;
      const effects = this.node.submit({ operations }, (result) => {
        if (result.type !== 'answered') return;
        this.#inFlight--;
        this.answered += size;
        this.checker.acknowledged(this.bank, name, result.outcomes);
      });
      world.inject(this.bank, effects);
    }
  }
}
