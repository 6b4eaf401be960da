import { loadSuite } from '../../../consortium/manifest/load-suite.js';
import type { Manifest } from '../../../consortium/manifest/manifest.js';
import type { BankSecrets } from '../../../crypto/keys/keys.js';
import {
  choiceOption,
  expectKnownOptions,
  integerOption,
  throwOptionError,
} from '../../../data/option-error.js';
import type { SubmissionStatus, SubmitOptions } from '../core/client/submission.js';
import type { ReplicaHostStatus } from '../core/hosted/hosted-replica.js';
import type { ReplicaOutput } from '../core/log/replica.js';
import type { Health } from '../core/monitor/metrics.js';
import type { AuditDocument } from '../core/operations/audit-export.js';
import type { OperationInput } from '../core/operations/operation.js';
import type { OperationOutcome } from '../core/operations/outcome.js';
import type { StateMachine, StateReader } from '../core/operations/state-machine.js';
import { ENGINE_NAMES, type EngineName, paceOf, replicaSetup } from '../core/setup.js';
import type { ReplicaStore } from '../core/state/store.js';
import { linksOf, MEMBER_OPTIONS, type MemberOptions, memberIndex } from './membership.js';
import { ReplicaHost } from './replica-host.js';

/**
 * An event at a replica. It is reported once its effects are durable, and may be reported again after a
 * restart.
 * @category Replication
 * @experimental
 */
export type ReplicaEvent =
  /** The state has changed: it now includes the entry with this index. */
  | { readonly type: 'executed'; readonly index: number }
  /** The view or its leader has changed. `bank` is null while the leader is unknown. */
  | { readonly type: 'leader'; readonly view: number; readonly bank: string | null }
  /** A bank has signed two conflicting votes. Keep `proof`, which `verifyReplicaEvidence` checks. */
  | { readonly type: 'evidence'; readonly bank: string; readonly proof: Uint8Array }
  /** A bank misbehaved or was too slow, in a way that cannot be proven to others. */
  | { readonly type: 'suspected'; readonly bank: string; readonly reason: string }
  /** The replica has stopped for this cause, for example because its store failed. */
  | { readonly type: 'failed'; readonly error: unknown };

/**
 * The options of {@link openReplica}.
 * @category Replication
 * @experimental
 */
export interface OpenReplicaOptions extends MemberOptions {
  /** The application's state machine. It must be the same at all banks. */
  readonly machine: StateMachine;
  /** The store for the state and the write-ahead log, such as a `SqliteStore`. The caller closes it. */
  readonly store: ReplicaStore;
  /**
   * The consensus protocol, the same at all banks; `linear` by default, which is what `concordat node` runs.
   */
  readonly engine?: EngineName;
  /** The manifests under which the log ran before this one, oldest first; none by default. */
  readonly predecessors?: readonly Manifest[];
  /**
   * The state in which you expect to find the store.
   *
   * - `new`: it is empty, because this replica has never run.
   * - `existing`: it holds everything that this replica has written.
   * - `lost`: it was restored from a backup, or replaced by an empty one. The replica catches up, and does
   *   not vote until it has rejoined. Pass this for one start only.
   *
   * By default a store with a log counts as `existing`. With an empty one, the replica asks its peers whether
   * it has run before. A backup cannot be recognised, so always declare one as `lost`.
   */
  readonly log?: 'new' | 'existing' | 'lost';
  /** The most operations between two checkpoints, the same at all banks; 10,000 by default. */
  readonly checkpointInterval?: number;
  /**
   * An idempotency key is kept until its bank has had this many more operations executed under keys. It must
   * be the same at all banks; 1,000,000 by default.
   */
  readonly keyRetention?: number;
  /** Receives the replica's events. An exception from it stops the replica. */
  readonly onEvent?: (event: ReplicaEvent) => void;
}

/**
 * One bank's running replica of the log, as {@link openReplica} returns it.
 * @category Replication
 * @experimental
 */
