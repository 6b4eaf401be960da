import { describe, expect, it } from 'vitest';
import { STATISTICS_MODES } from '../../../../src/consortium/manifest/parameters.js';
import { MAX_PAYLOAD } from '../../../../src/consortium/manifest/payload-size.js';
import { decode, encode } from '../../../../src/crypto/encoding/encoding.js';
import * as pedersen from '../../../../src/crypto/sharing/pedersen.js';
import { SharingCommitments } from '../../../../src/crypto/sharing/verifiable-sharing.js';
import { columnStatistics, scalarsToStatistics } from '../../../../src/data/records/statistics.js';
import { MAX_RECORD_BYTES } from '../../../../src/data/schema/record.js';
import { OwnData, type RecordOpenings } from '../../../../src/protocol/model/commitment/own-data.js';
import {
  acceptSlices,
  dispersalShape,
  openSlices,
} from '../../../../src/protocol/model/slices/slice-check.js';
import {
  claimsDigest,
  NO_CLAIMS,
  sliceCodecs,
  slicesHeaderCodec,
  slicesRoot,
} from '../../../../src/protocol/model/slices/slice-header.js';
import { dealSlices } from '../../../../src/protocol/steps/escrow/avid-dealer.js';
import {
  accepted,
  checkFragment,
  commitmentOf,
  DRAFT,
  datasetOf,
  dealers,
  dealt,
  EPOCH,
  honest,
  idsOf,
  KEY,
  ownData,
  placeOf,
  SLOT,
} from '../../fixtures/slice-fixture.js';
import { wholeClaims } from '../../fixtures/whole-claims.js';

const SIZES = [
  [4, 1],
  [5, 1],
  [7, 2],
  [10, 3],
] as const;

const positionOf = (commitment: Uint8Array) => ({
  epoch: EPOCH,
  slot: SLOT,
  dealer: 1,
  draftDigest: DRAFT,
  commitment,
});

const codeOf = (run: () => unknown): string => {
  try {
    run();
    return 'nothing thrown';
  } catch (error) {
    return (error as { code: string }).code;
  }
};

describe.each(STATISTICS_MODES)('slices of an honest dealer, statistics %s', (mode) => {
  it.each(SIZES)('are accepted, valid everywhere and open to its records, n = %i, f = %i', async (n, f) => {
    const fixture = await dealers(n, f, mode);
    const { k } = dispersalShape(fixture.manifest);
    for (const records of [[17, 3, 8], [0], []]) {
      const dealing = honest(fixture, { records });
      const taken = accepted(fixture, dealing);
      dealing.envelopes.forEach((envelope, receiver) => {
        expect(checkFragment(taken, receiver, envelope)).toBe('valid');
      });
      expect(taken.header.claimsDigest).toEqual(claimsDigest({ ...dealing.claims, key: KEY }));
      const own = ownData(fixture, 1);
      const expected = {
        verdict: 'opened',
        entries: records.map((r) => own.claims.records.entries.find(({ values }) => values[0] === BigInt(r))),
      };
      const last = dealing.slices.slice(-k);
      for (const slices of [dealing.slices, dealing.slices.slice(0, k), last])
        expect(openSlices(taken, slices, dealing.claims)).toEqual(expected);
      if (dealing.slices.length > 0)
        expect(openSlices(taken, last.slice(1), dealing.claims)).toEqual({ verdict: 'incomplete' });
    }
  });
});

