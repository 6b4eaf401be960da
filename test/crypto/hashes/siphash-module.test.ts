import fc from 'fast-check';
import { expect, it } from 'vitest';
import { inWebAssembly, sipHash128, sipHashKey } from '../../../src/crypto/hashes/siphash.js';

const bytes = (length: number) => fc.uint8Array({ minLength: length, maxLength: length });

it.each([6, 8])('WebAssembly hashes %i lanes as JavaScript hashes their bytes', (lanes) => {
  const hash = inWebAssembly()!;
  fc.assert(
    fc.property(bytes(16), bytes(4 * lanes), (key, message) => {
      const out = new Uint32Array(4);
      hash(sipHashKey(key), new Uint32Array(message.buffer), 0, lanes, out);
      expect(new Uint8Array(out.buffer)).toEqual(sipHash128(key, message));
    }),
  );
});
