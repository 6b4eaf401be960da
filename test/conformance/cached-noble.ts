// Caches the slow functions of noble for the second verifier. Most altered documents repeat the keys and signatures of their
// original, and noble still computes every distinct answer once.
import type { bls12_381 } from '@noble/curves/bls12-381.js';
import type { ed25519 } from '@noble/curves/ed25519.js';
import { oncePerProcess } from '../runner/cache.js';
import { isObject } from './vectors.js';

/** Turns points, field elements and options into nested lists, which the cache can compare. */
function flattened(value: unknown): unknown {
  if (typeof value === 'number' || typeof value === 'boolean') return [typeof value, String(value)];
  if (!isObject(value) || value instanceof Uint8Array) return value;
  return Object.entries(value).map(([name, member]) => [name, flattened(member)]);
}

/** Returns an object that inherits from a frozen one, and has these members instead. */
const extended = <T extends object>(object: T, members: object): T =>
  Object.create(object, Object.getOwnPropertyDescriptors(members));

function cached<T extends object>(object: T, ...names: (keyof T)[]): T {
  const cache = (name: keyof T) =>
    oncePerProcess((object[name] as () => unknown).bind(object), (...args) => args.map(flattened));
  return extended(object, Object.fromEntries(names.map((name) => [name, cache(name)])));
}

export const cachedBls = (bls: typeof bls12_381): typeof bls12_381 =>
  extended(cached(bls, 'pairing', 'pairingBatch'), {
    G1: extended(bls.G1, { Point: cached(bls.G1.Point, 'fromBytes', 'fromHex') }),
    G2: extended(cached(bls.G2, 'hashToCurve'), { Point: cached(bls.G2.Point, 'fromBytes') }),
    longSignatures: extended(cached(bls.longSignatures, 'hash', 'verify', 'aggregatePublicKeys'), {
      Signature: cached(bls.longSignatures.Signature, 'fromBytes'),
    }),
  });

export const cachedEd25519 = (ed: typeof ed25519): typeof ed25519 =>
  extended(cached(ed, 'verify'), { Point: cached(ed.Point, 'fromBytes') });
