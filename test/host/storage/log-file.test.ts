import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { concatBytes } from '../../../src/crypto/encoding/bytes.js';
import { encode, u32 } from '../../../src/crypto/encoding/encoding.js';
import { type ConcordatError, isConcordatError } from '../../../src/errors/error.js';
import type { OpenFile } from '../../../src/host/storage/file-system.js';
import { FrameChain, MAX_FRAME } from '../../../src/host/storage/frames.js';
import type { LogError } from '../../../src/host/storage/log-error.js';
import { LogFile, type LogIdentity } from '../../../src/host/storage/log-file.js';
import { Disk, systemError } from './disk.js';

const PATH = '/bank/log';
const OWNER: LogIdentity = { kind: 'log', consortiumId: new Uint8Array(32).fill(7), bank: 'bank-a' };
/** Of all sizes that matter: none, short, a sector and more, and zeros as a sector has that was never written. */
const RECORDS = [
  new Uint8Array(0),
  Uint8Array.of(1, 2, 3),
  new Uint8Array(700).map((_, i) => i % 251),
  Uint8Array.of(0, 0, 0, 0),
  new Uint8Array(90).fill(9),
];

interface Found {
  readonly records: Uint8Array[];
  readonly dropped: number;
}

async function reopen(disk: Disk, owner = OWNER): Promise<Found> {
  const records: Uint8Array[] = [];
  const { log, dropped } = await LogFile.open(disk, PATH, owner, (record) => records.push(record.slice()));
  await log.close();
  return { records, dropped: dropped?.bytes ?? 0 };
}

async function refusal(action: Promise<unknown>): Promise<LogError> {
  try {
    await action;
  } catch (error) {
    if (isConcordatError(error)) return (error as ConcordatError<LogError>).detail;
    throw error;
  }
  return expect.unreachable();
}

/** A disk with a log of these records. */
async function written(records = RECORDS): Promise<Disk> {
  const disk = new Disk();
  const log = await LogFile.create(disk, PATH, OWNER);
  for (const record of records) await log.append(record);
  await log.close();
  return disk;
}

const withBytes = (bytes: Uint8Array): Disk => {
  const disk = new Disk();
  disk.put(PATH, bytes);
  return disk;
};

const NOTE = `${PATH}.length`;
const MAGIC = Uint8Array.of(0x89, ...Buffer.from('CONCORDAT\r\n\x1a\n'));
/** The offset of the first record in a file of {@link OWNER}. */
const FIRST = 80;

const opened = async (disk: Disk): Promise<LogFile> => (await LogFile.open(disk, PATH, OWNER, () => {})).log;

/** Returns a file whose first frame has valid checksums and this content. */
const withHeader = (...header: number[]): Uint8Array =>
  concatBytes(MAGIC, new FrameChain(MAGIC).frame(Uint8Array.from(header)));

/** Checks an error's facts, and that its message names the file and the cause. */
const refused = (action: Promise<unknown>, detail: object, cause: string): Promise<void> =>
  expect(action).rejects.toMatchObject({
    detail,
    message: expect.stringMatching(new RegExp(`^/bank.*: .*${cause}`)),
  });

async function collect(records: AsyncIterable<Uint8Array>): Promise<Uint8Array[]> {
  const found: Uint8Array[] = [];
  for await (const record of records) found.push(record);
  return found;
}

/** A disk that counts its open files, and on which any call can fail. */
class WatchedDisk extends Disk {
  openFiles = 0;
  /** The size of the largest buffer that was read into. */
  largestRead = 0;
  isCloseFailing = false;
  /** The number of calls that succeed before one fails. */
  remaining = Number.POSITIVE_INFINITY;
  /** The operation that an error should name for the call that failed. */
  failed: RegExp | null = null;

  constructor() {
    super();
    this.fault = (operation) => void this.#call(new RegExp(`^${operation}$`));
  }

  override async exists(path: string): Promise<boolean> {
    this.#call(path.endsWith('.length') ? /^(read|remove)$/ : /^look$/);
    return super.exists(path);
  }

  override async open(path: string, how: 'existing' | 'empty'): Promise<OpenFile> {
    if (how === 'existing') this.#call(path === NOTE ? /^read$/ : /^open$/);
    const file = await super.open(path, how);
    this.openFiles++;
    return {
      ...file,
      size: async () => this.#call(/^stat$/) ?? file.size(),
      read: async (into, position) => {
        this.largestRead = Math.max(this.largestRead, into.length);
        return this.#call(/^read$/) ?? file.read(into, position);
      },
      close: async () => {
        this.openFiles--;
        if (this.isCloseFailing) throw systemError('EIO');
      },
    };
  }

