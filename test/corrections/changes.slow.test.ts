import { describe, expect, expectTypeOf, it } from 'vitest';
import { correctionLists } from '../../src/corrections/lists.js';
import { finish } from '../../src/data/steps.js';
import { type Correction, defineSchema, perKey, type RowInput, reconcile } from '../../src/index.js';
import type { Break } from '../../src/protocol/model/outcome/breaks.js';
import { correctionsJsonl } from '../../src/report/files/corrections-file.js';
import { correctionsInWords } from '../../src/report/text/corrections.js';
import { columnsTestedBy } from '../../src/sources/dialects/conversions.js';
import { defineDialect } from '../../src/sources/index.js';

const schema = defineSchema({
  name: 'payments',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: {
    id: { type: 'string' },
    amount: { type: 'integer', tolerance: '1' },
    currency: { type: 'enum', values: ['JPY', 'USD'] },
    note: { type: 'string', optional: true, empty: 'abstain', resolve: { authority: ['b0'] } },
  },
});
type Payment = RowInput<typeof schema>;
const payment = (id: string, amount = 100, currency: 'JPY' | 'USD' = 'USD', note: string | null = null) => ({
  id,
  amount,
  currency,
  note,
});
const typed = (row: Payment) => ({ ...row, amount: BigInt(row.amount) });
const NO_HISTORY = { standing: 'unknown', since: null, ownFields: [] } as const;
const VOTED = { ...NO_HISTORY, decidedBy: 'vote', heldBack: 'vote' } as const;
const NONE = { undecided: 0, partialRow: 0, abstention: 0, possibleTie: 0, unreadable: 0 };

/** Returns the corrections of the last bank, in the order of their keys, and its breaks without one. */
async function lastBankAmong(...tables: Payment[][]) {
  const datasets = Object.fromEntries(tables.map((rows, bank) => [`b${bank}`, rows]));
  const reportOf = `b${tables.length - 1}`;
  const result = await reconcile({ schema, datasets, reportOf, profile: 'shared', seed: 1 });
  const all: Correction<typeof schema>[] = [];
  for await (const each of result.corrections ?? []) expect.fail(`a dry run corrects ${each.key.id}`);
  for await (const { standing, since, ownFields, decidedBy, heldBack, ...each } of result.overwrites ?? []) {
    expect({ standing, since, ownFields, decidedBy }).toEqual({ ...NO_HISTORY, decidedBy: 'vote' });
    expect(heldBack).toBe(each.type === 'delete' ? 'no-master-table' : 'vote');
    all.push(each as (typeof all)[number]);
  }
  const corrections = result.overwrites && all.sort((a, b) => a.key.id.localeCompare(b.key.id));
  return { corrections, uncorrected: result.uncorrected };
}

const right = [payment('A'), payment('B'), payment('C')];

