import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MAX_PAYLOAD } from '../../../../src/consortium/manifest/payload-size.js';
import { compress } from '../../../../src/crypto/encoding/compression.js';
import { encode } from '../../../../src/crypto/encoding/encoding.js';
import * as pedersen from '../../../../src/crypto/sharing/pedersen.js';
import type { Slice } from '../../../../src/crypto/slices/slices.js';
import { parseSchema } from '../../../../src/data/definition/schema-json.js';
import { type Entry, entryOf } from '../../../../src/data/records/dataset.js';
import { encodeRecord, longestRecord } from '../../../../src/data/schema/record.js';
import { SketchKey } from '../../../../src/protocol/model/sketch/sketch-key.js';
import { recordListCodec } from '../../../../src/protocol/model/slices/record-list.js';
import {
  acceptSlices,
  dispersalShape,
  openSlices,
} from '../../../../src/protocol/model/slices/slice-check.js';
import {
  dispersalContext,
  NO_CLAIMS,
  type SlicesHeader,
} from '../../../../src/protocol/model/slices/slice-header.js';
import {
  checkPayload,
  decodePayload,
  encodePadded,
  payloadLimit,
} from '../../../../src/protocol/model/slices/slice-payload.js';
import { LEDGER } from '../../fixtures/network.js';
import {
  accepted,
  checkFragment,
  commitmentOf,
  DRAFT,
  dealers,
  EPOCH,
  honest,
  idsOf,
  inconsistentShare,
  KEY,
  type Lie,
  lying,
  notCodeword,
  otherKey,
  ownData,
  SLOT,
} from '../../fixtures/slice-fixture.js';

const zeros = new Uint8Array(32);
const plain = (records: readonly Uint8Array[]) => encodePadded(records, (length) => length);

describe('a header', () => {
  const verdictOf = async (
    mode: 'none' | 'on',
    change: (header: SlicesHeader) => Partial<SlicesHeader>,
    records = [17, 3],
  ) => {
    const fixture = await dealers(7, 2, mode);
    const { signed } = honest(fixture, { records });
    const header = { ...signed.header, ...change(signed.header) };
    const result = acceptSlices(fixture.manifest, fixture.suite, header);
    return typeof result === 'string' ? result : 'accepted';
  };

  it('has a dispersal exactly when something is opened', async () => {
    expect(await verdictOf('none', () => ({ dispersal: null }))).toBe('dispersal-missing');
    expect(await verdictOf('on', () => ({ dispersal: null }))).toBe('dispersal-missing');
    expect(await verdictOf('none', () => ({ claimsDigest: NO_CLAIMS }))).toBe('dispersal-needless');
    expect(await verdictOf('none', () => ({ dispersal: null }), [])).toBe('accepted');
  });

  it('shares statistics exactly if totals use secret sharing', async () => {
    const points = honest(await dealers(7, 2, 'on')).signed.header.statistics;
    expect(await verdictOf('on', () => ({ statistics: null }))).toBe('statistics-missing');
    expect(await verdictOf('none', () => ({ statistics: points }))).toBe('statistics-needless');
  });

  it('is refused if its dispersal has wrong parameters or an excessive length', async () => {
    const { manifest } = await dealers(7, 2, 'none');
    const longest = payloadLimit(manifest, 2);
    const dealings: ((dealing: NonNullable<SlicesHeader['dispersal']>) => object)[] = [
      ({ n }) => ({ n: n + 1 }),
      ({ k }) => ({ k: k - 1 }),
      ({ k }) => ({ k: k + 1 }),
      () => ({ length: MAX_PAYLOAD + 1 }),
      () => ({ length: longest + 1 }),
    ];
    for (const change of dealings)
      expect(
        await verdictOf('none', ({ dispersal: dealing }) => ({
          dispersal: { ...dealing!, ...change(dealing!) },
        })),
      ).toBe('dispersal-invalid');
    expect(
      await verdictOf('none', ({ dispersal: dealing }) => ({ dispersal: { ...dealing!, length: longest } })),
    ).toBe('accepted');
    expect(longest).toBeLessThan(MAX_PAYLOAD / 100);
  });

  it('shares what the commitment commits to, with a polynomial of degree f', async () => {
    const other = honest(await dealers(7, 2, 'on'), { dealer: 2 }).signed.header.statistics!;
    const statistics = (change: (points: readonly Uint8Array[]) => readonly Uint8Array[]) =>
      verdictOf('on', (header) => ({ statistics: change(header.statistics!) }));
    expect(await statistics((points) => points.slice(0, 2))).toBe('statistics-invalid');
    expect(await statistics((points) => [...points, points[1]!])).toBe('statistics-invalid');
    expect(await statistics((points) => [points[0]!, zeros, points[2]!])).toBe('statistics-invalid');
    expect(await statistics(([a, b]) => [a!, b!, pedersen.commit([], 0n)])).toBe('statistics-invalid');
    expect(await statistics(() => [])).toBe('statistics-invalid');
    expect(await statistics(() => other)).toBe('other-statistics');
    expect(await statistics((points) => [...points].reverse())).toBe('other-statistics');
  });

  it('never makes a receiver throw, whatever was decoded', async () => {
    const fixture = await dealers(4, 1, 'on');
    const { signed } = honest(fixture);
    const point = fc.oneof(fc.uint8Array({ minLength: 32, maxLength: 32 }), fc.constant(zeros));
    const dealing = fc.record({
      n: fc.constantFrom(0, 1, 4, 5, 256, 2 ** 53 - 1),
      k: fc.constantFrom(0, 1, 2, 3, 2 ** 53 - 1),
      length: fc.constantFrom(0, 1, MAX_PAYLOAD, 2 ** 53 - 1),
      fragmentRoot: point,
    });
    fc.assert(
      fc.property(fc.option(dealing), fc.option(fc.array(point, { maxLength: 4 })), (change, statistics) => {
        const header = { ...signed.header, dispersal: change, statistics };
        expect(acceptSlices(fixture.manifest, fixture.suite, header)).toBeTypeOf('string');
      }),
      { numRuns: 100 },
    );
  });
});

