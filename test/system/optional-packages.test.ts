import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { buildSync } from 'esbuild';
import { expect, it, onTestFinished, vi } from 'vitest';
import { ROOT } from '../cli/built.js';

type Features = typeof import('../../src/sources/import-optional.js') &
  typeof import('../../src/host/storage/sqlite.js') &
  typeof import('../../src/host/pkcs11/token.js') &
  typeof import('../../src/extensions/temporal/sdk.js') &
  typeof import('../../src/extensions/zk/tools/peers.js');

const [bundle] = buildSync({
  stdin: {
    contents: `
      export { importOptional } from './sources/import-optional.js';
      export { loadSqlite } from './host/storage/sqlite.js';
      export { Token } from './host/pkcs11/token.js';
      export { withPackages } from './extensions/temporal/sdk.js';
      export { peerFolder } from './extensions/zk/tools/peers.js';`,
    resolveDir: join(ROOT, 'src'),
  },
  bundle: true,
  write: false,
  platform: 'node',
  external: ['@temporalio/*'],
  define: { 'import.meta.url': 'BUNDLE_URL' },
}).outputFiles;

/** Loads the features in a new project, which has empty packages of these versions. */
function featuresBeside(versions: Record<string, string>): Features {
  const project = mkdtempSync(join(tmpdir(), 'concordat-optional-'));
  onTestFinished(() => rmSync(project, { recursive: true }));
  for (const [name, version] of Object.entries(versions)) {
    const folder = join(project, 'node_modules', name);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'package.json'), JSON.stringify({ version, exports: './index.js' }));
    writeFileSync(join(folder, 'index.js'), '');
  }
  const file = join(project, 'features.cjs');
  writeFileSync(file, `const BUNDLE_URL = ${JSON.stringify(pathToFileURL(file))};\n${bundle!.text}`);
  return createRequire(file)(file);
}

const loads = async (): Promise<string> => 'loaded';
const fails = (): Promise<never> => Promise.reject(new Error('invalid ELF header\nat line 2'));

it.each(['8.23.1', '8.23.10', '8.100.0'])('accepts pg %s', async (pg) => {
  expect(await featuresBeside({ pg }).importOptional('a', ['pg'], loads)).toBe('loaded');
});

it.each(['7.30.0', '8.9.0', '8.23.0', '8.23.1-beta.1', '9.0.0'])(
  'refuses pg %s before loading it',
  async (pg) => {
    const load = vi.fn(loads);
    await expect(featuresBeside({ pg }).importOptional('a', ['pg'], load)).rejects.toMatchObject({
      code: 'SOURCE_PACKAGE_MISSING',
      message: `a: reading it needs pg ^8.23.1, but ${pg} is installed: npm install --save-exact pg@8.23.1`,
    });
    expect(load).not.toHaveBeenCalled();
  },
);

it('names a missing package, and one command for all packages of the feature', async () => {
  const { importOptional } = featuresBeside({ yauzl: '3.4.0' });
  await expect(importOptional('a', ['yauzl', 'saxes'], fails)).rejects.toThrow(
    'needs saxes, which is not installed: npm install --save-exact yauzl@3.4.0 saxes@6.0.0',
  );
});

it('says why an installed package failed to load, and how to install it again', async () => {
  await expect(featuresBeside({ pg: '8.23.1' }).importOptional('a', ['pg'], fails)).rejects.toThrow(
    'failed to load (invalid ELF header): npm uninstall pg && npm install --save-exact pg@8.23.1',
  );
});

it('loads a bundled package, which has no folder', async () => {
  expect(await featuresBeside({}).importOptional('a', ['pg'], loads)).toBe('loaded');
});

it.each<[string, string, string, (features: Features) => unknown]>([
  ['snarkjs', '0.7.5', 'ZK_PACKAGE_MISSING', ({ peerFolder }) => peerFolder('snarkjs')],
  ['circom2', '0.2.24', 'ZK_PACKAGE_MISSING', ({ peerFolder }) => peerFolder('circom2')],
  ['pkcs11js', '1.3.1', 'TOKEN_PACKAGE_MISSING', ({ Token }) => Token.open({} as never)],
  ['@temporalio/client', '1.11.0', 'TEMPORAL_PACKAGE_MISSING', ({ withPackages }) => withPackages(loads)],
])('refuses %s %s with %s', async (name, version, code, use) => {
  await expect(async () => use(featuresBeside({ [name]: version }))).rejects.toMatchObject({
    detail: { code, install: expect.stringContaining(` ${name}@`) },
    message: expect.stringContaining(`but ${version} is installed`),
  });
});

it('uses the SQLite of Node.js instead of an unsupported package, and fails only if there is none', () => {
  const { loadSqlite } = featuresBeside({ '@photostructure/sqlite': '1.0.0' });
  const getBuiltinModule = vi.spyOn(process, 'getBuiltinModule').mockReturnValue(undefined);
  onTestFinished(() => getBuiltinModule.mockRestore());
  expect(loadSqlite).toThrow('but 1.0.0 is installed: npm install --save-exact @photostructure/sqlite@1.2.1');
  const builtIn = {};
  getBuiltinModule.mockReturnValue(builtIn);
  expect(loadSqlite()).toBe(builtIn);
});
