import { describe, expect, it } from 'vitest';
import type { NotCompared } from '../../../src/index.js';
import type { Report } from '../../../src/report/model/report.js';
import { summarise } from '../../../src/report/terminal/summary.js';
import { type Findings, rowsInWords, verdictOf } from '../../../src/report/text/findings.js';
import { widthOf } from '../../../src/report/text/layout.js';
import { paintFor } from '../../../src/report/text/paint.js';
import { outside, page } from '../html/report-page-fixture.js';
import { sampleBank } from '../html/sample-report.js';
import { counts, differences, found, mostly, report } from './findings-fixture.js';

const plain = paintFor({ isTTY: false }, {});
const doubting = (cause: NotCompared['cause'], keys = 3) => ({ notCompared: [{ bank: 'a', keys, cause }] });

describe('the verdict on a run', () => {
  it('is good if everything is agreed and no row was left out', () =>
    expect(verdictOf(report(), found())).toEqual({ tone: 'good', mark: '✔', text: 'agreed' }));

  it.each<[string, Partial<Report>, Partial<Findings>, string]>([
    ['unresolved keys', { keys: counts({ unresolved: 1 }) }, {}, 'agreed, 1 row unresolved'],
    [
      'unvouched keys',
      { keys: counts({ unvouched: 2 }) },
      { differences: differences({ unvouched: 2 }) },
      'agreed, 2 rows with too few holders',
    ],
    ['rows left out', doubting('skipped'), {}, 'agreed, 3 rows left out'],
    ['repeated rows', doubting('repeated'), {}, 'agreed, 3 rows repeated'],
    ['other spellings', doubting('key-spelling'), {}, 'agreed, 3 keys written differently'],
    ['a field without a column', doubting('no-column'), {}, 'agreed, 1 field in no file'],
    ['nothing in any file', { keys: counts({ total: 0 }) }, {}, 'agreed, the table is empty'],
    ['no row', {}, { differences: differences({ rows: 0 }) }, 'agreed, the table is empty'],
  ])('is a warning with %s', (_, changes, others, text) => {
    expect(verdictOf(report(changes), found(others))).toEqual({ tone: 'odd', mark: '!', text });
    const lines = summarise(report(changes), 't', plain, found(others)).join('\n');
    expect(lines).toContain(`! ${text}`);
    expect(lines).not.toContain('✔');
    const markup = outside(page(report(changes), { differences: differences(), ...others }));
    expect(markup).not.toContain('✔');
  });

  it('does not depend on warnings, which only explain breaks', () => {
    const parseWarnings = [{ field: 'amount', banks: ['a'], text: 'Check the amounts' }];
    const findings = found({ differences: differences({ breaks: 2 }), parseWarnings });
    expect(verdictOf(report(), findings).text).toBe('agreed, 2 breaks');
  });

  it('is bad without agreement, or with a violation', () => {
    expect(verdictOf(report({ agreement: false }), found()).mark).toBe('✘');
    expect(verdictOf(report({ violations: ['x'] }), found()).tone).toBe('bad');
  });
});

describe('the first screen', () => {
  it('shows the rows, the open keys, the banks and fields that differ most, and the next steps', () => {
    const keys = counts({ total: 100, unresolved: 2, unvouched: 3 });
    const lines = summarise(
      report({ keys }),
      'accounts',
      plain,
      found({ differences: { ...mostly, rows: 97, rowsAgreed: 95, unvouched: 3 } }),
      { verbose: true },
    );
    for (const line of lines) expect(widthOf(line)).toBeLessThanOrEqual(80);
    const screen = lines
      .slice(
        0,
        lines.findIndex((line) => line.startsWith('  Keys')),
      )
      .join(' ')
      .replace(/\s+/g, ' ');
    for (const part of [
      'Rows 95 agreed, 2 in part, 3 not agreed',
      'Differences b on 40 rows: city (39)',
      'and 2 other banks',
      'Tolerated 12 values of amount within tolerance of the agreed ones: no breaks',
      'Next 2 rows have no agreed value: see the top of breaks.csv',
      'Ask the holders about 3 rows that the others lack, in breaks.csv',
      'Let b (40 rows), c (1), d (1), e (1) and 1 other bank correct or explain where they differ',
    ])
      expect(screen).toContain(part);
  });

  it('of the HTML page shows the same findings, with the costs further down', () => {
    const markup = outside(page(report({ keys: counts({ unresolved: 2 }) }), { differences: mostly }));
    const [head, rest] = markup.split('<main');
    for (const part of ['rows agreed', 'rows unresolved', 'b differs, more than any other: city (39)'])
      expect(head).toContain(part);
    expect(head).toContain('2 rows have no agreed value: see the top of breaks.csv');
    expect(head).not.toMatch(/to agree|in the certificate/);
    expect(rest).toContain('to agree');
  });

  it('moves the verdict to its own line if it does not fit beside the title', () => {
    const keys = counts({ unresolved: 123_456 });
    const lines = summarise(
      report({ keys, ...doubting('skipped', 123_456) }),
      'title '.repeat(20),
      plain,
      found(),
    );
    for (const line of lines) expect(widthOf(line)).toBeLessThanOrEqual(80);
    expect(lines).toContain('  ! agreed, 123,456 rows unresolved, 123,456 rows left out');
  });

  it('wraps a verdict with many doubts', () => {
    const causes = ['key-spelling', 'skipped', 'repeated', 'no-column'] as const;
    const notCompared = causes.flatMap((cause) => doubting(cause, 123_456).notCompared);
    for (const line of summarise(report({ notCompared }), 't', plain, found()))
      expect(widthOf(line)).toBeLessThanOrEqual(80);
  });

  it('labels a bank "outlier", because "divergent" describes keys', () => {
    const perBank = [sampleBank('a', { state: 'divergent' })];
    expect(summarise(report({ perBank }), 't', plain).join('\n')).toContain('≠ outlier');
    const banks = /<section id="banks".*?<\/section>/s;
    expect(banks.exec(outside(page(report({ perBank }))))![0]).not.toContain('divergent');
  });
});

describe('rows', () => {
  it('are agreed only where every field is', () =>
    expect(
      rowsInWords(report({ keys: counts({ unresolved: 2 }) }), differences({ rows: 9, rowsAgreed: 7 })),
    ).toBe('7 agreed, 2 in part'));

  it('distinguish open keys from keys that were agreed not to exist', () => {
    const keys = counts({ total: 12, unresolved: 1, unvouched: 1 });
    expect(rowsInWords(report({ keys }), differences({ rows: 9, rowsAgreed: 9, unvouched: 1 }))).toBe(
      '9 agreed, 2 not agreed; 1 more was voted out',
    );
    const none = differences({ rows: 10, rowsAgreed: 9, unvouched: 1 });
    expect(rowsInWords(report({ keys }), none)).toBe(
      '9 agreed, 1 in part, 1 not agreed; 1 more was voted out',
    );
    expect(rowsInWords(report({ keys: counts() }), differences())).toBe('9 agreed');
  });
});
