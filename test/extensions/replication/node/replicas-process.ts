import { join } from 'node:path';
import { decode, u53 } from '../../../../src/crypto/encoding/encoding.js';
import { localTransports } from '../../../../src/extensions/replication/node/local-transports.js';
import { ReplicaHost } from '../../../../src/extensions/replication/node/replica-host.js';
import { SqliteStore } from '../../../../src/extensions/replication/node/sqlite/sqlite-store.js';
import { PAYMENT_MACHINE, tally } from '../../../../src/extensions/replication/sim/log/payments.js';
import { simulatedAuthenticators } from '../../../campaign/replication/authenticators.js';
import { ENGINES } from '../../../campaign/replication/engines.js';
import { drawReplicationScenario } from '../../../campaign/replication/scenario.js';

/** What the process of the replicas says. */
export type ReplicasSaid =
  /** An operation that counts under this name is about to be submitted. */
  | { readonly type: 'submitted'; readonly name: string }
  /** It was done, as its bank was told. */
  | { readonly type: 'done'; readonly name: string }
  /** How often each name that was asked for was done, at each replica, once all have executed the same. */
  | { readonly type: 'counts'; readonly counts: readonly (readonly number[])[] }
  /** What must not happen. */
  | { readonly type: 'failed'; readonly what: string };

const REPLICAS = 4;

/**
 * Runs four replicas with files and the signatures of campaigns, and submits until it is killed; with names it submits nothing, and counts.
 * @param run tells the names of this process from those of earlier ones
 */
export async function main(
  directory: string,
  engine: string,
  run: string,
  names: readonly string[] | null,
): Promise<void> {
  const say = (said: ReplicasSaid): void => {
    process.send?.(said);
  };
  const failed = (error: unknown): void => say({ type: 'failed', what: String(error) });
  const transports = localTransports(REPLICAS);
  const scenario = drawReplicationScenario(1, {
    replicas: REPLICAS,
    pace: 0.1,
    interval: 20,
    kept: 500,
    window: 256,
    message: 1 << 20,
  });
  const authenticators = simulatedAuthenticators(REPLICAS);
  const hosts = await Promise.all(
    authenticators.map(async (authenticator, index) =>
      ReplicaHost.open({
        engine: ENGINES[engine]!.create(scenario, index, authenticator),
        index,
        replicas: REPLICAS,
        machine: PAYMENT_MACHINE,
        roles: null,
        authenticator,
        consortium: new Uint8Array(32),
        interval: scenario.interval,
        store: await SqliteStore.open(join(directory, `${engine}-${index}.db`)),
        transport: transports[index]!,
        onFailure: failed,
      }),
    ),
  );
  if (names === null) {
    const submit = async (host: ReplicaHost, index: number): Promise<void> => {
      for (let i = 0; ; i++) {
        const name = `${run}/${index}/${i}`;
        say({ type: 'submitted', name });
        await host.submit([tally(name)]);
        say({ type: 'done', name });
      }
    };
    await Promise.all(hosts.map(submit)).catch(failed);
    return;
  }
  // What was under way when the last process died is done by whoever leads now.
  await Promise.all(hosts.map((host) => host.submit([tally('last')])));
  const settled = (): boolean => {
    const all = hosts.map(({ status }) => status);
    return all.every(({ applied, pending }) => applied === all[0]!.committed && pending.batches === 0);
  };
  while (!settled()) await new Promise((resolve) => setTimeout(resolve, 20));
  const countOf = (host: ReplicaHost, name: string): number => {
    const value = host.state.get(`tally/${name}`);
    return value ? decode(u53, value) : 0;
  };
  say({ type: 'counts', counts: hosts.map((host) => names.map((name) => countOf(host, name))) });
}
