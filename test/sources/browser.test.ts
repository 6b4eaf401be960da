import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { expect, it } from 'vitest';

it('the browser entry of the sources bundles without any module of Node.js', async () => {
  const { metafile } = await build({
    entryPoints: [fileURLToPath(new URL('../../src/sources/browser.ts', import.meta.url))],
    bundle: true,
    platform: 'browser',
    format: 'esm',
    write: false,
    metafile: true,
  });
  const [output] = Object.values(metafile.outputs);
  expect(output!.exports).toEqual(
    expect.arrayContaining(['readCsv', 'defineDialect', 'bankStatementSchema']),
  );
  expect(output!.imports).toEqual([]);
});
