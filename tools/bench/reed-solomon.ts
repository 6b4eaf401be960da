import { equalBytes, joinBytes } from '../../src/crypto/encoding/bytes.js';
import * as erasure from '../../src/crypto/slices/erasure.js';
import { randomBytes } from './random-bytes.js';
import { encodeWithPackage } from './reed-solomon-package.js';
import { type Row, type Table, timedRows } from './table.js';

const LENGTH = 1_000_000;

async function shapeRows(payload: Uint8Array, k: number, n: number): Promise<Row[]> {
  const fragments = erasure.encode(payload, k, n);
  const last = Array.from({ length: k }, (_, i) => n - 1 - i);
  const held = new Map(last.map((index) => [index, fragments[index]!]));

  const withPeer = () => encodeWithPackage(payload, k, n);
  const decode = () => erasure.decode(held, k, n, LENGTH);
  const agrees = equalBytes(decode(), payload) && equalBytes(withPeer(), joinBytes(fragments));
  if (!agrees) throw new Error('the coders do not agree');

  return [
    ...(await timedRows(`code 1 MB, ${k} of ${n}`, [
      { by: 'ours', run: () => erasure.encode(payload, k, n) },
      { by: 'reed-solomon-erasure.wasm', run: withPeer },
    ])),
    ...(await timedRows(`rebuild 1 MB from the last ${k} of ${n}`, [{ by: 'ours', run: decode }])),
  ];
}

/** Measures erasure coding for 10, 31 and 100 banks, with k = f + 1. */
export async function measureReedSolomon(): Promise<Table[]> {
  const payload = randomBytes('payload', 0, LENGTH);
  const rows: Row[] = [];
  for (const [k, n] of [
    [4, 10],
    [11, 31],
    [34, 100],
  ] as const)
    rows.push(...(await shapeRows(payload, k, n)));
  return [
    {
      title: 'Reed-Solomon',
      about:
        'Ours is Lagrange interpolation in TypeScript. The peer is @digitaldefiance/reed-solomon-erasure.wasm, which gives the same ' +
        'bytes. It is compared for encoding only.',
      rows,
    },
  ];
}