  #call(operation: RegExp): undefined {
    if (this.remaining-- !== 0) return;
    this.failed = operation;
    throw systemError('EIO');
  }
}

describe('the format of a log file', () => {
  it('does not change unnoticed', async () => {
    const kinds = ['log', 'history', 'counts', 'witnesses', 'decisions', 'matching'] as const;
    const disk = new Disk();
    for (const kind of kinds) await LogFile.create(disk, `/${kind}`, { ...OWNER, kind }, RECORDS);
    const hash = createHash('sha256').update(concatBytes(...kinds.map((kind) => disk.content(`/${kind}`))));
    expect(hash.digest('hex')).toBe('fcf58f3662437b3df13494d8d37a2c474589cca2edd4e36580125c549424653e');
  });

  const corrupt = (offset: number, reason: string) => ({ code: 'LOG_CORRUPT', offset, reason });
  const foreign = (what: string) => ({ code: 'LOG_FOREIGN', what });
  it.each<[string, () => Uint8Array, object]>([
    ['is empty', () => new Uint8Array(0), corrupt(0, 'empty')],
    ['truncated within its header', () => MAGIC.slice(0, 5), corrupt(5, 'truncated')],
    ['header is incomplete', () => MAGIC, corrupt(MAGIC.length, 'header')],
    ['header is incomplete', () => withHeader(...new Uint8Array(257)), corrupt(MAGIC.length, 'header')],
    ['not the log of bank-a', () => Uint8Array.of(1, 2, 3), foreign('wrong magic number')],
    ['version 0', () => withHeader(...new Uint8Array(256)), foreign('format version 0')],
    ['version 257', () => withHeader(1, 1), foreign('format version 257')],
    ['header', () => withHeader(0, 1), foreign('header')],
  ])('is checked, with the cause of a refusal: %s', (cause, bytes, detail) =>
    refused(reopen(withBytes(bytes())), detail, cause),
  );

  it.each<[string, Partial<LogIdentity>]>([
    ['it belongs to "bank-a"', { bank: 'bank-b' }],
    ['it belongs to another consortium', { consortiumId: new Uint8Array(32) }],
    ['it is another kind of file', { kind: 'history' }],
  ])('says how the owner differs: %s', async (what, other) =>
    refused(reopen(await written([]), { ...OWNER, ...other }), foreign(what), what),
  );

  it.each([
    [0, 'length'],
    [8, 'content'],
  ])('locates damage in byte %i of a frame', async (at, reason) => {
    const disk = await written(RECORDS.slice(1));
    disk.content(PATH)[FIRST + at]! ^= 1;
    await refused(reopen(disk), corrupt(FIRST, reason), `byte ${FIRST} is damaged`);
  });

  it('takes zeros for a torn write only if nothing else follows, however far away', async () => {
    const bytes = (await written([])).content(PATH);
    for (const tail of [new Uint8Array(8).fill(1), new Uint8Array(70_000).fill(1, -1)])
      await refused(reopen(withBytes(concatBytes(bytes, tail))), corrupt(FIRST, 'length'), 'damaged');
  });

  it('allows no frame above the size limit, even with a valid checksum of its length', () => {
    const sha256 = (...parts: Uint8Array[]) =>
      createHash('sha256')
        .update(concatBytes(...parts))
        .digest();
    const state = sha256(Buffer.from('frame'), MAGIC, encode(u32, 0));
    const lengths = [MAX_FRAME, MAX_FRAME + 1].map((length) => {
      const bytes = encode(u32, length);
      return new FrameChain(MAGIC).lengthIn(concatBytes(bytes, sha256(Buffer.from('head'), state, bytes)));
    });
    expect(lengths).toEqual([MAX_FRAME, null]);
  });

  it('takes a whole sector of zeros for a torn write, or at least 16 bytes at the edge of the frame', async () => {
    // The record starts 16 bytes before a sector, and its checksum ends 15 bytes into one.
    const first = new Uint8Array(512 - 16 - FIRST - 32).fill(1);
    const bytes = (await written([first, new Uint8Array(16 + 1023).fill(2)])).content(PATH);
    const zeroed = (from: number, to: number) => reopen(withBytes(bytes.slice().fill(0, from, to)));
    expect((await zeroed(496, 512)).records).toEqual([first]);
    expect((await zeroed(1024, 1536)).records).toEqual([first]);
    await refused(zeroed(513, 1535), corrupt(488, 'content'), 'damaged');
    await refused(zeroed(1536, 1551), corrupt(488, 'content'), 'damaged');
  });
});

