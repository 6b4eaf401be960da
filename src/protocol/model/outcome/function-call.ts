/**
 * Calls a reconcile function for a host. It turns the plain data of a call into the function's argument, and
 * the function's output into the canonical bytes of an answer. The function may be the host's own closure, or
 * run in another process.
 */

import { toHex } from '../../../crypto/encoding/bytes.js';
import { type Codec, encode, list, nullable, struct, text } from '../../../crypto/encoding/encoding.js';
import type { Base } from '../../../data/base/base.js';
import { compareValues } from '../../../data/resolve/field-claims.js';
import type {
  DisputedKey,
  ReconcileFunction,
  ReconcileInput,
} from '../../../data/resolve/reconcile-function.js';
import { decodeRecord, keyDigest, partialRecordCodec } from '../../../data/schema/record.js';
import {
  readKey,
  readPartialRow,
  readVerbatim,
  toFieldValue,
  toKey,
  toRow,
} from '../../../data/schema/row.js';
import type { Schema } from '../../../data/schema/schema.js';
import { throwValueError, type Value } from '../../../data/schema/value.js';
import { isIterable } from '../../../errors/argument.js';
import { ConcordatError, isError } from '../../../errors/error.js';
import type { KeyAnswer } from './decide.js';

/** The disputed records of an epoch as plain data, which can be sent to another process. */
export interface FunctionCall {
  readonly epoch: number;
  readonly faults: number;
  /** The names of the inputs. */
  readonly banks: readonly string[];
  /** The disputed keys in key order. */
  readonly keys: readonly {
    /** Each input's version, from 1, or 0 if it lacks the key. */
    readonly column: ArrayLike<number>;
    /** The values of each version, or null if it was not opened. At least one was. */
    readonly versions: readonly (readonly Value[] | null)[];
  }[];
}

/** The reasons why a bank has no output of its own. Their order is encoded. */
export const FUNCTION_FAILURES = ['error', 'invalid', 'time-limit', 'restart', 'no-data'] as const;
export type FunctionFailure = (typeof FUNCTION_FAILURES)[number];

/**
 * The end of a call: an answer in {@link answerCodec} or a failure, and the errors that arose, which stay at
 * this bank.
 */
export interface CallResult {
  readonly answer: Uint8Array | FunctionFailure;
  readonly errors: readonly unknown[];
}

/** Returns whether a call has ended without an answer. */
export const isFunctionFailure = (answer: CallResult['answer']): answer is FunctionFailure =>
  typeof answer === 'string';

/** The maximum length of an answer. */
export const MAX_ANSWER_BYTES = 2 ** 24;
/** The length, in UTF-16 units, to which the reason for an unresolved key is cut. */
const MAX_REASON = 200;

/** Returns the codec of an answer, which has one item for each key of its call. */
export const answerCodec = (schema: Schema): Codec<KeyAnswer[]> =>
  list(
    struct<KeyAnswer>({ values: partialRecordCodec(schema), unresolved: nullable(text(3 * MAX_REASON)) }),
    MAX_ANSWER_BYTES,
  );

const firstVersion = ({ versions }: FunctionCall['keys'][number]) => versions.find((each) => each !== null)!;

/**
 * Returns the argument of a reconcile function. It shares no object with the call, so the function may change
 * it.
 * @param base the base that the epoch has sealed, in which the disputed keys are suspended
 */
export function inputOf(call: FunctionCall, base: Base, signal: AbortSignal): ReconcileInput {
  const { schema } = base.format;
  const { epoch, faults, banks, keys } = call;
  const disputes = keys.map((key): DisputedKey => {
    const { column, versions } = key;
    const held = banks.map((_, input) => versions[column[input]! - 1]).filter((values) => !!values);
    const sorted = schema.fields.map((field, f) => {
      const values = held.map((each) => each[f]!).filter((value) => value !== null);
      const rankOf = (value: Value) =>
        field.type === 'enum' ? BigInt(field.values.indexOf(value as string)) : value;
      values.sort((a, b) => compareValues(rankOf(a), rankOf(b)));
      return [field.name, values.map((value) => toFieldValue(field, value))];
    });
    return {
      key: toKey(schema, firstVersion(key)),
      versions: versions.flatMap((values, v) =>
        values ? [{ row: toRow(schema, values), banks: banks.filter((_, i) => column[i] === v + 1) }] : [],
      ),
      sorted: Object.fromEntries(sorted),
      withheld: banks.filter((_, input) => versions[column[input]! - 1] === null),
    };
  });
  const datasets = banks.map((bank) => ({
    bank,
    records: disputes.flatMap(({ versions }) =>
      versions.filter((each) => each.banks.includes(bank)).map(({ row }) => row),
    ),
  }));
  const agreed: ReconcileInput['agreed'] = {
    get(key) {
      const row = base.find(keyDigest(schema, readKey(schema, key, readVerbatim)));
      return row && !row.isSuspended ? toRow(schema, decodeRecord(schema, row.bytes)) : undefined;
    },
    *[Symbol.iterator]() {
      for (const row of base.rows()) {
        if (!row.isSuspended) yield toRow(schema, decodeRecord(schema, row.bytes));
      }
    },
  };
  return { schema, epoch, faults, datasets, disputes, agreed, signal };
}

