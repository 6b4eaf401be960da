// `npm run test:browser`. Bundles the core for a browser, which fails if it imports any module of Node.js.
// Then runs the same epoch in headless Chromium and in this process and compares the results, and finally
// runs the tests of the pages. Run after `npm run build`.
import assert from 'node:assert/strict';
import { join, resolve } from 'node:path';
import { build } from 'esbuild';
import { chromium } from 'playwright-core';
import { startVitest } from 'vitest/node';
import { findBrowser } from './chromium.mjs';

const root = resolve(import.meta.dirname, '..');
const entry = join(root, 'test', 'browser', 'epoch.js');
/** The time limit for the epoch in the browser, and for each test of a page. */
const TIMEOUT_MS = 120_000;

const { code, bytes, modules } = await bundle();
console.log(`bundled ${modules} modules into ${Math.round(bytes / 1000)} kB, none of them from Node.js`);
const executablePath = findBrowser();
if (executablePath === null) {
  console.error(
    'test:browser: no Chromium was found. Install one (Debian, Ubuntu: `apt-get install chromium`; elsewhere:\n' +
      '`npx playwright-core install chromium-headless-shell`) or name one in the environment variable CHROMIUM.',
  );
  process.exit(2);
}

const { runEpoch } = await import(entry);
const inNode = await runEpoch();
const { result: inBrowser, errors, requests, version, ms } = await runInBrowser();

/** The checks, by the name that is printed for each. */
const properties = {
  'nothing failed on the page': () => assert.deepEqual(errors, []),
  'nothing was fetched from any host': () => assert.deepEqual(requests, []),
  'every entry point is present': () => assert.equal(inBrowser.layers, true),
  'all honest banks agree, and no guarantee is violated': () => {
    assert.equal(inBrowser.agreement, true);
    assert.deepEqual(inBrowser.violations, []);
  },
  'the disputed key is opened and decided': () => {
    assert.equal(inBrowser.disputed, 1);
    assert.match(inBrowser.balance, /^10[0-3]\.00$/);
  },
  'the seal verifies, signed by a quorum': () => assert.equal(inBrowser.signers, 3),
  'an altered seal is refused with a code': () => assert.match(String(inBrowser.forged), /^[A-Z][A-Z_]+$/),
  'the equivocator is proven faulty': () => assert.match(inBrowser.proven.join(), /^west: two-[a-z]+$/),
  'the JavaScript backend is in use': () => assert.equal(inBrowser.bls, 'noble'),
  'browser and Node seal the same result': () =>
    assert.deepEqual({ ...inBrowser, bls: null }, { ...inNode, bls: null }),
};
for (const [name, check] of Object.entries(properties)) {
  check();
  console.log(`ok ${name}`);
}
console.log(`${Object.keys(properties).length} passed in Chromium ${version}; the epoch took ${ms} ms`);
await testPages();

/** Runs the tests in test/browser. They are separate because `npm test` must not need a browser. */
async function testPages() {
  process.env.CHROMIUM = executablePath;
  // vitest.config.ts is not used, since it selects the tests of `npm test`.
  const include = ['test/browser/*.browser.ts'];
  const times = {
    testTimeout: TIMEOUT_MS,
    hookTimeout: TIMEOUT_MS,
    expect: { poll: { timeout: TIMEOUT_MS / 2 } },
  };
  // By default vitest leaves one core unused, so on two cores the files would run one after another.
  // No file replaces a module, so each worker loads the sources only once.
  const options = { root, watch: false, config: false, include, maxWorkers: 2, isolate: false, ...times };
  const tests = await startVitest('test', [], options);
  await tests.close();
}

/**
 * Bundles the epoch for a browser. Fails on any import that a browser cannot resolve, including the modules
 * of Node.js.
 */
async function bundle() {
  const { outputFiles, metafile } = await build({
    entryPoints: [entry],
    bundle: true,
    platform: 'browser',
    format: 'iife',
    globalName: 'concordatTest',
    target: 'chrome120',
    metafile: true,
    write: false,
    logLevel: 'error',
  });
  const foreign = Object.entries(metafile.inputs).flatMap(([input, { imports }]) =>
    imports
      .filter(({ path, external }) => (external && path !== '<runtime>') || path.startsWith('node:'))
      .map(({ path }) => `${input} imports ${path}`),
  );
  assert.deepEqual(foreign, [], 'the bundle imports external modules');
  const [{ text, contents }] = outputFiles;
  return { code: text, bytes: contents.length, modules: Object.keys(metafile.inputs).length };
}

async function runInBrowser() {
  const args = ['--disable-gpu', '--disable-background-networking', '--disable-component-update'];
  // Chromium's sandbox does not work as root, which is the usual user in containers.
  const chromiumSandbox = process.getuid?.() !== 0;
  const browser = await chromium.launch({ executablePath, chromiumSandbox, args });
  try {
    const page = await browser.newPage();
    const errors = [];
    const requests = [];
    page.on('pageerror', (error) => errors.push(String(error)));
    page.on('request', (request) => requests.push(request.url()));
    page.setDefaultTimeout(TIMEOUT_MS);
    await page.addScriptTag({ content: code });
    const started = performance.now();
    const result = await withTimeout(page.evaluate('concordatTest.runEpoch()'));
    const ms = Math.round(performance.now() - started);
    return { result, errors, requests, version: browser.version(), ms };
  } finally {
    await browser.close();
  }
}

function withTimeout(running) {
  let timeout;
  const expired = new Promise((_, reject) => {
    timeout = setTimeout(() => reject(new Error(`the epoch did not finish in ${TIMEOUT_MS} ms`)), TIMEOUT_MS);
  });
  return Promise.race([running, expired]).finally(() => clearTimeout(timeout));
}
