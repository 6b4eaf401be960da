/**
 * The execution layer of the operations log. It defines operations, batches and entries, validates them,
 * applies them to the application's state machine exactly once, and records them in a hash-chained audit log.
 * The executor is the only part that changes the store.
 */

import { equalBytes } from '../../../../crypto/encoding/bytes.js';
import { encode } from '../../../../crypto/encoding/encoding.js';
import { ConcordatError, messageOf } from '../../../../errors/error.js';
import type { Checkpoint } from '../engine/engine.js';
import { valueOrCode } from '../engine/engine.js';
import {
  APPLIED,
  type AuditAnchor,
  anchorOf,
  auditName,
  CONSORTIUM,
  checkpointName,
  checkpointOf,
  END,
  garbageCodec,
  garbageName,
  headerRoot,
  nodeName,
  readHeader,
  type StateHeader,
  type StoredHeader,
  storeAnchor,
  storedHeaderCodec,
} from '../state/layout.js';
import { type StateItem, weightOf } from '../state/node.js';
import { readSnapshotParts, SnapshotInstaller } from '../state/snapshot.js';
import type { OperationStore } from '../state/store.js';
import { decodeFromStore, throwStoreForeign } from '../state/store.js';
import { rootOf, StateTree } from '../state/tree.js';
import { supportsSchema } from './admission.js';
import { auditHead, emptyAudit, encodeAudit } from './audit.js';
import { BankRecords } from './bank-records.js';
import { bankIdOf, consentsIn, isConsent, isKnownManifest, recordConsent } from './configuration.js';
import { takeEntry } from './entry.js';
import { AuditInspector, StateInspector } from './inspection.js';
import { batchDigest, type SignedBatch } from './operation.js';
import { type ExecutionRules, executeBatch } from './outcome.js';
import type { ScanOptions, StateReader, WritableState } from './state-machine.js';
import type { BatchResult, ExecutorTask, TaskAnswer } from './task.js';

/**
 * The reason why an entry could not be executed. The replica stops, because skipping the entry would make it
 * diverge.
 */
export type ExecutionError =
  /** The entry does not follow the last executed one. This is a mistake of the host. */
  | { readonly code: 'ENTRY_OUT_OF_ORDER'; readonly index: number; readonly expected: number }
  /**
   * The entry does not decode: the local log is corrupt, or the leader of a crash-tolerant engine misbehaved.
   */
  | { readonly code: 'ENTRY_UNREADABLE'; readonly index: number; readonly reason: string }
  /**
   * The state machine does not support an operation in the entry. Restart with a newer state machine on the
   * same store.
   */
  | {
      readonly code: 'ENTRY_UNKNOWN_SCHEMA';
      readonly index: number;
      readonly kind: string;
      readonly schema: number;
    };

/** The options of an {@link Executor}. */
export interface ExecutorOptions extends ExecutionRules {
  /** This replica's own store. */
  readonly store: OperationStore;
  /** The 32-byte id of the log's first manifest. A store that belongs to another consortium is refused. */
  readonly consortium: Uint8Array;
  /**
   * The number of operations after which a checkpoint is due at the latest, equal at all replicas. Default:
   * {@link CHECKPOINT_INTERVAL}.
   */
  readonly interval?: number;
  /**
   * An idempotency key is kept until its bank has had this many more operations executed under keys. It must
   * be the same at all replicas. Default: 1,000,000.
   */
  readonly keyRetention?: number;
}

/** The default number of operations between checkpoints. */
export const CHECKPOINT_INTERVAL = 10_000;
/**
 * The most entries between checkpoints. It is half of PBFT's window, and bounds the replay after a restart.
 */
export const CHECKPOINT_ENTRIES = 100;
/**
 * The bytes of entries and of changed items after which a checkpoint is due. It bounds the memory that the
 * log and the unwritten state take.
 */
export const CHECKPOINT_BYTES = 1 << 24;

/** The least that a change counts for. However short it is, it keeps a whole leaf in memory. */
const MIN_CHANGE_BYTES = 256;

/** The prefix of the state machine's keys in the tree. */
const APPLICATION = 'app/';

/**
 * The most old checkpoints, and the most lists of unused tree nodes, that one `release` task removes. The
 * rest is removed after the next stable checkpoint.
 */
const MAX_RELEASED = 1000;

/**
 * The work since the last checkpoint. It exists only in memory, and is rebuilt by executing the entries
 * again.
 */
interface Unwritten {
  entries: number;
  operations: number;
  bytes: number;
  /** The encoded audit records, by entry. */
  readonly audit: Map<number, Uint8Array>;
  auditHead: Uint8Array;
}