export interface ReplicaHandle {
  /** The state after the last entry that this replica has executed. It may lag behind other banks. */
  readonly state: StateReader;
  /** The replica's position in the log. */
  readonly status: ReplicaHostStatus;
  /** @internal The replica's health score, and its weakest factor. */
  readonly health: Health;
  /**
   * Submits 1 to 100 operations in this bank's name, and waits until this replica has executed them. With an
   * idempotency key, the call can be repeated safely after any error or restart.
   * @returns the outcome of each operation. Check that its `type` is `done`.
   * @throws a `SUBMISSION_…` or `IDEMPOTENCY_KEY_…` code, or `REPLICA_STOPPED`.
   * Only after `SUBMISSION_UNKNOWN` may the operations have been executed, or be
   * executed later.
   */
  submit(
    operations: readonly OperationInput[],
    options?: SubmitOptions,
  ): Promise<readonly OperationOutcome[]>;
  /**
   * Looks up a submission of this bank.
   * @param key its idempotency key, or the `key` of its `SUBMISSION_UNKNOWN` error
   * @throws `IDEMPOTENCY_KEY_INVALID`, `REPLICA_STOPPED`
   */
  outcomeOf(key: string): SubmissionStatus;
  /**
   * Waits until a quorum has confirmed a checkpoint that covers everything this replica has executed.
   * @throws `REPLICA_STOPPED`
   */
  checkpoint(): Promise<void>;
  /**
   * Exports the signed audit log up to the last confirmed checkpoint, for `verifyAuditLog`. Call `checkpoint`
   * first to include the latest operations.
   * @param from the first entry to export; 0 by default
   * @throws `AUDIT_NOT_ANCHORED` before the first checkpoint, `AUDIT_BROKEN` if the store was altered
   */
  exportAudit(from?: number): AuditDocument;
  /**
   * Consents to a new manifest. Once a quorum has consented, the log continues under it with the same state,
   * and submissions that are in flight get their answers. A bank that is not in the new manifest should keep
   * its replica open until the others have moved on.
   * @param options `secrets` are the bank's keys under the new manifest, if they have changed
   * @returns a promise that resolves when this replica runs under the new manifest or, at a bank that leaves,
   * when the log is closed
   * @throws `SUCCESSOR_UNFIT`, `NODE_KEYS_MISMATCH`, `REPLICA_STOPPED`, or an error of the transport
   */
  reconfigure(successor: Manifest, options?: { readonly secrets?: BankSecrets }): Promise<void>;
  /** Stops the replica, and leaves its store open. Durable work resumes when the replica is opened again. */
  close(): Promise<void>;
}

/**
 * Starts one bank's replica of a replicated log. All banks execute the same operations in the same order. The
 * engine's timeouts scale with the manifest's `delta`. Run at most one log for each engine under a manifest,
 * because the signatures of two such logs would be valid in both.
 *
 * @throws `OPTION_INVALID`, `NODE_BANK_UNKNOWN`, `NODE_KEYS_MISMATCH`, a `STORE_…` code, or an error of the
 * transport
 * @example
 * ```ts
 * import { localTransport, openReplica } from 'concordat/node';
 * import { MemoryStore, type StateMachine } from 'concordat/replication';
 * import { createTestManifest } from 'concordat/sim';
 *
 * const machine: StateMachine = {
 *   kinds: { note: [1] },
 *   execute: ({ payload }, state, bank) => void state.set(bank, payload),
 * };
 * const banks = ['north', 'south', 'east', 'west'];
 * const { manifest, secrets } = await createTestManifest({ banks });
 * const transport = localTransport();
 * const replicas = await Promise.all(
 *   banks.map((bank, i) =>
 *     openReplica({ manifest, bank, secrets: secrets[i]!, transport, machine, store: new MemoryStore() }),
 *   ),
 * );
 * const [outcome] = await replicas[0]!.submit([{ kind: 'note', payload: Uint8Array.of(7) }]);
 * console.log(outcome!.type, replicas[0]!.state.get('north')![0]); // done 7
 * for (const replica of replicas) await replica.close();
 * ```
 * @category Replication
 * @experimental
 */
