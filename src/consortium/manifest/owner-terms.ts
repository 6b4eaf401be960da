/** The term `owners`, which lists the codes of each member: its encoding, its checks and its inheritance. */

import { utf8 } from '../../crypto/encoding/bytes.js';
import { type Codec, list, mapped, restricted, struct, text } from '../../crypto/encoding/encoding.js';
import { codeSelector, type OwnerCodes } from '../../data/owners/owners.js';
import { listedNames } from '../../data/resolve/bank-names.js';
import { type Field, MAX_NAME_BYTES, ownerField } from '../../data/schema/field.js';
import { normaliseText } from '../../data/schema/normalise.js';
import type { Schema } from '../../data/schema/schema.js';
import { isObject } from '../../errors/argument.js';
import { unlessRefused } from '../../errors/error.js';

/** The most codes of all members together, so that they fit into a manifest. */
export const MAX_CODES = 32_768;
/** The most bytes of UTF-8 in a code. */
export const MAX_CODE_BYTES = 64;
/** The most members, which is the number of indices that a key id can state. */
const MAX_OWNERS = 256;
/** The default of `maxOwnedRows`. */
export const DEFAULT_MAX_OWNED_ROWS = 1_000_000;

const areAscending = (texts: readonly string[]): boolean =>
  texts.every((each, i) => i === 0 || texts[i - 1]! < each);

const memberCodec = struct({
  bank: text(MAX_NAME_BYTES, 'owner'),
  codes: restricted(
    list(text(MAX_CODE_BYTES, 'code'), MAX_CODES, 'codes'),
    'codes',
    (codes) => codes.length > 0 && areAscending(codes),
  ),
});

/** Returns the members that have codes, with names and codes in the order of their UTF-16 code units. */
const sortedMembers = (owners: OwnerCodes) =>
  Object.keys(owners)
    .sort()
    .map((bank) => ({ bank, codes: owners[bank]!.toSorted() }))
    .filter(({ codes }) => codes.length > 0);

const toOwnerCodes = (members: ReturnType<typeof sortedMembers>): OwnerCodes =>
  Object.fromEntries(members.map(({ bank, codes }) => [bank, codes]));

/** The canonical codec of the term. The order in which somebody has written members and codes does not matter. */
export const ownerCodesCodec: Codec<OwnerCodes> = mapped(
  restricted(list(memberCodec, MAX_OWNERS, 'owners'), 'owners', (members) =>
    areAscending(members.map(({ bank }) => bank)),
  ),
  sortedMembers,
  toOwnerCodes,
);

/** Returns the term in the form in which it is decoded. */
export const canonicalOwners = (owners: OwnerCodes): OwnerCodes => toOwnerCodes(sortedMembers(owners));

/** The terms with which `owners` must agree. */
interface OwnedTable {
  readonly schema: Schema;
  readonly parameters: {
    readonly owners?: OwnerCodes | undefined;
    readonly maxOwnedRows?: number | undefined;
    readonly disclosureRateLimit?: number | null | undefined;
  };
}

const OWNERS_EXAMPLE = 'such as { "north": ["1001", "1002"], "south": ["2001"] }';

/** Returns whether a value has the form of the term. */
export const isOwnerCodes = (value: unknown): value is OwnerCodes =>
  isObject(value) &&
  !(Symbol.iterator in value) &&
  Object.values(value).every(
    (codes) => Array.isArray(codes) && codes.every((code) => typeof code === 'string'),
  );

/** The words with which a value is refused that lacks that form. */
export const OWNERS_FORM = `must list the codes of each bank as texts, ${OWNERS_EXAMPLE}`;

/** Describes what is wrong with a table's terms on owners, or returns null. Every runtime gives the same verdict. */
export function ownersFault({ schema, parameters }: OwnedTable, banks: readonly string[]): string | null {
  const { owners, maxOwnedRows } = parameters;
  const field = schema.fields[ownerField(schema)];
  if (!field) {
    if (owners === undefined && maxOwnedRows === undefined) return null;
    return `${owners ? 'owners' : 'maxOwnedRows'} needs a schema whose "owner" names a key field`;
  }
  if (owners === undefined) {
    return `the schema takes the owner of a row from "${field.name}", so owners ${OWNERS_FORM}`;
  }
  if (!isOwnerCodes(owners)) return `owners ${OWNERS_FORM}`;
  if (parameters.disclosureRateLimit === 0) return 'disclosureRateLimit is 0, so no owner could send a row';
  const isLimit = (rows: number) => Number.isInteger(rows) && rows >= 1 && rows < 2 ** 32;
  if (maxOwnedRows !== undefined && !isLimit(maxOwnedRows)) {
    return `maxOwnedRows is ${maxOwnedRows}, not from 1 to 2^32 - 1`;
  }

  const bankByCode = new Map<string, string>();
  for (const [bank, codes] of Object.entries(owners)) {
    if (!banks.includes(bank)) return `owners names "${bank}", but the banks are ${listedNames(banks)}`;
    for (const code of codes) {
      const other = bankByCode.get(code);
      const quoted = JSON.stringify(code.slice(0, MAX_CODE_BYTES));
      if (other === bank) return `owners lists the code ${quoted} twice for ${bank}`;
      if (other !== undefined) return `owners gives the code ${quoted} to both ${other} and ${bank}`;
      const problem = codeProblem(field, code);
      if (problem) return `no key can have the code ${quoted} of ${bank}: ${problem}`;
      bankByCode.set(code, bank);
    }
  }
  return bankByCode.size > MAX_CODES ? `owners has more than ${MAX_CODES} codes` : null;
}

