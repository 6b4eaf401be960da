import type { Submission } from '../../../src/replication/client/batcher.js';
import { Client, type ClientInput, type ClientOptions } from '../../../src/replication/client/client.js';
import { DurableLog } from '../../../src/sim/hosts/durable-log.js';
import type { NodeEffects, SimNode } from '../../../src/sim/network/world.js';
import type { ReplicationChecker } from '../../../src/sim/replication/checker.js';

/** A submission with the time at which to make it. */
export interface ScheduledSubmission {
  /** The milliseconds after the start. */
  readonly atMs: number;
  /** The name of the tally that the first operation increments. */
  readonly tally: string;
  readonly submission: Submission;
}

/** A simulated client host. It keeps the client's log and submits on a schedule. */
export class ClientNode implements SimNode {
  readonly #log = new DurableLog();
  readonly #open = new Map<number, string>();
  #client!: Client;
  /** The number of submissions with a known result. */
  settled = 0;

  constructor(
    private readonly options: Omit<ClientOptions, 'log'>,
    private readonly schedule: readonly ScheduledSubmission[],
    private readonly checker: ReplicationChecker,
  ) {}

  /** Whether every submission was executed or refused. */
  get isDone(): boolean {
    return this.settled === this.schedule.length;
  }

  start(): NodeEffects {
    this.#client = new Client({ ...this.options, log: this.#log.entries });
    const { send, timers } = this.#step({ type: 'start' });
    const scheduled = this.schedule.map(({ atMs }, i) => ({ id: `submit/${i}`, after: atMs }));
    return { send, timers: [...timers, ...scheduled] };
  }

  message(from: number, bytes: Uint8Array): NodeEffects {
    return this.#step({ type: 'reply', from, bytes });
  }

  timer(id: string): NodeEffects {
    if (!id.startsWith('submit/')) return this.#step({ type: 'timer', id });
    const { tally, submission } = this.schedule[Number(id.slice(7))]!;
    this.#open.set(submission.ticket, tally);
    return this.#step({ type: 'submit', ...submission });
  }

  #step(input: ClientInput): NodeEffects {
    const { persist, send, timers, output } = this.#client.step(input);
    this.#log.append(persist);
    for (const event of output) {
      const tally = this.#open.get(event.ticket);
      if (tally === undefined) continue;
      this.#open.delete(event.ticket);
      this.settled++;
      if (event.type === 'executed') this.checker.acknowledged(this.options.bank, tally, event.outcomes);
      else
        this.checker.violations.push(
          `termination: client ${this.options.bank} got "${event.type}" for ${tally}`,
        );
    }
    return { send, timers };
  }
}
