import { cpSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import axe from 'axe-core';
import type { Browser, Route } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { ledgerPanel } from '../../src/extensions/ledger/node/panel.js';
import { loadPersonKey } from '../../src/extensions/ledger/person-keys.js';
import { Monitor } from '../../src/node/operator/monitor.js';
import { serveOperator } from '../../src/node/operator/server.js';
import { epochsPanel } from '../../src/node/reconciliation/reporting/epochs-panel.js';
import { Folder } from '../cli/folder.js';
import { ledgerAt, worked } from '../extensions/ledger/cli/breaks-fixture.js';
import { BROWSERS } from './browsers.js';
import { screenshots } from './node-page.js';

const KEPT_STATEMENTS = 30;

let example: Folder;
beforeAll(() => {
  example = worked().folder;
}, 240_000);
afterAll(() => example?.remove());

/** Opens the page of the bank `north` at its ledger, on a copy of its folder from the midst of the work. */
async function openPage(browser: Browser) {
  const folder = new Folder();
  cpSync(example.at('o'), folder.at('o'), { recursive: true });
  const at = (name: string) => folder.at(`o/north/${name}`);
  const laterResults = readdirSync(at('results')).slice(5);
  for (const name of laterResults) rmSync(at(`results/${name}`), { recursive: true });
  /** Gives the bank the result of its next epoch. */
  const sealEpoch = () => {
    const name = laterResults.shift();
    cpSync(example.at(`o/north/results/${name}`), at(`results/${name}`), { recursive: true });
  };
  const laterStatements = () =>
    readdirSync(at('ledger/journal'))
      .slice(KEPT_STATEMENTS)
      .map((name) => at(`ledger/journal/${name}`));
  for (const file of laterStatements()) rmSync(file);
  const laterActions = () =>
    laterStatements().map((file) => JSON.parse(JSON.parse(readFileSync(file, 'utf8')).text));

  const ledger = await ledgerAt(at('node.json'));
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
    panels: [
      epochsPanel(monitor, { details: {}, transcript: async (digest) => digest }),
      ledgerPanel(ledger),
    ],
    results: at('results'),
    requestEpoch: () => ({ epoch: 5 }),
  });
  const page = await browser.newPage({ viewport: { width: 1200, height: 1200 } });
  page.setDefaultTimeout(15_000);
  let stopped: Promise<unknown> | undefined;
  const stop = () => (stopped ??= server.close());
  onTestFinished(async () => {
    await page.close();
    await stop();
    folder.remove();
  });
  const posted: string[] = [];
  page.on('request', (request) => posted.push(request.postData() ?? ''));
  await page.goto(server.url);
  await page.fill('#token', token);
  await page.keyboard.press('Enter');
  await page.click('a[href="#ledger"]');

  const look = async (part: string, name: string) => {
    await page.evaluate(axe.source);
    if (process.env.SCREENSHOTS)
      await page.screenshot({ path: join(process.env.SCREENSHOTS, `ledger-${name}.png`) });
    expect
      .soft(
        await page.evaluate(`axe.run('${part}').then(({ violations }) => violations.map(({ id }) => id))`),
      )
      .toEqual([]);
  };
  const chooseKey = (who: string) => page.setInputFiles('#work-key', at(`${who}.pem`));
  const says = (hasText: string) => page.locator('#work-signed, #work-said').filter({ hasText }).waitFor();
  const sign = async (who: string, type: string, answer: string) => {
    await chooseKey(who);
    await page.click(`#working [value=${type}]`);
    await says(answer);
  };
  /** Lists what the journal's files have gained. */
  const signed = () => laterActions().map(({ by, type }) => `${by} ${type}`);
  /** Signs a comment on a break as a colleague would at another desk. */
  const commentElsewhere = async (who: string, key: string, comment: string) => {
    const other = await ledgerAt(at('node.json'));
    const { by, sign } = loadPersonKey(other, at(`${who}.pem`));
    const { id } = other.breaks().find((each) => each.key === key)!;
    other.act({ type: 'comment', by, break: id, comment }, sign);
  };
  /** Lists the comments that the journal's files have gained. */
  const comments = () => laterActions().map(({ comment }) => comment);
  return { comments, sealEpoch, stop, commentElsewhere, page, posted, look, chooseKey, says, sign, signed };
}

