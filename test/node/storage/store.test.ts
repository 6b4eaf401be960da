import { beforeAll, describe, expect, it } from 'vitest';
import { type ChainState, genesisChain } from '../../../src/consortium/manifest/chain.js';
import { type Codec, decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { isConcordatError } from '../../../src/errors/error.js';
import { BankStore, type StoreOptions } from '../../../src/node/storage/store.js';
import { encodeSealedEpoch } from '../../../src/protocol/bank/sync/history-sync.js';
import type { SealedOutput } from '../../../src/protocol/effects/effects.js';
import { type LogEntry, logEntryCodec } from '../../../src/protocol/effects/write-ahead-log.js';
import { Disk, systemError } from '../../host/storage/disk.js';
import { consortium, type Fixture, Net } from '../../protocol/fixtures/network.js';

let fixture: Fixture;
/** A sealed epoch; its number, in the store, is what a test says. */
let sealed: SealedOutput;
beforeAll(async () => {
  fixture = await consortium(4, 1, { parameters: { statistics: 'none' } });
  const net = new Net(fixture);
  net.start().run(1e6, () => net.output(0, 'sealed').length > 0);
  sealed = net.output(0, 'sealed')[0] as SealedOutput;
});

const codec = logEntryCodec(4) as Codec<LogEntry>;
const disclosed = (): Uint8Array =>
  encode(codec, {
    type: 'disclosed',
    to: 3,
    epoch: 0,
    value: new Uint8Array(32),
    ids: [new Uint8Array(8)],
    signature: new Uint8Array(64),
  });
const at = (epoch: number): ChainState => ({ ...genesisChain(fixture.manifest), epoch });

let process = 0;
const open = (disk: Disk, options: Partial<StoreOptions> = {}): Promise<BankStore> =>
  BankStore.open({
    directory: '/bank',
    manifest: fixture.manifest,
    bank: 'bank-0',
    fileSystem: disk,
    processes: { self: { host: 'h', pid: ++process, started: '' }, isRunning: () => false },
    ...options,
  });

async function codeOf(action: Promise<unknown>): Promise<string> {
  try {
    await action;
  } catch (error) {
    if (isConcordatError(error)) return error.code;
    throw error;
  }
  return 'none';
}

describe('a store', () => {
  it('appends more entries at once than fit in one record, and still advances to the next epoch', async () => {
    const disk = new Disk();
    const store = await open(disk, { log: 'new' });
    const entry = disclosed();
    const count = 66_000;
    await store.append(new Array(count).fill(entry));
    expect(store.entries).toHaveLength(count);
    await store.advance(at(1), [entry]);
    // What counts for one epoch only has gone to the history, all of it.
    expect(store.entries.map((each) => decode(codec, each).type)).toEqual(['sealed', 'disclosed']);
    expect(disk.content('/bank/history').length).toBeGreaterThan(count * entry.length);
    await store.close();
    const again = await open(disk);
    expect(again.chain.epoch).toBe(1);
    await again.close();
  });

  it('is not recreated over sealed epochs unless the log is declared lost', async () => {
    const disk = new Disk();
    const store = await open(disk, { log: 'new' });
    await store.appendSeal(sealed);
    await store.close();
    await disk.remove('/bank/log');
    const before = disk.content('/bank/history').slice();
    expect(await codeOf(open(disk, { log: 'new' }))).toBe('LOG_EXISTS');
    expect(await codeOf(open(disk))).toBe('LOG_MISSING');
    expect(disk.content('/bank/history')).toEqual(before);
    await (await open(disk, { log: 'lost' })).close();
    expect(disk.content('/bank/history.lost-1')).toEqual(before);
  });

  it('can be opened with "init" at every start, unless its log is missing', async () => {
    const disk = new Disk();
    const store = await open(disk, { log: 'init' });
    await store.appendSeal(sealed);
    await store.advance(at(1), []);
    await store.close();
    const again = await open(disk, { log: 'init' });
    expect([again.chain.epoch, again.sealed]).toEqual([1, 1]);
    await again.close();
    await disk.remove('/bank/log');
    expect(await codeOf(open(disk, { log: 'init' }))).toBe('LOG_EXISTS');
    expect(await disk.exists('/bank/log')).toBe(false);
  });

  it('reports an emptied file with the remedy, whether opened with "existing" or "init"', async () => {
    for (const name of ['log', 'history'])
      for (const bytes of [new Uint8Array(0), new Uint8Array(4096)]) {
        const disk = new Disk();
        await (await open(disk, { log: 'new' })).close();
        disk.put(`/bank/${name}`, bytes);
        for (const log of ['existing', 'init'] as const) {
          const refused = open(disk, { log });
          await expect(refused).rejects.toMatchObject({ detail: { code: 'LOG_CORRUPT', reason: 'empty' } });
          await expect(refused).rejects.toThrow(/Never put back an older copy, .* --log lost/);
        }
        await (await open(disk, { log: 'lost' })).close();
      }
  });

  it('refuses a file that was truncated after an orderly stop, at whatever length', async () => {
    const disk = new Disk();
    const store = await open(disk, { log: 'new' });
    await store.appendSeal({ ...sealed, epoch: 0 });
    await store.append([disclosed()]);
    await store.close();
    for (const path of ['/bank/log', '/bank/history']) {
      const whole = disk.content(path);
      for (let length = 1; length < whole.length; length += length < 400 ? 1 : 37) {
        const copy = disk.stop('written', (_, written) => written);
        copy.put(path, whole.subarray(0, length));
        await expect(open(copy), `${path} at ${length}`).rejects.toThrow(
          /(truncated|incomplete).*--log lost/,
        );
      }
    }
    disk.put('/bank/log', disk.content('/bank/log').subarray(0, 100));
    await (await open(disk, { log: 'lost' })).close();
    await (await open(disk)).close();
  });

  it('refuses a history that ends before the epoch of the log, also after a crash', async () => {
    const disk = new Disk();
    const store = await open(disk, { log: 'new' });
    await store.appendSeal({ ...sealed, epoch: 0 });
    const short = disk.content('/bank/history').slice();
    await store.appendSeal({ ...sealed, epoch: 1 });
    await store.advance(at(2), []);
    const crashed = disk.stop('written', (_, written) => written);
    crashed.put('/bank/history', short);
    await expect(open(crashed)).rejects.toMatchObject({
      detail: { code: 'LOG_CORRUPT', reason: 'truncated' },
    });
  });

  it('can be created again after a crash during its creation', async () => {
    for (let stopAt = 1; stopAt < 30; stopAt++) {
      const disk = new Disk();
      disk.fault = (_, __, count) => {
        if (count >= stopAt) throw systemError('STOPPED');
        return undefined;
      };
      await open(disk, { log: 'new' }).catch(() => {});
      const after = disk.stop('written', (durable) => durable);
      const code = await codeOf(open(after, { log: 'new' }));
      expect(code === 'none' || (code === 'LOG_EXISTS' && (await after.exists('/bank/log')))).toBe(true);
    }
  });

  it('returns null for epochs before its history, and an empty page for epochs after it', async () => {
    const disk = new Disk();
    const store = await open(disk, { log: 'new', chain: at(100) });
    expect(await store.page(99)).toBeNull();
    expect(await store.page(100)).toEqual([]);
    for (const epoch of [100, 101]) await store.appendSeal({ ...sealed, epoch });
    await store.advance(at(102), []);
    await store.close();
    const again = await open(disk);
    const bytes = encodeSealedEpoch(fixture.manifest, sealed);
    for (const [epoch, page] of [
      [0, null],
      [99, null],
      [100, [bytes, bytes]],
      [101, [bytes]],
      [102, []],
      [200, []],
    ] as const)
      expect(await again.page(epoch), `from ${epoch} on`).toEqual(page);
    await again.close();
  });

  it('refuses a history that was altered while the store was open', async () => {
    const disk = new Disk();
    const store = await open(disk, { log: 'new' });
    const begin = disk.content('/bank/history').length;
    await store.appendSeal(sealed);
    disk.content('/bank/history')[begin + 8] = 0xff; // the kind of record
    expect(await codeOf(store.page(0))).toBe('LOG_CORRUPT');
    disk.content('/bank/history').fill(0, begin, begin + 4); // its length
    expect(await codeOf(store.page(0))).toBe('LOG_CORRUPT');
  });
});
