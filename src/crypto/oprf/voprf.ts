import { expand_message_xmd } from '@noble/curves/abstract/hash-to-curve.js';
import { sha512 } from '@noble/hashes/sha2.js';
import { expectObject } from '../encoding/argument.js';
import { expectAnyBytes, expectBytes, joinBytes, utf8 } from '../encoding/bytes.js';
import {
  ELEMENT_LENGTH,
  expectScalar,
  isIdentity,
  type Ristretto,
  refuse,
  scalarFromUniform,
} from './ristretto.js';

/** A label before RFC 9497's contextString, for ristretto255-SHA512 in the verifiable mode. */
export const inContext = (label: string): Uint8Array => utf8(`${label}OPRFV1-\x01-ristretto255-SHA512`);
const [TO_GROUP, TO_SCALAR, FINALIZE] = [
  inContext('HashToGroup-'),
  inContext('HashToScalar-'),
  utf8('Finalize'),
];

/** I2OSP(value, 2). */
export const twoBytes = (value: number): Uint8Array => Uint8Array.of(value >> 8, value);
/** Each part after its length, as in all transcripts of the RFC. */
export const prefixed = (...parts: Uint8Array[]): Uint8Array[] =>
  parts.flatMap((part) => [twoBytes(part.length), part]);

/** Returns a backend that is one. */
export const expectGroup = (group: Ristretto): Ristretto =>
  expectObject(group, 'group', 'multiply', 'fromUniform', 'sum');

/** Returns an element that is not the identity. Whether it is an element at all shows when it is used. */
export const expectNoIdentity = (element: Uint8Array): Uint8Array =>
  isIdentity(expectBytes(element, ELEMENT_LENGTH, 'element'))
    ? refuse({ code: 'OPRF_BAD_ELEMENT' })
    : element;

const expectInput = (input: Uint8Array): Uint8Array =>
  expectAnyBytes(input, 'input').length > 0xffff
    ? refuse({ code: 'OPRF_BAD_SHAPE', argument: 'input' })
    : input;

/** HashToScalar of RFC 9497 §4.1, of these parts in a row. */
export const hashToScalar = (parts: readonly Uint8Array[]): bigint =>
  scalarFromUniform(expand_message_xmd(joinBytes(parts), TO_SCALAR, 64, sha512));

/**
 * HashToGroup of RFC 9497 §4.1, for an input below 2^16 bytes.
 * @throws `OprfError`
 */
export const hashToGroup = (group: Ristretto, input: Uint8Array): Uint8Array =>
  expectNoIdentity(
    expectGroup(group).fromUniform(expand_message_xmd(expectInput(input), TO_GROUP, 64, sha512)),
  );

/**
 * The witness of an input, key·HashToGroup(input), 32 bytes, for one who has the whole key: in a consortium nobody does.
 * @throws `OprfError`
 */
export const witnessOf = (group: Ristretto, key: bigint, input: Uint8Array): Uint8Array =>
  expectGroup(group).multiply(expectScalar(key, 1n), hashToGroup(group, input));

/**
 * The function's output, 64 bytes: the hash with which RFC 9497's Finalize ends, of an input and its unblinded element, the
 * witness. Not checked: that the witness is the input's, or an element at all.
 * @throws `OprfError` `OPRF_BAD_SHAPE` for an input of 2^16 bytes or more
 */
export const finalize = (input: Uint8Array, witness: Uint8Array): Uint8Array =>
  sha512(
    joinBytes([...prefixed(expectInput(input), expectBytes(witness, ELEMENT_LENGTH, 'witness')), FINALIZE]),
  );

/** The first 32 bytes of {@link finalize}: a commitment to the input, which the witness opens. */
export const tagOf = (input: Uint8Array, witness: Uint8Array): Uint8Array =>
  finalize(input, witness).slice(0, 32);
