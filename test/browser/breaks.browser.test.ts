import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { BANKS, type Rows, reconcileRows } from '../report/html/break-files.js';
import { BROWSERS } from './browsers.js';

const HOSTILE = '</script><!--<img src=x onerror="window.hacked = true">';
const LONG = 'Lorem ipsum dolor sit amet. '.repeat(10);

/** Rows with 248 breaks. The special ones sort last, so only the page's script can show them. */
const ROWS: Rows = {
  ...Object.fromEntries(
    Array.from({ length: 120 }, (_, i) => [
      `k${i}`,
      { all: ['1.00', 'paid'], [BANKS[i % 3]!]: [`${i + 2}.00`, `due ${i}`] },
    ]),
  ),
  tie: { all: ['6.00', 'paid'], east: ['7.00', 'paid'], west: ['7.00', 'paid'] },
  'x  spaced': { all: ['1.00', 'a b'], west: ['1.00', 'a  b'] },
  'x-long': { all: ['1.00', `${LONG}The end`], south: null },
  'x-mixed': { all: ['10.00', 'paid'], east: null, west: ['999.00', 'paid'] },
  [`z${HOSTILE}`]: { all: ['1.00', 'paid'], north: null, west: ['2.00', HOSTILE] },
};

const folder = mkdtempSync(join(tmpdir(), 'concordat-breaks-'));
let run: Awaited<ReturnType<typeof reconcileRows>>;
beforeAll(async () => {
  run = await reconcileRows(folder, ROWS, 'vote');
});
afterAll(() => rmSync(folder, { recursive: true }));

describe.each(BROWSERS)('the breaks of a report on disk, in $name', ({ name, launch }) => {
  let browser: Browser;
  let page: Page;
  const errors: string[] = [];
  beforeAll(async () => {
    browser = await launch();
    page = await browser.newPage();
    page.on('pageerror', ({ message }) => errors.push(message));
    await page.goto(pathToFileURL(run.report).href);
  });
  afterEach(async () => {
    await page.evaluate(`{
      const form = document.getElementById('breaks-form');
      form.reset();
      form.dispatchEvent(new Event('input'));
    }`);
    expect(errors).toEqual([]);
  });
  afterAll(() => browser?.close());

  const column = (title: string) => page.locator(`#breaks td[data-title="${title}"]`).allTextContents();
  const status = () => page.locator('#breaks-found').textContent();
  const chooseKey = (key: string) => page.getByLabel('Exact key').fill(key);
  const choose = (name: string, label: string) =>
    page.locator(`select[name=${name}]`).selectOption({ label });

  it('are all on its pages, in the order of breaks.csv, and stay text', async () => {
    const keys = await column('Key');
    await page.getByRole('button', { name: 'Next' }).click();
    keys.push(...(await column('Key')));
    await page.getByRole('spinbutton').pressSequentially('99');
    await page.keyboard.press('Enter');
    keys.push(...(await column('Key')));
    expect(keys).toHaveLength(248);
    expect(keys.map((key) => key.replaceAll('␣', ' '))).toEqual(run.breaks.map(({ key }) => key));
    expect(await page.locator('#breaks mark', { hasText: HOSTILE }).count()).toBe(2);
    expect(await page.evaluate('[document.images.length, Boolean(window.hacked)]')).toEqual([0, false]);
  });

  it('are filtered by bank and state, with the counts of breaks.csv', async () => {
    for (const bank of ['south', 'west']) {
      const lost = run.breaks.filter(({ dissenters }) => dissenters!.split(';').includes(bank)).length;
      await choose('bank', bank);
      expect(await status()).toBe(`${lost + 1} of 248 breaks match: 1 unresolved, ${lost} outvoted.`);
    }
    await choose('state', 'unresolved');
    expect(await column('Key')).toEqual(['tie']);
  });

  it('are found by their exact key, or by words', async () => {
    for (const [typed, keys] of Object.entries({
      'k1 ': ['k1', 'k1'],
      K1: [],
      'x  spaced': ['x␣␣spaced'],
      'x␣␣spaced': ['x␣␣spaced'],
    })) {
      await chooseKey(typed);
      expect(await column('Key'), typed).toEqual(keys);
    }
    await chooseKey('');
    await page.getByLabel('Search the breaks').fill('119 DUE east');
    expect([await column('Key'), await column('Field')]).toEqual([['k119'], ['note']]);
  });

  it('never call a wrong record the agreed one', async () => {
    await chooseKey('x-mixed');
    expect(await page.locator('#breaks tbody tr').first().locator('li').allTextContents()).toEqual([
      'the agreed record: north, south',
      'another record: amount “999.00”, note “paid”: west',
      'no record: east',
      'agreed: amount “10.00”, note “paid”',
    ]);
    expect(run.breaks.find(({ key }) => key === 'x-mixed')!.sides).toBe(
      'agreed: north;south | {"amount":"999.00","note":"paid"}: west | none: east',
    );
  });

  it('unfold the long record of a missing row', async () => {
    await chooseKey('x-long');
    const rows = page.locator('#breaks tbody');
    expect(await rows.innerText()).not.toContain('The end');
    await rows.locator('summary').click();
    expect(await rows.innerText()).toContain(`${LONG}The end`);
  });

  it.runIf(name === 'Chromium')('are printed with their filter, on all pages and unfolded', async () => {
    await choose('state', 'outvoted');
    await page.emulateMedia({ media: 'print' });
    await page.evaluate(`dispatchEvent(new Event('beforeprint'))`);
    const paper = await page.locator('#differences').innerText();
    expect(paper).toContain('Filtered by the state “outvoted”. 247 of 248');
    expect(paper).toContain(`${LONG}The end`);
    expect(await column('Key')).toHaveLength(247);
    await page.evaluate(`dispatchEvent(new Event('afterprint'))`);
    await page.emulateMedia({ media: 'screen' });
    expect(await column('Key')).toHaveLength(100);
  });

  it('are sorted across pages', async () => {
    await page.getByRole('button', { name: /^Difference/ }).dblclick();
    expect((await column('Difference')).slice(0, 3)).toEqual(['989.00', '120.00', '119.00']);
  });
});
