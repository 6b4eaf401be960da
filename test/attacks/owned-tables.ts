// Stories of a table with owners on whole nodes. Each is judged only by the rows that the banks offer.

import { isDeepStrictEqual } from 'node:util';
import { isConcordatError, parseSchema } from '../../src/index.js';
import { createTestConsortium, type TestConsortiumOptions } from '../../src/testing/index.js';
import { verifyReceipt } from '../../src/verify.js';
import { attackTitled, ensure } from './attack.js';

const BANKS = ['a', 'b', 'c', 'd'];
/** Bank a has the code A, and so on. The code is the first letter of an id, and nobody has X. */
const OWNERS = Object.fromEntries(BANKS.map((bank) => [bank, [bank.toUpperCase()]]));

const DEFINITION = {
  name: 'directory',
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'string' }, limit: { type: 'integer' } },
};
const schemaOf = (version: number) =>
  parseSchema({ ...DEFINITION, version, owner: { field: 'id', from: 1, to: 1 } });
const SCHEMAS = [schemaOf(1), schemaOf(2)];

/** The limit of each id. */
type Table = Map<string, number>;

const rowsOf = (code: string, count: number, limit = 1): [string, number][] =>
  Array.from({ length: count }, (_, i) => [`${code}${i}`, limit]);
const allRows = (count: number) => [...'ABCD'].flatMap((code) => rowsOf(code, count));

async function listed<T>(stream: AsyncIterable<T> | null): Promise<T[]> {
  const items: T[] = [];
  for await (const item of stream ?? []) items.push(item);
  return items;
}

function expectEqual(got: unknown, expected: unknown, what: string): void {
  const show = (value: unknown) =>
    JSON.stringify(value instanceof Map ? [...value] : (value ?? null)).slice(0, 300);
  ensure(isDeepStrictEqual(got, expected), `${what}: ${show(got)}, and not ${show(expected)}`);
}

/** Starts four banks, each with the rows that `start` gives it. */
async function begin(
  start: (bank: string) => [string, number][],
  options: Partial<TestConsortiumOptions> = {},
) {
  const tables: Record<string, Table> = Object.fromEntries(BANKS.map((bank) => [bank, new Map(start(bank))]));
  const errors: string[] = [];
  const consortium = await createTestConsortium({
    schema: SCHEMAS,
    banks: BANKS,
    owners: OWNERS,
    profile: 'guarded',
    records: (bank) => Array.from(tables[bank]!, ([id, limit]) => ({ id, limit })),
    onError: ({ code }, bank) => errors.push(`${bank} ${code}`),
    ...options,
  });
  const night = async () => {
    const result = await consortium.runEpoch();
    const table: Table = new Map(
      (await listed(result.rows)).map(({ id, limit }) => [String(id), Number(limit)]),
    );
    const removed = (await listed(result.changes)).filter(({ type }) => type === 'removed');
    const ownResult = async (bank: string) => {
      const own = await consortium.banks[bank]!.result(result.epoch);
      if (own?.state !== 'complete') throw new Error(`${bank} has no complete result`);
      return own;
    };
    /** Returns what a receipt proves of a key, or the code with which it is refused. */
    const stateOf = (id: string) =>
      consortium.banks.b!.receipt({ epoch: result.epoch, key: { id }, absent: true }).then(
        async (receipt) => (await verifyReceipt(result.manifest, receipt)).claim.state,
        (error) => (isConcordatError(error) ? error.code : Promise.reject(error)),
      );
    return { result, table, removed: removed.map(({ before }) => String(before!.id)), ownResult, stateOf };
  };
  const follow = (table: Table, banks = BANKS): void => {
    for (const bank of banks) tables[bank] = new Map(table);
  };
  return { consortium, tables, errors, night, follow, [Symbol.asyncDispose]: () => consortium.close() };
}

const ownedBy = (tables: Record<string, Table>): Table =>
  new Map(BANKS.flatMap((bank) => [...tables[bank]!].filter(([id]) => id[0] === bank.toUpperCase())));

