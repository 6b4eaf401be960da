// Acquires the lock file `lock` in its working directory, prints the outcome, and holds the lock until it is killed.
// With the argument `elsewhere`, the lock names another machine and boot, as if its volume had moved since.
import { nodeFileSystem } from '../../../src/host/storage/file-system.js';
import { FileLock } from '../../../src/host/storage/lock.js';
import { nodeProcesses } from '../../../src/host/storage/processes.js';

const processes = nodeProcesses();
const { started, flock = '' } = processes.self;
const onOtherBoot = (text: string): string => text.replace(/^[^/]+/, 'other-boot');
const elsewhere = {
  ...processes.self,
  host: 'other',
  started: onOtherBoot(started),
  flock: onOtherBoot(flock),
};
try {
  const self = process.argv[2] === 'elsewhere' ? elsewhere : processes.self;
  await FileLock.acquire(nodeFileSystem, 'lock', { ...processes, self });
  console.log('taken');
  process.stdin.resume();
} catch (error) {
  console.log((error as { code: string }).code);
}
