import { execFileSync } from 'node:child_process';
import { chownSync, existsSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { Folder } from '../cli/folder.js';
import { reservePort } from '../ports.js';

const DEBIAN = '/usr/lib/postgresql';
/** The folder of PostgreSQL's programs, if this machine has them. */
export const POSTGRES_BIN =
  process.env.POSTGRES_BIN ??
  (existsSync(DEBIAN) ? readdirSync(DEBIAN) : [])
    .map((version) => join(DEBIAN, version, 'bin'))
    .find((bin) => existsSync(join(bin, 'initdb')));

/** The same for PostgreSQL 18, whose `pg_ctl` the variable names. */
export const POSTGRES18_BIN = process.env.POSTGRES18_CTL && dirname(process.env.POSTGRES18_CTL);

export const PASSWORD = 'hush @/#%zz+ hush';

/**
 * A temporary cluster on loopback that asks for a password, and whose defaults for days and zones are not ours.
 * @param primaryPort the port of another such cluster, of which this one becomes a streaming standby
 */
export async function startPostgres(bin = POSTGRES_BIN!, primaryPort?: number) {
  const folder = new Folder();
  const id = (flag: string) => Number(execFileSync('id', [flag, 'nobody']));
  // It refuses to run as root.
  const owner = process.getuid?.() === 0 ? { uid: id('-u'), gid: id('-g') } : null;
  const secret = folder.write('password', PASSWORD);
  if (owner) for (const path of [folder.path, secret]) chownSync(path, owner.uid, owner.gid);
  const run = (program: string, ...args: string[]) =>
    execFileSync(join(bin, program), ['-D', 'data', ...args], {
      cwd: folder.path,
      stdio: 'pipe',
      ...owner,
    });
  if (primaryPort === undefined) {
    const access = ['-U', 'bank', '-A', 'scram-sha-256', '--pwfile', secret];
    run('initdb', ...access, '-E', 'UTF8', '--no-locale', '--no-sync');
  } else {
    const primary = `host=127.0.0.1 port=${primaryPort} user=bank password='${PASSWORD}'`;
    run('pg_basebackup', '-d', primary, '--write-recovery-conf', '--checkpoint=fast', '--no-sync');
  }
  const port = await reservePort();
  const options = `-F -h 127.0.0.1 -p ${port} -k '' -c DateStyle=German -c TimeZone=Asia/Kolkata`;
  run('pg_ctl', '-l', 'log', '-o', options, 'start');
  const connect = async (database = 'postgres') => {
    const client = new pg.Client({
      host: '127.0.0.1',
      port,
      user: 'bank',
      password: PASSWORD,
      database,
    });
    await client.connect();
    await client.query("SET DateStyle = ISO; SET TimeZone = 'UTC'");
    return client;
  };
  const server = {
    url: `postgres://bank@127.0.0.1:${port}/postgres`,
    port,
    client: await connect(),
    connect,
    /** Waits until this many requests for locks are blocked. */
    async blocked(count = 1): Promise<void> {
      const waiting = "SELECT FROM pg_locks WHERE NOT granted AND locktype = 'relation'";
      while ((await server.client.query(waiting)).rows.length < count) await sleep(10);
    },
    /** Restarts the server, and replaces `client`. */
    async restart() {
      await server.client.end();
      run('pg_ctl', '-l', 'log', '-o', options, '-m', 'immediate', 'restart');
      server.client = await connect();
    },
    async stop() {
      await server.client.end();
      run('pg_ctl', '-m', 'immediate', 'stop');
      folder.remove();
    },
  };
  return server;
}
