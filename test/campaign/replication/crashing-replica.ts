import type {
  HostEffects,
  HostedReplicaOptions,
  HostInput,
  HostOutput,
} from '../../../src/extensions/replication/core/hosted/hosted-replica.js';
import { type DurableEntries, MemoryStore } from '../../../src/extensions/replication/core/state/store.js';
import {
  ReplicaNode,
  type ReplicaNodeOptions,
  type ReplicaStep,
} from '../../../src/extensions/replication/sim/log/replica-node.js';
import type { CrashPoint } from '../../../src/virtual/process.js';
import type { NodeEffects } from '../../../src/virtual/world.js';
import { WriteCache } from './write-cache.js';

/** The options of a {@link CrashingReplica}. */
export interface CrashingReplicaOptions extends ReplicaNodeOptions {
  /** Whether the replica starts without being told that it is new, and so asks its peers. */
  readonly asksPeers?: boolean | undefined;
  /**
   * The milliseconds that the executor's tasks take. Inputs that arrive meanwhile are handled together
   * afterwards, as in a node.
   */
  readonly taskMs: number;
  /** The points at which the host crashes. A crash with a `lost` disk loses the state but keeps the log. */
  readonly crashes: readonly CrashPoint[];
  /** Returns whether crashes are still allowed. */
  readonly mayCrash: () => boolean;
}

/** A consistent copy of a replica's store. */
export interface StoreBackup {
  readonly values: ReadonlyMap<string, Uint8Array | null>;
  readonly log: readonly Uint8Array[];
}

/** A store whose write-ahead log is a simulated one. */
class SimulatedStore extends MemoryStore {
  /** The latest value of every name that was ever written, for backups. */
  readonly written = new Map<string, Uint8Array | null>();

  constructor(private readonly entries: DurableEntries) {
    super();
  }

  override transact(changes: ReadonlyMap<string, Uint8Array | null>): void {
    super.transact(changes);
    for (const name of changes.keys()) this.written.set(name, this.get(name));
  }

  override log(): DurableEntries {
    return this.entries;
  }
}

/** A simulated replica whose tasks take time, and which can crash, even in the middle of a write, and restart. */
export class CrashingReplica extends ReplicaNode {
  /** The number of completed state transfers. */
  restored = 0;
  /** Handles a failure that has stopped the replica. Returns false to have it reported as a violation. */
  onFailure: (failure: unknown) => boolean = () => false;
  #disk!: SimulatedStore;
  #store = this.#emptyStore();
  /** The option `log` for a start on an empty or replaced store. */
  #statedLog: HostedReplicaOptions['log'];
  /** Whether the executor's tasks are taking their time, during which inputs wait. */
  #isBusy = false;
  /** The crash that interrupts the current step, if any. */
  #crash: CrashPoint | undefined;

  constructor(protected override options: CrashingReplicaOptions) {
    super(options);
    this.#statedLog = options.asksPeers ? undefined : 'new';
  }

  get store(): WriteCache {
    return this.#store;
  }

  override start(): NodeEffects {
    const log = this.#statedLog === 'lost' || this.log.entries.length === 0 ? this.#statedLog : 'existing';
    this.#crash = undefined;
    this.#isBusy = false;
    const effects = this.open(this.#store, log);
    if (log === 'lost') this.#statedLog = undefined;
    return effects;
  }

  protected override onRestart(): NodeEffects {
    return this.start();
  }

  /** Closes the replica as an operator would, and starts it again a moment later. */
  shutDown(): NodeEffects {
    this.goDown(1);
    this.#die({ share: 1 });
    return this.run();
  }

  backUp(): StoreBackup {
    return { values: new Map(this.#disk.written), log: [...this.log.entries] };
  }

  /**
   * Replaces the store of a stopped process by a backup, or by an empty one.
   * @param log the option for the next start
   */
  replaceStore(backup: StoreBackup | null, log: 'lost' | undefined): void {
    this.#dropCallers();
    this.#statedLog = log;
    this.#store = this.#emptyStore();
    this.#disk.transact(backup?.values ?? new Map());
    this.log.replace(backup?.log ?? []);
  }

  #dropCallers(): void {
    for (const onResult of this.callers.values()) onResult({ type: 'crashed' });
    this.callers.clear();
  }

  #emptyStore(): WriteCache {
    const { log } = this;
    this.#disk = new SimulatedStore({
      get entries() {
        return log.entries;
      },
      append: (entries) => {
        if (this.#crash?.during !== 'persist') log.append(entries);
        else if (log.tear(entries, this.#crash.share)) this.tornWrites++;
      },
      replace: (entries) => {
        if (this.#crash?.during !== 'persist' || this.#crash.share >= 0.5) log.replace(entries);
      },
    });
    return new WriteCache(this.#disk, () => this.#crash?.during !== 'persist');
  }

  /** Turns a step's effects into those of the world, in which a replica's index is its address by default. */
  protected route(effects: HostEffects): HostEffects {
    return effects;
  }

  /** Handles the inputs at once, or when the executor's tasks are done. */
  protected override runTurns(): void {
    const { taskMs } = this.options;
    while (!this.#isBusy && this.environment.runTurn()) {
      if (taskMs === 0 || this.host.isIdle) continue;
      this.#isBusy = true;
      const finish = (): void => {
        this.#isBusy = false;
      };
      this.later(taskMs, finish, 'host/task');
    }
  }

  protected override step(inputs: readonly HostInput[]): ReplicaStep {
    this.#crash = this.countStep();
    return { ...this.route(super.step(inputs)), persist: [], crash: this.#crash };
  }

  protected override onCrash({ send, output }: ReplicaStep, crash: CrashPoint): void {
    this.options.engineChecker?.onSent(this.options.index, send);
    this.#reportReplayed(output);
    this.#die(crash);
  }

  /**
   * Shows the checker the entries that an interrupted start has replayed. A checkpoint may already hold them, and a
   * replica without peers would then be the only witness.
   */
  #reportReplayed(output: readonly HostOutput[]): void {
    const { checker, index } = this.options;
    for (const each of output) {
      const task = each.type === 'replica' && each.event.type === 'task' ? each.event.task : null;
      if (task?.type === 'execute' && task.index <= this.executor.applied)
        checker?.committed(index, task.index, task.payload);
    }
  }

  #die({ disk, share }: Pick<CrashPoint, 'disk' | 'share'>): void {
    // Half of the crashes leave the process time to reject its callers, as a shutdown or a failed write does.
    if (share >= 0.5) for (const event of this.replica.step([{ type: 'close' }]).output) this.onOutput(event);
    this.#dropCallers();
    // Two crashes in three are power failures, which lose some or all of the writes since the last sync.
    this.#crash = undefined;
    const { random } = this.options;
    this.#store.losePower([0, 1, random()][Math.floor(3 * random())]!);
    if (disk === 'lost') this.#store = this.#emptyStore();
  }

  protected override onOutput(output: HostOutput): void {
    if (output.type === 'failed' && this.onFailure(output.failure)) return;
    if (output.type === 'performed' && output.answer.type === 'restored') this.restored++;
    super.onOutput(output);
  }
}
