/**
 * One row of a table under every line of manifests, drawn from a small set of terms. The model calls the real rule of
 * inheritance, and restates what a base depends on. Each manifest seals at least one epoch, in the worst way allowed:
 * the row has the fewest honest holders, and only the f + 1 banks that leave first store the base.
 */

import { DEFAULT_PARAMETERS } from '../../../src/consortium/manifest/parameters.js';
import { keepsTable, type TableTerms } from '../../../src/consortium/reconfiguration/inheritance.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { breadthFirst, type Search } from './breadth-first.js';

type Rule = typeof keepsTable;

type Violation =
  | 'a base has rows of another schema or partition'
  | 'a gap covers the digest of a present key'
  | 'a record is served whose key at most f honest banks held'
  | 'no honest member holds the base';

const schemaOf = (version: number, partition?: { index: number; count: number; bounds: string[] }) =>
  parseSchema({
    name: 'x',
    version,
    absence: 'vote',
    key: ['k'],
    fields: { k: { type: 'integer' } },
    ...(partition && { partition }),
  });

const SCHEMAS = [
  schemaOf(1),
  schemaOf(2),
  ...['5', '6'].map((bound) => schemaOf(1, { index: 0, count: 2, bounds: [bound] })),
];

const PROFILE_TERMS = [
  { profile: 'shared' },
  { profile: 'guarded' },
  { profile: 'private', oprf: { version: 1 } },
  { profile: 'private', oprf: { version: 2 } },
] as const;

/** Yields all terms. The members are seven consecutive banks, so that up to three are replaced at once. */
function* allTerms(): Generator<TableTerms> {
  for (const schema of SCHEMAS)
    for (const privacy of PROFILE_TERMS)
      for (const faults of [1, 2])
        for (const first of [0, 1, 2, 3])
          yield {
            schema,
            ...privacy,
            faults,
            parameters: DEFAULT_PARAMETERS,
            banks: Array.from({ length: 7 }, (_, i) => ({ id: `${first + i}` })),
          };
}

/** Returns what goes wrong if `next` takes over from `inForce` a row that was written under `origin`. */
function violationOf(origin: TableTerms, inForce: TableTerms, next: TableTerms): Violation | null {
  if (origin.schema !== next.schema) return 'a base has rows of another schema or partition';
  if (origin.oprf?.version !== next.oprf?.version) return 'a gap covers the digest of a present key';
  const honestHolders = origin.profile === 'shared' ? 1 : origin.faults + 1;
  if (next.profile !== 'shared' && honestHolders <= next.faults)
    return 'a record is served whose key at most f honest banks held';
  const storing = inForce.banks.slice(0, inForce.faults + 1);
  return storing.some(({ id }) => next.banks.some((bank) => bank.id === id))
    ? null
    : 'no honest member holds the base';
}

/** Explores all lines of manifests, of any length. A state has the indices of two terms. */
export function searchSuccessors(keeps: Rule = keepsTable): Search<Violation> {
  const terms = [...allTerms()];
  return breadthFirst<{ origin: number; inForce: number }, Violation>(
    { origin: 0, inForce: 0 },
    function* ({ origin, inForce }) {
      for (const [index, next] of terms.entries()) {
        // The successor writes the row again, as it must after an empty start.
        yield { origin: index, inForce: index };
        if (keeps(terms[inForce]!, next))
          yield violationOf(terms[origin]!, terms[inForce]!, next) ?? { origin, inForce: index };
      }
    },
  );
}

const ignoring =
  (term: keyof TableTerms): Rule =>
  (before, after) =>
    keepsTable(before, { ...after, [term]: before[term] });

/** Each condition turned off, with the violation that it must cause. */
export const SUCCESSOR_WEAKENINGS: readonly (readonly [string, Rule, Violation])[] = [
  ['a table outlives its schema', ignoring('schema'), 'a base has rows of another schema or partition'],
  [
    'a table outlives its OPRF key',
    (before, after) => (before.oprf && after.oprf ? ignoring('oprf') : keepsTable)(before, after),
    'a gap covers the digest of a present key',
  ],
  [
    'a table is kept although f grows',
    ignoring('faults'),
    'a record is served whose key at most f honest banks held',
  ],
  [
    'a table outlives its profile',
    (before, after) => (before.oprf || after.oprf ? keepsTable : ignoring('profile'))(before, after),
    'a record is served whose key at most f honest banks held',
  ],
  ['a table is kept whoever leaves', ignoring('banks'), 'no honest member holds the base'],
];
