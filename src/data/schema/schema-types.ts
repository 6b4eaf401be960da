/**
 * The shape of a schema. It is apart from `schema.ts`, which needs the code for rows and records to build
 * one.
 */

import type { StandardSchemaV1 } from '@standard-schema/spec';
import type { Field } from './field.js';
import type { SchemaPartition } from './key-range.js';

/** The value of a timestamp field: a JavaScript `Date`. */
// biome-ignore lint/style/noRestrictedGlobals: only the type is used, which cannot read the clock.
export type Instant = Date;

/** Merges an intersection into one object type, so that editors show its members. */
export type Flatten<T> = { [K in keyof T]: T[K] } & {};

/**
 * A type that makes the compiler refuse an argument, and quote `Message` as the property that is missing. If
 * there is no message, it accepts everything.
 */
export type Refuse<Message extends string> = [Message] extends [never] ? unknown : Record<Message, never>;

/**
 * The value of a field of any type, in the form that {@link Row} describes. It is null in an optional field
 * without a value.
 *
 * @category Schemas and rows
 * @stable
 */
export type FieldValue = bigint | string | boolean | Instant | null;

/**
 * The type argument of {@link Schema}: the types that the compiler knows about it. `defineSchema` infers
 * narrower ones. Those given here belong to a schema that was read at run time.
 *
 * @category Parts of a schema
 * @stable
 */
export interface SchemaTypes {
  /** The name of the schema. */
  readonly name: string;
  /** The version of the schema, as a literal type if the definition has one. */
  readonly version: number;
  /** The names of the key fields. */
  readonly key: string;
  /** A row as the library returns it. */
  readonly row: Record<string, FieldValue>;
  /** A row as the library accepts it. */
  readonly input: object;
}

/**
 * The meaning of a missing record. With `vote`, the table is replicated, so a bank that lacks a key votes
 * that it should not exist. With `abstain`, each bank has only part of the table, so a bank that lacks a key
 * says nothing about it.
 *
 * @category Parts of a schema
 * @stable
 */
export type AbsencePolicy = 'vote' | 'abstain';

/**
 * The settings for investigating breaks.
 *
 * @category Parts of a schema
 * @stable
 */
export interface BreakPolicy {
  /** The reason codes: 1 to 64 codes, each of up to 32 letters, digits, `_` and `-`. */
  readonly reasons: readonly string[];
}

/**
 * A validated, immutable description of a table: its fields, its key and the rules that resolve conflicts.
 *
 * `defineSchema` returns a schema whose type argument describes its rows, and `parseSchema` a plain `Schema`.
 * Every schema is assignable to the plain type. A schema is also a [Standard
 * Schema](https://standardschema.dev) that validates one row, so any library that accepts such validators
 * accepts it.
 *
 * `JSON.stringify(schema)` gives the text of a `schema.json` file, which defines a schema with the same
 * digest.
 *
 * @category Schemas and rows
 * @stable
 */
export interface Schema<Types extends SchemaTypes = SchemaTypes> {
  /** The name of the schema, 1 to 64 bytes. */
  readonly name: string;
  /** The version of the schema, from 1 to 2^32 − 1. */
  readonly version: Types['version'];
  /** Whether a bank that lacks a record votes for its absence (`vote`) or abstains (`abstain`). */
  readonly absence: AbsencePolicy;
  /** Names of the fields that identify a record, in the order in which they are hashed. */
  readonly key: readonly string[];
  /** The fields, in the order of the reconciled table. */
  readonly fields: readonly Field[];
  /**
   * The key range that the schema is restricted to. It is omitted for an undivided table.
   * @experimental
   */
  readonly partition?: SchemaPartition;
  /** The settings for breaks. They are omitted if the defaults apply. */
  readonly breaks?: BreakPolicy;
  /** @internal The index in `fields` of each key field, in the order of `key`. */
  readonly keyIndexes: readonly number[];
  /** The SHA-256 digest of the canonical bytes in the hash domain `schema`, 32 bytes. */
  readonly digest: Uint8Array;
  /** The Standard Schema v1 interface. `validate` is synchronous, and converts a `RowInput` to a `Row`. */
  readonly '~standard': StandardSchemaV1.Props<Types['input'], Types['row']>;
  /** The inferred types, which `Row` and `RowInput` read. The property does not exist at run time. */
  readonly '~types'?: Types;
}

/** The definition of a schema, all of which is covered by its digest. */
export type SchemaBody = Omit<Schema, 'keyIndexes' | 'digest' | '~standard' | '~types'>;
