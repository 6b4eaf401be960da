// Attacks on the rules for placeholders, each on one key. The simulator's invariants judge the epoch, and the attack states the
// row and the totals that the specification gives.

import { equalBytes } from '../../src/crypto/encoding/bytes.js';
import { parseSchema } from '../../src/data/definition/schema-json.js';
import { placeholderOf } from '../../src/data/schema/placeholder.js';
import type { Value } from '../../src/data/schema/value.js';
import { isConcordatError } from '../../src/errors/error.js';
import { adversaries } from '../../src/sim/adversaries/adversaries.js';
import type { Attack, Attacks } from './attack.js';
import { createPlaceholderRunner, type Holding, type PlaceholderTerms } from './placeholder-epochs.js';

interface KeyAttack extends PlaceholderTerms {
  /**
   * The values of each bank, of which the last f are Byzantine. `_` is an empty field, `-` a lacking key, `!` the bank's own
   * placeholder, and `!0` a copy of the first bank's.
   */
  readonly held: string;
  /** The sealed row, with `?` for an unresolved field, or `undecided`. */
  readonly row: string;
  /** The count and the sum of the first column over all banks. */
  readonly figures?: string;
}

const INTEGER = { type: 'integer' };
const TEXT = { type: 'string' };
const ABSTAINS = { optional: true, empty: 'abstain' };
const TRUSTED = { resolve: { authority: ['bank-0'] } };
const AMOUNT = { amount: INTEGER };
/** A field that cannot be empty, and whose fixed value in a placeholder is 100. */
const BOUNDED = { amount: { ...INTEGER, min: '100', max: '999' } };
const RATED = { ...AMOUNT, rating: { ...TEXT, ...ABSTAINS, ...TRUSTED } };
const DATED = { amount: { ...INTEGER, resolve: { latest: 'day' } }, day: { type: 'date' } };
const TIED = { amount: { ...INTEGER, ...TRUSTED }, currency: { ...TEXT, resolve: { with: 'amount' } } };
/** Makes the Byzantine bank the authority, and has it withhold its version. */
const WITHHELD_RATING = {
  fields: { ...AMOUNT, rating: { ...TEXT, ...ABSTAINS, resolve: { authority: ['bank-3'] } } },
  held: '1 _; 1 _; 1 _; 1 AA',
  adversary: adversaries['withhold-slices'],
  maxUnreadableRows: 0,
};

const KEY_ATTACKS: Readonly<Record<string, KeyAttack>> = {
  'no bank can read the row': { fields: AMOUNT, held: '!; !; !; !', row: 'undecided' },
  'most banks cannot read an optional number': {
    fields: { amount: { ...INTEGER, optional: true } },
    held: '10; !; !; !',
    row: 'undecided',
  },
  'half of the holders cannot read the row': { fields: AMOUNT, held: '20; 20; !; !; -', row: '?' },
  'placeholders try to veto a majority': { fields: AMOUNT, held: '10; 10; 10; 10; !; !; !', row: '10' },
  'placeholders try to veto an authority': {
    fields: { amount: { ...INTEGER, ...TRUSTED } },
    held: '10; 11; !; !',
    row: '10',
  },
  'placeholders try to veto the latest value': {
    fields: DATED,
    held: '10 5; 10 5; 10 5; 10 5; 11 5; !; !',
    row: '10 5',
  },
  'a placeholder may hide a newer value': { fields: DATED, held: '10 5; 10 5; !; !', row: '? ?' },
  'a placeholder adds no number to a median': {
    fields: { amount: { ...INTEGER, resolve: 'median' } },
    held: '10; 20; 30; !',
    row: '20',
  },
  'a placeholder is a voter on a composed row': {
    fields: { amount: INTEGER, currency: TEXT, desk: TEXT },
    held: '1 EUR A; 2 USD A; 2 EUR B; !; 2 EUR A',
    row: '? ? ?',
  },
  'a placeholder is a vote for the key': { fields: AMOUNT, held: '10; 10; 10; !; -; -; -', row: '10' },
  'a copy settles the key': { fields: AMOUNT, absence: 'abstain', held: '!; -; -; !0', row: 'undecided' },
  'the only holder among three banks cannot read the row': {
    fields: AMOUNT,
    absence: 'abstain',
    held: '!; -; -',
    row: 'undecided',
  },
  'one of two banks cannot read the row': { fields: AMOUNT, held: '10; !', row: '?' },
  'the only bank with a rating cannot read the row': { fields: RATED, held: '!; 1 _; 1 _; 1 _', row: '1 ?' },
  'the only bank with a rating withholds it': { ...WITHHELD_RATING, row: '1 ?' },
  'protocol 13 keeps its verdict on a withheld rating': { ...WITHHELD_RATING, protocol: 13, row: '1 _' },
  'the authority of a group cannot read the row': {
    fields: TIED,
    held: '!; 1 USD; 1 USD; 1 USD',
    row: '? ?',
  },
  'the second authority cannot read the row': {
    fields: { ...AMOUNT, rating: { ...TEXT, ...ABSTAINS, resolve: { authority: ['bank-0', 'bank-1'] } } },
    held: '1 AA; !; 1 _; 1 _',
    row: '1 AA',
  },
  'totals include a closed placeholder': {
    fields: BOUNDED,
    totals: 'declared',
    held: '!; 500; 500; 500',
    row: '500',
    figures: '3 1500',
  },
  'totals include an opened placeholder': {
    fields: BOUNDED,
    totals: 'declared',
    held: '!; 500; 500; 600',
    row: '?',
    figures: '3 1600',
  },
  'a bank proves a closed placeholder': {
    fields: BOUNDED,
    totals: 'proven',
    held: '!; 500; 500; 500',
    row: '500',
    figures: '3 1500',
  },
  'a bank proves an opened placeholder': {
    fields: BOUNDED,
    totals: 'proven',
    held: '!; 500; 500; 600',
    row: '?',
    figures: '3 1600',
  },
};

