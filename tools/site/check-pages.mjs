// Opens a built site in Chromium, and checks its navigation, search, examples and style as a reader sees them.
// Usage, after `npm run docs`: node tools/site/check-pages.mjs [FOLDER]
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { extname, resolve } from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { launchChromium } from '../chromium.mjs';
import { importTypeScript } from '../import-typescript.mjs';
import { readAuditTables } from './contents.mjs';
import { QUESTIONS } from './questions.mjs';

const { STYLE } = await importTypeScript(resolve(import.meta.dirname, '../../src/report/html/style.ts'));
const PHONE_WIDTH = 360;
const MEDIA_TYPES = {
  '.html': 'text/html',
  '.css': 'text/css',
  '.js': 'text/javascript',
  '.svg': 'image/svg+xml',
};
const browser = await launchChromium();
after(() => browser.close());
const page = await browser.newPage();
const errors = [];
page.on('pageerror', ({ message }) => errors.push(message));
const SITE = resolve(process.argv[2] ?? 'docs/api');
const SITE_URL = `${pathToFileURL(SITE).href}/`;
const open = (path) => page.goto(SITE_URL + path);
const pageOf = (url) => url.slice(SITE_URL.length).split('#')[0];

/** Shows a page's body in a tab of the site. All pages have the same style sheets, and this is far faster than loading one. */
function showBody(tab, path) {
  const [, body] = /<body>(.*)<\/body>/s.exec(readFileSync(resolve(SITE, path), 'utf8'));
  return tab.evaluate((markup) => {
    document.body.innerHTML = markup;
    document.body.style.display = '';
  }, body);
}

async function openSearch(path = 'index.html') {
  await open(path);
  await page.click('#tsd-search-trigger');
}

/** Types a query into the open search, and returns the pages that it lists. */
async function search(query) {
  await page.fill('#tsd-search-input', query);
  await page.waitForFunction(
    (text) => document.querySelector('#tsd-search-results').dataset.query === text,
    query,
  );
  return (await page.$$eval('#tsd-search-results a', (links) => links.map(({ href }) => href))).map(pageOf);
}

/** Returns the documents of the open page's navigation, each with its title there and the heading above it. */
async function navigatedDocuments() {
  await page.waitForSelector('#tsd-nav-container summary');
  const links = await page.$$eval('#tsd-nav-container a[href*="documents/"]', (all) =>
    all.map((link) => ({
      url: link.href,
      title: link.textContent.trim(),
      section: link.closest('details')?.querySelector('summary').textContent.trim(),
    })),
  );
  return links.map((link) => ({ ...link, url: pageOf(link.url) }));
}

test('the navigation begins with "Use the library"', async () => {
  await open('index.html');
  assert.equal(
    (await page.locator('#tsd-nav-container summary').first().innerText()).trim(),
    'Use the library',
  );
});

test('the home page has one sentence, the line that installs, an example and the six first names', async () => {
  await open('index.html');
  const [, sentence, install, example, names] = await page
    .locator('.col-content .tsd-typography > *')
    .allInnerTexts();
  assert.match(sentence, /^Concordat [^.]+\.$/);
  assert.match(install, /^npm install /);
  assert.match(example, /^import /);
  assert.deepEqual(names.match(/^\w+(?=\tconcordat)/gm), [
    'defineSchema',
    'reconcile',
    'openBank',
    'createTestConsortium',
    'verifyTable',
    'simulate',
  ]);
  assert.match(await page.innerText('.col-content'), /import from.*npm start.*concordat sweep/s);
});

test('the tables of entry points list the first calls of a real bank, and no experimental name', async () => {
  await open('index.html');
  const links = await page.$$eval('[id$="-entry-points"] + table br ~ a', (all) =>
    all.map(({ textContent, href }) => ({ name: textContent, href })),
  );
  const names = links.map(({ name }) => name);
  for (const name of ['createConsortium', 'runOnce', 'openSource']) assert.ok(names.includes(name), name);
  for (const { name, href } of links) {
    await showBody(page, pageOf(href));
    assert.equal(await page.locator('.tsd-page-title .experimental').count(), 0, name);
  }
});

