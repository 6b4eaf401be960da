import { equalBytes } from '../../crypto/encoding/bytes.js';
import { bytes, decode, encode, fixed, struct, u53 } from '../../crypto/encoding/encoding.js';
import { ConcordatError, isConcordatError, messageOf } from '../../crypto/encoding/error.js';
import type { Checkpoint } from '../engine/engine.js';
import { anchorOf, checkpointOf, storeAnchor } from '../state/anchor.js';
import { headerRoot, type StoredHeader, storedHeaderCodec } from '../state/header.js';
import { StateInspector } from '../state/inspection.js';
import { SnapshotInstaller } from '../state/installation.js';
import {
  APPLIED,
  auditName,
  CONSORTIUM,
  checkpointName,
  END,
  garbageCodec,
  garbageName,
  nodeName,
} from '../state/names.js';
import { BATCH_RESULT_PREFIX } from '../state/node.js';
import { readSnapshotParts } from '../state/parts.js';
import type { OperationStore } from '../state/store.js';
import { decodeFromStore, storeForeign } from '../state/store-error.js';
import { StateTree, type TreeRoot } from '../state/tree.js';
import { supportsSchema } from './admission.js';
import { auditHead, emptyAudit, encodeAudit } from './audit.js';
import { AuditInspector } from './audit-inspection.js';
import { takeEntry } from './entry.js';
import { BATCH_WINDOW, batchDigest, type SignedBatch } from './operation.js';
import { decodeOutcomes, type ExecutionRules, encodeOutcomes, executeBatch } from './outcome.js';
import type { StateReader } from './state-machine.js';
import type { BatchResult, ExecutorTask, TaskAnswer } from './task.js';

/** Why an entry was not executed. The replica stops there, since to pass over it would part it from the others. */
export type ExecutionError =
  /** It is not the entry after the last one: a mistake of the host. */
  | { readonly code: 'ENTRY_OUT_OF_ORDER'; readonly index: number; readonly expected: number }
  /** It does not decode: this replica's log was altered, or a leader that is trusted not to lie did. */
  | { readonly code: 'ENTRY_UNREADABLE'; readonly index: number; readonly reason: string }
  /** This program is older than the banks that submitted it: run a newer one on the same store. */
  | {
      readonly code: 'ENTRY_UNKNOWN_SCHEMA';
      readonly index: number;
      readonly kind: string;
      readonly schema: number;
    };

/** What an {@link Executor} works with. */
export interface ExecutorOptions extends ExecutionRules {
  /** Everything that is kept, of this replica alone. */
  readonly store: OperationStore;
  /** 32 bytes that name the consortium: a store of another one is refused. */
  readonly consortium: Uint8Array;
  /** Operations between checkpoints, the same at all replicas: {@link CHECKPOINT_INTERVAL} by default. */
  readonly interval?: number;
}

/** Operations after which the next checkpoint is due. */
export const CHECKPOINT_INTERVAL = 100;

/** What became of the last batch in a slot. */
const slotCodec = struct<{
  readonly number: number;
  readonly digest: Uint8Array;
  readonly outcomes: Uint8Array;
}>({
  number: u53,
  digest: fixed(32, 'digest'),
  outcomes: bytes(1 << 15, 'outcomes'),
});
const slotKey = (bank: number, number: number): string =>
  `${BATCH_RESULT_PREFIX}${bank}/${number % BATCH_WINDOW}`;
/** The highest number of a bank that was executed. */
const lastKey = (bank: number): string => `last/${bank}`;
/** Names of old states that are removed at one go: the rest goes with the next checkpoint. */
const MAX_RELEASED = 1000;

/**
 * Executes entries on a store, each in one transaction with everything that follows from it: state, what was done, audit log,
 * checkpoint. A replica that dies finds itself before an entry or after it.
 *
 * The only part of the log that has to do with a store. It performs what a `Replica` asks for, one task after the other; after an
 * exception nothing has changed, and the same task may be given again.
 */
export class Executor implements StateReader {
  readonly #store: OperationStore;
  #applied: StoredHeader;
  #tree: StateTree;
  #installer: SnapshotInstaller | null = null;
  readonly #stateInspector: StateInspector;
  #auditInspector: AuditInspector;

  /** @throws `STORE_FOREIGN` or `STORE_CORRUPT` */
  constructor(private readonly options: ExecutorOptions) {
    const { store, consortium } = options;
    this.#store = store;
    const owner = store.get(CONSORTIUM);
    if (owner && !equalBytes(owner, consortium)) storeForeign('it belongs to another consortium');
    if (!owner) store.transact(new Map([[CONSORTIUM, consortium]]));
    [this.#applied, this.#tree] = this.#read();
    this.#stateInspector = new StateInspector(store);
    this.#auditInspector = new AuditInspector(store);
  }

  /** Index of the last entry that was executed here, 0 for none: what `EngineOptions.applied` wants. */
  get applied(): number {
    return this.#applied.header.index;
  }

  /** Operations between checkpoints; an entry counts as one at least. */
  get interval(): number {
    return this.options.interval ?? CHECKPOINT_INTERVAL;
  }

  /** The checkpoints that are kept, oldest first: the engine is told of them again after a restart. */
  get checkpoints(): readonly Omit<Checkpoint, 'proof'>[] {
    return this.#store.names('checkpoint/', `checkpoint/${END}`, 1 << 20).map((name) => {
      const { header } = decodeFromStore(storedHeaderCodec, name, this.#store.get(name)!);
      return { index: header.index, root: headerRoot(header) };
    });
  }