describe('an envelope', () => {
  it('holds the slice and the share of its receiver and of no other', async () => {
    for (const mode of ['none', 'on'] as const) {
      const fixture = await dealers(5, 1, mode);
      const dealing = honest(fixture);
      const taken = accepted(fixture, dealing);
      const [mine, theirs] = [dealing.envelopes[2]!, dealing.envelopes[3]!];
      expect(checkFragment(taken, 2, mine)).toBe('valid');
      expect(checkFragment(taken, 2, theirs)).toBe('wrong-slice');
      expect(checkFragment(taken, 3, { ...theirs, slice: { ...mine.slice!, index: 3 } })).toBe('wrong-slice');
      expect(checkFragment(taken, 2, { ...mine, slice: null })).toBe('wrong-slice');
      expect(checkFragment(taken, 2, { ...mine, slice: { ...mine.slice!, share: 5n } })).toBe('wrong-slice');
      const other = honest(fixture, { draft: zeros }).envelopes[2]!;
      expect(checkFragment(taken, 2, { ...mine, slice: other.slice })).toBe('wrong-slice');
      const shares = mode === 'on' ? [theirs.share, other.share, null, []] : [[1n], []];
      for (const share of shares) expect(checkFragment(taken, 2, { ...mine, share })).toBe('wrong-share');
    }
  });

  it('is empty where nothing is dealt', async () => {
    const fixture = await dealers(4, 1, 'none');
    const taken = accepted(fixture, honest(fixture, { records: [] }));
    expect(checkFragment(taken, 0, { slice: null, share: null })).toBe('valid');
    const { slice } = honest(fixture).envelopes[0]!;
    expect(checkFragment(taken, 0, { slice, share: null })).toBe('wrong-slice');
    expect(checkFragment(taken, 0, { slice: null, share: [] })).toBe('wrong-share');
  });

  it('is bound to the slot, draft, claims and commitment of its header', async () => {
    const fixture = await dealers(4, 1, 'none');
    const dealing = honest(fixture);
    const changes: Partial<SlicesHeader>[] = [
      { slot: { ...SLOT, index: 3 } },
      { draftDigest: zeros },
      { claimsDigest: DRAFT },
      { dealer: 2 },
      { epoch: EPOCH + 1 },
      { commitment: commitmentOf(fixture, 2) },
    ];
    const result = (change: Partial<SlicesHeader>) => {
      const header = { ...dealing.signed.header, ...change };
      const taken = acceptSlices(fixture.manifest, fixture.suite, header);
      if (typeof taken === 'string') throw new Error(taken);
      return checkFragment(taken, 0, dealing.envelopes[0]!);
    };
    expect(result({})).toBe('valid');
    for (const change of changes) expect(result(change)).toBe('wrong-slice');
  });
});

