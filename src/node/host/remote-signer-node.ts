import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { Decoded } from '../../crypto/encoding/encoding.js';
import { encode } from '../../crypto/encoding/encoding.js';
import type { Base, BaseStore, BaseSummary } from '../../data/base/base.js';
import type { Claims } from '../../data/base/claims.js';
import type { Dataset } from '../../data/records/dataset.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import type { ReconfigurationSignature } from '../../protocol/reconfiguration/reconfiguration.js';
import type { Output, SealedOutput } from '../../protocol/wire/effects.js';
import type { SubmissionStatus, SubmitOptions } from '../../replication/client/submission.js';
import type { ReplicaStatus } from '../../replication/log/replica.js';
import type { Health } from '../../replication/monitor/metrics.js';
import type { AuditDocument } from '../../replication/operations/audit-export.js';
import { completeOperation, type OperationInput } from '../../replication/operations/operation.js';
import type { OperationOutcome } from '../../replication/operations/outcome.js';
import type { ScanOptions } from '../../replication/operations/state-machine.js';
import type { StateItem } from '../../replication/state/node.js';
import { SerialQueue } from '../../system/serial-queue.js';
import type { NodeOprf, OprfEvent } from '../oprf/types.js';
import type { HostedDecision } from '../replication/decision-host.js';
import type { StoredBases } from '../storage/base-store.js';
import { asClaims, encodeClaims } from '../storage/claims-segments.js';
import { type FileSystem, nodeFileSystem } from '../storage/file-system.js';
import { fileOperation } from '../storage/log-error.js';
import { openBankBases } from '../storage/store.js';
import { copyBase } from './base-copy.js';
import { channelRefusal, decodeFrame, encodeFrame } from './channels.js';
import type { Node } from './node.js';
import { type Signer, signerError } from './signer.js';
import {
  decisionRequestCodec,
  epochRequestCodec,
  replicaRequestCodec,
  type SignerSealedOutput,
  type VoteRequest,
} from './signer-requests.js';
import type { Transport } from './transport.js';
import { expectWait, type WaitOptions } from './wait.js';

/** The options of a {@link RemoteSignerNode}. */
export interface RemoteSignerNodeOptions {
  /** The manifest of the bank's consortium. */
  readonly manifest: Manifest;
  /** The signer that holds the bank's keys. It is closed with the node. */
  readonly signer: Signer;
  /** The folder for the host's copy of the signer's bases. It is created if missing. */
  readonly directory: string;
  /** The file system; `nodeFileSystem` by default. */
  readonly fileSystem?: FileSystem;
  /** The links to the other banks. Every one of them must also run a signer, local or remote. */
  readonly transport: Transport;
  /**
   * Receives the outputs of epochs, except the requests for work that the signer handles itself (`reconcile`,
   * `records-request`, `prove`, `verify`, `history-request`).
   */
  readonly onOutput?: (output: Output) => void;
  /** Receives the events of the OPRF client and server. */
  readonly onOprf?: (event: OprfEvent) => void;
  /** Receives the events of the signer's other services. */
  readonly onEvent?: (service: string, event: unknown) => void;
  /**
   * Called once if the signer stops or becomes unreachable. Close this node then, and open a new one when the
   * signer is back.
   */
  readonly onFailure?: (failure: unknown) => void;
}

type SignerStatus = Pick<Node, 'epoch' | 'next' | 'abstains' | 'evidence'> & {
  readonly base: BaseSummary | null;
};

/** An event of the signer's epoch service. */
type EpochEvent =
  | Exclude<Output, SealedOutput>
  | SignerSealedOutput
  | { readonly type: 'oprf'; readonly event: OprfEvent };

/**
 * A bank's host that holds no secret key and no log. It carries messages, supplies records and receives
 * results. The protocol runs in the {@link Signer}, whose errors any method may reject with. An epoch
 * continues in the signer while no host is connected. The signer has its own bases, and the host keeps a copy of
 * those that it needs.
 */
export class RemoteSignerNode {
  /** Keeps outputs in order while a base is copied. */
  readonly #queue = new SerialQueue();

  private constructor(
    private readonly options: RemoteSignerNodeOptions,
    private readonly storedBases: StoredBases,
  ) {}

  /**
   * Starts the transport and connects it to the signer.
   * @throws `LogError`, or whatever the transport throws
   */
  static async open(options: RemoteSignerNodeOptions): Promise<RemoteSignerNode> {
    const { directory, fileSystem = nodeFileSystem } = options;
    await fileOperation(directory, 'mkdir', () => fileSystem.makeDirectory(directory));
    const bases = openBankBases(options);
    const node = new RemoteSignerNode(options, bases);
    try {
      await node.#connect();
      return node;
    } catch (error) {
      bases.close();
      throw error;
    }
  }

