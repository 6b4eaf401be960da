import { expect, it } from 'vitest';
import { correctionLists } from '../../src/corrections/lists.js';
import { finish } from '../../src/data/steps.js';
import { defineSchema } from '../../src/index.js';

const fields = { id: { type: 'string' } } as const;
const schema = defineSchema({ name: 'ids', version: 1, absence: 'vote', key: ['id'], owner: 'id', fields });

/** Returns the breaks of a row that west holds, and that its owner lacks. */
function surplusRow(owner: string, id: string) {
  const entry = { values: [id] };
  const sides = [
    { banks: ['west'], holds: 'other', entry },
    { banks: [owner], holds: 'agreed', entry: null },
  ];
  const parties = { owner, holders: ['west'], dissenters: ['west'], sides };
  return { breaks: [{ state: 'divergent', about: 'existence', field: null, entry, ...parties }] };
}

/** Returns why west's deletes wait: two of north's rows and one of south's, which own ten rows each. */
function reasonsIf(facts: { readonly omittedKeys?: number; readonly isFiltered?: boolean }) {
  // Among so many owners, a result describes only two differences of each.
  const owners = {
    banks: ['north', 'south'],
    members: { length: 2 ** 17 },
    ofRecord: ([bank]: number[]) => bank,
  };
  const rows = Array.from({ length: 20 }, (_, i) => ({ bytes: [i % 2] }));
  const base = { summary: { root: new Uint8Array(32), rows: rows.length }, suspended: [], rows: () => rows };
  const keys = [surplusRow('north', 'a'), surplusRow('north', 'b'), surplusRow('south', 'c')];
  const part = {
    manifest: { schema, size: 3, faults: 0, owners },
    epoch: 1,
    result: { base, list: { rows: [] }, keys },
    masterTable: true,
    isFiltered: facts.isFiltered,
  };
  const notCompared = facts.omittedKeys
    ? [{ bank: 'west', keys: facts.omittedKeys, cause: 'copy' as const }]
    : [];
  const table = { bank: 'west', parts: () => [part as never], notCompared, isLatest: () => true };
  const { summary } = finish(correctionLists(table));
  return summary.isKnown && summary.heldBack;
}

it('holds back the deletes of only that owner whose differences a result does not all describe', () => {
  expect(reasonsIf({})).toEqual({ standing: 3 });
  expect(reasonsIf({ omittedKeys: 5 })).toEqual({ pending: 2, standing: 1 });
});

it('holds back an owner’s deletes at a bank with a filter', () => {
  expect(reasonsIf({ isFiltered: true })).toEqual({ filter: 3 });
});
