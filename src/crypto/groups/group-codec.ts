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
    const first = whole.findIndex((byte) => byte !== 0);
    trimmed.write(writer, whole.subarray(first < 0 ? 32 : first));
  },
  read: (reader) => {
    const { offset } = reader;
    const low = trimmed.read(reader);
    if (low[0] === 0) encodingError({ code: 'ENCODING_NOT_CANONICAL', what: 'scalar', offset });
    const whole = new Uint8Array(32);
    whole.set(low, 32 - low.length);
    return decode(scalar, whole);
  },
};
