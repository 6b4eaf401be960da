import { createReadStream } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { readManifest } from '../../../../src/consortium/manifest/documents.js';
import { loadBls } from '../../../../src/crypto/bls/load.js';
import { decode, encode, u32 } from '../../../../src/crypto/encoding/encoding.js';
import { identity } from '../../../../src/crypto/keys/identity.js';
import { defineSchema, perField, type ReconcileFunction, reconcile } from '../../../../src/index.js';
import { resultListCodec } from '../../../../src/protocol/model/outcome/result.js';
import { readSeal } from '../../../../src/protocol/model/seal/documents.js';
import { TreeReader } from '../../../../src/protocol/model/seal/sealed-tree.js';
import { checkTable } from '../../../../src/protocol/model/seal/table-verifier.js';
import { createTestConsortium } from '../../../../src/testing/index.js';
import { isConcordatError, type TableWithTree, verifyReceipt, verifyTable } from '../../../../src/verify.js';
import { all } from '../../../testing/test-consortium-fixture.js';

const definition = {
  name: 'accounts',
  version: 1,
  absence: 'abstain',
  key: ['id'],
  fields: {
    id: { type: 'integer' },
    owner: { type: 'string', normalise: ['trim', 'upper', { dropPrefix: '0' }] },
    limit: { type: 'integer', optional: true },
    seen: { type: 'timestamp', optional: true },
  },
} as const;
const schema = defineSchema(definition);
const BANKS = ['north', 'south', 'east', 'west'] as const;

const copyWith = (limit: number) => [
  { id: 1, owner: '007', limit: 10, seen: new Date('2025-06-30T12:00:00Z') },
  { id: 2, owner: 'b', limit: 20 },
  { id: 3, owner: 'c' },
  { id: 4, owner: 'd', limit },
];
/** Rows 1 to 3 are whole, row 4 lacks its optional limit, and key 5 stays undecided, because only west has it. */
const datasets = {
  north: copyWith(1),
  south: copyWith(1),
  east: copyWith(2),
  west: [...copyWith(2), { id: 5, owner: 'e' }],
};
const SIZE = { rowCount: 4, partialRowCount: 1, undecidedKeyCount: 1 };

const result = await reconcile({ schema, datasets, seed: 1 });
const { manifest, seal } = result;
const tree = Buffer.concat(await all(result.tree));
const sent = JSON.parse(JSON.stringify(result));
const [one, two, three] = sent.rows;
const [four] = sent.partialRows;
const table = { rows: [one, two, three], partialRows: [four], tree };

const verify = (changed: object) => verifyTable(manifest, seal, { ...table, ...changed });

/** Returns the facts of the typed error with which a check fails. */
async function refusalOf(check: Promise<unknown>) {
  const error = await check.then(
    () => 'the table was accepted',
    (thrown) => thrown,
  );
  if (!isConcordatError(error)) throw new Error(String(error));
  return { ...error.detail, message: error.message };
}
const codeOf = async (check: Promise<unknown>) => (await refusalOf(check)).code;

