import { describe, expect, it } from 'vitest';
import { defineSchema } from '../../../src/index.js';
import { dryRunDetails } from '../../../src/report/model/dry-run-report.js';
import { disputeFacts } from '../../../src/report/terminal/dispute-example.js';
import { planOnDatasets } from '../../../src/sim/simulate/datasets-plan.js';
import { runConsortium } from '../../../src/sim/simulate/measured-consortium.js';

/** Returns the example's lines for four banks with these cities and balances of account 7. They also outvote west on account 1. */
async function linesOn(versions: readonly (readonly [string, string])[], sensitive = false) {
  const schema = defineSchema({
    name: 'accounts',
    version: 1,
    absence: 'vote',
    key: ['account'],
    fields: {
      account: { type: 'integer', sensitive },
      city: { type: 'string', maxLength: 20 },
      balance: { type: 'decimal', scale: 2, resolve: 'majority', sensitive },
    },
  });
  const datasets = Object.fromEntries(
    ['north', 'south', 'east', 'west'].map((bank, i) => [
      bank,
      [
        { account: 1, city: bank === 'west' ? 'A' : 'B', balance: '1.00' },
        { account: 7, city: versions[i]![0], balance: versions[i]![1] },
      ],
    ]),
  );
  const finished = await runConsortium(await planOnDatasets({ schema, datasets }));
  return disputeFacts(dryRunDetails(finished, finished.report, null)).map(([, text]) => text);
}

const OSLO = ['Oslo', '40.00'] as const;
const TWO_SLIPS = [OSLO, OSLO, ['Bern', '40.00'], ['Oslo', '41.00']] as const;

describe('the example of a dispute', () => {
  it('says why the row is disputed, and gives the versions and the result of each field that differs', async () => {
    const [heading, ...fields] = await linesOn(TWO_SLIPS);
    expect(heading).toBe('for example account 7; too few agree on the whole row:');
    expect(fields).toEqual([
      'balance: 40.00 (3 banks), 41.00 (west) → 40.00',
      'city: Oslo (3 banks), Bern (east) → Oslo',
    ]);
  });

  it('claims no result for a tie', async () => {
    const [, field] = await linesOn([OSLO, OSLO, ['Bern', '40.00'], ['Bern', '40.00']]);
    expect(field).toMatch(/Oslo \(north, south\).* → unresolved$/);
    expect(field).toContain('Bern (east, west)');
  });

  it('hides sensitive keys and values', async () => {
    const lines = await linesOn(TWO_SLIPS, true);
    expect(lines).toHaveLength(3);
    expect(lines.join('\n')).not.toMatch(/7|40|41/);
  });

  it('is left out if every row has a clear majority', async () => {
    expect(await linesOn([OSLO, OSLO, OSLO, ['Bern', '41.00']])).toEqual([]);
  });
});
