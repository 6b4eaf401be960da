import { describe, expect, it } from 'vitest';
import { decode, encode } from '../../../../src/crypto/encoding/encoding.js';
import { commitmentCodec } from '../../../../src/protocol/model/commitment/commitment.js';
import { runAttacks } from '../../../attacks/runs.js';

const attacks = await runAttacks();

describe('runs', () => {
  it.each(Object.keys(attacks))('keep every guarantee if %s', (name) => expect(attacks[name]!()).toEqual([]));

  it('have one encoding, in which run 0 takes no bytes', () => {
    const root = new Uint8Array(32);
    const plain = { bank: 1, epoch: 2, baseRoot: root, records: 3, statistics: root };
    const bytes = encode(commitmentCodec, plain);
    expect(encode(commitmentCodec, { ...plain, run: 0 })).toEqual(bytes);
    expect(encode(commitmentCodec, { ...plain, run: 5 })).toEqual(Uint8Array.of(0x81, 0, 5, ...bytes));
    expect(decode(commitmentCodec, Uint8Array.of(0x81, 0, 5, ...bytes))).toEqual({ ...plain, run: 5 });
    expect(() => decode(commitmentCodec, Uint8Array.of(0x81, 0, 0, ...bytes))).toThrow(/run/);
  });
});
