import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';

/** The indexes of a cluster's servers. */
export const SERVERS = [0, 1, 2, 3];
export const KEYS = 30_000;
export const KEY_LENGTH = 12;
export const VALUE_LENGTH = 32;

/** A number of requests, each of which writes `batch` keys, of which `inFlight` are open at any time. */
export interface Load {
  readonly requests: number;
  readonly batch: number;
  readonly inFlight: number;
}

/** The totals of one server since it started. */
export interface Counts {
  /** The calls that waited for the disk. */
  readonly syncs: number;
  /** The timers that have expired, or null if the server does not report them. */
  readonly timers: number | null;
}

/** Four running servers of the system that is measured. */
export interface Cluster {
  readonly processes: readonly ChildProcess[];
  /** Sends a load to the leader or to a follower, and waits until all servers have applied it. */
  run(load: Load, at: 'leader' | 'follower'): Promise<void>;
  counts(): Promise<readonly Counts[]>;
}

/**
 * Returns a function that drives loads through `submit`. Each write is a key followed by a value. A stride that
 * is prime to the number of keys scatters the writes over all of them.
 */
export function driver(): (load: Load, submit: (writes: Buffer[]) => Promise<void>) => Promise<void> {
  let count = 0;
  const nextWrite = (): Buffer => {
    const write = Buffer.allocUnsafe(KEY_LENGTH + VALUE_LENGTH).fill(0);
    write.write(`k${String((count * 7919) % KEYS).padStart(KEY_LENGTH - 1, '0')}`);
    // The value is new every time, so that no server can skip the write.
    write.writeDoubleBE(++count, KEY_LENGTH);
    return write;
  };
  return async ({ requests, batch, inFlight }, submit) => {
    let left = requests;
    const caller = async (): Promise<void> => {
      while (left-- > 0) await submit(Array.from({ length: batch }, nextWrite));
    };
    await Promise.all(Array.from({ length: inFlight }, caller));
  };
}

/** Returns loopback ports that the system has just found free. */
export async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports;
}

const running = new Set<ChildProcess>();
process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL');
});

/** Ties a server to this process: it is killed on exit, and the benchmark fails if it ends by itself. */
export function supervise(child: ChildProcess): ChildProcess {
  running.add(child);
  return child.on('exit', (code, signal) => {
    if (running.delete(child)) throw new Error(`${child.spawnfile} ended with ${signal ?? code}`);
  });
}

/** Kills a cluster's servers. */
export async function stop({ processes }: Cluster): Promise<void> {
  for (const child of processes) {
    running.delete(child);
    child.kill('SIGKILL');
    await once(child, 'exit');
  }
}
