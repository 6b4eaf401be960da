import { describe, expect, it } from 'vitest';
import { MAX_EARLY_BYTES } from '../../../src/protocol/wire/early-messages.js';
import { messageTypeOf } from '../../../src/protocol/wire/message-codec.js';
import { follower, named, simulation } from './attack-fixture.js';

/**
 * Returns the traffic of an epoch with this strategy, or with none: the honest banks' bytes, and the
 * Byzantine bank's messages by type.
 */
function sentBeside(strategy: string | null) {
  const counts = new Map<string, number>();
  let total = 0;
  const byzantine = new Map(strategy ? [[follower, named(strategy)]] : []);
  const run = simulation(byzantine, (from, _, encoded) => {
    const type = messageTypeOf(encoded);
    if (from === follower) counts.set(type, (counts.get(type) ?? 0) + 1);
    else total += encoded.length;
  });
  expect(run.runEpoch().complete).toBe(true);
  expect(run.checker.violations).toEqual([]);
  return { counts, total };
}

describe('beggar', () => {
  it('repeats its requests many times, and costs less than five times an honest run', () => {
    const honest = sentBeside(null);
    const { counts, total } = sentBeside('beggar');
    expect(counts.get('want')).toBeGreaterThan(100);
    expect(counts.get('release-request')).toBeGreaterThan(100);
    expect(total).toBeLessThan(5 * honest.total);
  });
});

describe('early-slices-flood', () => {
  it('sends more slices than a bank buffers, and costs less than five times an honest run', () => {
    const { counts, total } = sentBeside('early-slices-flood');
    expect(counts.get('slices')).toBeGreaterThan(14);
    expect(total).toBeLessThan(5 * sentBeside(null).total);
    expect(MAX_EARLY_BYTES).toBeLessThan(15 * 8 * (1 << 20));
  });
});
