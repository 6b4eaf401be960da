import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { Decoded } from '../../crypto/encoding/encoding.js';
import { encode } from '../../crypto/encoding/encoding.js';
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
import type { NodeOprf, OprfEvent } from '../oprf/types.js';
import type { HostedDecision } from '../replication/decision-host.js';
import { channelRefusal, decodeFrame, encodeFrame } from './channels.js';
import type { Node } from './node.js';
import { type Signer, signerError } from './signer.js';
import {
  decisionRequestCodec,
  epochRequestCodec,
  replicaRequestCodec,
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

/**
 * A bank's host that holds no secret key and no log. It carries messages, supplies records and receives
 * results. The protocol runs in the {@link Signer}, whose errors any method may reject with. An epoch
 * continues in the signer while no host is connected.
 */
export class RemoteSignerNode {
  private constructor(private readonly options: RemoteSignerNodeOptions) {}

  /**
   * Starts the transport and connects it to the signer.
   * @throws whatever the transport throws
   */
  static async open(options: RemoteSignerNodeOptions): Promise<RemoteSignerNode> {
    const { signer, transport, onOutput, onOprf, onEvent, onFailure } = options;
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
        const output = event as Output | { readonly type: 'oprf'; readonly event: OprfEvent };
        return output.type === 'oprf' ? onOprf?.(output.event) : onOutput?.(output);
      },
      failed: (failure) => onFailure?.(failure),
    });
    return new RemoteSignerNode(options);
  }

  /** Returns the bank's progress and the evidence that it holds. */
  status(): Promise<Pick<Node, 'epoch' | 'next' | 'abstains' | 'evidence'>> {
    return this.#epochs({ type: 'status' });
  }

  /** Like {@link Node.reconcile}. Over a socket, the records are limited to 256 MiB. */
  async reconcile(
    dataset: Dataset,
    options: Pick<WaitOptions, 'epoch' | 'run' | 'overrideSets'> = {},
  ): Promise<SealedOutput> {
    expectWait(options);
    this.#expectSchema(dataset);
    const { epoch = null, run = null, overrideSets = [] } = options;
    return this.#epochs({ type: 'reconcile', dataset, epoch, run, overrideSets: [...overrideSets] });
  }

  /** Like {@link Node.oprf}. The signer holds the key share, the usage counts and the cached elements. */
  get oprf(): NodeOprf | null {
    return (
      this.options.manifest.oprf && {
        evaluate: async (dataset) =>
          this.#epochs({ type: 'oprf-evaluate', dataset: this.#expectSchema(dataset) }),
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
   * Like `Cosigner.sign`. The signer uses the seal in its own store and the consortium in its own
   * configuration.
   */
  cosign(epoch: number): Promise<Uint8Array> {
    return this.#epochs({ type: 'cosign', epoch });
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
  latest(): Promise<SealedOutput | null> {
    return this.#epochs({ type: 'latest' });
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
      await this.options.transport.stop();
    }
  }

  #expectSchema(dataset: Dataset): Dataset {
    if (!equalBytes(dataset.schema.digest, this.options.manifest.schema.digest))
      throw signerError(
        { code: 'SIGNER_OPTION', option: 'dataset' },
        "the records' schema differs from the manifest's",
      );
    return dataset;
  }

  async #epochs<T>(request: Decoded<ReturnType<typeof epochRequestCodec>>): Promise<T> {
    const { signer, manifest } = this.options;
    return (await signer.call('epochs', encode(epochRequestCodec(manifest.schema), request))) as T;
  }

  async #decisions<T>(request: Decoded<typeof decisionRequestCodec>): Promise<T> {
    return (await this.options.signer.call('decisions', encode(decisionRequestCodec, request))) as T;
  }

  async #replica<T>(request: Decoded<typeof replicaRequestCodec>): Promise<T> {
    return (await this.options.signer.call('replica', encode(replicaRequestCodec, request))) as T;
  }
}
