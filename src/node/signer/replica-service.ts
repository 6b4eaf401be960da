import { setImmediate } from 'node:timers/promises';
import { decode, encode, u53 } from '../../crypto/encoding/encoding.js';
import type { Operation } from '../../replication/operations/operation.js';
import type { ReplicaStore } from '../../replication/state/store.js';
import { signerError } from '../host/signer.js';
import { replicaRequestCodec } from '../host/signer-requests.js';
import { ReplicaHost, type ReplicaHostOptions } from '../replication/replica-host.js';
import type { ServiceContext, SignerService } from './service.js';

/** What the signer's operator says of its replica. The store is the operator's to close. */
export interface ReplicaServiceOptions
  extends Omit<
    ReplicaHostOptions,
    'index' | 'replicas' | 'consortium' | 'transport' | 'clock' | 'onOutput' | 'onFailure'
  > {
  /** Whether the host may have this operation signed in the bank's name. Only `true` permits; a promise does not. */
  readonly permit: (operation: Operation) => boolean;
}

/** @throws `SIGNER_CANNOT_RESUME` for a machine that cannot find out what it has voted for */
export function expectRecordIntact({ lost }: ServiceContext, service: string): void {
  if (lost)
    throw signerError(
      { code: 'SIGNER_CANNOT_RESUME', service },
      `the record was lost: run without "${service}" until the next manifest`,
    );
}

/**
 * The operations log on any engine as the service `replica` of a signer. Operations are executed in the signer, so that it signs no
 * checkpoint that it is only told.
 * @param setUp adds machine, `permit` and a store in the context's folder to `replicaSetup(engine, context)`
 */
export function replicaService(
  setUp: (context: ServiceContext) => ReplicaServiceOptions | Promise<ReplicaServiceOptions>,
): SignerService {
  return {
    name: 'replica',
    async open(context) {
      expectRecordIntact(context, 'replica');
      const { manifest, index, transport, clock, onFailure } = context;
      const options = await setUp(context);
      const { store, found, position } = withPosition(options.store);
      context.resume(found);
      const host = await ReplicaHost.open({
        ...options,
        store,
        index,
        transport,
        clock,
        onFailure,
        replicas: manifest.size,
        consortium: manifest.consortiumId,
        onOutput: (output) => {
          for (const event of output)
            if (event.type !== 'task' && event.type !== 'reply') context.emit(event);
        },
      });
      const call = async (bytes: Uint8Array): Promise<unknown> => {
        const request = decode(replicaRequestCodec, bytes);
        if (request.type === 'status') return host.status;
        if (request.type === 'metrics') return host.metrics();
        if (request.type === 'health') return host.health;
        if (request.type === 'audit') return host.exportAudit(request.from);
        if (request.type === 'get') return host.state.get(request.key);
        if (!request.operations.every((each) => options.permit(each) === true))
          throw signerError(
            { code: 'SIGNER_REFUSED', what: 'operation' },
            'the signer does not permit this operation',
          );
        return host.submit(request.operations, request.atomic);
      };
      return { call, position, settled: () => setImmediate(), close: () => host.close() };
    },
  };
}

/** The same store, with a number in it that has grown whenever one of its logs has: an older copy has a lower one. */
function withPosition(inner: ReplicaStore): { store: ReplicaStore; found: number; position: () => number } {
  const mark = inner.log('position');
  let count = mark.entries[0] ? decode(u53, mark.entries[0]) : 0;
  // An earlier process may have died between an entry and its mark.
  let grown = true;
  const store: ReplicaStore = {
    get: (name) => inner.get(name),
    get bytes() {
      return inner.bytes;
    },
    names: (from, to, limit) => inner.names(from, to, limit),
    transact: (changes) => inner.transact(changes),
    log(name) {
      const log = inner.log(name);
      return {
        get entries() {
          return log.entries;
        },
        append(entries) {
          log.append(entries);
          grown ||= entries.length > 0;
        },
        replace: (entries) => log.replace(entries),
      };
    },
  };
  const position = (): number => {
    if (grown) mark.replace([encode(u53, ++count)]);
    grown = false;
    return count;
  };
  return { store, found: count, position };
}
