import { type GroupPoint, ZERO } from './babyjubjub.js';

/**
 * Σ scalars[i]·points[i] for scalars that may be secret, by noble's constant-time multiplication. That refuses 0, so a zero
 * is multiplied as 1 and its product dropped: skipping the term would show in the time which values are zero.
 */
export function secretSum(points: readonly GroupPoint[], scalars: readonly bigint[]): GroupPoint {
  return points.reduce((sum, point, i) => {
    const isZero = scalars[i] === 0n;
    const product = point.multiply(isZero ? 1n : scalars[i]!);
    return sum.add(isZero ? ZERO : product);
  }, ZERO);
}
