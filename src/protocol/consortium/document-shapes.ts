// Parts of JSON documents. Apart from what entry points export: the declarations of valibot need those of a platform.
import * as v from 'valibot';
import { fromHex } from '../../crypto/encoding/bytes.js';
import { POST_QUANTUM_NAMES, POST_QUANTUM_SIZES } from '../../crypto/keys/post-quantum.js';

/** One spelling for each value, so that two files are equal when what they say is. */
export const hex = (bytes: number) =>
  v.pipe(
    v.string(),
    v.regex(new RegExp(`^[0-9a-f]{${2 * bytes}}$`), `is not ${bytes} bytes in lower-case hexadecimal`),
    v.transform((text) => fromHex(text)),
  );

/** Lower-case hexadecimal of so many bytes. */
export const hexOf = (least: number, most = least): v.GenericSchema<string> =>
  v.pipe(
    v.string(),
    v.check((text) => text.length >= 2 * least && text.length <= 2 * most && /^([0-9a-f]{2})*$/.test(text)),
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
