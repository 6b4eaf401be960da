import { describe, expect, it } from 'vitest';
import { decode, encode } from '../../../../src/crypto/encoding/encoding.js';
import type { Slice } from '../../../../src/crypto/slices/slices.js';
import { statementDetector } from '../../../../src/protocol/model/evidence/evidence.js';
import {
  type BadShares,
  evidenceCodec,
  evidenceName,
} from '../../../../src/protocol/model/evidence/format.js';
import { badShares } from '../../../../src/protocol/model/evidence/slice-evidence.js';
import { acceptSlices, dispersalShape } from '../../../../src/protocol/model/slices/slice-check.js';
import {
  NO_CLAIMS,
  type SlicesHeader,
  slicesStatement,
} from '../../../../src/protocol/model/slices/slice-header.js';
import { payloadLimit } from '../../../../src/protocol/model/slices/slice-payload.js';
import { coded } from '../../../code-of.js';
import type { Fixture } from '../../fixtures/network.js';
import {
  accusation,
  deliveryOf,
  KINDS,
  type Opened,
  proofOf,
  reasonOf,
  zeros,
} from '../../fixtures/slice-evidence-fixture.js';
import {
  commitmentOf,
  DRAFT,
  dealers,
  EPOCH,
  honest,
  inconsistentShare,
  type Lie,
  lying,
  notCodeword,
  otherKey,
  type SignedDealing,
  SLOT,
  signEnvelope,
  signHeader,
} from '../../fixtures/slice-fixture.js';

const flip = (bytes: Uint8Array, at = 0): Uint8Array => bytes.map((byte, i) => (i === at ? byte ^ 1 : byte));
const LIES: readonly (readonly [string, 'none' | 'on', Opened['kind'], (fixture: Fixture) => Lie])[] = [
  ['of no codeword', 'none', 'bad-slices', notCodeword],
  ['encrypted under another key', 'none', 'bad-slices', otherKey],
  ['of no payload', 'none', 'bad-slices', () => ({ payload: () => new Uint8Array(50) })],
  ['of an inconsistent key share', 'none', 'bad-slices', inconsistentShare],
  [
    'of records that contradict its claims',
    'none',
    'false-attestation',
    () => ({ claims: (claims) => ({ ...claims, items: claims.items.toReversed() }) }),
  ],
];

describe.each(LIES)('a dealer whose slices are %s', (_, mode, kind, lie) => {
  it('is proven faulty by any k of them', async () => {
    for (const [n, f] of [
      [4, 1],
      [5, 1],
      [7, 2],
    ] as const) {
      const fixture = await dealers(n, f, mode);
      const { k } = dispersalShape(fixture.manifest);
      const dealing = lying(fixture, lie(fixture));
      for (const slices of [dealing.slices, dealing.slices.slice(-k), [...dealing.slices].reverse()]) {
        const proof = proofOf(fixture, dealing, slices)!;
        expect(proof).toMatchObject({ kind, accused: 1 });
        expect(proof.opened.length).toBe(k);
        const encoded = encode(evidenceCodec, proof);
        const read = decode(evidenceCodec, encoded);
        expect(read).toEqual(proof);
        expect(reasonOf(read, fixture)).toBe('holds');
        expect(evidenceName(read)).toBe(kind);
      }
    }
  });

  it('is not proven faulty by fewer, by others, or by changed ones', async () => {
    const fixture = await dealers(7, 2, mode);
    const { k } = dispersalShape(fixture.manifest);
    const dealing = lying(fixture, lie(fixture));
    const proof = proofOf(fixture, dealing)!;
    const refusal = (opened: readonly Slice[]) => reasonOf({ ...proof, opened }, fixture);
    const [first, ...rest] = proof.opened;
    expect(proofOf(fixture, dealing, dealing.slices.slice(1, k))).toBeNull();
    expect(refusal(rest)).toBe('wrong-count');
    expect(refusal([])).toBe('wrong-count');
    expect(refusal(dealing.slices)).toBe('wrong-count');
    expect(refusal([...rest, rest[0]!])).toBe('incomplete');
    expect(refusal([{ ...first!, index: 6 }, ...rest])).toBe('incomplete');
    expect(refusal([{ ...first!, fragment: flip(first!.fragment) }, ...rest])).toBe('incomplete');
    expect(refusal([{ ...first!, proof: [] }, ...rest])).toBe('incomplete');
    expect(refusal(honest(fixture).slices.slice(0, k))).toBe('incomplete');
  });

  it('is proven faulty in this way only, and nobody else is', async () => {
    const fixture = await dealers(4, 1, mode);
    const elsewhere = await dealers(4, 1, mode === 'none' ? 'on' : 'none');
    const proof = proofOf(fixture, lying(fixture, lie(fixture)))!;
    expect(reasonOf({ ...proof, kind: KINDS.find((other) => other !== kind)! }, fixture)).toBe('no-fault');
    for (const accused of [0, 2, 3]) expect(reasonOf({ ...proof, accused }, fixture)).toBe('not-its-own');
    for (const accused of [4, 65_535]) expect(reasonOf({ ...proof, accused }, fixture)).toBe('unknown-bank');
    expect(reasonOf(proof, elsewhere)).toBe('signature');
  });

  it('cannot be proven faulty with a commitment, header or claims but those it signed', async () => {
    const fixture = await dealers(4, 1, mode);
    const proof = proofOf(fixture, lying(fixture, lie(fixture)))!;
    const { claims, slices } = proof;
    const reasons = (changes: readonly Partial<Opened>[]) =>
      new Set(changes.map((change) => reasonOf({ ...proof, ...change } as Opened, fixture)));
    const headers: Partial<SlicesHeader>[] = [
      { slot: { ...SLOT, view: 0 } },
      { draftDigest: zeros },
      { commitment: zeros },
      { epoch: EPOCH + 1 },
      { claimsDigest: zeros },
      { dispersal: null },
      { statistics: [zeros] },
    ];
    expect(
      reasons([
        ...headers.map((change) => ({ slices: { ...slices, header: { ...slices.header, ...change } } })),
        { slices: { ...slices, signature: flip(slices.signature) } },
      ]),
    ).toEqual(new Set(['signature']));
    expect(
      reasons([
        { claims: { ...claims, key: zeros } },
        { claims: { ...claims, items: claims.items.slice(1) } },
        { claims: { ...claims, items: [...claims.items, claims.items[0]!] } },
        { claims: { ...claims, items: claims.items.map((item) => flip(item, 20)) } },
        { claims: { ...claims, items: [] } },
      ]),
    ).toEqual(new Set(['other-claims']));
  });
});

