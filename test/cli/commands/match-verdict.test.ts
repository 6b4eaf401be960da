import { afterEach, beforeEach, expect, it } from 'vitest';
import { readyRules } from '../../../src/data/matching-rules/ready-rules.js';
import { concordat } from '../built.js';
import { Folder } from '../folder.js';

let folder: Folder;
beforeEach(() => {
  folder = new Folder();
  folder.write('schema.json', readyRules('nostro'));
  folder.write(
    'bank.sta',
    ':20:S\n:25:X\n:28C:2/1\n:60F:C260302EUR2000,00\n:61:2603020302C250,00NTRFPAY-250\n:62F:C260302EUR2250,00\n-\n',
  );
});
afterEach(() => folder.remove());

const PAID = 'n1,X,EUR,2026-03-02,-250.00,PAY-250';
const OPENING = 'n0,X,EUR,2026-03-01,-2000.00,OPENING';

function match(rows: readonly string[], ...flags: string[]) {
  folder.write(
    'ledger.csv',
    ['id,account,currency,value_date,amount,owner_reference', ...rows, ''].join('\n'),
  );
  return concordat(folder.path, 'match', '--schema', 'schema.json', ...flags, 'ledger.csv', 'bank.sta');
}

it.each([
  ['reconciled', '✔ Reconciled', [PAID], ['--closing-balance', 'ledger=-2250'], 0],
  ['has-breaks', '! Has breaks', [PAID, 'n2,X,EUR,2026-03-02,-5,'], [], 0],
  ['not-checked', '! Not checked', [PAID], ['--state', 'state', '--export', 'additions'], 0],
  ['does-not-balance', '✘ Does not balance', [PAID], ['--closing-balance', 'ledger=-72250'], 1],
])(
  'shows the verdict %s in the terminal, the JSON and each party’s files',
  async (verdict, title, rows, flags, code) => {
    const printed = await match(rows, ...flags);
    expect([printed.code, printed.stdout]).toEqual([code, expect.stringContaining(title)]);
    expect(JSON.parse((await match(rows, '--json', ...flags)).stdout).verdict).toBe(verdict);
    for (const party of ['ledger', 'bank']) {
      expect(JSON.parse(folder.text(`out/${party}/balances.json`)).verdict).toBe(verdict);
      expect(folder.text(`out/${party}/report.html`)).toContain(`>${title}</p>`);
      expect(folder.text(`out/${party}/report.html`).includes('No breaks')).toBe(verdict === 'reconciled');
    }
  },
);

it('names the difference of the closing balances once, although all rows match', async () => {
  const { stdout, stderr } = await match([PAID], '--closing-balance', 'ledger=-72250');
  expect(stderr).toContain('the closing balances of bank X and ledger differ by 70,000.00');
  expect(stdout.match(/70,000\.00/g)).toHaveLength(1);
});

it('fails on unchecked rows only if asked, also when a break decides the verdict', async () => {
  const rows = [PAID, 'n2,X,EUR,2026-03-02,-5,'];
  const flags = ['--state', 'state', '--export', 'additions', '--max-breaks', '1'];
  expect((await match(rows, ...flags)).code).toBe(0);
  const { code, stderr } = await match(rows, ...flags, '--fail-on', 'not-checked');
  expect([code, stderr]).toEqual([
    1,
    expect.stringContaining('nothing shows that ledger X has all its rows'),
  ]);
});

it('counts a withdrawal that waits against --max-breaks', async () => {
  const flags = ['--state', 'state', '--export', 'full', '--max-breaks', '0'];
  // A booking and its reversal leave no row open when the payment is gone.
  const rows = ['n2,X,EUR,2026-03-02,-5,R-1', 'n3,X,EUR,2026-03-02,5,R-1'];
  expect((await match([PAID, ...rows], ...flags, '--as-of', '2026-03-02')).code).toBe(0);
  const { code, stderr } = await match(rows, ...flags, '--as-of', '2026-12-01');
  expect([code, stderr]).toEqual([1, expect.stringContaining('1 match whose withdrawal waits')]);
});

it('explains an opening row, and says how to be rid of it', async () => {
  const flags = ['--closing-balance', 'ledger=-2250'];
  const { code, stdout } = await match([OPENING, PAID], ...flags);
  expect([code, stdout.replace(/\s+/g, ' ')]).toEqual([
    0,
    expect.stringContaining('looks like an opening balance'),
  ]);
  expect(JSON.parse(folder.text('out/ledger/balances.json')).closings).toMatchObject([
    { unexplained: '0.00' },
  ]);
  folder.write('ledger.dialect.json', { where: ['owner_reference != OPENING'] });
  expect((await match([OPENING, PAID], ...flags)).stdout).toContain('✔ Reconciled');
});

it('prints at most 40 lines, and the rest with --verbose', async () => {
  const rows = Array.from({ length: 30 }, (_, i) => `n${i},ACC-${i},EUR,2026-03-02,-${i + 1},`);
  const flags = ['--state', 'state', '--export', 'additions'];
  const { stdout } = await match(rows, ...flags);
  expect(stdout.split('\n').length).toBeLessThanOrEqual(40);
  expect(stdout).toMatch(/more: see --verbose.*\n {2}Notices .*\n {2}Written /s);
  expect(stdout).not.toContain('match rate');
  const verbose = (await match(rows, ...flags, '--verbose')).stdout;
  expect([verbose.match(/nothing shows/g)!.length, verbose.includes('match rate')]).toEqual([30, true]);
});
