// Attacks of one party of bilateral matching on the other.

import { equalBytes } from '../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { matchingRules } from '../../../src/data/schema/matching/compile.js';
import { pairMessageCodec, pairRecordCodec } from '../../../src/matching/core/pair/messages.js';
import { deliver, input, Party, schema } from '../../matching/core/pair/harness.js';
import type { Attacks } from './attack.js';

/** Sends the message with index 3 after `delivered` others, and returns whether it is still there when its turn comes. */
function isKeptAfter(delivered: number): boolean {
  const west = new Party(0).start(input('east', { a: 100, b: 200, c: 300 }));
  const east = new Party(1).start(input('west', { a: -100, b: -201, d: 9 }));
  for (let i = 0; i < delivered; i++) east.deliverTo(west);
  const payload = Uint8Array.of(1, 2, 3);
  west.receive(encode(pairMessageCodec, { type: 'numbered', index: 3, payload }));
  deliver(west, east);
  return west.records
    .map((record) => decode(pairRecordCodec(matchingRules(schema), 'east'), record))
    .some((record) => record.type === 'received' && equalBytes(record.payload, payload));
}

export const pairAttacks = (): Attacks => ({
  'a pair keeps the next three messages for their turn, and no later one': () => [
    ...(isKeptAfter(1) ? [] : ['liveness: a message within the window is dropped']),
    ...(isKeptAfter(0) ? ['memory: a message beyond the window is kept'] : []),
  ],
});
