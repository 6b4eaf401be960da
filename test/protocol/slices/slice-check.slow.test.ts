import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MAX_PAYLOAD } from '../../../src/consortium/manifest/payload-size.js';
import { compress } from '../../../src/crypto/encoding/compression.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { leafHash } from '../../../src/crypto/merkle/merkle.js';
import * as pedersen from '../../../src/crypto/sharing/pedersen.js';
import type { Slice } from '../../../src/crypto/slices/slices.js';
import { type Entry, entryOf } from '../../../src/data/records/dataset.js';
import { encodeRecord } from '../../../src/data/schema/record.js';
import { SketchKey } from '../../../src/data/sketch/sketch-key.js';
import { acceptSlices, dispersalShape, openSlices } from '../../../src/protocol/slices/slice-check.js';
import { dispersalContext, NO_CLAIMS, type SlicesHeader } from '../../../src/protocol/slices/slice-header.js';
import {
  checkPayload,
  decodePadded,
  type Payload,
  payloadCodec,
  payloadLimit,
} from '../../../src/protocol/slices/slice-payload.js';
import { LEDGER } from '../fixtures/network.js';
import {
  accepted,
  checkFragment,
  commitmentOf,
  DRAFT,
  dealers,
  EPOCH,
  honest,
  idsOf,
  KEY,
  type Lie,
  lying,
  notCodeword,
  otherKey,
  ownData,
  SLOT,
} from '../fixtures/slice-fixture.js';

const zeros = new Uint8Array(32);