test('the navigation lacks only the tables for auditors, which the contents link and no search lists', async () => {
  await open('documents/docs_contents.html');
  const listed = (await navigatedDocuments()).map(({ url }) => url);
  const built = readdirSync(resolve(SITE, 'documents')).map((name) => `documents/${name}`);
  const tables = readAuditTables();
  assert.deepEqual(built.filter((url) => !listed.includes(url)).sort(), tables.map(({ url }) => url).sort());
  const linked = await page.$$eval('.col-content a', (links) => links.map(({ href }) => href));
  await openSearch();
  for (const { title, url } of tables) {
    assert.ok(linked.map(pageOf).includes(url), title);
    assert.ok(!(await search(title)).includes(url), title);
  }
});

test('the pages on replication are under one heading, which says "experimental"', async () => {
  await open('index.html');
  const own = (await navigatedDocuments()).filter(({ url }) => /replicat/.test(url));
  assert.deepEqual(
    own.map(({ section }) => section),
    Array(3).fill('Replication (experimental)'),
  );
});

test('the search finds every page first by its title in the navigation, and among three by its heading', async () => {
  await open('index.html');
  const documents = await navigatedDocuments();
  assert.ok(documents.length > 35);
  const headingOf = (url) =>
    /<h1[^>]*>(.*?)<(a |\/h1>)/.exec(readFileSync(resolve(SITE, url), 'utf8'))[1].replaceAll(/<.*?>/g, '');
  await openSearch();
  const missed = [];
  for (const { title, url } of documents) {
    if ((await search(title))[0] !== url) missed.push(title);
    if (!(await search(headingOf(url))).slice(0, 3).includes(url)) missed.push(headingOf(url));
  }
  assert.deepEqual(missed, []);
});

test('the search has the right page among the first three for the questions of a new reader', async () => {
  await openSearch();
  const missed = [];
  for (const [question, url] of QUESTIONS) {
    const found = (await search(question)).slice(0, 3);
    if (!found.includes(url)) missed.push({ question, found });
  }
  assert.deepEqual(missed, []);
});

test('the search finds technologies and names of the API, also while they are typed', async () => {
  await openSearch();
  for (const word of ['docker', 'kafka', 'websocket'])
    assert.match((await search(word))[0] ?? word, /docs_guides/);
  assert.match((await search('naive broadcast'))[0], /simulator/);
  for (const name of ['verifySeal', 'verifySe']) assert.match((await search(name))[0], /\.verifySeal\.html/);
});

test('the first result for "getting started", "tutorial" and "quick start" is the first tutorial', async () => {
  await openSearch();
  for (const query of [
    'getting started',
    'Getting Started',
    'get started',
    'tutorial',
    'quick start',
    'Quickstart',
  ]) {
    assert.equal((await search(query))[0], 'documents/docs_tutorials_getting-started.html', query);
  }
});

test('the search finds the playground, and opens it', async () => {
  await openSearch('documents/docs_guides_runbook.html');
  for (const query of ['demo', 'playgr', 'playground'])
    assert.equal((await search(query))[0], 'playground/index.html', query);
  await page.keyboard.press('Enter');
  await page.waitForURL(/playground\/index\.html$/);
  // The playground computes for as long as it is open.
  await page.goto('about:blank');
});

test('a document’s links to source files open their pages', async () => {
  for (const [from, file] of [
    ['docs_explanation_architecture', 'src/virtual/world.ts'],
    ['docs_guides_simulator', 'examples/prudent-amount.mjs'],
  ]) {
    await open(`documents/${from}.html`);
    await page.locator(`.tsd-typography a[href$="${file}.html"]`).first().click();
    await page.locator('.source h1', { hasText: file }).waitFor();
    const text = readFileSync(resolve(import.meta.dirname, '../..', file), 'utf8');
    const lines = text.trimEnd().split('\n');
    assert.deepEqual(
      await page.locator('.line').allTextContents(),
      lines.map((line, i) => `${i + 1}${line}`),
    );
  }
});

test('the first result for an error code is the row that explains it', async () => {
  const codes = ['errors', 'other-errors'].flatMap((name) => {
    const rows = readFileSync(resolve(import.meta.dirname, `../../docs/generated/${name}.md`), 'utf8');
    const url = `documents/docs_generated_${name}.html`;
    return [...rows.matchAll(/^\| `(\w+)` \|/gm)].map(([, code]) => ({ code, url }));
  });
  assert.ok(codes.length > 200);
  await openSearch();
  const missed = [];
  // All codes are indexed alike, and each query takes the browser a while.
  for (const { code, url } of codes.filter((_, i) => i % 10 === 0)) {
    await search(code);
    const href = await page.getAttribute('#tsd-search-results a', 'href');
    if (!href.endsWith(`${url}#${code}`)) missed.push(code);
  }
  assert.deepEqual(missed, []);

  const isAnchored = ({ code, url }) =>
    readFileSync(resolve(SITE, url), 'utf8').includes(`<tr id="${code}">`);
  assert.deepEqual(
    codes.filter((each) => !isAnchored(each)),
    [],
  );
});