describe('the records of an open log file', () => {
  it('are found at the offsets that were reported', async () => {
    const offsets: number[] = [];
    const { log, dropped } = await LogFile.open(await written(), PATH, OWNER, (_, at) => offsets.push(at));
    expect([dropped, log.size]).toEqual([null, (await written()).content(PATH).length]);
    for (const [i, offset] of [...offsets, log.size].entries())
      expect(await collect(log.records(offset))).toEqual(RECORDS.slice(i));
    expect(await Promise.all(offsets.map((offset) => log.read(offset)))).toEqual(RECORDS);
    await refused(log.read(log.size), { reason: 'length' }, `no record at byte ${log.size}`);
  });

  it('are verified again when they are copied', async () => {
    const disk = await written(RECORDS.slice(1));
    const log = await opened(disk);
    disk.content(PATH).fill(0, FIRST);
    const missing = { code: 'LOG_CORRUPT', offset: FIRST, reason: 'length' };
    await refused(collect(log.records(0)), missing, `no record at byte ${FIRST}`);
    await (await disk.open(PATH, 'existing')).truncate(FIRST);
    await refused(
      collect(log.records(0)),
      { reason: 'the file became shorter while it was read' },
      'damaged',
    );
  });

  it('can be scanned without touching a write that is under way', async () => {
    const disk = withBytes((await written()).content(PATH).slice(0, -1));
    const records: Uint8Array[] = [];
    await LogFile.scan(disk, PATH, OWNER, (record) => records.push(record));
    expect([records, disk.operations]).toEqual([RECORDS.slice(0, -1), 0]);
  });
});

describe('a log file that was shut down', () => {
  async function shutDown(): Promise<Disk> {
    const disk = await written();
    await (await opened(disk)).shutDown();
    return disk;
  }

  it('is refused if it has become shorter', async () => {
    const disk = await shutDown();
    const { length } = disk.content(PATH);
    disk.put(PATH, disk.content(PATH).slice(0, -1));
    const detail = { code: 'LOG_CORRUPT', offset: length - 1, reason: 'truncated' };
    await refused(reopen(disk), detail, `truncated from ${length} to ${length - 1} bytes`);
  });

  it('loses the note of its length when it is opened or overwritten', async () => {
    const [first, second] = [await shutDown(), await shutDown()];
    expect((await reopen(first)).records).toEqual(RECORDS);
    await LogFile.overwrite(second, PATH, OWNER, []);
    expect([first.names(), second.names()]).toEqual([[PATH], [PATH]]);
  });

  it.each(['99999', ' 99999\n', '99999\n '])('ignores the malformed note %j', async (note) => {
    const disk = await written();
    disk.put(NOTE, Buffer.from(note));
    expect((await reopen(disk)).records).toEqual(RECORDS);
  });

  it('notes no length after a failure or during a write', async () => {
    const disk = await written();
    const [failed, busy] = [await opened(disk), await opened(disk)];
    const tooLong = { length: MAX_FRAME + 1 } as Uint8Array;
    const detail = { code: 'LOG_FAILED', operation: 'append', cause: 'too long' };
    await refused(failed.append(tooLong), detail, 'too long');
    await failed.shutDown();
    await Promise.all([busy.append(RECORDS[1]!), busy.shutDown()]);
    expect(disk.names()).toEqual([PATH]);
  });

  it('takes no more records', async () => {
    const log = await opened(await written());
    await log.shutDown();
    await refused(log.append(RECORDS[1]!), { code: 'LOG_CLOSED' }, 'closed');
  });
});

