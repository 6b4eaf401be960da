import type { Instability } from '../../src/virtual/network.js';
import type { Random } from '../../src/virtual/random.js';

/** Draws a period of asynchrony that ends at `untilMs`, or null half of the time. `delta` is Δ in milliseconds. */
export function drawInstability(untilMs: number, delta: number, random: Random): Instability | null {
  if (random.chance(0.5)) return null;
  const drop = random.pick([0, 0.02, 0.1, 0.3]);
  const late = random.pick([0.05, 0.2, 0.6]);
  return { untilMs, drop, late, lateMs: delta * (1 + random.int(20)) };
}
