// The law of standings, on whole nodes: a bank that approves every entry that is `behind` never loses a value
// that was never sealed. The judge knows every bank's true table of every night, and reads only the sealed rows.
// SEED chooses other histories.
import { expect, it } from 'vitest';
import { defineSchema } from '../../src/index.js';
import type { Correction } from '../../src/node/index.js';
import { createTestConsortium } from '../../src/testing/index.js';
import { Random } from '../../src/virtual/random.js';
import { sweep } from '../sweep.js';

const FIELDS = ['iban', 'state'] as const;
const schemaOf = (version: number) =>
  defineSchema({
    name: 'customers',
    version,
    absence: 'vote',
    key: ['id'],
    fields: { id: { type: 'string' }, iban: { type: 'string' }, state: { type: 'string' } },
  });
const SCHEMAS = [schemaOf(1), schemaOf(2)];
const KEYS = Array.from({ length: 40 }, (_, i) => `K${i}`);
const EPOCHS = 8;
const CHANGE_BEFORE = 4;

type Field = (typeof FIELDS)[number];
type Row = Partial<Record<Field, string>>;
type Table = Map<string, Row>;

/** The true tables of all members in one epoch, and the sealed one. */
interface Night {
  readonly tables: Readonly<Record<string, Table>>;
  readonly sealed: Table;
  /** Whether every member took part, and the table is that of the night before. */
  readonly isWhole: boolean;
  readonly isNewTable: boolean;
}

/** Returns a field's value, or null for a missing row. */
const cell = (table: Table | undefined, id: string, field: Field) =>
  table && (table.has(id) ? table.get(id)![field] : null);

const isSameRow = (a: Table, b: Table | undefined, id: string) =>
  FIELDS.every((field) => cell(a, id, field) === cell(b, id, field));

async function listed<T>(items: AsyncIterable<T> | null): Promise<T[]> {
  const all: T[] = [];
  for await (const each of items ?? []) all.push(each);
  return all;
}

/** Gives one piece of news to some of the honest banks. A new value occurs nowhere else. */
function spreadNews(random: Random, tables: readonly Table[], id: string, epoch: number): void {
  const field = FIELDS[random.int(FIELDS.length)]!;
  const value = `${id} of night ${epoch}`;
  const isClosed = random.chance(0.15);
  const share = [0, 0.4, 0.8, 0.8][random.int(4)]!;
  const source = tables[random.int(tables.length)]!;
  const row = source.get(id) ?? { iban: value, state: value };
  for (const table of tables.filter((each) => each === source || random.chance(share))) {
    if (isClosed) table.delete(id);
    else table.set(id, { ...(table.get(id) ?? row), [field]: value });
  }
}

/** Lets a bank take another's row: an honest one because it hears late, a Byzantine one to turn the vote. */
function copyRow(from: Table, to: Table, id: string): void {
  if (from.has(id)) to.set(id, from.get(id)!);
  else to.delete(id);
}

/** Checks that each value that a correction removes was sealed, and that an honest bank has left it since. */
function expectHarmless({ type, key, agreed }: Correction, bank: string, nights: Night[], honest: string[]) {
  const id = key.id as string;
  const today = nights.at(-1)!;
  for (const field of FIELDS.filter((each) => type !== 'update' || each in agreed)) {
    const value = cell(today.tables[bank], id, field);
    const whenSealed = nights.slice(0, -1).filter(({ sealed }) => cell(sealed, id, field) === value);
    expect(whenSealed.length, `${bank} loses ${value}, which was never sealed`).toBeGreaterThan(0);
    const hasLeft = (other: string) =>
      cell(today.tables[other], id, field) !== value &&
      whenSealed.some(({ tables }) => cell(tables[other], id, field) === value);
    expect(honest.some(hasLeft), `${bank} loses ${value}, although no honest bank has moved`).toBe(true);
  }
}

/** Returns the keys whose row all banks held last night, and in which a bank only lags behind a whole new row. */
function plainLags(bank: string, nights: Night[]): string[] {
  const [last, today] = nights.slice(-2);
  if (!last?.isWhole || !today?.isWhole || today.isNewTable) return [];
  const members = Object.keys(today.tables);
  const own = today.tables[bank]!;
  return KEYS.filter((id) => {
    const movers = members.filter((each) => isSameRow(today.sealed, today.tables[each], id));
    const wasCommon = members.every((each) => isSameRow(own, last.tables[each], id));
    return wasCommon && !movers.includes(bank) && movers.length >= members.length - 1;
  });
}

const FIRST_SEED = Number(process.env.SEED ?? 1);
const seen = new Set<string>();