describe('the operations on a log file', () => {
  it('must not overlap', async () => {
    const disk = await written([]);
    const log = await opened(disk);
    await Promise.all([log.append(RECORDS[1]!), expect(log.append(RECORDS[2]!)).rejects.toThrow('overlap')]);
    expect((await reopen(disk)).records).toEqual([RECORDS[1]]);
  });

  it('read a long tail of zeros in bounded pieces', async () => {
    const disk = new WatchedDisk();
    disk.put(PATH, concatBytes((await written([])).content(PATH), new Uint8Array(70_000)));
    expect((await reopen(disk)).dropped).toBe(70_000);
    expect(disk.largestRead).toBe(65_536);
  });

  it('prepare a replacement beside the file, and report a failure to close', async () => {
    const disk = new WatchedDisk();
    const log = await LogFile.create(disk, PATH, OWNER);
    function* records() {
      expect(disk.names()).toEqual([PATH, `${PATH}.next`]);
      yield RECORDS[1]!;
    }
    disk.isCloseFailing = true;
    const detail = { code: 'LOG_FAILED', operation: 'close' };
    await refused(log.replace(records()), detail, 'EIO');
    await refused(log.close(), detail, 'EIO');
  });

  it('name the call that failed, and leave no file open', async () => {
    for (let calls = 0; ; calls++) {
      const disk = new WatchedDisk();
      disk.put(PATH, concatBytes((await written([RECORDS[1]!])).content(PATH), new Uint8Array(9)));
      disk.put(NOTE, Buffer.from('1\n'));
      disk.remaining = calls;
      const use = async (): Promise<void> => {
        await LogFile.scan(disk, PATH, OWNER, () => {});
        await (await LogFile.create(disk, '/bank/other', OWNER)).close();
        const log = await opened(disk);
        try {
          await log.read(await log.append(RECORDS[1]!));
          await log.replace([]);
        } finally {
          await log.shutDown();
        }
      };
      const error = await use().catch((thrown) => thrown);
      expect(disk.openFiles).toBe(0);
      if (!disk.failed) return expect(error).toBeUndefined();
      // Only the note of the length may fail to be written without an error.
      if (!error) expect(disk.failed.source).toMatch(/create|write/);
      else
        expect(error.detail).toMatchObject({ operation: expect.stringMatching(disk.failed), cause: 'EIO' });
    }
  });
});

