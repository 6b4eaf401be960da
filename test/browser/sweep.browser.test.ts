import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import axe from 'axe-core';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sweepResult } from '../../src/report/model/sweep.js';
import { sweepPage } from '../../src/report/sweep/page.js';
import { launchChromium } from '../../tools/chromium.mjs';
import { SETTINGS, sampleRow, sampleSweep } from '../report/sample-sweep.js';

const VIOLATIONS = `axe.run({ rules: { 'target-size': { enabled: true } } }).then(({ violations }) => violations.map(({ id, nodes }) => id + ' ' + nodes[0].html))`;
/** Counts the points of the first line of each plot, which is the protocol's. */
const POINTS = `[...document.querySelectorAll('canvas')].map((canvas) => Chart.getChart(canvas).data.datasets[0].data.length)`;

describe('the page of a sweep', () => {
  let directory: string;
  let browser: Browser;
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'concordat-sweep-'));
    writeFileSync(join(directory, 'sweep.html'), sweepPage(sampleSweep(), 'npx concordat sweep'));
    browser = await launchChromium();
  });
  afterAll(async () => {
    await browser?.close();
    rmSync(directory, { recursive: true, force: true });
  });

  it('opens with one wide logarithmic plot, which also shows a setting of zero', async () => {
    const rows = [0, 0.001, 0.01, 0.1].map((divergence) => sampleRow(4, 100, { divergence }));
    const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
    await page.setContent(sweepPage(sweepResult(SETTINGS, rows), ''));
    const scales = `Object.values(Chart.getChart(document.querySelector('canvas')).scales)`;
    expect(await page.evaluate(`${scales}.map(({ type }) => type)`)).toEqual(['logarithmic', 'logarithmic']);
    expect(await page.evaluate(`${scales}[0].ticks.map(({ label }) => label)`)).toEqual([
      '0%',
      '0.1%',
      '1%',
      '10%',
    ]);
    const { y, width, height } = (await page.locator('canvas').first().boundingBox())!;
    expect(width).toBeGreaterThan(1000);
    expect(y + height).toBeLessThan(800);
    await page.close();
  });

  it('rings the point where each profile overtakes a broadcast, and draws the profiles apart', async () => {
    // Naive broadcast sends 1,200 bytes for each record, and compressed broadcast 480.
    const bytes = { shared: 24_000, guarded: 24_000, private: 240_000 };
    const rows = (['shared', 'guarded', 'private'] as const).flatMap((profile) =>
      [10, 100, 1000].map((records) => sampleRow(4, records, { profile, bytes: bytes[profile] })),
    );
    const page = await browser.newPage({ viewport: { width: 360, height: 800 } });
    await page.setContent(sweepPage(sweepResult(SETTINGS, rows), ''));
    const datasets = `Chart.getChart(document.querySelector('canvas')).data.datasets`;
    const rings = await page.evaluate(`${datasets}.at(-1).data.map(({ x }) => Math.round(x))`);
    expect(rings).toEqual([20, 50, 20, 50, 200, 500]);
    expect(await page.textContent('.lead-plot')).toMatch(
      /private, overtakes naive broadcast between 100 records and 1,000/,
    );
    for (const look of ['pointBorderColor', 'pointStyle']) {
      expect(await page.evaluate(`new Set(${datasets}.slice(0, 3).map((line) => line.${look})).size`)).toBe(
        3,
      );
    }
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(360);
    await page.close();
  });

  it.each([
    [1280, 'light'],
    [320, 'dark'],
  ] as const)('draws its plots offline, passes axe and fits %i pixels, %s', async (width, colorScheme) => {
    const page = await browser.newPage({ viewport: { width, height: 900 }, colorScheme });
    const url = pathToFileURL(join(directory, 'sweep.html')).href;
    const events: string[] = [];
    page.on('console', (message) => events.push(message.text()));
    page.on('pageerror', (error) => events.push(error.message));
    page.on('request', (request) => events.push(request.url()));
    await page.goto(url);
    expect(await page.evaluate(POINTS)).toEqual([3, 2, 2, 3, 3, 3, 2, 2, 2]);
    expect(events).toEqual([url]);
    await page.evaluate(`for (const details of document.querySelectorAll('details')) details.open = true`);
    expect(await page.evaluate('document.documentElement.scrollWidth - innerWidth')).toBeLessThanOrEqual(0);
    await page.evaluate(axe.source);
    expect(await page.evaluate(VIOLATIONS)).toEqual([]);
    await page.close();
  });
});
