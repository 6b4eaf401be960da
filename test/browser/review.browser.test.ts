import { join } from 'node:path';
import axe from 'axe-core';
import { expect, it, onTestFinished } from 'vitest';
import { launchChromium } from '../../tools/chromium.mjs';
import { linesOf, startReview, threeDays } from '../cli/review-fixture.js';

it('one person works through the tutorial’s third day by keyboard alone', async () => {
  const folder = await threeDays();
  onTestFinished(() => folder.remove());
  folder.write('ledger.csv', folder.text('ledger.csv').replace('Baker', '<b>Baker</b>'));
  const { url, exited } = await startReview(folder);
  const browser = await launchChromium();
  onTestFinished(() => browser.close());
  const page = await browser.newPage({ viewport: { width: 1200, height: 950 } });
  const errors: string[] = [];
  page.on('pageerror', (error) => errors.push(String(error)));
  page.on('console', (message) => errors.push(message.text()));
  const settled = () => page.waitForSelector('#view[aria-busy=false]', { state: 'attached' });
  const press = async (...keys: string[]) => {
    for (const key of keys) {
      await page.keyboard.press(key);
      await settled();
    }
  };
  const texts = (selector: string) => page.locator(selector).allTextContents();
  /** Returns the numbers of proposals, of matches with differences and of open rows. */
  const counts = async () => (await texts('[name=list]')).slice(0, 3).map((text) => Number(/\d+/.exec(text)));
  const look = async (name: string) => {
    if (process.env.SCREENSHOTS)
      await page.screenshot({ path: join(process.env.SCREENSHOTS, `review-${name}.png`) });
    expect
      .soft(await page.evaluate('axe.run().then(({ violations }) => violations.map(({ id }) => id))'))
      .toEqual([]);
    expect.soft(await page.evaluate('document.documentElement.scrollWidth <= innerWidth')).toBe(true);
  };
  await page.goto(url.href);
  await settled();
  expect(page.url()).toBe(`${url.origin}/`);
  await page.reload();
  await settled();
  await page.evaluate(axe.source);

  expect(await counts()).toEqual([2, 1, 9]);
  // Nothing is decided without a name and a reason.
  await press('Enter', 'r');
  expect(await counts()).toEqual([2, 1, 9]);
  await press(...'Nora', 'Tab', 'o', 'Enter');
  expect(await texts(':focus mark')).toEqual(['INV-1002', 'LOAN-77']);
  expect(await texts(':focus tr:last-child td')).toEqual([
    'Invoice to <b>Baker</b>',
    'Instalment from Clark',
  ]);
  await look('proposals');
  // A key that is held down decides once.
  for (let i = 0; i < 2; i++) {
    await page.keyboard.down('r');
    await settled();
  }
  await page.keyboard.up('r');
  expect(await counts()).toEqual([1, 1, 9]);
  expect(await texts(':focus mark')).toEqual(['PYA900445', 'PAY900445']);
  await press('m', '3');
  await look('open');
  await press('2');
  expect(await texts(':focus mark')).toEqual(['-30000.00', '-29960.00']);
  await press('m', '3', 'ArrowDown', 'ArrowDown', 'Space', 'm');
  expect(await counts()).toEqual([0, 0, 6]);
  await press('ArrowDown', 'Space', 'ArrowDown', 'Space');
  expect(await texts('#selection p')).toEqual([
    'Totals: ledger 44.00, correspondent 45.00, difference -1.00',
  ]);
  await look('by-hand');
  await press('m');
  expect(await counts()).toEqual([0, 0, 3]);

  // A write-off is taken back.
  await press('k', 'Space', 'w');
  expect(await counts()).toEqual([0, 0, 2]);
  await press('5');
  await look('decided');
  await page.locator('article', { hasText: 'A write-off by Nora, as own-error' }).focus();
  await press('u');
  expect(await counts()).toEqual([0, 0, 3]);
  await press('4', 'n');
  expect(await page.textContent('#view')).toContain('51 to 100 of 305');
  await press('/', ...'RUN7', 'Enter');
  await page.setViewportSize({ width: 390, height: 850 });
  await page.emulateMedia({ colorScheme: 'dark' });
  await look('closed');
  await press('u');
  expect(await texts(':focus h2')).toEqual(['To be undone']);

  await press('f');
  expect(await page.textContent('#said')).toContain('Finished');
  expect(await exited).toBe(0);
  expect(linesOf(folder, 'breaks.csv')).toHaveLength(7);
  expect(folder.text('out/ledger/matched.csv')).toMatch(/PYA900445/);
  expect(new Set(linesOf(folder, 'matched.csv').map((line) => line.split(',', 2).join())).size).toBe(3);
  expect(folder.text('out/ledger/withdrawn.csv')).toContain('RUN7');
  expect(errors).toEqual([]);
}, 240_000);
