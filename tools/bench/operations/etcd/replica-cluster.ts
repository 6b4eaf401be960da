import { fork } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';
import type { EngineName } from '../../../../src/extensions/replication/core/setup.js';
import { type Cluster, freePorts, SERVERS, supervise } from './cluster.js';
import type { ReplicaReport, ReplicaRequest } from './replica.js';

/** Starts four replicas, each in its own process. */
export async function startReplicas(engine: EngineName, folder: string): Promise<Cluster> {
  const ports = await freePorts(SERVERS.length);
  const program = new URL('./replica.js', import.meta.url);
  const processes = SERVERS.map((i) => supervise(fork(program, [engine, `${i}`, folder, ports.join()])));
  await Promise.all(processes.map((child) => once(child, 'message')));
  const ask = async (i: number, request: ReplicaRequest): Promise<ReplicaReport> => {
    processes[i]!.send(request);
    return (await once(processes[i]!, 'message'))[0];
  };
  const reports = (): Promise<ReplicaReport[]> => Promise.all(SERVERS.map((i) => ask(i, {})));
  return {
    processes,
    async run(load, at) {
      const leader = (await ask(0, {})).leader ?? 0;
      await ask(at === 'leader' ? leader : (leader + 1) % SERVERS.length, { load });
      while (new Set((await reports()).map(({ applied }) => applied)).size > 1) await setTimeout(20);
    },
    counts: reports,
  };
}
