import { createHash } from 'node:crypto';
import { isConcordatError } from '../../errors/error.js';
import { systemCode } from '../../system/errors.js';
import { randomBytes } from '../../system/random.js';
import type { FileSystem } from './file-system.js';
import { fileOperation, throwFailed, throwLogError } from './log-error.js';
import { nodeProcesses, type Processes, type ProcessIdentity } from './processes.js';

/** The maximum number of bytes read from a lock file. */
const MAX_LOCK = 1024;
/**
 * The maximum nesting of guard files (see `removeStaleLock`). Each level means that a process died while
 * removing a stale lock.
 */
const MAX_GUARDS = 16;

/**
 * A lock file that names the process which has a bank's store open. A bank that ran twice would equivocate,
 * and be proven faulty. Node.js has no interface to the kernel's file locks, and a lock that expires is not
 * safe, because a process that was only paused would lose it and go on signing.
 *
 * The file is created atomically with its content, by a hard link. The lock of a dead process is removed
 * automatically. If `processesOf` cannot establish its death, as on a volume that machines share, the
 * operator has to remove the lock. The lock prevents mistakes; it is no substitute for running each bank in
 * one place.
 */
export class FileLock {
  private constructor(
    private readonly fs: FileSystem,
    private readonly path: string,
    /** The file's content, which a nonce makes unique. */
    private readonly text: string,
  ) {}

  /** @throws `LogError` `LOG_LOCKED` or `LOG_FAILED` */
  static async acquire(
    fs: FileSystem,
    path: string,
    processes: Processes = nodeProcesses(),
  ): Promise<FileLock> {
    const nonce = randomBytes(16).toString('hex');
    const own = `${path}.${processes.self.pid}.${nonce}`;
    const text = JSON.stringify({ ...processes.self, nonce });
    await write(fs, own, text).catch(async (error) => {
      // On a full disk, each attempt would otherwise leave a file behind. The original error is the one to
      // report.
      await fs.remove(own).catch(() => {});
      throw error;
    });
    try {
      if (await tryLink(fs, own, path)) return new FileLock(fs, path, text);
      await removeStaleLock(fs, own, path, processes);
      if (await tryLink(fs, own, path)) return new FileLock(fs, path, text);
      return throwLocked(path, 'another process');
    } finally {
      await fileOperation(own, 'remove', () => fs.remove(own));
    }
  }

  /**
   * Checks that no running process holds a lock, without taking it.
   * @throws `LogError` `LOG_LOCKED` or `LOG_FAILED`
   */
  static async expectFree(fs: FileSystem, path: string): Promise<void> {
    const owner = ownerOf((await read(fs, path)) ?? '');
    if (owner && nodeProcesses().isRunning(owner)) throwLocked(path, `process ${owner.pid} on ${owner.host}`);
  }

  /** Releases the lock, unless it was removed meanwhile and may now belong to another process. */
  async release(): Promise<void> {
    if ((await read(this.fs, this.path)) === this.text) {
      await fileOperation(this.path, 'remove', () => this.fs.remove(this.path));
    }
  }
}

/**
 * Removes the lock of a dead process. A remover first takes a guard file named after the lock's content, and
 * then reads the lock again. Without the guard, two processes that found the same stale lock could each
 * remove the other's new one. A guard is itself a lock, so a stale guard is removed in the same way.
 */
function removeStaleLock(fs: FileSystem, own: string, lock: string, processes: Processes): Promise<void> {
  async function clear(path: string, guards: number): Promise<void> {
    const text = await read(fs, path);
    if (text === null) return;
    const owner = ownerOf(text);
    if (!owner || processes.isRunning(owner) !== false) {
      throwLocked(path, owner ? `process ${owner.pid} on ${owner.host}` : 'an unknown process');
    }
    const guard = `${lock}.clearing-${createHash('sha256').update(text).digest('hex').slice(0, 32)}`;
    if (!(await tryLink(fs, own, guard))) {
      if (guards < MAX_GUARDS) await clear(guard, guards + 1);
      if (!(await tryLink(fs, own, guard))) throwLocked(guard, 'a process that is removing a stale lock');
    }
    try {
      if ((await read(fs, path)) === text) await fileOperation(path, 'remove', () => fs.remove(path));
    } finally {
      await fileOperation(guard, 'remove', () => fs.remove(guard));
    }
  }

  return clear(lock, 0);
}

function ownerOf(text: string): ProcessIdentity | null {
  try {
    const { host, pid, started, machine = '', namespace = '', flock = '' } = JSON.parse(text);
    const texts = { host, started, machine, namespace, flock };
    const areTexts = Object.values(texts).every((each) => typeof each === 'string');
    return areTexts && Number.isSafeInteger(pid) ? { ...texts, pid } : null;
  } catch {
    return null;
  }
}

async function tryLink(fs: FileSystem, own: string, path: string): Promise<boolean> {
  try {
    await fs.link(own, path);
    return true;
  } catch (error) {
    if (systemCode(error) === 'EEXIST') return false;
    return fileOperation(path, 'link', () => Promise.reject(error));
  }
}

async function write(fs: FileSystem, path: string, text: string): Promise<void> {
  const file = await fileOperation(path, 'create', () => fs.open(path, 'empty'));
  try {
    const bytes = Buffer.from(text);
    const written = await fileOperation(path, 'write', () => file.write(bytes, 0));
    if (written !== bytes.length) throwFailed(path, 'write', 'short', 'written in part');
    // After a power failure, an empty lock would name no owner and could never be removed automatically.
    await fileOperation(path, 'fsync', () => file.sync());
  } finally {
    await file.close();
  }
}

/** Returns a lock's content, or null if the file is gone. */
async function read(fs: FileSystem, path: string): Promise<string | null> {
  try {
    const file = await fileOperation(path, 'open', () => fs.open(path, 'existing'));
    const bytes = Buffer.alloc(MAX_LOCK);
    const got = await fileOperation(path, 'read', () => file.read(bytes, 0)).finally(() => file.close());
    return bytes.toString('utf8', 0, got);
  } catch (error) {
    if (isConcordatError(error) && systemCode(error.cause) === 'ENOENT') return null;
    throw error;
  }
}

function throwLocked(path: string, owner: string): never {
  return throwLogError(
    { code: 'LOG_LOCKED', path, owner },
    [
      `${owner} has this store open, so this would be a second copy of the bank.`,
      'Use or stop that process.',
      'If its machine has failed, power that off first.',
      'Remove this file only if you are sure that the process has ended',
    ].join(' '),
  );
}
