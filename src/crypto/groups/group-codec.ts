import { bytesToNumberBE, numberToBytesBE } from '@noble/curves/utils.js';
import { bytes, type Codec, decode, encode, encodingError } from '../encoding/encoding.js';
import { isScalar } from './polynomial.js';

/** Bytes of an encoded scalar. */
export const SCALAR_LENGTH = 32;

/** A scalar of Baby Jubjub, 32 bytes big-endian. The order or more is refused: one scalar would have several forms. */
export const scalar: Codec<bigint> = {
  write: (writer, value) => {
    if (!isScalar(value)) encodingError({ code: 'ENCODING_OUT_OF_RANGE', what: 'scalar' });
    writer.bytes(numberToBytesBE(value, SCALAR_LENGTH));
  },
  read: (reader) => {
    const { offset } = reader;
    const value = bytesToNumberBE(reader.bytes(SCALAR_LENGTH, 'scalar'));
    if (!isScalar(value)) encodingError({ code: 'ENCODING_NOT_CANONICAL', what: 'scalar', offset });
    return value;
  },
};

const trimmed = bytes(32, 'scalar');

/** A scalar without its high bytes of zero, for those that are mostly small. Strict. */
export const shortScalar: Codec<bigint> = {
  write: (writer, value) => {
    const whole = encode(scalar, value);
    trimmed.write(writer, whole.subarray(0, whole.findLastIndex((byte) => byte !== 0) + 1));
  },
  read: (reader) => {
    const { offset } = reader;
    const low = trimmed.read(reader);
    if (low.at(-1) === 0) encodingError({ code: 'ENCODING_NOT_CANONICAL', what: 'scalar', offset });
    const whole = new Uint8Array(32);
    whole.set(low);
    return decode(scalar, whole);
  },
};
