import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import * as protocols from '../../../src/consortium/manifest/protocol-version.js';
import { PROTOCOL_VERSION } from '../../../src/consortium/manifest/protocol-version.js';
import { nodeFileSystem } from '../../../src/host/storage/file-system.js';
import { FileLock } from '../../../src/host/storage/lock.js';
import * as migration from '../../../src/node/storage/migration.js';
import { migrateState } from '../../../src/node/storage/migration.js';
import {
  expectCurrentState,
  expectNodeRuns,
  type Migration,
  OWN_LABEL,
  openStateFolder,
  type StateLabel,
  writeStateLabel,
} from '../../../src/node/storage/state-version.js';
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from '../../../src/system/files.js';
import { makeDirectory, replaceFile } from '../../../src/system/output.js';
import { SimulatedComputer } from '../../../src/testing/computer.js';
import { DiskDirectory, type DiskEntry, findEntry } from '../../../src/testing/disk.js';
import { awaitProcess } from '../../../src/testing/handle.js';
import { Scheduler } from '../../../src/testing/scheduler.js';
import { Random } from '../../../src/virtual/random.js';
import { BANKS, TableCluster } from '../bank/table-cluster.js';

const STATE = '/bank/state';
const COPY = `${STATE}/migration-copy`;
const BEFORE = { 'from-0/log': 'votes', 'oprf/cache': 'elements' };
const AFTER = { 'from-0/log': 'votes, 2, 3', table: 'rows' };

const appending =
  (suffix: string): Migration =>
  (directory) => {
    const log = join(directory, 'from-0/log');
    writeFileSync(log, readFileSync(log, 'utf8') + suffix);
  };

/** Two migrations that never sync, and that give another result or fail if they run on their own output. */
const MIGRATIONS: Migration[] = [
  appending(', 2'),
  (directory) => {
    appending(', 3')(directory);
    rmSync(join(directory, 'oprf/cache'));
    writeFileSync(join(directory, 'table'), 'rows', { flag: 'wx' });
  },
];

/** A simulated computer with a state folder of version 1. */
class Computer extends SimulatedComputer {
  constructor(label: StateLabel | null = OWN_LABEL, seed = 1) {
    const scheduler = new Scheduler();
    super('host', scheduler, new Random(seed), 0);
    onTestFinished(() => scheduler.close(new Error('the test is over')));
    this.operate(() => {
      for (const [name, text] of Object.entries(BEFORE)) {
        makeDirectory(join(STATE, name, '..'));
        replaceFile(join(STATE, name), text);
      }
      if (label) writeStateLabel(STATE, label);
    });
  }

  run<T>(work: () => Promise<T>): Promise<T> {
    return awaitProcess(this.process, this.process.enter(work));
  }

  migrate(migrations = MIGRATIONS): Promise<void> {
    return this.run(() => migrateState(STATE, () => {}, migrations));
  }

  /** Returns a folder's label and its other files, without copies, locks and unfinished labels. */
  contentsOf(folder: string): { label: StateLabel | null; files: Record<string, string> } {
    const textsIn = (name: string, entry: DiskEntry | undefined): [string, string][] => {
      if (!entry || /migration-copy|lock|version\.json\./.test(name)) return [];
      if (!(entry instanceof DiskDirectory)) return [[name, entry.content.toString()]];
      return [...entry.entries].flatMap(([each, child]) => textsIn(name ? `${name}/${each}` : each, child));
    };
    const { 'version.json': label = 'null', ...files } = Object.fromEntries(
      textsIn('', findEntry(this.disk, folder)),
    );
    const withoutChecksum = (name: string, value: unknown) => (name === 'checksum' ? undefined : value);
    return { label: JSON.parse(label, withoutChecksum), files };
  }

  expectMigrated(): void {
    expect(this.contentsOf(STATE)).toEqual({ label: { ...OWN_LABEL, version: 3 }, files: AFTER });
    expect(findEntry(this.disk, COPY)).toBeUndefined();
  }

  /** Migrates, and crashes at a change of the disk, counted from 1. Returns false if the migration ends before it. */
  async crashAt(change: number, cause: 'kill' | 'power'): Promise<boolean> {
    let changes = 0;
    this.onDiskChange = () => ++changes === change && this.crash(cause);
    await this.migrate().catch((error) => expect(error).toMatchObject({ code: 'BANK_CLOSED' }));
    this.onDiskChange = () => {};
    return changes >= change;
  }
}

