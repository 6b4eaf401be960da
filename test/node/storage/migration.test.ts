import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { NEWEST_PROTOCOL } from '../../../src/consortium/manifest/protocol-version.js';
import { nodeFileSystem } from '../../../src/host/storage/file-system.js';
import { FileLock } from '../../../src/host/storage/lock.js';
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
import { Random } from '../../../src/protocol/local/random.js';
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from '../../../src/system/files.js';
import { makeDirectory, replaceFile } from '../../../src/system/output.js';
import { SimulatedComputer } from '../../../src/testing/computer.js';
import { DiskDirectory, type DiskEntry, findEntry } from '../../../src/testing/disk.js';
import { awaitProcess } from '../../../src/testing/handle.js';
import { Scheduler } from '../../../src/testing/scheduler.js';
import { TableCluster } from '../bank/table-cluster.js';

const STATE = '/bank/state';
const COPY = `${STATE}/copy-of-version-1`;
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
      if (!entry || /copy-of|lock|version\.json\./.test(name)) return [];
      if (!(entry instanceof DiskDirectory)) return [[name, entry.content.toString()]];
      return [...entry.entries].flatMap(([each, child]) => textsIn(name ? `${name}/${each}` : each, child));
    };
    const { 'version.json': label = 'null', ...files } = Object.fromEntries(
      textsIn('', findEntry(this.disk, folder)),
    );
    const withoutChecksum = (name: string, value: unknown) => (name === 'checksum' ? undefined : value);
    return { label: JSON.parse(label, withoutChecksum), files };
  }

  expectMigrated(label: Partial<StateLabel> = {}): void {
    expect(this.contentsOf(STATE)).toEqual({ label: { ...OWN_LABEL, ...label, version: 3 }, files: AFTER });
    expect(this.contentsOf(COPY)).toEqual({ label: { ...OWN_LABEL, isCopy: true }, files: BEFORE });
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
    'survives a %s at every change of the disk, and another on its repetition',
    async (cause) => {
      const stages = new Set<string>();
      for (let change = 1; ; change++) {
        const computer = new Computer(OWN_LABEL, change);
        if (!(await computer.crashAt(change, cause))) break;
        const { label, files } = computer.contentsOf(STATE);
        stages.add(`${label!.version} from ${label!.migratingFrom}`);
        // Any folder on which a node would run is whole.
        if (!label!.migratingFrom) expect(files).toEqual(label!.version === 1 ? BEFORE : AFTER);
        const copy = computer.contentsOf(COPY);
        if (copy.label) expect(copy).toEqual({ label: { ...OWN_LABEL, isCopy: true }, files: BEFORE });
        await computer.crashAt(1 + ((7 * change) % 80), cause);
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

  it('keeps the mark of a restored copy on which no node has run yet', async () => {
    const computer = new Computer({ ...OWN_LABEL, isCopy: true });
    await computer.migrate();
    computer.expectMigrated({ isCopy: true });
  });

  it('replaces the copy from before a rollback', async () => {
    const computer = new Computer();
    computer.operate(() => {
      writeStateLabel(COPY, { ...OWN_LABEL, isCopy: true });
      replaceFile(`${COPY}/stale`, '');
    });
    await computer.migrate();
    computer.expectMigrated();
  });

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

  it.each([
    [{ version: 1 }, 1],
    [{ version: 3, migratingFrom: 1 }, 1],
    [{ version: 3 }, 1],
    // A later release has run on the copy, or the folder and its copy were exchanged.
    [{ version: 2 }, 3],
  ])('is refused once a node has run on the copy inside the folder: %j, %d', async (stage, version) => {
    const computer = new Computer({ ...OWN_LABEL, ...stage });
    computer.operate(() => writeStateLabel(COPY, { ...OWN_LABEL, version }));
    await expect(computer.migrate()).rejects.toThrow(/a node has run on its copy-of-version-1.*--log lost/);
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
      expectNodeRuns(STATE, NEWEST_PROTOCOL);
      expect(() => expectNodeRuns(STATE, NEWEST_PROTOCOL + 1)).toThrow('runs Concordat 0.9.0');
    });
  });

  it('that is a restored copy counts as a lost log once, whatever the operator states', async () => {
    const cluster = new TableCluster();
    await cluster.start();
    await cluster.seal(0);
    const node = cluster.node('a');
    const backup = node.backUp();
    await cluster.seal(1);
    node.replaceDisk(backup);
    node.computer.operate(() => writeStateLabel(node.path('state'), { ...OWN_LABEL, isCopy: true }));
    node.statedLog = 'new';
    await cluster.start('a');
    expect(cluster.problems('a')).toContain('it has lost its log');
    await cluster.start('a');
    expect(cluster.has('a', 'state/from-0/log.lost-1')).toBe(true);
    expect(cluster.has('a', 'state/from-0/log.lost-2')).toBe(false);
    await cluster.until('a', () => cluster.events.includes('recovered'));
    for (const epoch of [2, 3, 4]) {
      expect(cluster.problems('a')).toContain('it has lost its log');
      await cluster.seal(epoch);
    }
    expect(cluster.problems('a')).toBe('');
  });

  it('that is a restored copy counts as lost for a log and decisions that are turned on only later', async () => {
    const cluster = new TableCluster({ machine: { kinds: { note: [1] }, execute() {} } });
    await cluster.start('a');
    const node = cluster.node('a');
    cluster.kill('a');
    node.computer.operate(() => writeStateLabel(node.path('state'), { ...OWN_LABEL, isCopy: true }));
    const config = cluster.json('a', 'node.json');
    node.write('node.json', { ...config, replication: undefined });
    await cluster.start('a');
    expect(cluster.has('a', 'state/replica.lost')).toBe(true);
    node.write('node.json', config);
    await cluster.start('a');
    expect(cluster.has('a', 'state/replica.lost')).toBe(false);
    expect(cluster.has('a', 'state/decisions/log.lost-1')).toBe(true);
    await cluster.start('a');
    expect(cluster.has('a', 'state/decisions/log.lost-2')).toBe(false);
  });
});