describe('the corrections of a bank', () => {
  it('have the row that it offered, and set only the fields on which it was outvoted', async () => {
    const own = [payment('A'), payment('B', 101, 'JPY'), payment('X')];
    const { corrections, uncorrected } = await lastBankAmong(right, right, right, own);
    expect(corrections).toEqual([
      { type: 'update', key: { id: 'B' }, offered: typed(own[1]!), agreed: { currency: 'USD' } },
      { type: 'insert', key: { id: 'C' }, offered: null, agreed: typed(right[2]!) },
      { type: 'delete', key: { id: 'X' }, offered: typed(own[2]!), agreed: null },
    ]);
    expect(uncorrected).toEqual(NONE);
    for (const { type, offered, agreed } of corrections!) {
      if (type === 'insert') expectTypeOf(agreed.amount).toEqualTypeOf<bigint>();
      else expectTypeOf(offered.currency).toEqualTypeOf<'JPY' | 'USD'>();
    }
  });

  it('count a number that is near the agreed one but far from another, and correct only what was outvoted', async () => {
    const others = [[payment('P', 99)], [payment('P', 100)], [payment('P', 100)]];
    const own = payment('P', 101, 'JPY');
    expect(await lastBankAmong(...others, [own])).toEqual({
      corrections: [{ type: 'update', key: { id: 'P' }, offered: typed(own), agreed: { currency: 'USD' } }],
      uncorrected: { ...NONE, undecided: 1 },
    });
  });

  it('neither delete nor insert a key that it only spells differently', async () => {
    const theirs = [...right, payment('D'), payment('E')];
    expect(await lastBankAmong(theirs, theirs, theirs, [...right, payment('d ')])).toMatchObject({
      corrections: [{ type: 'insert', key: { id: 'E' } }],
      uncorrected: { ...NONE, undecided: 2 },
    });
  });

  it('roll no newer value back that an unreadable row would have saved', async () => {
    const fields = {
      id: { type: 'string' },
      v: { type: 'integer', resolve: { latest: 'day' } },
      day: { type: 'date' },
      n: { type: 'integer' },
    } as const;
    const dated = defineSchema({ name: 'rates', version: 1, absence: 'vote', key: ['id'], fields });
    const old = { id: 'A', v: 1, day: '2020-01-01', n: 1 };
    const newer = { ...old, v: 9, day: '2026-01-01' };
    const datasets = { b0: [old], b1: [old], b2: [{ ...newer, n: 'x' }], b3: [newer] };
    const result = await reconcile({
      schema: dated,
      datasets,
      reportOf: 'b3',
      profile: 'shared',
      maxUnreadableRows: 1,
    });
    for await (const each of result.overwrites!) expect.fail(JSON.stringify(each));
    expect(result.uncorrected!.possibleTie).toBeGreaterThan(0);
  });

  it('leave out the errors of other banks', async () => {
    const other = [payment('A', 5), payment('B'), payment('X')];
    expect(await lastBankAmong(other, right, right, right)).toEqual({ corrections: [], uncorrected: NONE });
  });

  it('leave a partial row alone, whose decided fields would give it the row of two Byzantine banks', async () => {
    const [dollars, yen, lie] = [[payment('P')], [payment('P', 15_000, 'JPY')], [payment('P', 15_000)]];
    const { corrections, uncorrected } = await lastBankAmong(dollars, dollars, dollars, lie, lie, yen, yen);
    expect(corrections).toEqual([]);
    expect(uncorrected!.undecided + uncorrected!.partialRow).toBe(2);
  });

  it('count an outvoted field beside an unresolved one', async () => {
    const rows = [payment('P', 1), payment('P', 1), payment('P', 9), payment('P', 9, 'JPY')];
    expect(await lastBankAmong(...rows.map((row) => [row]))).toEqual({
      corrections: [],
      uncorrected: { ...NONE, undecided: 1, partialRow: 1 },
    });
  });

  it('erase no value where the others abstain', async () => {
    const own = [payment('A', 100, 'USD', 'ours'), payment('B', 7, 'USD', 'ours'), payment('C')];
    expect(await lastBankAmong(right, right, right, own)).toEqual({
      corrections: [{ type: 'update', key: { id: 'B' }, offered: typed(own[1]!), agreed: { amount: 100n } }],
      uncorrected: { ...NONE, abstention: 2 },
    });
  });

  it.each([
    [{ fee: null, currency: null }, { optional: true, empty: 'abstain' }, { optional: true }],
    [{ fee: 100, currency: null }, {}, { optional: true, empty: 'abstain' }],
  ] as const)('do not part a fee from its currency if the others hold %j', async (theirs, fee, currency) => {
    const fields = {
      id: { type: 'string' },
      fee: { type: 'integer', ...fee },
      currency: { type: 'string', resolve: { with: 'fee' }, ...currency },
    };
    const tied = defineSchema({ name: 'fees', version: 1, absence: 'vote', key: ['id'], fields } as never);
    const others = [{ id: 'A', ...theirs }];
    const datasets = { b0: others, b1: others, b2: others, b3: [{ id: 'A', fee: 15_000, currency: 'JPY' }] };
    const result = await reconcile({
      schema: tied,
      datasets,
      reportOf: 'b3',
      profile: 'shared',
      seed: 1,
    } as never);
    for await (const each of result.overwrites!) expect.fail(JSON.stringify(each));
    expect(result.uncorrected).toEqual({ ...NONE, abstention: 2 });
  });

  it('have the values of the reconcile function, and none for a key on which it failed', async () => {
    const datasets = Object.fromEntries(
      [10, 20, 30, 40].map((amount, bank) => [`b${bank}`, [payment('A', amount), payment('B', amount)]]),
    );
    const run = perKey<typeof schema>(({ key }) =>
      key.id === 'A' ? expect.fail('no rate') : { amount: 25n },
    );
    const options = { reconcileFunction: { name: 'rate', version: 1, run }, onError() {} };
    const result = await reconcile({
      schema,
      datasets,
      reportOf: 'b3',
      profile: 'shared',
      seed: 1,
      ...options,
    });
    const found = [];
    for await (const { key, agreed } of result.overwrites!) found.push({ ...key, ...agreed });
    expect(found).toEqual([{ id: 'B', amount: 25n }]);
    expect(result.rows).toMatchObject(found);
    expect(result.uncorrected!.undecided).toBeGreaterThan(0);
  });

  it('are overwrites in a dry run, although an owner has decided them', async () => {
    const fields = { id: { type: 'string' }, state: { type: 'string' } } as const;
    const owner = { field: 'id', from: 1, to: 1 } as const;
    const owned = defineSchema({ name: 'owned', version: 1, absence: 'vote', key: ['id'], owner, fields });
    const datasets = { north: [{ id: 'N1', state: 'open' }], south: [{ id: 'S1', state: 'open' }] };
    const owners = { north: ['N'], south: ['S'] };
    const result = await reconcile({
      schema: owned,
      datasets,
      owners,
      reportOf: 'south',
      profile: 'shared',
      seed: 1,
    });
    for await (const each of result.corrections!) expect.fail(JSON.stringify(each));
    const found = [];
    for await (const each of result.overwrites!) found.push(each);
    expect(found).toMatchObject([
      { type: 'insert', key: { id: 'N1' }, decidedBy: 'owner', heldBack: 'standing' },
    ]);
  });

  it('stay out of the JSON of a result', async () => {
    const datasets = { b0: right, b1: right, b2: right, b3: right.slice(1) };
    const result = await reconcile({ schema, datasets, reportOf: 'b3', profile: 'shared', seed: 1 });
    for (const name of ['corrections', 'overwrites'] as const) {
      expect(result[name]).not.toBeNull();
      expect(JSON.parse(JSON.stringify(result))).not.toHaveProperty(name);
    }
  });
});