/**
 * Executes entries in memory, and writes to the store only at checkpoints: the state, the batch results and
 * the audit log, in one transaction. After a restart it continues from the last checkpoint, and the engine
 * delivers the later entries again from its write-ahead log.
 *
 * A checkpoint follows the entry that reaches `interval` operations, 100 entries or 16 MiB since the last
 * one, any entry with an empty batch, which is how a bank asks for one, and the entry that closes the log.
 *
 * The executor performs a `Replica`'s tasks one at a time. If the store fails during an entry, the executor
 * falls back to its last checkpoint, as after a restart.
 */
export class Executor implements StateReader {
  /** @internal The banks' batch results and idempotency keys. */
  readonly records: BankRecords;
  readonly #store: OperationStore;
  /** The latest stored checkpoint, or null before the first. */
  #stored!: StoredHeader | null;
  #unwritten!: Unwritten;
  #tree!: StateTree;
  #installer: SnapshotInstaller | null = null;
  readonly #stateInspector: StateInspector;
  readonly #auditInspector: AuditInspector;

  /** @throws `STORE_FOREIGN` or `STORE_CORRUPT` */
  constructor(private readonly options: ExecutorOptions) {
    const { store, consortium } = options;
    this.#store = store;
    const owner = store.get(CONSORTIUM);
    if (owner && !equalBytes(owner, consortium)) throwStoreForeign('it belongs to another consortium');
    if (!owner) store.transact(new Map([[CONSORTIUM, consortium]]));
    this.#load();
    this.#deleteOrphans();
    this.records = new BankRecords(
      { get: (key) => this.#tree.get(key), set: (key, value) => this.#set(key, value) },
      (bank) => bankIdOf(options.configuration, bank),
      options.keyRetention,
    );
    this.#stateInspector = new StateInspector(store);
    this.#auditInspector = new AuditInspector(store);
  }

  /** The index of the last executed entry, or 0. Pass it as `EngineOptions.applied`. */
  get applied(): number {
    return this.#header.index + this.#unwritten.entries;
  }

  /** The most entries between two checkpoints. Pass it as `EngineOptions.interval`. */
  get interval(): number {
    return Math.min(this.options.interval ?? CHECKPOINT_INTERVAL, CHECKPOINT_ENTRIES);
  }

  /** The stored checkpoints, oldest first. They are reported to the engine again after a restart. */
  get checkpoints(): readonly Omit<Checkpoint, 'proof'>[] {
    return this.#store.names('checkpoint/', `checkpoint/${END}`, 1 << 20).map((name) => {
      const { header } = readHeader(this.#store, name)!;
      return { index: header.index, root: headerRoot(header) };
    });
  }

