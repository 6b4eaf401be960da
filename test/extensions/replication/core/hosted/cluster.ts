import type {
  Submission,
  SubmissionError,
} from '../../../../../src/extensions/replication/core/client/submission.js';
import {
  HostedReplica,
  type HostedReplicaOptions,
  type HostInput,
} from '../../../../../src/extensions/replication/core/hosted/hosted-replica.js';
import type { Successor } from '../../../../../src/extensions/replication/core/hosted/reconfiguration.js';
import { frameLogMessage } from '../../../../../src/extensions/replication/core/log/messages.js';
import type { SignedBatch } from '../../../../../src/extensions/replication/core/operations/operation.js';
import type { OperationOutcome } from '../../../../../src/extensions/replication/core/operations/outcome.js';
import {
  type DurableEntries,
  MemoryStore,
} from '../../../../../src/extensions/replication/core/state/store.js';
import { PAYMENT_MACHINE } from '../../../../../src/extensions/replication/sim/log/payments.js';
import { Random } from '../../../../../src/virtual/random.js';
import { ENGINES } from '../../../../campaign/replication/engines.js';
import { drawReplicationScenario } from '../../../../campaign/replication/scenario.js';
import { AUTHENTICATORS, CONSORTIUM } from '../operations-fixture.js';

/** A store that records its writes, so that a test can cut its power or take a backup. */
export class Disk extends MemoryStore {
  readonly #writes: ((store: Disk) => void)[] = [];
  #synced = 0;
  /** The number of writes to the write-ahead log. */
  logWrites = 0;
  /** The call that fails from now on, if any. */
  failing: 'write' | 'sync' | null = null;

  override transact(changes: ReadonlyMap<string, Uint8Array | null>): void {
    const copy = new Map(changes);
    this.#record((store) => store.transact(copy));
    super.transact(changes);
  }

  override log(name: string): DurableEntries {
    const log = super.log(name);
    const write = (method: 'append' | 'replace') => (entries: readonly Uint8Array[]) => {
      this.#record((store) => store.log(name)[method](entries));
      this.logWrites++;
      log[method](entries);
    };
    return {
      get entries() {
        return log.entries;
      },
      append: write('append'),
      replace: write('replace'),
    };
  }

  override sync(): void {
    if (this.failing === 'sync') throw new Error('the disk failed');
    this.#synced = this.#writes.length;
  }

  /** Returns a disk with everything that was written, or with only what would survive a loss of power. */
  copy(what: 'written' | 'synced' = 'written'): Disk {
    const copy = new Disk();
    for (const write of what === 'synced' ? this.#writes.slice(0, this.#synced) : this.#writes) write(copy);
    copy.sync();
    return copy;
  }

  #record(write: (store: Disk) => void): void {
    if (this.failing === 'write') throw new Error('the disk failed');
    this.#writes.push(write);
  }
}

/** A call of `submit` or `reconfigure`, which has outcomes or an error once it has ended. */
export interface Call {
  outcomes?: readonly OperationOutcome[];
  error?: SubmissionError;
}

const SCENARIO = drawReplicationScenario(1, {
  replicas: 4,
  pace: 0.2,
  kept: 0,
  message: 1 << 20,
  window: 256,
});

/** Four hosted replicas of one engine, on a virtual clock and links that take a millisecond. */
export class Cluster {
  readonly hosts: HostedReplica[] = [];
  readonly disks: Disk[] = [];
  /** The failures that have stopped replicas. */
  readonly failures: unknown[] = [];
  /** The replicas whose incoming and outgoing messages are dropped. */
  readonly isolated = new Set<number>();
  /** The replicas whose outgoing messages are dropped. */
  readonly muted = new Set<number>();
  /** Called after the effects of each step have been carried out, with the number of messages that it sent. */
  onStep: (index: number, sent: number) => void = () => {};
  readonly #random = new Random(1);
  readonly #calls: Call[] = [];
  /** The future inputs, in the order in which they were scheduled. */
  #events: { at: number; index: number; input: HostInput }[] = [];
  #now = 0;

