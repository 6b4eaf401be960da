import { expect, test } from 'vitest';
import { MAX_BANKS } from '../../../src/consortium/manifest/manifest.js';
import { statementCodec } from '../../../src/consortium/signing/statement.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { resultStatement } from '../../../src/protocol/model/seal/seal.js';

test('a result statement fits the maximum number of banks, each with a hundred million unopened keys', () => {
  const result = resultStatement(Number.MAX_SAFE_INTEGER, {
    value: new Uint8Array(32),
    root: new Uint8Array(32),
    base: { root: new Uint8Array(32), leaves: 2 ** 32 - 1, rows: 2 ** 32 - 2 },
    totals: {
      unanimous: 2 ** 40,
      settled: 2 ** 40,
      disputed: 2 ** 40,
      unvouched: 2 ** 40,
      unresolved: 2 ** 40,
    },
    unopened: Array.from({ length: MAX_BANKS }, () => 1e8),
  });
  expect(decode(statementCodec, encode(statementCodec, result))).toEqual(result);
});

test('an oversized statement is refused, which bounds the size of evidence', () => {
  const long = { type: 'result', epoch: 1, slot: null, body: new Uint8Array(2 ** 12) } as const;
  expect(() => decode(statementCodec, encode(statementCodec, long))).toThrow('body');
});
