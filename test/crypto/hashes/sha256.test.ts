import { sha256 as nobleSha256 } from '@noble/hashes/sha2.js';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { hash, hashEach } from '../../../src/crypto/hashes/hash.js';
import {
  MAX_WRITTEN,
  sha256,
  sha256Each,
  sha256Pairs,
  sha256Written,
  type WriteMessage,
} from '../../../src/crypto/hashes/sha256.js';

const expected = (message: Uint8Array): string => toHex(nobleSha256(message));
const pattern = (length: number, seed = 1): Uint8Array =>
  Uint8Array.from({ length }, (_, i) => (i * 31 + seed * 101 + (i >>> 8)) & 0xff);
const writing =
  (messages: readonly Uint8Array[]): WriteMessage =>
  (index, memory, at) => {
    memory.set(messages[index]!, at);
    return at + messages[index]!.length;
  };
const digests = (out: Uint8Array): string[] =>
  Array.from({ length: out.length / 32 }, (_, i) => toHex(out.subarray(32 * i, 32 * (i + 1))));

/** The published examples of FIPS 180-4: of one block, two blocks, and a million letters a. */
const EXAMPLES: readonly [string, string][] = [
  ['abc', 'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad'],
  [
    'abcdbcdecdefdefgefghfghighijhijkijkljklmklmnlmnomnopnopq',
    '248d6a61d20638b8e5c026930c3e6039a33ce45964ff2167f6ecedd419db06c1',
  ],
  ['a'.repeat(1_000_000), 'cdc76e5c9914fb9281a1c7e284d73e67f1809a48a497200e046d39ccc7112cd0'],
];

describe('sha256', () => {
  it('answers the published examples', () => {
    for (const [text, digest] of EXAMPLES) expect(toHex(sha256(Buffer.from(text)))).toBe(digest);
  });

  it('matches another implementation at every length up to four blocks, and for messages larger than its buffer', () => {
    for (const length of [...Array(257).keys(), MAX_WRITTEN, MAX_WRITTEN + 1, 1_100_003]) {
      const message = pattern(length, length);
      expect(toHex(sha256(message))).toBe(expected(message));
      expect(toHex(sha256Written(length, (memory, at) => memory.set(message, at)))).toBe(expected(message));
    }
  });

  it('leaves its message alone, and gives a digest that later hashes do not change', () => {
    const message = pattern(100);
    const digest = sha256(message);
    sha256(pattern(100, 2));
    expect(toHex(digest)).toBe(expected(pattern(100)));
    expect(message).toEqual(pattern(100));
  });
});

/** Runs `run` with a `write` that puts secrets down, and gives the memory that it wrote to. */
function memoryOf(run: (write: WriteMessage) => void): Uint8Array {
  let seen = new Uint8Array();
  run((_, memory, at) => {
    seen = memory as Uint8Array<ArrayBuffer>;
    memory.fill(0x5e, at, at + 1000);
    return at + 1000;
  });
  return seen;
}

describe('the memory that hashes are taken in', () => {
  it('has nothing left of a message, also when the writer throws', () => {
    const isErased = (memory: Uint8Array) => memory.length >= 1000 && memory.every((byte) => byte === 0);
    const out = new Uint8Array(32 * 900);
    expect(isErased(memoryOf((write) => sha256Written(1000, (memory, at) => write(0, memory, at))))).toBe(
      true,
    );
    expect(isErased(memoryOf((write) => sha256Each(900, write, out)))).toBe(true);
    const afterFailure = memoryOf((write) => {
      const failing: WriteMessage = (index, memory, at) => {
        write(index, memory, at);
        throw new Error('no message');
      };
      expect(() => sha256Each(1, failing, out)).toThrow('no message');
    });
    expect(isErased(afterFailure)).toBe(true);
  });
});

describe('sha256Each', () => {
  it('gives the right digest for each message in a batch of mixed lengths', () => {
    const lengths = fc.array(fc.oneof(fc.nat(200), fc.nat(5000)), { maxLength: 40 });
    fc.assert(
      fc.property(lengths, (each) => {
        const messages = each.map((length, i) => pattern(length, i));
        const out = new Uint8Array(32 * messages.length);
        sha256Each(messages.length, writing(messages), out);
        expect(digests(out)).toEqual(messages.map(expected));
      }),
    );
  });

  it('hashes more than its memory has room for', () => {
    const messages = Array.from({ length: 5000 }, (_, i) => pattern(40 + (i % 300), i));
    messages[2000] = pattern(MAX_WRITTEN);
    const out = new Uint8Array(32 * messages.length);
    sha256Each(messages.length, writing(messages), out);
    expect(digests(out)).toEqual(messages.map(expected));
  });

  it('forgets the messages of a caller that threw', () => {
    const two = [pattern(10), pattern(20)];
    const failing: WriteMessage = (index, memory, at) => {
      if (index === 1) throw new Error('no second message');
      return writing(two)(index, memory, at);
    };
    expect(() => sha256Each(2, failing, new Uint8Array(64))).toThrow('no second message');
    const out = new Uint8Array(32);
    sha256Each(1, writing([pattern(30)]), out);
    expect(digests(out)).toEqual([expected(pattern(30))]);
  });
});

describe('sha256Pairs', () => {
  it('hashes every pair of neighbours after its prefix, however many there are', () => {
    for (const pairs of [0, 1, 2, 3, 4, 5, 8, 2047, 2048, 2049, 5001]) {
      const hashes = pattern(64 * pairs, pairs);
      const out = new Uint8Array(32 * pairs);
      sha256Pairs(hashes, out);
      const wanted = Array.from({ length: pairs }, (_, i) =>
        expected(Uint8Array.of(1, ...hashes.subarray(64 * i, 64 * (i + 1)))),
      );
      expect(digests(out)).toEqual(wanted);
    }
    // Nothing stays that another hash would take for its padding.
    expect(toHex(sha256(pattern(3)))).toBe(expected(pattern(3)));
  });
});

describe('hashes of many lists of parts', () => {
  const shared = pattern(32, 7);
  const last = Array.from({ length: 11 }, (_, i) => pattern(13 * i, i));

  it('are those of each list by itself', () => {
    const out = new Uint8Array(32 * last.length);
    hashEach('record', [shared], last.length, writing(last), out);
    expect(digests(out)).toEqual(last.map((part) => toHex(hash('record', shared, part))));
  });
});
