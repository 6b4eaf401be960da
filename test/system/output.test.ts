import { execFileSync, spawnSync } from 'node:child_process';
import fs, {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, parse } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { temporaryOfProcess } from '../../src/system/leftovers.js';
import {
  expectDirectory,
  expectFile,
  expectNew,
  expectNoInput,
  makeDirectory,
  replaceFile,
  writeDirectory,
  writeFile,
} from '../../src/system/output.js';
import { build, ROOT } from '../cli/built.js';
import {
  expectMode,
  imitatePlatform,
  LACKS_MODES,
  LACKS_SIGNALS,
  LACKS_SPECIAL_FILES,
  LACKS_SYMBOLIC_LINKS,
} from '../platform.js';

let root: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'concordat-output-'));
});
afterEach(() => {
  vi.restoreAllMocks();
  rmSync(root, { recursive: true, force: true });
});

const read = (name: string): string => readFileSync(join(root, name), 'utf8');
function* failing(): Generator<string> {
  yield 'half of it';
  throw Object.assign(new Error('full'), { code: 'ENOSPC' });
}

describe('an output directory', () => {
  it('appears with all its files', () => {
    writeDirectory(
      join(root, 'deep/out'),
      new Map([
        ['a.csv', 'x'],
        ['b.csv', 'yé'],
      ]),
    );
    expect(readdirSync(root)).toEqual(['deep']);
    expect(readdirSync(join(root, 'deep'))).toEqual(['out']);
    expect(read('deep/out/b.csv')).toBe('yé');
  });

  it('has its files replaced, and foreign ones left alone', () => {
    writeDirectory(
      join(root, 'out'),
      new Map([
        ['a.csv', 'old'],
        ['b.csv', 'old'],
      ]),
    );
    writeFileSync(join(root, 'out/notes.txt'), 'mine');
    writeDirectory(join(root, 'out'), new Map([['a.csv', 'new']]));
    expect(readdirSync(join(root, 'out')).sort()).toEqual(['a.csv', 'b.csv', 'notes.txt']);
    expect([read('out/a.csv'), read('out/b.csv'), read('out/notes.txt')]).toEqual(['new', 'old', 'mine']);
    expect(readdirSync(root)).toEqual(['out']);
  });

  it('gets no temporary files beside it, since it may be a mount point or the only writable place', () => {
    mkdirSync(join(root, 'out'));
    let beside: string[] = [];
    function* looking(): Generator<string> {
      beside = readdirSync(root);
      yield 'new';
    }
    writeDirectory(join(root, 'out'), new Map([['a.csv', looking()]]));
    expect(beside).toEqual(['out']);
    expect(readdirSync(join(root, 'out'))).toEqual(['a.csv']);
  });

  it.skipIf(LACKS_SIGNALS)(
    'is whole when a signal to stop comes while it is written',
    () => {
      const script = `
      import { writeDirectory } from ${JSON.stringify(join(ROOT, 'dist/system/output.js'))};
      function* slow() { process.kill(process.pid, 'SIGTERM'); yield 'first'; yield 'second'; }
      // As in a command, the writing follows other work, and nothing keeps the process alive afterwards.
      await (await import('node:fs/promises')).stat('.');
      writeDirectory(${JSON.stringify(join(root, 'out'))}, new Map([['a.csv', slow()], ['b.csv', 'b']]));`;
      build();
      const { status, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', script], {
        encoding: 'utf8',
      });
      expect([status, stderr]).toEqual([
        143,
        'concordat: stopped by SIGTERM after the output was written whole\n',
      ]);
      expect(readdirSync(root)).toEqual(['out']);
      expect([read('out/a.csv'), read('out/b.csv')]).toEqual(['firstsecond', 'b']);
    },
    120_000,
  );

  it('stays as it was when a file cannot be written', () => {
    writeDirectory(join(root, 'out'), new Map([['a.csv', 'old']]));
    const files = new Map<string, string | Iterable<string>>([
      ['a.csv', 'new'],
      ['b.csv', failing()],
    ]);
    expect(() => writeDirectory(join(root, 'out'), files)).toThrow('no space left');
    expect(readdirSync(join(root, 'out'))).toEqual(['a.csv']);
    expect(read('out/a.csv')).toBe('old');
    expect(readdirSync(root)).toEqual(['out']);
  });

  it('stays as it was when a later file cannot be renamed into place', () => {
    writeDirectory(join(root, 'out'), new Map([['a.csv', 'old']]));
    mkdirSync(join(root, 'out/c.csv'));
    writeFileSync(join(root, 'out/c.csv/inside'), 'mine');
    const files = new Map([
      ['a.csv', 'new'],
      ['b.csv', 'new'],
      ['c.csv', 'new'],
    ]);
    expect(() => writeDirectory(join(root, 'out'), files)).toThrow('c.csv: it is a directory');
    expect(readdirSync(join(root, 'out')).sort()).toEqual(['a.csv', 'c.csv']);
    expect([read('out/a.csv'), read('out/c.csv/inside')]).toEqual(['old', 'mine']);
    expect(readdirSync(root)).toEqual(['out']);
  });

  it('has files in folders, and loses a new folder again when a later file cannot be renamed', () => {
    const out = join(root, 'out');
    writeDirectory(out, new Map([['north/a.txt', 'old']]));
    mkdirSync(join(out, 'b.txt'));
    const files = new Map(['north/a.txt', 'south/a.txt', 'b.txt'].map((name) => [name, 'new']));
    expect(() => writeDirectory(out, files)).toThrow(/it is a directory/);
    expect([readdirSync(out).sort(), read('out/north/a.txt')]).toEqual([['b.txt', 'north'], 'old']);
    files.delete('b.txt');
    writeDirectory(out, files);
    expect([read('out/north/a.txt'), read('out/south/a.txt')]).toEqual(['new', 'new']);
  });

  it('is not made when writing fails, nor the directories above it', () => {
    const files = new Map([['a.csv', failing()]]);
    expect(() => writeDirectory(join(root, 'some/where/out'), files)).toThrow('no space left');
    expect(readdirSync(root)).toEqual([]);
  });

  it.skipIf(LACKS_SYMBOLIC_LINKS)('is written through a symbolic link', () => {
    mkdirSync(join(root, 'real'));
    symlinkSync(join(root, 'real'), join(root, 'out'));
    writeDirectory(join(root, 'out'), new Map([['a.csv', 'x']]));
    expect(read('real/a.csv')).toBe('x');
    expect(readdirSync(root).sort()).toEqual(['out', 'real']);
  });

  it('is refused if its path or a parent is a file', () => {
    writeFileSync(join(root, 'out'), 'mine');
    expect(() => expectDirectory(join(root, 'out'))).toThrow('not a directory');
    expect(() => writeDirectory(join(root, 'out'), new Map([['a', 'b']]))).toThrow('not a directory');
    expect(() => writeDirectory(join(root, 'out/below'), new Map([['a', 'b']]))).toThrow('not a directory');
    expect(read('out')).toBe('mine');
    expect(() => expectDirectory(join(root, 'absent'))).not.toThrow();
  });

  it('is refused if an input file would be overwritten, even through a symbolic link', () => {
    mkdirSync(join(root, 'out'));
    writeFileSync(join(root, 'out/result.csv'), 'mine');
    const expectNone =
      (...inputs: string[]) =>
      () =>
        expectNoInput(
          join(root, 'out'),
          ['result.csv', 'other.csv'],
          inputs.map((name) => join(root, name)),
        );
    expect(expectNone('out/result.csv')).toThrow('it is an input and would be overwritten');
    if (!LACKS_SYMBOLIC_LINKS) {
      symlinkSync(join(root, 'out/result.csv'), join(root, 'bank.csv'));
      expect(expectNone('bank.csv')).toThrow('it is an input and would be overwritten');
    }
    writeFileSync(join(root, 'out/notes.csv'), 'mine');
    expect(expectNone('out/notes.csv', 'absent.csv')).not.toThrow();
  });

  it('passes on an error from the code that generates its content, and leaves nothing behind', () => {
    function* broken(): Generator<string> {
      yield (undefined as unknown as string[])[0]!;
    }
    expect(() => writeDirectory(join(root, 'out'), new Map([['a.csv', broken()]]))).toThrow(TypeError);
    expect(readdirSync(root)).toEqual([]);
  });
});

