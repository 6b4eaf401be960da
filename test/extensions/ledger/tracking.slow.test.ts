import { createHmac, hash } from 'node:crypto';
import { expect, it } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { identity } from '../../../src/crypto/keys/identity.js';
import { writeAuditFolder } from '../../../src/extensions/ledger/audit-folder.js';
import { Ledger } from '../../../src/extensions/ledger/ledger.js';
import { signStatement } from '../../../src/extensions/ledger/statements.js';
import { defineSchema } from '../../../src/index.js';
import {
  type BreakLedger,
  type LedgerAction,
  type LedgerOptions,
  openLedger,
} from '../../../src/node/index.js';
import { loadSuite } from '../../../src/protocol/index.js';
import { renameSync, rmSync } from '../../../src/system/files.js';
import { makeDirectory } from '../../../src/system/output.js';
import { TableCluster } from '../../node/bank/table-cluster.js';

const suite = await loadSuite();
const k = { type: 'integer', sensitive: true };
const schemaWith = (members: object) =>
  defineSchema({
    name: 'x',
    version: 1,
    absence: 'vote',
    key: ['k'],
    fields: { k, v: { type: 'string' } },
    ...members,
  } as never);
const KEYS = { nora: new Uint8Array(32).fill(7), nils: new Uint8Array(32).fill(8) };

/** Returns a function that seals an epoch in which each bank has the given rows, or is down for null, and opens bank a's ledger. */
function consortium(banks: string, schema = schemaWith({}), masterTable = false) {
  const cluster = new TableCluster({ banks, schema, suite, config: { minRows: 0 } });
  const node = cluster.node('a');
  async function seal(...rows: (string | null)[]): Promise<BreakLedger> {
    await cluster.sealRows(rows.map((own) => (own === null ? null : `0,0\n${own}`)));
    return open();
  }
  async function open(more: Partial<LedgerOptions> = {}): Promise<BreakLedger> {
    let ledger: BreakLedger | undefined;
    void node.computer.operate(async () => {
      ledger = await openLedger({
        bank: 'a',
        results: node.path('results'),
        ledger: node.path('ledger'),
        suite,
        masterTable,
        manifestAt: (epoch) =>
          cluster.generations[cluster.firstEpochs.findLastIndex((first) => first <= epoch)]!.manifest,
        ...more,
      });
    });
    await cluster.until('a', () => ledger);
    return ledger!;
  }
  /** Signs an action, by default on the first break. */
  function act(
    ledger: BreakLedger,
    by: keyof typeof KEYS,
    action: Omit<LedgerAction, 'by' | 'break'> & { break?: string },
  ): void {
    const people = Object.entries(KEYS).map(([name, key]) => ({
      name,
      key: toHex(identity.publicKey(key)),
      may: ['propose', 'approve'] as const,
    }));
    node.computer.operate(() => {
      ledger.setPolicy(people, (message) => cluster.generations[0]!.secrets[0]!.sign(message));
      ledger.act({ break: ledger.breaks()[0]!.id, ...action, by }, (message) =>
        identity.sign(KEYS[by], message),
      );
    });
  }
  return { seal, open, act, cluster };
}

const summaryOf = (ledger: BreakLedger): string[] =>
  ledger
    .breaks()
    .map(({ field, status, age, owner }) => `${field} ${status} ${age} ${owner}`)
    .sort();

it('a break that gets worse keeps its age and its owner, also under a sensitive key', async () => {
  const { seal, act } = consortium('abcd');
  const ledger = await seal('1,x', '1,x', '1,x', '1,y');
  act(ledger, 'nora', { type: 'assign', owner: 'nora' });
  expect(summaryOf(await seal('1,x', '1,x', '1,z', '1,y'))).toEqual([
    '(record) superseded 2 nora',
    'v open 2 nora',
  ]);
  expect(summaryOf(await seal('1,x', '1,x', '1,x', '1,x'))).toEqual([
    '(record) superseded 2 nora',
    'v cleared 2 nora',
  ]);
});

it('a correction clears its break while another bank lacks the row, and leaves it to an undisclosed one', async () => {
  const fields = { k, v: { type: 'string' }, w: { type: 'string' } };
  const { open, cluster } = consortium('abcd', schemaWith({ fields }));
  await cluster.start();
  const sealWith = async (epoch: number, ownValue: string) => {
    const exports = {
      a: `1,${ownValue},x\n2,${ownValue},x`,
      b: '2,x,y',
      c: '1,x,x\n2,x,x',
      d: '1,x,x\n2,x,x',
    };
    for (const [bank, rows] of Object.entries(exports))
      cluster.node(bank).write('data.csv', `k,v,w\n${rows}\n`);
    for (const node of cluster.nodes.values()) await node.handle!.requestEpoch();
    await cluster.until('abcd', (bank) => cluster.about(bank, epoch));
    return (await open()).breaks().map(({ field, status }) => `${field} ${status}`);
  };
  expect((await sealWith(0, 'y')).sort()).toEqual(['(existence) open', 'v open', 'v open', 'w open']);
  expect((await sealWith(1, 'x')).sort()).toEqual(['(existence) open', '(record) open', 'v cleared']);
});

