import * as blst from '@chainsafe/blst';
import { deriveChild, deriveMaster } from 'micro-key-producer/bls.js';
import { describe, expect, test } from 'vitest';
import { fromHex, toHex } from '../../../src/crypto/encoding/bytes.js';
import { EIP_2333 } from '../../vectors/known-answers.js';

describe('EIP-2333', () => {
  test.each(EIP_2333)('child $child_index', ({ seed, master_SK, child_index, child_SK }) => {
    const master = deriveMaster(fromHex(seed.slice(2)));
    expect(BigInt(`0x${toHex(master)}`)).toBe(BigInt(master_SK));
    expect(BigInt(`0x${toHex(deriveChild(master, child_index))}`)).toBe(BigInt(child_SK));
  });

  test.each(EIP_2333)('child $child_index, blst', ({ seed, master_SK, child_index, child_SK }) => {
    const master = blst.SecretKey.deriveMasterEip2333(fromHex(seed.slice(2)));
    expect(BigInt(`0x${toHex(master.toBytes())}`)).toBe(BigInt(master_SK));
    expect(BigInt(`0x${toHex(master.deriveChildEip2333(child_index).toBytes())}`)).toBe(BigInt(child_SK));
  });
});