/** Every way in which a Byzantine dealer's slices do not open. */
describe('slices of a Byzantine dealer', () => {
  const verdictsOf = async (mode: 'none' | 'on', lie: Lie, records?: readonly number[]) => {
    const fixture = await dealers(4, 1, mode);
    const dealing = lying(fixture, lie, records);
    const taken = accepted(fixture, dealing);
    for (const [receiver, envelope] of dealing.envelopes.entries())
      expect(checkFragment(taken, receiver, envelope)).toBe('valid');
    const pairs = dealing.slices.flatMap((a, i) => dealing.slices.slice(i + 1).map((b) => [a, b]));
    return new Set(
      [dealing.slices, ...pairs].map((slices) => openSlices(taken, slices, dealing.claims).verdict),
    );
  };
  const only = (verdict: string) => new Set([verdict]);
  const record = encodeRecord(LEDGER, [17n, 1n, 'payment 17']);

  it('that are not a codeword fail to open, whichever subset is used', async () => {
    const fixture = await dealers(4, 1, 'none');
    for (const damaged of [0, 1, 2, 3])
      expect(await verdictsOf('none', notCodeword(fixture, damaged))).toEqual(only('not-codeword'));
  });

  it('with an inconsistent key share fail to open, also from the other shares', async () => {
    const fixture = await dealers(4, 1, 'none');
    for (const damaged of [0, 3])
      expect(await verdictsOf('none', inconsistentShare(fixture, damaged))).toEqual(only('not-codeword'));
  });

  it('under another key do not decrypt', async () => {
    const fixture = await dealers(4, 1, 'none');
    expect(await verdictsOf('none', otherKey(fixture))).toEqual(only('not-decryptable'));
  });

  it('are malformed if the payload cannot be decoded or has the wrong number of records', async () => {
    const payloads: NonNullable<Lie['payload']>[] = [
      () => new Uint8Array(0),
      () => new Uint8Array(1000),
      (records) => Uint8Array.of(...plain(records), 0, 1),
      (records) => records.slice(1),
      (records) => [...records, records[0]!],
      () => [],
    ];
    for (const payload of payloads) expect(await verdictsOf('none', { payload })).toEqual(only('malformed'));
    for (const payload of payloads.slice(0, 3))
      expect(await verdictsOf('on', { payload })).toEqual(only('malformed'));
  });

  it('are malformed if the dealt bytes are not a record', async () => {
    for (const bytes of [new Uint8Array(0), new Uint8Array(9).fill(255), Uint8Array.of(...record, 0)]) {
      const lie: Lie = { payload: () => [bytes] };
      expect(await verdictsOf('none', lie, [17])).toEqual(only('malformed'));
    }
  });

  it('of records that it did not claim contradict its claims', async () => {
    const fixture = await dealers(4, 1, 'none');
    const own = ownData(fixture, 1);
    const others = own.openings(KEY, idsOf(fixture, 1, [1, 2, 4]));
    const item = new SketchKey(KEY).item(zeros, zeros);
    const lies: Lie[] = [
      { claims: (claims) => ({ ...claims, items: claims.items.with(0, item) }) },
      { claims: (claims) => ({ ...claims, items: claims.items.toReversed() }) },
      { claims: (claims) => ({ ...claims, key: zeros }) },
      { payload: () => others.records },
      { payload: (records) => records.with(0, record) },
      { payload: (records) => records.with(0, records[1]!) },
      { payload: (records) => records.toReversed() },
    ];
    for (const lie of lies) expect(await verdictsOf('none', lie)).toEqual(only('contradicts-claims'));
  });

  it('contradict the claims if a record has a different version than claimed', async () => {
    const mine = ownData(await dealers(4, 1, 'none'), 2).claims.records.entries;
    const theirs: Entry = entryOf(LEDGER, record);
    const key = new SketchKey(KEY);
    expect(mine.some(({ keyDigest }) => String(keyDigest) === String(theirs.keyDigest))).toBe(true);
    const lie: Lie = {
      claims: (claims) => ({
        ...claims,
        items: claims.items.with(0, key.item(theirs.keyDigest, theirs.digest)),
      }),
    };
    expect(await verdictsOf('none', lie)).toEqual(only('contradicts-claims'));
  });
});

describe('slices that do not belong to a dispersal', () => {
  it('neither open it nor prevent valid slices from opening it', async () => {
    const fixture = await dealers(7, 2, 'none');
    const { k } = dispersalShape(fixture.manifest);
    const dealing = honest(fixture);
    const foreign = honest(fixture, { draft: zeros }).slices;
    const taken = accepted(fixture, dealing);
    const bad: Slice[] = dealing.slices.map((slice) => ({ ...slice, share: slice.share ^ 1n }));
    const verdict = (slices: readonly Slice[]) => openSlices(taken, slices, dealing.claims).verdict;
    expect(verdict(foreign)).toBe('incomplete');
    expect(verdict([])).toBe('incomplete');
    expect(verdict([...foreign, ...dealing.slices.slice(0, k - 1)])).toBe('incomplete');
    expect(verdict(bad)).toBe('incomplete');
    expect(verdict([...foreign, ...bad.slice(0, 2), ...dealing.slices.slice(2, k + 2)])).toBe('opened');
  });
});

