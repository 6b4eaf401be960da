import { beforeAll, describe, expect, it } from 'vitest';
import { Dataset } from '../../../../src/data/records/dataset.js';
import { Sketch } from '../../../../src/protocol/model/sketch/sketch.js';
import { SketchDecoder } from '../../../../src/protocol/model/sketch/sketch-decoder.js';
import {
  FIRST_SYMBOLS,
  maxEstimate,
  symbolsForBound,
} from '../../../../src/protocol/model/sketch/sketch-estimate.js';
import { SketchItems } from '../../../../src/protocol/model/sketch/sketch-items.js';
import { SketchKey } from '../../../../src/protocol/model/sketch/sketch-key.js';
import {
  areInclusionRequestsBounded,
  commonSketch,
  decodeInclusionRequest,
  makeInclusionRequest,
  maxRequestSymbols,
  symbolsToList,
} from '../../../../src/protocol/steps/compare/inclusion-request.js';
import { symbolCounts } from '../../../../src/sim/invariants/sketches.js';
import { Random } from '../../../../src/virtual/random.js';
import { draftOf, testBankOf } from '../../fixtures/drafting.js';
import { consortium, type Fixture, LEDGER, sampleDataset } from '../../fixtures/network.js';

const OUT = 3;
let fixture: Fixture;
beforeAll(async () => {
  fixture = await consortium(4, 1, { parameters: { maxDifferences: 1 << 12 } });
});

/** Bank 3 is left out of a partial draft of three equal datasets, from which its own differs. */
function scene(own: Dataset) {
  const members = [sampleDataset({}, 300), sampleDataset({}, 300), sampleDataset({}, 300), own].map(
    (dataset, bank) => testBankOf(fixture, bank, dataset),
  );
  const { decoded } = draftOf(fixture, members, [0, 1, 2]);
  const request = makeInclusionRequest(members[OUT]!.context, decoded, members[OUT]!.commitment)!;
  const { context } = members[0]!;
  const { sketch } = members[OUT]!.context.own.keyed(decoded.newView.sketchKey);
  const formed = (count: number): boolean => {
    const padded = { ...request, symbols: sketch.symbols(0, count) };
    return decodeInclusionRequest(context, decoded, commonSketch(context, decoded), padded) !== null;
  };
  return { decoded, request, formed, count: symbolCounts(request.symbols, true)!.length };
}

const errors = (count: number): Record<number, number> =>
  Object.fromEntries(Array.from({ length: count }, (_, i) => [i, 1]));

describe('the symbols of an inclusion request', () => {
  it('are few for few differences, and a padded request is refused', () => {
    for (const differing of [0, 1, 5, 20]) {
      const { formed, count } = scene(sampleDataset(errors(differing), 300));
      const allowed = maxRequestSymbols(differing);
      expect(count).toBeLessThanOrEqual(8 + 6 * differing);
      expect(formed(count)).toBe(true);
      expect(formed(allowed)).toBe(true);
      expect(formed(allowed + 1)).toBe(false);
      expect(allowed).toBeLessThanOrEqual(256);
    }
  });

  it('follow the estimate if there are more differences than the draft’s symbols can decode', () => {
    for (const more of [250, 1000]) {
      const { formed, count } = scene(sampleDataset({}, 300 + more));
      expect(count).toBeGreaterThan(1.4 * more);
      expect(formed(count)).toBe(true);
      expect(formed(maxRequestSymbols(more) + 1)).toBe(false);
    }
    const stranger = Dataset.fromRecords(
      LEDGER,
      sampleDataset({}, 300).entries.map(({ values }) => values.with(0, (values[0] as bigint) + 10_000n)),
    );
    expect(scene(stranger).formed(scene(stranger).count)).toBe(true);
  });

  it('stay within the limit and suffice to decode all differences', () => {
    const random = new Random(1);
    const key = new SketchKey(new Uint8Array(32).fill(5));
    const sketchOf = (count: number) =>
      new Sketch(
        SketchItems.fromItems(
          key,
          Array.from({ length: count }, () => random.bytes(24)),
        ),
      );
    for (const most of [8, 60, 200, 600])
      for (let run = 0; run < 60; run++) {
        const [mine, theirs] = [sketchOf(random.int(most)), sketchOf(random.int(most))];
        const keys = mine.items.size + theirs.items.size;
        const decoder = new SketchDecoder(mine);
        decoder.add(theirs.symbols(0, FIRST_SYMBOLS));
        const count = symbolsToList(key, decoder);
        expect(count).toBeLessThanOrEqual(maxRequestSymbols(keys));
        const full = new SketchDecoder(mine);
        full.add(theirs.symbols(0, count));
        expect(full.complete).toBe(true);
      }
  });

  it('are bounded by the draft’s table, even for a bank that cannot decode them', () => {
    const members = [0, 1, 2, 3].map((bank) =>
      testBankOf(fixture, bank, sampleDataset(bank === OUT ? { 3: 7 } : {}, 300)),
    );
    const { decoded } = draftOf(fixture, members, [0, 1, 2]);
    const request = makeInclusionRequest(members[OUT]!.context, decoded, members[OUT]!.commitment)!;
    const { decoded: again } = draftOf(fixture, members, [0, 1, 2, 3], 1);
    const withRequest = {
      ...again,
      draft: { ...again.draft, header: { ...again.draft.header, includedByRequest: [OUT] } },
    };
    const bounded = (change: object): boolean =>
      areInclusionRequestsBounded(withRequest, [{ ...request, ...change }]);
    expect(bounded({})).toBe(true);
    expect(bounded({ symbols: new Uint8Array(40 * symbolsForBound(1)) })).toBe(false);
    expect(bounded({ rows: new Array(302).fill(new Uint8Array(24)) })).toBe(false);
    expect(areInclusionRequestsBounded(withRequest, [])).toBe(false);
    expect(areInclusionRequestsBounded(again, [request])).toBe(
      again.draft.header.includedByRequest.length === 1,
    );
  });
});

it('maxEstimate exceeds the true difference, and tightens as more symbols arrive', () => {
  for (const received of [8, 64, 256]) expect(maxEstimate(100, received)).toBeGreaterThan(100);
  expect(maxEstimate(100, 256)).toBeLessThan(maxEstimate(100, 8));
});