describe('a dealer', () => {
  it('deals nothing when there is nothing to open, and no slices to anybody', async () => {
    for (const mode of STATISTICS_MODES) {
      const { header, fragments, claims } = dealt(await dealers(4, 1, mode), { records: [] });
      expect(claims.items).toEqual([]);
      expect(header.claimsDigest).toEqual(NO_CLAIMS);
      expect(header.dispersal).toBeNull();
      expect(header.statistics === null).toBe(mode !== 'on');
      for (const { slice, share } of fragments) {
        expect(slice).toBeNull();
        expect(share === null).toBe(mode !== 'on');
      }
    }
  });

  it('deals the same bytes again after a restart', async () => {
    for (const mode of STATISTICS_MODES) {
      const fixture = await dealers(4, 1, mode);
      const [once, again] = [dealt(fixture), dealt(fixture)];
      expect(encode(slicesHeaderCodec, again.header)).toEqual(encode(slicesHeaderCodec, once.header));
      expect(again.root).toEqual(once.root);
      expect(again.root).toEqual(slicesRoot(once.header));
      expect(again.fragments).toEqual(once.fragments);
    }
  });

  it('shares its key and statistics afresh for each epoch, slot, draft, dealer and set of records', async () => {
    const fixture = await dealers(4, 1, 'on');
    const places = [
      {},
      { epoch: EPOCH + 1 },
      { slot: { ...SLOT, view: 0 } },
      { slot: { ...SLOT, index: 0 } },
      { draft: new Uint8Array(32) },
      { dealer: 2 },
      { records: [17, 3] },
    ];
    const all = places.map((place) => dealt(fixture, place));
    const different = (of: (deal: (typeof all)[number]) => unknown) =>
      expect(new Set(all.map((deal) => String(of(deal)))).size).toBe(places.length);
    different(({ root }) => root);
    different(({ reveal }) => reveal!.secret);
    different(({ fragments }) => fragments[0]!.slice!.share);
    different(({ header }) => header.statistics![1]);
    different(({ fragments }) => fragments[0]!.share);
  });

  it('shares its key with a coefficient that no sharing of its statistics has', async () => {
    const { fragments } = dealt(await dealers(4, 1, 'on'));
    const [first, second] = fragments.map(({ slice, share }) => [slice!.share, ...share!]);
    const slopes = first!.map((y, i) => (second![i]! - y + pedersen.ORDER) % pedersen.ORDER);
    expect(new Set(slopes).size).toBe(slopes.length);
  });

  it('shares statistics that f + 1 banks open to what its commitment holds, negative sums too', async () => {
    const fixture = await dealers(7, 2, 'on');
    const dealing = honest(fixture);
    const { statistics } = accepted(fixture, dealing);
    const shares = dealing.envelopes.map(({ share }, i) => ({ x: i + 1, ys: share! }));
    expect(statistics!.recover(shares.slice(0, 2))).toBeUndefined();
    const scalars = statistics!.recover(shares.slice(4))!;
    expect(pedersen.verify(commitmentOf(fixture, 1), scalars.slice(0, -1), scalars.at(-1)!)).toBe(true);
    const opened = scalarsToStatistics(scalars.slice(0, -1));
    expect(opened).toEqual(columnStatistics(datasetOf(1)));
    expect(opened.some((figure) => figure < 0n)).toBe(true);
  });

  it('shares statistics that add up over dealers', async () => {
    const fixture = await dealers(4, 1, 'on');
    const both = [1, 2].map((dealer) => honest(fixture, { dealer }));
    const sum = SharingCommitments.sum(both.map((dealing) => accepted(fixture, dealing).statistics!));
    const shares = [0, 3].map((i) => ({
      x: i + 1,
      ys: both[0]!.envelopes[i]!.share!.map(
        (y, j) => (y + both[1]!.envelopes[i]!.share![j]!) % pedersen.ORDER,
      ),
    }));
    const totals = scalarsToStatistics(sum.recover(shares)!.slice(0, -1));
    const [a, b] = [columnStatistics(datasetOf(1)), columnStatistics(datasetOf(2))];
    expect(totals).toEqual(a.map((figure, i) => figure + b[i]!));
  });

  it('opens no record that it lacks', async () => {
    const fixture = await dealers(4, 1, 'none');
    const deal = {
      manifest: fixture.manifest,
      own: ownData(fixture, 1),
      position: positionOf(commitmentOf(fixture, 1)),
      key: KEY,
    };
    expect(codeOf(() => dealSlices({ ...deal, ids: [new Uint8Array(8)] }))).toBe('OWN_DATA_NO_RECORD');
    const [id] = idsOf(fixture, 1, [3]);
    expect(codeOf(() => dealSlices({ ...deal, ids: [id!] }))).toBe('nothing thrown');
  });

  it('refuses to deal records or statistics that contradict its commitment', async () => {
    const fixture = await dealers(4, 1, 'on');
    const { manifest } = fixture;
    const deal = { manifest, key: KEY, ids: idsOf(fixture, 1, [3]) };
    const own = ownData(fixture, 1);
    const commitment = commitmentOf(fixture, 1);
    for (const other of [
      {
        own: new OwnData(wholeClaims(datasetOf(2)), fixture.secrets[1]!.vault, placeOf(fixture, 1)),
        commitment,
      },
      {
        own: new OwnData(wholeClaims(datasetOf(1)), fixture.secrets[2]!.vault, placeOf(fixture, 1)),
        commitment,
      },
      {
        own: new OwnData(
          wholeClaims(datasetOf(1)),
          fixture.secrets[1]!.vault,
          placeOf(fixture, 1, EPOCH + 1),
        ),
        commitment,
      },
      { own, commitment: commitmentOf(fixture, 2) },
    ])
      expect(
        codeOf(() => dealSlices({ ...deal, own: other.own, position: positionOf(other.commitment) })),
      ).toBe('DEALER_OTHER_COMMITMENT');
  });

  it('refuses to deal a payload above the size limit', async () => {
    const fixture = await dealers(4, 1, 'none');
    /** A bank with records as long as any, of which it opens `count`. */
    class Hoard extends OwnData {
      constructor(private readonly count: number) {
        super(wholeClaims(datasetOf(1)), fixture.secrets[1]!.vault, placeOf(fixture, 1));
      }
      override openings(): RecordOpenings {
        const record = new Uint8Array(MAX_RECORD_BYTES);
        const records = Array.from({ length: this.count }, () => record);
        return { records, items: records.map(() => new Uint8Array(24)) };
      }
    }
    const most = Math.floor(MAX_PAYLOAD / (MAX_RECORD_BYTES + 3));
    const { manifest } = fixture;
    const place = { manifest, position: positionOf(commitmentOf(fixture, 1)), key: KEY };
    const attempt = (count: number) =>
      codeOf(() => dealSlices({ ...place, own: new Hoard(count), ids: [new Uint8Array(8)] }));
    expect(attempt(most + 1)).toBe('DEALER_PAYLOAD_TOO_LONG');
    expect(attempt(most)).toBe('nothing thrown');
  });

  it('deals slices that are still valid after encoding and decoding', async () => {
    for (const mode of STATISTICS_MODES) {
      const fixture = await dealers(5, 1, mode);
      const { signed, envelopes } = honest(fixture);
      const header = decode(slicesHeaderCodec, encode(slicesHeaderCodec, signed.header));
      expect(header).toEqual(signed.header);
      const taken = acceptSlices(fixture.manifest, fixture.suite, header);
      if (typeof taken === 'string') throw new Error(taken);
      const codec = sliceCodecs(5).envelope;
      envelopes.forEach((envelope, receiver) => {
        const read = decode(codec, encode(codec, envelope));
        expect(checkFragment(taken, receiver, read)).toBe('valid');
      });
    }
  });
});