describe('an output file', () => {
  it('replaces the old one and leaves nothing beside it', () => {
    writeFile(join(root, 'report.html'), 'old');
    writeFile(join(root, 'report.html'), 'new');
    expect(read('report.html')).toBe('new');
    expect(readdirSync(root)).toEqual(['report.html']);
  });

  it.skipIf(LACKS_SPECIAL_FILES)('never takes the place of a pipe, or of a device', () => {
    execFileSync('mkfifo', [join(root, 'pipe')]);
    for (const path of [join(root, 'pipe'), '/dev/null'])
      for (const refused of [() => expectFile(path), () => writeFile(path, 'x')])
        expect(refused).toThrow('it is not a regular file, and is not replaced');
    mkdirSync(join(root, 'out'));
    execFileSync('mkfifo', [join(root, 'out/a.csv')]);
    expect(() => writeDirectory(join(root, 'out'), new Map([['a.csv', 'x']]))).toThrow('not a regular file');
    expect(readdirSync(join(root, 'out'))).toEqual(['a.csv']);
  });

  it('that must be new is refused as existing, even if a directory has its name', () => {
    expect(() => expectNew(root)).toThrow('it exists already');
  });

  it('is refused if its path is a directory, or if its directory does not exist', () => {
    mkdirSync(join(root, 'report.html'));
    expect(() => expectFile(join(root, 'report.html'))).toThrow('it is a directory');
    expect(() => expectFile(join(root, 'absent/report.html'))).toThrow('its directory does not exist');
    expect(() => writeFile(join(root, 'absent/report.html'), 'x')).toThrow('its directory does not exist');
    expect(existsSync(join(root, 'absent'))).toBe(false);
  });
});