  /** The last stable checkpoint that was executed here, with its proof; null before the first. */
  get stable(): Checkpoint | null {
    const anchor = anchorOf(this.#store);
    return anchor && checkpointOf(anchor);
  }

  /** The value of a key of the state machine after the last entry, null for none. */
  get(key: string): Uint8Array | null {
    return this.#tree.get(`app/${key}`);
  }

  /** The highest number of a bank's batches that was executed, 0 for none: a client that has lost its log goes on after it. */
  lastNumber(bank: number): number {
    const stored = this.#tree.get(lastKey(bank));
    return stored ? decode(u53, stored) : 0;
  }

  /** At most `limit` records of the audit log from entry `from` on, in order. */
  audit(from: number, limit: number): readonly Uint8Array[] {
    return this.#store.names(auditName(from), `audit/${END}`, limit).map((name) => this.#store.get(name)!);
  }

  /** Head of the audit log after the last entry. */
  get auditHead(): Uint8Array {
    return this.#applied.header.audit;
  }

  /**
   * Removes records of the audit log before entry `before`, at most 10,000: for a host that has put them elsewhere.
   * @returns how many
   */
  dropAudit(before: number): number {
    const names = this.#store.names('audit/', auditName(before), 10_000);
    this.#store.transact(new Map(names.map((name) => [name, null])));
    this.#auditInspector = new AuditInspector(this.#store);
    return names.length;
  }

  /**
   * Does what a replica asks for.
   * @throws {@link ExecutionError}, `STORE_CORRUPT`, or whatever the store throws
   */
  perform(task: ExecutorTask): TaskAnswer {
    try {
      return this.#perform(task);
    } catch (error) {
      // What was changed in memory only would be taken for stored by the next transaction.
      [this.#applied, this.#tree] = this.#read();
      throw error;
    }
  }

  #perform(task: ExecutorTask): TaskAnswer {
    switch (task.type) {
      case 'execute':
        return this.#execute(task.index, task.payload);
      case 'find':
        return {
          type: 'found',
          bank: task.bank,
          number: task.number,
          result: this.#earlierResult(task.bank, task.number),
          last: this.lastNumber(task.bank),
        };
      case 'release':
        return this.#release(task.index, task.stable);
      case 'read': {
        const stored = this.#store.get(checkpointName(task.index));
        const parts =
          stored &&
          readSnapshotParts(
            this.#store,
            decodeFromStore(storedHeaderCodec, checkpointName(task.index), stored),
            task.positions,
          );
        return { type: 'read', to: task.to, requestId: task.requestId, parts };
      }
      case 'fetch':
        this.#abortInstallation();
        this.#installer = new SnapshotInstaller(this.#store, this.#tree, task.checkpoint);
        return this.#continueInstallation(this.#installer);
      case 'take':
        return this.#installParts(task.from, task.parts);
      case 'inspect':
        return {
          type: 'inspected',
          nodes: this.applied === 0 ? 0 : this.#stateInspector.step(this.#root),
          records: this.#auditInspector.step(this.auditHead),
        };
    }
  }

  get #root(): TreeRoot {
    return { digest: this.#applied.header.state, index: this.#applied.rootIndex };
  }

  #execute(index: number, payload: Uint8Array): TaskAnswer {
    this.#abortInstallation();
    const { header } = this.#applied;
    if (index !== header.index + 1) refuse({ code: 'ENTRY_OUT_OF_ORDER', index, expected: header.index + 1 });
    const batches = this.#decodeBatches(index, payload);
    const changes = new Map<string, Uint8Array | null>();
    const results = batches.map((signed) => this.#executeBatch(signed));
    const record = batches.length > 0 ? auditRecordOf(header.audit, index, batches, results) : null;
    if (record) changes.set(auditName(index), record);
    const { root: top, replaced } = this.#tree.write(index, changes);
    if (replaced.length > 0) changes.set(garbageName(index), encode(garbageCodec, replaced));
    const operations = batches.reduce((sum, { batch }) => sum + batch.operations.length, 0);
    const since = header.sinceCheckpoint + Math.max(1, operations);
    const due = since >= this.interval;
    const next: StoredHeader = {
      header: {
        index,
        operations: header.operations + operations,
        sinceCheckpoint: due ? 0 : since,
        state: top.digest,
        audit: record ? auditHead(record) : header.audit,
      },
      rootIndex: top.index,
    };
    const stored = encode(storedHeaderCodec, next);
    changes.set(APPLIED, stored);
    if (due) changes.set(checkpointName(index), stored);
    this.#store.transact(changes);
    this.#applied = next;
    return { type: 'executed', index, results, root: due ? headerRoot(next.header) : null };
  }

  #decodeBatches(index: number, payload: Uint8Array): readonly SignedBatch[] {
    let batches: readonly SignedBatch[];
    try {
      batches = takeEntry(payload);
    } catch (error) {
      if (!isConcordatError(error)) throw error;
      return refuse({ code: 'ENTRY_UNREADABLE', index, reason: error.code });
    }
    // Whoever knows the schema executes it: to fail it here would part this replica from those.
    for (const { kind, schema } of batches.flatMap(({ batch }) => batch.operations))
      if (!supportsSchema(this.options.machine, kind, schema))
        refuse({ code: 'ENTRY_UNKNOWN_SCHEMA', index, kind, schema });
    return batches;
  }

