import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { defineSchema } from '../../src/data/definition/schema-json.js';
import { launchChromium } from '../../tools/chromium.mjs';
import { ServedCluster } from '../node/bank/served-cluster.js';
import { BANKS, type Rows, reconcileRows } from '../report/html/break-files.js';
import { brokenWords, screenshots, visit } from './node-page.js';

const IBAN = 'DE89 3704 0044';

const ROWS: Rows = {
  ...Object.fromEntries(
    Array.from({ length: 200 }, (_, i) => [`z${i}`, { all: ['1.00', 'paid'], north: ['2.00', 'paid'] }]),
  ),
  [IBAN]: { all: ['7.00', 'paid'], north: ['9000.00', 'paid'] },
  hidden: { all: ['1.00', 'paid'], west: ['3.00', 'paid'] },
  extra: { all: null, north: ['1.00', 'paid'] },
  lost: { all: ['1.00', 'paid'], south: null },
  surplus: { all: null, south: ['1.00', 'paid'] },
  undecided: { all: ['1.00', 'a'], south: ['2.00', 'b'], east: ['9.00', 'c'], west: null },
  tie: { all: ['6.00', 'paid'], east: ['6.00', 'due'], west: ['6.00', 'due'] },
};

/** The keys that a person expects for each text, on the report and in the ledger alike. */
const SEARCHES = {
  '8,993.00': [IBAN],
  '8993.00': [IBAN],
  '9,000.00': [IBAN],
  de8937040044: [IBAN],
  '3704 0044': [IBAN],
  'missing row south': ['lost'],
  'missing row: south': ['lost'],
  'no record: south,': ['lost'],
  'North missing row': [],
  'no record south': ['lost'],
  'records it lacks': ['lost', 'undecided'],
  'agreed not to exist extra': ['extra'],
  'unresolved due': ['tie'],
  'outvoted Z199': ['z199'],
  '8,993.01': [],
};

let browser: Browser;
beforeAll(async () => {
  browser = await launchChromium();
});
afterAll(() => browser?.close());

