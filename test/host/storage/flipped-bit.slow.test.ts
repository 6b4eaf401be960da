/**
 * After one flipped bit in a state file, a node reads what it wrote, rebuilds a cache, or stops and names the file.
 * `CONCORDAT_FLIPS` sets the number of bits that are flipped in each file, one at a time.
 */

import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { SqliteStore } from '../../../src/extensions/replication/node/sqlite/sqlite-store.js';
import { openBaseStore } from '../../../src/host/storage/base-store.js';
import { loadSqlite } from '../../../src/host/storage/sqlite.js';
import { SqliteFile } from '../../../src/host/storage/sqlite-file.js';
import { LineStore } from '../../../src/node/storage/line-store.js';
import { DiskDirectory, type DiskEntry, findEntry } from '../../../src/testing/disk.js';
import { Random } from '../../../src/virtual/random.js';
import { Folder } from '../../cli/folder.js';
import { SHARED, Table } from '../../data/base/base-fixture.js';
import { TableCluster } from '../../node/bank/table-cluster.js';
import { FORMATS, type Format, REBUILT, writeFormat } from './state-files.js';

const FLIPS = Number(process.env.CONCORDAT_FLIPS ?? 300);
const WAL_HEADER = 32;
const FRAME_HEADER = 24;

let folder: Folder;
beforeEach(() => {
  folder = new Folder();
  mkdirSync(folder.at('closed'), { mode: 0o700 });
});
afterEach(() => folder.remove());

type Files = Map<string, Buffer>;
const filesIn = (name: string): Files =>
  new Map(readdirSync(folder.at(name)).map((file) => [file, readFileSync(join(folder.at(name), file))]));

/** Reads a copy of the files. Returns what they hold, `REBUILT`, `refused`, or an error that does not name the file. */
async function outcomeOf(format: Format, files: Files): Promise<string> {
  const copy = folder.at('copy');
  rmSync(copy, { recursive: true, force: true });
  mkdirSync(copy, { mode: 0o700 });
  for (const [name, bytes] of files) writeFileSync(join(copy, name), bytes, { mode: 0o600 });
  try {
    const found = await format.read(copy);
    return found === REBUILT ? REBUILT : JSON.stringify(found);
  } catch (error) {
    return `${error}`.includes(join(copy, format.file)) ? 'refused' : `${error}`;
  }
}

/** Returns the offsets of the headers in a file of SQLite, with the first cell pointers of each page. */
function headerOffsets(name: string, bytes: Buffer): number[] {
  const isWal = name.endsWith('-wal');
  if (!isWal && !bytes.includes('SQLite format 3')) return [];
  const first = isWal ? WAL_HEADER : 0;
  const step = isWal ? FRAME_HEADER + bytes.readUInt32BE(8) : bytes.readUInt16BE(16);
  return [...bytes.keys()].filter((at) => at < (isWal ? first : 112) || (at - first) % step < FRAME_HEADER);
}

/** Draws bits to flip. A third each is from the headers, from the bytes in use and from the whole file. */
function bitsToFlip(name: string, bytes: Buffer): number[] {
  const random = new Random(1);
  const all = [...bytes.keys()];
  const bits = new Set<number>();
  for (const offsets of [headerOffsets(name, bytes), all.filter((at) => bytes[at] !== 0), all]) {
    const candidates = offsets.flatMap((at) => Array.from({ length: 8 }, (_, bit) => 8 * at + bit));
    for (let drawn = 0; drawn < FLIPS / 3 && candidates.length > 0; drawn++) {
      const index = random.int(candidates.length);
      bits.add(candidates[index]!);
      candidates[index] = candidates.at(-1)!;
      candidates.pop();
    }
  }
  return [...bits];
}

function flipped(files: Files, name: string, bit: number): Files {
  const bytes = Buffer.from(files.get(name)!);
  bytes[bit >> 3]! ^= 1 << (bit % 8);
  return new Map(files).set(name, bytes);
}

