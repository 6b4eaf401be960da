import { toHex } from '../../crypto/encoding/bytes.js';
import type { ConflictRow } from '../conflict/conflict.js';
import { keyElementOf } from '../oprf/wire-record.js';
import type { Entry } from '../records/dataset.js';
import { canonicalClaims, decided, unresolved } from '../resolve/field-claims.js';
import { type FieldClaim, majority, type Resolution, resolveField } from '../resolve/resolve.js';
import { isAbstention } from '../schema/field.js';
import type { Value } from '../schema/value.js';
import type { ReconcileRequest } from './request.js';

/** The decided value of one field, and how it was decided. */
export interface FieldDecision {
  /** The name of the field. */
  readonly field: string;
  /** The decided value, or null for an empty field. */
  readonly value: Value;
  /**
   * The rule that decided: `settled`, a rule of the schema, `abstain` if no opened version claims a value,
   * or `function` for the reconcile function.
   */
  readonly rule: string;
  /** Names of the inputs that support the value. */
  readonly supporters: readonly string[];
  /** Names of the inputs that claim another value. */
  readonly dissenters: readonly string[];
  /** The number of votes beyond those that the rule requires. */
  readonly margin: number;
}

/** A disputed key, decided field by field. */
export interface KeyDecision {
  /** The SHA-256 digest of the key, 32 bytes, or its OPRF output under the `private` profile. */
  readonly keyDigest: Uint8Array;
  /**
   * The OPRF element that links `keyDigest` to the plain key, 32 bytes. It is present only under the
   * `private` profile.
   */
  readonly oprfElement?: Uint8Array;
  /** The values in schema order, with `undefined` for an unresolved field. */
  readonly values: readonly (Value | undefined)[];
  /** The decision on each decided field. */
  readonly fields: readonly FieldDecision[];
  /** The fields that remain unresolved. */
  readonly unresolved: readonly {
    /** The field's name. */
    readonly field: string;
    /** A human-readable reason. */
    readonly reason: string;
  }[];
}

/** The answer of the reconcile function for one disputed key. */
export interface KeyAnswer {
  /** The values in schema order, with `undefined` for a field that is left to the schema's rules. */
  readonly values: readonly (Value | undefined)[];
  /** The function's reason for leaving the whole key unresolved, or null. */
  readonly unresolved: string | null;
}

/** The start of the reason for a field that the reconcile function has left unresolved. The function's own words follow. */
export const LEFT_BY_FUNCTION = 'the reconcile function left it unresolved';

/**
 * Decides a disputed key field by field from its opened versions, using the reconcile function's answer and the schema's
 * rules. If the request `hasFunction`, all fields outside the key stay unresolved until there is an answer. Returns null if no version is opened or, under the `private` profile, if the opened versions have at
 * most f holders.
 *
 * Every bank has the same versions opened, so all decide alike. Missing versions do not block a decision by
 * themselves, because Byzantine banks could then block a key by withholding theirs. Instead, each rule is
 * given the number of withheld votes and accounts for them in its bounds.
 *
 * Key fields are not voted on, because all holders have the record under the same key id.
 */
export function decideFields(
  request: ReconcileRequest,
  row: ConflictRow,
  versions: readonly (Entry | null)[],
  answer?: KeyAnswer,
): KeyDecision | null {
  const open = versionsOfMajorityKey(row, versions);
  const first = open.find((entry) => entry !== null);
  if (!first) return null;
  // Byzantine banks can open any key under a forged OPRF output that has this row's id. An output is known to
  // be true only if an honest bank is among its holders.
  if (
    request.common.base.format.oprf &&
    row.column.filter((version) => open[version - 1]).length <= request.faults
  )
    return null;
  const closed = open.filter((entry) => entry === null).length;
  const suffix = closed === 0 ? '' : `; ${closed} of ${open.length} versions were not opened`;
  const values: (Value | undefined)[] = [];
  const fields: FieldDecision[] = [];
  const openFields: { field: string; reason: string }[] = [];
  request.schema.fields.forEach((field, f) => {
    const resolution = request.schema.keyIndexes.includes(f)
      ? resolveKeyField(request, row, first.values[f]!)
      : resolve({ request, row, open }, f, answer);
    if (resolution.state === 'decided') {
      const names = (inputs: readonly number[]): string[] => inputs.map((input) => request.banks[input]!);
      values.push(resolution.value);
      fields.push({
        field: field.name,
        value: resolution.value,
        rule: resolution.rule,
        supporters: names(resolution.supporters),
        dissenters: names(resolution.dissenters),
        margin: resolution.margin,
      });
    } else {
      values.push(undefined);
      openFields.push({ field: field.name, reason: resolution.reason + suffix });
    }
  });
  return { keyDigest: first.keyDigest, ...keyElementOf(first), values, fields, unresolved: openFields };
}

