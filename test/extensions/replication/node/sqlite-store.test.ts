import { mkdtempSync, readdirSync, rmSync, statSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { isConcordatError } from '../../../../src/errors/error.js';
import { MemoryStore, type OperationStore } from '../../../../src/extensions/replication/core/state/store.js';
import { SqliteStore } from '../../../../src/extensions/replication/node/sqlite/sqlite-store.js';
import { tally } from '../../../../src/extensions/replication/sim/log/payments.js';
import { diskFailureOf, loadSqlite } from '../../../../src/host/storage/sqlite.js';
import { entry, executorOn, signed } from '../core/operations-fixture.js';

let folder: string;
let path: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'concordat-'));
  path = join(folder, 'replica.db');
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const codeOfOpening = (): Promise<string> =>
  SqliteStore.open(path).then(
    (store) => {
      store.close();
      return 'none';
    },
    (error) => (isConcordatError(error) ? error.code : String(error)),
  );

describe('the store in an SQLite file', () => {
  it('says what to do about a file that was truncated', async () => {
    const store = await SqliteStore.open(path);
    store.transact(new Map([['node/0', new Uint8Array(40_000)]]));
    store.close();
    const { size } = statSync(path);
    for (const length of [size - 4096, 10_000, 4096, 50]) {
      truncateSync(path, length);
      await expect(SqliteStore.open(path), String(length)).rejects.toThrow(
        /truncated or damaged.*--log lost/,
      );
    }
  });

  it('does what the store in memory does', async () => {
    const store = await SqliteStore.open(path);
    const memory: OperationStore = new MemoryStore();
    const name = fc.integer({ min: 0, max: 30 }).map((i) => `node/${String(i).padStart(3, '0')}`);
    const value = fc.option(fc.uint8Array({ maxLength: 20 }));
    fc.assert(
      fc.property(fc.array(fc.tuple(name, value)), name, name, (changes, from, to) => {
        for (const each of [store, memory]) each.transact(new Map(changes));
        expect(store.names(from, to, 5)).toEqual(memory.names(from, to, 5));
        expect(store.get(from)).toEqual(memory.get(from));
      }),
      { numRuns: 60 },
    );
    store.close();
  });

  it('stores an empty value, which the SQLite of Node.js 22 binds as NULL', async () => {
    const store = await SqliteStore.open(path);
    const empty = new Uint8Array(new ArrayBuffer(0));
    store.transact(new Map([['a/1', empty]]));
    store.log('a').append([empty]);
    expect([store.get('a/1'), ...store.log('a').entries]).toEqual([empty, empty]);
    store.close();
  });

  it('changes all or nothing', async () => {
    const store = await SqliteStore.open(path);
    store.transact(new Map([['a/1', Uint8Array.of(1)]]));
    const bad = new Map<string, Uint8Array>([
      ['a/1', Uint8Array.of(2)],
      ['a/2', { no: 'bytes' } as unknown as Uint8Array],
    ]);
    expect(() => store.transact(bad)).toThrow(expect.objectContaining({ code: 'ERR_INVALID_ARG_TYPE' }));
    expect([store.get('a/1'), store.get('a/2')]).toEqual([Uint8Array.of(1), null]);
    store.close();
  });

  it('keeps state and logs, each log apart', async () => {
    let store = await SqliteStore.open(path);
    entry(executorOn({ store, interval: 1 }), signed([tally('x')]));
    store.log('a').append([Uint8Array.of(1), Uint8Array.of(2)]);
    store.log('b').append([Uint8Array.of(3)]);
    store.log('a').append([Uint8Array.of(4)]);
    store.close();
    store = await SqliteStore.open(path);
    expect(executorOn({ store }).get('tally/x')).not.toBeNull();
    expect(store.log('a').entries.map((bytes) => bytes[0])).toEqual([1, 2, 4]);
    store.log('a').replace([Uint8Array.of(9)]);
    expect(store.log('a').entries.map((bytes) => bytes[0])).toEqual([9]);
    expect(store.log('b').entries.map((bytes) => bytes[0])).toEqual([3]);
    expect(store.bytes).toBeGreaterThan(4096);
    store.close();
  });

  it('is one complete file once it is closed, and is locked again when it is reopened', async () => {
    const store = await SqliteStore.open(path);
    store.transact(new Map([['a/1', Uint8Array.of(1)]]));
    store.sync();
    store.close();
    store.close();
    expect(readdirSync(folder)).toEqual(['replica.db']);
    const reopened = await SqliteStore.open(path);
    expect(await codeOfOpening()).toBe('SQLITE_IN_USE');
    expect(reopened.get('a/1')).toEqual(Uint8Array.of(1));
    reopened.close();
  });

  it('refuses a file that is already open or belongs to another application', async () => {
    const store = await SqliteStore.open(path);
    expect(await codeOfOpening()).toBe('SQLITE_IN_USE');
    store.close();
    expect(await codeOfOpening()).toBe('none');
    const other = new (loadSqlite().DatabaseSync)(join(folder, 'other.db'), { readOnly: false });
    other.exec('CREATE TABLE books (id)');
    other.close();
    path = join(folder, 'other.db');
    expect(await codeOfOpening()).toBe('SQLITE_FOREIGN');
  });
});

it('a full disk is named by its code, although all errors of the binding have the same `code`', () => {
  const database = new (loadSqlite().DatabaseSync)(path, { readOnly: false });
  const failureOf = (sql: string): string | null => {
    try {
      database.exec(sql);
      return 'none';
    } catch (cause) {
      return diskFailureOf(new Error('wrapped', { cause }));
    }
  };
  database.exec('CREATE TABLE t (value); PRAGMA max_page_count = 2');
  expect(failureOf('INSERT INTO t VALUES (zeroblob(100000))')).toBe('SQLITE_FULL');
  expect(failureOf('INSERT INTO missing VALUES (1)')).toBeNull();
  database.close();
});