/** Says why a field's type can produce no such code, or returns null. */
function codeProblem(field: Field, code: string): string | null {
  const { name, owner } = field;
  const { length } = utf8(code);
  if (length === 0 || length > MAX_CODE_BYTES) return `a code has 1 to ${MAX_CODE_BYTES} bytes`;
  if (typeof owner === 'object') {
    const width = owner.to - owner.from + 1;
    return [...code].length === width
      ? null
      : `a code has ${width} characters, from ${owner.from} to ${owner.to} of "${name}"`;
  }
  if (field.type === 'enum') return field.values.includes(code) ? null : `it is not a value of "${name}"`;
  if (field.type === 'string') return length <= field.maxLength ? null : `it is longer than "${name}" may be`;
  if (!/^(0|-?[1-9]\d*)$/.test(code)) {
    return `"${name}" is an integer, so write plain digits without leading zeros`;
  }
  const number = BigInt(code);
  return number < (field.min ?? number) || number > (field.max ?? number)
    ? `it is beyond the bounds of "${name}"`
    : null;
}

/**
 * Describes a code that no bank's reader could produce, because the schema's steps change it, or returns null. It
 * uses the runtime's Unicode tables, so it is only for terms that are not yet signed.
 * @param signed the codes that the banks have signed under this schema, which are not checked again
 */
export function unreadableCodeFault(
  { schema, parameters }: OwnedTable,
  signed: OwnerCodes = {},
): string | null {
  const field = schema.fields[ownerField(schema)];
  if (field?.type !== 'string') return null;
  const codeOf = codeSelector(field);
  const known = new Set(Object.values(signed).flat());
  for (const [bank, codes] of Object.entries(parameters.owners ?? {})) {
    for (const code of codes.filter((each) => !known.has(each))) {
      const read = codeOf(unlessRefused(() => normaliseText(field.normalise, textWith(field, code))) ?? '');
      if (read === code) continue;
      const change = read ? `turns it into ${JSON.stringify(read)}` : 'changes it';
      return `no key can have the code ${JSON.stringify(code)} of ${bank}: "normalise" of "${field.name}" ${change}`;
    }
  }
  return null;
}

/** Describes the map of a new table that would be decided by vote in silence, or returns null. */
export const noCodeFault = (owners: OwnerCodes): string | null =>
  Object.values(owners).flat().length === 0 ? 'owners lists no code, so no row would have an owner' : null;

/** Returns a text of the field that has this code. The other characters are a digit that no step concerns. */
function textWith({ owner, normalise }: Field, code: string): string {
  if (typeof owner !== 'object') return code;
  const steps = normalise.filter((step) => typeof step === 'object');
  const affected = steps
    .flatMap((step) => ('replace' in step ? step.replace : 'dropPrefix' in step ? step.dropPrefix : []))
    .join('');
  const filler = [...'9876543210'].find((digit) => !affected.includes(digit)) ?? '9';
  const padding = Math.max(0, ...steps.map((step) => ('pad' in step ? step.pad - owner.to : 0)));
  return filler.repeat(owner.from - 1) + code + filler.repeat(padding);
}

/** Returns the codes that a successor inherits. Those of a bank that leaves pass to nobody. */
export const inheritedOwners = (owners: OwnerCodes, banks: readonly string[]): OwnerCodes =>
  Object.fromEntries(Object.entries(owners).filter(([bank]) => banks.includes(bank)));

/** @internal Returns a bank's codes. Its name may be that of an inherited member, such as `constructor`. */
export const codesOf = (owners: OwnerCodes | undefined, bank: string): readonly string[] =>
  owners && Object.hasOwn(owners, bank) ? owners[bank]! : [];

/** Returns whether some member has lost a code. */
export function losesCode(before: OwnerCodes = {}, after: OwnerCodes = {}): boolean {
  return Object.entries(before).some(([bank, codes]) => {
    const kept = new Set(codesOf(after, bank));
    return codes.some((code) => !kept.has(code));
  });
}