it('a break is listed once whichever form it has, and what people signed on a form keeps its meaning', async () => {
  const { seal, act } = consortium('abcd');
  const withOutage = () => seal('1,x', '1,x', null, '1,y');
  const withAll = () => seal('1,x', '1,x', '1,x', '1,y');
  const formsOf = (ledger: BreakLedger) =>
    statusesOf(ledger).map((status, i) => `${ledger.breaks()[i]!.field} ${status}`);
  await withAll();
  expect(formsOf(await withOutage())).toEqual(['v open, listed']);
  let ledger = await withAll();
  expect(formsOf(ledger)).toEqual(['(record) open, listed']);

  const { id } = ledger.breaks()[0]!;
  act(ledger, 'nora', { type: 'propose', reason: 'own-error' });
  ledger = await withOutage();
  expect(formsOf(ledger)).toEqual(['(record) proposed, listed']);
  act(ledger, 'nils', { type: 'approve', break: id });
  expect(formsOf(ledger)).toEqual(['v open, listed', '(record) resolved']);
  expect(formsOf(await withAll())).toEqual(['(record) resolved, listed']);
  expect(formsOf(await seal('1,x', '1,x', '1,x', '1,x'))).toEqual(['(record) cleared']);
});

it('a proposal gives way to a later form in which another bank differs too', async () => {
  const { seal, act } = consortium('abcd');
  act(await seal('1,x', '1,x', '1,x', '1,y'), 'nora', { type: 'propose', reason: 'own-error' });
  expect(statusesOf(await seal('1,x', '1,x', '1,z', '1,y'))).toEqual(['open, listed', 'superseded']);
});

it('an earlier form stays listed while it alone stands for a bank that is away', async () => {
  const { seal } = consortium('abcde');
  await seal('1,x', '1,x', '1,x', '1,z', '1,y');
  expect(summaryOf(await seal('1,x', '1,x', '1,x', '1,x', '1,y'))).toEqual(['(record) open 2 null']);
  await seal('1,x', '1,x', '1,x', '1,z', '1,y');
  expect(summaryOf(await seal('1,x', '1,x', '1,x', null, '1,y'))).toEqual([
    '(record) open 4 null',
    'v open 4 null',
  ]);
});

it.each([
  ['keeps the row longer', ['1,y', '', '', '']],
  ['drops the row sooner', ['', '1,x', '1,x', '1,x']],
])('a wrong value that lapses stays listed, although its bank %s than the others', async (_, rows) => {
  const { seal } = consortium('abcd');
  await seal('1,y', '1,x', '1,x', '1,x');
  expect(summaryOf(await seal(...rows))).toEqual(['(existence) open 2 null']);
  const ledger = await seal('', '', '', '');
  expect(summaryOf(ledger)).toEqual(['(existence) lapsed 3 null', 'v lapsed 3 null']);
  expect(statusesOf(ledger)).toEqual(['lapsed, listed', 'lapsed, listed']);
});

it('a break stays while its own key is hidden, but not while another key is', async () => {
  const { seal } = consortium('abc');
  await seal('1,x', '1,x', '1,y');
  // The first of these epochs names the key by its row in the base, and the second by its digest.
  expect(summaryOf(await seal('', '', '1,y'))).toEqual(['(record) open 2 null']);
  expect(summaryOf(await seal('', '', '1,y'))).toEqual(['(record) open 3 null']);
  expect(summaryOf(await seal('', '', '2,y'))).toEqual(['(record) lapsed 4 null']);
});

it('a break waits for a dissenter that was already down when it was last observed', async () => {
  const { seal } = consortium('abc');
  await seal('1,x', '1,y', '1,z');
  await seal('1,x', '1,y', null);
  expect(summaryOf(await seal('1,x', '1,x', null))).toEqual(['v open 3 null']);
  expect(summaryOf(await seal('1,x', '1,x', '1,x'))).toEqual(['v cleared 3 null']);
});

const statusesOf = (ledger: BreakLedger): string[] =>
  ledger.breaks().map(({ status, isCurrent }) => (isCurrent ? `${status}, listed` : status));

