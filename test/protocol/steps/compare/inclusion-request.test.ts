import { beforeAll, describe, expect, it } from 'vitest';
import { toHex } from '../../../../src/crypto/encoding/bytes.js';
import type { Dataset } from '../../../../src/data/records/dataset.js';
import { commitmentStatement } from '../../../../src/protocol/model/commitment/commitment.js';
import type { VersionDifferences } from '../../../../src/protocol/model/commitment/data-tree.js';
import type { DecodedDraft } from '../../../../src/protocol/model/draft/decoded-draft.js';
import type { DraftProposal } from '../../../../src/protocol/model/draft/draft.js';
import { verifyDraftProofs } from '../../../../src/protocol/model/draft/new-view.js';
import { Sketch } from '../../../../src/protocol/model/sketch/sketch.js';
import { SketchItems } from '../../../../src/protocol/model/sketch/sketch-items.js';
import {
  commonSketch,
  decodeInclusionRequest,
  makeInclusionRequest,
  matchesInclusionRequest,
} from '../../../../src/protocol/steps/compare/inclusion-request.js';
import type { InclusionRequest } from '../../../../src/protocol/wire/messages.js';
import { draftOf, signDraft, type TestBank, testBankOf } from '../../fixtures/drafting.js';
import { consortium, type Fixture, RECORDS, sampleDataset } from '../../fixtures/network.js';

const N = 4;
const OUT = 3;
let fixture: Fixture;
beforeAll(async () => {
  fixture = await consortium(N, 1, { parameters: { maxDifferences: 128 } });
});

/** Banks 0, 1 and 2 are the inputs of a partial draft, each with records of its own; bank 3 is left out of it. */
function scene(
  datasets: readonly Dataset[] = [
    sampleDataset({ 0: 7 }),
    sampleDataset({ 1: 7 }),
    sampleDataset({ 2: 7 }),
    sampleDataset({ 3: 7 }),
  ],
) {
  const members: TestBank[] = datasets.map((dataset, bank) => testBankOf(fixture, bank, dataset));
  const { decoded } = draftOf(fixture, members, [0, 1, 2]);
  const request = makeInclusionRequest(members[OUT]!.context, decoded, members[OUT]!.commitment)!;
  const readBy = (bank: number, changed = request, of = decoded): VersionDifferences | null => {
    const { context } = members[bank]!;
    return decodeInclusionRequest(context, of, commonSketch(context, of), changed);
  };
  return { members, decoded, request, readBy };
}

/** Returns bank 3's version for each key id, as another bank reads it from the inclusion request. */
function versionsBy(
  member: TestBank,
  decoded: DecodedDraft,
  differences: VersionDifferences,
  ids: Iterable<string>,
): Map<string, string> {
  const keyed = member.context.own.keyed(decoded.newView.sketchKey);
  return new Map(
    [...ids].map((id) => {
      const different = differences.get(id);
      const version = different === undefined ? (keyed.find(id)?.version ?? null) : different;
      return [id, version ? toHex(version) : 'none'];
    }),
  );
}

describe('an inclusion request', () => {
  it('tells every holder of the common records exactly which versions its sender holds', () => {
    for (const datasets of [
      undefined,
      [
        sampleDataset({ 0: 7, 9: 1 }),
        sampleDataset({ 1: 7 }),
        sampleDataset({ 9: 2 }, 26),
        sampleDataset({ 9: 3, 5: 5 }, 23),
      ],
      [sampleDataset(), sampleDataset(), sampleDataset(), sampleDataset({}, 4)],
      [sampleDataset(), sampleDataset(), sampleDataset({}, 20), sampleDataset({ 1: 1, 2: 2, 22: 3 }, 40)],
    ]) {
      const { members, decoded, readBy } = scene(datasets);
      const own = members[OUT]!.context.own.keyed(decoded.newView.sketchKey);
      const ids = new Set(members.flatMap(({ context }) => context.own.keyed(decoded.newView.sketchKey).ids));
      const truth = new Map(
        [...ids].map((id) => {
          const version = own.find(id)?.version;
          return [id, version ? toHex(version) : 'none'];
        }),
      );
      for (const bank of [0, 1, 2])
        expect(versionsBy(members[bank]!, decoded, readBy(bank)!, ids)).toEqual(truth);
    }
  });

  it('is malformed if its symbols are missing, truncated or too few to decode all differences', () => {
    const { request, readBy } = scene([
      sampleDataset(),
      sampleDataset(),
      sampleDataset(),
      sampleDataset({}, 80),
    ]);
    expect(readBy(0)).not.toBeNull();
    const { symbols } = request;
    for (const cut of [0, 32, 32 * 20, symbols.length / 2 + 1, symbols.length - 1])
      expect(readBy(0, { ...request, symbols: symbols.subarray(0, cut) }), `${cut}`).toBeNull();
    expect(readBy(0, { ...request, symbols: new Uint8Array(64 * 32).fill(255) })).toBeNull();
  });

  it('is not well-formed when it counts more records than its commitment', () => {
    const { request, readBy } = scene();
    for (const change of [-1, -2, -RECORDS]) {
      const commitment = { ...request.commitment, records: RECORDS + change };
      for (const bank of [0, 1, 2]) expect(readBy(bank, { ...request, commitment })).toBeNull();
    }
  });

  it('is not well-formed with more differences outside the table than a bank may have', () => {
    const most = fixture.manifest.parameters.maxDifferences;
    for (const [more, formed] of [
      [most, true],
      [most + 1, false],
    ] as const) {
      const { readBy } = scene([
        sampleDataset(),
        sampleDataset(),
        sampleDataset(),
        sampleDataset({}, 24 + more),
      ]);
      for (const bank of [0, 1, 2]) expect(readBy(bank) !== null, `${bank} ${more}`).toBe(formed);
    }
  });

  it('is not well-formed when it shows two versions of one key', () => {
    // Two sketches added up: that of the sender's records and one symbol stream of a second version of record 5.
    const { members, decoded } = scene();
    const { newView: opened } = decoded;
    const two = testBankOf(fixture, OUT, sampleDataset({ 3: 7 }));
    const entry = sampleDataset({ 5: 1 }).entries.find(({ values }) => values[0] === 5n)!;
    const made = makeInclusionRequest(two.context, decoded, two.commitment)!;
    const { key } = two.context.own.keyed(opened.sketchKey);
    const items = [...two.context.own.claims.records.entries, entry].map((each) =>
      key.item(each.keyDigest, each.digest),
    );
    const request: InclusionRequest = {
      ...made,
      commitment: { ...made.commitment, records: items.length },
      symbols: new Sketch(SketchItems.fromItems(key, items)).symbols(0, 64),
    };
    for (const bank of [0, 1, 2]) {
      const { context } = members[bank]!;
      expect(context.own.keyed(opened.sketchKey).find('')).toBeUndefined();
      expect(decodeInclusionRequest(context, decoded, commonSketch(context, decoded), request)).toBeNull();
    }
  });

  it('can be made even if the draft’s symbols are garbage', () => {
    const { members, decoded } = scene();
    for (const symbols of [
      new Uint8Array(0),
      new Uint8Array(5),
      new Uint8Array(64 * 32).fill(255),
      new Uint8Array(32),
    ]) {
      const lying = { ...decoded, draft: { ...decoded.draft, symbols } as DraftProposal };
      const sender = testBankOf(fixture, OUT, sampleDataset({ 3: 7 }));
      const request = makeInclusionRequest(sender.context, lying, sender.commitment)!;
      expect(request.symbols.length).toBeGreaterThan(1000);
      const { context } = members[0]!;
      expect(
        decodeInclusionRequest(context, decoded, commonSketch(context, decoded), request),
      ).not.toBeNull();
    }
  });
});

