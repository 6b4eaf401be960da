/** The formats of a node's state files, each with a small file to damage and the way in which a node reads it. */

import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { sha256 } from '../../../src/crypto/hashes/sha256.js';
import { lastChangeOf } from '../../../src/extensions/ledger/observations.js';
import { SqliteStore } from '../../../src/extensions/replication/node/sqlite/sqlite-store.js';
import { openBaseStore } from '../../../src/host/storage/base-store.js';
import { nodeFileSystem } from '../../../src/host/storage/file-system.js';
import { LogFile } from '../../../src/host/storage/log-file.js';
import { StateFile, withStateFile } from '../../../src/host/storage/state-file.js';
import { openOptionalFile } from '../../../src/node/oprf/optional-file.js';
import { readSecret, writeSecret } from '../../../src/node/oprf/share-file.js';
import { listJson, readListFile } from '../../../src/node/results/list-file.js';
import { LineStore } from '../../../src/node/storage/line-store.js';
import {
  LABEL_FILE,
  OWN_LABEL,
  readStateLabel,
  writeStateLabel,
} from '../../../src/node/storage/state-version.js';
import { withChecksum } from '../../../src/system/json-file.js';
import { dryRunSecrets } from '../../../src/virtual/secrets.js';
import { range, SHARED, show, Table } from '../../data/base/base-fixture.js';

/** The result of a read that found a cache damaged, and began it again. */
export const REBUILT = 'rebuilt';

export interface Format {
  /** The name of the file. SQLite's `-wal` file is damaged too, if there is one. */
  readonly file: string;
  /** Writes the file into a folder, and calls `kill` at a moment when it is open. */
  write(folder: string, kill: () => void): unknown;
  /** Returns everything that the file holds, or {@link REBUILT}. */
  read(folder: string): unknown;
}

/** Returns a value that tells its row and round. Some are longer than a page. */
const valueAt = (row: number, round: number, long: number): Buffer =>
  Buffer.from(`row ${row} in round ${round};`.repeat(row === 7 ? long : 1 + (row % 9)));
const textOf = (bytes: Uint8Array | null | undefined) => bytes && Buffer.from(bytes).toString();
const ROWS = range(0, 60);
/** The second round replaces and deletes rows, whose old copies stay in the free space of their pages. */
const ROUNDS = [ROWS, ROWS.filter((row) => row % 4 === 3), [5]];
const isDeleted = (row: number, round: number): boolean => round > 0 && row % 8 === 3;

function using<R extends { close(): void }, T>(resource: R, use: (resource: R) => T): T {
  try {
    return use(resource);
  } finally {
    resource.close();
  }
}

const IDENTITY = { kind: 'log', consortiumId: new Uint8Array(32), bank: 'a' } as const;
const SECRETS = dryRunSecrets(new Uint8Array(32));

async function writeLog(folder: string): Promise<void> {
  // A sector of zeros is the sign of a torn write, but only in the last record.
  const records = [valueAt(1, 0, 1), new Uint8Array(1100), valueAt(2, 0, 1)];
  await (await LogFile.create(nodeFileSystem, join(folder, 'log'), IDENTITY, records)).close();
}

