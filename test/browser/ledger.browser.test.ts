import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import axe from 'axe-core';
import { expect, it, onTestFinished } from 'vitest';
import type { Ledger } from '../../src/node/ledger/ledger.js';
import { Monitor } from '../../src/node/operator/monitor.js';
import { serveOperator } from '../../src/node/operator/server.js';
import { epochsPanel } from '../../src/node/reconciliation/epochs-panel.js';
import { launchChromium } from '../../tools/chromium.mjs';
import { ledgerAt, worked } from '../cli/commands/breaks-fixture.js';

/** Opens the page of the bank `north` at its ledger. `at` returns the path of a file in its folder. */
async function openPage(ledger: Ledger, at: (name: string) => string) {
  const { manifest } = ledger;
  const monitor = new Monitor('north', () => ({
    manifest,
    epoch: 5,
    linked: ledger.manifest.banks.slice(1).map(({ id }) => id),
  }));
  const token = 'a1'.repeat(32);
  const server = await serveOperator({
    host: '127.0.0.1',
    port: 0,
    token,
    monitor,
    panels: [epochsPanel(monitor, { details: {}, transcript: async (digest) => digest })],
    ledger,
    results: at('results'),
    requestEpoch: () => ({ epoch: 5 }),
  });
  const browser = await launchChromium();
  onTestFinished(async () => {
    await browser.close();
    await server.close();
  });
  const page = await browser.newPage({ viewport: { width: 1200, height: 1200 } });
  const posted: string[] = [];
  page.on('request', (request) => posted.push(request.postData() ?? ''));
  await page.goto(server.url);
  await page.fill('#token', token);
  await page.keyboard.press('Enter');
  await page.click('a[href="#ledger"]');
  await page.evaluate(axe.source);
  const look = async (part: string, name: string) => {
    if (process.env.SCREENSHOTS)
      await page.screenshot({ path: join(process.env.SCREENSHOTS, `ledger-${name}.png`) });
    expect
      .soft(
        await page.evaluate(`axe.run('${part}').then(({ violations }) => violations.map(({ id }) => id))`),
      )
      .toEqual([]);
  };
  const sign = async (who: string, type: string, answer: string) => {
    await page.setInputFiles('#work-key', at(`${who}.pem`));
    await page.click(`#working [value=${type}]`);
    await page.waitForSelector(`#work-said:has-text("${answer}")`);
  };
  return { page, posted, look, sign };
}

it('two people resolve a break in the page, and their keys stay in the browser', async () => {
  const { folder } = worked();
  onTestFinished(() => folder.remove());
  const at = (name: string) => folder.at(`o/north/${name}`);
  // Back to epoch 4, in the midst of the work.
  for (const name of readdirSync(at('results')).slice(5)) rmSync(at(`results/${name}`), { recursive: true });
  for (const name of readdirSync(at('ledger/journal')).slice(30)) rmSync(at(`ledger/journal/${name}`));
  const ledger = await ledgerAt(at('node.json'));
  const { page, posted, look, sign } = await openPage(ledger, at);
  await look('#ledger', 'wide');
  await page.click('#ledger button:text("P-130")');
  await page.fill('#work-comment', 'Typed <b>twice</b>');
  await sign('nora', 'propose', 'Signed by nora');
  await sign('nora', 'approve', 'may not approve');
  await page.setViewportSize({ width: 390, height: 850 });
  await page.emulateMedia({ colorScheme: 'dark' });
  await look('#working', 'dialog');
  await sign('nils', 'approve', 'Signed by nils');
  await page.click('#done');
  await page.click('[name=status][value=resolved]');
  await page.waitForSelector('[aria-pressed=true]:text("resolved 2")');
  await look('#ledger', 'narrow');
  const [download] = await Promise.all([page.waitForEvent('download'), page.click('[value="/ledger.csv"]')]);
  expect(readFileSync(await download.path(), 'utf8')).toContain('Typed <b>twice</b>,nora,nils');
  expect(posted.filter(Boolean).map((body) => Object.keys(JSON.parse(body)).join())).toEqual(
    Array(3).fill('text,signature'),
  );
}, 240_000);
