// Opens a built site in Chromium, and checks its navigation, search, examples and style as a reader sees them.
// Usage, after `npm run docs`: node tools/site/check-pages.mjs [FOLDER]
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { launchChromium } from '../chromium.mjs';
import { importTypeScript } from '../import-typescript.mjs';

const { STYLE } = await importTypeScript(resolve(import.meta.dirname, '../../src/report/html/style.ts'));
const browser = await launchChromium();
after(() => browser.close());
const page = await browser.newPage();
const open = (path) => page.goto(pathToFileURL(resolve(process.argv[2] ?? 'docs/api', path)).href);

test('the navigation begins with "Start here"', async () => {
  await open('index.html');
  assert.equal((await page.locator('#tsd-nav-container summary').first().innerText()).trim(), 'Start here');
});

test('a search for "naive broadcast" lists the tutorial first', async () => {
  await open('index.html');
  await page.click('#tsd-search-trigger');
  // The search ignores input until its index has loaded.
  await page.waitForFunction(() => document.querySelector('#tsd-search-status').textContent === '');
  await page.fill('#tsd-search-input', 'naive broadcast');
  assert.match(await page.locator('#tsd-search-results a').first().getAttribute('href'), /message-sizes/);
});

test('no example is clipped on a wide or a narrow screen', async () => {
  for (const path of ['index', 'functions/concordat.reconcile', 'documents/docs_tutorials_embedding']) {
    await open(`${path}.html`);
    for (const width of [1280, 700, 390]) {
      await page.setViewportSize({ width, height: 800 });
      const hidden = await page.$$eval('pre:has(> code:is(.ts, .js))', (blocks) =>
        blocks.map((block) => block.scrollWidth - block.clientWidth),
      );
      assert.equal(Math.max(...hidden), 0, `${path} at ${width} pixels`);
    }
  }
});

test('the fonts and the colour of links are those of the report', async () => {
  const readStyle = () => {
    const styleOf = (selector) => getComputedStyle(document.querySelector(selector));
    return [styleOf('p').fontFamily, styleOf('code').fontFamily, styleOf('p > a').color];
  };
  const report = await browser.newPage();
  await report.setContent(`<style>${STYLE.markup}</style><p><a href="#">link</a><code>code</code></p>`);
  await open('index.html');
  for (const colorScheme of ['light', 'dark']) {
    await page.emulateMedia({ colorScheme });
    await report.emulateMedia({ colorScheme });
    assert.deepEqual(await page.evaluate(readStyle), await report.evaluate(readStyle));
  }
});
