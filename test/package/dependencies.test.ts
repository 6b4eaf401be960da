import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join, sep } from 'node:path';
import { describe, expect, it } from 'vitest';
import { nobleRistretto } from '../../src/crypto/oprf/ristretto-noble.js';
import { reedSolomonModule } from '../../src/crypto/slices/reed-solomon-module.js';
import { loadSuite } from '../../src/protocol/signing/load-suite.js';
import { ROOT } from '../cli/built.js';
import { textOf } from './documents.js';
import { PACKAGE, runtimePackages } from './installed.js';

const text = textOf('docs/reference/dependencies.md');
/** Rows of the tables: a package with its version and size in kB, and what is said of it. */
const rows = [...text.matchAll(/^\| `([^`]+)` \| ([\d.]+) \| (\d+) \| (.+) \|$/gm)].map(
  ([, name, version, kB, why]) => ({ name: name!, version: version!, kB: Number(kB), why: why! }),
);
/** Packages at the top of node_modules that users of this one get, of this platform; others lie within these. */
const installed = [...runtimePackages()].filter(
  ([place]) => place.lastIndexOf('node_modules/') === 0 && existsSync(join(ROOT, place)),
);
const nameOf = (place: string): string => place.replace('node_modules/', '');

function kilobytes(place: string): number {
  const files = readdirSync(join(ROOT, place), { recursive: true, withFileTypes: true });
  const sizes = files
    .filter((file) => file.isFile())
    .map((file) => statSync(join(file.parentPath, file.name)).size);
  return sizes.reduce((a, b) => a + b, 0) / 1000;
}

describe('docs/reference/dependencies.md', () => {
  it('names each package that is asked for directly, in its version, with a reason', () => {
    const asked = { ...PACKAGE.dependencies, ...PACKAGE.optionalDependencies };
    const told = rows.filter(({ why }) => !why.startsWith('`'));
    expect(Object.fromEntries(told.map(({ name, version }) => [name, version]))).toEqual(asked);
    for (const { why } of told) expect(why.length).toBeGreaterThan(20);
  });

  it('counts them: seventeen, one optional, and what comes with them', () => {
    expect(Object.keys(PACKAGE.dependencies).length).toBe(17);
    expect(Object.keys(PACKAGE.optionalDependencies).length).toBe(1);
    expect(text).toContain(
      'Seventeen packages are asked for directly, one more is optional, and 25 come with them.',
    );
    const nested = [...runtimePackages().keys()].filter((place) => place.lastIndexOf('node_modules/') > 0);
    const platforms = [...runtimePackages().keys()].filter((place) => /\/blst-/.test(place));
    expect(runtimePackages().size - platforms.length - 18 + 1).toBe(25);
    expect(nested).toEqual([
      'node_modules/micro-packed/node_modules/@scure/base',
      'node_modules/string-width/node_modules/strip-ansi',
    ]);
  });

  it('names everything that is installed, in its version, and nothing else', () => {
    const portable = (name: string): boolean => !name.startsWith('@chainsafe/blst-');
    const told = rows.map(({ name, version }) => [name, version]).filter(([name]) => portable(name!));
    const found = installed.map(([place, { version }]) => [nameOf(place), version]);
    expect(Object.fromEntries(told)).toEqual(Object.fromEntries(found.filter(([name]) => portable(name!))));
  });

  it('has the sizes as they are', () => {
    for (const { name, kB } of rows) {
      const place = join('node_modules', name);
      if (existsSync(join(ROOT, place))) expect(Math.abs(kilobytes(place) - kB), name).toBeLessThanOrEqual(1);
    }
    const inlined = Math.round(reedSolomonModule().length / 1000);
    expect(text).toContain(`a WebAssembly module of ${inlined} kB`);
    const total = rows.reduce((sum, { kB }) => sum + kB, 0) / 1000;
    expect(text).toContain(`Together they take ${total.toFixed(1)} MB`);
  });

  it('is right that all licences are permissive, and that none runs a script when it is installed', () => {
    for (const [place, { hasInstallScript }] of installed) {
      const { license } = JSON.parse(readFileSync(join(ROOT, place, 'package.json'), 'utf8')) as {
        license: string | { type: string };
      };
      expect(['MIT', 'ISC', 'BSD-3-Clause', 'Apache-2.0'], place).toContain(
        typeof license === 'string' ? license : license.type,
      );
      expect(hasInstallScript, place).toBeUndefined();
    }
  });
});

describe('what runs where', () => {
  it('no code compiles WebAssembly but that of SipHash and of the Reed-Solomon engine', () => {
    const compiling = readdirSync(join(ROOT, 'src'), { recursive: true, encoding: 'utf8' })
      .map((name) => `src/${name.replaceAll(sep, '/')}`)
      .filter((file) => file.endsWith('.ts') && /\bWebAssembly\.\w+\(|\/wasm-code\.js/.test(textOf(file)));
    expect(compiling.sort()).toEqual([
      'src/crypto/hashes/siphash-module.ts',
      'src/crypto/hashes/wasm-code.ts',
      'src/crypto/slices/reed-solomon.ts',
    ]);
  });

  it('a run loads libsodium under the private profile only', async () => {
    expect((await loadSuite({ profile: 'private' })).ristretto.name).toBe('sodium');
    expect((await loadSuite({})).ristretto).toBe(nobleRistretto);
  });
});
