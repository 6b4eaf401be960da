import * as v from 'valibot';
import { equalBytes } from '../../../crypto/encoding/bytes.js';
import { ConcordatError } from '../../../crypto/encoding/error.js';
import { ENTRY_LENGTH } from '../../../data/outcome/result-tree.js';
import { keyDigest } from '../../../data/records/record.js';
import type { Field } from '../../../data/schema/field.js';
import { expectInRange } from '../../../data/schema/key-range.js';
import type { Schema } from '../../../data/schema/schema.js';
import {
  formatValue,
  parseValue,
  quoteText,
  readValue,
  type Value,
  valueError,
} from '../../../data/schema/value.js';
import { hexOf } from '../../config/document-shapes.js';
import { MAX_BANKS, type Manifest } from '../../config/manifest.js';
import { verifyOprfTranscript } from '../../oprf/transcript.js';

/** Why a receipt was not made, or was refused. */
export type ReceiptError = {
  /** What is wrong with it. */
  readonly code:
    | 'RECEIPT_MALFORMED'
    | 'RECEIPT_WRONG_CONSORTIUM'
    /** Fewer than f + 1 banks, one twice, or a signature that does not hold. */
    | 'RECEIPT_NOT_SIGNED'
    /** Its leaves are under the root, and do not show what it says. */
    | 'RECEIPT_NOT_PROVEN'
    /** The key is absent, and a proof of that was not asked for. */
    | 'RECEIPT_KEY_ABSENT'
    /** The profile is private, the key has no row, and no transcript of its tag was given. */
    | 'RECEIPT_NEEDS_TRANSCRIPT'
    /** Rows and opening do not give the sealed root. */
    | 'RESULT_NOT_SEALED';
  /** In words. */
  readonly reason: string;
  /** With `RECEIPT_NEEDS_TRANSCRIPT`: the key's plain digest, 32 bytes. */
  readonly digest?: Uint8Array;
};

/** Throws a {@link ReceiptError}. */
export function receiptError(code: ReceiptError['code'], reason: string): never {
  throw new ConcordatError<ReceiptError>({ code, reason }, reason);
}

/** What a result says of a key. */
export type ReceiptClaim =
  /** It has a row: texts by the names of the fields, null for no value. Fields that were not decided are left out. */
  | {
      readonly state: 'present';
      readonly row: Readonly<Record<string, string | null>>;
      /** The number of the override that decided some of it: no bank need hold these values. */
      readonly override?: number;
    }
  /** Some bank holds it, and nothing of it was decided. */
  | { readonly state: 'undecided'; readonly class: 'unvouched' | 'disputed' }
  /** It is neither. */
  | { readonly state: 'absent' };

/** A receipt as JSON; bytes are hexadecimal. */
export interface ReceiptDocument {
  /** Says what the document is. */
  readonly format: 'concordat-receipt';
  /** Of the format. */
  readonly version: 1;
  /** Digest of the manifest. */
  readonly consortiumId: string;
  /** The epoch whose result it is about. */
  readonly epoch: number;
  /** As the seal of that epoch has it. */
  readonly resultRoot: string;
  /** The text of each field of the key, in the key's order. */
  readonly key: readonly string[];
  /** What it proves. */
  readonly claim: ReceiptClaim;
  /** Opens the key's own leaf; null where it is absent. */
  readonly salt: string | null;
  /** Under the private profile, of a present key: opens the tag that names its leaf. */
  readonly witness?: string;
  /** Of any other key there: proves which tag is the key's. */
  readonly transcript?: string;
  /** One to five entries of the tree, in its order, each with the COSE Receipts (RFC 9942) of f + 1 banks. */
  readonly leaves: readonly { readonly entry: string; readonly receipts: readonly string[] }[];
}

/** Not a record of valibot, which drops some names in silence. */
const row = v.custom<Record<string, string | null>>(
  (json) =>
    typeof json === 'object' &&
    json !== null &&
    Object.values(json).every((cell) => cell === null || typeof cell === 'string'),
);
const shape = v.strictObject({
  format: v.literal('concordat-receipt'),
  version: v.literal(1),
  consortiumId: hexOf(32),
  epoch: v.pipe(v.number(), v.safeInteger(), v.minValue(0)),
  resultRoot: hexOf(32),
  key: v.array(v.string()),
  claim: v.variant('state', [
    v.strictObject({
      state: v.literal('present'),
      row,
      override: v.exactOptional(v.pipe(v.number(), v.safeInteger(), v.minValue(1))),
    }),
    v.strictObject({ state: v.literal('undecided'), class: v.picklist(['unvouched', 'disputed']) }),
    v.strictObject({ state: v.literal('absent') }),
  ]),
  salt: v.nullable(hexOf(32)),
  witness: v.exactOptional(hexOf(32)),
  transcript: v.exactOptional(hexOf(1, 1 << 16)),
  leaves: v.pipe(
    v.array(
      v.strictObject({
        entry: hexOf(ENTRY_LENGTH),
        receipts: v.pipe(v.array(hexOf(1, 2048)), v.maxLength(MAX_BANKS)),
      }),
    ),
    v.minLength(1),
    v.maxLength(5),
  ),
});

/** Checks the form only. @throws `RECEIPT_MALFORMED` */
export function readReceipt(json: unknown): ReceiptDocument {
  const read = v.safeParse(shape, json, { abortEarly: true });
  if (read.success) return read.output;
  return receiptError(
    'RECEIPT_MALFORMED',
    `this is not a receipt: see ${quoteText(v.getDotPath(read.issues[0]) ?? 'format')}`,
  );
}

/** The value that `formatValue` writes so; no other spelling is taken. @throws `ValueError` */
export function parseCanonicalValue(field: Field, text: string): Value {
  if (field.type === 'string' || field.type === 'enum') return text;
  const value = parseValue(field.type === 'date' ? { ...field, formats: [] } : field, text);
  if (value === null || formatValue(field, value) !== text)
    valueError(field.name, 'is not written as reconciled.csv has it');
  return value;
}

/** The digest of a key by its texts. @throws `ValueError`, also for a key of another partition, of which a result says nothing */
export function digestOfKey(schema: Schema, key: readonly string[]): Uint8Array {
  const { fields, keyIndexes } = schema;
  if (key.length !== keyIndexes.length)
    valueError('key', `takes one value for each of ${keyIndexes.map((f) => fields[f]!.name).join(', ')}`);
  const values = fields.map((field, f) =>
    keyIndexes.includes(f) ? parseCanonicalValue(field, key[keyIndexes.indexOf(f)]!) : null,
  );
  const digest = keyDigest(schema, values);
  expectInRange(schema, values);
  return digest;
}

/** The tag that a transcript proves of a key's digest. @throws `RECEIPT_NOT_PROVEN`, or as `verifyOprfTranscript` does */
export function provenOprfOutput(manifest: Manifest, digest: Uint8Array, transcript: Uint8Array): Uint8Array {
  const { input, oprfOutput: tag } = verifyOprfTranscript(manifest, transcript);
  if (!equalBytes(input, digest))
    receiptError('RECEIPT_NOT_PROVEN', 'the transcript is of the tag of something else');
  return tag;
}

/** That "de 12" is absent would be true, and deceive, where the schema makes "DE12" of it. @throws `ValueError` */
export function expectNormalKey({ fields, keyIndexes }: Schema, key: readonly string[]): void {
  for (const [i, text] of key.entries()) {
    const field = fields[keyIndexes[i]!]!;
    if (field.type === 'string' && readValue(field, text) !== text)
      valueError(field.name, 'is not written as the schema normalises it');
  }
}