describe.skipIf(LACKS_MODES)('the permissions of output', () => {
  const writers = {
    writeDirectory: () => writeDirectory(root, new Map([['a.csv', 'new']])),
    writeFile: () => writeFile(join(root, 'a.csv'), 'new'),
    replaceFile: () => replaceFile(join(root, 'a.csv'), 'new'),
  };

  it('give other users nothing, in new folders at any depth', () => {
    for (const name of ['north/a.csv', 'south/a.csv'])
      writeDirectory(join(root, 'deep/out'), new Map([[name, 'x']]));
    const names = readdirSync(root, { recursive: true, encoding: 'utf8' });
    expect(names).toHaveLength(6);
    for (const name of names) expectMode(join(root, name), 0, 0o027);
  });

  describe.each(Object.entries(writers))('of %s', (_, write) => {
    it.each([0o600, 0o400, 0o604, 0o666])('are never wider than the old mode %i', (mode) => {
      writeFileSync(join(root, 'a.csv'), 'old');
      chmodSync(join(root, 'a.csv'), mode);
      write();
      expect(read('a.csv')).toBe('new');
      expectMode(join(root, 'a.csv'), 0, (~mode & 0o777) | 0o007);
    });

    // Only root can give a file any group.
    it.skipIf(process.geteuid?.() !== 0)('do not pass the rights of one group to another', () => {
      writeFileSync(join(root, 'a.csv'), 'old', { mode: 0o640 });
      chownSync(join(root, 'a.csv'), 0, process.getegid!() + 1);
      write();
      expectMode(join(root, 'a.csv'), 0o600);
    });
  });
});

