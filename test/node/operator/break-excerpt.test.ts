import { describe, expect, it, vi } from 'vitest';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { concerns } from '../../../src/corrections/own-breaks.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { finish } from '../../../src/data/steps.js';
import { breakExcerpt } from '../../../src/node/operator/break-excerpt.js';
import {
  breakOutlinesIn,
  OutcomeLines,
  reportedOutcomeOf,
  storedRowFinder,
} from '../../../src/node/results/outcome-lines.js';
import { reconcileByRules } from '../../../src/protocol/model/outcome/outcome.js';
import { sortedBreaks } from '../../../src/report/model/break-order.js';
import { nameOutcome } from '../../../src/report/model/outcome-details.js';
import { shownBreak } from '../../../src/report/model/shown-break.js';
import { Random } from '../../../src/virtual/random.js';
import { requestOf } from '../../protocol/model/outcome/reconcile-fixture.js';

/** Stores the outcome of four tables, in which each bank lacks or alters a fifth of 400 rows. */
function storedOutcome(isKeySensitive: boolean) {
  const schema = defineSchema({
    name: 'accounts',
    version: 1,
    absence: 'vote',
    key: ['id'],
    fields: { id: { type: 'integer', sensitive: isKeySensitive }, owner: { type: 'string' } },
  });
  const random = new Random(7);
  const ids = Array.from({ length: 400 }, (_, id) => BigInt(id));
  const tables = [0, 1, 2, 3].map(() =>
    ids.filter(() => !random.chance(0.2)).map((id) => [id, random.chance(0.2) ? '"keyDigest":' : 'Ada']),
  );
  const outcome = reconcileByRules(
    requestOf(schema, 1, tables, { opened: (row) => row.classification.class === 'disputed' }),
  );
  const encoded = new OutcomeLines(outcome);
  const lines = finish(encoded.encode());
  const stored = { lines, ids: finish(encoded.arrange(lines, null)).ids, base: outcome.base, key: null };
  const banks = [...new Set(outcome.breaks.flatMap(({ holders }) => holders))].map((id) => ({ id }));
  return { outcome, stored, manifest: { schema, banks } as unknown as Manifest };
}

describe.each([false, true])('the excerpt of stored breaks (sensitive key: %s)', (isKeySensitive) => {
  const { outcome, stored, manifest } = storedOutcome(isKeySensitive);
  const bank = manifest.banks[0]!.id;

  it('has the counts and the first breaks of the whole report', () => {
    const all = sortedBreaks(nameOutcome(manifest.schema, finish(reportedOutcomeOf(outcome, stored))).breaks);
    const groupOf = (isOwn: boolean) => {
      const breaks = all.filter((each) => concerns(each, bank) === isOwn);
      expect(breaks.length).toBeGreaterThan(50);
      return { count: breaks.length, first: breaks.slice(0, 50).map(shownBreak) };
    };

    const excerpt = finish(breakExcerpt(manifest, bank, breakOutlinesIn(stored), storedRowFinder(stored)));

    expect(excerpt).toMatchObject({ own: groupOf(true), others: groupOf(false) });
  });

  it('decodes only the breaks that it shows', () => {
    const known = [...breakOutlinesIn(stored)].filter(({ values }) => values !== null);
    const decoders = known.map((outline) => vi.spyOn(outline, 'decode'));

    finish(breakExcerpt(manifest, bank, known, storedRowFinder(stored)));

    expect(known.length).toBeGreaterThan(250);
    expect(decoders.filter(({ mock }) => mock.calls.length > 0)).toHaveLength(100);
  });
});
