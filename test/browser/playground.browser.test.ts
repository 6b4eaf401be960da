import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { launchChromium } from '../../tools/chromium.mjs';
import { BROWSERS } from './browsers.js';

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
let command: ChildProcess;
let browser: Browser;
let page: Page;
const troubles: string[] = [];

const shows = (selector: string, hasText: string | RegExp) => page.locator(selector, { hasText }).waitFor();
const picture = () => page.evaluate(`document.querySelector('canvas + canvas').toDataURL()`);

beforeAll(async () => {
  command = spawn(process.execPath, ['dist/cli/main.js', 'playground', '--json'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const { url } = JSON.parse(String(await once(command.stdout!, 'data'))) as { url: string };
  browser = await launchChromium();
  page = await browser.newPage({ reducedMotion: 'reduce' });
  page.setDefaultTimeout(100_000);
  page.on(
    'request',
    (request) => request.url() === url || request.url().startsWith('blob:') || troubles.push(request.url()),
  );
  page.on('pageerror', (error) => troubles.push(String(error)));
  page.on('console', (message) => message.type() === 'error' && troubles.push(message.text()));
  await page.goto(`${url}#banks=1000`);
  await page.evaluate(AXE);
});
afterAll(async () => {
  command?.kill();
  await browser?.close();
});

describe('the playground, in one visit by keyboard', () => {
  it('runs nothing for a link beyond its bounds', async () => {
    await shows('#problem', 'from 4 to 31');
    expect(page.workers()).toEqual([]);
  });

  it('puts the form into the link as plain digits, and can be stopped in a large run', async () => {
    await page.fill('[name=banks]', '3.1e1');
    await page.keyboard.press('Enter');
    await shows('#status', 'Computing');
    // The first stop is "Copy link".
    for (const key of ['Tab', 'Tab', 'Enter']) await page.keyboard.press(key);
    await shows('#status', 'Stopped');
    expect(page.url()).toMatch(/#banks=31$/);
  });

  it('copies the link of the run on the screen, and not the unsent form', async () => {
    await page.fill('[name=banks]', '5');
    await page.press('#share', 'Enter');
    await shows('#shared', /#banks=31$/);
  });

  it('runs an attack in a worker, and does not autoplay if the user prefers reduced motion', async () => {
    await page.getByRole('link', { name: 'Equivocation' }).press('Enter');
    await shows('#status', 'All four');
    // The one that was stopped is given time to end.
    await expect.poll(() => page.workers().length).toBe(1);
    await shows('#row-concordat', '✔');
    await shows('#row-raft', 'Honest banks disagree');
    await shows('#later-day', /2 changed payments.*× more than a broadcast of compressed changes/);
    expect(await page.inputValue('#position')).toBe('0');
    expect(await page.locator('.caught, .done').count()).toBe(0);
  });

  it('steps forth and back, plays and pauses', async () => {
    const first = await picture();
    // The first step leads to the sending of the first message, and the second to its delivery.
    await page.press('#step', 'Enter');
    await page.press('#step', 'Enter');
    await shows('#moment', '“start-barrier”');
    expect(await picture()).not.toBe(first);
    await page.press('#back', 'Enter');
    await page.press('#back', 'Enter');
    await shows('#moment', /^0 ms/);
    await page.press('#play', 'Space');
    await shows('#moment', 'Latest');
    await page.keyboard.press('Space');
    await shows('#play', 'Play');
    await page.press('#position', 'End');
    expect(await page.locator('.byzantine.caught, .done').count()).toBe(4);
  });

  it.each([
    [1280, 'light'],
    [320, 'dark'],
  ] as const)('passes axe and does not scroll sideways at %i pixels, %s', async (width, colorScheme) => {
    await page.setViewportSize({ width, height: 800 });
    await page.emulateMedia({ colorScheme });
    const violations = `axe.run({ rules: { 'target-size': { enabled: true } } }).then(({ violations }) => violations.map(({ id, nodes }) => id + ' ' + nodes[0].html))`;
    expect(await page.evaluate(violations)).toEqual([]);
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width);
  });

  it('shows every cell of its tables on a phone', async () => {
    const hidden = `[...document.querySelectorAll('.scroll')].map((box) => box.scrollWidth - box.clientWidth)`;
    expect(await page.evaluate(hidden)).toEqual([0, 0]);
  });

  it('shows two first batches among the honest banks of Raft', async () => {
    await page.press('[value=concordat]', 'ArrowLeft');
    await page.press('#end', 'Enter');
    await shows('#about', 'trusts its leader');
    expect(
      new Set(await page.locator('#holdings td:nth-child(3)', { hasText: /\w/ }).allTextContents()).size,
    ).toBe(2);
  });

  it('opens with an attack, and has its summary and Play on the first screen of a laptop and of a phone', async () => {
    await page.goto(page.url().split('#')[0]!);
    await shows('#title', 'Equivocation: 4 banks, 1 Byzantine bank');
    await shows('#play', 'Play');
    await shows('#who', /(Bank \d).*proof against \1/);
    await shows('#bytes', /Honest banks sent .*× less than in naive broadcast .*Bank \d sent/);
    for (const width of [1280, 360]) {
      await page.setViewportSize({ width, height: 660 });
      const bottom = `document.querySelector('#play').getBoundingClientRect().bottom + scrollY`;
      expect(await page.evaluate(bottom)).toBeLessThan(660);
    }
  });

  it('makes a strategy attack that is chosen while all banks are honest', async () => {
    await page.fill('[name=byzantine]', '0');
    await page.selectOption('[name=strategy]', 'corrupt-slices');
    await page.press('form button', 'Enter');
    await shows('#what', /corrupt-slices.*altered “slices”/);
    await shows('#summary .sound', '✔');
  });

  it('takes back what a strategy needed when another is chosen, also after a run', async () => {
    await page.selectOption('[name=strategy]', 'equivocate');
    expect(await page.inputValue('[name=disputes]')).toBe('0');
  });

  it('leaves no settings behind on the way through all strategies, and keeps the reader’s own', async () => {
    const settings = () => page.evaluate(`Object.fromEntries(new FormData(document.querySelector('form')))`);
    const names = await page.locator('[name=strategy] optgroup option').count();
    await page.fill('[name=records]', '30');
    await page.press('[name=strategy]', 'Home');
    const before = await settings();
    const notes = new Set<string | null>();
    for (let i = 1; i < names; i++) {
      await page.keyboard.press('ArrowDown');
      notes.add(await page.textContent('#adjusted'));
    }
    await page.keyboard.press('Home');
    expect([...notes].join()).toContain('Banks: 7');
    expect(await settings()).toEqual(before);
    expect(before).toMatchObject({ banks: '4', records: '30' });

    await page.selectOption('[name=strategy]', 'grind-schedule');
    await page.fill('[name=banks]', '10');
    await page.selectOption('[name=strategy]', 'silent');
    expect(await settings()).toMatchObject({ banks: '10', byzantine: '1' });
  });

  it('lists the strategies by their target, and sorted', async () => {
    const group = page.locator('[name=strategy] optgroup[label="Against availability"] option');
    const names = await group.allTextContents();
    expect(names).toContain('silent');
    expect(names).toEqual(names.toSorted());
    expect(await page.locator('[name=strategy] > option').count()).toBe(0);
  });

  it('names as a liar only the one of two Byzantine banks that attacked', async () => {
    await page.evaluate(`location.hash = 'banks=7&byzantine=2&strategy=wrong-rank'`);
    await shows('#who', 'wrong-rank');
    const [leader] = /Bank \d(?= is drawn to lead)/.exec((await page.textContent('#story'))!)!;
    expect(await page.textContent('#who')).toMatch(new RegExp(`^${leader}, with`));
    await shows('#what', new RegExp(`(?!${leader})Bank \\d sent exactly what an honest bank would have`));
  });

  it('says that nobody lied if a slow leader never leads', async () => {
    await page.evaluate(`location.hash = 'banks=4&byzantine=1&strategy=slow-leader&lead=last&records=10'`);
    await shows('#summary', 'never happened');
    expect(await page.textContent('#who')).toBe('Nobody.');
  });

  it('names only the silent bank if its accomplice finds nothing to attack', async () => {
    await page.evaluate(`location.hash = 'banks=7&byzantine=2&strategy=dead-row&second=silent'`);
    await shows('#summary-verdict', 'one attack never happened');
    const [leader] = /Bank \d(?= is drawn to lead)/.exec((await page.textContent('#story'))!)!;
    expect(await page.textContent('#who')).toMatch(
      new RegExp(`^(?!${leader})Bank \\d, with “silent”\\. The others hold no proof\\.$`),
    );
    expect(await page.textContent('#what')).toContain(`“dead-row” did nothing: ${leader} sent exactly`);
    expect(await page.textContent('#story')).not.toContain('delays');
    expect(await page.locator('#summary .sound').count()).toBe(0);
  });

  it('says that a straggler that leads did nothing, and links to the run in which it attacks', async () => {
    const honestKilobytes = async () =>
      Number(/sent ([\d.]+) kB/.exec((await page.textContent('#bytes'))!)![1]);
    await page.evaluate(`location.hash = 'banks=4&byzantine=1&strategy=straggler'`);
    await shows('#what', '“straggler” did nothing');
    await shows('#summary-verdict', 'the attack never happened');
    const idle = await honestKilobytes();

    await page.click('#what a');
    await shows('#what', 'stays out of every draft');
    await shows('#story', 'without the dataset of');
    await shows('#summary .sound', '✔');
    expect(await honestKilobytes()).toBeGreaterThan(10 * idle);
  });

  it('has a partition that is chosen in the form in its summary', async () => {
    await page.fill('[name=byzantine]', '0');
    await page.fill('[name=records]', '10');
    await page.selectOption('[name=network]', 'partition');
    await page.press('form button', 'Enter');
    await shows('#what', /^All banks are honest\. From .* torn into 2 parts: Banks 1 and 2; Banks 3 and 4/);
  });

  it('has fetched nothing, and nothing has failed', () => expect(troubles).toEqual([]));
});

describe.each(BROWSERS)('an attack that needs other settings, in $name', ({ launch }) => {
  it('is not shown as defeated, and gets its settings when it is chosen', async () => {
    const own = await launch();
    onTestFinished(() => own.close());
    const visit = await own.newPage({ viewport: { width: 360, height: 660 } });
    const url = pathToFileURL('dist/playground/index.html').href;
    await visit.goto(`${url}#byzantine=1&strategy=false-sum&records=10`);
    await visit.locator('#summary', { hasText: 'never happened' }).waitFor();
    expect(await visit.locator('#summary .sound, #verdict .sound, #row-concordat .sound').count()).toBe(0);
    expect(await visit.getAttribute('#what a', 'href')).toContain('profile=shared&statistics=on');

    await visit.selectOption('[name=strategy]', 'garbage-sketch');
    expect(await visit.textContent('#adjusted')).toContain('Byzantine banks lead: last');
    expect(await visit.inputValue('[name=lead]')).toBe('last');
    expect(await visit.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(360);
  });
});