describe('the sealed table passes', () => {
  it.each(['shared', 'guarded', 'private'] as const)('as a result has it under %s', async (profile) => {
    const own = await reconcile({ schema, datasets, profile, seed: 2 });
    const size = {
      rowCount: own.rows.length + own.partialRows.length,
      partialRowCount: own.partialRows.length,
    };
    expect(await verifyTable(own.manifest, own.seal, own)).toMatchObject({ ...size, dryRun: true });
    const altered = {
      rows: own.rows.with(0, { ...own.rows[0]!, limit: 11n }),
      partialRows: own.partialRows,
      tree: own.tree,
    };
    expect(await codeOf(verifyTable(own.manifest, own.seal, altered))).toBe('TABLE_DIFFERS');
  });

  it('as JSON, and in any order', async () => {
    expect(await verify({})).toMatchObject(SIZE);
    expect(await verify({ rows: new Set([three, one, two]) })).toMatchObject(SIZE);
  });

  it('as a structured clone', async () => {
    expect(await verify(structuredClone(result))).toMatchObject(SIZE);
  });

  it('with a tree from a stream that fills one buffer again and again', async () => {
    async function* pieces() {
      const buffer = Buffer.alloc(7);
      for (let at = 0; at < tree.length; at += 7) yield buffer.subarray(0, tree.copy(buffer, 0, at));
    }
    expect(await verify({ tree: pieces() })).toMatchObject(SIZE);
  });

  it('if it is empty', async () => {
    const empty = await reconcile({ schema, datasets: { north: [], south: [] }, seed: 1 });
    expect(await verifyTable(empty.manifest, empty.seal, empty)).toMatchObject({ rowCount: 0 });
  });

  it('with every type of field, a key of two fields, and a tree of several frames', async () => {
    const fields = {
      day: { type: 'date' },
      valueOf: { type: 'string' },
      amount: { type: 'decimal', scale: 2 },
      isOpen: { type: 'boolean' },
      side: { type: 'enum', values: ['buy', 'sell'] },
    } as const;
    const trades = defineSchema({
      name: 'trades',
      version: 1,
      absence: 'vote',
      key: ['day', 'valueOf'],
      fields,
    });
    const copy = Array.from({ length: 4100 }, (_, i) => ({
      day: '2024-02-29',
      valueOf: `Zoë "${i}",`,
      amount: `-${i}.5`,
      isOpen: i % 2 === 0,
      side: 'buy' as const,
    }));
    const large = await reconcile({ schema: trades, datasets: { north: copy, south: copy }, seed: 1 });
    const asJson = { rows: JSON.parse(JSON.stringify(large.rows)), partialRows: [], tree: large.tree };
    expect(await verifyTable(large.manifest, large.seal, asJson)).toMatchObject({ rowCount: 4100 });
  });
});

describe('the tree of a result', () => {
  it('is in no copy of the result, because it can reveal undecided keys', () => {
    for (const copy of [sent, structuredClone(result), { ...result }])
      expect(copy).not.toHaveProperty('tree');
  });

  it('can be read again after a program has overwritten its pieces', async () => {
    for await (const piece of result.tree) piece.fill(0);
    expect(Buffer.concat(await all(result.tree))).toEqual(tree);
  });
});

describe('other rows give TABLE_DIFFERS', () => {
  const nested = JSON.parse('['.repeat(200_000) + ']'.repeat(200_000));
  const { seen: _, ...withoutSeen } = two;
  // A program that copies parsed JSON in this way lets the sender choose the prototype.
  const inheriting = Object.assign({ ...four }, JSON.parse('{ "__proto__": { "limit": "99" } }'));

  it.each<[string, object, string]>([
    ['another value', { ...two, limit: '21' }, 'limit'],
    ['a text that only normalises to the sealed one', { ...two, owner: ' b' }, 'owner'],
    ['an integer with a leading zero', { ...two, limit: '020' }, 'limit'],
    ['a list that reads as the value', { ...two, owner: ['B'] }, 'owner'],
    ['an object whose JSON is the value', { ...two, owner: { toJSON: () => 'B' } }, 'owner'],
    ['an infinite number for null', { ...two, seen: Infinity }, 'seen'],
    ['an invalid date for null', { ...two, seen: new Date(Number.NaN) }, 'seen'],
    ['no property for null', withoutSeen, 'seen'],
    ['a further property', { ...two, approved: true }, 'approved'],
    ['a further property that every object inherits', { ...two, constructor: Object }, 'constructor'],
    ['a further property __proto__', { ...two, ...JSON.parse('{ "__proto__": {} }') }, '__proto__'],
  ])('a row is altered by %s', async (_, row, field) => {
    expect(await refusalOf(verify({ rows: [one, row, three] }))).toMatchObject({
      code: 'TABLE_DIFFERS',
      difference: 'altered',
      key: { id: '2' },
      field,
    });
  });

  it.each<[string, string, unknown, unknown[], unknown[]]>([
    ['altered', 'swapped values', '1', [{ ...one, limit: '20' }, { ...two, limit: '10' }, three], [four]],
    ['altered', 'an undecided field as null', '4', [one, two, three, { ...four, limit: null }], []],
    ['altered', 'a partial row among the whole ones', '4', [one, two, three, four], []],
    ['altered', 'a whole row among the partial ones', '3', [one, two], [three, four]],
    ['altered', 'a decided field as undecided', '2', [one, three], [four, withoutSeen]],
    ['altered', 'an inherited value for an undecided field', '4', [one, two, three], [inheriting]],
    ['added', 'a row for an undecided key', '5', [one, two, three, { ...three, id: '5' }], [four]],
    ['added', 'a row twice', '2', [one, two, two, three], [four]],
    ['added', 'a row twice in place of another', '2', [one, two, two], [four]],
    ['added', 'a row in both lists', '1', [one, two, three], [four, one]],
    ['added', 'a row without a key', undefined, [{}], [four]],
    ['added', 'a deeply nested key', Number.NaN, [{ id: nested }], [four]],
    ['missing', 'a table without a whole row', '2', [one, three], [four]],
    ['missing', 'a table without its partial row', '4', [one, two, three], []],
    ['missing', 'no rows', expect.any(String), [], []],
  ])('%s, for %s', async (difference, _, id, rows, partialRows) => {
    const expected = { code: 'TABLE_DIFFERS', difference, key: { id } };
    expect(await refusalOf(verify({ rows, partialRows }))).toMatchObject(expected);
  });

  it('an endless stream of rows is refused and closed', async () => {
    let isClosed = false;
    async function* endless() {
      try {
        while (true) yield one;
      } finally {
        isClosed = true;
      }
    }
    expect([await codeOf(verify({ rows: endless() })), isClosed]).toEqual(['TABLE_DIFFERS', true]);
  });

  it('the message names no key or value, and explains a number', async () => {
    const { message } = await refusalOf(verify({ rows: [{ id: '4711', owner: 'SECRET' }] }));
    expect(message).not.toMatch(/4711|SECRET|number/);
    expect((await refusalOf(verify({ rows: [{ ...one, id: 1 }] }))).message).toContain('bigints');
  });
});

