import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { launchChromium } from '../../tools/chromium.mjs';
import { ServedCluster } from '../node/bank/served-cluster.js';
import { screenshots, visit } from './node-page.js';

const GOOD = '1,x\n100,x';

let browser: Browser;
beforeAll(async () => {
  browser = await launchChromium();
});
afterAll(() => browser?.close());

/** Returns the function that lets time pass until a part of a page has a text. */
const waiterOf = (cluster: ServedCluster, page: Page) => (selector: string, hasText: string | RegExp) =>
  cluster.during(page.locator(selector, { hasText }).first().waitFor());

it('a bank with a bad export is told the line and column, and is not ready until it is corrected', async () => {
  const cluster = new ServedCluster();
  await cluster.sealRows([GOOD, GOOD, GOOD, '1,x\n1O0,x']);
  const page = await visit(browser, cluster, 'd');
  const shows = waiterOf(cluster, page);

  await cluster.scheduler.advance(10_000);
  await shows('.verdict', 'Not ready');
  await shows('#now', /cannot be read.*line 3, column “k”/);
  expect(await page.innerText('main')).not.toMatch(/waiting until|1O0/);
  const probe = await cluster.get('d', '/ready');
  expect([probe.status, probe.body]).toEqual([503, expect.stringContaining('line 3')]);
  await screenshots(page, 'bad-export');
  const timesOf = async (advice: string) => (await page.innerText('#node')).split(advice).length - 1;
  expect.soft(await timesOf('concordat node check')).toBe(1);
  await screenshots(page, 'bad-export-notices', '#notices');

  const others = await cluster.page('a');
  expect(others).toContain('d could not offer its records');
  expect(others).not.toMatch(/gatherMs|--delta/);

  cluster.node('d').write('data.csv', `k,v\n${GOOD}\n`);
  await shows('.verdict', /^Ready$/);
  expect((await cluster.get('d', '/ready')).status).toBe(200);
  expect(await timesOf('concordat node check')).toBe(1);
  await cluster.sealRows([GOOD, GOOD, GOOD, GOOD]);
  await shows('.tile', /to look at0/);
  expect(await cluster.page('a')).toMatch(/to look at<\/dt><dd[^>]*>0</);
});

it('a halt names the missing links, and no notice outlasts it or blames equal clocks', async () => {
  const cluster = new ServedCluster({ config: { epochs: { cron: '*/20 * * * * *', gatherMs: 2000 } } });
  for (const node of cluster.nodes.values()) node.write('data.csv', `k,v\n${GOOD}\n`);
  await cluster.start();
  await cluster.until('abcd', (bank) => cluster.about(bank, 0));
  const page = await visit(browser, cluster, 'a');
  const shows = waiterOf(cluster, page);

  cluster.kill('cd');
  await shows('.callout', /1 other bank, but needs 2 to form a quorum of 3/);
  await cluster.scheduler.advance(22_000);
  await shows('#now', /Epoch 1 .*c and d/);
  await cluster.scheduler.advance(70_000);
  await shows('#now', /is halted: .*no link to c and d/);
  await shows('#notices', 'scheduled times missed');
  expect(await page.innerText('#now')).not.toContain('read their exports');
  expect(await page.innerText('.verdict')).toBe('Not ready');
  expect((await page.innerText('#node')).match(/Have each such node started/g)).toHaveLength(1);
  await screenshots(page, 'halt');

  await cluster.start('cd');
  await cluster.until('a', (bank) => cluster.about(bank, 3));
  await shows('.tile', /to look at0/);
  expect(await page.innerText('.verdict')).toBe('Ready');
  expect(await page.innerText('#notices')).not.toContain('clocks');
  await screenshots(page, 'notices', '#notices');
});
