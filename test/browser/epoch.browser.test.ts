// Bundles the built core for a browser, runs the same epoch in Chromium and in Node.js, and compares the results.
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { launchChromium } from '../../tools/chromium.mjs';

const ENTRY = new URL('epoch.js', import.meta.url);

const { outputFiles, metafile } = await build({
  entryPoints: [fileURLToPath(ENTRY)],
  bundle: true,
  platform: 'browser',
  format: 'iife',
  globalName: 'concordatTest',
  target: 'chrome120',
  metafile: true,
  write: false,
  logLevel: 'error',
});
const browser = await launchChromium();
afterAll(() => browser.close());

/** Runs the epoch in a new process, where vitest transforms none of the built files. */
async function runInNode(): Promise<object> {
  const program = `import { runEpoch } from ${JSON.stringify(ENTRY)}; console.log(JSON.stringify(await runEpoch()));`;
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', program]);
  return JSON.parse(stdout);
}

it('the bundle imports no module of Node.js and no other external module', () => {
  const foreign = Object.entries(metafile.inputs).flatMap(([input, { imports }]) =>
    imports
      .filter(({ path, external }) => (external && path !== '<runtime>') || path.startsWith('node:'))
      .map(({ path }) => `${input} imports ${path}`),
  );
  expect(foreign).toEqual([]);
});

describe('an epoch in Chromium', () => {
  const errors: Error[] = [];
  const requests: string[] = [];
  let result: Record<string, unknown>;

  beforeAll(async () => {
    const page = await browser.newPage();
    page.on('pageerror', (error) => errors.push(error));
    page.on('request', (request) => requests.push(request.url()));
    await page.addScriptTag({ content: outputFiles[0]!.text });
    result = await page.evaluate('concordatTest.runEpoch()');
  });

  it('raises no error on the page', () => expect(errors).toEqual([]));

  it('fetches nothing from any host', () => expect(requests).toEqual([]));

  it('finds every entry point', () => expect(result.layers).toBe(true));

  it('ends with all honest banks in agreement, and no guarantee violated', () =>
    expect(result).toMatchObject({ agreement: true, violations: [] }));

  it('opens and decides the disputed key', () => {
    expect(result.disputed).toBe(1);
    expect(result.balance).toMatch(/^10[0-3]\.00$/);
  });

  it('gives a valid seal that a quorum has signed', () => expect(result.signers).toBe(3));

  it('refuses an altered seal with an error code', () => expect(result.forged).toMatch(/^[A-Z][A-Z_]+$/));

  it('proves the equivocator faulty', () =>
    expect(result.proven).toEqual([expect.stringMatching(/^west: two-[a-z]+$/)]));

  it('uses the JavaScript backend of BLS', () => expect(result.bls).toBe('noble'));

  it('seals the same result as in Node.js', async () =>
    expect({ ...result, bls: null }).toStrictEqual({ ...(await runInNode()), bls: null }));
});