export async function openReplica(options: OpenReplicaOptions): Promise<ReplicaHandle> {
  checkOptions(options);
  const { machine, store, engine = 'linear', log, checkpointInterval, keyRetention, onEvent } = options;
  const suite = await loadSuite();
  const setUp = (member: MemberOptions, predecessors: readonly Manifest[]) => {
    const index = memberIndex(member, suite);
    const { manifest, secrets } = member;
    const setup = replicaSetup(engine, {
      manifest,
      secrets,
      index,
      suite,
      predecessors,
      pace: paceOf(manifest),
    });
    return { ...setup, transport: linksOf(member, 'log') };
  };
  let member: MemberOptions = options;
  let predecessors = options.predecessors ?? [];
  const host = await ReplicaHost.open({
    ...setUp(member, predecessors),
    machine,
    store,
    log,
    ...(checkpointInterval !== undefined && { interval: checkpointInterval }),
    ...(keyRetention !== undefined && { keyRetention }),
    onOutput(outputs) {
      for (const output of outputs) {
        const event = eventOf(output, member.manifest);
        if (event) onEvent?.(event);
      }
    },
    onFailure: (error) => onEvent?.({ type: 'failed', error }),
  });
  return {
    // The host replaces its executor at a change of manifest, so each read has to ask the host again.
    state: { get: (key) => host.state.get(key), scan: (prefix, part) => host.state.scan(prefix, part) },
    get status() {
      return host.status;
    },
    get health() {
      return host.health;
    },
    submit: (operations, submitOptions) => host.submit(operations, submitOptions),
    outcomeOf: (key) => host.outcomeOf(key),
    checkpoint: () => host.checkpoint(),
    exportAudit: (from) => host.exportAudit(from),
    async reconfigure(successor, changes = {}) {
      expectKnownOptions(changes, { secrets: true });
      if (successor.indexOf(member.bank) < 0) return host.reconfigure(successor);
      const next = { ...member, manifest: successor, secrets: changes.secrets ?? member.secrets };
      const earlier = [...predecessors, member.manifest];
      const onSwitch = (): void => {
        member = next;
        predecessors = earlier;
      };
      await host.reconfigure(successor, { ...setUp(next, earlier), onSwitch });
    },
    close: () => host.close(),
  };
}

function checkOptions(options: OpenReplicaOptions): void {
  expectKnownOptions(options, {
    ...MEMBER_OPTIONS,
    machine: true,
    store: true,
    engine: true,
    predecessors: true,
    log: true,
    checkpointInterval: true,
    keyRetention: true,
    onEvent: true,
  });
  const { machine, store, engine = 'linear', log = 'existing' } = options;
  if (typeof machine?.execute !== 'function' || typeof machine.kinds !== 'object') {
    throwOptionError('machine', 'is not a state machine: it needs `kinds` and `execute`');
  }
  if (typeof store?.transact !== 'function') {
    throwOptionError('store', 'is not a store, such as `await SqliteStore.open(file)`');
  }
  choiceOption('engine', engine, ENGINE_NAMES);
  choiceOption('log', log, ['new', 'existing', 'lost']);
  for (const name of ['checkpointInterval', 'keyRetention'] as const) {
    integerOption(name, options[name] ?? 1, 1, Number.MAX_SAFE_INTEGER);
  }
}

function eventOf(output: ReplicaOutput, { banks }: Manifest): ReplicaEvent | null {
  const nameOf = (index: number): string => banks[index]!.id;
  switch (output.type) {
    case 'executed':
      return { type: 'executed', index: output.index };
    case 'restored':
      return { type: 'executed', index: output.checkpoint.index };
    case 'leader':
      return {
        type: 'leader',
        view: output.view,
        bank: output.leader === null ? null : nameOf(output.leader),
      };
    case 'proven':
      return { type: 'evidence', bank: nameOf(output.replica), proof: output.proof };
    case 'suspected':
      return { type: 'suspected', bank: nameOf(output.replica), reason: output.reason };
    default:
      return null;
  }
}

/** The methods of a replica and of its state that a bank has, each of which returns a promise. */
export type LogCalls<
  Calls = Pick<ReplicaHandle, 'submit' | 'outcomeOf' | 'checkpoint' | 'exportAudit'> &
    Pick<ReplicaHandle['state'], 'get' | 'scan'>,
> = {
  readonly [Name in keyof Calls]: Calls[Name] extends (...args: infer Arguments) => infer Result
    ? (...args: Arguments) => Promise<Awaited<Result>>
    : never;
};