test('searching for an error code brings its row into view, also on a phone and on the open page', async () => {
  for (const width of [1280, PHONE_WIDTH]) {
    await page.setViewportSize({ width, height: 660 });
    await open('index.html');
    for (const code of ['LOG_LOCKED', 'not_verified']) {
      await page.click('#tsd-search-trigger');
      await search(code);
      await page.keyboard.press('Enter');
      await page.waitForSelector('#tsd-search', { state: 'hidden' });
      await page.waitForFunction((text) => {
        const row = document.querySelector('tr:target');
        if (row?.cells[0].textContent !== text) return false;
        const { left, top } = row.getBoundingClientRect();
        return row.contains(document.elementFromPoint(left + 5, top + 5));
      }, code.toUpperCase());
    }
  }
  await page.setViewportSize({ width: 1280, height: 720 });
});

test('no single character and no operator of lunr makes the search throw', async () => {
  await openSearch();
  for (const query of [...'abcdef0123456789*:^~+-"<', 'test:browser', 'constructor', '__proto__'])
    await search(query);
  assert.deepEqual(await search('qqqq'), []);
  assert.match(await page.innerText('#tsd-search-status'), /Nothing was found/);
  assert.deepEqual(errors, []);
});

test('the keyboard opens the section that a result names, also on the open page', async () => {
  await openSearch('documents/docs_guides_backup.html');
  await search('a disk is lost');
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('Enter');
  await page.waitForURL(/docs_guides_backup\.html#a-disk-is-lost$/);
  await page.waitForSelector('#tsd-search', { state: 'hidden' });
});

test('Enter opens the first result, also before the results are shown, and nothing if there is none', async () => {
  await openSearch();
  await search('qqqq');
  await page.keyboard.press('Enter');
  assert.ok(await page.isVisible('#tsd-search'));

  await openSearch();
  await page.keyboard.type('quick start\n');
  await page.waitForURL(/docs_tutorials_getting-started\.html$/);
});

test('Enter opens the result that the arrow keys have chosen, and not the first', async () => {
  await openSearch();
  const [, second] = await search('backup');
  for (const key of ['ArrowDown', 'ArrowDown', 'Enter']) await page.keyboard.press(key);
  await page.waitForURL((url) => pageOf(url.href) === second);
});

test('the first stop of the keyboard is a link that skips to the content', async () => {
  for (const path of ['index.html', 'documents/docs_guides_runbook.html', 'modules.html']) {
    await open(path);
    await page.waitForSelector('.col-content');
    const link = page.getByRole('link', { name: 'Skip to the content' });
    assert.ok((await link.boundingBox()).y < 0, path);
    await page.keyboard.press('Tab');
    assert.equal((await link.boundingBox()).y, 0, path);
    for (const key of ['Enter', 'Tab']) await page.keyboard.press(key);
    assert.equal(await page.locator('.col-content :focus').count(), 1, path);
  }
});

test('links to the README and to the notes of the tests open pages of the site', async () => {
  for (const [from, target, heading] of [
    ['CHANGELOG', '../index.html', 'Concordat'],
    ['docs_explanation_testing', 'test_vectors_README.html', 'Test vectors'],
    ['docs_explanation_testing', 'test_mutation_README.html', 'Mutation tests'],
  ]) {
    await open(`documents/${from}.html`);
    await page.locator(`.tsd-typography a[href="${target}"]`).first().click();
    await page.locator('.tsd-typography h1', { hasText: heading }).waitFor();
  }
});

test('every diagram is drawn over HTTP, also if the page is still hidden when the library arrives', async (t) => {
  const server = createServer((request, response) => {
    const file = resolve(SITE, `.${new URL(request.url, 'http://site').pathname}`);
    // TypeDoc hides the body until this script has run, or a timer has fired.
    if (file.endsWith('navigation.js') || !existsSync(file)) return response.writeHead(404).end();
    response
      .writeHead(200, { 'content-type': MEDIA_TYPES[extname(file)] ?? 'text/plain' })
      .end(readFileSync(file));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const visit = await browser.newPage();
  t.after(() => visit.close().then(() => server.close()));
  await visit.clock.install({ time: 0 });
  await visit.clock.pauseAt(60_000);

  const diagramsIn = (path) => readFileSync(resolve(SITE, path), 'utf8').split('class="mermaid"').length - 1;
  const paths = readdirSync(resolve(SITE, 'documents'))
    .map((name) => `documents/${name}`)
    .filter(diagramsIn);
  assert.ok(paths.length > 0);
  for (const path of paths) {
    await visit.goto(`http://127.0.0.1:${server.address().port}/${path}`);
    await visit.waitForSelector('code.mermaid', { state: 'detached' });
    assert.equal(await visit.locator('.diagram > svg:visible').count(), diagramsIn(path), path);
  }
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

test('no example wraps on the screen of a laptop or a wider one', async () => {
  const paths = ['documents', 'functions', 'classes', 'modules'].flatMap((folder) =>
    readdirSync(resolve(SITE, folder)).map((name) => `${folder}/${name}`),
  );
  const hasExample = (path) =>
    /<code class="(ts|js|typescript)">/.test(readFileSync(resolve(SITE, path), 'utf8'));
  const wrapped = [];
  // These are the narrowest screens of the two layouts.
  for (const width of [1280, 1520]) {
    const laptop = await browser.newPage({ viewport: { width, height: 800 } });
    await laptop.goto(`${SITE_URL}modules.html`);
    // Without wrapping, a line that is too long overflows its box.
    await laptop.addStyleTag({ content: 'pre > code { white-space: pre !important }' });
    for (const path of ['index.html', ...paths.filter(hasExample)]) {
      await showBody(laptop, path);
      const overflows = await laptop.evaluate(() =>
        [...document.querySelectorAll('pre:has(> code:is(.ts, .js, .typescript))')].some(
          (block) => block.scrollWidth > block.clientWidth,
        ),
      );
      if (overflows) wrapped.push(`${path} at ${width} pixels`);
    }
    await laptop.close();
  }
  assert.deepEqual(wrapped, []);
});

test('no page is wider than a phone', async () => {
  const phone = await browser.newPage({ viewport: { width: PHONE_WIDTH, height: 660 } });
  await phone.goto(`${SITE_URL}modules.html`);
  // The playground has its own tests, and the code of source files scrolls.
  const paths = readdirSync(SITE, { recursive: true }).filter((path) =>
    /^(?!playground|source).*\.html$/.test(path),
  );
  assert.ok(paths.length > 300);
  const wide = [];
  for (const path of paths) {
    await showBody(phone, path);
    const width = await phone.evaluate(() => document.documentElement.scrollWidth);
    if (width > PHONE_WIDTH) wide.push(`${path}: ${width} pixels`);
  }
  await phone.close();
  assert.deepEqual(wide, []);
});

test('no table hides a column on a phone or a tablet, and a stacked cell names its column', async () => {
  const phone = await browser.newPage({ viewport: { width: PHONE_WIDTH, height: 660 } });
  for (const path of ['index', 'documents/docs_generated_other-errors', 'documents/docs_generated_errors']) {
    await phone.goto(`${SITE_URL}${path}.html`);
    await phone.waitForSelector('.col-content table');
    for (const width of [PHONE_WIDTH, 800, PHONE_WIDTH]) {
      await phone.setViewportSize({ width, height: 660 });
      await phone.waitForFunction(() =>
        [...document.querySelectorAll('table')].every((table) => table.scrollWidth <= table.clientWidth),
      );
    }
  }
  const titles = await phone.$$eval('.too-wide tr[id]:first-child > td', (cells) =>
    cells.slice(0, 4).map((cell) => getComputedStyle(cell, '::before').content),
  );
  await phone.close();
  assert.deepEqual(titles, ['"Code: "', '"Cause: "', '"Remedy: "', '"Exit code: "']);
});

test('the menu opens on the screen of a phone, also beside long addresses', async () => {
  // A mobile browser widens its layout to fit the content, and the menu is fixed to the right of that layout.
  const phone = await browser.newPage({ viewport: { width: PHONE_WIDTH, height: 660 }, isMobile: true });
  await phone.goto(`${SITE_URL}documents/docs_explanation_how-it-works.html`);
  await phone.press('#tsd-toolbar-menu-trigger', 'Enter');
  const menu = phone.locator('.has-menu .col-sidebar');
  await menu.evaluate((element) => Promise.all(element.getAnimations().map(({ finished }) => finished)));
  const right = await menu.evaluate((element) => element.getBoundingClientRect().right);
  await phone.close();
  assert.equal(right, PHONE_WIDTH);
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
