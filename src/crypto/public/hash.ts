import { expectAnyBytes } from '../encoding/bytes.js';
import { hash as hashInDomain } from '../hashes/hash.js';
import { domainBytes } from './arguments.js';

/**
 * Hashes byte strings with SHA-256 in a domain of your own. Another domain, or another split of the same
 * bytes into parts, gives another digest. No domain that you can name collides with one that Concordat uses.
 *
 * The preimage is the byte 23 and the text `concordat/1/application`, followed by the domain and then each
 * part, each preceded by its length in 8 bytes, big-endian. This is not a MAC: a secret part does not
 * authenticate the others, because SHA-256 allows length extension.
 *
 * @param domain 1 to 255 bytes in UTF-8, unique to your application and purpose
 * @returns 32 bytes
 * @throws `DOMAIN_INVALID`, or `BYTES_NOT_BYTES` for a part that is not a Uint8Array.
 * @example
 * ```ts
 * import { hash } from 'concordat/crypto';
 *
 * const digest = hash('example.org/blocks/1', Uint8Array.of(1, 2), Uint8Array.of(3));
 * const splitOtherwise = hash('example.org/blocks/1', Uint8Array.of(1), Uint8Array.of(2, 3));
 * console.log(digest.length, digest.join() === splitOtherwise.join()); // 32 false
 * ```
 * @category Hashing and commitments
 * @stable
 */
export function hash(domain: string, ...parts: Uint8Array[]): Uint8Array {
  const name = domainBytes(domain);
  for (const [index, part] of parts.entries()) expectAnyBytes(part, `parts[${index}]`);
  return hashInDomain('application', name, ...parts);
}