const readValue = (text: string): Value => (text === '_' ? null : /^\d+$/.test(text) ? BigInt(text) : text);

function readHolding(text: string, bank: number): Holding {
  if (text === '-') return null;
  return text.startsWith('!') ? Number(text.slice(1) || bank) : text.split(' ').map(readValue);
}

const keyOf = (held: string): Holding[][] => [held.split('; ').map(readHolding)];

export async function placeholderAttacks(): Promise<Attacks> {
  const run = await createPlaceholderRunner();
  function judge(attack: KeyAttack): string[] {
    const { outcome, rows, violations } = run(attack, keyOf(attack.held));
    if (!outcome) return violations;
    const values = rows.get(0)?.map((value) => (value === undefined ? '?' : (value ?? '_')));
    const row = values?.join(' ') ?? 'undecided';
    const figures = outcome.statistics?.totals.slice(0, 2).join(' ');
    return [
      ...violations,
      ...(row === attack.row ? [] : [`the row is ${row}`]),
      ...(values || outcome.totals.unresolved === 1 ? [] : ['an undecided key does not count as unresolved']),
      ...(figures === attack.figures ? [] : [`the totals are ${figures ?? 'left out'}`]),
    ];
  }

  const onKeys = Object.entries(KEY_ATTACKS).map(([title, attack]): [string, Attack] => [
    title,
    () => judge(attack),
  ]);
  return {
    ...Object.fromEntries(onKeys),
    'a bank deals a placeholder that the manifest does not allow': () => {
      const { accused, violations } = run({ fields: AMOUNT, maxUnreadableRows: 0 }, keyOf('1; 1; 2; !'));
      return [...violations, ...(accused.includes(3) ? [] : ['the dealer is not accused'])];
    },
    // Two banks tolerate no fault, so the epoch need not end.
    'all other banks copy a placeholder': () => {
      try {
        const { outcome } = run({ fields: AMOUNT, attackers: 1 }, keyOf('!; !0'));
        return outcome ? ['a placeholder has entered the table'] : [];
      } catch (error) {
        // Whoever reads the new base finds a byte after a record.
        if (isConcordatError(error, 'ENCODING_TRAILING')) return ['a placeholder has entered the table'];
        throw error;
      }
    },
    'a placeholder is made from a row with values': () => {
      const fields = { id: INTEGER, ...AMOUNT };
      const schema = parseSchema({ name: 'rows', version: 1, absence: 'vote', key: ['id'], fields });
      const areEqual = equalBytes(placeholderOf(schema, [1n, 10n], 0), placeholderOf(schema, [1n, 20n], 0));
      return areEqual ? [] : ['a placeholder shows a value'];
    },
  };
}