export const FORMATS = {
  replica: {
    file: 'replica.sqlite',
    write: async (folder, kill) =>
      using(await SqliteStore.open(join(folder, 'replica.sqlite')), (store) => {
        for (const [round, rows] of ROUNDS.entries()) {
          const change = (row: number) => (isDeleted(row, round) ? null : valueAt(row, round, 300));
          store.transact(new Map(rows.map((row) => [`node/${row}`, change(row)])));
          store
            .log('replica')
            [round === 1 ? 'replace' : 'append'](rows.map((row) => valueAt(row, round, 300)));
          store.sync();
        }
        kill();
      }),
    read: async (folder) =>
      using(await SqliteStore.open(join(folder, 'replica.sqlite')), (store) => [
        store.log('replica').entries.map(textOf),
        store.names('node/', 'node/~', 100),
        ROWS.map((row) => textOf(store.get(`node/${row}`))),
      ]),
  },
  state: {
    file: 'node.sqlite',
    write: (folder) =>
      withStateFile(folder, (state) => {
        for (const [round, rows] of ROUNDS.entries())
          for (const row of rows) {
            const pieces = [valueAt(row, round, 1000), valueAt(row + 100, round, 1)];
            state.setPieces(`${row}`, isDeleted(row, round) ? [] : pieces);
          }
      }),
    read: (folder) =>
      using(new StateFile(folder), (state) => [
        state.names(),
        ROWS.map((row) => Array.from(state.pieces(`${row}`), textOf)),
      ]),
  },
  versions: {
    file: 'node.sqlite',
    write(folder) {
      const store = new LineStore(folder);
      for (const epoch of range(0, 4)) store.write(epoch, epoch - 1, range(epoch, 300 + epoch).map(String));
    },
    read: (folder) =>
      using(new LineStore(folder), (store) =>
        range(0, 4).map((epoch) => {
          // Both readers of a line store report a version that an epoch's folder names and the file lacks.
          const version = store.read(epoch);
          if (!version) throw new Error(`${store.path} lacks a version`);
          return version.lines;
        }),
      ),
  },
  bases: {
    file: 'bases',
    write: (folder, kill) =>
      using(openBaseStore(join(folder, 'bases'), SHARED), (store) => {
        new Table(store.empty).apply({ put: range(0, 40) }).apply({ put: [3, 50], amount: 7, remove: [1] });
        kill();
      }),
    read: (folder) =>
      using(openBaseStore(join(folder, 'bases'), SHARED), (store) => {
        if (readdirSync(folder).includes('bases.damaged-1') && store.latest === store.empty) return REBUILT;
        const { root } = store.latest.summary;
        return [toHex(root), Array.from(store.get(root)?.rows() ?? [], show)];
      }),
  },
  log: {
    file: 'log',
    write: writeLog,
    async read(folder) {
      const records: string[] = [];
      const take = (record: Uint8Array) => records.push(toHex(record));
      await (await LogFile.open(nodeFileSystem, join(folder, 'log'), IDENTITY, take)).log.close();
      return records;
    },
  },
  'optional log': {
    file: 'log',
    write: writeLog,
    async read(folder) {
      const records: string[] = [];
      const take = (record: Uint8Array) => records.push(toHex(record));
      const found = await openOptionalFile(nodeFileSystem, join(folder, 'log'), IDENTITY, take);
      if (found instanceof LogFile) await found.close();
      return found === 'damaged' ? REBUILT : records;
    },
  },
  share: {
    file: 'a.share.json',
    write(folder) {
      const terms = { commitments: [new Uint8Array(32)] } as unknown as Parameters<typeof writeSecret>[3];
      writeSecret(join(folder, 'a.share.json'), sha256(Uint8Array.of(1)), SECRETS, terms);
    },
    read(folder) {
      const path = join(folder, 'a.share.json');
      return [toHex(readSecret(path, SECRETS)), JSON.parse(readFileSync(path, 'utf8')).after];
    },
  },
  list: {
    file: 'list.json',
    write(folder) {
      const result = {
        epoch: 5,
        base: 'ab'.repeat(32),
        list: 'AAAA',
        changedIn: 4,
        ids: null,
        sketchKey: null,
        silent: [],
      };
      const contents = { directory: folder, tableEpoch: 0, result, previous: result };
      writeFileSync(join(folder, 'list.json'), listJson(folder, contents));
    },
    read: readListFile,
  },
  label: {
    file: LABEL_FILE,
    write: (folder) => void writeStateLabel(folder, OWN_LABEL),
    read: readStateLabel,
  },
  observations: {
    file: 'observations.json',
    write: (folder) =>
      writeFileSync(join(folder, 'observations.json'), withChecksum('{"version":1,"changedIn":4}')),
    read: lastChangeOf,
  },
} satisfies Record<string, Format>;

/** Writes a format's files into the subfolder `closed`, and what a killed writer leaves into `killed`. */
export async function writeFormat(format: Format, folder: string): Promise<void> {
  const closed = join(folder, 'closed');
  await format.write(closed, () => cpSync(closed, join(folder, 'killed'), { recursive: true }));
}
