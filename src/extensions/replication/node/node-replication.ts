/**
 * The replicated log and the decisions of `concordat node`. They run beside the epochs for as long as a
 * session lasts, each on its own channel of the node's links.
 *
 * The replica keeps `replica.sqlite` in the state folder, and the decisions keep the folder `decisions`.
 */

import { basename, dirname, join } from 'node:path';
import type { Manifest } from '../../../consortium/manifest/manifest.js';
import { RECONCILING_DELTA_MS } from '../../../consortium/manifest/parameters.js';
import { isConcordatError } from '../../../errors/error.js';
import { diskError } from '../../../host/storage/sqlite.js';
import type { SharedTransport } from '../../../host/transport/channels.js';
import type { NodeSetup, OpenJobOptions, ServiceCalls } from '../../../node/service/job.js';
import { errorFields } from '../../../node/service/logger.js';
import {
  type ConsortiumConfiguration,
  reconfigurationEpochs,
  recoveredAt,
} from '../../../node/service/reconfiguration.js';
import { clearLostLogs, readLostLogs } from '../../../node/storage/lost-logs.js';
import { storeFolder } from '../../../node/storage/store-folder.js';
import { configurationsUpTo } from '../../../protocol/model/seal/reconfiguration-document.js';
import { throwInputError } from '../../../system/errors.js';
import { existsSync, moduleImporter, rmSync, statSync } from '../../../system/files.js';
import { expectPermissions, sizeOfInput } from '../../../system/input.js';
import { replaceFile } from '../../../system/output.js';
import type { DecisionOutput } from '../core/decisions/types.js';
import type { ReplicaOutput } from '../core/log/replica.js';
import type { StateMachine } from '../core/operations/state-machine.js';
import { LINEAR_TIMEOUT_MS, paceOf } from '../core/setup.js';
import { DecisionHost } from './decision-host.js';
import { LogReconfiguration, nodeReplicaSetup, wasReadmitted } from './log-reconfiguration.js';
import { ReplicaHost } from './replica-host.js';
import { SqliteStore } from './sqlite/sqlite-store.js';

const replaceAdvice = (store: string): string =>
  `move the files ${basename(store)}* out of the state folder, and start once with --log lost`;

/** The paths of a replica's store, and of the files of which either records that it has never run. */
export interface ReplicaFiles {
  readonly store: string;
  readonly markers: readonly string[];
}

/**
 * Returns the files of the present log in a state folder. A recovery leaves the old log's store as it is, and
 * marks the new one in the bank's new store, because the marker of `node init` would also call the decisions'
 * log new.
 */
export function replicaFiles(directory: string, consortium: ConsortiumConfiguration): ReplicaFiles {
  const first = recoveredAt(consortium);
  return {
    store: join(directory, first > 0 ? `replica-from-${first}.sqlite` : 'replica.sqlite'),
    markers: [directory, storeFolder(directory, first)].map(newReplicaMarker),
  };
}

/** Returns the path of the file by which `node init` records that the bank's replica has never run. */
const newReplicaMarker = (directory: string): string => join(directory, 'replica.new');

/** Records that the bank's replica has never run, so that the node's first start needs no `--log new`. */
export function markReplicaNew(directory: string): void {
  replaceFile(newReplicaMarker(directory), 'The node creates replica.sqlite when it first starts.\n');
}

/**
 * Returns whether the state folder has a replica's store, or the record that none has run yet. A file that
 * was truncated to nothing is no store, although SQLite would open it as a new database.
 */
export function hasReplica({ store, markers }: ReplicaFiles): boolean {
  const size = statSync(store, { throwIfNoEntry: false })?.size ?? 0;
  return size > 0 || markers.some((marker) => existsSync(marker));
}

/**
 * Checks the replica's whole store. A store with a `-wal` file is not judged, because it may be in use.
 * @throws `SqliteError`
 */
export async function expectReplicaIntact(file: string): Promise<void> {
  const size = statSync(file, { throwIfNoEntry: false })?.size ?? 0;
  if (size > 0 && !existsSync(`${file}-wal`)) (await SqliteStore.open(file)).close();
}

/**
 * Imports the state machine from an ES module that exports it as `machine`. The module runs with the bank's
 * keys in its process, so it must be as well protected as the configuration.
 * @throws `INPUT_UNREADABLE`
 */
export async function loadMachine(file: string): Promise<StateMachine> {
  sizeOfInput(file);
  for (const path of [dirname(file), file]) expectPermissions(path, 'trusted');
  const { machine } = await moduleImporter()(file).catch((cause) =>
    throwInputError(file, `it cannot be imported: ${cause?.message ?? cause}`, {}, { cause }),
  );
  const versions = Object.values(machine?.kinds ?? {});
  if (typeof machine?.execute !== 'function' || versions.length === 0 || !versions.every(Array.isArray)) {
    throwInputError(
      file,
      'it must export `machine`, an object such as { kinds: { payment: [1] }, execute() {} }',
    );
  }
  return machine;
}

