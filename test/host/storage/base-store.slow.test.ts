import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  copyFileSync,
  existsSync,
  mkdtempSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { memoryBases } from '../../../src/data/base/base-store.js';
import { expectBaseStore, isMarkedDamaged, openBaseStore } from '../../../src/host/storage/base-store.js';
import { build, ROOT } from '../../cli/built.js';
import { PRIVATE, range, SHARED, Table, transfer } from '../../data/base/base-fixture.js';
import { CHANGE_RECORD, damageBases, FIRST_BLOCK } from '../../node/storage/damage-bases.js';
import { expectMode } from '../../platform.js';

const folder = mkdtempSync(join(tmpdir(), 'concordat-bases-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const FIRST = { put: range(0, 200) };
const SECOND = { put: range(190, 300), amount: 7, remove: [1, 2], suspend: [3] };

describe('bases on disk', () => {
  it.each([
    ['shared', SHARED],
    ['private', PRIVATE],
  ])('equal those in memory, also on a branch, as a copy and after reopening (%s)', (name, format) => {
    const path = join(folder, name);
    const history = (first: Table) => [first, first.apply(SECOND), first.apply({ remove: [5] })];
    const expected = history(new Table(memoryBases(format).empty).apply(FIRST));
    const store = openBaseStore(path, format);
    history(expected[0]!.with(transfer(expected[0]!.base, store, store.empty)));
    expect(() =>
      store.latest.apply({ salt: new Uint8Array(32), records: [], removed: [1, 1], suspended: [] }),
    ).toThrow('Invalid');
    store.close();
    store.close();
    expect(statSync(`${path}-wal`, { throwIfNoEntry: false })?.size ?? 0).toBe(0);
    const reopened = openBaseStore(path, format);
    for (const table of expected) table.with(reopened.get(table.base.summary.root)).check();
    expected[2]!.with(reopened.latest);
    reopened.close();
    expectMode(path, 0o600);
  });

  it('show a reader its own base while they are written, or fail once it is pruned', () => {
    const path = join(folder, 'read');
    const writer = openBaseStore(path, SHARED);
    const first = new Table(writer.empty).apply(FIRST);
    const reader = openBaseStore(path, SHARED, { readOnly: true });
    const read = first.with(reader.latest);
    const second = first.apply(SECOND);
    read.check();
    writer.pruneBefore(second.base.summary.root);
    expect(() => [...read.base.rows()]).toThrow('pruned');
    expect(isMarkedDamaged(path)).toBe(false);
    expect(reader.get(first.base.summary.root)).toBeNull();
    second.with(reader.latest).check();
    expect(() => second.with(reader.latest).apply({})).toThrow('readonly');
    reader.close();
    writer.close();
  });

  it('refuse a file that is missing, foreign or not a database', () => {
    const path = join(folder, 'foreign');
    const failure = (code: string) =>
      expect.objectContaining({ detail: expect.objectContaining({ code, path }) });
    expect(() => openBaseStore(path, SHARED, { readOnly: true })).toThrow(failure('LOG_FAILED'));
    openBaseStore(path, SHARED).close();
    expect(() => openBaseStore(path, PRIVATE)).toThrow(failure('LOG_FOREIGN'));
    writeFileSync(`${path}.txt`, 'x'.repeat(5000));
    expect(() => openBaseStore(`${path}.txt`, SHARED, { readOnly: true })).toThrow('not a database');
  });

  it.each<[string, (path: string) => void]>([
    ['cut in half', (path) => truncateSync(path, statSync(path).size / 2)],
    ['cut within its header', (path) => truncateSync(path, 50)],
    ['cut to nothing', (path) => truncateSync(path, 0)],
    ['overwritten', (path) => writeFileSync(path, 'x'.repeat(5000))],
  ])('start empty if their file is %s, with or without a check before', (name, damage) => {
    const whole = join(folder, name);
    const writer = openBaseStore(whole, SHARED);
    new Table(writer.empty).apply(FIRST);
    writer.close();
    for (const isChecked of [false, true]) {
      const path = `${whole} ${isChecked}`;
      copyFileSync(whole, path);
      damage(path);
      const hasBytes = statSync(path).size > 0;
      if (isChecked) expectBaseStore(path, SHARED);
      const reopened = openBaseStore(path, SHARED);
      expect(reopened.latest).toBe(reopened.empty);
      expect([isMarkedDamaged(path), existsSync(`${path}.damaged-1`)]).toEqual([false, hasBytes]);
      reopened.close();
    }
  });

  it.each([
    ['a changed record', CHANGE_RECORD],
    ['a lost page', `DELETE FROM numbered WHERE id = ${FIRST_BLOCK + 5}`],
    ['a changed undo record', `UPDATE numbered SET value = zeroblob(12) WHERE id = ${5 * 2 ** 32}`],
    [
      "a page in another's place",
      `UPDATE numbered SET (checksum, value) = (SELECT checksum, value FROM numbered WHERE id = ${FIRST_BLOCK + 5}) WHERE id = ${FIRST_BLOCK + 6}`,
    ],
    ['a root that names another base', "UPDATE named SET value = x'00000002' WHERE id != 'format'"],
  ])('are set aside once a reader has found %s', (name, sql) => {
    const path = join(folder, name);
    const writer = openBaseStore(path, SHARED);
    const first = new Table(writer.empty).apply(FIRST);
    first.apply(SECOND);
    writer.close();
    damageBases(path, sql);
    const reader = openBaseStore(path, SHARED, { readOnly: true });
    expect(() => [...reader.get(first.base.summary.root)!.rows()]).toThrow('is damaged');
    reader.close();
    const reopened = openBaseStore(path, SHARED);
    expect(reopened.latest).toBe(reopened.empty);
    expect([isMarkedDamaged(path), existsSync(`${path}.damaged-1`)]).toEqual([false, true]);
    reopened.close();
  });

  it('keep the last base whole when the writer is killed after it has written part of the next', async () => {
    build();
    const path = join(folder, 'killed');
    const store = openBaseStore(path, SHARED);
    const first = new Table(store.empty).apply(FIRST);
    store.close();
    const module = (name: string) => JSON.stringify(pathToFileURL(join(ROOT, 'dist', name)).href);
    // The records are read twice. In the second pass they outgrow SQLite's cache, which then writes to the log.
    const script = `
      import { openBaseStore } from ${module('host/storage/base-store.js')};
      const schema = { digest: Uint8Array.of(${SHARED.schema.digest.join()}), fields: [], key: [] };
      let passes = 0;
      function* records() {
        passes++;
        for (let i = 1; i <= 4000; i++) {
          const keyDigest = new Uint8Array(32);
          new DataView(keyDigest.buffer).setUint32(0, i * 1e6);
          yield { keyDigest, bytes: new Uint8Array(10_000) };
        }
        if (passes === 2) process.kill(process.pid, 'SIGKILL');
      }
      const changes = { salt: new Uint8Array(32), records: { [Symbol.iterator]: records }, removed: [1], suspended: [] };
      openBaseStore(${JSON.stringify(path)}, { schema, oprf: null }).latest.apply(changes);`;
    await once(
      spawn(process.execPath, ['--input-type=module', '--eval', script], { stdio: 'inherit' }),
      'exit',
    );
    expect(statSync(`${path}-wal`).size).toBeGreaterThan(1e6);
    const reopened = openBaseStore(path, SHARED);
    const recovered = first.with(reopened.latest);
    recovered.check();
    recovered.apply(SECOND).check();
    reopened.close();
  });
});
