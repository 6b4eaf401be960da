// Parts of JSON documents. Apart from what entry points export: the declarations of valibot need those of a platform.
import * as v from 'valibot';
import { fromHex } from '../../crypto/encoding/bytes.js';
import { POST_QUANTUM_NAMES, POST_QUANTUM_SIZES } from '../../crypto/keys/post-quantum.js';

/** So many bytes, read from {@link hexOf}. */
export const hex = (bytes: number) =>
  v.pipe(
    hexOf(bytes),
    v.transform((text) => fromHex(text)),
  );

/** Lower-case hexadecimal of so many bytes: one spelling for each value, so that two files are equal when what they say is. */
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

/** What begins each document. */
export const header = <F extends string>(format: F) => ({ format: v.literal(format), version: v.literal(1) });

/** A bank's post-quantum key, if it has one. */
export const postQuantumShape = v.optional(
  v.variant(
    'scheme',
    POST_QUANTUM_NAMES.map((name) =>
      v.strictObject({
        scheme: v.literal(name),
        key: hex(POST_QUANTUM_SIZES[name].key),
        crossSignature: hex(POST_QUANTUM_SIZES[name].signature),
      }),
    ),
  ),
);

/** So many bytes at most, in lower-case hexadecimal. */
export const hexUpTo = (most: number) =>
  v.pipe(
    hexOf(1, most),
    v.transform((text) => fromHex(text)),
  );
