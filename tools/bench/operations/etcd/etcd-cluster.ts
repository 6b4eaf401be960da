import { spawn } from 'node:child_process';
import { type ClientHttp2Session, connect } from 'node:http2';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { type Cluster, type Counts, driver, freePorts, KEY_LENGTH, SERVERS, supervise } from './cluster.js';

/** Encodes a length-delimited field of a protocol buffer. All fields here are shorter than 128 bytes. */
const field = (number: number, bytes: Buffer): Buffer =>
  Buffer.concat([Buffer.of(8 * number + 2, bytes.length), bytes]);

const putRequest = (write: Buffer): Buffer =>
  Buffer.concat([field(1, write.subarray(0, KEY_LENGTH)), field(2, write.subarray(KEY_LENGTH))]);

/** Sends one write as a `Put` and several as a `Txn`, over gRPC. */
function submit(session: ClientHttp2Session, writes: readonly Buffer[]): Promise<void> {
  const isSingle = writes.length === 1;
  const body = isSingle
    ? putRequest(writes[0]!)
    : Buffer.concat(writes.map((write) => field(2, field(2, putRequest(write)))));
  const head = Buffer.alloc(5);
  head.writeUInt32BE(body.length, 1);
  return new Promise((resolve, reject) => {
    const onStatus = (headers: Record<string, unknown>): void => {
      if (headers['grpc-status'] === '0') resolve();
      else if (headers['grpc-status']) reject(new Error(`etcd refused a write: ${headers['grpc-message']}`));
    };
    const path = `/etcdserverpb.KV/${isSingle ? 'Put' : 'Txn'}`;
    session
      .request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' })
      .on('response', onStatus)
      .on('trailers', onStatus)
      .on('error', reject)
      .resume()
      .end(Buffer.concat([head, body]));
  });
}

interface MemberStatus {
  readonly leader?: string;
  readonly raftAppliedIndex?: string;
  readonly header?: { readonly member_id: string };
}

/** Returns a member's status, which is empty while the member is starting. */
const statusOf = (url: string): Promise<MemberStatus> =>
  fetch(`${url}/v3/maintenance/status`, { method: 'POST', body: '{}' })
    .then((response) => response.json() as MemberStatus)
    .catch(() => ({}));

/** Counts a member's syncs of its write-ahead log, and the commits of its database. */
async function countsOf(url: string): Promise<Counts> {
  const metrics = await (await fetch(`${url}/metrics`)).text();
  const lines = metrics.matchAll(/^etcd_disk_(?:wal_fsync|backend_commit)_duration_seconds_count (\S+)/gm);
  return { syncs: [...lines].reduce((sum, [, count]) => sum + Number(count), 0), timers: null };
}

/** Starts four members of etcd, with TLS between them. */
export async function startEtcd(program: string, folder: string): Promise<Cluster> {
  const ports = await freePorts(2 * SERVERS.length);
  const peers = SERVERS.map((i) => `https://127.0.0.1:${ports[i]}`);
  const clients = SERVERS.map((i) => `http://127.0.0.1:${ports[SERVERS.length + i]}`);
  const processes = SERVERS.map((i) => {
    const options = {
      name: `m${i}`,
      'data-dir': join(folder, `m${i}`),
      'listen-peer-urls': peers[i],
      'initial-advertise-peer-urls': peers[i],
      'listen-client-urls': clients[i],
      'advertise-client-urls': clients[i],
      'initial-cluster': peers.map((url, member) => `m${member}=${url}`).join(),
      'election-timeout': 3000,
      'heartbeat-interval': 300,
      'peer-auto-tls': true,
    };
    const words = Object.entries(options).map(([name, value]) => `--${name}=${value}`);
    return supervise(spawn(program, words, { stdio: 'ignore' }));
  });
  const statuses = (): Promise<MemberStatus[]> => Promise.all(clients.map(statusOf));
  let leader = -1;
  while (leader < 0) {
    await setTimeout(500);
    leader = (await statuses()).findIndex(
      (status) => status.leader && status.leader === status.header?.member_id,
    );
  }
  const drive = driver();
  return {
    processes,
    async run(load, at) {
      const session = connect(clients[at === 'leader' ? leader : (leader + 1) % SERVERS.length]!);
      await drive(load, (writes) => submit(session, writes));
      session.destroy();
      while (new Set((await statuses()).map((status) => status.raftAppliedIndex)).size > 1)
        await setTimeout(20);
      // etcd commits its database every 100 ms.
      await setTimeout(200);
    },
    counts: () => Promise.all(clients.map(countsOf)),
  };
}
