import type { Submission } from '../../../../src/extensions/replication/core/client/submission.js';
import type { EngineFactory } from '../../../../src/extensions/replication/core/engine/engine.js';
import {
  HostedReplica,
  type HostInput,
  type HostOutput,
} from '../../../../src/extensions/replication/core/hosted/hosted-replica.js';
import { linear } from '../../../../src/extensions/replication/core/linear/linear.js';
import type { StateMachine } from '../../../../src/extensions/replication/core/operations/state-machine.js';
import { pbft } from '../../../../src/extensions/replication/core/pbft/pbft.js';
import { raft } from '../../../../src/extensions/replication/core/raft/raft.js';
import type { EngineName } from '../../../../src/extensions/replication/core/setup.js';
import { type DurableEntries, MemoryStore } from '../../../../src/extensions/replication/core/state/store.js';
import { PAYMENT_MACHINE } from '../../../../src/extensions/replication/sim/log/payments.js';
import { Random } from '../../../../src/virtual/random.js';
import { simulatedKeys, simulatedVote } from '../../../campaign/replication/linear/keys.js';
import { WriteCache } from '../../../campaign/replication/write-cache.js';
import { AUTHENTICATORS, CONSORTIUM } from './operations-fixture.js';

/** A store that counts its syncs, and the bytes of all names, values and log entries that it is given. */
class CountingStore extends MemoryStore {
  syncs = 0;
  written = 0;

  override transact(changes: ReadonlyMap<string, Uint8Array | null>): void {
    for (const [name, value] of changes) this.written += name.length + (value?.length ?? 0);
    super.transact(changes);
  }

  override log(name: string): DurableEntries {
    const log = super.log(name);
    const counted = (entries: readonly Uint8Array[]): readonly Uint8Array[] => {
      for (const { length } of entries) this.written += length;
      return entries;
    };
    return {
      get entries() {
        return log.entries;
      },
      append: (entries) => log.append(counted(entries)),
      replace: (entries) => log.replace(counted(entries)),
    };
  }

  override sync(): void {
    this.syncs++;
  }
}

const ENGINES: Record<EngineName, (index: number) => EngineFactory> = {
  linear: (index) =>
    linear({ ...simulatedKeys(4), sign: (digest) => simulatedVote(AUTHENTICATORS[index]!, digest) }),
  pbft: (index) => pbft({ authenticator: AUTHENTICATORS[index]! }),
  raft: () => raft(),
};

/** One bank's process and disk. */
class Member {
  readonly disk = new CountingStore();
  /** False while the process is about to die, so that its sync never completes. */
  completesSync = true;
  readonly store = new WriteCache(this.disk, () => this.completesSync);
  host!: HostedReplica;
  inbox: HostInput[] = [];
  /** The time at which each timer is due. */
  readonly timers = new Map<string, number>();
}

/**
 * Four hosted replicas with default settings, on stores that count and can lose power. Messages take no time, and
 * timers expire only in {@link HostCluster.wait}.
 */
export class HostCluster {
  readonly members = AUTHENTICATORS.map(() => new Member());
  /** Is called with each output, after the step that produced it. */
  onOutput: (index: number, output: HostOutput) => void = () => {};
  readonly #random = new Random(1);
  #now = 0;
  #tickets = 0;

  constructor(
    private readonly engine: EngineName,
    private readonly machine: StateMachine = PAYMENT_MACHINE,
  ) {
    for (const index of this.members.keys()) this.start(index, 'new');
    this.wait(20_000);
  }

  get leader(): number {
    return this.members[0]!.host.status.leader!;
  }

  get follower(): number {
    return (this.leader + 1) % this.members.length;
  }

  /** Starts a replica on its store, in place of any earlier process, and takes its first step. */
  start(index: number, log: 'new' | 'existing' = 'existing'): void {
    const member = this.members[index]!;
    member.host = new HostedReplica({
      engine: ENGINES[this.engine](index),
      index,
      replicas: this.members.length,
      authenticator: AUTHENTICATORS[index]!,
      machine: this.machine,
      roles: null,
      consortium: CONSORTIUM,
      store: member.store,
      random: () => this.#random.next(),
      log,
    });
    member.timers.clear();
    member.inbox = [{ type: 'start' }];
    this.step(index);
  }

  /** Queues a submission for a replica's next step. */
  submit(index: number, submission: Submission): void {
    this.members[index]!.inbox.push({ ...submission, type: 'submit', ticket: this.#tickets++ });
  }

  /** Passes a replica all inputs that wait for it. */
  step(index: number): void {
    const member = this.members[index]!;
    const { send, timers, output } = member.host.step(member.inbox.splice(0));
    if (!member.completesSync) return;
    for (const { to, bytes } of send) this.members[to]!.inbox.push({ type: 'message', from: index, bytes });
    for (const { id, after } of timers) {
      if (after === null) member.timers.delete(id);
      else member.timers.set(id, this.#now + after);
    }
    if (member.host.hasWork) member.inbox.push({ type: 'work' });
    for (const event of output) {
      if (event.type === 'failed') throw event.failure;
      this.onOutput(index, event);
    }
  }

  /** Steps the replicas in turn until nothing is left to do, or `isDone` holds after a step. No timer expires. */
  run(isDone = (): boolean => false): void {
    while (this.members.some(({ inbox }) => inbox.length > 0))
      for (const [index, { inbox }] of this.members.entries()) {
        if (inbox.length === 0) continue;
        this.step(index);
        if (isDone()) return;
      }
  }

  /** Lets time pass. */
  wait(ms: number): void {
    for (const end = this.#now + ms; this.#now < end; this.#now += 100) {
      for (const { timers, inbox } of this.members)
        for (const [id, due] of timers) {
          if (due > this.#now) continue;
          timers.delete(id);
          inbox.push({ type: 'timer', id });
        }
      this.run();
    }
  }

  /** Returns by how much a counter of each disk grows during an action. */
  count(counter: 'syncs' | 'written', action: () => void): number[] {
    const before = this.members.map(({ disk }) => disk[counter]);
    action();
    return this.members.map(({ disk }, index) => disk[counter] - before[index]!);
  }
}
