import { describe, expect, it } from 'vitest';
import { isConcordatError } from '../../../src/errors/error.js';
import { FileLock } from '../../../src/host/storage/lock.js';
import {
  nodeProcesses,
  type OperatingSystem,
  type Processes,
  processesOf,
} from '../../../src/host/storage/processes.js';
import { Disk, systemError } from './disk.js';

const PATH = '/bank/lock';
const running = new Set([1, 2, 3]);
const as = (pid: number, host = 'here'): Processes => ({
  self: { host, pid, started: `at ${pid}` },
  isRunning: (name) => (name.host === host ? running.has(name.pid) : null),
});
const take = async (disk: Disk, processes: Processes): Promise<string> => {
  try {
    await FileLock.acquire(disk, PATH, processes);
    return 'taken';
  } catch (error) {
    if (isConcordatError(error)) return error.code;
    throw error;
  }
};
/** The machine stops at this operation. */
const stopping = (disk: Disk, at: number): Disk => {
  disk.operations = 0;
  disk.fault = (_, __, count) => {
    if (count >= at) throw systemError('STOPPED');
    return undefined;
  };
  return disk;
};
const text = (content: string): Uint8Array => new TextEncoder().encode(content);

describe('a lock', () => {
  it('belongs to one process until it is released', async () => {
    const disk = new Disk();
    const lock = await FileLock.acquire(disk, PATH, as(1));
    expect(await take(disk, as(2))).toBe('LOG_LOCKED');
    await lock.release();
    expect(await take(disk, as(2))).toBe('taken');
    expect(await take(disk, as(1))).toBe('LOG_LOCKED');
  });

  it('of a dead process is acquired by exactly one of several contenders', async () => {
    for (const hurry of [0, 1, 2, 3, 4]) {
      const disk = new Disk();
      disk.put(PATH, text(JSON.stringify(as(77).self)));
      const first = take(disk, as(1));
      for (let i = 0; i < hurry; i++) await Promise.resolve();
      const taken = await Promise.all([first, take(disk, as(2)), take(disk, as(3))]);
      expect(
        taken.filter((each) => each === 'taken'),
        `${taken}`,
      ).toHaveLength(1);
      expect(disk.names()).toEqual([PATH]);
    }
  });

  it('is kept if its owner is running, is on another machine or cannot be identified', async () => {
    for (const content of [
      JSON.stringify({ host: 'there', pid: 77, started: '' }),
      JSON.stringify({ host: 'here', pid: 1, started: 'at 1' }),
      JSON.stringify({ host: 'here', pid: 7.5, started: '' }),
      JSON.stringify({ host: 'here' }),
      'null',
      '',
      '{',
    ]) {
      const disk = new Disk();
      disk.put(PATH, text(content));
      expect(await take(disk, as(2)), content).toBe('LOG_LOCKED');
      expect(disk.content(PATH)).toEqual(text(content));
    }
  });

  it('can be acquired after a crash at any point of an earlier acquisition', async () => {
    for (let stopAt = 1; stopAt < 12; stopAt++) {
      const disk = stopping(new Disk(), stopAt);
      await take(disk, as(77)).catch(() => {});
      const after = disk.stop('written', (durable) => durable);
      expect(await take(after, as(1)), `stopped at ${stopAt}`).toBe('taken');
    }
  });

  it('can be acquired after processes crashed at any point while clearing a stale lock', async () => {
    for (let one = 1; one < 9; one++)
      for (let other = 1; other < 12; other++) {
        let disk = new Disk();
        disk.put(PATH, text(JSON.stringify(as(77).self)));
        for (const [pid, stopAt] of [
          [78, one],
          [79, other],
        ] as const) {
          await take(stopping(disk, stopAt), as(pid)).catch(() => {});
          disk = disk.stop('written', (durable) => durable);
        }
        const taken = await Promise.all([take(disk, as(1)), take(disk, as(2))]);
        expect(taken.sort(), `stopped at ${one}, then at ${other}`).toEqual(['LOG_LOCKED', 'taken']);
      }
  });

  it('is not acquired while a live process is clearing the stale lock', async () => {
    const disk = new Disk();
    disk.put(PATH, text(JSON.stringify(as(77).self)));
    await take(stopping(disk, 5), as(3)).catch(() => {}); // it has the guard, and waits
    disk.fault = () => undefined;
    expect(disk.names().filter((name) => name.includes('clearing'))).toHaveLength(1);
    expect(await take(disk, as(2))).toBe('LOG_LOCKED');
    expect(disk.content(PATH)).toEqual(text(JSON.stringify(as(77).self)));
  });

  it('is not removed when an earlier owner calls release', async () => {
    const disk = new Disk();
    const first = await FileLock.acquire(disk, PATH, as(1));
    await disk.remove(PATH); // by an operator, who was wrong
    await first.release(); // nothing is there: nothing to let go of
    const second = await FileLock.acquire(disk, PATH, as(2));
    await first.release();
    expect(await take(disk, as(3))).toBe('LOG_LOCKED');
    await second.release();
    // Nor does it take away a later one of the same process.
    const again = await FileLock.acquire(disk, PATH, as(1));
    await first.release();
    expect(await take(disk, as(3))).toBe('LOG_LOCKED');
    await again.release();
    expect(disk.names()).toEqual([]);
  });
});

