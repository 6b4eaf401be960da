// The time of `import 'concordat'` is tested by the modules that it loads, which does not depend on the machine's speed.
import { join } from 'node:path';
import { build } from 'esbuild';
import { expect, it } from 'vitest';

const ENTRY = 'src/index.ts';

/** The most source files that the import may load. Node.js spends about a millisecond on each, even on a small one. */
const MAX_LOADED_FILES = 40;

const { metafile } = await build({
  absWorkingDir: join(import.meta.dirname, '../..'),
  entryPoints: [ENTRY],
  bundle: true,
  packages: 'external',
  format: 'esm',
  platform: 'node',
  metafile: true,
  write: false,
});

const files = new Set([ENTRY]);
const packages = new Set<string>();
for (const file of files)
  for (const { path, kind, external } of metafile.inputs[file]!.imports)
    if (kind === 'import-statement') (external ? packages : files).add(path);

it('the root entry reaches no simulator', () => {
  expect(Object.keys(metafile.inputs).filter((file) => file.includes('/sim/'))).toEqual([]);
});

it('the root entry loads only schemas and datasets, and the protocol when a function is called', () => {
  const needed =
    /^src\/(data\/((definition|matching-rules|schema|records)\/|option-error)|crypto\/encoding\/)/;
  expect([...files].filter((file) => !needed.test(file)).sort()).toEqual([
    'src/crypto/hashes/hash.ts',
    'src/crypto/hashes/node-crypto.ts',
    'src/crypto/hashes/sha256.ts',
    'src/index.ts',
    'src/protocol/seal/verify-seal.ts',
    'src/reconcile.ts',
  ]);
  expect(files.size).toBeLessThanOrEqual(MAX_LOADED_FILES);
});

it('the root entry loads only the packages that its synchronous functions need', () => {
  expect([...packages].sort()).toEqual([
    '@noble/hashes/hmac.js',
    '@noble/hashes/sha2.js',
    '@noble/hashes/utils.js',
    'valibot',
  ]);
});
