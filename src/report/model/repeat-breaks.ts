import { groupBy } from '../../data/maps.js';
import { redactKey } from '../../data/schema/redaction.js';
import type { BankTables } from '../../sources/bank-tables.js';
import type { NamedBreak, OutcomeDetails } from './outcome-details.js';

type Repeat = BankTables['repeats'][number];

/**
 * Adds a `divergent` break for each key whose row some banks' files repeat exactly. A dataset holds a key
 * once, so the protocol never sees the copies: these breaks come from reading the files, and are not sealed.
 */
export function withRepeatBreaks<T extends OutcomeDetails>(outcome: T, repeats: readonly Repeat[]): T {
  if (repeats.length === 0) return outcome;
  const { schema, breaks, unmaskedBreaks } = outcome;
  const byKey = groupBy(repeats, ({ key }) => key);
  const known = new Map((unmaskedBreaks ?? breaks).map(({ keyText }, i) => [keyText, breaks[i]!]));
  const added = [...byKey].map(([key, copies], i): NamedBreak => {
    const shown = redactKey(schema, key);
    // A key that already has a break keeps its id, so that it counts once.
    const named = known.get(key) ?? { id: `repeat-${i + 1}`, key: shown, keyText: shown };
    const banks = copies.map(({ bank }) => bank);
    const places = copies.map(({ bank, line }) => `line ${line} of ${bank}`).join(', ');
    return {
      id: named.id,
      key: named.key,
      keyText: named.keyText ?? null,
      field: null,
      state: 'divergent',
      about: 'existence',
      isRepeat: true,
      reason: `the row is repeated in ${places}; if equal rows are separate records, give the schema an "occurrence" field`,
      holders: banks,
      dissenters: banks,
      support: 0,
      sides: [{ banks, holds: 'other', hasRecord: true, value: 'repeated' }],
    };
  });
  const keys = [...byKey.keys()];
  const unmasked = added.map((each, i) => ({ ...each, keyText: keys[i]! }));
  return {
    ...outcome,
    breaks: [...breaks, ...added],
    ...(unmaskedBreaks && { unmaskedBreaks: [...unmaskedBreaks, ...unmasked] }),
  };
}
