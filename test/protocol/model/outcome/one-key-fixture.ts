/** Reconciles a single key by the schema's rules, and checks it with the simulator's invariants. */

import { parseSchema } from '../../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../../src/data/records/dataset.js';
import type { Schema } from '../../../../src/data/schema/schema.js';
import type { Value } from '../../../../src/data/schema/value.js';
import { resultOf } from '../../../../src/protocol/model/outcome/function-call.js';
import { reconcileByRules } from '../../../../src/protocol/model/outcome/outcome.js';
import { reconciledTable } from '../../../../src/protocol/model/outcome/reconciled-table.js';
import type { ReconcileRequest } from '../../../../src/protocol/model/outcome/request.js';
import { callOf, resolveOutcome } from '../../../../src/protocol/model/outcome/resolution.js';
import { sortedRows } from '../../../../src/protocol/model/outcome/result.js';
import { checkBreaks } from '../../../../src/sim/invariants/breaks.js';
import { GroundTruth } from '../../../../src/sim/invariants/ground-truth.js';
import { checkRows } from '../../../../src/sim/invariants/result.js';
import { FACTS, requestOf } from '../../../sim/invariants/checker-fixture.js';

export const INTEGER = { type: 'integer' };
export const TEXT = { type: 'string' };

export const schemaOf = (fields: object, absence = 'vote'): Schema =>
  parseSchema({ name: 'table', version: 1, absence, key: ['id'], fields: { id: INTEGER, ...fields } });
export const times = (count: number, ...values: Value[]): Value[][] =>
  Array.from({ length: count }, () => values);

interface Circumstances {
  /** The banks whose version of a disputed key is not opened. */
  readonly withheld?: readonly number[];
  /** The bank that reports. Without one, all records are revealed, as in a dry run. */
  readonly self?: number | undefined;
  /** The protocol version; 13 by default. */
  readonly protocol?: number;
}

/** Protocol 12 has no guard for composed rows, so it shows what each field's own rule decides. */
export const UNGUARDED = { protocol: 12 };

/** Reconciles one key, given each bank's other fields, or null if it lacks the key. The last f banks are Byzantine. */
export function run(
  schema: Schema,
  held: readonly (readonly Value[] | null)[],
  { withheld = [], self, protocol = 13 }: Circumstances = {},
) {
  const faults = Math.floor((held.length - 1) / 3);
  const inputs = [...held.keys()];
  const honest = inputs.slice(0, held.length - faults);
  const facts = { ...FACTS, protocol, schema, faults, honest, ids: inputs.map((bank) => `b${bank}`) };
  const datasets = held.map((own) => Dataset.fromRecords(schema, own ? [[1n, ...own]] : []));
  const plain = requestOf(facts, datasets, self ?? 0);
  const versions = new Map(
    [...plain.versions].map(([row, entries]) => {
      const isShut = (v: number) =>
        row.classification.class === 'disputed' && withheld.some((bank) => row.column[bank] === v + 1);
      return [row, entries.map((entry, v) => (isShut(v) ? null : entry))];
    }),
  );
  const revealed = new Map(
    plain.table.rows.map((row) => [row, datasets.map(({ entries }) => entries[0] ?? null)]),
  );
  const request = { ...plain, versions, ...(self === undefined ? { revealed } : { self }) };
  const outcome = reconcileByRules(request);
  const rows = sortedRows(outcome);
  const truth = new GroundTruth(facts, { datasets, inputs, requests: new Map([[self ?? 0, request]]) });
  return {
    ...reconciledTable(schema, outcome, rows, []),
    request,
    values: rows[0]?.values.slice(1),
    /** Returns what the simulator's invariants find if these values were decided. */
    rowAlarms: (values = rows[0]?.values.slice(1)) =>
      checkRows(
        facts,
        truth.keys,
        inputs,
        values ? [{ ...rows[0]!, values: [1n, ...values] }] : [],
        withheld.length === 0,
      ),
    breakAlarms: (breaks = outcome.breaks) => checkBreaks(facts, truth, request, { rows, breaks }),
  };
}

/** Returns the outcome in which a reconcile function has given these fields to the key 1. */
export function resolvedTo(plain: ReconcileRequest, fields: object) {
  const request = { ...plain, hasFunction: true };
  const computed = { request, outcome: reconcileByRules(request) };
  const { answer } = resultOf(request.schema, callOf(0, computed), [{ row: { id: 1n, ...fields } }]);
  return resolveOutcome(computed, answer as Uint8Array);
}