/** The inputs with which a session starts its replica and its decisions. */
export interface ReplicationOptions
  extends Pick<OpenJobOptions, 'consortium' | 'secrets' | 'links' | 'isStatedNew'> {
  readonly setup: NodeSetup;
  readonly dependencies: ServiceCalls;
  /** The state machine of the replicated log, if the node runs one. */
  readonly machine: StateMachine | undefined;
  readonly transports: SharedTransport;
}

/** The running replica and decisions of a node. */
export class NodeReplication {
  /** The replica, or null if the node has no state machine. */
  replica: ReplicaHost | null = null;
  /** Takes the replica to the next manifest. Null if no replica runs. */
  reconfiguration: LogReconfiguration | null = null;
  decisions!: DecisionHost;
  /** The reason why the replica has stopped, with what to do about it, or null. */
  failure: string | null = null;
  #store: SqliteStore | null = null;

  private constructor(private readonly options: ReplicationOptions) {}

  /**
   * Opens the stores and starts both hosts. If that fails, nothing is left open.
   * @throws `LogError`, `SqliteError`, or the errors of `ReplicaHost.open`
   */
  static async open(options: ReplicationOptions): Promise<NodeReplication> {
    const replication = new NodeReplication(options);
    const { store, markers } = replication.#files;
    try {
      await replication.#openDecisions();
      if (options.machine) await replication.#openReplica(options.machine);
      for (const marker of markers) rmSync(marker, { force: true });
      return replication;
    } catch (error) {
      await replication.close();
      if (isConcordatError(error, 'STORE_CORRUPT')) {
        throwInputError(store, `it is damaged: ${replaceAdvice(store)}`, {}, { cause: error });
      }
      throw diskError(error, store) ?? error;
    }
  }

  get manifest(): Manifest {
    return this.options.consortium.manifest;
  }

  /** The reason why a replica that runs could not serve a submission now, or null. */
  get notReadyReason(): string | null {
    const health = this.replica?.health;
    return health?.score === 0 && !this.failure ? `the replicated log has health 0 (${health.lowest})` : null;
  }

  async close(): Promise<void> {
    try {
      await Promise.all([this.replica?.close(), this.decisions?.close()]);
    } finally {
      this.#store?.close();
      this.#store = null;
    }
  }