describe.each(BROWSERS)('the ledger’s dialog in $name', ({ name, launch }) => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await launch();
  });
  afterAll(() => browser?.close());

  // Only one browser is audited, because an audit takes seconds.
  if (name === 'Chromium') {
    it('lets two people resolve a break, and their keys stay in the browser', async () => {
      const { page, posted, look, sign } = await openPage(browser);
      await look('#ledger', 'wide');
      await page.click('#ledger button:text("P-130")');
      await page.fill('#work-comment', 'Typed <b>twice</b>');
      await page.selectOption('#work-reason', { index: 1 });
      await sign('nora', 'propose', 'Signed by nora');
      await sign('nora', 'approve', 'may not approve');
      await look('#working', 'dialog-wide');
      await page.setViewportSize({ width: 360, height: 850 });
      await page.emulateMedia({ colorScheme: 'dark' });
      await look('#working', 'dialog');
      await sign('nils', 'approve', 'Signed by nils');
      await page.click('#done');
      await page.click('[name=status][value=resolved]');
      await page.waitForSelector('[aria-pressed=true]:text("resolved 2")');
      await look('#ledger', 'narrow');
      const [download] = await Promise.all([
        page.waitForEvent('download'),
        page.click('[value="/ledger.csv"]'),
      ]);
      expect(readFileSync(await download.path(), 'utf8')).toContain('Typed <b>twice</b>,nora,nils');
      expect(posted.filter(Boolean).map((body) => Object.keys(JSON.parse(body)).join())).toEqual(
        Array(3).fill('text,signature'),
      );
    });

    it('signs once if the answer is lost and the person presses again', async () => {
      const { page, sign, signed } = await openPage(browser);
      await page.click('#ledger button:text("P-130")');
      await page.fill('#work-comment', 'Asked south');
      await page.route('**/ledger?*', (route) => route.fetch().then(() => route.abort()), { times: 1 });
      await sign('nora', 'comment', 'did not answer');
      await sign('nora', 'comment', 'Signed by nora');
      expect(signed()).toEqual(['nora comment']);
    });

    it('signs a comment again if an epoch or work on another break overtakes it', async () => {
      const { page, sign, comments, sealEpoch, commentElsewhere, posted } = await openPage(browser);
      const other = await page.locator('#ledger tbody button', { hasNotText: 'P-130' }).first().innerText();
      await page.click('#ledger button:text("P-130")');
      const events = { First: sealEpoch, Second: () => commentElsewhere('nils', other, 'Elsewhere') };
      for (const [comment, overtake] of Object.entries(events)) {
        const delay = async (route: Route) => {
          await overtake();
          await route.continue();
        };
        await page.route('**/ledger?*', delay, { times: 1 });
        await page.fill('#work-comment', comment);
        await sign('nora', 'comment', 'Signed by nora');
        expect(await page.inputValue('#work-comment')).toBe('');
      }
      expect(comments()).toEqual(['First', 'Elsewhere', 'Second']);
      expect(posted.filter(Boolean)).toHaveLength(4);
    });

    it('does not sign again if that action was on the same break', async () => {
      const { page, sign, comments, commentElsewhere } = await openPage(browser);
      await page.click('#ledger button:text("P-130")');
      const delay = (route: Route) =>
        commentElsewhere('nils', 'P-130', 'Theirs').then(() => route.continue());
      await page.route('**/ledger?*', delay, { times: 1 });
      await page.fill('#work-comment', 'Mine');
      await sign('nora', 'comment', 'nils has worked on this break');
      expect(comments()).toEqual(['Theirs']);
      expect(await page.inputValue('#work-comment')).toBe('Mine');
    });

    it('keeps its answer and the Close button in view on a phone', async () => {
      const { page, sign, look } = await openPage(browser);
      await page.setViewportSize({ width: 360, height: 640 });
      await page.click('#ledger button:text("P-130")');
      const expectInView = async (selector: string) => {
        const dialog = (await page.locator('#working').boundingBox())!;
        const { y, height } = (await page.locator(selector).boundingBox())!;
        expect(y + height, selector).toBeLessThan(dialog.y + dialog.height);
      };
      await page.locator('#work-key').waitFor();
      await expectInView('#done');
      await look('#working', 'phone');
      await sign('nora', 'propose', 'choose the reason');
      await expectInView('#done');
      await expectInView('#work-said');
      await look('#working', 'phone-answer');
    });

    it('signs a comment on Enter, and never lets an unsigned one pass for signed', async () => {
      const { page, sign, says, signed } = await openPage(browser);
      await page.click('#ledger button:text("P-130")');
      await page.fill('#work-comment', 'First');
      await sign('nora', 'comment', 'Signed by nora');
      await page.fill('#work-comment', 'Second');
      await says('not signed');
      expect(await page.textContent('#work-signed')).toBe('');
      await page.press('#work-comment', 'Enter');
      await page.locator('#working li', { hasText: 'Second' }).waitFor();

      // With a reason chosen, the comment may be meant for a proposal.
      await page.selectOption('#work-reason', { index: 1 });
      await page.fill('#work-comment', 'Third');
      await page.press('#work-comment', 'Enter');
      await says('Nothing is signed yet');
      await page.keyboard.press('Escape');
      await page.locator('#alarm', { hasText: 'P-130 is not signed' }).waitFor();
      expect(signed()).toEqual(['nora comment', 'nora comment']);

      // Another break gets the key, but not the comment.
      await page.locator('#ledger tbody button', { hasNotText: 'P-130' }).first().click();
      expect(await page.inputValue('#work-comment')).toBe('');
      expect(await page.inputValue('#work-key')).toMatch(/nora\.pem$/);
      await page.click('#done');
      await page.click('#ledger button:text("P-130")');
      expect(await page.inputValue('#work-comment')).toBe('Third');
      await page.click('#working [value=comment]');
      await says('Signed by nora');
      expect(signed()).toHaveLength(3);

      // The search finds every comment, and not only the last.
      await page.click('#done');
      for (const words of ['first', 'second', 'third']) {
        await page.getByLabel('Search the ledger').fill(words);
        await page.locator(`#ledger-words[value="${words}"]`).waitFor();
        expect(await page.locator('#ledger tbody button').allInnerTexts(), words).toEqual(['P-130']);
      }
    });

    it('keeps the comment and the choice when a colleague was faster, and shows what that one did', async () => {
      const { page, sign, signed, commentElsewhere, look } = await openPage(browser);
      await page.click('#ledger button:text("P-130")');
      await page.fill('#work-comment', 'Mine');
      await page.selectOption('#work-owner', 'nora');
      await commentElsewhere('nils', 'P-130', 'Theirs');
      await sign('nora', 'assign', 'nils has worked on this break');
      expect(await page.innerText('#work-body')).toContain('Theirs');
      await look('#working', 'conflict');

      await sign('nora', 'assign', 'Signed by nora');
      expect(await page.innerText('#work-body')).toContain('Mine');
      expect(signed()).toEqual(['nils comment', 'nora assign']);
    });
  }

  it('signs once on a double click, whichever form the second click meets', async () => {
    const { page, sign, signed, chooseKey, says } = await openPage(browser);
    await page.click('#ledger button:text("P-130")');
    await page.selectOption('#work-reason', { index: 1 });

    // Clicks from a script count as single ones.
    const statuses: number[] = [];
    page.on('response', (each) => each.request().method() === 'POST' && statuses.push(each.status()));
    await chooseKey('nora');
    await page.evaluate(`for (const _ of [1, 2]) document.querySelector('#working [value=propose]').click()`);
    await says('Signed by nora');
    expect(statuses).toEqual([201]);

    await chooseKey('nils');
    await page.dblclick('#working [value=approve]', { delay: 150 });
    await says('Signed by nils');
    expect(await page.textContent('#work-said')).toBe('');

    // A second click that comes later still meets "Reopen".
    await sign('nils', 'reopen', 'give the reason');
    await page.locator('#working li', { hasText: 'nils: approve' }).waitFor();
    expect(await page.textContent('#work-signed')).toBe('');
    expect(signed()).toEqual(['nora propose', 'nils approve']);

    await page.fill('#work-comment', 'Wrong day');
    await sign('nils', 'reopen', 'Signed by nils: Reopen');
    await sign('nora', 'propose', 'choose the reason');
    expect(signed()).toEqual(['nora propose', 'nils approve', 'nils reopen']);
  });

  it('signs each comment that ends with Enter, however fast it follows, and loses none to a stopped node', async () => {
    const { page, chooseKey, says, comments, stop } = await openPage(browser);
    const listed = (hasText: string) => page.locator('#working li', { hasText }).waitFor();
    const type = async (...comments: string[]) => {
      for (const [i, comment] of comments.entries()) {
        if (i > 0) await page.keyboard.press('Enter');
        await page.keyboard.type(comment);
      }
    };
    await page.click('#ledger button:text("P-130")');
    await chooseKey('nora');
    await page.focus('#work-comment');
    await type('One', '');
    await says('Signed by nora');
    await type('Two', '');
    await listed('Two');

    // The node's answers wait until the person has typed on, pressed Enter twice, and moved the caret.
    await page.evaluate(`{
      const send = fetch;
      const released = new Promise((resolve) => { window.release = resolve; });
      window.fetch = (...request) => released.then(() => send(...request));
    }`);
    await type('Three', 'Four', '', 'Fve');
    for (const _ of 've') await page.keyboard.press('ArrowLeft');
    expect(await page.textContent('#work-signed')).toBe('');
    await page.evaluate('release()');
    await listed('Four');
    await page.keyboard.type('i');
    expect(await page.inputValue('#work-comment')).toBe('Five');
    expect(await page.textContent('#work-signed')).toBe('');
    await type('', '');
    await says('Signed by nora');
    expect(comments()).toEqual(['One', 'Two', 'Three', 'Four', 'Five']);
    await screenshots(page, `comments-${name}`, '#working');

    await stop();
    await type('Six', 'Seven', '');
    await says('was not signed: the node does not answer');
    await expect.poll(() => page.inputValue('#work-comment')).toMatch(/^Six ?Seven$/);
    expect(await page.textContent('#work-signed')).toBe('');
    await screenshots(page, `stopped-${name}`, '#working');
  });

  it('shows the true owner, and signs no empty comment', async () => {
    const { page, sign, signed } = await openPage(browser);
    await page.click('#ledger button:text("P-130")');
    expect(await page.inputValue('#work-owner')).toBe('');
    await sign('nora', 'assign', 'choose the owner');
    await page.fill('#work-comment', '  ');
    await sign('nora', 'comment', 'the comment is empty');

    await page.selectOption('#work-owner', 'nils');
    await sign('nora', 'assign', 'Signed by nora');
    expect(await page.inputValue('#work-owner')).toBe('nils');
    await sign('nora', 'assign', 'already the owner');
    expect(signed()).toEqual(['nora assign']);
  });
});