describe('processes', () => {
  const BOOT = '/proc/sys/kernel/random/boot_id';
  const MACHINE = 'pid:[4026531836]';
  const stat = (start: number): string => `1 (a) b) S ${'0 '.repeat(18)}${start} 0`;
  /** A Linux with processes by number and start. */
  const linux = (
    processes: Record<number, number>,
    {
      namespace = MACHINE,
      machine = 'm',
      boot = 'boot-1',
      host = 'here',
      lock = '',
      isVolumeExclusive = false,
    } = {},
  ): OperatingSystem => ({
    platform: 'linux',
    host,
    pid: 1,
    flockFd: '9',
    isVolumeExclusive,
    read: (path) => {
      if (path === '/proc/self/fdinfo/9') return `pos:\t0\n${lock && `lock:\t1: ${lock} 0 EOF`}`;
      if (path === BOOT) return boot;
      if (path === '/etc/machine-id') return machine;
      const start = processes[Number(/^\/proc\/(\d+)\/stat$/.exec(path)?.[1])];
      return start === undefined ? '' : stat(start);
    },
    link: () => namespace,
    probe: (pid) => {
      if (processes[pid] === undefined) throw systemError('ESRCH');
    },
  });
  const nameIn = (system: OperatingSystem) => processesOf(system).self;

  it('in the same namespace are recognised as running or ended', () => {
    const here = processesOf(linux({ 1: 10, 5: 50 }));
    expect(here.isRunning(here.self)).toBe(true);
    expect(here.isRunning({ ...here.self, pid: 5, started: 'boot-1/50' })).toBe(true);
    expect(here.isRunning({ ...here.self, pid: 5, started: 'boot-1/49' })).toBe(false);
    expect(here.isRunning({ ...here.self, pid: 6 })).toBe(false);
    expect(here.isRunning(nameIn(linux({ 1: 10 }, { boot: 'boot-0' })))).toBe(false);
  });

  it('of another container, machine or container boot have an unknown state', () => {
    const inside = { namespace: 'pid:[4026532777]' };
    const [here, container] = [processesOf(linux({ 1: 10 })), processesOf(linux({ 1: 10 }, inside))];
    for (const [view, other] of [
      [here, nameIn(linux({ 1: 11 }, inside))],
      [container, nameIn(linux({ 1: 11 }, { namespace: 'pid:[4026532778]' }))],
      [container, nameIn(linux({ 1: 11 }))],
      [container, nameIn(linux({ 1: 11 }, { ...inside, boot: 'boot-0' }))],
      [here, nameIn(linux({ 1: 11 }, { machine: 'other' }))],
      [here, nameIn(linux({ 1: 11 }, { host: 'there' }))],
      [here, { host: 'here', pid: 6, started: 'boot-1/6' }],
      [
        processesOf(linux({ 1: 10 }, { machine: '' })),
        nameIn(linux({ 1: 11 }, { machine: '', boot: 'boot-0' })),
      ],
      [processesOf(linux({ 1: 10 }, { namespace: '' })), nameIn(linux({ 1: 11 }, { namespace: '' }))],
    ] as const)
      expect(view.isRunning(other), JSON.stringify([view.self, other])).toBeNull();
    // Its own container, as far as it can see: what had its number there before runs no more.
    expect(container.isRunning(nameIn(linux({ 1: 11 }, inside)))).toBe(false);
  });

  const lock = 'FLOCK  ADVISORY  WRITE 0 fe:00:77';
  const none = { lock: '' };
  const shared = { lock: lock.replace('WRITE', 'READ') };
  /** Lets one container take the lock and never release it, and returns how another one fares. */
  const following = async (old: object, next: object) => {
    const disk = new Disk();
    await take(disk, processesOf(linux({ 1: 10 }, { namespace: 'pid:[1]', host: 'old', lock, ...old })));
    return take(disk, processesOf(linux({ 1: 20 }, { namespace: 'pid:[2]', lock, ...next })));
  };

  it('of another boot or machine count as ended only on an exclusive volume, and if both held the flock', async () => {
    const reboot = { boot: 'boot-2', isVolumeExclusive: true };
    const moved = { ...reboot, machine: 'other', lock: lock.replace('fe:00', '103:02') };
    expect(await following({}, reboot)).toBe('taken');
    expect(await following({}, moved)).toBe('taken');
    for (const [old, next] of [
      [{ isVolumeExclusive: true }, { ...moved, isVolumeExclusive: false }],
      [none, moved],
      [{ ...none, namespace: MACHINE }, moved],
      [shared, moved],
      [{}, { ...moved, ...none }],
      [none, { ...moved, ...none }],
      [{ lock: `${lock}8` }, moved],
      // On one kernel, the owner may still hold the flock of another file.
      [{}, { ...moved, boot: 'boot-1' }],
      [none, { isVolumeExclusive: true }],
    ] as const)
      expect(await following(old, next), JSON.stringify([old, next])).toBe('LOG_LOCKED');
  });

  it('of another container count as ended only if this one holds their exclusive flock on the same kernel', async () => {
    expect(await following({}, {})).toBe('taken');
    for (const [old, next] of [
      [none, {}],
      [{}, none],
      [none, none],
      [shared, shared],
      [{}, { lock: `${lock}8` }],
      [{}, { boot: 'boot-2' }],
    ] as const)
      expect(await following(old, next), JSON.stringify([old, next])).toBe('LOG_LOCKED');
    const holder = processesOf(linux({ 1: 10 }, { lock }));
    expect(holder.isRunning(holder.self)).toBe(true);
  });

  it('are identified by host and pid on systems without /proc', () => {
    const silent: OperatingSystem = {
      ...linux({ 1: 10, 5: 50 }),
      platform: 'darwin',
      read: () => '',
      link: () => '',
    };
    const here = processesOf(silent);
    expect(here.isRunning({ host: 'here', pid: 5, started: '' })).toBe(true);
    expect(here.isRunning({ host: 'here', pid: 6, started: '' })).toBe(false);
    expect(here.isRunning({ host: 'there', pid: 6, started: '' })).toBeNull();
    const refusing = (code: string): OperatingSystem => ({
      ...silent,
      probe: () => {
        throw systemError(code);
      },
    });
    expect(processesOf(refusing('EPERM')).isRunning({ host: 'here', pid: 6, started: '' })).toBe(true);
    expect(processesOf(refusing('EINVAL')).isRunning({ host: 'here', pid: 6, started: '' })).toBeNull();
  });

  it('are looked up correctly on the real operating system', () => {
    const { self } = nodeProcesses();
    expect(nodeProcesses().isRunning(self)).toBe(true);
    expect(nodeProcesses().isRunning({ ...self, pid: 2 ** 22 + 12_345 })).toBe(false);
    expect(nodeProcesses().isRunning({ ...self, host: `not ${self.host}` })).toBeNull();
    expect(nodeProcesses().isRunning({ ...self, namespace: 'pid:[1]' })).toBeNull();
    if (process.platform === 'linux') expect(self.namespace).toMatch(/^pid:\[\d+\]$/);
  });
});
