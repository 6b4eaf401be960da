import { expand_message_xmd } from '@noble/curves/abstract/hash-to-curve.js';
import { expectAnyBytes, expectBytes, joinBytes, utf8 } from '../encoding/bytes.js';
import { sha512 } from '../hashes/sha512.js';
import {
  ELEMENT_LENGTH,
  expectScalar,
  isIdentity,
  type Ristretto,
  refuse,
  scalarFromUniform,
} from './ristretto.js';

/** Prefixes a label to RFC 9497's contextString for ristretto255-SHA512 in the verifiable mode. */
export const inContext = (label: string): Uint8Array => utf8(`${label}OPRFV1-\x01-ristretto255-SHA512`);
const TO_GROUP = inContext('HashToGroup-');
const TO_SCALAR = inContext('HashToScalar-');
const FINALIZE = utf8('Finalize');

/** I2OSP(value, 2). */
export const twoBytes = (value: number): Uint8Array => Uint8Array.of(value >> 8, value);
/** Prefixes each part with its two-byte length, as all transcripts of the RFC do. */
export const prefixed = (...parts: Uint8Array[]): Uint8Array[] =>
  parts.flatMap((part) => [twoBytes(part.length), part]);

/**
 * Returns `element` if it is 32 bytes long and not the identity. The backend validates the rest of the
 * encoding when it uses the element.
 */
export const expectNoIdentity = (element: Uint8Array): Uint8Array =>
  isIdentity(expectBytes(element, ELEMENT_LENGTH, 'element'))
    ? refuse({ code: 'OPRF_BAD_ELEMENT' })
    : element;

const expectInput = (input: Uint8Array): Uint8Array =>
  expectAnyBytes(input, 'input').length > 0xffff
    ? refuse({ code: 'OPRF_BAD_SHAPE', argument: 'input' })
    : input;

/** HashToScalar of RFC 9497 §4.1, over the concatenated parts. */
export const hashToScalar = (parts: readonly Uint8Array[]): bigint =>
  scalarFromUniform(expand_message_xmd(joinBytes(parts), TO_SCALAR, 64, sha512));

/**
 * HashToGroup of RFC 9497 §4.1, for an input below 2^16 bytes.
 * @throws `OprfError`
 */
export const hashToGroup = (group: Ristretto, input: Uint8Array): Uint8Array =>
  expectNoIdentity(group.fromUniform(expand_message_xmd(expectInput(input), TO_GROUP, 64, sha512)));

/**
 * Computes the 32-byte OPRF element of an input, key·HashToGroup(input). It needs the full OPRF key, which
 * nobody in a real consortium has.
 * @throws `OprfError`
 */
export const oprfElementOf = (group: Ristretto, key: bigint, input: Uint8Array): Uint8Array =>
  group.multiply(expectScalar(key, 1n), hashToGroup(group, input));

/**
 * Computes the 64-byte output from an input and its unblinded OPRF element: the last step of RFC 9497's
 * Finalize. It does not check that the element is valid or belongs to the input.
 * @throws `OprfError` `OPRF_BAD_SHAPE` for an input of 2^16 bytes or more
 */
export const finalize = (input: Uint8Array, element: Uint8Array): Uint8Array =>
  sha512(
    joinBytes([...prefixed(expectInput(input), expectBytes(element, ELEMENT_LENGTH, 'element')), FINALIZE]),
  );

/**
 * Returns the OPRF output that the protocol uses, the first 32 bytes of {@link finalize}. It is a commitment
 * to the input, which the OPRF element opens.
 */
export const oprfOutputOf = (input: Uint8Array, element: Uint8Array): Uint8Array =>
  finalize(input, element).slice(0, 32);