export const OWNED_TABLE_ATTACKS: Readonly<Record<string, () => Promise<void>>> = {
  async 'news is no break, and only a bank that lags has one'() {
    await using world = await begin(() => [...allRows(4), ...rowsOf('X', 2)]);
    const { tables, night, follow } = world;
    await night();
    tables.a!.set('A0', 70).set('A9', 500).delete('A1');
    const first = await night();
    expectEqual(first.table, tables.a, 'the table after the news');
    for (const bank of BANKS) ensure((await first.ownResult(bank)).isClean, `the news is a break at ${bank}`);

    follow(first.table, ['b', 'c']);
    const second = await night();
    expectEqual(second.table, tables.a, 'the table while a bank lags');
    for (const bank of BANKS) {
      const keys = (await second.ownResult(bank)).breaks.map(({ key }) => key?.id).sort();
      expectEqual(keys, bank === 'd' ? ['A0', 'A1', 'A9'] : [], `the breaks of ${bank}`);
    }
  },

  async 'banks start with more rows of their own than an epoch carries, also under a new schema'() {
    const options = { parameters: { maxDifferences: 32 }, config: { ownRowsOnly: true } };
    await using world = await begin((bank) => rowsOf(bank.toUpperCase(), 20), options);
    const { consortium, tables, night } = world;
    for (const schema of SCHEMAS) {
      if (schema.version > 1) await consortium.changeManifest({ schema });
      for (const rows of [8, 16, 20]) {
        const { result, table, removed, stateOf, ownResult } = await night();
        const waiting = [...ownedBy(tables).keys()].find((id) => !table.has(id));
        expectEqual(table.size, 4 * rows, 'the rows that have arrived');
        expectEqual(removed, [], 'the rows that are called removed');
        expectEqual([result.isClean, result.breaks.length], [rows === 20, 0], 'the verdict and the breaks');
        expectEqual(
          await stateOf(waiting ?? 'A99'),
          waiting ? 'RECEIPT_NOT_PROVEN' : 'absent',
          'a receipt without a row',
        );
        expectEqual(
          (await ownResult('b')).correctionCounts,
          { corrections: 0, overwrites: 0 },
          'the lists of a mirror',
        );
      }
    }
  },

  async 'an owner is away from an empty start on'() {
    await using world = await begin(() => allRows(3));
    const { consortium, tables, night } = world;
    tables.a!.set('A7', 7);
    await night();
    tables.b!.set('A7', 7);
    await consortium.changeManifest({ schema: SCHEMAS[1]! });
    consortium.crash('a');
    for (let i = 0; i < 2; i++) {
      const { table, removed, stateOf, ownResult } = await night();
      expectEqual(
        [table.has('A0'), removed],
        [false, []],
        'the absent owner’s rows, and the rows that are called removed',
      );
      expectEqual(await stateOf('A7'), 'RECEIPT_NOT_PROVEN', 'a receipt without a row');
      ensure(
        (await listed((await ownResult('b')).corrections)).length === 0,
        'a vote has instructed a program',
      );
    }
    await consortium.restart('a');
    expectEqual((await night()).table, tables.a, 'the table once the owner is back');
    consortium.crash('a');
    expectEqual(await (await night()).stateOf('A8'), 'absent', 'the receipt in a later outage');
  },

  async 'one owner replaces its rows again and again, while another is away'() {
    await using world = await begin(() => allRows(3), { config: { minRows: 0 } });
    const { consortium, tables, night, follow } = world;
    await night();
    consortium.crash('a');
    for (let round = 0; round < 4; round++) {
      const kept = [...tables.d!].filter(([id]) => id[0] !== 'D');
      tables.d = new Map([...kept, ...rowsOf(`D${round}-`, round % 2 === 0 ? 40 : 2)]);
      const { table, stateOf } = await night();
      expectEqual(table, tables.d, 'the table with the rows of the absent owner');
      const states = [await stateOf('A0'), await stateOf(`D${round}-1`), await stateOf('D0')];
      expectEqual(states, ['present', 'present', 'absent'], 'the receipts');
      follow(table, ['b']);
    }
    await consortium.restart('a');
    consortium.crash('c');
    tables.a!.set('A0', 5);
    expectEqual((await night()).table, ownedBy(tables), 'the table once that owner has fetched it');
  },

  async 'an export loses most of the rows that its bank owns'() {
    await using world = await begin(() => [...allRows(4), ...rowsOf('X', 30)], { config: { minRows: 10 } });
    const { consortium, tables, errors, night } = world;
    const whole = (await night()).table;
    for (const id of ['A0', 'A1', 'A2']) tables.a!.delete(id);
    expectEqual((await night()).table, whole, 'the table after a cut export');
    ensure(errors.includes('a RECORDS_TOO_FEW'), 'the owner is not told');

    tables.a = new Map(whole);
    await night();
    await consortium.changeManifest({ schema: SCHEMAS[1]! });
    for (const id of ['A0', 'A1', 'A2']) tables.a.delete(id);
    const { table, removed } = await night();
    expectEqual([table.has('A3'), removed], [false, []], 'the table after a cut export under a new schema');

    tables.a.set('A2', 1);
    expectEqual((await night()).table, tables.a, 'the table if half of them stay');
  },

  async 'a bank drops its copy of most of the table'() {
    await using world = await begin(() => [...allRows(2), ...rowsOf('D', 30)]);
    const { tables, errors, night } = world;
    const whole = (await night()).table;
    tables.a = new Map(rowsOf('A', 2));
    const { table, ownResult } = await night();
    expectEqual([table, errors], [whole, []], 'the table and the errors');
    ensure(
      (await ownResult('b')).isClean && !(await ownResult('a')).isClean,
      'another bank than that one has the breaks',
    );
  },

  async 'an owner adds more rows than the terms allow'() {
    await using world = await begin(() => allRows(3), { parameters: { maxOwnedRows: 5 } });
    const { tables, night } = world;
    await night();
    tables.d = new Map([...tables.d!, ...rowsOf('D', 9, 2)].slice(1));
    tables.d.delete('D0');
    tables.a!.set('A3', 1).set('A4', 1);
    const { table, result } = await night();
    const limitsOf = (code: string) => [...table].flatMap(([id, limit]) => (id[0] === code ? limit : []));
    expectEqual([limitsOf('A').length, limitsOf('D')], [5, [2, 2, 2, 2, 2]], 'the rows of both owners');
    const reasons = result.breaks
      .map(({ reason }) => reason)
      .filter((reason) => reason.includes('maxOwnedRows'));
    expectEqual(reasons.length, 3, 'the keys that stay undecided');
  },

  async 'a code passes to another member, and then to nobody'() {
    await using world = await begin(() => allRows(3));
    const { consortium, tables, night } = world;
    await night();
    tables.a!.set('A0', 2);
    tables.b!.set('A0', 3);
    expectEqual((await night()).table.get('A0'), 2, 'the word of the first owner');
    await consortium.changeManifest({ terms: { owners: { b: ['A', 'B'], c: ['C'], d: ['D'] } } });
    expectEqual((await night()).table, tables.b, 'the table of the second owner');
    await consortium.changeManifest({ terms: { owners: { b: ['B'], c: ['C'], d: ['D'] } } });
    tables.a!.set('A0', 1);
    expectEqual((await night()).table, tables.c, 'the table of the majority');
  },

  async 'a bank lacks a row of an owner that is away from a change of manifest on'() {
    await using world = await begin(() => allRows(3));
    const { consortium, tables, night } = world;
    await night();
    await consortium.changeManifest({ terms: { delta: 2000 } });
    consortium.crash('a');
    tables.b!.delete('A0');
    const { breaks } = await (await night()).ownResult('b');
    const told = breaks.map(({ key, reason }) => [key?.id, reason]);
    expectEqual(told, [['A0', 'its owner a has yet to offer all its rows']], 'the breaks of b');
  },

  async 'a code passes to a member that lacks its rows'() {
    await using world = await begin((bank) => rowsOf(bank.toUpperCase(), bank === 'a' ? 2 : 9), {
      config: { ownRowsOnly: true },
    });
    const { consortium, tables, errors, night } = world;
    const whole = (await night()).table;
    await consortium.changeManifest({ terms: { owners: { b: ['A', 'B'], c: ['C'], d: ['D'] } } });
    for (let i = 0; i < 2; i++)
      expectEqual((await night()).table, whole, 'the table while the new owner lacks them');
    ensure(errors.includes('b RECORDS_TOO_FEW'), 'the new owner is not told');

    tables.b!.set('A0', 5);
    const { table, removed } = await night();
    expectEqual([table.get('A0'), removed], [5, ['A1']], 'the table once it has half of them');
  },

  async 'two codes pass to a member that had none, and it lacks the rows of the smaller one'() {
    const start = { a: [...rowsOf('A', 9), ...rowsOf('B', 2)], b: [], c: rowsOf('C', 2), d: rowsOf('D', 2) };
    await using world = await begin((bank) => start[bank as keyof typeof start], {
      owners: { a: ['A', 'B'], c: ['C'], d: ['D'] },
    });
    const { consortium, tables, errors, night } = world;
    const whole = (await night()).table;
    tables.b = new Map(rowsOf('A', 9));
    await consortium.changeManifest({ terms: { owners: { b: ['A', 'B'], c: ['C'], d: ['D'] } } });
    expectEqual((await night()).table, whole, 'the table while the new owner lacks them');
    ensure(errors.includes('b RECORDS_TOO_FEW'), 'the new owner is not told');
  },

  async 'an owner that has missed the first epoch closes the only row of a code'() {
    await using world = await begin(() => [...allRows(3), ...rowsOf('E', 1)], {
      owners: { ...OWNERS, a: ['A', 'E'] },
    });
    const { consortium, tables, night } = world;
    consortium.crash('a');
    await night();
    tables.a!.delete('E0');
    await consortium.restart('a');
    expectEqual((await night()).removed, ['E0'], 'the removed rows');
  },

  async 'half of the banks have copied a flood, and the table starts empty'() {
    await using world = await begin(() => allRows(2), { parameters: { maxDifferences: 32 } });
    const { consortium, tables, night, follow } = world;
    await night();
    tables.d = new Map([...tables.d!, ...rowsOf('D', 42)]);
    for (let i = 0; i < 5; i++) follow((await night()).table, ['a']);
    await consortium.changeManifest({ schema: SCHEMAS[1]! });
    expectEqual((await night()).table.size, 3 * 2 + 8, 'the rows of the first epoch');
  },

  async 'a table gets owners'() {
    const voted = parseSchema({ ...DEFINITION, version: 1 });
    await using world = await begin(() => allRows(3), { schema: [voted, SCHEMAS[1]!], owners: undefined });
    const { consortium, errors, night } = world;
    const whole = (await night()).table;
    await consortium.changeManifest({ schema: SCHEMAS[1]!, terms: { owners: OWNERS } });
    for (let i = 0; i < 2; i++) {
      const { table, result } = await night();
      expectEqual(
        [table, result.isClean, errors],
        [whole, true, []],
        'the table, the verdict and the errors',
      );
    }
  },

  async 'an owned key has no row under private'() {
    await using world = await begin(() => allRows(1), { profile: 'private' });
    const { stateOf } = await world.night();
    const states = [await stateOf('A0'), await stateOf('A9'), await stateOf('X9')];
    expectEqual(states, ['present', 'RECEIPT_NOT_PROVEN', 'absent'], 'the receipts');
  },
};

/** Runs an attack, and rejects if it breaks a rule. */
export const attack = (title: string): Promise<void> => attackTitled(OWNED_TABLE_ATTACKS, title)();
