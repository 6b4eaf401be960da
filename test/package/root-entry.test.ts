import { join } from 'node:path';
import { build } from 'esbuild';
import { expect, it } from 'vitest';

const ENTRY = 'src/index.ts';

it('the root entry reaches no simulator, and loads the host of dry runs only on demand', async () => {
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
  expect(Object.keys(metafile.inputs).filter((file) => file.startsWith('src/sim/'))).toEqual([]);
  const eager = new Set([ENTRY]);
  for (const file of eager)
    for (const { path, kind, external } of metafile.inputs[file]!.imports)
      if (kind === 'import-statement' && !external) eager.add(path);
  expect([...eager].filter((file) => /^src\/(protocol\/local|report)\//.test(file))).toEqual([]);
});
