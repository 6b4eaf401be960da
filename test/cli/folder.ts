import {
  chmodSync,
  cpSync,
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statfsSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** The free space that the tests may need. A container's file system in memory is often much smaller. */
const MIN_FREE_BYTES = 2 ** 32;

/** Whether Linux's file system in memory is large enough, and lets tests run the scripts that they write. */
function canUseMemory(): boolean {
  if (process.platform !== 'linux') return false;
  const mount = readFileSync('/proc/mounts', 'utf8')
    .match(/ \/dev\/shm tmpfs rw.*/g)
    ?.at(-1);
  if (!mount || mount.includes('noexec')) return false;
  const { bavail, bsize } = statfsSync('/dev/shm');
  return bavail * bsize >= MIN_FREE_BYTES;
}

/**
 * The start of each folder's path. Nodes sync their files often, which on a disk blocks all the nodes of a process. Only a power
 * failure could show the difference, and src/testing simulates those.
 */
const PREFIX = canUseMemory() ? '/dev/shm/banks-' : join(tmpdir(), 'concordat-');

/** A temporary folder whose files a test may alter. */
export class Folder {
  readonly path = mkdtempSync(PREFIX);

  /** Returns the path of a file in the folder. */
  at(name: string): string {
    return join(this.path, name);
  }

  text(name: string): string {
    return readFileSync(this.at(name), 'utf8');
  }

  json(name: string): Record<string, string> {
    return JSON.parse(this.text(name));
  }

  write(name: string, content: string | object): string {
    const isRaw = typeof content === 'string' || content instanceof Uint8Array;
    writeFileSync(this.at(name), isRaw ? content : JSON.stringify(content));
    return this.at(name);
  }

  /** Changes members of a JSON file. */
  alter(name: string, changes: object): void {
    this.write(name, { ...this.json(name), ...changes });
  }

  copy(): Folder {
    const folder = new Folder();
    cpSync(this.path, folder.path, { recursive: true });
    // Node.js 24 copies the modes of files but not of folders, and a node refuses state that others can read.
    for (const name of readdirSync(this.path, { recursive: true, encoding: 'utf8' })) {
      const stats = lstatSync(this.at(name));
      if (stats.isDirectory()) chmodSync(folder.at(name), stats.mode);
    }
    return folder;
  }

  remove(): void {
    rmSync(this.path, { recursive: true, force: true });
  }
}
