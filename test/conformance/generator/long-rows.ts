// Rows at and above the limit of 65,536 bytes. They are encoded by hand, because Concordat's encoder enforces that limit.
import { concatBytes } from '../../../src/crypto/encoding/bytes.js';
import { encode, text } from '../../../src/crypto/encoding/encoding.js';
import { keyDigest } from '../../../src/data/schema/record.js';
import { defineSchema } from '../../../src/index.js';
import { consortiumOf } from '../signing.js';

const long = { type: 'string', maxLength: 16_384 } as const;
const schema = defineSchema({
  name: 'long',
  version: 1,
  absence: 'abstain',
  key: ['id'],
  fields: { id: { type: 'string' }, a: long, b: long, c: long, d: long },
});

export const longRows = consortiumOf('long-rows', 'a', { schema });

/** Returns a row of this many bytes, of which the key has all beyond 65,529. */
export function rowOfLength(length: number) {
  const filler = 'x'.repeat(16_380);
  const cells = { id: 'k'.repeat(length - 65_529), a: filler, b: filler, c: filler, d: filler };
  const values = Object.values(cells);
  const bytes = concatBytes(...values.map((value) => encode(text(long.maxLength), value)));
  return { cells, bytes, keyDigest: keyDigest(schema, values) };
}