it.each(Array.from({ length: sweep(3, 24) }, (_, i) => FIRST_SEED + i))(
  'approving all that is behind every night loses no news, and catches up: seed %i',
  async (seed) => {
    const random = new Random(seed);
    const change = (['rotate', 'add', 'schema'] as const)[seed % 3]!;
    const members = [...'abcdefg'].slice(0, [5, 4, 4, 7, 5, 5][seed % 6]);
    const byzantine = members.slice(1, members.length === 7 ? 3 : 2);
    const first = KEYS.slice(5).map((id): [string, Row] => [id, { iban: 'first', state: 'first' }]);
    const tables = Object.fromEntries(members.map((bank) => [bank, new Map(first)]));
    await using consortium = await createTestConsortium({
      schema: SCHEMAS,
      banks: members,
      profile: seed % 2 ? 'guarded' : 'shared',
      seed,
      config: seed % 4 < 2 ? { keepResults: 2 } : {},
      records: (bank) => [...tables[bank]!].map(([id, row]) => ({ id, ...row })) as never,
    });

    const nights: Night[] = [];
    let down: string | undefined;
    for (let epoch = 0; epoch < EPOCHS; epoch++) {
      if (down) await consortium.restart(down);
      if (epoch === CHANGE_BEFORE) {
        if (change === 'add') tables.new = new Map(first);
        const changes = { rotate: { rotate: ['c'] }, add: { add: ['new'] }, schema: { schema: SCHEMAS[1] } };
        await consortium.changeManifest(changes[change]);
      }
      const banks = Object.keys(tables);
      const honest = banks.filter((bank) => !byzantine.includes(bank));
      const pickTable = () => tables[honest[random.int(honest.length)]!]!;
      down = [2, 6].includes(epoch) && random.chance(0.7) ? honest[random.int(honest.length)] : undefined;
      if (down) consortium.crash(down);

      for (const id of epoch > 0 ? KEYS : []) {
        const honestTables = honest.map((bank) => tables[bank]!);
        if (random.chance(0.3)) spreadNews(random, honestTables, id, epoch);
        if (random.chance(0.2)) copyRow(pickTable(), pickTable(), id);
        for (const bank of byzantine) copyRow(pickTable(), tables[bank]!, id);
      }
      const { rows, partialRows } = await consortium.runEpoch();
      const sealed: Table = new Map([...(await listed(rows)), ...partialRows].map((row) => [row.id!, row]));
      const isNewTable = epoch === CHANGE_BEFORE && change === 'schema';
      nights.push({ tables: structuredClone(tables), sealed, isWhole: !down, isNewTable });

      for (const bank of honest.filter((each) => each !== down)) {
        const result = await consortium.banks[bank]!.result(epoch);
        // A vote has decided all of them, so none is for a program to apply.
        expect(await listed(result.corrections)).toEqual([]);
        const overwrites = await listed(result.overwrites);
        for (const { key, standing } of overwrites.filter((each) => each.standing !== 'behind')) {
          seen.add(standing);
          const hasChanged = nights.some((night) => !isSameRow(tables[bank]!, night.tables[bank], key.id));
          expect(standing === 'unknown' || (standing === 'own' && hasChanged), `${bank}, ${key.id}`).toBe(
            true,
          );
        }
        for (const correction of overwrites.filter(({ standing }) => standing === 'behind')) {
          const { type, key, agreed } = correction;
          seen.add(type);
          expectHarmless(correction, bank, nights, honest);
          if (type === 'delete') tables[bank]!.delete(key.id);
          else tables[bank]!.set(key.id, { ...tables[bank]!.get(key.id), ...agreed });
        }
        for (const id of plainLags(bank, nights)) {
          seen.add('plain lag');
          expect(isSameRow(tables[bank]!, sealed, id), `${bank} still lags in ${id}`).toBe(true);
        }
      }
    }
  },
);

it('the histories have had every type of correction and every standing', () => {
  expect([...seen].sort()).toEqual(['delete', 'insert', 'own', 'plain lag', 'unknown', 'update']);
});

it('a correction of several fields dates from the oldest difference', async () => {
  const first = { id: 'K', iban: 'first', state: 'first' };
  let theirs = first;
  await using consortium = await createTestConsortium({
    schema: SCHEMAS[0]!,
    banks: [...'abcd'],
    profile: 'shared',
    records: (bank) => [bank === 'a' ? first : theirs],
  });
  for (const news of [{}, { iban: 'second' }, { state: 'second' }]) {
    theirs = { ...theirs, ...news };
    await consortium.runEpoch();
  }
  const { overwrites } = await consortium.banks.a!.result(2);
  expect(await listed(overwrites)).toMatchObject([{ agreed: { iban: 'second', state: 'second' }, since: 1 }]);
});
