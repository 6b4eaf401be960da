/** The rule that a reader applies every member of a dialect, or refuses it. */

import { sourceError } from '../source-error.js';
import { type Dialect, PLAIN_DIALECT } from './dialect.js';

/** A property of a kind of source, which some members of a dialect describe. */
export type SourceTrait = 'delimiters' | 'encoding' | 'layout' | 'fixedWidth' | 'batches';

/** The trait that each member needs. The members for `cells` are applied to the rows of every reader. */
const NEEDS: Readonly<Record<keyof Dialect, SourceTrait | 'cells'>> = {
  delimiter: 'delimiters',
  quote: 'delimiters',
  escape: 'delimiters',
  encoding: 'encoding',
  skipLines: 'layout',
  footerRows: 'layout',
  columns: 'layout',
  fixedWidth: 'fixedWidth',
  splitBatches: 'batches',
  decimal: 'cells',
  thousands: 'cells',
  negative: 'cells',
  debits: 'cells',
  minus: 'cells',
  negate: 'cells',
  impliedDecimals: 'cells',
  floats: 'cells',
  constants: 'cells',
  nulls: 'cells',
  normalise: 'cells',
  dateFormats: 'cells',
  dateFromMidnight: 'cells',
  dateFromTime: 'cells',
  serialDates: 'cells',
  zone: 'cells',
  dropMicroseconds: 'cells',
  where: 'cells',
};

/**
 * Refuses a member that differs from its default, and that a source with these traits would ignore.
 * @throws `SOURCE_INVALID`
 */
export function expectApplicable(name: string, dialect: Dialect, traits: readonly string[]): void {
  for (const member of Object.keys(NEEDS) as (keyof Dialect)[]) {
    const applies = NEEDS[member] === 'cells' || traits.includes(NEEDS[member]);
    if (!applies && dialect[member] !== PLAIN_DIALECT[member])
      sourceError('SOURCE_INVALID', name, `"${member}" does not apply to this kind of source`);
  }
}