/**
 * Keeps the versions whose key has the most holders (the first such key in a tie), and treats the others as
 * not opened.
 *
 * The keys differ only if somebody crafted a collision of 8-byte key ids. A leader knows the sketch key
 * before the banks fix their records, and needs about 2^44 tries to collide with one of a victim's million
 * keys. At most f holders are Byzantine, so their versions are the ones discarded as soon as more than f
 * honest holders are opened.
 */
function versionsOfMajorityKey(row: ConflictRow, versions: readonly (Entry | null)[]): (Entry | null)[] {
  const holders = new Map<string, number>();
  const names = row.digests.map((_, v) => {
    const entry = versions[v] ?? null;
    const name = entry && toHex(entry.keyDigest);
    const support = row.column.filter((version) => version === v + 1).length;
    if (name !== null) holders.set(name, (holders.get(name) ?? 0) + support);
    return name;
  });
  const most = Math.max(...holders.values());
  const [chosen] = [...holders].find(([, support]) => support === most) ?? [];
  return names.map((name, v) => (name === chosen ? (versions[v] ?? null) : null));
}

/** The inputs for resolving the fields of one disputed row. */
interface Dispute {
  readonly request: ReconcileRequest;
  readonly row: ConflictRow;
  readonly open: readonly (Entry | null)[];
}

function resolve(dispute: Dispute, f: number, answer: KeyAnswer | undefined): Resolution {
  const { request, row, open } = dispute;
  const field = request.schema.fields[f]!;
  if (request.hasFunction && !answer) return unresolved('no output of the reconcile function was certified');
  if (answer && answer.unresolved !== null) return unresolved(`${LEFT_BY_FUNCTION}: ${answer.unresolved}`);
  const claims = claimsOf(dispute, f);
  const given = answer?.values[f];
  if (given !== undefined) return decided('function', given, 0, canonicalClaims(claims), field);
  const versionOf = (input: number): Entry | null => open[(row.column[input] ?? 0) - 1] ?? null;
  const withholds = (input: number): boolean => (row.column[input] ?? 0) > 0 && versionOf(input) === null;
  const withheld = row.column.filter((_, input) => withholds(input)).length;
  if (claims.length === 0 && field.empty === 'abstain') return resolveUnclaimed(withheld, request.faults);
  return resolveField(field, claims, {
    faults: request.faults,
    bankIds: request.banks,
    withheld,
    withholds,
    instants: (name) => {
      const at = request.schema.fields.findIndex((other) => other.name === name);
      return (input) => {
        const instant = versionOf(input)?.values[at];
        return typeof instant === 'bigint' ? instant : null;
      };
    },
  });
}

/**
 * Resolves a field on which all opened versions abstain. The field is decided to be empty if at most f banks
 * hold versions that were not opened, because those banks may all be Byzantine. Without this rule, one
 * Byzantine bank could leave every such field unresolved by withholding its version.
 */
const resolveUnclaimed = (withheld: number, faults: number): Resolution =>
  withheld <= faults
    ? {
        state: 'decided',
        value: null,
        rule: 'abstain',
        supporters: [],
        dissenters: [],
        margin: faults - withheld,
      }
    : unresolved(`no opened version claims a value, and ${withheld} holders are withheld`);

/**
 * Groups the inputs by their value of one field, regardless of their other fields. An empty field is a claim
 * unless the schema treats it as an abstention.
 */
function claimsOf({ request: { schema }, row, open }: Dispute, field: number): FieldClaim[] {
  const claims = new Map<Value, number[]>();
  row.column.forEach((version, input) => {
    const entry = open[version - 1];
    if (!entry) return;
    const value = entry.values[field]!;
    if (isAbstention(schema.fields[field]!, value)) return;
    const banks = claims.get(value);
    if (banks) banks.push(input);
    else claims.set(value, [input]);
  });
  return [...claims].map(([value, banks]) => ({ value, banks }));
}

/**
 * Resolves a key field, on which all holders agree. There are more than f holders, because the key is agreed
 * to exist.
 */
function resolveKeyField({ faults, banks }: ReconcileRequest, row: ConflictRow, value: Value): Resolution {
  const holders = banks.flatMap((_, input) => (row.column[input]! > 0 ? [input] : []));
  return majority([{ value, banks: holders }], { faults, bankIds: banks, withheld: 0, tolerance: null });
}