  /** Executes a batch, unless one of its number was: this is what makes every operation happen once. */
  #executeBatch(signed: SignedBatch): BatchResult {
    const { bank, number } = signed.batch;
    const known = this.#earlierResult(bank, number);
    if (known) return known;
    const { outcomes, changes } = executeBatch(signed.batch, this, this.options);
    for (const { key, after } of changes) this.#tree.set(`app/${key}`, after);
    const digest = batchDigest(signed);
    const slot = encode(slotCodec, { number, digest, outcomes: encodeOutcomes(outcomes) });
    this.#tree.set(slotKey(bank, number), slot);
    if (number > this.lastNumber(bank)) this.#tree.set(lastKey(bank), encode(u53, number));
    return { bank, number, digest, status: 'executed', outcomes };
  }

  /** What became of a batch in an earlier entry; null when it was not executed. */
  #earlierResult(bank: number, number: number): BatchResult | null {
    const stored = this.#tree.get(slotKey(bank, number));
    if (!stored) return null;
    const slot = decode(slotCodec, stored);
    if (slot.number < number) return null;
    if (slot.number > number) return { bank, number, digest: null, status: 'expired', outcomes: null };
    return { bank, number, digest: slot.digest, status: 'repeated', outcomes: decodeOutcomes(slot.outcomes) };
  }

  #release(index: number, stable: Checkpoint | undefined): TaskAnswer {
    const garbage = this.#store.names('garbage/', garbageName(index + 1), MAX_RELEASED);
    const old = this.#store.names('checkpoint/', checkpointName(index), MAX_RELEASED);
    const nodes = garbage.flatMap((name) => decodeFromStore(garbageCodec, name, this.#store.get(name)!));
    const changes = new Map<string, Uint8Array | null>(
      [...garbage, ...old, ...nodes].map((name) => [name, null]),
    );
    if (stable) storeAnchor(this.#store, stable, changes);
    this.#store.transact(changes);
    return { type: 'released', index };
  }

  #installParts(from: number, parts: readonly Uint8Array[]): TaskAnswer {
    const installation = this.#installer;
    // Nothing is being fetched any more: an answer to an earlier question.
    if (!installation) return { type: 'wanted', index: this.applied, positions: [] };
    if (installation.install(parts) === null) return this.#continueInstallation(installation);
    return { type: 'refuted', from, positions: installation.positions };
  }

  #continueInstallation(installation: SnapshotInstaller): TaskAnswer {
    const { checkpoint, positions } = installation;
    if (positions.length > 0) return { type: 'wanted', index: checkpoint.index, positions };
    installation.finish();
    this.#installer = null;
    [this.#applied, this.#tree] = this.#read();
    return { type: 'restored', checkpoint };
  }

  /** What is executed, or fetched, now comes in the place of a state that nobody had whole. */
  #abortInstallation(): void {
    if (this.#installer) [this.#applied, this.#tree] = this.#read();
  }

  /** Where the store stands. What an installation left that did not end is removed. */
  #read(): [StoredHeader, StateTree] {
    this.#installer = null;
    const stored = this.#store.get(APPLIED);
    const applied = stored
      ? decodeFromStore(storedHeaderCodec, APPLIED, stored)
      : emptyHeader(this.options.consortium);
    for (;;) {
      const orphans = this.#store.names(nodeName(applied.header.index + 1, ''), `node/${END}`, 1000);
      if (orphans.length === 0) break;
      this.#store.transact(new Map(orphans.map((name) => [name, null])));
    }
    const root = stored ? { digest: applied.header.state, index: applied.rootIndex } : null;
    return [applied, new StateTree(this.#store, root)];
  }
}

/** The record of an entry in the audit log. */
function auditRecordOf(
  previous: Uint8Array,
  index: number,
  batches: readonly SignedBatch[],
  results: readonly BatchResult[],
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
      return { bank, number, digest, status, operations };
    }),
  });
}

const emptyHeader = (consortium: Uint8Array): StoredHeader => ({
  header: {
    index: 0,
    operations: 0,
    sinceCheckpoint: 0,
    state: new Uint8Array(32),
    audit: emptyAudit(consortium),
  },
  rootIndex: 0,
});

function refuse(detail: ExecutionError): never {
  throw new ConcordatError<ExecutionError>(detail, messageOf(detail));
}
