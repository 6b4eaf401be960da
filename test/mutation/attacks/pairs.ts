// Attacks of one party of bilateral matching on the other.

import { equalBytes } from '../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { matchingRules } from '../../../src/data/schema/matching/compile.js';
import { pairMessageCodec, pairRecordCodec } from '../../../src/matching/pair/messages.js';
import { deliver, input, Party, schema } from '../../matching/pair/harness.js';
import type { Attacks } from './attack.js';

/** Sends a numbered message before all others, and returns whether its receiver still has it when its turn comes. */
function isKept(index: number): boolean {
  const west = new Party(0).start(input('east', { a: 100 }));
  const east = new Party(1).start(input('west', { a: -100 }));
  const payload = Uint8Array.of(1, 2, 3);
  west.receive(encode(pairMessageCodec, { type: 'numbered', index, payload }));
  deliver(west, east);
  return west.records
    .map((record) => decode(pairRecordCodec(matchingRules(schema), 'east'), record))
    .some((record) => record.type === 'received' && equalBytes(record.payload, payload));
}

export const pairAttacks = (): Attacks => ({
  'a pair keeps the next three messages for their turn, and no later one': () => [
    ...(isKept(2) ? [] : ['liveness: a message within the window is dropped']),
    ...(isKept(3) ? ['memory: a message beyond the window is kept'] : []),
  ],
});