  get #files(): ReplicaFiles {
    return replicaFiles(this.options.setup.config.directory, this.options.consortium);
  }

  async #openDecisions(): Promise<void> {
    const { setup, secrets, consortium, dependencies, transports, isStatedNew } = this.options;
    const { directory } = dependencies.config;
    const folder = join(directory, 'decisions');
    const isFirstStart = isStatedNew || existsSync(newReplicaMarker(directory));
    // A log that is missing without an explanation counts as lost. That only makes voting ask for
    // `neverVoted`.
    const isLost =
      readLostLogs(directory).includes('decisions') || !(isFirstStart || existsSync(join(folder, 'log')));
    this.decisions = await DecisionHost.open({
      manifest: this.manifest,
      suite: setup.suite,
      secrets,
      index: this.manifest.indexOf(setup.config.bank),
      predecessors: configurationsUpTo(consortium)
        .slice(0, -1)
        .map(({ manifest }) => manifest),
      directory: folder,
      log: isLost ? 'lost' : 'init',
      transport: transports.decisions,
      onOutput: (output) => this.#onDecision(output),
      onFailure: dependencies.fail,
    });
    clearLostLogs(directory, ['decisions']);
  }

  /**
   * Decides in which state the replica's store is opened. Without one, a replica with an empty store asks its
   * peers.
   */
  #replicaLogState(): 'new' | 'lost' | undefined {
    const { setup, consortium, isStatedNew } = this.options;
    const { directory } = setup.config;
    const isNew = !existsSync(this.#files.store) && (isStatedNew || hasReplica(this.#files));
    // The state holds the batches that a readmitted bank signed before its removal, and its new store lacks
    // them.
    if (isNew && wasReadmitted(consortium, setup.config)) return 'lost';
    if (!readLostLogs(directory).includes('replica')) return isNew ? 'new' : undefined;
    // The loss may be older than the log, which could never begin if more than f banks took their stores for
    // lost.
    return isNew && isStatedNew ? undefined : 'lost';
  }

  async #openReplica(machine: StateMachine): Promise<void> {
    const { setup, consortium, secrets, dependencies, transports } = this.options;
    const { directory } = dependencies.config;
    const log = this.#replicaLogState();
    this.#store = await SqliteStore.open(this.#files.store);
    this.replica = await ReplicaHost.open({
      ...nodeReplicaSetup(setup, consortium, secrets),
      machine,
      log,
      store: this.#store,
      transport: transports.log,
      onOutput: (output) => {
        for (const event of output) this.#onReplica(event);
      },
      onFailure: (failure) => this.#onReplicaFailure(failure),
    }).catch((error) => {
      // The node died after its log had moved on, and before it followed. The next session runs the replica.
      const hasSuccessor = reconfigurationEpochs(setup.config.successors).some(
        (epoch) => epoch > consortium.chain.epoch,
      );
      if (hasSuccessor && isConcordatError(error, 'STORE_FOREIGN')) return null;
      throw error;
    });
    this.#noteSlowFailover();
    if (this.replica) clearLostLogs(directory, ['replica']);
    if (this.replica && !this.failure) {
      this.reconfiguration = new LogReconfiguration(this.options, this.replica, dependencies.wake);
    }
    if (this.replica?.status.joining) {
      dependencies.log.write('info', 'log joining', {
        reason:
          'it waits for a peer to send the final checkpoint of the previous manifest; if the log begins under this manifest, set replication.firstEpoch',
      });
    }
  }

  /**
   * Says what a Δ that was chosen for reconciliation costs the log, before a leader fails for the first time.
   */
  #noteSlowFailover(): void {
    const { manifest } = this.options.consortium;
    const { delta } = manifest.parameters;
    if (delta < RECONCILING_DELTA_MS) return;
    const seconds = Math.round((LINEAR_TIMEOUT_MS * paceOf(manifest)) / 1000);
    this.options.dependencies.log.alert('warn', 'log failover slow', {
      reason: [
        `with Δ = ${delta} ms, operations wait ${seconds} seconds or more while a failed leader is replaced:`,
        'if that is too long, lower Δ with `concordat node change --delta`',
      ].join(' '),
    });
  }

  /**
   * Handles a replica that has stopped. After a disk error the session is reopened, as for the bank's own
   * store. Any other cause needs the operator, and the epochs and decisions go on meanwhile.
   */
  #onReplicaFailure(failure: unknown): void {
    const { log, fail } = this.options.dependencies;
    const transient = diskError(failure, this.#files.store);
    if (transient) {
      fail(transient);
      return;
    }
    this.reconfiguration = null;
    const { code, reason } = errorFields(failure);
    const explained = `${reason}. At this node: ${adviceFor(code, this.#files.store)}`;
    this.failure = `the replicated log has stopped: ${explained}`;
    log.alert('error', 'log stopped', { code, reason: explained });
  }

  #onReplica(event: ReplicaOutput): void {
    const { log } = this.options.dependencies;
    if (event.type === 'leader') {
      log.throttled('info', 'log leader', { view: event.view, peer: this.#name(event.leader) });
    } else if (event.type === 'restored') {
      log.write('info', 'log restored', { index: event.checkpoint.index });
    } else if (event.type === 'proven') {
      const peer = this.#name(event.replica);
      const reason = `${peer} is proven faulty in the replicated log (${event.fault})`;
      log.alert('error', 'log evidence', { peer, code: event.fault, reason });
    } else if (event.type === 'refused') {
      log.throttled('info', 'log message refused', { peer: this.#name(event.from), code: event.code });
    }
  }

  #onDecision(event: DecisionOutput & { readonly id: string }): void {
    const { log } = this.options.dependencies;
    const { id } = event;
    if (event.type === 'outcome') log.write('info', 'decision', { id, outcome: event.outcome });
    else if (event.type === 'invited') log.write('info', 'decision retried', { id, attempt: event.attempt });
    else if (event.type === 'contested') {
      log.alert('error', 'decision contested', {
        id,
        reason: 'another manifest has certified the opposite outcome: ask the other banks before you act',
      });
    } else if (event.type === 'faulty') {
      const peer = this.#name(event.bank);
      log.alert('error', 'vote changed', { id, peer, reason: `${peer} has changed its vote on ${id}` });
    } else if (event.type === 'refused') {
      log.throttled('info', 'vote refused', { peer: this.#name(event.from), reason: event.reason });
    }
  }

  #name(bank: number | null): string | null {
    return this.manifest.banks[bank ?? -1]?.id ?? null;
  }
}

/** Returns what the operator should do about a replica that stopped with this code. */
function adviceFor(code: string, store: string): string {
  if (code === 'ENTRY_UNKNOWN_SCHEMA') {
    return 'install the state machine that the other banks run, and restart';
  }
  if (code === 'STATE_DIVERGED') {
    return `make the state machine deterministic and equal at all banks; then stop, ${replaceAdvice(store)}`;
  }
  if (code === 'REPLICA_ROLLED_BACK') return 'restart once with --log lost';
  return `stop, ${replaceAdvice(store)}`;
}