describe('the search of a report', () => {
  const folder = mkdtempSync(join(tmpdir(), 'concordat-search-'));
  let page: Page;
  beforeAll(async () => {
    const { report } = await reconcileRows(folder, ROWS, 'vote');
    page = await browser.newPage();
    await page.goto(pathToFileURL(report).href);
  });
  afterAll(() => rmSync(folder, { recursive: true }));
  const keys = () => page.locator('#breaks td.key > div > code').allTextContents();

  it('finds the words and numbers that Concordat shows', async () => {
    for (const [words, expected] of Object.entries(SEARCHES)) {
      await page.getByLabel('Search the breaks').fill(words);
      expect.soft((await keys()).sort(), words).toEqual(expected);
    }
  });

  it('finds only the rows that a chosen bank lacks by "missing row"', async () => {
    await page.getByLabel('Search the breaks').fill('missing row');
    expect((await keys()).sort()).toEqual(['extra', 'lost', 'surplus', 'undecided']);
    await page.selectOption('[name=bank]', { label: 'south' });
    expect(await keys()).toEqual(['lost']);
    await page.selectOption('[name=bank]', '');
  });

  it('marks only the bank that lacks a row whose fields are unresolved, and says what was agreed', async () => {
    await page.getByLabel('Search the breaks').fill('undecided missing row');
    const row = page.locator('#breaks tbody tr');
    expect(await row.locator('mark').allInnerTexts()).toEqual(['no record']);
    expect(await row.innerText()).toContain('agreed: the row exists, with amount and note unresolved');
    expect(await row.innerText()).not.toContain('another record');
    await screenshots(page, 'report-undecided', '#breaks-form');
  });

  it('finds an exact key that is typed without its spaces', async () => {
    await page.getByLabel('Search the breaks').fill('');
    await page.getByLabel('Exact key').fill('DE8937040044');
    expect(await keys()).toEqual([IBAN]);
    await page.getByLabel('Exact key').fill('');
  });

  it('keeps its filter through a jump to a section and a reload, until it is cleared', async () => {
    await page.getByLabel('Search the breaks').fill('records it lacks');
    await page.selectOption('[name=bank]', { label: 'south' });
    await page.locator('nav a').last().click();
    await page.waitForURL(/#words=/);
    await page.reload();
    expect(await keys()).toEqual(['lost']);
    expect(await page.locator('[name=bank] :checked').textContent()).toBe('south');

    await page.getByLabel('Search the breaks').fill('');
    await page.selectOption('[name=bank]', '');
    await page.reload();
    expect(await keys()).toHaveLength(100);
  });
});

it('the ledger has the same search and words, and each break of the node’s page leads to its entry', async () => {
  const fields = {
    id: { type: 'string' },
    amount: { type: 'decimal', scale: 2, resolve: 'trimmed-mean' },
    note: { type: 'string' },
  } as const;
  const schema = defineSchema({ name: 'payments', version: 1, absence: 'vote', key: ['id'], fields });
  const rows: Rows = {
    ...ROWS,
    zz: { all: ['1.00', 'Paid in full by the customer. '.repeat(4)], north: ['1.00', 'due?'] },
    spread: { all: ['10.00', 'x'], south: ['20.00', 'x'], east: ['30.00', 'x'], west: ['40.00', 'x'] },
  };
  const cluster = new ServedCluster({ schema });
  await cluster.start();
  for (const [i, bank] of BANKS.entries()) {
    const lines = Object.entries(rows).flatMap(([key, versions]) => {
      const cells = bank in versions ? versions[bank] : versions.all;
      return cells ? `${key},${cells}\n` : [];
    });
    cluster.node('abcd'[i]!).write('data.csv', `id,amount,note\n${lines.join('')}`);
  }
  for (const node of cluster.nodes.values()) await node.handle!.requestEpoch();
  await cluster.until('a', (bank) => cluster.about(bank, 0));

  const page = await visit(browser, cluster, 'a');
  const shows = (selector: string, hasText: string | RegExp) =>
    cluster.during(page.locator(selector, { hasText }).first().waitFor());
  const cells = (title: string) => page.locator(`#ledger td[data-title="${title}"]`).allInnerTexts();
  const search = async (words: string) => {
    await page.getByLabel('Search the ledger').fill(words);
    // The attribute has the words for which the node has answered.
    await cluster.during(page.locator(`#ledger-words[value="${words}"]`).waitFor());
  };
  await shows('#ledger', 'of 210');

  await search('customer');
  await page.setViewportSize({ width: 1280, height: 1100 });
  expect.soft(await brokenWords(page, '#ledger :is(th, td)')).toEqual([]);
  await screenshots(page, 'ledger-list', '#ledger');

  for (const [words, expected] of Object.entries(SEARCHES)) {
    await search(words.replace(/north/i, 'a').replace('south', 'b'));
    expect.soft((await cells('Key')).sort(), words).toEqual(expected);
  }
  await shows('#ledger', 'No entry has these words');

  await search('missing row');
  await page.reload();
  await shows('#ledger', 'Showing 1 to 3 of 3');
  expect(await page.inputValue('#ledger-words')).toBe('missing row');
  expect(await cells('Field')).toEqual(Array(3).fill('whole record'));
  expect(await cells('State')).toEqual(Array(3).fill('outvoted'));
  expect(await cells('Agreed')).toEqual(['no record', 'a record', 'a record']);
  await screenshots(page, 'ledger-search', '#ledger');

  await page.click('#ledger button:text-is("lost")');
  await shows('#work-title', 'lost');
  expect.soft(await page.textContent('#work-agreed')).toBe('amount “1.00”, note “paid”');
  await screenshots(page, 'ledger-record', '#working');
  await page.click('#done');

  // This bank has an extra row, and lacks none.
  await page.click('#ledger [name=own]');
  await shows('#ledger', 'No entry of ours has these words');
  await page.click('#ledger [name=own]');

  await search('z1');
  await shows('#ledger', 'of 111');
  await page.getByLabel('Exact key').fill('z1');
  await shows('#ledger', 'Showing 1 to 1 of 1');
  expect(await cells('Key')).toEqual(['z1']);

  for (const key of [IBAN, 'lost', 'tie', 'spread']) {
    const row = page.locator('#breaks tbody tr', { has: page.locator(`code:text-is("${key}")`) });
    await row.getByRole('button', { name: /^Ledger: open/ }).click();
    await shows('#work-title', key);
    const agreed = await row.locator('[data-title=Agreed]').textContent();
    if (key !== 'lost') expect(await page.textContent('#work-agreed'), key).toBe(agreed);
    else expect(await page.innerText('#working .sides')).toMatch(/the agreed record.*no record: b/s);
    await page.click('#done');
  }
  await screenshots(page, 'ledger-links', '#own-breaks');

  // The report that the node serves has no storage, and keeps its filter all the same.
  const [report] = await cluster.during(
    Promise.all([page.waitForEvent('popup'), page.getByRole('button', { name: /^Report of/ }).click()]),
  );
  onTestFinished(() => report.close());
  await cluster.during(report.getByLabel('Search the breaks').fill('8,993.00'));
  await cluster.during(report.reload());
  await cluster.during(report.locator('#breaks-found', { hasText: /^1 of/ }).waitFor());
});

it('the ledger clears a correction beside a missing row, and lists no break twice after an outage', async () => {
  const cluster = new ServedCluster();
  await cluster.sealRows(['1,wrong\n2,x', '2,x', '1,x\n2,x', '1,x\n2,y']);
  const page = await visit(browser, cluster, 'a');
  const entriesAfter = async (rows: (string | null)[]) => {
    const epoch = await cluster.sealRows(rows);
    await cluster.during(
      page
        .locator('#ledger td', { hasText: `(0–${epoch})` })
        .first()
        .waitFor(),
    );
    const [keys, fields] = await Promise.all(
      ['Key', 'Field'].map((title) => page.locator(`#ledger td[data-title=${title}]`).allInnerTexts()),
    );
    return keys!.map((key, i) => `${key} ${fields![i]}`);
  };
  const corrected = ['1,x\n2,x', '2,x', '1,x\n2,x', '1,x\n2,y'];

  expect(await entriesAfter(corrected)).toEqual(['1 whole record', '2 whole record']);
  expect(await page.innerText('#ledger [value=cleared]')).toBe('cleared 1');
  expect(await entriesAfter(corrected.with(2, null as never))).toEqual(['1 whole record', '2 v']);
  await screenshots(page, 'ledger-outage', '#ledger');
  expect(await entriesAfter(corrected)).toEqual(['1 whole record', '2 whole record']);
  expect(await page.innerText('#ledger [value=open]')).toBe('open 2');
});

it.each([
  ['vote', 'outvoted', 0],
  ['abstain', 'too few holders', 2],
] as const)(
  'with a bank away, the page and the report count as open only the keys that they list so, under %s',
  async (absence, state, open) => {
    const fields = { k: { type: 'integer' }, v: { type: 'string' } } as const;
    const schema = defineSchema({ name: 'x', version: 1, absence, key: ['k'], fields });
    const cluster = new ServedCluster({ schema });
    await cluster.sealRows(['0,x\n1,x\n2,x', '0,x', null, '0,x']);
    const page = await visit(browser, cluster, 'a');
    await cluster.during(page.locator('#own-breaks').waitFor());
    expect(await page.locator('#breaks td[data-title=State]').allInnerTexts()).toEqual([state, state]);
    expect(await page.innerText('.tile:has-text("left open") dd')).toBe(`${open}`);
    expect(await page.innerText('#epochs td[data-title=Open]')).toBe(`${open}`);
    await screenshots(page, `open-keys-${absence}`);

    const [report] = await cluster.during(
      Promise.all([page.waitForEvent('popup'), page.getByRole('button', { name: /^Report of/ }).click()]),
    );
    onTestFinished(() => report.close());
    await cluster.during(report.locator('.tiles').first().waitFor());
    expect(await report.innerText('.verdict')).toMatch(open ? /2 rows with too few holders/ : /without c;/);
    expect(await report.innerText('.tile:has-text("agreed") dt')).toContain(
      open ? '2 not agreed' : '2 more were voted out',
    );
    await screenshots(report, `open-keys-report-${absence}`);
  },
);

it('the ledger calls an unreadable side so, and a record that decided is not called another one', async () => {
  const fields = { k: { type: 'integer' }, v: { type: 'integer' } } as const;
  const schema = defineSchema({ name: 'amounts', version: 1, absence: 'vote', key: ['k'], fields });
  const cluster = new ServedCluster({ schema, parameters: { maxUnreadableRows: 3 } });
  const exports = {
    a: '1,5\n2,5\n3,5\n4,5',
    b: '1,5\n2,5\n3,6\n4,5',
    c: '1,5\n3,5\n4,5',
    d: '1,x\n2,x\n3,x\n4,6',
  };
  await cluster.start();
  for (const [bank, rows] of Object.entries(exports)) cluster.node(bank).write('data.csv', `k,v\n${rows}\n`);
  for (const node of cluster.nodes.values()) await node.handle!.requestEpoch();
  await cluster.until('d', (bank) => cluster.about(bank, 0));

  const page = await visit(browser, cluster, 'd');
  await page.getByLabel('Search the ledger').fill('unreadable rows');
  await cluster.during(page.locator('#ledger-words[value="unreadable rows"]').waitFor());
  const entries = page.locator('#ledger td[data-title=Key] button');
  expect((await entries.allInnerTexts()).sort()).toEqual(['1', '2', '2', '3']);
  expect(await page.innerText('#breaks')).not.toContain('another record');

  for (const entry of await entries.all()) {
    await entry.click();
    await cluster.during(page.locator('#working[open]').waitFor());
    const sides = await page.innerText('#working .sides');
    expect(sides).toContain('unreadable (mine): d');
    expect(sides).not.toContain('another record');
    await page.click('#done');
  }
  const exported = await cluster.during(cluster.get('d', '/ledger.csv'));
  expect(exported.body.match(/unreadable: d/g)).toHaveLength(4);
});