it.each([
  ['xyx yyx x.x', 'vote', '(record) open'],
  ['xyx yyx x.x xxx', 'vote', '(record) cleared'],
  ['xyx yyx x.y x.x', 'vote', 'v open'],
  ['xyz xx- x.x ---', 'abstain', 'v cleared'],
])(
  'after the days %s under %s, where a point is an outage, the ledger has %s',
  async (days, absence, entry) => {
    const { seal } = consortium('abc', schemaWith({ absence }));
    const rows: Record<string, string | null> = { x: '1,x', y: '1,y', z: '1,z', '-': '', '.': null };
    let summary: string[] = [];
    for (const day of days.split(' '))
      summary = summaryOf(await seal(...[...day].map((cell) => rows[cell]!)));
    expect(summary).toEqual([expect.stringContaining(entry)]);
  },
);

it('a correction clears a lapsed break for five epochs, and after that only two people take it off the list', async () => {
  const { seal, act } = consortium('ab');
  await seal('1,x\n2,x', '1,y\n2,y');
  for (let epoch = 1; epoch <= 5; epoch++) await seal('', '');
  await seal('1,x', '1,x');
  const ledger = await seal('2,x', '2,x');
  expect(statusesOf(ledger)).toEqual(['lapsed, listed', 'cleared']);
  act(ledger, 'nora', { type: 'propose', reason: 'own-error' });
  expect(statusesOf(ledger)).toEqual(['proposed, listed', 'cleared']);
  act(ledger, 'nils', { type: 'approve' });
  expect(statusesOf(await seal('', ''))).toEqual(['resolved', 'cleared']);
});

it('a bank within tolerance lists a lapsed break only once it has given it an owner', async () => {
  const v = { type: 'integer', tolerance: '1', resolve: 'median' };
  const { seal, act } = consortium('abc', schemaWith({ fields: { k, v } }));
  await seal('1,6', '1,7', '1,900');
  const ledger = await seal('', '', '');
  expect(statusesOf(ledger)).toEqual(['lapsed']);
  act(ledger, 'nora', { type: 'assign', owner: 'nils' });
  expect(statusesOf(ledger)).toEqual(['lapsed, listed']);
});

it('emptying a field that may abstain corrects nothing', async () => {
  const v = { type: 'string', optional: true, empty: 'abstain' };
  const { seal } = consortium('ab', schemaWith({ fields: { k, v } }));
  await seal('1,x\n2,x', '1,y\n2,y');
  expect(statusesOf(await seal('1,\n2,', '1,y\n2,'))).toEqual(['lapsed, listed', 'lapsed, listed']);
});

it('one of two banks that delivers an old file again need sign nothing once it has replaced it', async () => {
  const { seal, cluster } = consortium('ab');
  await cluster.sealRows(['1,x', '1,x']);
  await cluster.sealRows(['1,x', '2,x']);
  expect(statusesOf(await seal('2,x', '2,x'))).toEqual(['cleared']);
});

it('a resolved break that has lapsed needs a new resolution when it comes back', async () => {
  const { seal, act } = consortium('ab');
  const ledger = await seal('1,x', '');
  act(ledger, 'nora', { type: 'propose', reason: 'own-error' });
  act(ledger, 'nils', { type: 'approve' });
  expect(statusesOf(await seal('', ''))).toEqual(['resolved']);
  expect(statusesOf(await seal('1,x', ''))).toEqual(['open, listed']);
  expect(statusesOf(await seal('', ''))).toEqual(['lapsed, listed']);
});

it('a correction clears its break although the rows of the previous result are lost', async () => {
  const { seal, cluster } = consortium('ab');
  await seal('1,x', '1,y');
  cluster.kill('a');
  cluster.node('a').write('results/000000/list.json', 'damaged');
  expect(statusesOf(await seal('1,x', '1,x'))).toEqual(['cleared']);
});

const optional = { type: 'string', optional: true };

it.each([
  ['the value is corrected', {}, '1,y', '1,x', 'cleared'],
  ['the value stays wrong', {}, '1,y', '1,y', 'open, listed'],
  ['the field is gone', { fields: { k } }, '1,y', '1,y', 'lapsed, listed'],
  ['the missing row is allowed', { absence: 'abstain' }, '', '', 'cleared'],
  [
    'the empty cell is allowed',
    { fields: { k, v: { ...optional, empty: 'abstain' } } },
    '1,',
    '1,',
    'cleared',
  ],
])('a break is followed into a new schema, under which %s', async (_, change, before, after, status) => {
  const fields = { k, v: optional };
  const { seal, cluster } = consortium('ab', schemaWith({ fields }));
  await seal('1,x', before);
  await cluster.change('ab', {}, { schema: schemaWith({ version: 2, fields, ...change }) });
  expect(statusesOf(await seal('1,x', after))).toEqual([status]);
});