  async #connect(): Promise<void> {
    const { signer, transport, onOutput, onOprf, onEvent, onFailure } = this.options;
    await transport.start((from, bytes) => {
      const { channel, message } = decodeFrame(bytes);
      try {
        if (channel === 'signer') signer.deliver(from, message);
        else onOutput?.(channelRefusal(from, channel));
      } catch (error) {
        // The listener threw. The error must not reach the transport.
        onFailure?.(error);
      }
    });
    signer.attach({
      send: (to, bytes) => transport.send(to, encodeFrame('signer', bytes)),
      event: (service, event) => {
        if (service !== 'epochs') return onEvent?.(service, event);
        const output = event as EpochEvent;
        if (output.type === 'oprf') return onOprf?.(output.event);
        this.#inBackground(async () => {
          const complete = output.type === 'sealed' ? await this.#withBase(output) : output;
          onOutput?.(complete);
        });
      },
      failed: (failure) => onFailure?.(failure),
    });
  }

  /** Returns the bank's progress and the evidence that it holds, once all earlier outputs have been passed on. */
  async status(): Promise<SignerStatus> {
    const status = await this.#epochs<SignerStatus>({ type: 'status' });
    await this.#queue.settled();
    return status;
  }

  /** The host's copies of bases. They are readable until the node is closed. */
  get bases(): BaseStore {
    return this.storedBases;
  }

  /** Returns the base of an epoch. Returns null if it is not the first unsealed one, or the signer is fetching the base. */
  async baseOf(epoch: number): Promise<Base | null> {
    const { next, base } = await this.status();
    return next.epoch === epoch && base ? this.#queue.run(() => this.#copy(base)) : null;
  }

  /** Deletes the copies that were stored before the base with this root. The signer prunes its own bases. */
  pruneBases(before: Uint8Array): void {
    this.#inBackground(async () => this.bases.pruneBefore(before));
  }

  /** Like {@link Node.reconcile}. Over a socket, the claims are limited to 256 MiB. */
  async reconcile(
    records: Dataset | Claims,
    options: Pick<WaitOptions, 'epoch' | 'run'> = {},
  ): Promise<SealedOutput> {
    expectWait(options);
    const claims = this.#encode(asClaims(records, this.bases));
    const { epoch = null, run = null } = options;
    const request = { type: 'reconcile' as const, claims, epoch, run };
    const sealed = await this.#epochs<SignerSealedOutput>(request);
    return this.#queue.run(() => this.#withBase(sealed));
  }

  /** Like {@link Node.oprf}. The signer holds the key share, the usage counts and the cached elements. */
  get oprf(): NodeOprf | null {
    return (
      this.options.manifest.oprf && {
        evaluate: async (claims) => this.#epochs({ type: 'oprf-evaluate', claims: this.#encode(claims) }),
        transcript: (keyDigest) => this.#epochs({ type: 'oprf-transcript', keyDigest }),
        status: () => this.#epochs({ type: 'oprf-status' }),
      }
    );
  }

  /** Like {@link Node.withdraw}. */
  withdraw(epoch: number, run: number): Promise<void> {
    return this.#epochs({ type: 'withdraw', epoch, run });
  }

  /** Like {@link Node.catchUp}. */
  catchUp(): Promise<void> {
    return this.#epochs({ type: 'catch-up' });
  }

  /** Like {@link Node.history}. */
  history(epoch: number): Promise<Uint8Array[] | null> {
    return this.#epochs({ type: 'history', epoch });
  }

  /**
   * Returns the bank's 64-byte signature on an epoch's result root, which receipts need. The root comes from
   * the seal in the signer's own store.
   * @throws `SIGNER_REFUSED`
   */
  signRoot(epoch: number): Promise<Uint8Array> {
    return this.#epochs({ type: 'sign-root', epoch });
  }

  /**
   * Waits for the seal of the last epoch that a host requested. Returns null if none was requested since the
   * signer started. A host calls this after reconnecting.
   */
  async latest(): Promise<SealedOutput | null> {
    const sealed = await this.#epochs<SignerSealedOutput | null>({ type: 'latest' });
    return sealed && this.#queue.run(() => this.#withBase(sealed));
  }

  /** Like {@link Node.signReconfiguration}. The signer's operator must have configured this successor. */
  signReconfiguration(successor: Manifest, epoch: number): Promise<ReconfigurationSignature> {
    return this.#epochs({ type: 'succeed', successor: successor.consortiumId, epoch });
  }

  /**
   * Like `ReplicaHost.submit`, through the signer. If the connection to the signer fails, the operations may
   * still be executed, so pass an idempotency key.
   */
  async submit(
    operations: readonly OperationInput[],
    { atomic = true, idempotencyKey }: SubmitOptions = {},
  ): Promise<readonly OperationOutcome[]> {
    const key = idempotencyKey ?? null;
    return this.#replica({ type: 'submit', operations: operations.map(completeOperation), atomic, key });
  }

  /** Like `ReplicaHost.outcomeOf`. */
  outcomeOf(key: string): Promise<SubmissionStatus> {
    return this.#replica({ type: 'outcome', key });
  }

  /** Returns the value under a key in the replica's state, as of the last executed entry. */
  get(key: string): Promise<Uint8Array | null> {
    return this.#replica({ type: 'get', key });
  }

  /** Like `StateReader.scan`, on the replica's state as of the last executed entry. */
  scan(
    prefix: string,
    { after = '', limit = Number.MAX_SAFE_INTEGER }: ScanOptions = {},
  ): Promise<readonly StateItem[]> {
    return this.#replica({ type: 'scan', prefix, after, limit });
  }

  /** Like `ReplicaHost.checkpoint`. */
  checkpoint(): Promise<void> {
    return this.#replica({ type: 'checkpoint' });
  }

  /** Like `ReplicaHost.status`. */
  replicaStatus(): Promise<ReplicaStatus & Readonly<Record<'intact', boolean>>> {
    return this.#replica({ type: 'status' });
  }

  /** Like `ReplicaHost.health`. */
  health(): Promise<Health> {
    return this.#replica({ type: 'health' });
  }

  /** Like `ReplicaHost.metrics`. */
  metrics(): Promise<string> {
    return this.#replica({ type: 'metrics' });
  }

  /** Like `ReplicaHost.exportAudit`. */
  exportAudit(from = 0): Promise<AuditDocument> {
    return this.#replica({ type: 'audit', from });
  }

  /**
   * Casts a vote, and returns the decision's state after it. The decision's outputs go to `onEvent`, each
   * with its `id`.
   * @throws `DecisionError`
   */
  vote(vote: VoteRequest): Promise<HostedDecision> {
    return this.#decisions({ ...vote, type: 'vote' });
  }

  /**
   * Returns a decision's state, or null if the signer has not heard of it.
   */
  decision(id: string): Promise<HostedDecision | null> {
    return this.#decisions({ type: 'result', id });
  }

  /** Returns the states of all decisions that the signer knows. */
  decisions(): Promise<HostedDecision[]> {
    return this.#decisions({ type: 'list' });
  }

  /** Closes the signer and stops the links. */
  async close(): Promise<void> {
    try {
      await this.options.signer.close();
    } finally {
      await this.#queue.settled();
      this.storedBases.close();
      await this.options.transport.stop();
    }
  }

  #inBackground(work: () => Promise<void>): void {
    this.#queue.run(work).catch((error) => this.options.onFailure?.(error));
  }

  #copy(summary: BaseSummary): Promise<Base | null> {
    return copyBase(this.bases, summary, (parts) => this.#epochs({ type: 'base-parts', ...parts }));
  }

  /** Copies the base of a result. If the signer no longer has it, only the seal remains. */
  async #withBase({ outcome, ...sealed }: SignerSealedOutput): Promise<SealedOutput> {
    const base = outcome && (await this.#copy(outcome.base));
    return { ...sealed, outcome: outcome && base && { ...outcome, base } };
  }

  #encode(claims: Claims): Uint8Array[] {
    if (!equalBytes(claims.records.schema.digest, this.options.manifest.schema.digest))
      throw signerError(
        { code: 'SIGNER_OPTION', option: 'dataset' },
        "the records' schema differs from the manifest's",
      );
    return [...encodeClaims(claims)];
  }

  async #epochs<T>(request: Decoded<typeof epochRequestCodec>): Promise<T> {
    return (await this.options.signer.call('epochs', encode(epochRequestCodec, request))) as T;
  }

  async #decisions<T>(request: Decoded<typeof decisionRequestCodec>): Promise<T> {
    return (await this.options.signer.call('decisions', encode(decisionRequestCodec, request))) as T;
  }

  async #replica<T>(request: Decoded<typeof replicaRequestCodec>): Promise<T> {
    return (await this.options.signer.call('replica', encode(replicaRequestCodec, request))) as T;
  }
}
