import { expectObject } from '../encoding/argument.js';
import { concatBytes, expectAnyBytes, utf8 } from '../encoding/bytes.js';
import { ConcordatError } from '../encoding/error.js';
import type { Bls } from './bls.js';
import { hashToPoint } from './core.js';

/**
 * The error for a namespace or domain separation tag that is not well-formed text of 1 to 255 bytes in UTF-8.
 */
export type NamespaceError = { readonly code: 'BLS_DOMAIN_INVALID'; readonly argument: string };

function domainBytes(domain: string, argument: string): Uint8Array {
  const bytes = typeof domain === 'string' && domain.isWellFormed() ? utf8(domain) : new Uint8Array(0);
  if (bytes.length >= 1 && bytes.length <= 255) return bytes;
  throw new ConcordatError<NamespaceError>(
    { code: 'BLS_DOMAIN_INVALID', argument },
    `"${argument}" is not a text of 1 to 255 bytes`,
  );
}

/**
 * Wraps a backend so that it prefixes every message with a namespace. A signature is then valid for that
 * purpose only, and not for Ethereum, which signs bare messages with the same ciphersuite. The result works
 * wherever a backend does. Keys, proofs of possession and aggregation are unchanged.
 *
 * The signed bytes are the length of the namespace (one byte), the namespace and the message.
 * @param namespace 1 to 255 bytes, unique to the application and purpose, such as `example.org/transfers/1`
 * @throws {@link NamespaceError}, `ArgumentError`
 */
export function inNamespace(bls: Bls, namespace: string): Bls {
  expectObject(bls, 'bls', 'sign', 'fastAggregateVerify');
  const name = domainBytes(namespace, 'namespace');
  const prefix = Uint8Array.of(name.length, ...name);
  const prefixed = (message: Uint8Array): Uint8Array =>
    // A malformed message is passed on unchanged, so that the backend rejects it as usual.
    message instanceof Uint8Array ? concatBytes(prefix, message) : message;
  const allPrefixed = (messages: readonly Uint8Array[]): readonly Uint8Array[] =>
    Array.isArray(messages) ? Array.from(messages as Uint8Array[], prefixed) : messages;
  return {
    ...bls,
    sign: (secretKey, message) => bls.sign(secretKey, prefixed(message)),
    verify: (key, message, signature) => bls.verify(key, prefixed(message), signature),
    fastAggregateVerify: (keys, message, signature) =>
      bls.fastAggregateVerify(keys, prefixed(message), signature),
    aggregateVerify: (keys, messages, signature) =>
      bls.aggregateVerify(keys, allPrefixed(messages), signature),
    verifyBatch: (keys, messages, signatures) => bls.verifyBatch(keys, allPrefixed(messages), signatures),
  };
}

/**
 * Hashes a message to G2: hash_to_curve of RFC 9380, suite BLS12381G2_XMD:SHA-256_SSWU_RO_.
 * @param domain the caller's own domain separation tag, 1 to 255 bytes
 * @returns 96 bytes, compressed
 * @throws {@link NamespaceError}, `BytesError`
 */
export const hashToG2 = (message: Uint8Array, domain: string): Uint8Array => {
  domainBytes(domain, 'domain');
  return hashToPoint(expectAnyBytes(message, 'message'), domain).toBytes();
};
