import { describe, expect, it } from 'vitest';
import { nextSteps } from '../../../src/report/text/next-steps.js';
import { sampleBank } from '../html/sample-report.js';
import { counts, differences, found, mostly, report } from './findings-fixture.js';

const bank = (name: string, keys: number, ...fields: [string, number][]) => ({
  bank: name,
  keys,
  fields: fields.map(([field, count]) => ({ name: field, keys: count })),
});

describe('the advice on next steps', () => {
  it('says that nothing is left to do only if that is known', () => {
    expect(nextSteps(report(), found())).toEqual([
      'Nothing: the table is complete, and no bank is known to differ from it',
    ]);
    expect(nextSteps(report(), found({ differences: null })).join()).not.toMatch(/complete|no bank/);
  });

  it('is for every bank that differs, not only for the one with the most keys', () => {
    const steps = (...byBank: ReturnType<typeof bank>[]) =>
      nextSteps(report(), found({ differences: differences({ byBank }) }));
    expect(steps(bank('b', 40, ['city', 39], ['name', 2]))).toEqual([
      'Let b correct or explain the 40 rows on which it differs: city (39), name (2)',
    ]);
    expect(steps(bank('b', 2, ['city', 2]), bank('c', 1, ['city', 1]))).toEqual([
      'Let b (2 rows), c (1) correct or explain where they differ, in breaks.csv',
    ]);
    expect(nextSteps(report(), found({ differences: mostly })).join()).toContain('e (1) and 1 other bank');
  });

  it('names a bank that is proven faulty, and does not ask it to correct its data', () => {
    const perBank = [sampleBank('b', { state: 'faulty' })];
    const [read, others] = nextSteps(report({ perBank }), found({ differences: mostly }));
    expect(read).toBe('Read what is proven against b');
    expect(others).toMatch(/^Let c \(1 row\), d \(1\), e \(1\), f \(1\) correct/);
  });

  it('names the first few banks that dropped out or could not be compared', () => {
    const away = ['b1', 'b2', 'b3', 'b4', 'b5', 'b6'].map((id, i) =>
      sampleBank(id, { state: i % 2 === 0 ? 'silent' : 'behind' }),
    );
    const notCompared = [{ bank: 'b6', keys: 'all', cause: 'left-out' }] as const;
    expect(nextSteps(report({ perBank: away, notCompared }), found())).toEqual([
      expect.stringMatching(/^Find out why the records of b6 were not compared: /),
      'Find out why b1, b2, b3, b4 and 1 more did not take part to the end',
    ]);
  });

  it('in a bank’s report covers all of its own differences, and none of other banks', () => {
    const byBank = [bank('b', 3, ['qty', 1], ['records it lacks', 2]), bank('c', 9, ['qty', 9])];
    const told = (reportOf: string) =>
      nextSteps(report(), found({ differences: differences({ byBank, keys: 9 }), reportOf }));
    expect(told('b')).toEqual([
      'Correct or explain the 3 rows on which you differ: qty (1), records you lack (2)',
    ]);
    expect(told('a')).toEqual(['Nothing: the table is complete, and you hold nothing else']);
  });

  it('names the holders of unvouched keys, and tells a holder to ask the other banks', () => {
    const keys = counts({ unvouched: 5 });
    const unvouchedOf = [
      { name: 'd', keys: 4 },
      { name: 'c', keys: 1 },
    ];
    const told = (reportOf: string | null) =>
      nextSteps(
        report({ keys }),
        found({ differences: differences({ unvouched: 5, unvouchedOf }), reportOf }),
      );
    expect(told(null)).toEqual(['Ask d, c about 5 rows that the others lack, in breaks.csv']);
    expect(told('a')).toEqual(told(null));
    expect(told('d')).toEqual([
      'Ask the others why they lack 4 rows that you hold, in breaks.csv',
      'Ask c about 1 row that the others lack, in breaks.csv',
    ]);
  });

  it('names each bank whose claimed records were not opened, with the number of keys', () => {
    const open = report({ keys: counts({ disputed: 3, unresolved: 3 }) });
    const unopened = [{ bank: 'b', keys: 3 }];
    expect(nextSteps(open, found({ differences: differences({ unopened }) }))).toContain(
      'Ask b for its records of 3 disputed rows: it claims them, and they were not disclosed',
    );
    expect(nextSteps(open, found()).join()).not.toContain('not opened');
  });

  it('first suggests a lower limit if a bank’s unopened records could exceed one payload', () => {
    const firstStep = (keys: number) =>
      nextSteps(
        report({ keys: counts({ disputed: keys, unresolved: keys }) }),
        found({ differences: differences({ unopened: [{ bank: 'b', keys }] }) }),
      )[0];
    expect(firstStep(1100)).toMatch(/of b exceed 16 MiB.*lower --disclosure-rate-limit/);
    expect(firstStep(3)).not.toContain('16 MiB');
  });

  it('puts parse warnings before the differences that they may have caused', () => {
    const warnings = [{ field: 'city', banks: ['c'], text: 'Check whether city is read as it is meant' }];
    const [first, second] = nextSteps(report(), found({ differences: mostly, parseWarnings: warnings }));
    expect([first, second]).toEqual([warnings[0]!.text, expect.stringMatching(/^Let b /)]);
  });

  it('does not refer to the result files of a failed run', () => {
    const failed = report({ agreement: false, keys: counts({ unresolved: 5 }) });
    expect(nextSteps(failed, found()).join()).not.toContain('breaks.csv');
    const broken = report({ violations: ['x'], keys: counts({ unresolved: 5 }) });
    expect(nextSteps(broken, found()).join()).toContain('Do not use this result');
  });
});
