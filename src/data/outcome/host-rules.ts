import { decode, encode } from '../../crypto/encoding/encoding.js';
import type { ConflictRow } from '../conflict/conflict.js';
import type { Entry } from '../records/dataset.js';
import type { OpenedStatistics } from '../records/statistics.js';
import { guarded, type HostFunctions } from '../resolve/host.js';
import { type Schema, schemaCodec } from '../schema/schema.js';
import type { Value } from '../schema/value.js';
import type { ReconcileRequest } from './request.js';
import { banksWithVersion } from './request.js';

/** Custom reconciliation rules that the host application supplies. They must be the same at every bank. */
export interface ReconcileRules {
  /** The resolvers for fields whose schema names a function. */
  readonly functions?: HostFunctions;
  /** A function that is called for every disputed key, before the schema's rules. */
  readonly decide?: DecideKey;
}

/** A disputed key, as passed to {@link DecideKey}. It is a frozen copy, which the function may keep. */
export interface DisputedKey {
  /** The schema of the values. */
  readonly schema: Schema;
  /** The fault tolerance f: at most this many of the banks are Byzantine. */
  readonly faults: number;
  /**
   * The opened versions by descending support, each with its values in schema order and the names of its
   * holders.
   */
  readonly versions: readonly { readonly values: readonly Value[]; readonly banks: readonly string[] }[];
  /** Names of the banks that hold the key in versions that were not opened. */
  readonly withheld: readonly string[];
  /**
   * Names of the inputs that lack the key. If absence is a vote they were outvoted; otherwise they abstain.
   */
  readonly lacking: readonly string[];
  /** The opened column statistics, or null if none were opened. */
  readonly statistics: OpenedStatistics | null;
}

/** The decided values by field name. The schema's rule resolves any field that is undefined or omitted. */
export type KeyAnswer = Readonly<Record<string, Value | undefined>>;

/**
 * A function of the host application that decides a disputed key. Returning undefined leaves the key to the
 * schema's rules.
 *
 * It is called only for disputed keys that are agreed to exist, so it cannot affect unanimous, settled or
 * unvouched keys, or which keys exist. Within a disputed key nothing constrains it: the function itself must
 * make sure that f Byzantine banks cannot sway its decision.
 *
 * It must terminate, be deterministic and be the same at every bank. It may depend only on its argument: no
 * clock, randomness, platform-dependent floating point, or state kept between calls. Otherwise banks compute
 * different results, and the epoch gets no seal if too few agree. Two different results are never sealed.
 *
 * If it throws, names an unknown field or changes a key field, its answer is discarded and all non-key fields
 * are unresolved. A value that is invalid for its field leaves that field unresolved.
 */
export type DecideKey = (key: DisputedKey) => KeyAnswer | undefined;

/** The answer of a {@link DecideKey} function: values by field name, or the reason why it was discarded. */
export type HostAnswer = ReadonlyMap<string, unknown> | string;

/**
 * Wraps the host's `decide` function for the rows of one request. The function receives only frozen copies,
 * and if it throws, the wrapper returns a text that says why.
 * @returns a function of a row and its versions, of which at least one must be opened
 */
export function hostDecider(
  request: ReconcileRequest,
  decide: DecideKey,
): (row: ConflictRow, versions: readonly (Entry | null)[]) => HostAnswer {
  // Encoding and decoding gives a deep copy, so the host cannot change the schema that digests depend on.
  const schema = decode(schemaCodec, encode(schemaCodec, request.schema));
  const statistics = frozenCopy(request.statistics);
  const banksWith = (row: ConflictRow, test: (version: number) => boolean): readonly string[] =>
    Object.freeze(banksWithVersion(request, row, test));
  return (row, versions) =>
    guarded<HostAnswer>(
      'function',
      () => {
        const open = versions.flatMap((entry, v) =>
          entry
            ? [
                Object.freeze({
                  values: Object.freeze([...entry.values]),
                  banks: banksWith(row, (version) => version === v + 1),
                }),
              ]
            : [],
        );
        const key: DisputedKey = Object.freeze({
          schema,
          faults: request.faults,
          versions: Object.freeze(open),
          withheld: banksWith(row, (version) => version > 0 && !versions[version - 1]),
          lacking: banksWith(row, (version) => version === 0),
          statistics,
        });
        return readAnswer(decide(key), request.schema, open[0]!.values);
      },
      (reason) => reason,
    );
}

function frozenCopy(statistics: OpenedStatistics | null): OpenedStatistics | null {
  if (!statistics) return null;
  const { banks, totals, each } = statistics;
  return Object.freeze({
    banks: Object.freeze([...banks]),
    totals: Object.freeze([...totals]),
    each: each && Object.freeze(each.map((own) => Object.freeze([...own]))),
  });
}

/**
 * Validates the shape of an answer. Its getters may throw, so this must run inside `guarded`. The values are
 * checked later, field by field.
 */
function readAnswer(answer: unknown, schema: Schema, values: readonly Value[]): HostAnswer {
  if (answer === undefined) return new Map();
  // A promise, map or array has no field properties, and would otherwise pass as an empty answer.
  if (Object.prototype.toString.call(answer) !== '[object Object]')
    return 'function did not return an object of values';
  const read = new Map<string, unknown>();
  for (const [name, value] of Object.entries(answer as object)) {
    if (value === undefined) continue;
    const at = schema.fields.findIndex((field) => field.name === name);
    if (at < 0) return `function names an unknown field: ${JSON.stringify(name.slice(0, 64))}`;
    if (schema.keyIndexes.includes(at) && value !== values[at])
      return `function changes the key field "${name}"`;
    read.set(name, value);
  }
  return read;
}