describe('output that is interrupted', () => {
  const filesWith = (text: string) => new Map(['a.csv', 'b.csv'].map((name) => [name, text]));

  it('has each of its files at every moment', () => {
    writeDirectory(root, filesWith('old'));
    const seen = new Set<string>();
    const rename = fs.renameSync;
    vi.spyOn(fs, 'renameSync').mockImplementation((from, to) => {
      rename(from, to);
      seen.add(`${read('a.csv')} ${read('b.csv')}`);
    });
    writeDirectory(root, filesWith('new'));
    expect([...seen]).toEqual(['old old', 'new old', 'new new']);
  });

  it('is replaced, or restored after a failure, on a file system without hard links', () => {
    writeDirectory(root, filesWith('old'));
    vi.spyOn(fs, 'linkSync').mockImplementation(() => {
      throw Object.assign(new Error(), { code: 'EPERM' });
    });
    mkdirSync(join(root, 'c.csv'));
    expect(() => writeDirectory(root, filesWith('new').set('c.csv', 'new'))).toThrow('it is a directory');
    expect([read('a.csv'), read('b.csv')]).toEqual(['old', 'old']);
    writeDirectory(root, filesWith('new'));
    expect([read('a.csv'), read('b.csv')]).toEqual(['new', 'new']);
  });

  it.skipIf(LACKS_SIGNALS).each([
    ['a new folder', `writeDirectory('out', new Map([['a.csv', content()]]))`, ['out', 'out/a.csv']],
    ['an existing folder', `writeDirectory('.', new Map([['a.csv', content()]]))`, ['a.csv']],
    ['a file', `writeFile('a.csv', content())`, ['a.csv']],
  ])(
    'by SIGKILL leaves no copy of %s after the next run',
    (_, call, expected) => {
      build();
      const script = `
        import { writeDirectory, writeFile } from ${JSON.stringify(join(ROOT, 'dist/system/output.js'))};
        function* content() { if (process.argv[1]) process.kill(process.pid, 'SIGKILL'); yield 'rows'; }
        ${call};`;
      const run = (...args: string[]) =>
        spawnSync(process.execPath, ['--input-type=module', '-e', script, ...args], { cwd: root });
      expect(run('killed').signal).toBe('SIGKILL');
      expect(readdirSync(root)).toEqual([expect.stringContaining('.tmp-')]);
      expect(run().status).toBe(0);
      expect(readdirSync(root, { recursive: true }).sort()).toEqual(expected);
    },
    120_000,
  );

  it('spares the copy of a command that still runs, and files with similar names', () => {
    const ofThisProcess = temporaryOfProcess(join(root, 'a.csv'));
    const ofParent = `a.csv.tmp-${process.ppid.toString(16).padStart(8, '0')}abcd`;
    const spared = [ofParent, 'a.csv.tmp-notes', 'b.csv.tmp-ffffffffffff'];
    for (const name of [...spared, 'a.csv.tmp-ffffffffffff']) writeFileSync(join(root, name), '');
    // An earlier run in a container had the same process id.
    writeFileSync(ofThisProcess, '');
    writeFile(join(root, 'a.csv'), 'new');
    expect(readdirSync(root).sort()).toEqual(['a.csv', ...spared]);
  });
});

describe('under the rules of Windows', () => {
  /** Makes a file behave as if Excel had it open: it can be linked, but not moved, replaced or unlinked. */
  function holdOpen(path: string): void {
    const { renameSync: rename, rmSync: remove } = fs;
    const held = fs.realpathSync(path);
    const { ino } = fs.statSync(held);
    const containsHeld = (place: string): boolean => {
      const stats = fs.statSync(place, { throwIfNoEntry: false });
      if (!stats?.isDirectory()) return stats?.ino === ino;
      return readdirSync(place).some((name) => containsHeld(join(place, name)));
    };
    vi.spyOn(fs, 'rmSync').mockImplementation((place, options) => {
      if (!containsHeld(String(place))) return remove(place, options);
      throw Object.assign(new Error(), { code: 'EBUSY', syscall: 'unlink' });
    });
    vi.spyOn(fs, 'renameSync').mockImplementation((from, to) => {
      if (from !== held && to !== held) return rename(from, to);
      throw Object.assign(new Error(), { code: from === held ? 'EBUSY' : 'EPERM', syscall: 'rename' });
    });
    imitatePlatform('win32');
  }

  it('a file that another program has open is named with the remedy, and the old result stays whole', () => {
    const filesWith = (text: string) => new Map(['a.csv', 'breaks.csv'].map((name) => [name, text]));
    writeDirectory(join(root, 'out'), filesWith('old'));
    holdOpen(join(root, 'out/breaks.csv'));

    const advice = /breaks\.csv: .*Excel has it open, close it/;
    expect(() => writeDirectory(join(root, 'out'), filesWith('new'))).toThrow(advice);
    expect(() => writeFile(join(root, 'out/breaks.csv'), 'new')).toThrow(advice);
    expect(readdirSync(join(root, 'out'))).toEqual(['a.csv', 'breaks.csv']);
    expect([read('out/a.csv'), read('out/breaks.csv')]).toEqual(['old', 'old']);
  });

  it('the root of a drive, which cannot be created, can be the parent of an output directory', () => {
    vi.spyOn(fs, 'mkdirSync').mockImplementation(() => {
      throw Object.assign(new Error('EPERM'), { code: 'EPERM' });
    });
    expect(makeDirectory(parse(root).root)).toBeUndefined();
    expect(() => makeDirectory(root)).toThrow('EPERM');
  });
});