describe('the migration of a state folder', () => {
  it.each(['kill', 'power'] as const)(
    'survives a %s at every change of the disk, and a power cut on its repetition',
    async (cause) => {
      const stages = new Set<string>();
      for (let change = 1; ; change++) {
        const computer = new Computer(OWN_LABEL, change);
        if (!(await computer.crashAt(change, cause))) break;
        const { label, files } = computer.contentsOf(STATE);
        stages.add(`${label!.version} from ${label!.migratingFrom}`);
        // Any folder on which a node would run is whole.
        if (!label!.migratingFrom) expect(files).toEqual(label!.version === 1 ? BEFORE : AFTER);
        // No release runs on stores without a label.
        expect(computer.contentsOf(COPY).label).toBeNull();
        await computer.crashAt(1 + ((7 * change) % 80), 'power');
        await computer.migrate();
        computer.expectMigrated();
      }
      expect([...stages].sort()).toEqual(['1 from undefined', '3 from 1', '3 from undefined']);
    },
  );

  it('is durable when it ends, although the migrations do not sync', async () => {
    for (let seed = 1; seed <= 8; seed++) {
      const computer = new Computer(OWN_LABEL, seed);
      await computer.migrate();
      computer.crash('power');
      computer.expectMigrated();
    }
  });

  it('does not return to the copy of an attempt after which the old release has run', async () => {
    const computer = new Computer();
    computer.operate(() => {
      makeDirectory(COPY);
      replaceFile(`${COPY}/stale`, '');
    });
    await expect(computer.migrate([() => Promise.reject(new Error('interrupted'))])).rejects.toThrow();
    await computer.migrate();
    computer.expectMigrated();
  });

  it.each(['the manifest in force', 'the manifest whose log is still open'])(
    'is not begun by a release that does not run %s',
    async (which) => {
      const cluster = new TableCluster({ machine: { kinds: { note: [1] }, execute() {} } });
      await cluster.start();
      await cluster.seal(0);
      cluster.kill('a');
      await cluster.change('bcd', {});
      cluster.kill();
      cluster.node('a').copyReconfigurations(cluster.node('b'));
      onTestFinished(() => void vi.restoreAllMocks());
      const migrating = vi.spyOn(migration, 'migrateState');
      const fault = vi.spyOn(protocols, 'protocolFault');
      if (which !== 'the manifest in force') fault.mockReturnValueOnce(null);
      fault.mockReturnValueOnce('its protocol is too old');
      await expect(cluster.start('a')).rejects.toThrow('its protocol is too old');
      expect(migrating).not.toHaveBeenCalled();
      await cluster.start('a');
      expect(migrating).toHaveBeenCalledOnce();
    },
  );

  it('keeps the token that a Temporal worker has added since it was interrupted', async () => {
    const computer = new Computer();
    const claim = (token: string) =>
      computer.operate(() => {
        rmSync(`${STATE}/tokens`, { recursive: true, force: true });
        makeDirectory(`${STATE}/tokens`);
        replaceFile(`${STATE}/tokens/${token}`, '');
      });
    claim('first');
    await expect(computer.migrate([() => Promise.reject(new Error('interrupted'))])).rejects.toThrow();
    claim('second');
    await computer.migrate();
    expect(computer.contentsOf(STATE).files).toEqual({ ...AFTER, 'tokens/second': '' });
  });

  it('removes the folders that an interrupted attempt has made', async () => {
    const computer = new Computer();
    const moveCache: Migration = (directory) => {
      mkdirSync(join(directory, 'caches'));
      renameSync(join(directory, 'oprf'), join(directory, 'caches/oprf'));
    };
    const interrupt = () => Promise.reject(new Error('interrupted'));
    await expect(computer.migrate([moveCache, interrupt])).rejects.toThrow('interrupted');
    await computer.migrate([moveCache, () => {}]);
    expect(computer.contentsOf(STATE).files).toEqual({
      'from-0/log': 'votes',
      'caches/oprf/cache': 'elements',
    });
  });

  it('is refused while a node has its store open', async () => {
    const computer = new Computer();
    await computer.run(() => FileLock.acquire(nodeFileSystem, `${STATE}/from-0/lock`));
    await expect(computer.migrate()).rejects.toMatchObject({ code: 'LOG_LOCKED' });
    expect(computer.contentsOf(STATE)).toEqual({ label: OWN_LABEL, files: BEFORE });
  });

  it('deletes nothing if it was interrupted and its copy is gone', async () => {
    const computer = new Computer({ ...OWN_LABEL, version: 3, migratingFrom: 1 });
    await expect(computer.migrate()).rejects.toThrow('is gone');
    expect(computer.contentsOf(STATE).files).toEqual(BEFORE);
  });
});

describe('a state folder', () => {
  it.each([
    [
      'a newer release',
      { version: 2, unknown: true },
      'state folder version 2, and this release reads version 1',
    ],
    ['an unreleased build', null, 'from a build that was never released'],
  ])('of %s is refused untouched', async (_, label, reason) => {
    const computer = new Computer(label as StateLabel | null);
    const changed: string[] = [];
    computer.onDiskChange = (path) => changed.push(path);
    await expect(computer.migrate([])).rejects.toThrow(reason);
    expect(() => computer.process.enter(() => openStateFolder(STATE))).toThrow(reason);
    expect(changed).toEqual([]);
  });

  it('is new if it is missing, or has only a restored cache', () => {
    new Computer(null).operate(() => {
      expect(expectCurrentState('/nothing')).toBeNull();
      rmSync(`${STATE}/from-0`, { recursive: true });
      expect(openStateFolder(STATE)).toEqual(OWN_LABEL);
      expect(expectCurrentState(STATE)).toEqual(OWN_LABEL);
    });
  });

  it('tells a newer command which protocol its node runs', () => {
    new Computer({ ...OWN_LABEL, software: '0.9.0' }).operate(() => {
      expectNodeRuns(STATE, PROTOCOL_VERSION);
      expect(() => expectNodeRuns(STATE, PROTOCOL_VERSION + 1)).toThrow('runs Concordat 0.9.0');
    });
  });

  it('loses nothing in a rollback, so two banks may roll back in consecutive epochs', async () => {
    const cluster = new TableCluster();
    await cluster.start();
    await cluster.seal(0);
    for (const [i, bank] of ['c', 'd'].entries()) {
      const node = cluster.node(bank);
      await node.handle!.close();
      const later = { ...OWN_LABEL, software: '99.0.0', newestProtocol: PROTOCOL_VERSION + 1 };
      node.computer.operate(() => writeStateLabel(node.path('state'), later));
      await cluster.start(bank);
      await cluster.seal(i + 1);
      expect(cluster.json(bank, 'state/version.json')).toMatchObject(OWN_LABEL);
      expect([...BANKS].map((each) => cluster.problems(each))).toEqual(['', '', '', '']);
    }
  });
});
