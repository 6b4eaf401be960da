// Sources in which a bad row hides more than one bad value, so that no placeholder may stand for it, and nodes whose bad rows
// outlast their manifest.

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseSchema } from '../../src/data/definition/schema-json.js';
import { allowsPlaceholders } from '../../src/data/records/unreadable.js';
import { reconcile } from '../../src/reconcile.js';
import { defineDialect, openSource, readSource } from '../../src/sources/index.js';
import { createTestConsortium } from '../../src/testing/test-consortium.js';
import { attackTitled } from './attack.js';

const INTEGER = { type: 'integer' };
const ROWS = { name: 'rows', version: 1, absence: 'vote', key: ['k'] };
const schema = parseSchema({
  ...ROWS,
  fields: { k: INTEGER, name: { type: 'string', maxLength: 20 }, v: INTEGER },
});
const numbered = parseSchema({
  ...ROWS,
  key: ['k', 'n'],
  occurrence: 'n',
  fields: { k: INTEGER, n: INTEGER, v: INTEGER },
});
const LIMIT = 2;

/** Returns whether a bank may offer a file, with placeholders for its bad rows. */
async function isOffered(text: string, dialect = {}, under = schema): Promise<boolean> {
  const folder = mkdtempSync(join(tmpdir(), 'unreadable-rows-'));
  try {
    const file = join(folder, 'export.txt');
    writeFileSync(file, text);
    const source = await openSource(file, { dialect: defineDialect(dialect) });
    const { dataset } = await readSource(under, source, { skipBadRows: true });
    return allowsPlaceholders(dataset, LIMIT);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Checks that a file is refused, although a similar one with only a bad value is offered. */
async function expectRefused(similar: string, text: string, dialect = {}): Promise<void> {
  assert.ok(await isOffered(similar, dialect), 'a bad value keeps its bank out');
  assert.ok(!(await isOffered(text, dialect)), 'the file is offered');
}

const BAD_VALUE = 'k,name,v\n1,desk,x\n2,lamp,2\n';
const FIXED_WIDTH = { fixedWidth: { positions: { k: [1, 1], name: [2, 5], v: [6, 8] } } };

/** Runs nodes that all keep a bad row while their indices shift. Then the term is removed, while one still has it. */
async function changeManifests(): Promise<void> {
  const accused: unknown[] = [];
  const log = (fields: Readonly<Record<string, unknown>>, event: string): void => {
    if (event === 'evidence') accused.push(fields.peer);
  };
  let values: Readonly<Record<string, number>> = {};
  await using consortium = await createTestConsortium({
    schema,
    banks: [...'bcde'],
    profile: 'shared',
    seed: 1,
    parameters: { maxUnreadableRows: 1 },
    records: (bank) => [
      { k: 1, name: 'desk', v: values[bank] ?? 'x' },
      { k: 2, name: 'lamp', v: 2 },
    ],
    logger: { debug: log, info: log, warn: log, error: log },
  });
  const expectEpoch = async (cause: string, banks: string): Promise<void> => {
    const result = await consortium.runEpoch();
    assert.deepEqual(accused, [], 'an honest bank is accused');
    const named = result.notCompared.map((each) => `${each.bank} ${each.cause}`);
    assert.deepEqual(
      named,
      [...banks].map((bank) => `${bank} ${cause}`),
    );
    const keys = [];
    for await (const { k } of result.rows!) keys.push(k);
    assert.deepEqual(keys, [2n]);
  };

  await expectEpoch('unreadable', 'bcde');
  await consortium.changeManifest({ add: ['a'] });
  await consortium.restart('c');
  await expectEpoch('unreadable', 'abcde');
  await consortium.changeManifest({ remove: ['b'] });
  await expectEpoch('unreadable', 'acde');

  // The other banks dispute the key, so that a placeholder of c would be opened.
  values = { a: 1, d: 2, e: 3 };
  await consortium.changeManifest({ terms: { maxUnreadableRows: 0 } });
  await expectEpoch('left-out', 'c');
}

export const UNREADABLE_ROW_ATTACKS: Readonly<Record<string, () => Promise<void>>> = {
  'a key cannot be read': () => expectRefused(BAD_VALUE, `${BAD_VALUE}x,pen,3\n4,ink,4\n`),
  'a row has too few cells': () => expectRefused(BAD_VALUE, `${BAD_VALUE}3,pen\n4,ink,4\n`),
  'a line of fixed width ends within a number': () =>
    expectRefused('1desk00x\n2lamp002\n', '1desk00\n2lamp002\n', FIXED_WIDTH),
  'stray quotes join three rows': () =>
    expectRefused(BAD_VALUE, 'k,name,v\n1,"27 inch,1\n2,lamp,2\n3,15 inch",3\n4,ink,4\n', {
      multilineCells: true,
    }),
  'a file is cut within its last row': () =>
    expectRefused('k,name,v\n1,desk,1\n2,lamp,-\n', 'k,name,v\n1,desk,1\n2,lamp,-'),
  'two bad rows have one key': () => expectRefused(BAD_VALUE, `${BAD_VALUE}1,pen,y\n4,ink,4\n`),
  'a bad row has the key of a good one': () => expectRefused(BAD_VALUE, `${BAD_VALUE}1,pen,3\n4,ink,4\n`),
  'a file has more bad rows than the limit': () =>
    expectRefused(`${BAD_VALUE}3,pen,y\n4,ink,4\n`, `${BAD_VALUE}3,pen,y\n4,ink,z\n5,cup,5\n`),
  'a bad row would have to be numbered': async () => {
    assert.ok(!(await isOffered('k,v\n1,x\n2,2\n', {}, numbered)), 'the file is offered');
  },
  "a program's bad row has the key of a good one": async () => {
    const good = { k: 1, name: 'desk', v: 1 };
    const datasets = { a: [{ ...good, v: 'x' }, good], b: [good] };
    const refusal = await reconcile({ schema, datasets, seed: 1, maxUnreadableRows: LIMIT }).then(
      () => null,
      ({ code }) => code,
    );
    assert.equal(refusal, 'DATASET_ROW_INVALID', 'the rows are offered');
  },
  'bad rows outlast changes of the members and the term': changeManifests,
};

/** Runs an attack, and rejects if it breaks a rule. */
export const attack = (title: string): Promise<void> => attackTitled(UNREADABLE_ROW_ATTACKS, title)();