describe('a bank cannot know its corrections', () => {
  function summaryOf(bank: string, breaks: object[], notCompared: object[] = []) {
    const manifest = { schema, size: 1, faults: 0 };
    const result = { keys: [{ breaks: breaks as Break[] }] } as never;
    const parts = () => [{ manifest, epoch: null, result }];
    const table = { bank, parts, notCompared: notCompared as never, isLatest: () => true };
    return finish(correctionLists(table)).summary;
  }

  it('if a dry run names no bank', async () => {
    const { corrections, uncorrected } = await reconcile({ schema, datasets: { b0: right, b1: right } });
    expect([corrections, uncorrected]).toEqual([null, null]);
  });

  it('if it shares no key with the others', async () => {
    expect(await lastBankAmong(right, right, right, [payment('X')])).toEqual({
      corrections: null,
      uncorrected: null,
    });
  });

  it('if the empty exports of most banks have voted out every row', async () => {
    expect(await lastBankAmong([], [], [], right, right)).toEqual({ corrections: null, uncorrected: null });
  });

  it('if the cut exports of most banks have voted out most of its rows', async () => {
    const cut = right.slice(0, 1);
    expect((await lastBankAmong(cut, cut, cut, right)).corrections).toBeNull();
    expect((await lastBankAmong(cut, cut, cut, right.slice(0, 2))).corrections).toHaveLength(1);
  });

  it('if it no longer has a record that it offered, unless it could not read that', () => {
    const sides = [{ banks: ['west'], holds: 'other', entry: null }];
    const lost = { state: 'divergent', field: null, holders: ['west'], dissenters: ['west'], sides };
    expect(correctionsInWords('west', summaryOf('west', [lost]))).toMatch(
      /west are unknown, because it lost/,
    );
    expect(summaryOf('east', [lost]).isKnown).toBe(true);
    expect(correctionsInWords('west', summaryOf('west', [{ ...lost, unreadable: ['west'] }]))).toBe(
      '0 corrections for west, and 0 overwrites for a person to approve; none for 1 of its breaks: 1 in an unreadable row',
    );
  });

  it('if it was left out', () => {
    expect(summaryOf('west', [], [{ bank: 'west', keys: 'all', cause: 'left-out' }]).isKnown).toBe(false);
  });

  it('if it lost its copy of the owners’ rows, but not if that only differs in too many', () => {
    expect(summaryOf('west', [], [{ bank: 'west', keys: 'all', cause: 'copy' }]).isKnown).toBe(false);
    expect(summaryOf('west', [], [{ bank: 'west', keys: 7, cause: 'copy' }]).isKnown).toBe(true);
  });

  it('if a row that it lacks may have been skipped', () => {
    const sides = [{ banks: ['west'], holds: 'none', entry: null }];
    const lacking = {
      state: 'divergent',
      about: 'existence',
      field: null,
      holders: [],
      dissenters: ['west'],
      sides,
    };
    expect(summaryOf('west', [lacking]).isKnown).toBe(true);
    expect(summaryOf('west', [lacking], [{ bank: 'west', keys: 1, cause: 'skipped' }]).isKnown).toBe(false);
  });
});

