import { Client, type ClientInput, type ClientOptions } from '../../replication/client/client.js';
import type { Submission } from '../../replication/client/drafts.js';
import { DurableLog } from '../hosts/durable-log.js';
import type { NodeEffects, SimNode } from '../network/world.js';
import type { ReplicationOracle } from './oracle.js';

/** Something to submit at a time. */
export interface Errand {
  /** Milliseconds after the start. */
  readonly atMs: number;
  /** The name that its first operation counts. */
  readonly tally: string;
  readonly submission: Submission;
}

/** A client with its host, which keeps its log, and has a list of errands. */
export class ClientNode implements SimNode {
  readonly #log = new DurableLog();
  readonly #open = new Map<number, string>();
  #client!: Client;
  /** Submissions of which it knows what became. */
  settled = 0;

  constructor(
    private readonly options: Omit<ClientOptions, 'log'>,
    private readonly errands: readonly Errand[],
    private readonly oracle: ReplicationOracle,
  ) {}

  /** Whether everything was done, or refused. */
  get isDone(): boolean {
    return this.settled === this.errands.length;
  }

  start(): NodeEffects {
    this.#client = new Client({ ...this.options, log: this.#log.entries });
    const { send, timers } = this.#step({ type: 'start' });
    const errands = this.errands.map(({ atMs }, i) => ({ id: `errand/${i}`, after: atMs }));
    return { send, timers: [...timers, ...errands] };
  }

  message(from: number, bytes: Uint8Array): NodeEffects {
    return this.#step({ type: 'reply', from, bytes });
  }

  timer(id: string): NodeEffects {
    if (!id.startsWith('errand/')) return this.#step({ type: 'timer', id });
    const { tally, submission } = this.errands[Number(id.slice(7))]!;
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
      if (event.type === 'executed') this.oracle.acknowledged(this.options.bank, tally, event.outcomes);
      else
        this.oracle.violations.push(
          `termination: client ${this.options.bank} was told "${event.type}" of ${tally}`,
        );
    }
    return { send, timers };
  }
}
