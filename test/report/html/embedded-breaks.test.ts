import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import { concerns } from '../../../src/corrections/own-breaks.js';
import { type PackedBreaks, packBreaks, unpackBreak } from '../../../src/report/html/breaks/packed.js';
import { scriptJson } from '../../../src/report/html/scripts.js';
import { type ShownBreak, shownBreak } from '../../../src/report/model/shown-break.js';
import { anyText } from '../../any-text.js';
import { type Rows, reconcileRows } from './break-files.js';
import { aBreak, scripts } from './report-page-fixture.js';

const folder = mkdtempSync(join(tmpdir(), 'concordat-embedded-'));
afterAll(() => rmSync(folder, { recursive: true }));

const unpacked = (packed: PackedBreaks): ShownBreak[] => packed.rows.map((row) => unpackBreak(packed, row));

it('packed breaks are the same when read back, whatever their texts', () => {
  const text = fc.option(anyText());
  const record = fc.array(fc.tuple(fc.constantFrom('a', 'b'), anyText()), { maxLength: 2 });
  const [held] = aBreak.sides;
  const side = fc.oneof(
    text.map((value) => ({ ...held, value })),
    record.map((record) => ({ ...held, record })),
  );
  const own = fc.record({
    key: text,
    id: text,
    agreed: text,
    agreedRecord: fc.option(record),
    difference: text,
    sides: fc.array(side, { maxLength: 2 }),
  });
  fc.assert(
    fc.property(fc.array(own), (all) => {
      const breaks = all.map((each) => ({ ...shownBreak(aBreak as never), ...each }) as ShownBreak);
      const json = scriptJson(packBreaks(breaks, Infinity, scriptJson));
      expect(unpacked(JSON.parse(json))).toEqual(breaks);
    }),
    { numRuns: 50, seed: 1 },
  );
});

it.each([
  ['divergent', 'field', ['outvoted']],
  ['unresolved', 'field', ['holder', 'outvoted']],
  ['unresolved', 'existence', ['holder', 'outvoted', 'lacking']],
  ['unvouched', 'existence', ['holder', 'outvoted']],
])('a break that is %s, about %s, concerns %j', (state, about, expected) => {
  const banks = ['holder', 'outvoted', 'lacking'];
  const sides = banks.map((bank) => ({ banks: [bank], hasRecord: bank !== 'lacking' }));
  const shown = { state, about, sides, dissenters: ['outvoted'] } as never;
  expect([...banks, 'silent'].filter((bank) => concerns(shown, bank))).toEqual(expected);
});

it.each([
  [['outvoted'], ['outvoted', 'hidden']],
  [[], ['hidden', 'near']],
])('a decided break with the dissenters %j concerns %j', (dissenters, expected) => {
  const sides = ['agreed', 'empty', 'hidden', 'near'].map((holds) => ({ banks: [holds], holds }));
  const shown = { state: 'divergent', about: 'field', sides, dissenters } as never;
  const banks = ['agreed', 'empty', 'outvoted', 'hidden', 'near'];
  expect(banks.filter((bank) => concerns(shown, bank))).toEqual(expected);
});

const ROWS: Rows = {
  ...Object.fromEntries([...'123456'].map((i) => [`same-${i}`, { all: ['1.00', 'same'] }])),
  lacked: { all: ['2.00', 'quiet'], east: null },
  mixed: { all: ['10.00', 'paid'], east: null, west: ['999.00', 'paid'] },
  outvoted: { all: ['3.00', 'fine'], west: ['3.00', 'secret-note'] },
  own: { all: ['4.00', 'fine'], south: ['4.50', 'fine'] },
  'secret-key': { all: null, west: ['5.00', 'secret-row'] },
  tie: { all: ['6.00', 'left'], east: ['6.00', 'right'], west: ['6.00', 'right'] },
};

describe('a report', () => {
  it.each([
    ['vote', 'shared'],
    ['vote', 'guarded'],
    ['abstain', 'private'],
  ])('for one bank embeds only what its other files hold, under %s and %s', async (absence, profile) => {
    const { markup, breaks } = await reconcileRows(
      folder,
      ROWS,
      absence,
      '--seed=1',
      '--for',
      'south',
      '--profile',
      profile,
    );
    const data = scripts(markup).find(({ attributes }) => attributes.includes('breaks-data'))!;
    const embedded = unpacked(JSON.parse(data.text).packed);
    expect(embedded.map(({ key, id }) => id ?? key)).toEqual(breaks.map(({ key }) => key));
    for (const [i, each] of embedded.entries()) {
      const line = Object.values(breaks[i]!).join('\n');
      JSON.stringify(each, (name, value) => {
        if (typeof value === 'string' && name !== 'holds') expect(line).toContain(value);
        return value;
      });
    }
    expect(markup).not.toMatch(/secret-(note|key|row)/);
    // The row is in the agreed table, and the bank's explain.jsonl names its holders.
    expect(markup.includes('lacked\n')).toBe(absence === 'abstain');
  });

  it('names the keys that each bank lacks under abstain', async () => {
    const { markup } = await reconcileRows(folder, ROWS, 'abstain', '--seed=1');
    const lists = [...markup.matchAll(/<summary>(\w+) lacks[^<]*<\/summary><pre>([^<]*)/g)];
    expect(Object.fromEntries(lists.map(([, bank, keys]) => [bank, keys!.trim().split('\n')]))).toEqual({
      north: ['secret-key'],
      south: ['secret-key'],
      east: ['lacked', 'mixed', 'secret-key'],
    });
  });
});