it.each(Object.entries<Format>(FORMATS))(
  'one flipped bit changes nothing, or is noticed: %s',
  async (title, format) => {
    await writeFormat(format, folder.path);
    const targets: [Files, string][] = [[filesIn('closed'), format.file]];
    if (existsSync(folder.at('killed'))) targets.push([filesIn('killed'), `${format.file}-wal`]);
    const written = await outcomeOf(format, filesIn('closed'));
    expect(written).toMatch(/^[[{\d]/);
    for (const [files, name] of targets) {
      expect(await outcomeOf(format, files)).toBe(written);
      const bytes = files.get(name)!;
      const lastFrame = name.endsWith('-wal')
        ? bytes.length - FRAME_HEADER - bytes.readUInt32BE(8)
        : bytes.length;
      const torn = await outcomeOf(format, new Map(files).set(name, bytes.subarray(0, lastFrame)));
      // A replica's last frame is that of the sync, so not even a torn one costs a vote.
      if (title === 'replica') expect(torn).toBe(written);
      const counts = { same: 0, noticed: 0, torn: 0 };
      const wrong: string[] = [];
      for (const bit of bitsToFlip(name, bytes)) {
        const outcome = await outcomeOf(format, flipped(files, name, bit));
        if (outcome === written) counts.same++;
        else if (outcome === 'refused' || outcome === REBUILT) counts.noticed++;
        else if (outcome === torn && bit >> 3 >= lastFrame) counts.torn++;
        else wrong.push(`${name}, bit ${bit % 8} of byte ${bit >> 3}: ${outcome.slice(0, 100)}`);
      }
      if (process.env.CONCORDAT_FLIPS) console.log(title, name, counts, wrong.length);
      expect(wrong.slice(0, 20)).toEqual([]);
      expect(counts.noticed).toBeGreaterThan(0);
    }
  },
  FLIPS * 400,
);

describe('in an SQLite file', () => {
  const ALL = ['replica', 'state', 'versions', 'bases'] as const;
  const noticed = (name: string) => (name === 'bases' ? REBUILT : 'refused');

  /** Writes a format's file, runs SQL on it behind the back of its store, and reads it. */
  async function outcomeAfter(format: Format, sql: string): Promise<string> {
    await writeFormat(format, folder.path);
    const database = new (loadSqlite().DatabaseSync)(join(folder.at('closed'), format.file), {
      readOnly: false,
    });
    database.exec(sql);
    database.close();
    return outcomeOf(format, filesIn('closed'));
  }

  /** Returns SQL that swaps the checksums and values of two rows. */
  const swap = (table: string, which: string): string => `
    CREATE TEMP TABLE two AS SELECT * FROM ${table} WHERE ${which} ORDER BY id LIMIT 2;
    UPDATE ${table} SET (checksum, value) = (SELECT checksum, value FROM two WHERE two.id != ${table}.id)
    WHERE id IN (SELECT id FROM two)`;

  it.each([
    ['state', 'two pieces of one value', swap('named', "id LIKE '10#%'")],
    ['state', 'the first pieces of two values', swap('named', "id LIKE '%#0'")],
    ['replica', 'two values', swap('named', 'true')],
    ['replica', 'two entries of the log', swap('numbered', 'true')],
    ['bases', 'two pages', swap('numbered', 'id >> 32 = 2')],
  ] as const)('of the %s, %s cannot change places', async (name, _, sql) => {
    expect(await outcomeAfter(FORMATS[name], sql)).toBe(noticed(name));
  });

  it.each([
    ['a negative key', 'UPDATE numbered SET id = -1 WHERE id = (SELECT min(id) FROM numbered)'],
    [
      'a key that is not text',
      'UPDATE named SET id = CAST(id AS BLOB) WHERE id = (SELECT max(id) FROM named)',
    ],
  ])('%s is detected although it lies outside every key range', async (_, sql) => {
    expect(await outcomeAfter(FORMATS.replica, sql)).toBe('refused');
  });

  it.each(ALL)('of the %s, an older layout is refused', async (name) => {
    const older = 'ALTER TABLE named RENAME TO pieces; PRAGMA user_version = 0';
    expect(await outcomeAfter(FORMATS[name], older)).toBe('refused');
  });

  it.each(ALL)('of the %s, a hidden schema is not taken for a new file', async (name) => {
    const format = FORMATS[name];
    await writeFormat(format, folder.path);
    const files = filesIn('closed');
    // This is the low byte of the number of cells in the schema's page, which is 2.
    expect(await outcomeOf(format, flipped(files, format.file, 8 * 104 + 1))).toBe(noticed(name));
  });

  describe.each([
    ['write version', 8 * 18 + 2],
    ['version of the layout', 8 * 63],
    ['kind of file', 8 * 70 + 3],
  ])('a flipped bit in the %s', (_, bit) => {
    const WRITES = {
      replica: async (at: string) => {
        const store = await SqliteStore.open(join(at, 'replica.sqlite'));
        onTestFinished(() => store.close());
        store.transact(new Map([['name', Uint8Array.of(1)]]));
      },
      state: (at: string) => FORMATS.state.write(at),
    };

    /** Writes a format's file with that bit flipped, and returns its folder. */
    async function damaged(format: Format): Promise<string> {
      await writeFormat(format, folder.path);
      writeFileSync(
        folder.at(`closed/${format.file}`),
        flipped(filesIn('closed'), format.file, bit).get(format.file)!,
      );
      return folder.at('closed');
    }

    it.each(['replica', 'state'] as const)('of the %s is reported as damage', async (name) => {
      const at = await damaged(FORMATS[name]);
      await expect(async () => WRITES[name](at)).rejects.toThrow(/damaged|corrupt/);
    });

    it('of a line store sets the file aside, so that later results are written', async () => {
      const store = new LineStore(await damaged(FORMATS.versions));
      store.write(4, null, ['a']);
      expect(store.read(4)?.lines).toEqual(['a']);
      store.close();
    });

    it('of the bases starts an empty store, at the latest after the first write', async () => {
      const path = join(await damaged(FORMATS.bases), 'bases');
      const first = openBaseStore(path, SHARED);
      try {
        new Table(first.empty).apply({ put: [99] });
      } catch (error) {
        expect(`${error}`).toContain(`${path} is damaged`);
      }
      first.close();
      openBaseStore(path, SHARED).close();
      expect(existsSync(`${path}.damaged-1`)).toBe(true);
    });
  });

  function onDamage(cause: unknown): never {
    throw new Error('it is damaged', { cause });
  }

  it("a writer scans the rows before SQLite's own check, which is slow unless the file is cached", () => {
    const path = folder.at('closed/bases');
    const store = new SqliteFile(path, 'bases', { onDamage });
    store.set(1n, Buffer.from('a value'));
    store.close();
    const expectDamage = (files: Files, reason: RegExp) => {
      writeFileSync(path, files.get('bases')!);
      const cause = expect.objectContaining({ message: expect.stringMatching(reason) });
      expect(() => new SqliteFile(path, 'bases', { onDamage })).toThrow(expect.objectContaining({ cause }));
    };

    // This is the number of free pages, which only SQLite's check tests.
    const miscounted = flipped(filesIn('closed'), 'bases', 8 * 39);
    expectDamage(miscounted, /freelist/i);
    expectDamage(
      flipped(miscounted, 'bases', 8 * miscounted.get('bases')!.indexOf('a value')),
      /wrong checksum/,
    );
  });

  it('a flipped bit cannot leave half of a commit that a checkpoint has copied', () => {
    const path = folder.at('closed/bases');
    let store = new SqliteFile(path, 'bases', { onDamage });
    const set = (keys: string, value: string) =>
      store.transaction(() => {
        for (const key of keys) store.set(BigInt(key.charCodeAt(0)), Buffer.from(value.repeat(1500)));
      });
    set('xy', '0');
    // After this, the log has earlier pages of x, but none of y.
    store.close();
    store = new SqliteFile(path, 'bases', { onDamage });
    // SQLite checkpoints after 256 frames, and begins its log again only at the next commit.
    const almostFull = WAL_HEADER + 255 * (FRAME_HEADER + 2048);
    for (let i = 0; i === 0 || statSync(`${path}-wal`).size < almostFull; i++) set('x', `${1 + (i % 2)}`);
    set('xy', '9');
    const files = filesIn('closed');
    store.close();
    const lastBit = 8 * files.get('bases-wal')!.length - 1;
    for (const [name, bytes] of flipped(files, 'bases-wal', lastBit)) writeFileSync(folder.at(name), bytes);
    expect(() => new SqliteFile(folder.at('bases'), 'bases', { onDamage })).toThrow(
      expect.objectContaining({
        cause: expect.objectContaining({ message: 'its -wal file has a flipped bit' }),
      }),
    );
  });

  it('a reader, which does not check the whole file, reports damage when a scan meets a damaged page', async () => {
    await writeFormat(FORMATS.state, folder.path);
    const path = folder.at('closed/node.sqlite');
    // This is the type of the table's first page.
    writeFileSync(path, flipped(filesIn('closed'), 'node.sqlite', 8 * 16_384 + 6).get('node.sqlite')!);
    const reader = new SqliteFile(path, 'state', { readOnly: true, onDamage });
    expect(() => [...reader.entries<string>('', '~')]).toThrow('it is damaged');
    reader.close();
  });

  it('a last frame of the -wal file that begins a commit may be torn so that one bit differs', async () => {
    await writeFormat(FORMATS.replica, folder.path);
    const files = filesIn('killed');
    const lastBit = 8 * files.get('replica.sqlite-wal')!.length - 1;
    const outcome = await outcomeOf(FORMATS.replica, flipped(files, 'replica.sqlite-wal', lastBit));
    expect(outcome).toBe(await outcomeOf(FORMATS.replica, files));
  });

  it('a sector of the -wal file that a power failure lost is no damage, although valid frames follow', async () => {
    await writeFormat(FORMATS.replica, folder.path);
    const files = filesIn('killed');
    const wal = files.get('replica.sqlite-wal')!;
    const written = await outcomeOf(FORMATS.replica, files);
    const outcomes = new Set<string>();
    for (let at = 0; at < wal.length; at += 512) {
      const torn = Buffer.from(wal).fill(0, at, Math.min(at + 512, wal.length));
      outcomes.add(await outcomeOf(FORMATS.replica, new Map(files).set('replica.sqlite-wal', torn)));
    }
    expect(outcomes).toContain(written);
    expect(outcomes.size).toBeGreaterThan(3);
    expect([...outcomes].filter((outcome) => !outcome.startsWith('['))).toEqual([]);
  }, 60_000);
});

it('a node that reconciles has no state file of another format', async () => {
  const cluster = new TableCluster({ oprf: {} });
  await cluster.start();
  await cluster.seal(0);
  const node = cluster.node('a');
  const pathsUnder = (path: string, entry: DiskEntry | undefined): string[] =>
    entry instanceof DiskDirectory
      ? [...entry.entries].flatMap(([name, each]) => pathsUnder(`${path}/${name}`, each))
      : [path];
  const paths = ['state', 'shares', 'results'].flatMap((name) =>
    pathsUnder(name, findEntry(node.computer.disk, node.path(name))),
  );
  const places: Record<keyof typeof FORMATS | 'none', RegExp> = {
    replica: /^state\/replica\.sqlite$/,
    state: /^state\/node\.sqlite$/,
    versions: /^(state\/breaks|results\/observations)\/node\.sqlite$/,
    bases: /^state\/from-0\/bases$/,
    log: /^state\/from-0\/(log|history)$/,
    'optional log': /^state\/oprf\/(counts|witnesses)$/,
    label: /^state\/version\.json$/,
    share: /^shares\/.*\.share\.json$/,
    list: /^results\/\d+\/list\.json$/,
    observations: /^results\/\d+\/observations\.json$/,
    // These are locks, an empty marker, signed documents, and output for people.
    none: /\/(lock|counted|(seal|epoch|\d+\.signers)\.json|changes\.csv)$/,
  };
  expect(paths).toContain('state/oprf/counts');
  expect(paths.filter((path) => !Object.values(places).some((place) => place.test(path)))).toEqual([]);
}, 60_000);

it('a node whose latest list is damaged writes the next result as a whole', async () => {
  const cluster = new TableCluster();
  await cluster.start();
  await cluster.seal(0);
  cluster.kill('a');
  const list = 'results/000000/list.json';
  cluster.node('a').write(list, cluster.node('a').read(list)!.replace('version', 'versioo'));
  await cluster.start('a');
  await cluster.seal(1);
  expect(cluster.about('a', 1)).toMatchObject({ state: 'complete', changesSince: null });
  expect(cluster.about('b', 1)).toMatchObject({ state: 'complete', changesSince: 0 });
}, 60_000);
