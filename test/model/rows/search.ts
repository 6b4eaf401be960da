// A model of one disputed row, on the real `decideFields`. It tries every way in which n banks can hold a few small records,
// lack the key or withhold a version. Each result must be justified by the honest records, whichever f banks are Byzantine.

import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import type { Entry } from '../../../src/data/records/dataset.js';
import type { Value } from '../../../src/data/schema/value.js';
import type { ConflictRow } from '../../../src/protocol/model/conflict/conflict.js';
import { classify } from '../../../src/protocol/model/conflict/key-class.js';
import { decideFields } from '../../../src/protocol/model/outcome/decide.js';
import type { ReconcileRequest } from '../../../src/protocol/model/outcome/request.js';
import { belongTogether } from '../../../src/sim/invariants/whole-rows.js';

type Values = readonly Value[];

/** A schema, and the values that its fields can take. */
export interface RowWorld {
  /** The definitions of the fields outside the key. Only the bank `b0` may be an authority. */
  readonly fields: Readonly<Record<string, object>>;
  /** The values of each of those fields. */
  readonly domains: readonly Values[];
  /** The value that a reconcile function gives the first of those fields. Without it, there is no function. */
  readonly given?: Value;
  /** The largest number of banks for which the search is short enough. */
  readonly mostBanks: number;
}

export interface RowSearch {
  readonly cases: number;
  /** The number of cases that end with a composed row. */
  readonly composed: number;
  /** The first unjustified row. */
  readonly found: string | null;
}

const KEY_DIGEST = new Uint8Array(32);

/** Yields the ascending lists of `length` numbers below `bound`, with or without repetitions. */
export function* choices(bound: number, length: number, mayRepeat: boolean, from = 0): Generator<number[]> {
  if (length === 0) {
    yield [];
    return;
  }
  for (let first = from; first < bound; first++) {
    for (const rest of choices(bound, length - 1, mayRepeat, mayRepeat ? first : first + 1))
      yield [first, ...rest];
  }
}

/** Yields the subsets of the numbers below `bound` that have at most `most` members. */
function* subsets(bound: number, most: number): Generator<number[]> {
  for (let size = 0; size <= most; size++) yield* choices(bound, size, false);
}

/** Yields each bank's version, or 0 if it lacks the key. The banks are interchangeable, except for an authority. */
function* columns(versions: number, banks: number, hasAuthority: boolean): Generator<number[]> {
  if (!hasAuthority) return yield* choices(versions + 1, banks, true);
  for (let first = 0; first <= versions; first++) {
    for (const others of choices(versions + 1, banks - 1, true)) yield [first, ...others];
  }
}

const textOf = (values: readonly (Value | undefined)[] | undefined): string =>
  values
    ? values
        .slice(1)
        .map((value) => (value === undefined ? '?' : (value ?? '_')))
        .join(' ')
    : '-';

/** Searches for a row that the honest banks do not justify. At most one version is withheld. */
export function searchRows(world: RowWorld, banks: number, guardsComposedRows = true): RowSearch {
  const fields = { id: { type: 'integer' }, ...world.fields };
  const schema = parseSchema({ name: 'rows', version: 1, absence: 'abstain', key: ['id'], fields });
  const faults = maxFaults(banks);
  const names = Array.from({ length: banks }, (_, bank) => `b${bank}`);
  const request = { schema, faults, banks: names, guardsComposedRows } as unknown as ReconcileRequest;
  const records = world.domains.reduce<Values[]>(
    (starts, domain) => starts.flatMap((start) => domain.map((value) => [...start, value])),
    [[1n]],
  );
  const entries = records.map((values) => ({ keyDigest: KEY_DIGEST, values }) as Entry);
  const digests = records.map(() => null);
  const answer =
    world.given === undefined ? undefined : { values: [undefined, world.given], unresolved: null };
  const coalitions = [...subsets(banks, faults)];

  let cases = 0;
  let composed = 0;
  for (const column of columns(records.length, banks, JSON.stringify(fields).includes('authority'))) {
    // Settled rows are searched too, because an abstention or an authority can make them disputed.
    const classification = classify(column, { faults, absence: 'abstain' });
    const row = { column, digests, classification } as unknown as ConflictRow;
    for (const withheld of new Set([0, ...column])) {
      const opened = entries.map((entry, v) => (column.includes(v + 1) && v + 1 !== withheld ? entry : null));
      const decision = decideFields(request, row, opened, answer);
      if (!decision) continue;
      cases++;
      if (decision.isComposed) composed++;

      for (const byzantine of coalitions) {
        const honest = column.flatMap((version, bank) =>
          version === 0 || byzantine.includes(bank) ? [] : [records[version - 1]!],
        );
        if (belongTogether(schema, honest, decision.values, answer ? [1] : [])) continue;
        const held = column.map((version) => textOf(records[version - 1])).join('; ');
        const circumstances = `Byzantine: [${byzantine}], withheld: ${textOf(records[withheld - 1])}`;
        return { cases, composed, found: `${held} gives ${textOf(decision.values)} (${circumstances})` };
      }
    }
  }
  return { cases, composed, found: null };
}