  constructor(
    private readonly engine: string,
    private readonly options: Partial<HostedReplicaOptions> = {},
  ) {
    for (let index = 0; index < 4; index++) this.open(index, new Disk(), { log: 'new' });
    this.run(3000);
  }

  /** A replica that does not lead. */
  get follower(): number {
    return this.hosts.findLastIndex(({ status }) => status.role !== 'leader');
  }

  /** Starts a replica, and kills any earlier process with its index. */
  open(index: number, disk = this.disks[index]!, options: Partial<HostedReplicaOptions> = {}): this {
    const authenticator = AUTHENTICATORS[index]!;
    this.#events = this.#events.filter((event) => event.index !== index);
    this.disks[index] = disk;
    this.hosts[index] = new HostedReplica({
      engine: ENGINES[this.engine]!.create(SCENARIO, index, authenticator),
      index,
      replicas: 4,
      authenticator,
      store: disk,
      consortium: CONSORTIUM,
      machine: PAYMENT_MACHINE,
      roles: null,
      random: () => this.#random.next(),
      ...this.options,
      ...options,
    });
    return this.step(index, [{ type: 'start' }]);
  }

  /** Makes these submissions in one step. */
  submit(index: number, ...submissions: readonly Submission[]): Call[] {
    const first = this.#calls.length;
    this.#calls.push(...submissions.map(() => ({})));
    this.step(
      index,
      submissions.map((submission, i) => ({ ...submission, type: 'submit', ticket: first + i })),
    );
    return this.#calls.slice(first);
  }

  /** Consents to a successor. */
  reconfigure(index: number, successor: Successor): Call {
    const ticket = this.#calls.push({}) - 1;
    this.step(index, [{ type: 'reconfigure', ticket, successor }]);
    return this.#calls[ticket]!;
  }

  /** Hands a batch to a replica, as if a peer had forwarded it. */
  forward(index: number, batch: SignedBatch): void {
    const bytes = frameLogMessage({ type: 'forward', batches: [batch] });
    this.step(index, [{ type: 'message', from: (index + 1) % 4, bytes }]);
  }

  close(index: number): this {
    return this.step(index, [{ type: 'close' }]);
  }

  step(index: number, inputs: readonly HostInput[]): this {
    const host = this.hosts[index]!;
    const { send, timers, output } = host.step(inputs);
    for (const { to, bytes } of send)
      if (!this.muted.has(index) && !this.isolated.has(index) && !this.isolated.has(to))
        this.#schedule(1, to, { type: 'message', from: index, bytes });
    for (const { id, after } of timers) {
      this.#events = this.#events.filter(
        (event) => event.index !== index || event.input.type !== 'timer' || event.input.id !== id,
      );
      if (after !== null) this.#schedule(after, index, { type: 'timer', id });
    }
    if (host.hasWork) this.#schedule(0, index, { type: 'work' });
    for (const event of output) {
      if (event.type === 'answered') this.#calls[event.ticket]!.outcomes = event.outcomes;
      if (event.type === 'rejected') this.#calls[event.ticket]!.error = event.error.detail as SubmissionError;
      if (event.type === 'failed') this.failures.push(event.failure);
    }
    this.onStep(index, send.length);
    return this;
  }

  /** Lets time pass. The inputs that reach a replica at the same time are handled in one step. */
  run(ms: number): this {
    const end = this.#now + ms;
    for (;;) {
      const at = Math.min(...this.#events.map((event) => event.at));
      if (at > end) break;
      this.#now = at;
      const { index } = this.#events.find((event) => event.at === at)!;
      const due = this.#events.filter((event) => event.at === at && event.index === index);
      this.#events = this.#events.filter((event) => !due.includes(event));
      this.step(
        index,
        due.map(({ input }) => input),
      );
    }
    this.#now = end;
    return this;
  }

  #schedule(after: number, index: number, input: HostInput): void {
    this.#events.push({ at: this.#now + after, index, input });
  }
}
