import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { Decoded } from '../../crypto/encoding/encoding.js';
import { encode } from '../../crypto/encoding/encoding.js';
import type { Dataset } from '../../data/records/dataset.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import type { ReconfigurationSignature } from '../../protocol/reconfiguration/reconfiguration.js';
import type { Output, SealedOutput } from '../../protocol/wire/effects.js';
import type { DecisionResult } from '../../replication/decisions/types.js';
import type { ReplicaStatus } from '../../replication/log/replica.js';
import type { Health } from '../../replication/monitor/metrics.js';
import type { AuditDocument } from '../../replication/operations/audit-export.js';
import type { Operation } from '../../replication/operations/operation.js';
import type { OperationOutcome } from '../../replication/operations/outcome.js';
import type { NodeOprf, OprfEvent } from '../oprf/types.js';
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
import type { WaitOptions } from './wait.js';

/** What a {@link RemoteSignerNode} runs on. */
export interface RemoteSignerNodeOptions {
  /** The manifest of the bank's consortium. */
  readonly manifest: Manifest;
  /** Who holds the keys. It is closed with the node. */
  readonly signer: Signer;
  /** Links to the other banks, all of which run a signer, in their host's process or apart. */
  readonly transport: Transport;
  /** Hears what happened in epochs; not the work that the signer does itself (`reconcile`, `prove`, `verify`, `recall`). */
  readonly onOutput?: (output: Output) => void;
  /** Hears what happened to tags. */
  readonly onOprf?: (event: OprfEvent) => void;
  /** Hears what happened in the other services. */
  readonly onEvent?: (service: string, event: unknown) => void;
  /** Hears, once, that the signer has stopped or is gone. Close this node then, and open another when it is back. */
  readonly onFailure?: (failure: unknown) => void;
}

/**
 * A bank's host without a secret key or a log: it has the links, brings the records, and takes the results. All else is the
 * {@link Signer}'s, whose errors every method may reject with. An epoch goes on there while no host is connected.
 */
export class RemoteSignerNode {
  private constructor(private readonly options: RemoteSignerNodeOptions) {}

  /** Joins links and signer. @throws what the transport throws */
  static async open(options: RemoteSignerNodeOptions): Promise<RemoteSignerNode> {
    const { signer, transport, onOutput, onOprf, onEvent, onFailure } = options;
    await transport.start((from, bytes) => {
      const { channel, message } = decodeFrame(bytes);
      try {
        if (channel === 'signer') signer.deliver(from, message);
        else onOutput?.(channelRefusal(from, channel));
      } catch (error) {
        // The listener threw, and a transport must not be thrown at.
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

  /** Where the bank stands in its epochs. */
  status(): Promise<Pick<Node, 'epoch' | 'next' | 'abstains' | 'evidence'>> {
    return this.#epochs({ type: 'status' });
  }

  /** As {@link Node.reconcile}. Over a socket the records may have 256 MiB. */
  async reconcile(
    dataset: Dataset,
    { epoch, overrideSets = [] }: Pick<WaitOptions, 'epoch' | 'overrideSets'> = {},
  ): Promise<SealedOutput> {
    this.#expectSchema(dataset);
    if (overrideSets.length > 0)
      return this.#epochs({ type: 'bring', dataset, epoch: epoch ?? null, overrideSets: [...overrideSets] });
    return this.#epochs(
      epoch === undefined ? { type: 'reconcile', dataset } : { type: 'begin', dataset, epoch },
    );
  }

  /** As {@link Node.oprf}. Share, counts and witnesses are the signer's. */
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

  /** As {@link Node.catchUp}. */
  catchUp(): Promise<void> {
    return this.#epochs({ type: 'catch-up' });
  }

  /** As {@link Node.history}. */
  history(epoch: number): Promise<Uint8Array[] | null> {
    return this.#epochs({ type: 'history', epoch });
  }

  /** As `Cosigner.sign`: the signer co-signs the seal that it has itself, for the consortium that its own configuration names. */
  cosign(epoch: number): Promise<Uint8Array> {
    return this.#epochs({ type: 'cosign', epoch });
  }

  /** The signature for receipts, 64 bytes, on the root of a seal that the signer has itself. @throws `SIGNER_REFUSED` */
  signRoot(epoch: number): Promise<Uint8Array> {
    return this.#epochs({ type: 'sign-root', epoch });
  }

  /** For a host that comes back: waits for the epoch that was last asked for since the signer started; null if none was. */
  latest(): Promise<SealedOutput | null> {
    return this.#epochs({ type: 'latest' });
  }

  /** As {@link Node.signReconfiguration}, for a successor that the signer's operator has named to it. */
  signReconfiguration(successor: Manifest, epoch: number): Promise<ReconfigurationSignature> {
    return this.#epochs({ type: 'succeed', successor: successor.consortiumId, epoch });
  }

  /** As `ReplicaHost.submit`. */
  submit(operations: readonly Operation[], atomic = true): Promise<readonly OperationOutcome[]> {
    return this.#replica({ type: 'submit', operations: [...operations], atomic });
  }

  /** What the replica's state has under a key, after the last entry that it executed. */
  get(key: string): Promise<Uint8Array | null> {
    return this.#replica({ type: 'get', key });
  }

  /** As `ReplicaHost.status`. */
  replicaStatus(): Promise<ReplicaStatus & Readonly<Record<'intact', boolean>>> {
    return this.#replica({ type: 'status' });
  }

  /** As `ReplicaHost.health`. */
  health(): Promise<Health> {
    return this.#replica({ type: 'health' });
  }

  /** As `ReplicaHost.metrics`. */
  metrics(): Promise<string> {
    return this.#replica({ type: 'metrics' });
  }

  /** As `ReplicaHost.exportAudit`. */
  exportAudit(from = 0): Promise<AuditDocument> {
    return this.#replica({ type: 'audit', from });
  }

  /** Votes, and tells where the decision stands then. Its outputs come to `onEvent`, each with its `id`. @throws `DecisionError` */
  vote(vote: VoteRequest): Promise<DecisionResult> {
    return this.#decisions({ ...vote, type: 'vote' });
  }

  /** Where a decision stands; null if this bank has not voted in it. After a restart of the signer this also has it go on. */
  decision(id: string): Promise<DecisionResult | null> {
    return this.#decisions({ type: 'result', id });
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
        'the records are of another schema than the manifest',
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
