// The law of unattended corrections, on whole nodes. After a bank has applied all `corrections`:
// - each value that they wrote is one that its owner or authority had in the latest epoch of which it was an input;
// - none has replaced a value that an epoch saw the bank enter by itself, unless that value was sealed since;
// - no row is gone that its owner's books still have.
// The judge knows every bank's true books and exports, and reads only the sealed rows. SEED chooses other histories.
import { isDeepStrictEqual } from 'node:util';
import { expect, it } from 'vitest';
import { type Correction, defineSchema } from '../../src/index.js';
import { createTestConsortium } from '../../src/testing/index.js';
import { Random } from '../../src/virtual/random.js';
import { sweep } from '../sweep.js';

const AUTHORITY = 'b';
const schema = defineSchema({
  name: 'directory',
  version: 1,
  absence: 'vote',
  key: ['id'],
  owner: { field: 'id', from: 1, to: 1 },
  fields: {
    id: { type: 'string' },
    state: { type: 'string' },
    rating: { type: 'string', resolve: { authority: [AUTHORITY] } },
  },
});
const FIELDS = ['state', 'rating'] as const;
const BANKS = [...'abcde'];
const OWNERS = [...'abc'];
/** This bank never enters anything, and applies its corrections every night. */
const FOLLOWER = 'e';
/** A key begins with its owner's name, or with `x` if it has none. Its number is its age in a window. */
const KEYS = [...OWNERS, 'x'].flatMap((code) => Array.from({ length: 12 }, (_, i) => `${code}${i}`));
const EPOCHS = 9;

type Field = (typeof FIELDS)[number];
type Row = Readonly<Partial<Record<Field, string>>>;
type Table = Map<string, Row>;

/** The exports of one epoch's inputs, and its sealed table. */
interface Night {
  readonly exports: Readonly<Record<string, Table | undefined>>;
  readonly sealed: Table;
}

/** Returns a field's value, or null for a missing row. */
const cell = (table: Table, id: string, field: Field) => (table.has(id) ? table.get(id)![field] : null);

function setRow(table: Table, id: string, row: Row | undefined): void {
  if (row) table.set(id, row);
  else table.delete(id);
}

/** Changes the books for one day: news, mostly at its source, and rows that a bank hears of late or goes back to. */
function passDay(random: Random, books: Record<string, Table>, past: readonly Record<string, Table>[]): void {
  const pick = <T>(items: readonly T[]): T => items[random.int(items.length)]!;
  const active = BANKS.filter((bank) => bank !== FOLLOWER);
  for (const id of KEYS) {
    const source = OWNERS.includes(id[0]!) ? id[0]! : AUTHORITY;
    const pickBank = () => (random.chance(0.6) ? source : pick(active));
    if (random.chance(0.25)) {
      const table = books[pickBank()]!;
      const value = `${id} of day ${past.length}`;
      const row = { state: value, rating: value, ...table.get(id), [pick(FIELDS)]: value };
      setRow(table, id, random.chance(0.15) ? undefined : row);
    }
    const reversing = pickBank();
    if (random.chance(0.12)) setRow(books[reversing]!, id, pick(past.slice(-3))[reversing]!.get(id));
    const late = pick(past.slice(-3))[pickBank()]!.get(id);
    const hearers = random.chance(0.12) ? active.filter(() => random.chance(0.6)) : [];
    for (const bank of hearers) setRow(books[bank]!, id, late);
  }
}

/** Returns whether an epoch saw a bank enter its present value by itself, and none has sealed that value since. */
function isOwnEntry(nights: readonly Night[], bank: string, id: string, field: Field): boolean {
  const value = cell(nights.at(-1)!.exports[bank]!, id, field);
  const before = nights.findLastIndex(
    ({ exports }) => exports[bank] && cell(exports[bank], id, field) !== value,
  );
  if (before < 0) return false;

  // A bank that takes the value which is sealed only follows. While an export is read, that is still the value of
  // the night before, which counts if the bank lagged with the same value on both nights.
  const old = cell(nights[before]!.exports[bank]!, id, field);
  const lags = (night: Night | undefined): boolean => {
    const table = night?.exports[bank];
    return !!table && cell(table, id, field) === old && cell(night.sealed, id, field) !== old;
  };
  const start = lags(nights[before - 1]) && lags(nights[before]) ? before - 1 : before;
  return nights.slice(start).every(({ sealed }) => cell(sealed, id, field) !== value);
}

function expectLawful({ type, key, agreed }: Correction, bank: string, nights: readonly Night[]): void {
  const id = key.id as string;
  const source = OWNERS.includes(id[0]!) ? id[0]! : AUTHORITY;
  const said = nights.findLast(({ exports }) => exports[source])!.exports[source]!;
  const written = FIELDS.filter((field) => type !== 'update' || field in agreed);
  if (id.startsWith('x')) expect([type, written], `a vote changes ${id}`).toEqual(['update', ['rating']]);
  for (const field of written) {
    const where = `${field} of ${id} at ${bank}, in epoch ${nights.length - 1}`;
    expect(agreed?.[field] ?? null, where).toBe(cell(said, id, field));
    expect(isOwnEntry(nights, bank, id, field), `an own entry is lost: ${where}`).toBe(false);
  }
}

