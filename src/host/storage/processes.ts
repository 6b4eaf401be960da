import { readFileSync, readlinkSync } from 'node:fs';
import { hostname } from 'node:os';
import { systemCode } from '../../system/errors.js';
import { facility } from '../../system/platform.js';

/** Identifies a process uniquely, across machines and over time. */
export interface ProcessIdentity {
  /** The host name. */
  readonly host: string;
  /** The process id, which is unique on the machine while the process runs. */
  readonly pid: number;
  /** The boot id and the process's start time; empty if the system does not report them. */
  readonly started: string;
  /** The machine id, which survives reboots; empty or missing if unknown. */
  readonly machine?: string;
  /** The pid namespace, because containers number their processes separately; empty or missing if unknown. */
  readonly namespace?: string;
  /**
   * The boot id, device and inode of a file on which the process holds an exclusive `flock(2)` for its
   * lifetime; empty or missing if there is none.
   */
  readonly flock?: string;
}

/** The view of running processes that a lock file needs. */
export interface Processes {
  /** The identity of the current process. */
  readonly self: ProcessIdentity;
  /** Returns whether this process is still running, or null if that cannot be determined from here. */
  isRunning(name: ProcessIdentity): boolean | null;
}

/** The facts that {@link processesOf} reads from the operating system. */
export interface OperatingSystem {
  /** The value of `process.platform`. */
  readonly platform: string;
  readonly host: string;
  readonly pid: number;
  /** A file descriptor that the launcher opened for this process alone, and tried to `flock`. */
  readonly flockFd?: string | undefined;
  /** Whether the operator declares that the volume of that file is attached to one machine at a time. */
  readonly isVolumeExclusive?: boolean;
  /** Returns the trimmed content of a system file, or an empty string if it is missing. */
  read(path: string): string;
  /** Returns the target of a symbolic link, or an empty string if it is missing. */
  link(path: string): string;
  /** Like `process.kill(pid, 0)`: throws `ESRCH` if no process with this id is visible. */
  probe(pid: number): void;
}

/** The root pid namespace on Linux, which containers are not in. */
const ROOT_PID_NAMESPACE = 'pid:[4026531836]';

/**
 * Returns the process table of a system. A process is declared dead only if it would be visible from here
 * when alive. On Linux it must have the same host name, `/etc/machine-id` and pid namespace, and belong
 * either to this boot, or to an earlier boot outside any container. Other systems have only the host name and
 * pid, so two machines with the same name would be confused.
 *
 * A process that is not visible from here is also declared dead if the current process now holds the
 * exclusive `flock` that the other one held. The kernel grants that lock to one process at a time, across
 * containers, and never takes it from a live process, even a paused one. Whether the lock is held is read
 * from `proc_pid_fdinfo(5)`.
 *
 * That argument needs one kernel: on a network volume, two machines may both be granted the `flock`, and both
 * would sign. An owner from another boot or machine is therefore declared dead only if the volume is
 * exclusive. An owner without the `flock`, such as a node under systemd, is never declared dead in either
 * way.
 */
export function processesOf(system: OperatingSystem): Processes {
  const { platform, host, pid } = system;
  /** Returns the boot id and start time in ticks, from `proc_pid_stat(5)`. Empty on other systems. */
  const startOf = (pid: number): string => {
    const boot = system.read('/proc/sys/kernel/random/boot_id');
    const stat = system.read(`/proc/${pid}/stat`);
    return boot && stat && `${boot}/${stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19]}`;
  };
  const started = startOf(pid);
  const machine = system.read('/etc/machine-id');
  const namespace = system.link('/proc/self/ns/pid');
  const described = system.flockFd ? system.read(`/proc/self/fdinfo/${system.flockFd}`) : '';
  const file = /^lock:\s+\d+: FLOCK\s+ADVISORY\s+WRITE\s+\d+ (\S+) /m.exec(described)?.[1];
  const flock = file && started ? `${bootOf(started)}/${file}` : '';
  const isSeenRunning = (name: ProcessIdentity): boolean | null => {
    if (name.host !== host || (name.machine ?? '') !== machine) return null;
    if ((name.namespace ?? '') !== namespace || (platform === 'linux' && namespace === '')) return null;
    if (bootOf(name.started) !== bootOf(started)) {
      return machine !== '' && namespace === ROOT_PID_NAMESPACE ? false : null;
    }
    try {
      system.probe(name.pid);
    } catch (error) {
      if (systemCode(error) === 'ESRCH') return false;
      if (systemCode(error) !== 'EPERM') return null;
    }
    // Process ids are reused, so the start time must match as well.
    const now = startOf(name.pid);
    return now === '' || name.started === '' || now === name.started;
  };
  const holdsFlockOf = (name: ProcessIdentity): boolean => {
    if (!flock || !name.flock || name.started === started) return false;
    if (bootOf(name.flock) === bootOf(flock)) return name.flock === flock;
    // Each attachment of a volume may get another device number, so only the inode identifies the file.
    return Boolean(system.isVolumeExclusive) && inodeOf(name.flock) === inodeOf(flock);
  };
  return {
    self: { host, pid, started, machine, namespace, ...(flock && { flock }) },
    isRunning: (name) => isSeenRunning(name) ?? (holdsFlockOf(name) ? false : null),
  };
}

const bootOf = (started: string): string => started.split('/')[0]!;
const inodeOf = (flock: string): string => flock.split(':').at(-1)!;

/** The processes of the node's computer. */
export const nodeProcesses = facility(
  processesOf({
    platform: process.platform,
    host: hostname(),
    pid: process.pid,
    flockFd: process.env.CONCORDAT_FLOCK_FD,
    isVolumeExclusive: process.env.CONCORDAT_EXCLUSIVE_VOLUME === 'true',
    read: (path) => orEmpty(() => readFileSync(path, 'utf8').trim()),
    link: (path) => orEmpty(() => readlinkSync(path)),
    probe: (pid) => process.kill(pid, 0),
  }),
);

function orEmpty(read: () => string): string {
  try {
    return read();
  } catch {
    return '';
  }
}
