import { REDACTED, redactKey, redactValue } from '../../data/schema/redaction.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Value } from '../../data/schema/value.js';
import type { NamedBreak, NamedRecord } from './named-break.js';

/**
 * Takes sensitive values out of what is told of one outcome. Keys with a sensitive part get running numbers, in place of their
 * ids too: an id is a hash of the key, against which whoever knows the epoch's sketch key can test guesses.
 */
export class Redactor {
  readonly #numbers = new Map<string, number>();
  readonly #hidesKeys: boolean;

  constructor(private readonly schema: Schema) {
    this.#hidesKeys = schema.keyIndexes.some((f) => schema.fields[f]!.sensitive);
  }

  /** The text of a key; different for different keys. */
  key(text: string): string {
    return this.#hidesKeys ? `${redactKey(this.schema, text)} ${this.#number(`=${text}`)}` : text;
  }

  /** A value of the named field. */
  value(field: string, value: Value): Value {
    return value !== null && this.#field(field)?.sensitive ? REDACTED : value;
  }

  /** A break with all its values, under the `key` and `id` that it has when masked. */
  relabel(each: NamedBreak): NamedBreak {
    if (!this.#hidesKeys) return each;
    const id = this.#number(each.keyText ? `=${each.keyText}` : each.id);
    return { ...each, id, key: each.key && this.key(each.key) };
  }

  /** A break without sensitive values, or distances between them. Who holds the same is still told. */
  redact(each: NamedBreak): NamedBreak {
    const field = this.#field(each.field);
    const record = (pairs: NamedRecord): NamedRecord =>
      pairs.map(([name, text]) => [name, redactValue(this.#field(name), text)]);
    return {
      ...this.relabel(each),
      // What a function of the host threw may quote anything that it was given.
      reason: each.reason.replace(/ failed: .*/s, ' failed'),
      ...(each.keyText && { keyText: this.key(each.keyText) }),
      ...(each.agreed && { agreed: redactValue(field, each.agreed) }),
      ...(each.agreedRecord && { agreedRecord: record(each.agreedRecord) }),
      ...(field?.sensitive && { difference: null }),
      sides: each.sides.map((side) => ({
        ...side,
        value: side.value && redactValue(field, side.value),
        ...(side.record && { record: record(side.record) }),
      })),
    };
  }

  #field(name: string | null) {
    return this.schema.fields.find((field) => field.name === name);
  }

  #number(of: string): string {
    if (!this.#numbers.has(of)) this.#numbers.set(of, this.#numbers.size + 1);
    return `#${this.#numbers.get(of)}`;
  }
}
