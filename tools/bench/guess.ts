import { defineSchema } from '../../src/data/definition/schema-json.js';
import { keyDigest } from '../../src/data/schema/record.js';
import { SketchKey } from '../../src/protocol/model/sketch/sketch-key.js';
import { randomBytes } from './random-bytes.js';
import { type Row, timedRow } from './table.js';

/** Times what a member must compute to test one guess of an IBAN against the key ids that it has seen. */
export function measureGuess(): Promise<Row> {
  const fields = { iban: { type: 'string' } } as const;
  const schema = defineSchema({ name: 'accounts', version: 1, absence: 'vote', key: ['iban'], fields });
  const sketchKey = new SketchKey(randomBytes('sketch key', 0, 32));
  let account = 1_000_000_000;
  return timedRow('guess', () => sketchKey.keyId(keyDigest(schema, [`DE8937040044${account++}`])));
}
