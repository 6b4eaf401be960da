import { numberToBytesLE } from '@noble/curves/utils.js';
import { expect, it } from 'vitest';
import { joinBytes } from '../../src/crypto/encoding/bytes.js';
import { multiExpOf } from '../../src/zk/tools/multi-exp.js';
import { loadSnarkjs } from '../../src/zk/tools/snarkjs.js';
import { drawn, mod, upTo } from './fixture.js';

interface Group {
  readonly g: Uint8Array;
  timesScalar(point: Uint8Array, scalar: bigint): Uint8Array;
  toAffine(point: Uint8Array): Uint8Array;
}

/** Terms as the logarithm of a point, and its scalar. */
const SUMS: Record<string, bigint[][]> = {
  nothing: [],
  'infinity and zero': [
    [0n, 5n],
    [5n, 0n],
  ],
  'equal points': upTo(5).map(() => [3n, drawn('same')]),
  'opposite points': [3n, -3n, 1n, 2n, -1n, -2n].map((log) => [log, drawn('same')]),
  'digits at their ends': [1n, 1023n, 1024n, 1025n, 2047n, 2048n, mod(-1n), 2n ** 256n - 1n].map((x, i) => [
    drawn(i),
    x,
  ]),
  'many points': upTo(100).map((i) => [drawn(i, 1n << 20n), drawn([i, 'scalar'])]),
};

it('a sum of multiples is the multiple of the sum of logarithms, in both groups', async () => {
  const curve = await (await loadSnarkjs()).curves.getCurveFromName('bn128', { singleThread: true });
  for (const name of ['G1', 'G2'] as const) {
    const group = curve[name] as unknown as Group;
    const point = (log: bigint) => group.toAffine(group.timesScalar(group.g, mod(log)));
    const multiExp = multiExpOf(curve, name);
    expect(multiExp).not.toBe(curve[name].multiExpAffine);
    for (const [what, terms] of Object.entries(SUMS)) {
      const sum = await multiExp(
        joinBytes(terms.map(([log]) => point(log!))),
        joinBytes(terms.map(([, x]) => numberToBytesLE(x!, 32))),
      );
      expect(group.toAffine(sum), `${name}: ${what}`).toEqual(
        point(terms.reduce((all, [log, x]) => all + log! * x!, 0n)),
      );
    }
  }
});
