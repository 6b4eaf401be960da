import { build } from 'esbuild';
import { expect, it } from 'vitest';
import { ROOT } from '../cli/built.js';

it('only the operator’s server and the review page load the HTTP packages, and both are imported on use', async () => {
  const { metafile } = await build({
    absWorkingDir: ROOT,
    entryPoints: [
      'src/node/index.ts',
      'src/extensions/temporal/index.ts',
      'src/cli/commands/*.ts',
      'src/extensions/*/cli/*.ts',
    ],
    outdir: 'unwritten',
    bundle: true,
    splitting: true,
    packages: 'external',
    format: 'esm',
    platform: 'node',
    metafile: true,
    write: false,
  });
  const loading = new Set(['hono', '@hono/node-server', 'prom-client']);
  for (const loaded of loading)
    for (const [file, { imports }] of Object.entries(metafile.inputs))
      if (imports.some(({ path, kind }) => path === loaded && kind === 'import-statement')) loading.add(file);
  expect([...loading].filter((name) => name.startsWith('src/')).sort()).toEqual([
    'src/node/operator/metrics.ts',
    'src/node/operator/router.ts',
    'src/node/operator/server.ts',
  ]);
});
