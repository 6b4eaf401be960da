import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { build, ROOT } from '../cli/built.js';

interface LockEntry {
  readonly version: string;
  readonly dev?: boolean;
  readonly devOptional?: boolean;
  readonly hasInstallScript?: boolean;
}

/** The manifest of this package. */
export const PACKAGE = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {
  readonly version: string;
  readonly dependencies: Readonly<Record<string, string>>;
  readonly optionalDependencies: Readonly<Record<string, string>>;
  readonly peerDependencies: Readonly<Record<string, string>>;
  readonly exports: Readonly<Record<string, string | Readonly<Record<string, string>>>>;
  readonly bin: Readonly<Record<string, string>>;
};

/**
 * Returns the packages that `npm install` adds for a user of this package, by path, according to the lock
 * file.
 */
export function runtimePackages(): ReadonlyMap<string, LockEntry> {
  const { packages } = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8')) as {
    readonly packages: Readonly<Record<string, LockEntry>>;
  };
  return new Map(
    Object.entries(packages).filter(([place, { dev, devOptional }]) => place !== '' && !dev && !devOptional),
  );
}

/** The packages that a project on Node installs itself. */
const BESIDE = ['node_modules/@types/node', 'node_modules/undici-types'];
/** The packages that a bank's node needs where Node.js has no SQLite. */
const SQLITE = ['node_modules/@photostructure/sqlite'];

/** The report of `npm pack`, with the path of the archive. */
interface Packed {
  readonly tarball: string;
  readonly unpackedSize: number;
  readonly files: readonly { readonly path: string }[];
}

/** Packs the package under a folder, unless another test file has done so. */
function packOnce(parent: string): Packed {
  const report = join(parent, 'packed.json');
  if (!existsSync(report)) {
    build({ types: true });
    // Two test files may pack at the same time, so each has a folder of its own and publishes its report last.
    const folder = mkdtempSync(join(parent, 'packed-'));
    const flags = [
      '--json',
      '--ignore-scripts',
      '--offline',
      '--loglevel',
      'error',
      '--pack-destination',
      folder,
    ];
    const output = execFileSync('npm', ['pack', ...flags], {
      cwd: ROOT,
      encoding: 'utf8',
      maxBuffer: 1 << 26,
    });
    const [packed] = JSON.parse(output);
    const draft = join(folder, 'packed.json');
    writeFileSync(draft, JSON.stringify({ ...packed, tarball: join(folder, packed.filename) }));
    renameSync(draft, report);
  }
  return JSON.parse(readFileSync(report, 'utf8'));
}

/** Returns the path of the archive that `npm pack` writes. */
export const packedArchive = (): string => packOnce(process.env.CONCORDAT_TEST_RUN!).tarball;

/** A project in which the packed package is installed, and of the others only what the package declares. */
export class Installed {
  readonly directory = mkdtempSync(join(tmpdir(), 'concordat-installed-'));
  /** Files of the package, as packed. */
  readonly files: readonly string[];
  /** The unpacked size in bytes. */
  readonly unpackedSize: number;

  constructor() {
    // The browser tests have no folder of the run.
    const { tarball, files, unpackedSize } = packOnce(process.env.CONCORDAT_TEST_RUN ?? this.directory);
    this.unpackedSize = unpackedSize;
    this.files = files.map(({ path }) => path);
    const modules = join(this.directory, 'node_modules');
    mkdirSync(join(modules, 'concordat'), { recursive: true });
    execFileSync('tar', ['-xzf', tarball, '--strip-components=1', '-C', join(modules, 'concordat')]);
    this.link([...runtimePackages().keys(), ...BESIDE, ...SQLITE]);
    this.write('package.json', '{ "type": "module", "private": true }');
  }

  /** Adds packages of this checkout, such as `node_modules/pg`, to the project. Missing ones are left out. */
  link(places: readonly string[]): void {
    for (const place of places) {
      if (place.lastIndexOf('node_modules/') > 0 || !existsSync(join(ROOT, place))) continue;
      if (existsSync(join(this.directory, place))) continue;
      mkdirSync(dirname(join(this.directory, place)), { recursive: true });
      symlinkSync(join(ROOT, place), join(this.directory, place), 'dir');
    }
  }

  /** The package as it is installed. */
  get root(): string {
    return join(this.directory, 'node_modules', 'concordat');
  }

  write(name: string, text: string): string {
    const path = join(this.directory, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    return path;
  }

  remove(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}