describe('a header', () => {
  const verdictOf = async (
    mode: 'none' | 'on',
    change: (header: SlicesHeader) => Partial<SlicesHeader>,
    records = [17, 3],
  ) => {
    const fixture = await dealers(7, 2, mode);
    const { signed, commitment } = honest(fixture, { records });
    const header = { ...signed.header, ...change(signed.header) };
    const result = acceptSlices(fixture.manifest, fixture.suite, header, commitment);
    return typeof result === 'string' ? result : 'accepted';
  };

  it('has a dispersal exactly when something is opened', async () => {
    expect(await verdictOf('none', () => ({ dispersal: null }))).toBe('dispersal-missing');
    expect(await verdictOf('on', () => ({ dispersal: null }))).toBe('dispersal-missing');
    expect(await verdictOf('none', () => ({ claims: NO_CLAIMS }))).toBe('dispersal-needless');
    expect(await verdictOf('none', () => ({ dispersal: null }), [])).toBe('accepted');
  });

  it('shares statistics exactly if totals use secret sharing', async () => {
    const points = honest(await dealers(7, 2, 'on')).signed.header.statistics;
    expect(await verdictOf('on', () => ({ statistics: null }))).toBe('statistics-missing');
    expect(await verdictOf('none', () => ({ statistics: points }))).toBe('statistics-needless');
  });

  it('is refused if its dispersal has wrong parameters, an excessive length or invalid key commitments', async () => {
    const { manifest } = await dealers(7, 2, 'none');
    const longest = payloadLimit(manifest, 2);
    const dealings: ((dealing: NonNullable<SlicesHeader['dispersal']>) => object)[] = [
      ({ n }) => ({ n: n + 1 }),
      ({ k }) => ({ k: k - 1 }),
      ({ k }) => ({ k: k + 1 }),
      ({ keyCommitments }) => ({ keyCommitments: keyCommitments.slice(1) }),
      ({ keyCommitments }) => ({ keyCommitments: [...keyCommitments, keyCommitments[0]] }),
      ({ keyCommitments }) => ({
        keyCommitments: [...keyCommitments.slice(1), new Uint8Array(32).fill(255)],
      }),
      ({ keyCommitments }) => ({
        keyCommitments: [...keyCommitments.slice(0, 2), pedersen.commit([], 0n)],
      }),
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
    const { signed, commitment } = honest(fixture);
    const point = fc.oneof(fc.uint8Array({ minLength: 32, maxLength: 32 }), fc.constant(zeros));
    const dealing = fc.record({
      n: fc.constantFrom(0, 1, 4, 5, 256, 2 ** 53 - 1),
      k: fc.constantFrom(0, 1, 2, 3, 2 ** 53 - 1),
      length: fc.constantFrom(0, 1, MAX_PAYLOAD, 2 ** 53 - 1),
      fragmentRoot: point,
      keyCommitments: fc.array(point, { maxLength: 4 }),
    });
    fc.assert(
      fc.property(fc.option(dealing), fc.option(fc.array(point, { maxLength: 4 })), (change, statistics) => {
        const header = { ...signed.header, dispersal: change, statistics };
        expect(acceptSlices(fixture.manifest, fixture.suite, header, commitment)).toBeTypeOf('string');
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

  it('is bound to the slot, draft, claims and data root of its header', async () => {
    const fixture = await dealers(4, 1, 'none');
    const dealing = honest(fixture);
    const changes: Partial<SlicesHeader>[] = [
      { slot: { ...SLOT, index: 3 } },
      { draft: zeros },
      { claims: DRAFT },
      { dealer: 2 },
      { epoch: EPOCH + 1 },
    ];
    const result = (change: Partial<SlicesHeader>, commitment = dealing.commitment) => {
      const header = { ...dealing.signed.header, ...change };
      const taken = acceptSlices(fixture.manifest, fixture.suite, header, commitment);
      if (typeof taken === 'string') throw new Error(taken);
      return checkFragment(taken, 0, dealing.envelopes[0]!);
    };
    expect(result({})).toBe('valid');
    for (const change of changes) expect(result(change)).toBe('wrong-slice');
    expect(result({}, commitmentOf(fixture, 2))).toBe('wrong-slice');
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
  const changed = (payload: Payload, change: Partial<Payload['records'][number]>): Payload => ({
    ...payload,
    records: [{ ...payload.records[0]!, ...change }, ...payload.records.slice(1)],
  });
  const record = encodeRecord(LEDGER, [17n, 1n, 'payment 17']);

  it('that are not a codeword fail to open, whichever subset is used', async () => {
    const fixture = await dealers(4, 1, 'none');
    for (const damaged of [0, 1, 2, 3])
      expect(await verdictsOf('none', notCodeword(fixture, damaged))).toEqual(only('not-codeword'));
  });

  it('under another key do not decrypt', async () => {
    const fixture = await dealers(4, 1, 'none');
    expect(await verdictsOf('none', otherKey(fixture))).toEqual(only('not-decryptable'));
  });

  it('are malformed if the payload cannot be decoded or has the wrong number of records', async () => {
    const payloads: ((payload: Payload) => Payload | Uint8Array)[] = [
      () => new Uint8Array(0),
      () => new Uint8Array(1000),
      (payload) => Uint8Array.of(...encode(payloadCodec(3), payload), 0, 1),
      (payload) => ({ ...payload, records: payload.records.slice(1) }),
      (payload) => ({ ...payload, records: [...payload.records, payload.records[0]!] }),
      (payload) => ({ ...payload, records: [], proof: [] }),
    ];
    for (const payload of payloads) expect(await verdictsOf('none', { payload })).toEqual(only('malformed'));
    for (const payload of payloads.slice(0, 3))
      expect(await verdictsOf('on', { payload })).toEqual(only('malformed'));
  });

  it('are refused if their records are not under the data root', async () => {
    const payloads: ((payload: Payload) => Payload)[] = [
      (payload) => changed(payload, { record }),
      (payload) => changed(payload, { salt: zeros.subarray(16) }),
      (payload) => changed(payload, { index: 23 }),
      (payload) => changed(payload, { index: 24 }),
      (payload) => changed(payload, { index: payload.records[1]!.index }),
      (payload) => ({ ...payload, records: [payload.records[1]!, payload.records[1]!, payload.records[2]!] }),
      (payload) => ({ ...payload, proof: payload.proof.slice(1) }),
      (payload) => ({ ...payload, proof: [...payload.proof, zeros] }),
      (payload) => ({ ...payload, proof: [...payload.proof].reverse() }),
      (payload) => ({ ...payload, proof: payload.proof.map((node, i) => (i === 0 ? zeros : node)) }),
    ];
    for (const payload of payloads)
      expect(await verdictsOf('none', { payload })).toEqual(only('not-under-root'));
    const counts = [0, 8, 33, 2 ** 53 - 1];
    for (const records of counts)
      expect(await verdictsOf('none', { commitment: (c) => ({ ...c, records }) })).toEqual(
        only('not-under-root'),
      );
  });

  it('are malformed if the committed bytes are not a record', async () => {
    for (const bytes of [new Uint8Array(0), new Uint8Array(9).fill(255), Uint8Array.of(...record, 0)]) {
      const leaf = leafHash(Uint8Array.of(...zeros.subarray(16), ...bytes));
      const lie: Lie = {
        commitment: (commitment) => ({ ...commitment, records: 1, dataRoot: leaf }),
        payload: () => ({
          records: [{ index: 0, salt: zeros.subarray(16), record: bytes }],
          proof: [],
          vouched: [],
        }),
      };
      expect(await verdictsOf('none', lie, [17])).toEqual(only('malformed'));
    }
  });

  it('of records that it committed to and did not claim contradict its claims', async () => {
    const fixture = await dealers(4, 1, 'none');
    const own = ownData(fixture, 1);
    const others = own.openings(KEY, idsOf(fixture, 1, [1, 2, 4]));
    const item = new SketchKey(KEY).item(zeros, zeros);
    const lies: Lie[] = [
      { claims: (claims) => ({ ...claims, items: claims.items.with(0, item) }) },
      { claims: (claims) => ({ ...claims, items: claims.items.toReversed() }) },
      { claims: (claims) => ({ ...claims, key: zeros }) },
      { payload: () => ({ ...others }) },
      { payload: (payload) => ({ ...payload, records: [...payload.records].reverse() }) },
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

  describe('with versions that more than f banks hold', () => {
    it.each([1, 3])('open without a proof for those %i versions', async (vouched) => {
      expect(await verdictsOf('none', { vouched })).toEqual(only('opened'));
      const fixture = await dealers(4, 1, 'none');
      const length = (count: number) => honest(fixture, { vouched: count }).signed.header.dispersal!.length;
      expect(length(vouched)).toBeLessThan(length(0) - 32 * vouched);
    });

    it('contradict the claims if another record takes the place of one', async () => {
      const payloads: ((payload: Payload) => Payload)[] = [
        (payload) => ({ ...payload, vouched: payload.vouched.with(0, record) }),
        (payload) => ({ ...payload, vouched: payload.vouched.toReversed() }),
      ];
      for (const payload of payloads)
        expect(await verdictsOf('none', { vouched: 2, payload })).toEqual(only('contradicts-claims'));
    });

    it('are malformed if a version that needs a proof has none, or one that needs none has it', async () => {
      for (const vouched of [0, 1, 3, 4]) {
        const lie: Lie = { vouched: 2, claims: (claims) => ({ ...claims, vouched }) };
        expect(await verdictsOf('none', lie)).toEqual(only('malformed'));
      }
    });

    it('are refused as not-under-root if they carry a superfluous proof', async () => {
      const lie: Lie = { vouched: 3, payload: (payload) => ({ ...payload, proof: [zeros] }) };
      expect(await verdictsOf('none', lie)).toEqual(only('not-under-root'));
    });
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
    const openings = own.openings(KEY, idsOf(fixture, 1, [5, 6]), 1);
    const payload = encode(payloadCodec(2), openings);
    const claims = { key: KEY, items: openings.items, vouched: 1 };
    const commitment = commitmentOf(fixture, 1);
    const verdict = (bytes: Uint8Array) => checkPayload(fixture.manifest, commitment, claims, bytes).verdict;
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
    const openings = ownData(fixture, 1).openings(KEY, idsOf(fixture, 1, [5, 6]), 1);
    const claims = { key: KEY, items: openings.items, vouched: 1 };
    const compressed = (vouched: readonly Uint8Array[]) =>
      encode(payloadCodec(2, undefined, compress), { ...openings, vouched, isCompressed: true });
    const check = (bytes: Uint8Array) =>
      checkPayload(fixture.manifest, commitmentOf(fixture, 1), claims, bytes);
    expect(check(compressed(openings.vouched))).toEqual(check(encode(payloadCodec(2), openings)));
    const bomb = compressed([new Uint8Array(60_000)]);
    expect(bomb.length).toBeLessThan(1000);
    expect(check(bomb).verdict).toBe('malformed');
    expect(() => decodePadded(2, bomb, payloadLimit(fixture.manifest, 2))).toThrow(/inflated bytes/);
  });

  it('is read for no more records than were claimed', () => {
    const record = { index: 0, salt: zeros.subarray(16), record: new Uint8Array(1) };
    const two = encode(payloadCodec(2), { records: [record, record], proof: [], vouched: [] });
    expect(() => decode(payloadCodec(1), two)).toThrow();
    const proof = Array.from({ length: 54 }, () => zeros);
    const long = encode(payloadCodec(2), { records: [record], proof, vouched: [] });
    expect(() => decode(payloadCodec(1), long)).toThrow();
  });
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
  it('binds the manifest, epoch, slot, dealer, draft, claims and data root', async () => {
    const { manifest } = await dealers(4, 1, 'none');
    const elsewhere = (await dealers(4, 1, 'on')).manifest;
    const place = { epoch: EPOCH, slot: SLOT, dealer: 1, draft: DRAFT, claims: zeros };
    const contexts = [
      dispersalContext(manifest, place, zeros),
      dispersalContext(elsewhere, place, zeros),
      dispersalContext(manifest, place, DRAFT),
      ...[
        { epoch: EPOCH + 1 },
        { slot: { ...SLOT, view: 3 } },
        { slot: { ...SLOT, index: 3 } },
        { dealer: 2 },
        { draft: zeros },
        { claims: DRAFT },
      ].map((change) => dispersalContext(manifest, { ...place, ...change }, zeros)),
    ];
    expect(new Set(contexts.map(String)).size).toBe(contexts.length);
  });
});