  /** The last stable checkpoint that this replica has reached, with its proof, or null. */
  get stable(): Checkpoint | null {
    const anchor = anchorOf(this.#store);
    return anchor && checkpointOf(anchor);
  }

  /** The id of the manifest for which the log is closed, or null while it is open. */
  get successor(): Uint8Array | null {
    const { configuration } = this.options;
    const { successor } = this.#header;
    return successor && configuration && !isKnownManifest(configuration, successor) ? successor : null;
  }

  /** The id of the successor to which each bank consents, by bank. It requires a configuration. */
  get consents(): Map<number, Uint8Array> {
    return consentsIn(this.#tree, this.options.configuration!);
  }

  /**
   * @internal Returns the header of a checkpoint with its proof if the log is closed there, otherwise null.
   */
  finalAnchor({ index, proof }: Checkpoint): AuditAnchor | null {
    return this.successor && index === this.applied ? { header: this.#header, proof } : null;
  }

  /** Returns the current value of a state machine's key, or null. */
  get(key: string): Uint8Array | null {
    return this.#tree.get(APPLICATION + key);
  }

  /**
   * Returns the state machine's current keys with this prefix, and their values. See
   * {@link StateReader.scan}.
   */
  scan(prefix: string, { after, limit = Number.POSITIVE_INFINITY }: ScanOptions = {}): readonly StateItem[] {
    // No string sorts between `after` and `after` followed by a zero.
    const from = `${APPLICATION}${after ?? ''}\0`;
    return this.#tree
      .scan(APPLICATION + prefix, from, limit)
      .map(({ key, value }) => ({ key: key.slice(APPLICATION.length), value }));
  }

  /** The current head of the audit log's hash chain. */
  get auditHead(): Uint8Array {
    return this.#unwritten.auditHead;
  }

  /**
   * Performs one of a replica's tasks and returns the answer.
   * @throws {@link ExecutionError}, `STORE_CORRUPT`, or whatever the store throws
   */
  perform(task: ExecutorTask): TaskAnswer {
    switch (task.type) {
      case 'execute':
        return this.#execute(task.index, task.payload);
      case 'flush':
        return { ...task, type: 'flushed' };
      case 'find':
        return {
          ...task,
          type: 'found',
          result: this.records.resultOf(task.bank, task.number),
          last: this.records.lastNumber(task.bank),
        };
      case 'release':
        return this.#release(task.index, task.stable);
      case 'read': {
        const stored = readHeader(this.#store, checkpointName(task.index));
        const parts = stored && readSnapshotParts(this.#store, stored, task.positions);
        return { type: 'read', to: task.to, requestId: task.requestId, parts };
      }
      case 'fetch':
        this.#abortInstallation();
        this.#installer = new SnapshotInstaller(
          this.#store,
          this.#stored && rootOf(this.#stored),
          task.checkpoint,
        );
        return this.#continueInstallation(this.#installer);
      case 'take':
        return this.#installParts(task.from, task.parts);
      case 'inspect':
        return {
          type: 'inspected',
          nodes: this.#stored ? this.#stateInspector.step(rootOf(this.#stored)) : 0,
          records: this.#auditInspector.step(this.#header.audit),
        };
    }
  }

  /** The header of the latest stored checkpoint, or of the initial state. */
  get #header(): StateHeader {
    return this.#stored?.header ?? emptyHeader(this.options.consortium);
  }

  #execute(index: number, payload: Uint8Array): TaskAnswer {
    if (this.successor) return { type: 'discarded' };
    this.#abortInstallation();
    const expected = this.applied + 1;
    if (index !== expected) refuse({ code: 'ENTRY_OUT_OF_ORDER', index, expected });
    const batches = this.#decodeBatches(index, payload);
    try {
      const results = batches.map((signed) => this.#executeBatch(signed));
      const successor = this.#recordConsents(batches, results);
      const unwritten = this.#unwritten;
      unwritten.entries++;
      unwritten.operations += batches.reduce((sum, { batch }) => sum + batch.operations.length, 0);
      unwritten.bytes += payload.length;
      if (batches.length > 0) {
        const record = auditRecordOf(unwritten.auditHead, index, batches, results, this.options);
        unwritten.audit.set(index, record);
        unwritten.auditHead = auditHead(record);
      }
      const root = successor || this.#isCheckpointDue(batches) ? this.#writeCheckpoint(successor) : null;
      return { type: 'executed', index, results, root, ...(successor && { successor }) };
    } catch (error) {
      // The entry may be half applied in memory.
      this.#load();
      throw error;
    }
  }

  /** Records the consents in an entry. Returns the first successor that gains a quorum, or null. */
  #recordConsents(batches: readonly SignedBatch[], results: readonly BatchResult[]): Uint8Array | null {
    const { configuration } = this.options;
    for (const [i, { batch }] of batches.entries()) {
      if (!configuration || results[i]!.status !== 'executed' || !isConsent(batch)) continue;
      const successor = recordConsent(batch, this.#tree, configuration);
      if (successor) return successor;
    }
    return null;
  }

  /** Returns whether a checkpoint follows the entry with these batches. All replicas decide alike. */
  #isCheckpointDue(batches: readonly SignedBatch[]): boolean {
    const { entries, operations, bytes } = this.#unwritten;
    return (
      operations >= (this.options.interval ?? CHECKPOINT_INTERVAL) ||
      entries >= this.interval ||
      bytes >= CHECKPOINT_BYTES ||
      batches.some(({ batch }) => batch.operations.length === 0)
    );
  }

  /** Hashes and stores all that has changed since the last checkpoint. Returns the new checkpoint's root. */
  #writeCheckpoint(successor: Uint8Array | null): Uint8Array {
    const index = this.applied;
    const changes = this.#auditChanges();
    const { root, replaced } = this.#tree.write(index, changes);
    if (replaced.length > 0) changes.set(garbageName(index), encode(garbageCodec, replaced));
    const operations = this.#header.operations + this.#unwritten.operations;
    const header = { index, operations, state: root.digest, audit: this.auditHead, successor };
    const stored = { header, address: root.address };
    const encoded = encode(storedHeaderCodec, stored);
    changes.set(APPLIED, encoded);
    changes.set(checkpointName(index), encoded);
    this.#store.transact(changes);
    this.#continueFrom(stored);
    return headerRoot(header);
  }

  /** Starts a transaction with the audit records that are not stored yet. */
  #auditChanges(): Map<string, Uint8Array | null> {
    return new Map([...this.#unwritten.audit].map(([index, record]) => [auditName(index), record]));
  }

  /**
   * Changes a key of the tree, and counts its bytes towards the next checkpoint. Returns the previous value.
   */
  #set(key: string, value: Uint8Array | null): Uint8Array | null {
    this.#unwritten.bytes += Math.max(weightOf(key, value), MIN_CHANGE_BYTES);
    return this.#tree.set(key, value);
  }

  #decodeBatches(index: number, payload: Uint8Array): readonly SignedBatch[] {
    const batches = valueOrCode(() => takeEntry(payload));
    if (typeof batches === 'string') refuse({ code: 'ENTRY_UNREADABLE', index, reason: batches });
    // Replicas that know the schema will execute the operation, so failing it here would make this replica
    // diverge.
    for (const { kind, schema } of batches.flatMap(({ batch }) =>
      isConsent(batch) ? [] : batch.operations,
    )) {
      if (!supportsSchema(this.options.machine, kind, schema)) {
        refuse({ code: 'ENTRY_UNKNOWN_SCHEMA', index, kind, schema });
      }
    }
    return batches;
  }