/** Applies a correction if the books still have the offered row, and returns whether they had. */
function apply(table: Table, { type, key, offered, agreed }: Correction): boolean {
  const id = key.id as string;
  const held = table.get(id);
  if (!isDeepStrictEqual(held ? { ...held, id } : null, offered && { ...offered })) return false;
  const { id: _, ...row }: Row & { id?: unknown } = { ...offered, ...agreed };
  setRow(table, id, type === 'delete' ? undefined : row);
  return true;
}

const FIRST_SEED = Number(process.env.SEED ?? 1);
const seen = new Set<string>();

it.each(Array.from({ length: sweep(4, 24) }, (_, i) => FIRST_SEED + i))(
  'corrections write only the word of an owner or authority, and replace no own entry: seed %i',
  async (seed) => {
    const random = new Random(seed);
    const hasWindows = seed % 2 === 0;
    const hasBacklogs = seed % 4 >= 2;
    const first = KEYS.map((id): [string, Row] => [id, { state: 'first', rating: 'first' }]);
    const books = Object.fromEntries(BANKS.map((bank) => [bank, new Map(first)]));
    let exports: Night['exports'] = {};
    await using consortium = await createTestConsortium({
      schema,
      banks: BANKS,
      owners: Object.fromEntries(OWNERS.map((bank) => [bank, [bank]])),
      profile: seed % 3 === 0 ? 'guarded' : 'shared',
      seed,
      config: { masterTable: !hasWindows, minRows: 0 },
      parameters: hasBacklogs ? { disclosureRateLimit: 4 } : {},
      records: (bank) => [...(exports[bank] ?? [])].map(([id, row]) => ({ id, ...row })) as never,
    });

    const nights: Night[] = [];
    const past = [structuredClone(books)];
    const unread = Object.fromEntries(BANKS.map((bank): [string, number[]] => [bank, []]));
    let down: string | undefined;
    for (let epoch = 0; epoch < EPOCHS; epoch++) {
      if (epoch > 0) passDay(random, books, past);
      past.push(structuredClone(books));
      const returning = down;
      down = epoch % 3 === 2 ? BANKS[random.int(BANKS.length - 1)] : undefined;
      const inputs = BANKS.filter((bank) => bank !== down);
      const exportOf = (bank: string): [string, Table] => {
        // Each bank's window moves by a row every third night, and some a night early.
        const start = hasWindows && epoch > 0 ? Math.floor((epoch + random.int(2)) / 3) : 0;
        return [bank, new Map([...books[bank]!].filter(([id]) => Number(id.slice(1)) >= start))];
      };
      exports = Object.fromEntries(inputs.map(exportOf));
      if (returning) await consortium.restart(returning);
      if (down) consortium.crash(down);
      const { rows, partialRows } = await consortium.runEpoch();
      const sealed: Table = new Map(partialRows!.map((row) => [row.id!, row]));
      for await (const row of rows!) sealed.set(row.id, row);
      nights.push({ exports, sealed });

      for (const bank of inputs) {
        unread[bank]!.push(epoch);
        await consortium.banks[bank]!.result(epoch);
        // A service that was down works through all the results that it has missed.
        if (bank !== FOLLOWER && random.chance(0.3)) continue;
        for (const missed of unread[bank]!.splice(0)) {
          const { corrections, overwrites } = await consortium.banks[bank]!.result(missed);
          for await (const { heldBack } of overwrites!) seen.add(heldBack!);
          for await (const correction of corrections!) {
            if (!apply(books[bank]!, correction)) continue;
            const { type, key, decidedBy } = correction;
            seen.add(`${type} by ${decidedBy}`);
            expectLawful(correction, bank, nights);
            if (type === 'delete' && hasWindows)
              expect.fail(`${bank} deletes ${key.id}, which may have aged out`);
          }
        }
      }

      // The law would also hold for empty lists, so a bank that only follows must have every owner's rows.
      for (const owner of hasWindows || hasBacklogs ? [] : OWNERS.filter((each) => each !== down)) {
        for (const [id, row] of [...exports[owner]!].filter(([id]) => id.startsWith(owner))) {
          expect(books[FOLLOWER]!.get(id), `${id} in epoch ${epoch}`).toEqual(row);
        }
      }
    }
  },
);

it('the histories have had every kind of correction, and the common reasons for an overwrite', () => {
  const kinds = ['insert by owner', 'update by owner', 'delete by owner', 'update by authority'];
  const reasons = ['outdated', 'pending', 'no-master-table', 'vote', 'standing'];
  expect([...seen]).toEqual(expect.arrayContaining([...kinds, ...reasons]));
});
