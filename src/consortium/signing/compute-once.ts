import { toHex } from '../../crypto/encoding/bytes.js';
import { hash } from '../../crypto/hashes/hash.js';
import { getOrInsert } from '../../data/maps.js';
import type { Suite } from './suite.js';

/**
 * Calls `compute`, unless another bank of the same dry run has done so. `operation` and `parts` must
 * determine the result, and no caller may change it.
 */
export function computeOnce<T>(
  suite: Suite | undefined,
  operation: string,
  parts: Uint8Array[],
  compute: () => T,
): T {
  if (!suite?.computed) return compute();
  return getOrInsert(suite.computed, operation + toHex(hash('simulation', ...parts)), compute) as T;
}
