import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { nodeFileSystem } from '../../../src/host/storage/file-system.js';
import { systemError } from './disk.js';

let root: string;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'concordat-'));
});
afterEach(async () => {
  vi.restoreAllMocks();
  await rm(root, { recursive: true });
});

const levels = (): string[] => ['', 'a', 'a/b'].map((name) => join(root, name));

describe('a directory', () => {
  it('is created with an fsync of every parent directory', async () => {
    const sync = vi.spyOn(nodeFileSystem, 'syncDirectory');
    await nodeFileSystem.makeDirectory(join(root, 'a', 'b', 'c'));
    const synced = sync.mock.calls.map(([path]) => relative(root, path));
    expect(synced.slice(0, 3)).toEqual([join('a', 'b'), 'a', '']);
    expect(await nodeFileSystem.exists(join(root, 'a', 'b', 'c'))).toBe(true);
  });

  it('has its parents synced even if a killed process had already created it', async () => {
    await mkdir(join(root, 'a', 'b', 'c'), { recursive: true });
    const sync = vi.spyOn(nodeFileSystem, 'syncDirectory');
    await nodeFileSystem.makeDirectory(join(relative(process.cwd(), root), 'a', 'b', 'c'));
    for (const level of levels()) expect(sync).toHaveBeenCalledWith(level);
  });

  it('is not reported as created while a parent directory cannot be synced', async () => {
    for (const failing of levels()) {
      const sync = vi.spyOn(nodeFileSystem, 'syncDirectory');
      sync.mockImplementation(async (path) => {
        if (path === failing) throw systemError('EIO');
      });
      await expect(nodeFileSystem.makeDirectory(join(root, 'a', 'b', 'c'))).rejects.toThrow('EIO');
      // Made meanwhile, and still not durable.
      await expect(nodeFileSystem.makeDirectory(join(root, 'a', 'b', 'c'))).rejects.toThrow('EIO');
      await rm(join(root, 'a'), { recursive: true });
    }
  });

  it('may have unreadable ancestors, unless an entry was created in them', async () => {
    const sync = vi.spyOn(nodeFileSystem, 'syncDirectory');
    sync.mockImplementation(async (path) => {
      if (path === dirname(root)) throw systemError('EACCES');
    });
    await nodeFileSystem.makeDirectory(join(root, 'a'));
    sync.mockImplementation(async (path) => {
      if (path === root) throw systemError('EACCES');
    });
    await expect(nodeFileSystem.makeDirectory(join(root, 'b'))).rejects.toThrow('EACCES');
  });
});