  #executeBatch(signed: SignedBatch): BatchResult {
    const state: WritableState = {
      get: (key) => this.get(key),
      scan: (prefix, options) => this.scan(prefix, options),
      replace: (key, value) => this.#set(APPLICATION + key, value),
    };
    return this.records.executeOnce(signed, (batch) => executeBatch(batch, state, this.options));
  }

  #release(index: number, stable: Checkpoint | undefined): TaskAnswer {
    const garbage = this.#store.names('garbage/', garbageName(index + 1), MAX_RELEASED);
    const old = this.#store.names('checkpoint/', checkpointName(index), MAX_RELEASED);
    const nodes = garbage.flatMap((name) =>
      decodeFromStore(garbageCodec, name, this.#store.get(name)!).map(nodeName),
    );
    const changes = new Map<string, Uint8Array | null>(
      [...garbage, ...old, ...nodes].map((name) => [name, null]),
    );
    if (stable) storeAnchor(this.#store, stable, changes);
    this.#store.transact(changes);
    return { type: 'released', index };
  }

  #installParts(from: number, parts: readonly Uint8Array[]): TaskAnswer {
    const installer = this.#installer;
    // The transfer has ended, so this is a late response.
    if (!installer) return { type: 'wanted', index: this.applied, positions: [] };
    if (installer.install(parts) === null) return this.#continueInstallation(installer);
    return { type: 'refuted', from, positions: installer.positions };
  }

  #continueInstallation(installer: SnapshotInstaller): TaskAnswer {
    const { checkpoint, positions } = installer;
    if (positions.length > 0) return { type: 'wanted', index: checkpoint.index, positions };
    const changes = this.#auditChanges();
    installer.finish(changes);
    this.#store.transact(changes);
    this.#installer = null;
    this.#load();
    const { successor } = this;
    return { type: 'restored', checkpoint, ...(successor && { successor }) };
  }

  /** Discards an incomplete state transfer, which execution or a new transfer supersedes. */
  #abortInstallation(): void {
    if (!this.#installer) return;
    this.#deleteOrphans();
    this.#installer = null;
  }

  /** Deletes the nodes that an incomplete state transfer left behind. */
  #deleteOrphans(): void {
    const first = nodeName({ index: this.#header.index + 1, serial: 0 });
    for (;;) {
      const orphans = this.#store.names(first, `node/${END}`, 1000);
      if (orphans.length === 0) return;
      this.#store.transact(new Map(orphans.map((name) => [name, null])));
    }
  }

  /** Returns to the latest stored checkpoint. */
  #load(): void {
    const stored = readHeader(this.#store, APPLIED);
    this.#tree = new StateTree(this.#store, stored && rootOf(stored));
    this.#continueFrom(stored);
  }

  #continueFrom(stored: StoredHeader | null): void {
    this.#stored = stored;
    this.#unwritten = {
      entries: 0,
      operations: 0,
      bytes: 0,
      audit: new Map(),
      auditHead: this.#header.audit,
    };
  }
}

/** Builds the encoded audit record of an entry. */
function auditRecordOf(
  previous: Uint8Array,
  index: number,
  batches: readonly SignedBatch[],
  results: readonly BatchResult[],
  { configuration }: ExecutionRules,
): Uint8Array {
  return encodeAudit({
    previous,
    index,
    batches: batches.map((signed, i) => {
      const { bank, number, status, outcomes } = results[i]!;
      const digest = status === 'executed' ? results[i]!.digest! : batchDigest(signed);
      const executed = status === 'executed' ? signed.batch.operations : [];
      const operations = executed.map(({ kind, schema, classification, compliance, access }, j) => {
        const outcome = outcomes![j]!;
        const code = outcome.type === 'done' ? null : outcome.code;
        return { kind, schema, classification, compliance, access, outcome: outcome.type, code };
      });
      return { bank: bankIdOf(configuration, bank), number, digest, status, operations };
    }),
  });
}

const emptyHeader = (consortium: Uint8Array): StateHeader => ({
  index: 0,
  operations: 0,
  state: new Uint8Array(32),
  audit: emptyAudit(consortium),
  successor: null,
});

function refuse(detail: ExecutionError): never {
  throw new ConcordatError<ExecutionError>(detail, messageOf(detail));
}