describe('a line of corrections.jsonl', () => {
  const fields = { id: { type: 'string' }, at: { type: 'timestamp' }, day: { type: 'date' } } as const;
  const dated = defineSchema({ name: 'dated', version: 1, absence: 'vote', key: ['id'], fields });
  const corrections: Correction[] = [
    { type: 'delete', key: { id: 'A' }, offered: { id: 'A' }, agreed: null, ...VOTED },
  ];

  function lineOf(list: Correction[], json: object) {
    const dialect = defineDialect(json);
    const reading = { dialect, filtered: columnsTestedBy(dialect.where) };
    return JSON.parse([...correctionsJsonl(dated, 7, [{ corrections: list, reading }])].join(''));
  }

  it.each([
    [{ delimiter: ';', decimal: ',', dateFormats: ['dd.MM.yyyy'], nulls: ['-'] }, undefined],
    [{ zone: 'UTC' }, undefined],
    [
      { zone: 'Europe/Berlin', dateFromTime: true },
      { zone: ['at'], dateFromTime: ['day'] },
    ],
    [
      { negate: ['a'], impliedDecimals: { b: 2 } },
      { negate: ['a'], impliedDecimals: ['b'] },
    ],
    [
      { debits: { a: 'Debit' }, constants: { b: 'EUR' } },
      { debits: ['a'], constants: ['b'] },
    ],
    [{ normalise: { id: ['lower'] } }, { normalise: ['id'] }],
    [{ where: ['id < M'] }, undefined],
    [
      { where: ['id < M', 'day > 2025-01-01', 'day < 2026-01-01', 'status = open'] },
      { where: ['day', 'status'] },
    ],
  ])('names the conversions of the dialect %j', (json, converted) => {
    expect(lineOf(corrections, json)).toEqual({ epoch: 7, ...corrections[0], converted });
  });

  it('names no filter unless it deletes a row', () => {
    const insert: Correction = {
      type: 'insert',
      key: { id: 'A' },
      offered: null,
      agreed: { id: 'A' },
      ...VOTED,
    };
    expect(lineOf([insert], { where: ['status = open'] })).toEqual({ epoch: 7, ...insert });
  });
});