describe('an honest table that fails gets a remedy', async () => {
  const fields = { day: { type: 'date' }, due: { type: 'date' } } as const;
  const bookings = defineSchema({ name: 'bookings', version: 1, absence: 'vote', key: ['day'], fields });
  const row = { day: '2020-02-28', due: '2020-02-29' };
  const booked = await reconcile({ schema: bookings, datasets: { north: [row], south: [row] }, seed: 1 });
  const messageFor = async (given: object) => {
    const withRow = { rows: [given], partialRows: [], tree: booked.tree };
    return (await refusalOf(verifyTable(booked.manifest, booked.seal, withRow))).message;
  };

  it.each(['day', 'due'] as const)('for a Date in the field %s, and for its JSON', async (name) => {
    const date = new Date(row[name]);
    for (const value of [date, date.toJSON()])
      expect(await messageFor({ ...row, [name]: value })).toContain(`"${name}" has a Date`);
  });

  it('but another day does not, and only the name of a field is quoted', async () => {
    expect(await messageFor({ ...row, due: '2020-03-01' })).toMatch(/in the field "due"$/);
    expect(await messageFor({ ...row, SECRET: 'x' })).not.toContain('SECRET');
  });

  it('for a copy of the result, which has no tree', async () => {
    for (const copy of [{ ...result }, sent]) {
      expect((await refusalOf(verifyTable(manifest, seal, copy))).message).toContain('tree: result.tree');
      expect(await verifyTable(manifest, seal, { ...copy, tree: result.tree })).toMatchObject(SIZE);
    }
  });

  it('for the seal or a receipt of another manifest', async () => {
    const receipt = await booked.receipt({ key: { day: row.day } });
    for (const check of [
      () => verifyTable(manifest, booked.seal, booked),
      () => verifyReceipt(manifest, receipt),
    ])
      expect((await refusalOf(check())).message).toContain('successors');
  });
});

