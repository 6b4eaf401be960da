import type { SubmissionError } from '../../../src/extensions/replication/core/client/submission.js';
import type { ReplicationChecker } from '../../../src/extensions/replication/sim/log/checker.js';
import { payment, tally } from '../../../src/extensions/replication/sim/log/payments.js';
import type { SubmissionResult } from '../../../src/extensions/replication/sim/log/replica-node.js';
import type { Random } from '../../../src/virtual/random.js';
import type { World } from '../../../src/virtual/world.js';
import type { CrashingReplica } from './crashing-replica.js';
import { ACCOUNTS, type History, type Request } from './history.js';
import type { ReplicationScenario } from './scenario.js';

interface CallerOptions {
  readonly bank: number;
  readonly node: CrashingReplica;
  readonly world: World;
  readonly scenario: ReplicationScenario;
  readonly checker: ReplicationChecker;
  readonly history: History;
  readonly random: Random;
}

/** A request with the idempotency key under which it is submitted, if any. */
interface KeyedRequest extends Request {
  readonly key: string | undefined;
}

const POLL_MS = 500;

/**
 * A bank's application, which outlives the crashes of its replica. It submits requests throughout the run, some
 * in bursts, and reacts to each error as the guide says. It repeats a request with a key freely, and one without
 * only after an error that rules out any effect.
 */
export class Caller {
  /** The number of scheduled actions and unanswered calls. */
  #outstanding = 0;

  constructor(private readonly options: CallerOptions) {
    const { bank, scenario, random } = options;
    const burstiness = random.pick([0, 0.3, 0.9]);
    let atMs = 1;
    for (let i = 0; i < scenario.submissions; i++) {
      if (i === 0 || !random.chance(burstiness)) atMs = 1 + random.int(scenario.healsAtMs + 2000);
      const payments = Array.from({ length: random.int(4) }, () => ({
        from: random.pick(ACCOUNTS),
        to: random.pick(ACCOUNTS),
        amount: 1 + random.int(random.pick([20, 200])),
      }));
      // All banks use the same keys, which must not collide.
      const key = random.chance(0.6) ? `key-${i}` : undefined;
      const request = { name: `${bank}/${i}`, payments, atomic: random.chance(0.5), key };
      this.#later(atMs, () => this.#submit(request));
      if (key && random.chance(0.3)) this.#later(atMs + random.int(5000), () => this.#submit(request));
    }
  }

  /** Whether every request has reached its end. */
  get isDone(): boolean {
    return this.#outstanding === 0;
  }

  /** Runs an action after a wait, or as soon after that as the replica runs. */
  #later(afterMs: number, action: () => void): void {
    const { world, bank, node } = this.options;
    this.#outstanding++;
    world.after(afterMs, () => {
      this.#outstanding--;
      if (world.isDown(bank) || node.replica.isStopped) this.#later(POLL_MS, action);
      else action();
    });
  }

  #submit(request: KeyedRequest): void {
    const { world, bank, node, history, checker } = this.options;
    const { name, payments, atomic, key } = request;
    const complete = history.invoke(request);
    const onResult = (result: SubmissionResult): void => {
      this.#outstanding--;
      if (result.type === 'answered') {
        complete({ type: 'ok', outcomes: result.outcomes });
        checker.acknowledged(bank, name, result.outcomes);
        return;
      }
      const error = result.type === 'rejected' ? (result.error.detail as SubmissionError) : null;
      if (error?.code === 'REPLICA_STOPPED') {
        complete({ type: 'fail' });
        this.#later(1, () => this.#submit(request));
      } else if (error === null || error.code === 'SUBMISSION_UNKNOWN') {
        complete({ type: 'unknown' });
        const reference = error?.key ?? key;
        if (reference) this.#later(1, () => this.#investigate(request, reference));
      } else checker.violations.push(`termination: bank ${bank} got ${error.code} for ${name}`);
    };
    this.#outstanding++;
    const operations = [tally(name), ...payments.map(payment)];
    world.inject(bank, node.submit({ operations, atomic, idempotencyKey: key }, onResult));
  }

  /** Finds out what became of a request whose call ended without an answer. */
  #investigate(request: KeyedRequest, reference: string): void {
    const { bank, node, history, checker, random } = this.options;
    const known = node.replica.outcomeOf(reference);
    if (known.status === 'executed') {
      history.observe(request, known.outcomes);
      checker.acknowledged(bank, request.name, known.outcomes);
    }
    if (request.key && (known.status === 'unknown' || random.chance(0.5))) this.#submit(request);
    else if (known.status === 'pending') this.#later(POLL_MS, () => this.#investigate(request, reference));
  }
}