describe('a payload', () => {
  it('is refused without an exception if it is truncated, altered or random', async () => {
    const fixture = await dealers(4, 1, 'on');
    const own = ownData(fixture, 1);
    const openings = own.openings(KEY, idsOf(fixture, 1, [5, 6]));
    const payload = plain(openings.records);
    const claims = { key: KEY, items: openings.items };
    const verdict = (bytes: Uint8Array) => checkPayload(fixture.manifest, claims, bytes).verdict;
    expect(verdict(payload)).toBe('opened');
    for (let cut = 0; cut < payload.length; cut += 7)
      expect(verdict(payload.subarray(0, cut))).toBe('malformed');
    fc.assert(
      fc.property(fc.nat(payload.length - 1), fc.integer({ min: 1, max: 255 }), (at, mask) => {
        const bad = payload.slice();
        bad[at]! ^= mask;
        expect(verdict(bad)).not.toBe('opened');
      }),
    );
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 300 }), (bytes) => {
        expect(verdict(bytes)).toBe('malformed');
      }),
    );
  });

  it('opens when compressed, unless it inflates to more than its records can take', async () => {
    const fixture = await dealers(4, 1, 'on');
    const openings = ownData(fixture, 1).openings(KEY, idsOf(fixture, 1, [5, 6]));
    const claims = { key: KEY, items: openings.items };
    const compressed = (records: readonly Uint8Array[]) =>
      encode(recordListCodec(2, MAX_PAYLOAD, compress), { records, isCompressed: true });
    const check = (bytes: Uint8Array) => checkPayload(fixture.manifest, claims, bytes);
    expect(check(compressed(openings.records))).toEqual(check(plain(openings.records)));
    const bomb = compressed([new Uint8Array(60_000)]);
    expect(bomb.length).toBeLessThan(1000);
    expect(check(bomb).verdict).toBe('malformed');
    expect(() => decodePayload(fixture.manifest.schema, 2, bomb, payloadLimit(fixture.manifest, 2))).toThrow(
      /inflated bytes/,
    );
  });

  it('is read for no more records than were claimed', async () => {
    const fixture = await dealers(4, 1, 'on');
    const two = plain([zeros, zeros]);
    expect(decodePayload(fixture.manifest.schema, 2, two).voted.records).toHaveLength(2);
    expect(() => decodePayload(fixture.manifest.schema, 1, two)).toThrow(/records/);
  });

  it.each([1, 200, 16_384])(
    'has room for the longest records with a text of %i bytes, and for little else',
    (maxLength) => {
      const schema = parseSchema({
        name: 'notes',
        version: 1,
        absence: 'vote',
        key: ['note'],
        fields: { note: { type: 'string', maxLength } },
      });
      const records = Array(200).fill(encodeRecord(schema, ['x'.repeat(maxLength)]));
      const { length } = encodePadded(records, () => longestRecord(schema));
      const spare = payloadLimit({ schema, oprf: null }, records.length) - length;
      expect(spare).toBeGreaterThanOrEqual(0);
      expect(spare).toBeLessThan(32 + 2 * records.length);
    },
  );
});

describe('the shape of a dispersal', () => {
  it.each([
    [4, 1, 2],
    [5, 1, 3],
    [6, 1, 3],
    [7, 2, 3],
    [9, 2, 4],
    [10, 3, 4],
  ])(
    'of n = %i banks, f = %i, is rebuilt by k = %i of a quorum without its Byzantine banks',
    async (n, f, k) => {
      const { manifest } = await dealers(n, f, 'none');
      expect(dispersalShape(manifest)).toEqual({ n, k, f });
    },
  );
});

describe('the context of a dispersal', () => {
  it('binds the manifest, epoch, slot, dealer, draft, claims and commitment', async () => {
    const { manifest } = await dealers(4, 1, 'none');
    const elsewhere = (await dealers(4, 1, 'on')).manifest;
    const place = {
      epoch: EPOCH,
      slot: SLOT,
      dealer: 1,
      draftDigest: DRAFT,
      claimsDigest: zeros,
      commitment: zeros,
    };
    const contexts = [
      dispersalContext(manifest, place),
      dispersalContext(elsewhere, place),
      dispersalContext(manifest, { ...place, commitment: DRAFT }),
      ...[
        { epoch: EPOCH + 1 },
        { slot: { ...SLOT, view: 3 } },
        { slot: { ...SLOT, index: 3 } },
        { dealer: 2 },
        { draftDigest: zeros },
        { claimsDigest: DRAFT },
      ].map((change) => dispersalContext(manifest, { ...place, ...change })),
    ];
    expect(new Set(contexts.map(String)).size).toBe(contexts.length);
  });
});
