import { describe, expect, it } from 'vitest';
import { summarise } from '../../../src/report/terminal/summary.js';
import { agreedTableClause, restOfRounds } from '../../../src/report/text/cost-words.js';
import { paintFor } from '../../../src/report/text/paint.js';
import { simulate } from '../../../src/sim/index.js';
import { page } from '../html/report-page-fixture.js';
import { sampleReport } from '../html/sample-report.js';

describe('the count of disclosed records', () => {
  it('comes with the agreed table, which an attacker can fetch although the count is zero', async () => {
    const data = { banks: 4, records: 200, divergence: 0, churn: 0, epochs: 2 };
    const { report } = await simulate({ ...data, profile: 'guarded', adversaries: ['base-beggar'] });
    expect(report.bytes.byStep['base-part']).toBeGreaterThan(0);
    const lines = summarise(report, 't', paintFor({}, {}));
    expect(lines.join('\n')).toMatch(/Disclosed +0 of 800 records.*agreed table/);
    expect(page(report)).toMatch(/of 800 records disclosed[^<]*agreed table/);
  });

  it('comes alone if there is no agreed table', () => {
    expect(agreedTableClause(sampleReport({ agreement: false, byEpoch: [] }))).toBe('');
    expect(agreedTableClause(sampleReport({ protocol: 'naive' }))).toBe('');
  });
});

it.each([
  [1, 'to agree; 12 to the signed result'],
  [2, 'to agree, after 1 change of leader; 12 to the signed result'],
  [3, 'to agree, after 2 changes of leader; 12 to the signed result'],
])('the rounds of a run with %i views name the changes of leader', (views, text) => {
  expect(restOfRounds(sampleReport({ views, roundsToSeal: 12 }))).toBe(text);
});