describe('evidence made of slices', () => {
  it('uses the valid shares even if Byzantine banks released false ones first', async () => {
    const fixture = await dealers(5, 1, 'none');
    const { k } = dispersalShape(fixture.manifest);
    const dealing = lying(fixture, { payload: () => new Uint8Array(50) });
    const { slices } = dealing;
    const bent = slices.map((slice) => ({ ...slice, share: slice.share ^ 1n }));
    const proof = proofOf(fixture, dealing, [...bent, ...slices.slice(0, k)])!;
    expect(proof.opened).toEqual(slices.slice(0, k));
    expect(proofOf(fixture, dealing, [...bent.slice(0, 3), ...slices.slice(3)])).toBeNull();
  });

  it('is about the size of the payload, not of all its slices', async () => {
    const fixture = await dealers(7, 2, 'none');
    const records = Array.from({ length: 24 }, (_, i) => i);
    const longest = payloadLimit(fixture.manifest, records.length);
    const dealing = lying(fixture, { payload: () => new Uint8Array(longest) }, records);
    const size = encode(evidenceCodec, proofOf(fixture, dealing)!).length;
    expect(size).toBeLessThan(longest + 24 * 24 + 2_000);
    expect(longest).toBeLessThan(1 << 20);
  });
});

describe('a dealer that signs a header which nobody accepts', () => {
  const HEADERS: readonly (readonly [string, 'none' | 'on', (header: SlicesHeader) => object])[] = [
    ['dispersal-missing', 'none', () => ({ dispersal: null })],
    ['dispersal-needless', 'none', () => ({ claimsDigest: NO_CLAIMS })],
    [
      'dispersal-invalid',
      'none',
      ({ dispersal: dealing }) => ({ dispersal: { ...dealing!, k: dealing!.k + 1 } }),
    ],
    ['statistics-missing', 'on', () => ({ statistics: null })],
    ['statistics-needless', 'none', ({ commitment }) => ({ statistics: [commitment] })],
    ['statistics-invalid', 'on', ({ statistics }) => ({ statistics: statistics!.slice(1) })],
    ['other-statistics', 'on', ({ statistics }) => ({ statistics: statistics!.toReversed() })],
  ];
  it.each(HEADERS)('is proven faulty by it: %s', async (fault, mode, change) => {
    const fixture = await dealers(7, 2, mode);
    const { signed, envelopes } = honest(fixture);
    const slices = signHeader(fixture, { ...signed.header, ...change(signed.header) });
    expect(acceptSlices(fixture.manifest, fixture.suite, slices.header)).toBe(fault);
    const proof = badShares(slices);
    expect(proof.accused).toBe(1);
    const encoded = encode(evidenceCodec, proof);
    expect(reasonOf(decode(evidenceCodec, encoded), fixture)).toBe('holds');
    expect(evidenceName(proof)).toBe('bad-shares');
    const envelope = signEnvelope(fixture, slices.header, 0, { ...envelopes[0]!, share: [1n] });
    expect(reasonOf(badShares(slices, deliveryOf(0, envelope)), fixture)).toBe('header-refused');
    expect(reasonOf({ ...proof, slices: { ...slices, signature: signed.signature } }, fixture)).toBe(
      'signature',
    );
    for (const accused of [0, 2, 3]) expect(reasonOf({ ...proof, accused }, fixture)).toBe('not-its-own');
    for (const kind of KINDS) {
      const opened = accusation(fixture, { ...honest(fixture), signed: slices }, kind);
      expect(['header-refused', 'other-claims']).toContain(reasonOf(opened, fixture));
    }
  });

  it('is judged by the commitment in the header that it signed', async () => {
    const fixture = await dealers(7, 2, 'on');
    const { signed } = honest(fixture);
    const header = { ...signed.header, commitment: commitmentOf(fixture, 2) };
    expect(reasonOf(badShares(signHeader(fixture, header)), fixture)).toBe('holds');
    expect(reasonOf(badShares({ ...signed, header }), fixture)).toBe('signature');
    expect(reasonOf(badShares(signed), fixture)).toBe('no-fault');
  });
});

