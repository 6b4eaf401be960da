/**
 * The owners of keys. The schema says where in a key its code stands, and the terms list the codes of each member.
 * The owner thus follows from the key, so no bank can take over another's row. A key whose code nobody has is
 * decided by vote.
 */

import { type Field, ownerField } from '../schema/field.js';
import { fieldOfRecord } from '../schema/record.js';
import type { Schema } from '../schema/schema.js';
import type { Value } from '../schema/value.js';

/**
 * The codes of each member, by its name. A code is the text that the schema's `owner` selects from a key.
 *
 * @category Manifests and seals
 * @experimental
 */
export type OwnerCodes = Readonly<Record<string, readonly string[]>>;

/** Returns a function that selects the code from the text of an owner field. A text that is too short has none. */
export function codeSelector({ owner }: Pick<Field, 'owner'>): (text: string) => string | undefined {
  if (typeof owner !== 'object') return (text) => text;
  // The flag `u` makes a character a code point, and no Unicode table is consulted.
  const pattern = new RegExp(`^.{${owner.from - 1}}(.{${owner.to - owner.from + 1}})`, 'su');
  return (text) => pattern.exec(text)?.[1];
}

/** Finds the owner of a key, as an index among the banks. That index is undefined for a key that nobody owns. */
export class Owners {
  /** The indices of the banks that have a code, ascending. */
  readonly members: readonly number[];
  readonly #field: number;
  readonly #codeOf: (text: string) => string | undefined;
  readonly #bankByCode = new Map<string | undefined, number>();

  /**
   * @param schema a schema with an `owner`
   * @param banks the names of all banks, which include those in `codes`
   */
  constructor(
    readonly schema: Schema,
    readonly banks: readonly string[],
    codes: OwnerCodes,
  ) {
    this.#field = ownerField(schema);
    this.#codeOf = codeSelector(schema.fields[this.#field]!);
    for (const [name, own] of Object.entries(codes)) {
      const bank = banks.indexOf(name);
      for (const code of own) this.#bankByCode.set(code, bank);
    }
    this.members = [...new Set(this.#bankByCode.values())].sort((a, b) => a - b);
  }

  /** @param values a row in the order of the schema, of which only the key is read */
  ofValues(values: readonly (Value | undefined)[]): number | undefined {
    return this.#bankByCode.get(this.#codeOf(String(values[this.#field])));
  }

  /** @param bytes a valid record or placeholder, which may be followed by OPRF elements */
  ofRecord(bytes: Uint8Array): number | undefined {
    return this.#bankByCode.get(this.codeOf(bytes));
  }

  /** Returns the code of a valid record or placeholder. */
  codeOf(bytes: Uint8Array): string | undefined {
    return this.#codeOf(String(fieldOfRecord(this.schema, bytes, this.#field)));
  }

  /** Returns the name of the bank that owns a row. */
  nameOf(values: readonly (Value | undefined)[]): string | undefined {
    return this.banks[this.ofValues(values) ?? -1];
  }
}