describe('another tree is refused', () => {
  it('if it is that of another run with the same rows', async () => {
    const other = await reconcile({ schema, datasets, seed: 3 });
    expect(await codeOf(verify({ tree: other.tree }))).toBe('RESULT_NOT_SEALED');
    expect(await codeOf(verifyTable(other.manifest, seal, table))).toBe('SEAL_WRONG_CONSORTIUM');
  });

  it('if it is longer, or of a later version', async () => {
    expect(await codeOf(verify({ tree: Buffer.concat([tree, Buffer.of(0)]) }))).toBe('RESULT_NOT_SEALED');
    const later = Buffer.concat([Buffer.from('concordat-tree 3\n'), tree.subarray(17)]);
    expect(await codeOf(verify({ tree: later }))).toBe('VERSION_UNSUPPORTED');
  });

  it('wherever it is cut, and whichever byte is changed', async () => {
    // The seal is verified only once, because its signatures would take most of the time.
    const inForce = readManifest(manifest, { bls: await loadBls(), identity });
    const parsed = readSeal(seal, inForce);
    const check = (bytes: Uint8Array) => codeOf(checkTable(inForce, parsed, { ...table, tree: bytes }));
    const versionAt = 'concordat-tree '.length;
    for (const [at, byte] of tree.entries()) {
      expect(await check(tree.subarray(0, at)), `cut at ${at}`).toBe('RESULT_NOT_SEALED');
      for (const mask of at === versionAt ? [0x80] : [0x01, 0x80]) {
        const changed = Uint8Array.from(tree).with(at, byte ^ mask);
        expect(await check(changed), `byte ${at}, mask ${mask}`).toBe('RESULT_NOT_SEALED');
      }
    }
  });

  it('before it is decoded, if it lists more rows than the seal has keys', async () => {
    // The list follows a line of 17 bytes and its own length.
    const inForce = readManifest(manifest, { bls: await loadBls(), identity });
    const listed = tree.subarray(21, 21 + tree.readUInt32BE(17));
    const list = decode(resultListCodec(schema), listed);
    const reachesRoots = (count: number) => {
      const rows = Array.from({ length: count }, () => list.rows[0]!);
      const forged = encode(resultListCodec(schema), { ...list, rows });
      const frames = [encode(u32, forged.length), forged];
      const input = { remaining: forged.length, read: () => frames.shift()! };
      const parsed = readSeal(seal, inForce);
      let hasComparedRoots = false;
      const watched = Object.defineProperty({ ...parsed }, 'base', {
        get() {
          hasComparedRoots = true;
          return parsed.base;
        },
      });
      expect(() => new TreeReader(inForce, watched, input, () => expect.unreachable('refused'))).toThrow(
        'refused',
      );
      return hasComparedRoots;
    };
    expect([reachesRoots(5), reachesRoots(6)]).toEqual([true, false]);
  });
});

describe('a malformed argument gets a typed error', () => {
  const NOT_LISTS = [undefined, null, 7, 'text', {}, Promise.resolve([])];
  const NOT_ROWS = [undefined, null, 7, '{}', ['1'], new Map()];
  const NOT_TREES = [...NOT_LISTS, [...tree], tree.buffer, new Uint16Array(4), ['text'], tree.toJSON()];

  it('in the table', async () => {
    const tables = [
      ...[undefined, null, 'text', [], sent],
      ...NOT_LISTS.flatMap((list) => [
        { ...table, rows: list },
        { ...table, partialRows: list },
      ]),
      ...NOT_ROWS.map((row) => ({ ...table, rows: [row] })),
      { ...table, rows: new Array(2 ** 32 - 1) },
      ...NOT_TREES.map((each) => ({ ...table, tree: each })),
    ];
    for (const [i, each] of tables.entries()) {
      const code = await codeOf(verifyTable(manifest, seal, each as TableWithTree));
      expect(code, `table ${i}`).toBe('ARGUMENT_WRONG_TYPE');
    }
  });

  it('in the documents', async () => {
    for (const each of [null, 'text', {}, []]) {
      expect(await codeOf(verifyTable(each, seal, table))).toBe('DOCUMENT_MALFORMED');
      expect(await codeOf(verifyTable(manifest, each, table))).toBe('DOCUMENT_MALFORMED');
    }
    const totals = { ...seal.totals, unanimous: 2 ** 40 };
    expect(await codeOf(verifyTable(manifest, { ...seal, totals }, table))).toBe('DOCUMENT_SUMMARY_MISMATCH');
  });

  it('in the options', async () => {
    const refusal = (options: unknown) => refusalOf(verifyTable(manifest, seal, table, options as never));
    for (const options of [null, { allowUncertified: 'no' }, { successors: {} }]) {
      expect((await refusal(options)).code).toBe('ARGUMENT_WRONG_TYPE');
    }
    expect((await refusal({ allowUncertifed: true })).message).toContain('allowUncertified');
  });
});

it.each(['rows', 'partialRows', 'tree'])(
  'a stream of %s that fails before it is read rejects the call, and does not end the process',
  async (member) => {
    const stream = createReadStream(new URL('no-such-file', import.meta.url));
    const check = verify({ [member]: stream });
    expect(stream.listenerCount('error')).toBeGreaterThan(0);
    await expect(check).rejects.toMatchObject({ code: 'ENOENT' });
  },
);

