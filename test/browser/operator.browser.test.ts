import { cpSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TICKET_MS } from '../../src/node/operator/access.js';
import { writeEvidenceFile } from '../../src/node/storage/evidence-file.js';
import { launchChromium } from '../../tools/chromium.mjs';
import { HOSTILE, served, TOKEN } from '../node/operator/served.js';

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
let bank: Awaited<ReturnType<typeof served>>;
let browser: Browser;
let page: Page;
const troubles: string[] = [];

const addEpoch = (epoch: number) =>
  cpSync(bank.folder.at('000000'), bank.folder.at(String(epoch).padStart(6, '0')), { recursive: true });
const button = (name: string) => page.getByRole('button', { name, exact: true });
const shows = (selector: string, hasText: string) => page.locator(selector, { hasText }).waitFor();
const focused = () => page.evaluate('document.activeElement.ariaLabel ?? document.activeElement.id');
const violations = () =>
  page.evaluate(
    `axe.run({ rules: { 'target-size': { enabled: true } } }).then(({ violations }) => violations.map(({ id, nodes }) => id + ' ' + nodes[0].html))`,
  );

beforeAll(async () => {
  bank = await served();
  for (let epoch = 1; epoch < 12; epoch++) addEpoch(epoch);
  writeEvidenceFile(bank.folder.path, bank.manifest, bank.proofAgainst(1));
  bank.folder.write('evidence/earlier.json', { consortiumId: '00', accused: 'bank-9', kind: 'bad-slices' });
  bank.monitor.output({ type: 'suspected', epoch: 11, bank: 1, reason: HOSTILE });
  browser = await launchChromium();
  const context = await browser.newContext();
  context.on('request', (request) => {
    if (!request.url().startsWith(bank.url) || request.url().includes(TOKEN)) troubles.push(request.url());
  });
  context.on('weberror', (error) => troubles.push(String(error.error())));
  context.on(
    'console',
    (message) => /Content.Security.Policy/.test(message.text()) && troubles.push(message.text()),
  );
  page = await context.newPage();
  await page.goto(bank.url);
  await page.evaluate(AXE);
});
afterAll(() => Promise.all([browser?.close(), bank?.close()]));

