import { setImmediate } from 'node:timers/promises';
import { decode, encode, u53 } from '../../crypto/encoding/encoding.js';
import type { Operation } from '../../replication/operations/operation.js';
import { paceOf, replicaSetup } from '../../replication/setup.js';
import type { ReplicaStore } from '../../replication/state/store.js';
import { signerError } from '../host/signer.js';
import { replicaRequestCodec } from '../host/signer-requests.js';
import type { OpenReplicaOptions } from '../replication/open-replica.js';
import { ReplicaHost } from '../replication/replica-host.js';
import type { ServiceContext, SignerService } from './service.js';

/**
 * The options of {@link replicaService}. The caller is responsible for closing the store.
 * @category Signer services
 * @experimental
 */
export interface ReplicaServiceOptions
  extends Pick<
    OpenReplicaOptions,
    'machine' | 'store' | 'engine' | 'predecessors' | 'checkpointInterval' | 'keyRetention'
  > {
  /**
   * Decides whether the host may submit this operation for the bank. It must return `true` synchronously: a
   * `Promise` counts as a refusal.
   */
  readonly permit: (operation: Operation) => boolean;
}

/**
 * Throws if the signer's record was declared lost. Services that cannot recover their past votes call it
 * before they start.
 * @throws `SIGNER_CANNOT_RESUME`
 */
export function expectRecordIntact({ lost }: ServiceContext, service: string): void {
  if (lost)
    throw signerError(
      { code: 'SIGNER_CANNOT_RESUME', service },
      `the record was lost: run without "${service}" until the next manifest`,
    );
}

/**
 * Returns the signer service that runs the replicated log. The signer executes operations itself, so it never
 * signs a checkpoint supplied by the host. The host submits through {@link BankHandle.log}.
 * @param setUp returns the state machine, `permit`, and a store in `directory`, the service's own folder
 * @category Signer services
 * @experimental
 */
export function replicaService(
  setUp: (context: {
    readonly bank: string;
    readonly directory: string;
  }) => ReplicaServiceOptions | Promise<ReplicaServiceOptions>,
): SignerService {
  return {
    name: 'replica',
    async open(context) {
      expectRecordIntact(context, 'replica');
      const { manifest, index, secrets, suite, transport, clock, onFailure } = context;
      const options = await setUp(context);
      const { store, found, position } = withPosition(options.store);
      context.resume(found);
      const { engine = 'linear', predecessors = [], checkpointInterval, keyRetention } = options;
      const host = await ReplicaHost.open({
        ...replicaSetup(engine, { manifest, predecessors, index, secrets, suite, pace: paceOf(manifest) }),
        machine: options.machine,
        ...(checkpointInterval !== undefined && { interval: checkpointInterval }),
        ...(keyRetention !== undefined && { keyRetention }),
        store,
        transport,
        clock,
        onFailure,
        onOutput: (output) => {
          for (const event of output) if (event.type !== 'task') context.emit(event);
        },
      });
      const call = async (bytes: Uint8Array): Promise<unknown> => {
        const request = decode(replicaRequestCodec, bytes);
        if (request.type === 'status') return host.status;
        if (request.type === 'metrics') return host.metrics();
        if (request.type === 'health') return host.health;
        if (request.type === 'audit') return host.exportAudit(request.from);
        if (request.type === 'outcome') return host.outcomeOf(request.key);
        if (request.type === 'checkpoint') return host.checkpoint();
        if (request.type === 'scan') return host.state.scan(request.prefix, request);
        if (request.type === 'get') return host.state.get(request.key);
        if (!request.operations.every((each) => options.permit(each) === true))
          throw signerError(
            { code: 'SIGNER_REFUSED', what: 'operation' },
            'the signer does not permit this operation',
          );
        return host.submit(request.operations, {
          atomic: request.atomic,
          idempotencyKey: request.key ?? undefined,
        });
      };
      return { call, position, settled: () => setImmediate(), close: () => host.close() };
    },
  };
}

/**
 * Wraps a store with a durable counter that grows whenever the replica syncs, so that an older copy has a
 * lower count.
 */
function withPosition(inner: ReplicaStore): { store: ReplicaStore; found: number; position: () => number } {
  const mark = inner.log('position');
  let count = mark.entries[0] ? decode(u53, mark.entries[0]) : 0;
  // An earlier process may have died between appending an entry and updating the counter.
  let grown = true;
  const store: ReplicaStore = {
    get: (name) => inner.get(name),
    get bytes() {
      return inner.bytes;
    },
    names: (from, to, limit) => inner.names(from, to, limit),
    transact: (changes) => inner.transact(changes),
    log: (name) => inner.log(name),
    sync() {
      inner.sync();
      grown = true;
    },
  };
  const position = (): number => {
    if (grown) {
      mark.replace([encode(u53, ++count)]);
      inner.sync();
    }
    grown = false;
    return count;
  };
  return { store, found: count, position };
}
