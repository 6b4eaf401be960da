// Random histories of four banks' tables, reconciled epoch by epoch on the base that the previous epoch made.
import fc from 'fast-check';
import { equalBytes } from '../../../../src/crypto/encoding/bytes.js';
import type { Base } from '../../../../src/data/base/base.js';
import { memoryBases } from '../../../../src/data/base/base-store.js';
import { defineSchema } from '../../../../src/data/definition/schema-json.js';
import { keyDigest } from '../../../../src/data/schema/record.js';
import type { ConflictRow } from '../../../../src/protocol/model/conflict/conflict.js';
import { type Outcome, reconcileByRules } from '../../../../src/protocol/model/outcome/outcome.js';
import type { ReconcileRequest } from '../../../../src/protocol/model/outcome/request.js';
import { keyIdUnder } from '../../../../src/protocol/model/sketch/sketch-key.js';
import { requestOf } from './reconcile-fixture.js';

export const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' }, a: { type: 'integer' }, b: { type: 'integer' } },
});

export const KEYS = [0, 1, 2, 3, 4, 5];
export const digestOf = (key: number): Uint8Array => keyDigest(schema, [BigInt(key), 0n, 0n]);

/** What each bank holds of one key in one epoch (a number for the two values, or null), and what is done about it. */
export interface KeyState {
  readonly held: readonly (number | null)[];
  readonly treatment?: 'closed' | undefined;
}

const anyHolding = fc.option(fc.nat(5), { freq: 4 });
const anyState = fc.record<KeyState>({
  held: fc.oneof(
    anyHolding.map((held) => [held, held, held, held]),
    fc.tuple(anyHolding, anyHolding).map(([most, one]) => [one, most, most, most]),
    fc.tuple(anyHolding, anyHolding, anyHolding, anyHolding),
  ),
  treatment: fc.constantFrom(undefined, undefined, 'closed'),
});

/** The states of all keys in each epoch. About half of the keys stay as they were. */
export const anyHistory: fc.Arbitrary<KeyState[][]> = fc
  .array(fc.tuple(...KEYS.map(() => fc.option(anyState, { freq: 2 }))), { minLength: 3, maxLength: 6 })
  .map((epochs) => {
    let states = KEYS.map((): KeyState => ({ held: [0, 0, 0, 0] }));
    return epochs.map((changes) => {
      states = states.map((state, key) => changes[key] ?? state);
      return states;
    });
  });

/** Returns the request of one epoch against a base, which is empty by default. */
export function requestFor(states: readonly KeyState[], base?: Base): ReconcileRequest {
  const tables = [0, 1, 2, 3].map((bank) =>
    states.flatMap(({ held }, key) => {
      const number = held[bank] ?? null;
      return number === null ? [] : [[BigInt(key), BigInt(number % 2), BigInt(number >> 1)]];
    }),
  );
  const request = requestOf(schema, 1, tables, { opened: () => true, ...(base && { base }) });
  const closed = new Map<ConflictRow, 'rate-limit'>();
  for (const [key, { treatment }] of states.entries()) {
    const id = keyIdUnder(request.idKey, digestOf(key));
    const row = request.table.rows.find((each) => equalBytes(each.id, id));
    if (row && treatment === 'closed') closed.set(row, 'rate-limit');
  }
  return { ...request, closed };
}

/** Reconciles each epoch on the base of the one before. */
export function outcomesOf(history: readonly (readonly KeyState[])[]): Outcome[] {
  let base = memoryBases({ schema, oprf: null }).empty;
  return history.map((states, epoch) => {
    const outcome = reconcileByRules({ ...requestFor(states, base), salt: new Uint8Array(32).fill(epoch) });
    base = outcome.base;
    return outcome;
  });
}
