// The range and the encoding of scalars of Baby Jubjub. Decoding them needs no curve arithmetic.

import { bytesToNumberBE, numberToBytesBE } from '@noble/curves/utils.js';
import { type Codec, throwEncodingError } from '../encoding/encoding.js';

/**
 * The order of the prime-order subgroup, EIP-2494's `l`, a prime of 251 bits. Scalars are the integers from 0
 * below it.
 */
export const ORDER: bigint = 2736030358979909402780800718157159386076813972158567259200215660948447373041n;

/** The maximum number of values in a commitment. */
export const MAX_VALUES = 4096;

/** Whether `value` is a bigint in [0, {@link ORDER}). Accepts any value. */
export const isScalar = (value: unknown): value is bigint =>
  typeof value === 'bigint' && value >= 0n && value < ORDER;

/** The length of an encoded scalar, in bytes. */
export const SCALAR_LENGTH = 32;

/**
 * The codec for a scalar of Baby Jubjub: 32 bytes, big-endian. Unreduced values are rejected as not
 * canonical.
 */
export const scalar: Codec<bigint> = {
  write: (writer, value) => {
    if (!isScalar(value)) throwEncodingError({ code: 'ENCODING_OUT_OF_RANGE', what: 'scalar' });
    writer.bytes(numberToBytesBE(value, SCALAR_LENGTH));
  },
  read: (reader) => {
    const { offset } = reader;
    const value = bytesToNumberBE(reader.bytes(SCALAR_LENGTH, 'scalar'));
    if (!isScalar(value)) throwEncodingError({ code: 'ENCODING_NOT_CANONICAL', what: 'scalar', offset });
    return value;
  },
};
