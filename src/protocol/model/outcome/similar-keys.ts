/**
 * Finds keys that banks write differently, such as `007` and `7`. The protocol compares keys exactly, so it
 * takes these for different records, and under `"absence": "abstain"` it reports no break for either.
 */

import { compareValues } from '../../../data/resolve/field-claims.js';
import { MAX_PAD, type NormaliseStep } from '../../../data/schema/field.js';
import { redactValue } from '../../../data/schema/redaction.js';
import type { Schema } from '../../../data/schema/schema.js';
import { formatValue, type Value } from '../../../data/schema/value.js';

/** A key and the banks that hold it. */
export interface HeldKey {
  /** The values of a record with this key, in the schema's order. */
  readonly values: readonly (Value | undefined)[];
  readonly holders: readonly string[];
}

/** A list of keys that may be decoded on demand. An array satisfies this interface. */
export interface HeldKeys {
  readonly length: number;
  at(index: number): HeldKey | undefined;
}

/**
 * The ways in which two spellings of a key may differ, each with the function that removes the difference.
 */
const FOLDS = {
  spacing: (text: string) => text.replace(/\s+/g, ''),
  case: (text: string) => text.toUpperCase(),
  // ISO 9362: a BIC without a branch code means the same as one with XXX.
  branch: (text: string) => text.replace(/^([a-z\d]{4}[a-z]{2}[a-z\d]{2})xxx$/i, '$1'),
  // Zeros after a decimal mark are significant.
  padding: (text: string) => text.replace(/^0+(?=[\d\p{L}])|(?<![\d.,])0+(?=\d)/gu, ''),
};
type Variation = keyof typeof FOLDS;
const VARIATIONS = Object.keys(FOLDS) as Variation[];

/** The keys whose spelling in one field differs between banks. */
export interface SimilarKeys {
  /** The name of the key field. */
  readonly field: string;
  /** The number of such keys. All spellings of one key count once. */
  readonly keys: number;
  readonly differBy: readonly Variation[];
  /** The banks that depart from the most common spelling of a key or, in a tie, from the longest. */
  readonly banks: readonly string[];
  /** The spellings of the field in one of the keys, masked if the field is sensitive. */
  readonly example: readonly { readonly text: string; readonly banks: readonly string[] }[];
  /** The steps that make the spellings equal, or null if there are none, as for `A-007` and `A-7`. */
  readonly normalise: readonly NormaliseStep[] | null;
}

/**
 * Finds keys that differ only by leading zeros, case, white space or a BIC's XXX, and returns a total for
 * each key field concerned. Two spellings count only if no bank holds both, so keys that all banks hold need
 * not be given. A match does not prove that the records are the same.
 *
 * It keeps two 32-bit numbers for each key, and reads a key a second time only if its hash is not unique.
 */
export function findSimilarKeys(schema: Schema, keys: HeldKeys): SimilarKeys[] {
  const totals = schema.keyIndexes
    .filter((f) => schema.fields[f]!.type === 'string')
    .map((f) => new FieldTotal(schema, f));
  if (totals.length === 0) return [];
  for (const group of groupsOf(schema, keys)) {
    const [usual, ...others] = group.sort((a, b) => compareSpellings(schema, a, b));
    const rivals = others.filter(({ holders }) => !holders.some((bank) => usual!.holders.includes(bank)));
    for (const total of totals) total.add(usual!, rivals);
  }
  return totals.flatMap((total) => total.result() ?? []);
}

function fold(text: string, variations: readonly Variation[] = VARIATIONS): string {
  return variations.reduce((folded, variation) => FOLDS[variation](folded), text);
}

/** Returns a key as one text, in which `change` was applied to the fields of type `string`. */
function keyText(
  { fields, keyIndexes }: Schema,
  { values }: HeldKey,
  change = (text: string) => text,
): string {
  const parts = keyIndexes.map((f) => {
    const text = formatValue(fields[f]!, values[f] ?? null);
    return fields[f]!.type === 'string' ? change(text) : text;
  });
  return parts.length === 1 ? parts[0]! : JSON.stringify(parts);
}

/** Returns a text that is equal for all spellings of a key. */
export const foldedKey = (schema: Schema, key: HeldKey): string => keyText(schema, key, fold);