describe('a dealer that sends a wrong share of its statistics under its signature', () => {
  it('is proven faulty by the envelope', async () => {
    const fixture = await dealers(5, 1, 'on');
    const { signed, envelopes } = honest(fixture);
    const { header } = signed;
    const [mine, theirs] = [envelopes[2]!, envelopes[3]!];
    const wrong = [
      { ...mine, share: theirs.share },
      { ...mine, share: mine.share!.slice(1) },
      { ...mine, share: [] },
    ];
    for (const fragment of wrong) {
      const envelope = signEnvelope(fixture, header, 2, fragment);
      const proof = badShares(signed, deliveryOf(2, envelope));
      const read = decode(evidenceCodec, encode(evidenceCodec, proof));
      expect(reasonOf(read, fixture)).toBe('holds');
      expect(encode(evidenceCodec, proof).length).toBeLessThan(1000);
      const reason = (change: Partial<BadShares>) => reasonOf({ ...proof, ...change }, fixture);
      const { delivery } = proof;
      expect(reason({ delivery: { ...delivery!, receiver: 3 } })).toBe('signature');
      expect(reason({ delivery: null })).toBe('no-fault');
      const unsigned = { ...delivery!, signature: mine.signature! };
      expect(reason({ delivery: unsigned })).toBe('signature');
      expect(reason({ accused: 2 })).toBe('not-its-own');
      expect(reason({ slices: honest(fixture, { draft: zeros }).signed })).toBe('signature');
    }
  });
});

describe('evidence about slices', () => {
  it('round-trips through its encoding, and is refused if truncated or extended', async () => {
    const fixture = await dealers(4, 1, 'on');
    const dealing = lying(fixture, otherKey(fixture));
    const { signed, envelopes } = dealing;
    for (const evidence of [
      badShares(signed),
      badShares(signed, deliveryOf(1, envelopes[1]!)),
      proofOf(fixture, dealing)!,
      { ...proofOf(fixture, dealing)!, kind: 'false-attestation' as const },
    ]) {
      const encoded = encode(evidenceCodec, evidence);
      expect(decode(evidenceCodec, encoded)).toEqual(evidence);
      for (let cut = 0; cut < encoded.length; cut += 3)
        expect(() => decode(evidenceCodec, encoded.subarray(0, cut))).toThrow(coded('ENCODING_TRUNCATED'));
      expect(() => decode(evidenceCodec, Uint8Array.of(...encoded, 0))).toThrow(coded('ENCODING_TRAILING'));
      expect(() => decode(evidenceCodec, Uint8Array.of(99, ...encoded.subarray(1)))).toThrow(
        coded('ENCODING_NOT_CANONICAL'),
      );
    }
  });

  it('of two headers in one slot is plain equivocation', async () => {
    const fixture = await dealers(4, 1, 'none');
    const detector = statementDetector(fixture.manifest, fixture.suite);
    const signed = ({ signed }: SignedDealing) => ({
      statement: slicesStatement(signed.header),
      signature: signed.signature,
    });
    expect(detector.observe(1, signed(honest(fixture)), true)).toBeNull();
    expect(detector.observe(1, signed(honest(fixture, { slot: { ...SLOT, index: 0 } })), true)).toBeNull();
    const evidence = detector.observe(1, signed(honest(fixture, { draft: zeros })), true)!;
    expect(evidenceName(evidence)).toBe('two-slices');
    expect(reasonOf(evidence, fixture)).toBe('holds');
    expect(detector.isProven(1)).toBe(true);
  });

  it('counts once for each bank, whatever its kinds', async () => {
    const fixture = await dealers(4, 1, 'none');
    const detector = statementDetector(fixture.manifest, fixture.suite);
    const dealing = lying(fixture, otherKey(fixture));
    expect(detector.adopt(dealing.signed.header.dealer, proofOf(fixture, dealing)!)).toBe(true);
    expect(detector.adopt(dealing.signed.header.dealer, badShares(dealing.signed))).toBe(false);
    const said = (body: Uint8Array) => {
      const statement = { type: 'slices' as const, epoch: EPOCH, slot: SLOT, body };
      return detector.observe(1, { statement, signature: fixture.sign(1, statement) }, true);
    };
    expect(said(zeros)).toBeNull();
    expect(said(DRAFT)).toBeNull();
  });
});
