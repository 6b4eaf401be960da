import { describe, expect, it } from 'vitest';
import { ConcordatError } from '../../../../src/errors/error.js';
import {
  describeHalt,
  HALT_CAUSES,
  type HaltFindings,
} from '../../../../src/node/reconciliation/reporting/halt-text.js';
import { describeReadFailure } from '../../../../src/node/records/read-failure.js';

const SEVEN = ['barclays', 'bnp-paribas', 'commerzbank', 'deutsche-bank', 'nordea', 'rabobank', 'santander'];
const CAUSES = Object.keys(HALT_CAUSES) as HaltFindings['cause'][];

function readFailure(
  detail: { code: string; refusal?: string; previous?: number },
  hasOwnReader = false,
): string {
  return `${describeReadFailure(new ConcordatError(detail, ''), hasOwnReader).fact} (${detail.code})`;
}

/** No failure, and the failures with the longest descriptions. */
const READ_FAILURES = [
  null,
  readFailure({ code: 'INPUT_UNREADABLE', refusal: 'too-old' }),
  readFailure({ code: 'INPUT_UNREADABLE', refusal: 'cut-short' }),
  readFailure({ code: 'CSV_COLUMN_AMBIGUOUS' }),
  readFailure({ code: 'SOURCE_UNREADABLE' }),
  readFailure({ code: 'RECORDS_TOO_FEW' }),
  readFailure({ code: 'RECORDS_TOO_FEW', previous: 2 }),
  readFailure({ code: 'RECORDS_FAILED' }, true),
];

/** Returns the texts of a cause under every combination of the other findings. */
const textsOf = (cause: HaltFindings['cause'], banks: readonly string[]): string[] =>
  READ_FAILURES.flatMap((readFailure) =>
    [false, true].flatMap((isGuess) =>
      ['later', 'first', 'owners'].map((start) =>
        describeHalt({
          epoch: 123_456,
          cause,
          banks,
          isGuess,
          isFirstEpoch: start !== 'later',
          isOwnersStart: start === 'owners',
          maxDifferences: 1_000_000,
          readFailure,
        }),
      ),
    ),
  );

const PLAIN = {
  epoch: 0,
  isGuess: false,
  isFirstEpoch: false,
  isOwnersStart: false,
  maxDifferences: 1000,
  readFailure: null,
};

describe('the text of a halt', () => {
  it.each(CAUSES)('has at most 400 characters for %s, however many banks it concerns', (cause) => {
    const longNames = SEVEN.map((name) => name.padEnd(64, 'x'));
    const many = Array.from({ length: 256 }, (_, i) => `savings-bank-${i}`);
    for (const banks of [SEVEN, longNames, many])
      for (const text of textsOf(cause, banks)) expect(text.length, text).toBeLessThanOrEqual(400);
  });

  it.each(CAUSES.filter((cause) => HALT_CAUSES[cause][1].includes('BANKS')))(
    'names all of seven banks once for %s',
    (cause) => {
      const text = describeHalt({ ...PLAIN, cause, banks: SEVEN });
      for (const name of SEVEN) expect(text.split(name), name).toHaveLength(2);
    },
  );

  it('counts the banks whose names do not fit', () => {
    const banks = SEVEN.map((name) => name.padEnd(64, 'x'));
    expect(describeHalt({ ...PLAIN, cause: 'unreachable', banks })).toContain(`${banks[2]} and 4 more. `);
  });

  it('gives the fact, this bank’s own failure and the action in separate sentences', () => {
    const findings = { ...PLAIN, readFailure: readFailure({ code: 'CSV_COLUMN_MISSING' }) };
    expect(
      describeHalt({ ...findings, cause: 'records-unavailable', banks: ['east', 'north', 'west'] }),
    ).toBe(
      'Epoch 0 is halted: east, north and west cannot offer any records. ' +
        'At this bank, the export lacks a column (CSV_COLUMN_MISSING). ' +
        'Each named bank must run `concordat node check`, and correct what it reports.',
    );
  });
});