it('a correction clears a lapsed break whose key had no row just after a change of schema', async () => {
  const { seal, cluster } = consortium('ab');
  await seal('1,x\n2,x', '1,y\n2,y');
  await cluster.change('ab', {}, { schema: schemaWith({ version: 2 }) });
  expect(statusesOf(await seal('', ''))).toEqual(['lapsed, listed', 'lapsed, listed']);
  expect(statusesOf(await seal('1,x', '1,x'))).toEqual(['lapsed, listed', 'cleared']);
  expect(statusesOf(await seal('2,x', '2,x'))).toEqual(['cleared', 'cleared']);
});

const entriesOf = (ledger: BreakLedger): string[] =>
  ledger.breaks().map(({ key, field, status }) => `${key} ${field} ${status}`);

it('a restored bank lists the epoch in which it was outvoted, until two people resolve it', async () => {
  const { seal, act, cluster } = consortium('abcd');
  await seal('1,x', '1,x', '1,x', '1,x');
  const backup = cluster.node('a').backUp();
  await seal('2,wrong', '2,x', '2,x', '2,x');
  cluster.kill('a');
  cluster.node('a').replaceDisk(backup);
  await cluster.sealRows([null, '3,x', '3,x', '3,x']);
  const ledger = await seal('4,x', '4,x', '4,x', '4,x');
  // The bank was down in epoch 2, and is an input of epoch 3.
  expect(entriesOf(ledger)).toEqual(['epochs 1 to 2 (no result) lapsed']);
  const [gap] = ledger.breaks();
  expect(gap).toMatchObject({ isCurrent: true, advice: expect.stringContaining('left out of the others') });
  expect(ledger.verify()).toMatchObject({ missing: 0, missed: 2 });
  act(ledger, 'nora', { type: 'propose', reason: 'own-error' });
  act(ledger, 'nils', { type: 'approve' });
  const later = await seal('5,x', '5,x', '5,x', '5,x');
  expect(later.breaks()).toMatchObject([{ id: gap!.id, status: 'resolved', isCurrent: false }]);
});

/** Returns a consortium in which bank a runs, and a function that leaves it out of the next epochs. */
async function withUnreadableExport() {
  const world = consortium('abcd');
  await world.seal('1,x', '1,x', '1,x', '1,x');
  async function miss(epochs: number): Promise<BreakLedger> {
    for (let i = 0; i < epochs; i++) await world.cluster.sealRows(['no number,x', '1,x', '1,x', '1,x']);
    return world.open();
  }
  return { ...world, miss };
}

it('a gap keeps its id and its owner while it grows, but a resolution covers no later epoch', async () => {
  const { miss, act, open, cluster } = await withUnreadableExport();
  let ledger = await miss(1);
  const { id } = ledger.breaks()[0]!;
  act(ledger, 'nora', { type: 'assign', owner: 'nils' });
  ledger = await miss(1);
  expect(ledger.breaks()).toMatchObject([{ id, key: 'epochs 1 to 2', field: '(left out)', owner: 'nils' }]);

  act(ledger, 'nora', { type: 'propose', reason: 'own-error' });
  ledger = await miss(2);
  act(ledger, 'nils', { type: 'approve', break: id });
  const entries = ['epochs 3 to 4 (left out) lapsed', 'epochs 1 to 2 (left out) resolved'];
  expect(entriesOf(ledger)).toEqual(entries);

  const node = cluster.node('a');
  const manifestAt = () => cluster.generations[0]!.manifest;
  const options = {
    bank: 'a',
    results: node.path('results'),
    ledger: node.path('ledger'),
    suite,
    manifestAt,
  };
  const own = await cluster.node('a').computer.operate(() => new Ledger(options).refresh());
  const paths = { manifest: node.path('manifest.json'), reconfigurations: [] };
  node.computer.operate(() => writeAuditFolder(node.path('audit'), own, paths));
  const copy = await open({ results: node.path('audit/results'), ledger: node.path('audit/ledger') });
  expect(copy.breaks()).toEqual(ledger.breaks());

  act(ledger, 'nils', { type: 'reopen', break: id });
  expect(entriesOf(ledger)).toEqual(['epochs 1 to 4 (left out) lapsed']);
});

