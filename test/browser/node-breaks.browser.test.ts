import { expect, it, onTestFinished } from 'vitest';
import { ServedCluster } from '../node/bank/served-cluster.js';
import { BROWSERS } from './browsers.js';
import { screenshots } from './node-page.js';

const LONG = 'x'.repeat(300);
const HOSTILE = '<img src=x onerror=alert(1)>';

/** Returns an export with 70 rows, and these values in place of the usual ones. */
function exportWith(values: Record<number, string>): string {
  const usual: Record<number, string> = {
    66: '+49 30 1234',
    67: 'Acme Ltd',
    68: `${LONG}A${LONG}`,
    69: "'=1",
  };
  return Array.from({ length: 70 }, (_, k) => `${k},"${values[k] ?? usual[k] ?? 'right'}"`).join('\n');
}

const SIXTY_WRONG = Object.fromEntries(Array.from({ length: 60 }, (_, k) => [k, 'wrong']));

it.each(BROWSERS)(
  'a node’s page shows its own breaks first, and their values as they are, in $name',
  async ({ name, launch }) => {
    const cluster = new ServedCluster();
    const [browser] = await Promise.all([
      launch(),
      cluster.sealRows([exportWith({ 65: 'mine' }), exportWith({}), exportWith({}), exportWith(SIXTY_WRONG)]),
    ]);
    onTestFinished(() => browser.close());
    const page = await browser.newPage();
    const ownRows = page.locator('#own-breaks tbody tr');
    const ownRow = (key: number) => ownRows.filter({ has: page.locator(`code:text-is("${key}")`) });

    await cluster.during(
      (async () => {
        await page.goto(String(cluster.lastLine('a', 'page served')!.url));
        await page.fill('#token', cluster.node('a').read('token')!.trim());
        await page.keyboard.press('Enter');
        await page.locator('.title', { hasText: '1 own break' }).waitFor();
      })(),
    );
    expect(await page.locator('#breaks h3').allInnerTexts()).toEqual([
      expect.stringMatching(/^This bank.*\(1\)$/),
      expect.stringMatching(/^Other banks.*\(60\)$/),
    ]);
    expect(await page.locator('#breaks tbody tr').first().innerText()).toMatch(/^\s*65\b.*mine/s);
    expect(await page.locator('#other-breaks').innerText()).toMatch(/\b50\b.* of 60/);
    expect(await page.locator('#ledger tbody button').first().innerText()).toBe('65');
    await screenshots(page, `own-breaks-${name}`);

    const odd = { 1: HOSTILE, 66: '+49 30 1235', 67: 'Acme  Ltd', 68: `${LONG}B${LONG}`, 69: '=1' };
    const [left, right] = [{ 2: 'left' }, { 2: 'rival' }];
    await cluster.sealRows([{ ...odd, ...left }, left, right, right].map(exportWith));
    await cluster.during(page.locator('.title', { hasText: '6 own breaks' }).waitFor());
    const valuesOf = async (key: number) => new Set(await ownRow(key).locator('q:visible').allInnerTexts());
    expect(await valuesOf(1)).toEqual(new Set([HOSTILE, 'right']));
    expect(await valuesOf(2)).toEqual(new Set(['left', 'rival']));
    expect(await valuesOf(66)).toEqual(new Set(['+49 30 1234', '+49 30 1235']));
    expect(await valuesOf(67)).toEqual(new Set(['Acme Ltd', 'Acme␣␣Ltd']));
    expect(await valuesOf(69)).toEqual(new Set(["'=1", '=1']));
    expect([...(await valuesOf(68))].map((text) => /[AB]/.exec(text)?.[0]).sort()).toEqual(['A', 'B']);
    await screenshots(page, `values-${name}`);

    await page.click('#ledger button:text-is("67")');
    await cluster.during(page.locator('#working', { hasText: 'Acme␣␣Ltd' }).waitFor());
    await page.click('#done');

    // An unfolded value stays so while the page updates itself.
    await ownRow(68).locator('mark summary').press('Enter');
    cluster.kill('d');
    await cluster.during(page.locator('.tile', { hasText: '2 of 3' }).waitFor());
    expect(await valuesOf(68)).toContain(`${LONG}B${LONG}`);

    // A bank that was left out does not know its breaks.
    await cluster.sealRows(['1O0,x', ...[{}, {}, {}].map(exportWith)]);
    await cluster.during(page.locator('.callout', { hasText: /sealed without.*invalid row/ }).waitFor());
    expect(await page.locator('.tile', { hasText: 'of this bank' }).locator('dd').innerText()).toBe('–');
    await screenshots(page, `left-out-${name}`);
  },
);
