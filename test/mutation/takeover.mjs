import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';

/** What runs one attack on the signer of a compiled copy. Nothing in it is drawn: every seed has the first one's violations. */
export async function takeoverOf({ settings }, folder, attacks = '../node/signer/attacks.ts') {
  const outfile = join(folder, 'attacks.mjs');
  const toCopy = ({ path }) => ({ path: `./${path.split('/src/')[1]}`, external: true });
  await build({
    entryPoints: [resolve(import.meta.dirname, attacks)],
    outfile,
    bundle: true,
    format: 'esm',
    platform: 'node',
    packages: 'external',
    plugins: [{ name: 'copy', setup: (on) => on.onResolve({ filter: /^\.\..*\/src\// }, toCopy) }],
  });
  const { attack } = await import(pathToFileURL(outfile).href);
  const violations = await attack(settings.attack).then(
    () => [],
    (error) => [error.message.split('\n')[0]],
  );
  return () => violations;
}
