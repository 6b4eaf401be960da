import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { expect, onTestFinished } from 'vitest';
import type { ServedCluster } from '../node/bank/served-cluster.js';

/** Signs in to the page of a simulated node. The tab closes with the test. */
export async function visit(browser: Browser, cluster: ServedCluster, bank: string): Promise<Page> {
  const page = await browser.newPage();
  onTestFinished(() => page.close());
  await cluster.during(page.goto(String(cluster.lastLine(bank, 'page served')!.url)));
  await page.fill('#token', cluster.node(bank).read('token')!.trim());
  await page.keyboard.press('Enter');
  await cluster.during(page.locator('.title').waitFor());
  return page;
}

/** Returns the words in some elements that do not stand on one line. A hyphen may end a line. */
export const brokenWords = (page: Page, selector: string): Promise<string[]> =>
  page.evaluate(`[...document.querySelectorAll('${selector}')].flatMap((element) => {
    const broken = [];
    const texts = document.createTreeWalker(element, NodeFilter.SHOW_TEXT);
    while (texts.nextNode())
      for (const { 0: word, index } of texts.currentNode.data.matchAll(/\\w+/g)) {
        const range = new Range();
        range.setStart(texts.currentNode, index);
        range.setEnd(texts.currentNode, index + word.length);
        if (range.getClientRects().length > 1) broken.push(word);
      }
    return broken;
  })`);

/** Checks that a page fits a phone and a desktop screen. With `SCREENSHOTS`, it saves a part of both views. */
export async function screenshots(page: Page, name: string, part = 'body'): Promise<void> {
  for (const width of [360, 1280]) {
    await page.setViewportSize({ width, height: 1100 });
    // A chart follows the new width only in a later frame.
    await expect.poll(() => page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(width);
    if (!process.env.SCREENSHOTS) continue;
    await page.evaluate(`document.querySelector('${part}').scrollIntoView()`);
    await page.screenshot({ path: join(process.env.SCREENSHOTS, `${name}-${width}.png`) });
  }
}