describe('with a reconcile function', () => {
  const first = perField('limit', (limits) => limits[0]!);
  const functionOf = (run: unknown) =>
    ({ name: 'first', version: 1, run }) as ReconcileFunction<typeof schema>;

  async function epochUnder(run: unknown) {
    await using consortium = await createTestConsortium({
      schema,
      banks: BANKS,
      records: datasets,
      profile: 'shared',
      reconcileFunction: functionOf(run),
    });
    const { manifest, seal, rows, partialRows, tree } = await consortium.runEpoch();
    return { manifest, seal, rows: await all(rows), partialRows, tree: Buffer.concat(await all(tree)) };
  }

  it('only the table after the function passes', async () => {
    const resolved = await reconcile({ schema, datasets, reconcileFunction: functionOf(first), seed: 1 });
    const check = (given: TableWithTree) => verifyTable(resolved.manifest, resolved.seal, given);
    expect(await check(resolved)).toMatchObject({
      rowCount: 4,
      partialRowCount: 0,
      resolution: { isCertified: true },
    });
    expect(await codeOf(check({ ...table, tree: resolved.tree }))).toBe('TABLE_DIFFERS');
  });

  it('a table without disputes needs no certificate', async () => {
    const equal = { north: copyWith(1), south: copyWith(1) };
    const idle = await reconcile({ schema, datasets: equal, reconcileFunction: functionOf(first), seed: 1 });
    expect(await verifyTable(idle.manifest, idle.seal, idle)).toMatchObject({ rowCount: 4 });
  });

  it('a seal without its certificate passes only if the caller allows that', async () => {
    // With the same seed, a function that fails leaves the same seal without its certificate.
    const after = await epochUnder(first);
    const before = await epochUnder(() => Promise.reject(new Error('no answer')));
    expect(after.seal.canonical.startsWith(before.seal.canonical.slice(0, -4))).toBe(true);

    const check = (given: TableWithTree, options = {}) =>
      verifyTable(after.manifest, before.seal, given, options);
    expect(await refusalOf(check(before))).toMatchObject({ code: 'RESOLUTION_UNCERTIFIED', epoch: 0 });
    expect(await check(before, { allowUncertified: true })).toMatchObject(SIZE);
    expect(await codeOf(check({ ...before, partialRows: [] }))).toBe('TABLE_DIFFERS');
    expect(await codeOf(verifyTable(after.manifest, after.seal, before))).toBe('RESULT_NOT_SEALED');
  });
});

it.each(['shared', 'private'] as const)(
  'each epoch of a bank passes only under its own seal, also across a change of manifest: %s',
  async (profile) => {
    const fields = { ...definition.fields, note: { type: 'string', optional: true } } as const;
    const voting = defineSchema({ ...definition, absence: 'vote' });
    const wider = defineSchema({ ...definition, absence: 'vote', version: 2, fields });
    let recordsOf = (_bank: string) => copyWith(1);
    const consortium = await createTestConsortium({
      schema: [voting, wider],
      banks: BANKS,
      profile,
      parameters: { statistics: 'none', delta: 100 },
      records: (bank) => recordsOf(bank),
    });
    onTestFinished(() => consortium.close());
    const first = await consortium.runEpoch();
    expect(JSON.parse(JSON.stringify(first))).not.toHaveProperty('tree');

    // Key 1 is removed. Key 2 becomes undecided, so the tree still has its last row.
    recordsOf = (bank) => copyWith(1).slice(bank === 'east' || bank === 'west' ? 1 : 2);
    const second = await consortium.runEpoch();
    const check = (given: TableWithTree) => verifyTable(second.manifest, second.seal, given);
    expect(await check(second)).toMatchObject({ epoch: 1, rowCount: 2, undecidedKeyCount: 1 });
    const withLastRow = { ...second, rows: [...(await all(second.rows)), two] };
    expect(await refusalOf(check(withLastRow))).toMatchObject({ difference: 'added', key: { id: '2' } });
    expect(await codeOf(check(first))).toBe('RESULT_NOT_SEALED');

    recordsOf = () => copyWith(1);
    await consortium.changeManifest({ schema: wider });
    const third = await consortium.runEpoch();
    expect(await verifyTable(third.manifest, third.seal, third)).toMatchObject({ epoch: 2, rowCount: 4 });
    expect(await codeOf(verifyTable(third.manifest, third.seal, { ...third, rows: first.rows }))).toBe(
      'TABLE_DIFFERS',
    );
    expect(await verifyTable(first.manifest, first.seal, first)).toMatchObject({ epoch: 0, rowCount: 4 });
  },
);
