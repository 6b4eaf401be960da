import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { toHex, uint64, utf8 } from '../../../src/crypto/encoding/bytes.js';
import { HASH_DOMAINS, hash as internalHash } from '../../../src/crypto/hashes/hash.js';
import { hash } from '../../../src/crypto/public/hash.js';
import { codeOf } from '../../code-of.js';

const part = utf8('part');

describe('the public hash', () => {
  it('has the documented preimage', () => {
    const expected = createHash('sha256').update('\x17concordat/1/application');
    for (const each of [utf8('é'), part]) expected.update(uint64(each.length)).update(each);
    expect(toHex(hash('é', part))).toBe(expected.digest('hex'));
  });

  it("reaches none of Concordat's domains, under any spelling", () => {
    const own = new Set(HASH_DOMAINS.map((domain) => toHex(internalHash(domain, part))));
    const spellings = HASH_DOMAINS.flatMap((domain) => [domain, `concordat/1/${domain}`, `-${domain}`]);
    expect(spellings.filter((domain) => own.has(toHex(hash(domain, part))))).toEqual([]);
  });

  it('separates the domain from the parts', () => {
    const digests = [hash('ab'), hash('a', utf8('b')), hash('ab', utf8('')), hash('a', utf8(''), utf8('b'))];
    expect(new Set(digests.map(toHex)).size).toBe(4);
  });

  it.each(['', 'é'.repeat(128), '\ud800', part as never])('refuses a malformed domain (%#)', (domain) => {
    expect(codeOf(() => hash(domain, part))).toBe('DOMAIN_INVALID');
  });

  it('names a part that is not bytes', () => {
    expect(() => hash('a', part, 'text' as never)).toThrow('"parts[1]" is not a Uint8Array');
  });
});
