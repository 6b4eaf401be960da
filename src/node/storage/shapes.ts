/** The shapes of values that several of a node's files have. */

import * as v from 'valibot';

/** A digest of 32 bytes, in lower-case hexadecimal. */
export const hex32 = v.pipe(v.string(), v.regex(/^[\da-f]{64}$/));

/** An epoch or a count. */
export const naturalNumber = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
