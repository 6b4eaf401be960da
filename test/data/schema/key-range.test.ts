import fc from 'fast-check';
import { expect, it } from 'vitest';
import { hash } from '../../../src/crypto/hashes/hash.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { rangeOf } from '../../../src/data/schema/key-range.js';
import { partition } from '../../../src/data/schema/partition.js';

const schema = parseSchema({
  name: 'book',
  version: 1,
  absence: 'vote',
  key: ['id', 'leg'],
  fields: { id: { type: 'string' }, leg: { type: 'integer' } },
});
// UTF-16 puts the last of these before the one that precedes it, and UTF-8 does not.
const LETTERS = ['a', 'é', '€', '\uff21', '😀'];
const id = fc.string({ unit: fc.constantFrom(...LETTERS), minLength: 1, maxLength: 40 });

it('a hashed key belongs to the range in which the hash of its UTF-8 texts begins', () => {
  const [first] = partition(schema, 1000);
  fc.assert(
    fc.property(id, fc.bigInt(-999n, 999n), (text, leg) => {
      const digest = Buffer.from(hash('partition', Buffer.from(text), Buffer.from(String(leg))));
      expect(rangeOf(first!, [text, leg])).toBe(Math.floor((digest.readUInt32BE() * 1000) / 2 ** 32));
    }),
  );
});

it('a text is compared with the bounds by its UTF-8 bytes', () => {
  const [first] = partition(schema, LETTERS.length + 1, LETTERS);
  fc.assert(
    fc.property(id, (text) => {
      const reached = LETTERS.filter((bound) => Buffer.compare(Buffer.from(bound), Buffer.from(text)) <= 0);
      expect(rangeOf(first!, [text, 0n])).toBe(reached.length);
    }),
  );
});