/**
 * Checks and encodes the output of a reconcile function. The order of its items does not affect the answer.
 */
export function resultOf(schema: Schema, { keys }: FunctionCall, output: unknown): CallResult {
  const nameOf = (values: readonly Value[]): string => toHex(keyDigest(schema, values));
  const open = new Map(keys.map((key, i) => [nameOf(firstVersion(key)), i]));
  const answers = keys.map(
    (): KeyAnswer => ({ values: schema.fields.map(() => undefined), unresolved: null }),
  );
  const errors: unknown[] = [];
  try {
    if (!isIterable(output)) throwValueError('output', 'is not a list of { row } or { key, unresolved }');
    for (const item of output as Iterable<Record<string, unknown>>) {
      const unresolved = typeof item?.unresolved === 'string' ? item.unresolved : null;
      const values = readPartialRow(schema, unresolved === null ? item?.row : item.key);
      const missing = schema.keyIndexes.find((f) => values[f] === undefined);
      if (missing !== undefined) throwValueError(schema.fields[missing]!.name, 'is missing');
      const name = nameOf(values as Value[]);
      const index =
        open.get(name) ?? throwValueError('output', 'has a key that is not disputed, or has it twice');
      open.delete(name);
      answers[index] = { values, unresolved: unresolved?.slice(0, MAX_REASON).toWellFormed() ?? null };
      if (item.error !== undefined) errors.push(item.error);
    }
    const answer = encode(answerCodec(schema), answers);
    if (answer.length > MAX_ANSWER_BYTES) {
      throwValueError('output', `takes ${answer.length} bytes, more than 16 MiB`);
    }
    return { answer, errors };
  } catch (error) {
    return { answer: 'invalid', errors: [error] };
  }
}

/** Calls a reconcile function. It never rejects, and never resolves if the function does not. */
export async function callFunction(
  given: ReconcileFunction,
  call: FunctionCall,
  base: Base,
  signal: AbortSignal,
): Promise<CallResult> {
  try {
    return resultOf(base.format.schema, call, await given.run(inputOf(call, base, signal)));
  } catch (error) {
    return { answer: 'error', errors: [error] };
  }
}

/**
 * The error of a reconcile function that has failed. Its `cause` is the function's error, if it threw one.
 */
export type FunctionError = {
  /** The reconcile function threw, exceeded its time limit, or returned an invalid output. */
  readonly code: 'FUNCTION_FAILED';
  readonly epoch: number;
  readonly failure: string;
};

/** The words for each reason why a bank's reconcile function gave no usable output. */
export const FAILURE_WORDS = {
  error: 'threw an error',
  invalid: 'returned an invalid output',
  'time-limit': 'exceeded its time limit',
  restart: 'was interrupted by a restart',
  'no-data': 'was not called, because the bank lacks the data or may not sign',
  differs: 'returned another output than the certified one',
  key: 'failed for some keys, which stay unresolved',
} as const;

/** Returns the error for a call that has failed, with the first of its errors as the cause. */
export function functionError(
  epoch: number,
  failure: keyof typeof FAILURE_WORDS,
  [cause]: readonly unknown[] = [],
) {
  const reason = isError(cause) ? `: ${cause.message}` : '';
  const message = `the reconcile function of epoch ${epoch} ${FAILURE_WORDS[failure]}${reason}`;
  return new ConcordatError<FunctionError>({ code: 'FUNCTION_FAILED', epoch, failure }, message, { cause });
}