describe('a log file', () => {
  it('gives back every record, in order, and goes on after them', async () => {
    const disk = await written();
    expect(await reopen(disk)).toEqual({ records: RECORDS, dropped: 0 });
    const { log } = await LogFile.open(disk, PATH, OWNER, () => {});
    const place = await log.append(Uint8Array.of(42));
    expect(await log.read(place)).toEqual(Uint8Array.of(42));
    await log.close();
    expect((await reopen(disk)).records).toEqual([...RECORDS, Uint8Array.of(42)]);
  });

  it('keeps new records even if an earlier process died before syncing the rename of a replacement', async () => {
    const disk = await written();
    const { log } = await LogFile.open(disk, PATH, OWNER, () => {});
    disk.fault = (operation, path) => {
      if (operation === 'fsync' && path === '/bank') throw systemError('KILLED');
      return undefined;
    };
    expect(await refusal(log.replace([Uint8Array.of(1)]))).toMatchObject({ code: 'LOG_FAILED' });
    // Nor does the next process begin while it cannot make it durable.
    expect(await refusal(reopen(disk))).toMatchObject({ code: 'LOG_FAILED', operation: 'fsync' });
    disk.fault = () => undefined;
    const { log: next } = await LogFile.open(disk, PATH, OWNER, () => {});
    await next.append(Uint8Array.of(2));
    const after = disk.stop('durable', (durable) => durable);
    expect((await reopen(after)).records).toEqual([Uint8Array.of(1), Uint8Array.of(2)]);
  });

  it('reports corruption instead of reading beyond its end', async () => {
    const disk = await written();
    const { log } = await LogFile.open(disk, PATH, OWNER, () => {});
    const place = await log.append(new Uint8Array(90).fill(9));
    new DataView(disk.content(PATH).buffer).setUint32(place, 0xfffffff0);
    for (const offset of [place, log.size, log.size - 3])
      expect(await refusal(log.read(offset))).toMatchObject({ code: 'LOG_CORRUPT', offset });
  });

  it('cut anywhere gives back the records before the cut, or is refused; never anything else', async () => {
    const bytes = (await written()).content(PATH);
    let drops = 0;
    let refusals = 0;
    for (let cut = 0; cut < bytes.length; cut++)
      try {
        const { records, dropped } = await reopen(withBytes(bytes.slice(0, cut)));
        expect(records).toEqual(RECORDS.slice(0, records.length));
        expect(records.length).toBeLessThan(RECORDS.length);
        if (dropped > 0) drops++;
      } catch (error) {
        if (!isConcordatError(error)) throw error;
        expect(['LOG_FOREIGN', 'LOG_CORRUPT']).toContain(error.code);
        refusals++;
      }
    // Only a cut through the header is refused: a header is never written in part.
    expect(drops).toBeGreaterThan(800);
    expect(refusals).toBeLessThan(100);
  });

  it('truncates a torn tail, so that none of it remains behind a shorter record', async () => {
    const whole = (await written(RECORDS.slice(0, 2))).content(PATH);
    const disk = withBytes((await written(RECORDS.slice(0, 3))).content(PATH).slice(0, whole.length + 300));
    const { log, dropped } = await LogFile.open(disk, PATH, OWNER, () => {});
    expect(dropped).toEqual({ offset: whole.length, bytes: 300 });
    expect(disk.stop('durable', (durable) => durable).content(PATH)).toEqual(whole);
    await log.append(Uint8Array.of(42));
    expect(await reopen(disk)).toEqual({ records: [...RECORDS.slice(0, 2), Uint8Array.of(42)], dropped: 0 });
  });

  it('with any bit flipped is refused, in its last record too', async () => {
    const bytes = (await written()).content(PATH);
    for (let at = 0; at < bytes.length; at++) {
      const flipped = bytes.slice();
      flipped[at]! ^= 1 << (at % 8);
      const { code } = await refusal(reopen(withBytes(flipped)));
      expect(['LOG_FOREIGN', 'LOG_CORRUPT'], `byte ${at}`).toContain(code);
    }
  });

  it('with a record left out, moved, said twice or taken from another log is refused', async () => {
    const frames = async (records: readonly Uint8Array[]): Promise<Uint8Array[]> => {
      const sizes: number[] = [];
      const disk = new Disk();
      const log = await LogFile.create(disk, PATH, OWNER);
      for (const record of records) {
        sizes.push(log.size);
        await log.append(record);
      }
      const bytes = disk.content(PATH);
      return [bytes.slice(0, sizes[0]), ...sizes.map((from, i) => bytes.slice(from, sizes[i + 1]))];
    };
    const [head, a, b, c] = (await frames(RECORDS.slice(1, 4))) as [
      Uint8Array,
      Uint8Array,
      Uint8Array,
      Uint8Array,
    ];
    const other = (await frames([Uint8Array.of(5), Uint8Array.of(6)]))[2]!;
    for (const parts of [
      [head, b, c],
      [head, a, c, b],
      [head, a, a, b],
      [head, a, other],
      [head, b, a, c],
    ]) {
      const { code } = await refusal(reopen(withBytes(Uint8Array.from(parts.flatMap((part) => [...part])))));
      expect(code).toBe('LOG_CORRUPT');
    }
  });

  it('drops an unwritten tail of zeros, but refuses a zeroed sector in an earlier record', async () => {
    const bytes = (await written()).content(PATH);
    for (const zeros of [8, 100, 5000]) {
      const longer = new Uint8Array(bytes.length + zeros);
      longer.set(bytes);
      expect(await reopen(withBytes(longer))).toEqual({ records: RECORDS, dropped: zeros });
    }
    // The last record's head came to the disk, and one of its sectors did not.
    const disk = await written([...RECORDS, new Uint8Array(2000).fill(3)]);
    const torn = disk.content(PATH).slice();
    const sector = Math.ceil((torn.length - 1500) / 512) * 512;
    torn.fill(0, sector, sector + 512);
    expect((await reopen(withBytes(torn))).records).toEqual(RECORDS);
    // The same in a record that others follow is no tear.
    const log = await LogFile.open(disk, PATH, OWNER, () => {});
    await log.log.append(Uint8Array.of(1));
    const rotten = disk.content(PATH).slice();
    rotten.fill(0, sector, sector + 512);
    expect((await refusal(reopen(withBytes(rotten)))).code).toBe('LOG_CORRUPT');
  });

  it('of another bank, consortium, kind or version, or of no bank, is refused', async () => {
    const disk = await written();
    for (const other of [
      { ...OWNER, bank: 'bank-b' },
      { ...OWNER, consortiumId: new Uint8Array(32) },
      { ...OWNER, kind: 'history' as const },
    ])
      expect((await refusal(reopen(disk, other))).code).toBe('LOG_FOREIGN');
    const text = new TextEncoder().encode('id,amount\n1,2\n');
    expect((await refusal(reopen(withBytes(text)))).code).toBe('LOG_FOREIGN');
    await refused(reopen(new Disk()), { code: 'LOG_MISSING' }, 'there is no log');
    await refused(LogFile.create(disk, PATH, OWNER), { code: 'LOG_EXISTS' }, 'already');
  });

  it('takes nothing more after any operation failed, even where it would succeed', async () => {
    for (const failing of ['write', 'fsync', 'rename', 'create'])
      for (const code of ['ENOSPC', 'EIO']) {
        const disk = new Disk();
        const log = await LogFile.create(disk, PATH, OWNER);
        await log.append(RECORDS[1]!);
        disk.fault = (operation) => {
          if (operation === failing) throw systemError(code);
          return undefined;
        };
        const act = () =>
          ['rename', 'create'].includes(failing) ? log.replace(RECORDS) : log.append(RECORDS[2]!);
        const first = await refusal(act());
        expect(first).toMatchObject({ code: 'LOG_FAILED', operation: failing, cause: code });
        disk.fault = () => undefined;
        expect(await refusal(log.append(RECORDS[2]!))).toEqual(first);
        expect(await refusal(log.replace([]))).toEqual(first);
        const { records } = await reopen(disk);
        expect(records[0]).toEqual(RECORDS[1]);
      }
  });

  it('makes a recovered record durable if its writer was killed before the fsync', async () => {
    const disk = await written();
    const { log } = await LogFile.open(disk, PATH, OWNER, () => {});
    disk.fault = (operation) => {
      if (operation === 'fsync') throw systemError('KILLED');
      return undefined;
    };
    await log.append(Uint8Array.of(42)).catch(() => {});
    disk.fault = () => undefined;
    const { records } = await reopen(disk);
    expect(records).toEqual([...RECORDS, Uint8Array.of(42)]);
    const after = disk.stop('durable', (durable) => durable);
    expect((await reopen(after)).records).toEqual(records);
  });

  it('continues after partial writes, and fails if a write makes no progress', async () => {
    const disk = new Disk();
    const log = await LogFile.create(disk, PATH, OWNER);
    disk.fault = (operation) => (operation === 'write' ? 7 : undefined);
    for (const record of RECORDS) await log.append(record);
    expect((await reopen(disk)).records).toEqual(RECORDS);
    disk.fault = (operation) => (operation === 'write' ? 0 : undefined);
    const cause = 'nothing was written';
    await refused(log.append(RECORDS[1]!), { code: 'LOG_FAILED', operation: 'write', cause }, cause);
    expect((await reopen(disk)).records).toEqual(RECORDS);
  });

  it('keeps all acknowledged records and invents none after a crash at any operation', async () => {
    const given = RECORDS.slice(1);
    const replacement = [Uint8Array.of(77), new Uint8Array(600).fill(78)];
    let points = 0;
    for (let stopAt = 1; ; stopAt++) {
      const disk = new Disk();
      let acknowledged: Uint8Array[] | null = null;
      let attempted: Uint8Array[][] = [[]];
      let done = false;
      disk.fault = (_, __, count) => {
        if (count >= stopAt) throw systemError('STOPPED');
        return undefined;
      };
      try {
        const log = await LogFile.create(disk, PATH, OWNER);
        acknowledged = [];
        for (const record of given) {
          attempted = [acknowledged, [...acknowledged, record]];
          await log.append(record);
          acknowledged = attempted[1]!;
        }
        attempted = [acknowledged, replacement];
        await log.replace(replacement);
        acknowledged = replacement;
        attempted = [replacement, [...replacement, given[0]!]];
        await log.append(given[0]!);
        acknowledged = attempted[1]!;
        done = true;
      } catch (error) {
        if (!isConcordatError(error, 'LOG_FAILED')) throw error;
      }
      const common = (a: Uint8Array, b: Uint8Array) => Math.min(a.length, b.length);
      for (const names of ['durable', 'written'] as const)
        for (const kept of [
          (durable: Uint8Array) => durable,
          (_: Uint8Array, all: Uint8Array) => all,
          (durable: Uint8Array, all: Uint8Array) => all.slice(0, (common(durable, all) + all.length) >> 1),
        ]) {
          points++;
          const after = disk.stop(names, kept);
          if (!(await after.exists(PATH))) {
            expect(acknowledged).toBeNull();
            continue;
          }
          const { records } = await reopen(after);
          const possible = acknowledged === null ? [[]] : [acknowledged, ...attempted];
          expect(possible, `stopped at ${stopAt}`).toContainEqual(records);
        }
      if (done) break;
    }
    expect(points).toBeGreaterThan(100);
  });
});