it('the resolution of one epoch of a gap, as release 3.0.0 signed it, stays valid for that epoch', async () => {
  const { miss, act, open, cluster } = await withUnreadableExport();
  act(await miss(5), 'nora', { type: 'comment', comment: 'The export was cut short' });
  const node = cluster.node('a');
  const { secret } = cluster.json('a', 'ledger/secret.json');
  const digest = hash('sha256', 'missed 3 3');
  const id = createHmac('sha256', secret).update(digest).digest('hex').slice(0, 16);
  function append(position: number, by: keyof typeof KEYS, members: object): void {
    const fileAt = (i: number) => `ledger/journal/0000000${i}.json`;
    const { text } = cluster.json('a', fileAt(position - 1));
    const previous = hash('sha256', text);
    const { reason, ...before } = JSON.parse(text);
    const proposal = reason && previous;
    const statement = { ...before, previous, by, break: id, facts: id, proposal, ...members };
    node.write(
      fileAt(position),
      signStatement(statement, (message) => identity.sign(KEYS[by], message)),
    );
  }
  append(2, 'nora', { type: 'propose', reason: 'own-error' });
  append(3, 'nils', { type: 'approve' });
  const ledger = await open();
  expect(entriesOf(ledger)).toEqual([
    'epochs 1 to 2 (left out) lapsed',
    'epochs 4 to 5 (left out) lapsed',
    'epoch 3 (left out) resolved',
  ]);
  expect(ledger.breaks()[2]!.id).toBe(id);
});

it('a missed epoch of a master table is listed until a later epoch has compared the bank', async () => {
  const { seal, open, cluster } = consortium('abcd', schemaWith({}), true);
  await seal('1,x', '1,x', '1,x', '1,x');
  await cluster.sealRows([null, '1,x', '1,x', '1,x']);
  await cluster.start('a');
  await cluster.until('a', () => cluster.about('a', 1));
  expect(statusesOf(await open())).toEqual(['lapsed, listed']);
  expect(statusesOf(await seal('1,x', '1,x', '1,x', '1,x'))).toEqual(['cleared']);
});

it('epochs without a folder are listed together, unless a recovery skipped them or the bank was no member', async () => {
  const { seal, open, cluster } = consortium('ab');
  for (const row of ['1,x', '2,x', '3,x', '4,x']) await seal(row, row);
  const node = cluster.node('a');
  node.computer.operate(() => {
    for (const epoch of [1, 2]) rmSync(node.path(`results/00000${epoch}`), { recursive: true });
  });
  const ledger = await open();
  expect(entriesOf(ledger)).toEqual(['epochs 1 to 2 (no result) lapsed']);
  expect(ledger.breaks()[0]!.advice).toContain('--epoch N` for each epoch N');
  expect(ledger.verify()).toMatchObject({ missing: 2, missed: 2 });
  expect(entriesOf(await open({ isSkipped: (epoch) => epoch === 2 }))).toEqual([
    'epoch 1 (no result) lapsed',
  ]);
  expect(entriesOf(await open({ isSkipped: (epoch) => epoch === 1 || epoch === 2 }))).toEqual([]);
  expect(entriesOf(await open({ isSkipped: (epoch) => epoch === 1 }))).toEqual([
    'epoch 2 (no result) lapsed',
  ]);
  expect(entriesOf(await open({ bank: 'stranger' }))).toEqual([]);
});

it('a bank that has lost its first results lists no epoch from before it joined', async () => {
  const { seal, open, cluster } = consortium('ab');
  for (const row of ['1,x', '2,x', '3,x', '4,x']) await seal(row, row);
  const node = cluster.node('a');
  node.computer.operate(() => {
    for (const epoch of [0, 1, 2]) rmSync(node.path(`results/00000${epoch}`), { recursive: true });
  });
  const earlier = new TableCluster({ banks: 'bc', schema: schemaWith({}), suite }).generations[0]!.manifest;
  const manifestAt = (epoch: number) => (epoch < 2 ? earlier : cluster.generations[0]!.manifest);
  const ledger = await open({ manifestAt });
  expect(entriesOf(ledger)).toEqual(['epoch 2 (no result) lapsed']);
  expect(ledger.verify()).toMatchObject({ missed: 1 });
});

it('a pruned epoch keeps its breaks although an older folder remains, as in a backup that pruning overtook', async () => {
  const { seal, open, cluster } = consortium('ab');
  await seal('1,x', '1,x');
  await seal('2,x', '2,y');
  const before = entriesOf(await seal('3,x', '3,x'));
  const node = cluster.node('a');
  node.computer.operate(() => {
    makeDirectory(node.path('results/seals'));
    renameSync(node.path('results/000001'), node.path('results/seals/000001'));
  });
  expect(before).toHaveLength(1);
  expect(entriesOf(await open())).toEqual(before);
});
