import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { readRecords } from '../../../src/node/records/data-source.js';
import { describeReadFailure } from '../../../src/node/records/read-failure.js';
import { PASSWORD, POSTGRES_BIN, startPostgres } from '../../sources/postgres-server.js';
import { definition } from './tables.js';

const manifest = { schema: parseSchema(definition), proofs: null };

it.skipIf(!POSTGRES_BIN)(
  'a node refuses an old standby, unless it is streaming and has replayed everything',
  async () => {
    const primary = await startPostgres();
    onTestFinished(() => primary.stop());
    await primary.client.query(`CREATE TABLE t (k int, v text);
    CREATE USER reader PASSWORD '${PASSWORD}'; GRANT SELECT ON t TO reader`);
    const standby = await startPostgres(POSTGRES_BIN, primary.port);
    onTestFinished(() => standby.stop());
    vi.stubEnv('PGPASSWORD', PASSWORD);
    const rowsOf = async (maxAgeSeconds?: number | null) => {
      const data = { source: `${standby.url.replace('bank@', 'reader@')}#t`, maxAgeSeconds };
      return (await readRecords({ bank: 'a', data }, manifest, 0)).dataset.size;
    };
    const until = async (condition: string) => {
      while (!(await standby.client.query(`SELECT ${condition} AS holds`)).rows[0].holds) await sleep(20);
    };

    await primary.client.query("INSERT INTO t VALUES (1, 'x')");
    await until("EXISTS (TABLE t) AND clock_timestamp() - pg_last_xact_replay_timestamp() > '1.6 s'");
    // The primary may write to its log at any time, which the standby then has yet to replay.
    await vi.waitFor(async () => expect(await rowsOf(1)).toBe(1), 30_000);

    await standby.client.query('SELECT pg_wal_replay_pause()');
    await until("pg_get_wal_replay_pause_state() = 'paused'");
    await primary.client.query("INSERT INTO t VALUES (2, 'x')");
    await until('pg_last_wal_receive_lsn() > pg_last_wal_replay_lsn()');
    const error = await rowsOf(1).catch((thrown) => thrown);
    expect(describeReadFailure(error, false).reason).toMatch(
      /standby is too far behind.*"data\.maxAgeSeconds"/,
    );
    expect([await rowsOf(), await rowsOf(null)]).toEqual([1, 1]);

    await standby.client.query('SELECT pg_wal_replay_resume()');
    await until('(SELECT count(*) FROM t) = 2');
    await standby.client.query("ALTER SYSTEM SET primary_conninfo = ''");
    await standby.client.query('SELECT pg_reload_conf()');
    await until('NOT EXISTS (TABLE pg_stat_wal_receiver)');
    await until("clock_timestamp() - pg_last_xact_replay_timestamp() > '1.6 s'");
    await expect(rowsOf(1)).rejects.toThrow('it is not streaming');
  },
);