/** Orders the spellings of a key: the one with most holders first, then the longest. */
function compareSpellings(schema: Schema, a: HeldKey, b: HeldKey): number {
  const first = keyText(schema, a);
  const second = keyText(schema, b);
  return b.holders.length - a.holders.length || second.length - first.length || compareValues(first, second);
}

/** Yields each group of two or more keys that are equal after folding. */
function* groupsOf(schema: Schema, keys: HeldKeys): Generator<HeldKey[]> {
  const hashes = new Uint32Array(keys.length).map((_, i) => fnv1a(foldedKey(schema, keys.at(i)!)));
  const order = hashes.map((_, i) => i).sort((a, b) => hashes[a]! - hashes[b]!);
  for (let from = 0, to = 0; from < order.length; from = to) {
    while (to < order.length && hashes[order[to]!] === hashes[order[from]!]) to++;
    if (to - from === 1) continue;
    const groups = new Map<string, HeldKey[]>();
    for (const i of order.subarray(from, to)) {
      const key = keys.at(i)!;
      const folded = foldedKey(schema, key);
      if (!groups.get(folded)?.push(key)) groups.set(folded, [key]);
    }
    for (const group of groups.values()) if (group.length > 1) yield group;
  }
}

/** The 32-bit FNV-1a hash of a text's UTF-16 units. A collision only costs a comparison. */
function fnv1a(text: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return hash;
}

const TRIM: readonly NormaliseStep[] = ['trim'];
const REMOVE_SPACES: readonly NormaliseStep[] = ['collapse-spaces', { replace: ' ', with: '' }];

/** Accumulates the {@link SimilarKeys} of one field. */
class FieldTotal {
  #keys = 0;
  #example: SimilarKeys['example'] = [];
  readonly #banks = new Set<string>();
  readonly #variations = new Set<Variation>();
  /** The length of the longest spelling, to which padding must extend all others. */
  #width = 0;
  #hasInnerSpaces = false;
  #hasInnerZeros = false;

  constructor(
    private readonly schema: Schema,
    private readonly f: number,
  ) {}

  /** Counts a key if some rival spells this field otherwise than `usual` does. */
  add(usual: HeldKey, rivals: readonly HeldKey[]): void {
    const textOf = ({ values }: HeldKey): string => values[this.f] as string;
    const differing = rivals.filter((rival) => textOf(rival) !== textOf(usual));
    if (differing.length === 0) return;
    for (const rival of differing) {
      for (const bank of rival.holders) this.#banks.add(bank);
      this.#compare(textOf(usual), textOf(rival));
    }
    if (this.#keys++ > 0) return;
    this.#example = [usual, ...differing].map((key) => ({
      text: redactValue(this.schema.fields[this.f], textOf(key)),
      banks: key.holders,
    }));
  }

  /** Records the variations without whose removal the two spellings would still differ. */
  #compare(a: string, b: string): void {
    const isEqual = (change: (text: string) => string): boolean => change(a) === change(b);
    for (const variation of VARIATIONS) {
      if (this.#variations.has(variation)) continue;
      const others = VARIATIONS.filter((each) => each !== variation);
      if (!isEqual((text) => fold(text, others))) this.#variations.add(variation);
    }
    this.#hasInnerSpaces ||= !isEqual((text) => fold(text.trim(), ['case', 'padding']));
    this.#hasInnerZeros ||= !isEqual((text) => fold(text, ['spacing', 'case']).replace(/^0+/, ''));
    this.#width = Math.max(this.#width, a.trim().length, b.trim().length);
  }

  result(): SimilarKeys | null {
    if (this.#keys === 0) return null;
    return {
      field: this.schema.fields[this.f]!.name,
      keys: this.#keys,
      differBy: VARIATIONS.filter((variation) => this.#variations.has(variation)),
      banks: [...this.#banks].sort(compareValues),
      example: this.#example,
      normalise: this.#steps(),
    };
  }

  #steps(): NormaliseStep[] | null {
    if (this.#variations.has('branch')) return null;
    const steps: NormaliseStep[] = [];
    if (this.#variations.has('spacing')) steps.push(...(this.#hasInnerSpaces ? REMOVE_SPACES : TRIM));
    if (this.#variations.has('case')) steps.push('upper');
    if (!this.#variations.has('padding')) return steps;
    if (this.#hasInnerZeros || this.#width > MAX_PAD) return null;
    return [...steps, { pad: this.#width, with: '0' }];
  }
}
