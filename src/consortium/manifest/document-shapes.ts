// Valibot schemas that several JSON documents share. No entry point exports them, because valibot's type
// declarations depend on platform-specific types.
import * as v from 'valibot';
import { fromHex } from '../../crypto/encoding/bytes.js';

/** A schema that decodes from `least` to `most` bytes from lower-case hexadecimal. */
export const hex = (least: number, most = least) =>
  v.pipe(
    hexOf(least, most),
    v.transform((text) => fromHex(text)),
  );

/**
 * A schema for lower-case hexadecimal of a bounded number of bytes. Each value has one spelling, so equal
 * documents are equal files.
 */
export const hexOf = (least: number, most = least): v.GenericSchema<string> =>
  v.pipe(
    v.string(),
    v.check(
      (text) =>
        text.length >= 2 * least &&
        text.length <= 2 * most &&
        text.length % 2 === 0 &&
        !/[^0-9a-f]/.test(text),
      `is not ${least === most ? least : `${least} to ${most}`} bytes in lower-case hexadecimal`,
    ),
  );

/** Returns the schemas of the `format` and `version` members that every document starts with. */
export const header = <F extends string>(format: F) => ({ format: v.literal(format), version: v.literal(1) });

/** A schema that decodes from 1 to the given number of bytes from lower-case hexadecimal. */
export const hexUpTo = (most: number) => hex(1, most);

/** Returns a schema for an integer between two inclusive bounds, with a message for the file's author. */
export const integerIn = (least: number, most = 2 ** 31 - 1) =>
  v.custom<number>(
    (value) => Number.isInteger(value) && Number(value) >= least && Number(value) <= most,
    `must be a whole number from ${least} to ${most}`,
  );
