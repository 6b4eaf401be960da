import { describe, expect, it } from 'vitest';
import { Sketch } from '../../../../src/protocol/model/sketch/sketch.js';
import { SketchDecoder } from '../../../../src/protocol/model/sketch/sketch-decoder.js';
import { symbolsForBound } from '../../../../src/protocol/model/sketch/sketch-estimate.js';
import { SketchItems } from '../../../../src/protocol/model/sketch/sketch-items.js';
import { SketchKey } from '../../../../src/protocol/model/sketch/sketch-key.js';
import {
  estimateDifferingKeys,
  furtherSymbols,
  MAX_PARTS,
  observedDifference,
} from '../../../../src/protocol/steps/compare/sketch-exchange.js';
import { Random } from '../../../../src/virtual/random.js';

/** Sketches of two sets that hold so many keys in different versions. */
function pair(keys: number, seed: number): [Sketch, Sketch] {
  const random = new Random(seed);
  const key = new SketchKey(random.bytes(32));
  const ids = Array.from({ length: keys }, () => random.bytes(8));
  const sketch = () =>
    new Sketch(
      SketchItems.fromItems(
        key,
        ids.map((id) => Uint8Array.of(...id, ...random.bytes(16))),
      ),
    );
  return [sketch(), sketch()];
}

/** Lets a leader decode a bank's sketch: parts asked for, symbols received, and whether all was found. */
function collect([leader, bank]: [Sketch, Sketch], first: number, limit: number) {
  const most = symbolsForBound(limit);
  const seenByLeader = new SketchDecoder(leader, most);
  seenByLeader.add(bank.symbols(0, first));
  for (let parts = 0; ; parts++) {
    const { received } = seenByLeader;
    if (seenByLeader.complete) return { parts, received, complete: true };
    const count = furtherSymbols(observedDifference(seenByLeader), limit);
    if (count === null || parts === MAX_PARTS) return { parts, received, complete: false };
    seenByLeader.add(bank.symbols(received, count));
  }
}

describe('further symbols', () => {
  it('decode the maximum number of altered keys, however small the first sketch is', {
    timeout: 60_000,
  }, () => {
    for (const [keys, runs] of [
      [8, 300],
      [60, 100],
      [900, 6],
    ] as const)
      for (const first of [8, 64, 256].filter((count) => count <= Math.max(8, keys)))
        for (let seed = 0; seed < runs; seed++) {
          const { complete, parts } = collect(pair(keys, seed), first, keys);
          expect([keys, first, seed, complete]).toEqual([keys, first, seed, true]);
          expect(parts).toBeLessThanOrEqual(MAX_PARTS);
        }
  });

  it('are under 1.85 for each difference, and rarely need a second request', () => {
    const runs = Array.from({ length: 200 }, (_, seed) => collect(pair(150, seed), 256, 1 << 16));
    expect(runs.reduce((sum, { received }) => sum + received, 0)).toBeLessThan(1.85 * 300 * runs.length);
    expect(runs.filter(({ parts }) => parts > 1).length).toBeLessThan(5);
  });

  it('stop at the limit for the maximum number of differences', () => {
    const { complete, received } = collect(pair(400, 1), 256, 200);
    expect(complete).toBe(false);
    expect(received).toBeLessThanOrEqual(symbolsForBound(200));
  });

  it('are no more than three for each difference, and sixteen for each that came before', () => {
    for (const received of [8, 64, 256, 5000])
      for (const estimate of [1, 10, 100, 10_000, 100_000]) {
        const count = furtherSymbols({ estimate, surplus: 0, received }, 1 << 16)!;
        expect(received + count).toBeLessThanOrEqual(Math.max(3 * estimate + 64, Math.ceil(1.25 * received)));
        expect(count).toBeLessThanOrEqual(Math.max(4096, 16 * received));
        expect(count).toBeGreaterThan(0);
      }
  });

  it('are few in all parts together if the leader states a small difference, however many came first', () => {
    for (const first of [8, 64, 256, 5000])
      for (const estimate of [0, 1, 10, 100]) {
        let received = first;
        for (let part = 1; part <= MAX_PARTS; part++)
          received += furtherSymbols({ estimate, surplus: 0, received }, 1 << 16)!;
        expect(received - first).toBeLessThanOrEqual(5 * estimate + 100);
      }
  });

  it('are not requested if one side lacks more records than may differ', () => {
    expect(furtherSymbols({ estimate: 300, surplus: 300, received: 4000 }, 200)).toBeNull();
    expect(furtherSymbols({ estimate: 300, surplus: 0, received: 256 }, 200)).not.toBeNull();
    expect(estimateDifferingKeys({ estimate: 300, surplus: 300 })).toBe(300);
    expect(estimateDifferingKeys({ estimate: 300, surplus: 0 })).toBe(150);
    expect(estimateDifferingKeys({ estimate: 0, surplus: 7 })).toBe(7);
  });
});