describe('a draft that includes a bank by request', () => {
  function back() {
    const { members, request } = scene();
    const { decoded: again, forward } = draftOf(fixture, members, [0, 1, 2, 3], 1);
    const fits = (of: DecodedDraft, bank = 0): boolean => {
      const { context } = members[bank]!;
      return matchesInclusionRequest(context, of, commonSketch(context, of), request);
    };
    return { members, again, forward, fits };
  }

  it('matches the inclusion request if it lists the bank’s versions as requested', () => {
    const { again, fits } = back();
    for (const bank of [0, 1, 2]) expect(fits(again, bank)).toBe(true);
  });

  it('fits only with the commitment of the bank, signed or shortened', () => {
    const { forward, members, fits } = back();
    const { draft } = forward.signedDraft;
    const changed = { ...members[OUT]!.commitment, records: 999 };
    const commitment = { ...changed, signature: fixture.sign(OUT, commitmentStatement(changed)) };
    const fitting = [commitment, { statistics: new Uint8Array(32) }, { statistics: changed.statistics }].map(
      (listed) => {
        const { decoded } = signDraft(fixture, {
          ...draft,
          commitments: draft.commitments.with(OUT, listed),
        });
        return [0, 1, 2].filter((bank) => fits(decoded, bank));
      },
    );
    expect(fitting).toEqual([[], [], [0, 1, 2]]);
  });

  it('does not fit when it lists the bank with records it does not have, or lacks a row of its differences', () => {
    const { members, fits } = back();
    for (const dataset of [
      sampleDataset(),
      sampleDataset({ 3: 7 }, 23),
      sampleDataset({ 3: 7 }, 25),
      sampleDataset({ 3: 7, 4: 1 }),
    ]) {
      const lie = [...members];
      lie[OUT] = { ...testBankOf(fixture, OUT, dataset), commitment: members[OUT]!.commitment };
      const { decoded } = draftOf(fixture, lie, [0, 1, 2, 3], 1);
      for (const bank of [0, 1, 2]) expect(fits(decoded, bank), `${bank} ${dataset.size}`).toBe(false);
    }
  });

  it('is opened under the key that its leader proved', () => {
    const { again } = back();
    const { context } = testBankOf(fixture, 0);
    expect(verifyDraftProofs(context, again.draft)!.sketchKey).toEqual(again.newView.sketchKey);
  });
});

describe('the digest of all records in an inclusion request', () => {
  it('must match the rows and symbols, or the request is malformed and matches no draft', () => {
    const { members, decoded, request, readBy } = scene();
    const { decoded: again } = draftOf(fixture, members, [0, 1, 2, 3], 1);
    const { context } = members[0]!;
    const records = request.dataRoot.map((byte, i) => (i === 7 ? byte ^ 1 : byte));
    for (const bank of [0, 1, 2]) expect(readBy(bank, { ...request, dataRoot: records })).toBeNull();
    const common = commonSketch(context, again);
    expect(matchesInclusionRequest(context, again, common, request)).toBe(true);
    expect(matchesInclusionRequest(context, again, common, { ...request, dataRoot: records })).toBe(false);
    expect(decoded.rows.size).toBeGreaterThan(0);
  });

  it('exposes a request whose rows are altered, missing, repeated or reordered', () => {
    const { request, readBy } = scene();
    const { rows } = request;
    const bent = rows.map((row, i) => (i === 0 ? row.map((byte, at) => (at === 20 ? byte ^ 1 : byte)) : row));
    for (const changed of [
      bent,
      rows.slice(1),
      [...rows, rows[0]!],
      [...rows].reverse(),
      [new Uint8Array(24)],
    ])
      for (const bank of [0, 1, 2]) expect(readBy(bank, { ...request, rows: changed })).toBeNull();
  });
});