describe('the operator’s page, in one visit by keyboard', () => {
  it('opens only with the correct token', async () => {
    await page.locator('#token:focus').waitFor();
    await page.keyboard.type('wrong\n');
    await shows('[role=alert]', 'rejected this token');
    expect(await violations()).toEqual([]);
    await page.keyboard.insertText(TOKEN);
    await page.keyboard.press('Enter');
    await shows('h1', 'bank-3');
  });

  it('asks for an epoch only when that is confirmed', async () => {
    for (let i = 0; i < 8; i++) await page.keyboard.press('Tab');
    for (const key of ['Enter', 'Enter']) await page.keyboard.press(key);
    expect([await focused(), bank.node.asked]).toEqual(['ask', 0]);
    await page.keyboard.press('Enter');
    expect(await violations()).toEqual([]);
    await Promise.all([page.waitForResponse('**/epochs'), button('Ask').press('Enter')]);
    expect(bank.node.asked).toBe(1);
  });

  it('follows an epoch and says so, while the focus stays on its row', async () => {
    await button('Breaks of epoch 11').focus();
    addEpoch(12);
    for (const phase of ['asked', 'gathering', 'agreeing'] as const) {
      bank.monitor.phase(13, phase);
      bank.node.now += 1300;
    }
    await shows('[role=status]', 'Epoch 13: banks compare their tables');
    await shows('[aria-current=step]', 'Agree');
    await shows('#epoch-12', 'sealed');
    expect(await focused()).toBe('Breaks of epoch 11');
  });

  it('shows that the reconcile function runs, and an epoch in which it failed', async () => {
    const { manifest } = bank;
    const parameters = { ...manifest.parameters, reconcileFunction: { name: 'median', version: 1 } };
    bank.node.status = { manifest: Object.create(manifest, { parameters: { value: parameters } }) };
    addEpoch(13);
    bank.folder.alter('000013/seal.json', { resolution: { isCertified: false } });
    bank.monitor.phase(14, 'resolving');
    await shows('[aria-current=step]', 'Function');
    await shows('#epoch-13', 'function failed');
  });

  it.each([
    [1280, 'light'],
    [1280, 'dark'],
    [320, 'light'],
    [320, 'dark'],
  ] as const)('passes axe and does not scroll sideways at %i pixels, %s', async (width, colorScheme) => {
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme });
    expect(await violations()).toEqual([]);
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(width);
    if (process.env.SCREENSHOTS)
      await page.screenshot({
        path: `${process.env.SCREENSHOTS}/operator-${width}-${colorScheme}.png`,
        fullPage: true,
        caret: 'initial',
      });
  });

  it('shows evidence, and renders hostile markup as plain text', async () => {
    await shows('#evidence', 'signed two different');
    await shows('#notices', HOSTILE);
  });

  it('leads to older epochs, their breaks and their files', async () => {
    await button('Older').press('Enter');
    await button('Breaks of epoch 0').press('Enter');
    await shows('#breaks', 'Epoch 0');
    expect(await focused()).toBe('breaks-title');
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      button('breaks.csv of epoch 0').press('Enter'),
    ]);
    expect(readFileSync(await download.path(), 'utf8')).toBe(bank.folder.text('000000/breaks.csv'));
  });

  it('opens a report, whose scripts run away from the token, and which can be reloaded later', async () => {
    const [report] = await Promise.all([
      page.context().waitForEvent('page'),
      button('Report of epoch 0, in a new tab').press('Enter'),
    ]);
    await report.locator('th button').first().waitFor({ state: 'attached' });
    expect(await report.evaluate('[origin, opener]')).toEqual(['null', null]);

    const firstUrl = report.url();
    bank.node.now += TICKET_MS;
    await report.reload({ waitUntil: 'commit' });
    await report.waitForURL((url) => url.pathname.endsWith('report.html') && url.href !== firstUrl);
    await report.locator('#differences').waitFor();
    expect(await report.evaluate('origin')).toBe('null');
    await report.close();
  });

  it('never shows an old state as the present one', async () => {
    await button('Pause updates').press('Enter');
    await shows('[role=alert]', 'paused');
    await page.context().setOffline(true);
    await button('Resume updates').press('Enter');
    await shows('[role=alert]', 'does not answer');
    bank.node.status = { linked: [], halt: 'Epoch 13 is halted.' };
    await page.context().setOffline(false);
    await shows('.callout:visible', 'needs 2 to form a quorum of 3');
    expect(await page.locator('.callout').first().textContent()).toBe('Epoch 13 is halted.');
    expect((await page.locator('[role=alert]').allTextContents()).join('')).toBe('');
  });

  it('makes no outside request, and obeys a content security policy that blocks an injected script', async () => {
    expect(troubles).toEqual([]);
    const inject = `document.body.append(Object.assign(document.createElement('script'), { text: 'window.ran = 1' })), window.ran`;
    expect(await page.evaluate(inject)).toBeUndefined();
  });

  it('clears the page and the browser’s storage on signing out', async () => {
    await button('Sign out').press('Enter');
    expect(await page.content()).not.toContain('bank-3');
    expect(await page.evaluate('sessionStorage.length + localStorage.length + document.cookie.length')).toBe(
      0,
    );
  });

  it('then asks for the token before it shows an expired report, and does not keep it', async () => {
    await page.goto(`${bank.url}/epochs/0/report.html?ticket=0.0`);
    await shows('[role=alert]', 'has expired');
    await page.keyboard.insertText(TOKEN);
    await page.keyboard.press('Enter');
    await page.locator('#differences').waitFor();
    await page.goto(bank.url);
    await page.locator('#token:focus').waitFor();
  });
});
