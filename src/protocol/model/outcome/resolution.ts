/**
 * The resolution of an epoch: its result after the reconcile function has decided the disputed keys. Under a
 * manifest with such a function, the sealed result lists each of those keys as a row without values. The
 * resolution has the same base, and a list with fresh salts in which those rows have their values. It is an
 * ordinary result with a root of its own.
 */

import { equalBytes, utf8 } from '../../../crypto/encoding/bytes.js';
import { decode } from '../../../crypto/encoding/encoding.js';
import { hash } from '../../../crypto/hashes/hash.js';
import { compareKeys } from '../../../data/schema/row.js';
import { decideFields } from './decide.js';
import { answerCodec, type FunctionCall } from './function-call.js';
import { describeOutcome, type Outcome } from './outcome.js';
import type { ReconcileRequest } from './request.js';
import { resultRoot } from './result-tree.js';

/** A sealed outcome with the request from which it was computed. */
export interface Computed {
  readonly request: ReconcileRequest;
  readonly outcome: Outcome;
}

/** Returns the keys that the seal leaves to the function, in key order. */
function referredKeys({ request, outcome }: Computed) {
  return [...outcome.decisions!]
    .flatMap(([row, result]) => (result.type === 'decided' ? [{ row, ...result.decision }] : []))
    .sort((a, b) => compareKeys(request.schema, a.values, b.values));
}

/** Returns the call of the reconcile function for an epoch. It has no keys if no disputed key was opened. */
export function callOf(epoch: number, computed: Computed): FunctionCall {
  const { faults, banks, versions } = computed.request;
  const keys = referredKeys(computed).map(({ row, keyDigest }) => ({
    column: row.column,
    // A crafted collision of key ids can put a record with another key into the row.
    versions: versions
      .get(row)!
      .map((entry) => (entry && equalBytes(entry.keyDigest, keyDigest) ? entry.values : null)),
  }));
  return { epoch, faults, banks, keys };
}

/** Returns the salt, 32 bytes, that keeps the public digest of an answer from confirming guesses. */
export const answerSalt = ({ list }: Outcome): Uint8Array => hash('resolution', list.secret, utf8('salt'));

/**
 * Returns the outcome that an answer makes of a sealed one.
 * @throws an `ENCODING_…` or `VALUE_…` code if the answer is malformed
 */
export function resolveOutcome(computed: Computed, answer: Uint8Array): Outcome {
  const { request, outcome } = computed;
  const answers = decode(answerCodec(request.schema), answer);
  const decisions = new Map(outcome.decisions);
  const valuesOf = new Map<Uint8Array, Outcome['list']['rows'][number]['values']>();
  let { unresolved } = outcome.totals;
  for (const [i, { row, keyDigest, values }] of referredKeys(computed).entries()) {
    const decision = decideFields(request, row, request.versions.get(row)!, answers[i])!;
    decisions.set(row, { type: 'decided', decision });
    valuesOf.set(keyDigest, decision.values);
    // A row that has only key fields was whole before the function ran, and was never counted.
    if (values.includes(undefined) && !decision.values.includes(undefined)) unresolved--;
  }
  const list = {
    ...outcome.list,
    rows: outcome.list.rows.map((row) => ({ ...row, values: valuesOf.get(row.keyDigest) ?? row.values })),
    // With the sealed list's salts, a receipt for a row without values would confirm guesses of its resolved
    // leaf.
    secret: hash('resolution', outcome.list.secret, utf8('list'), answer),
  };
  return {
    ...outcome,
    ...describeOutcome(request, decisions),
    root: resultRoot({ base: outcome.base, list }),
    list,
    totals: { ...outcome.totals, unresolved },
    decisions,
  };
}
