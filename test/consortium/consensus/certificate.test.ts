import { beforeAll, describe, expect, it } from 'vitest';
import {
  type Ballot,
  ballotStatement,
  certificateCodec,
  highestSlot,
  type QuorumCertificate,
  type TimeoutCertificate,
  timeoutCertificateCodec,
  timeoutStatement,
  verifyCertificate,
  verifyTimeoutCertificate,
} from '../../../src/consortium/consensus/certificate.js';
import type { Slot } from '../../../src/consortium/signing/slot.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { coded } from '../../code-of.js';
import { consortium, type Fixture } from '../../protocol/fixtures/network.js';

const N = 7;
let fixture: Fixture;
let foreign: Fixture;
let attested: QuorumCertificate;
let open: QuorumCertificate;
let commit: QuorumCertificate;

const ballot: Ballot = {
  phase: 'prepare',
  epoch: 2,
  slot: { view: 1, index: 2 },
  value: new Uint8Array(32).fill(7),
  electorate: null,
};

function certify(by: Fixture, signers: readonly number[], change: Partial<Ballot> = {}): QuorumCertificate {
  const signed = { ...ballot, ...change };
  const votes = signers.map((bank) => by.sign(bank, ballotStatement(signed, N)));
  const { phase, epoch, slot, value, electorate } = signed;
  const signature = by.suite.bls.aggregate(votes);
  return { phase, epoch, slot, value, attested: electorate !== null, signers, signature };
}

function timeouts(
  by: Fixture,
  highs: Readonly<Record<number, Slot | null>>,
  certificate: QuorumCertificate | null,
  view = 1,
  epoch = 2,
): TimeoutCertificate {
  const signers = Object.keys(highs).map(Number);
  const votes = signers.map((bank) => by.sign(bank, timeoutStatement(epoch, view, highs[bank]!)));
  const signature = by.suite.bls.aggregate(votes);
  return { epoch, view, signers, highSlots: signers.map((bank) => highs[bank]!), certificate, signature };
}

beforeAll(async () => {
  fixture = await consortium(N, 2);
  foreign = await consortium(N, 2, { name: 'elsewhere' });
  attested = certify(fixture, [0, 1, 2, 3, 5], { electorate: [0, 1, 2, 3, 5] });
  open = certify(fixture, [1, 2, 3, 4, 6]);
  commit = certify(fixture, [1, 2, 3, 4, 6], { phase: 'commit' });
});

const holds = (certificate: QuorumCertificate, by = fixture): boolean =>
  verifyCertificate(by.manifest, by.suite, certificate);
const timeoutsHold = (proof: TimeoutCertificate, by = fixture): boolean =>
  verifyTimeoutCertificate(by.manifest, by.suite, proof);

describe('a certificate', () => {
  it('is valid for the quorum that signed it', () => {
    for (const certificate of [attested, open, commit]) expect(holds(certificate)).toBe(true);
  });

  it('is invalid with any field altered', () => {
    for (const certificate of [attested, open, commit]) {
      const { slot, value, signature } = certificate;
      const changes: Partial<QuorumCertificate>[] = [
        { phase: certificate.phase === 'prepare' ? 'commit' : 'prepare' },
        { epoch: 1 },
        { epoch: 3 },
        { slot: { ...slot, view: 2 } },
        { slot: { ...slot, index: 1 } },
        { value: value.map((byte, i) => (i === 31 ? byte ^ 1 : byte)) },
        { attested: !certificate.attested },
        { signature: signature.map((byte, i) => (i === 50 ? byte ^ 1 : byte)) },
        { signature: new Uint8Array(96) },
        { signature: Uint8Array.of(0xc0, ...new Uint8Array(95)) },
        { signature: signature.subarray(1) },
      ];
      for (const change of changes)
        expect(holds({ ...certificate, ...change }), Object.keys(change).join()).toBe(false);
    }
  });

  it('is invalid for other signers, fewer, more, twice the same, or banks that do not exist', () => {
    for (const certificate of [attested, open]) {
      const [first, ...rest] = certificate.signers as [number, ...number[]];
      const outsider = [0, 1, 2, 3, 4, 5, 6].find((bank) => !certificate.signers.includes(bank))!;
      for (const signers of [
        rest,
        [...rest, outsider].sort((a, b) => a - b),
        [...certificate.signers, outsider].sort((a, b) => a - b),
        [first, ...certificate.signers],
        [...certificate.signers].reverse(),
        [...rest, 99],
        [-1, ...rest],
        [...rest, 6.5],
        [],
      ])
        expect(holds({ ...certificate, signers }), `${signers}`).toBe(false);
    }
  });

  it('is invalid if one bank’s signature is repeated to fill a quorum', () => {
    const vote = fixture.sign(0, ballotStatement(ballot, N));
    const signature = fixture.suite.bls.aggregate([vote, vote, vote, vote, vote]);
    expect(holds({ ...open, signers: [0, 0, 0, 0, 0], signature })).toBe(false);
  });

  it('is invalid below a quorum, even of banks that all signed', () => {
    expect(holds(certify(fixture, [0, 1, 2, 3]))).toBe(false);
    expect(holds(certify(fixture, [0, 1, 2, 3], { electorate: [0, 1, 2, 3] }))).toBe(false);
  });

  it('is invalid if only part of the electorate attested, or if its attested flag is flipped', () => {
    const electorate = [0, 1, 2, 3, 4, 5];
    const part = certify(fixture, electorate.slice(0, 5), { electorate });
    expect(holds(part)).toBe(false);
    expect(holds({ ...part, attested: false })).toBe(false);
    expect(holds({ ...open, attested: true })).toBe(false);
    const other = certify(fixture, [0, 1, 2, 3, 5], { electorate: [0, 1, 2, 3, 6] });
    expect(holds(other)).toBe(false);
  });

  it('of commit votes is never attested', () => {
    expect(holds(certify(fixture, [0, 1, 2, 3, 5], { phase: 'commit', electorate: [0, 1, 2, 3, 5] }))).toBe(
      false,
    );
  });

  it('is invalid in another consortium with the same keys', () => {
    expect(foreign.manifest.keys.map((key) => key.bytes)).toEqual(
      fixture.manifest.keys.map((key) => key.bytes),
    );
    for (const certificate of [attested, open, commit]) expect(holds(certificate, foreign)).toBe(false);
    expect(holds(certify(foreign, [0, 1, 2, 3, 5]), foreign)).toBe(true);
    expect(holds(certify(foreign, [0, 1, 2, 3, 5]))).toBe(false);
  });

  it('takes at most 96 + ⌈n/8⌉ + 64 bytes, for every n from 1 to 100', () => {
    for (let n = 1; n <= 100; n++) {
      const signers = Array.from({ length: n }, (_, i) => i);
      const { length } = encode(certificateCodec(n), { ...open, signers });
      expect(length).toBe(96 + Math.ceil(n / 8) + 37);
      expect(length).toBeLessThanOrEqual(96 + Math.ceil(n / 8) + 64);
    }
  });

  it('round-trips through its encoding, and is refused if truncated, extended or with a padding bit set', () => {
    for (const certificate of [attested, open, commit]) {
      const encoded = encode(certificateCodec(N), certificate);
      expect(decode(certificateCodec(N), encoded)).toEqual(certificate);
      for (let cut = 0; cut < encoded.length; cut++)
        expect(() => decode(certificateCodec(N), encoded.subarray(0, cut))).toThrow(
          coded('ENCODING_TRUNCATED'),
        );
      expect(() => decode(certificateCodec(N), Uint8Array.of(...encoded, 0))).toThrow(
        coded('ENCODING_TRAILING'),
      );
      const padded = encoded.slice();
      padded[encoded.length - 97]! |= 0x80;
      expect(() => decode(certificateCodec(N), padded)).toThrow(/not canonical/);
    }
  });

  it('is invalid with any bit of its bytes flipped', () => {
    const encoded = encode(certificateCodec(N), attested);
    for (let i = 0; i < encoded.length; i++) {
      const bad = encoded.slice();
      bad[i]! ^= 1 << (i % 8);
      let read: QuorumCertificate | null = null;
      try {
        read = decode(certificateCodec(N), bad);
      } catch {}
      expect(read !== null && holds(read), `byte ${i}`).toBe(false);
    }
  });
});

describe('a timeout certificate', () => {
  const low = { view: 0, index: 1 };
  let lower: QuorumCertificate;
  let proof: TimeoutCertificate;
  let bare: TimeoutCertificate;
  beforeAll(() => {
    lower = certify(fixture, [0, 1, 2, 3, 4], { slot: low });
    proof = timeouts(fixture, { 0: null, 1: open.slot, 2: low, 3: null, 5: open.slot }, open);
    bare = timeouts(fixture, { 0: null, 1: null, 2: null, 4: null, 6: null }, null);
  });

  it('is valid with the certificate of the highest slot in it, and with none when there is none', () => {
    expect(timeoutsHold(proof)).toBe(true);
    expect(timeoutsHold(bare)).toBe(true);
    expect(highestSlot(proof.highSlots)).toEqual(open.slot);
    expect(highestSlot([null, null])).toBeNull();
  });

  it('is invalid if the reported certificate is missing, lower or forged', () => {
    for (const certificate of [
      null,
      lower,
      { ...open, value: new Uint8Array(32) },
      { ...open, signature: lower.signature },
      { ...open, phase: 'commit' as const },
      commit,
      certify(fixture, [0, 1, 2, 3]),
      certify(fixture, [0, 1, 2, 3, 4], { epoch: 1 }),
    ])
      expect(timeoutsHold({ ...proof, certificate })).toBe(false);
    expect(timeoutsHold({ ...bare, certificate: open })).toBe(false);
  });

  it('is invalid with what its signers reported altered', () => {
    for (const [i, high] of [
      [0, open.slot],
      [1, null],
      [2, null],
      [2, open.slot],
      [4, low],
    ] as const) {
      const highs = proof.highSlots.map((each, j) => (j === i ? high : each));
      expect(timeoutsHold({ ...proof, highSlots: highs })).toBe(false);
    }
    // The highest report hidden, and a lower certificate shown in its place.
    const highs = proof.highSlots.map((each) => (each === open.slot ? low : each));
    expect(timeoutsHold({ ...proof, highSlots: highs, certificate: lower })).toBe(false);
    expect(timeoutsHold({ ...proof, highSlots: proof.highSlots.map(() => null), certificate: null })).toBe(
      false,
    );
    expect(timeoutsHold({ ...proof, highSlots: proof.highSlots.slice(1) })).toBe(false);
    expect(timeoutsHold({ ...proof, highSlots: [...proof.highSlots].reverse() })).toBe(false);
  });

  it('is invalid for another view, epoch or consortium, or for other signers', () => {
    expect(timeoutsHold({ ...proof, view: 2 })).toBe(false);
    expect(timeoutsHold({ ...proof, epoch: 1 })).toBe(false);
    expect(timeoutsHold(proof, foreign)).toBe(false);
    expect(timeoutsHold({ ...proof, signers: [0, 1, 2, 3, 6] })).toBe(false);
    expect(timeoutsHold({ ...proof, signers: [1, 0, 2, 3, 5] })).toBe(false);
    expect(timeoutsHold({ ...proof, signers: [0, 0, 0, 0, 0] })).toBe(false);
    expect(timeoutsHold({ ...proof, signature: bare.signature })).toBe(false);
  });

  it('is invalid below a quorum', () => {
    expect(timeoutsHold(timeouts(fixture, { 0: null, 1: null, 2: null, 3: null }, null))).toBe(false);
  });

  it('is invalid if one bank’s signature is repeated to fill a quorum', () => {
    const { signature: one } = timeouts(fixture, { 0: null }, null);
    const signature = fixture.suite.bls.aggregate([one, one, one, one, one]);
    expect(timeoutsHold({ ...bare, signers: [0, 0, 0, 0, 0], signature })).toBe(false);
  });

  it('is invalid when a signer reports a certificate of a later view', () => {
    const later = certify(fixture, [0, 1, 2, 3, 4], { slot: { view: 2, index: 0 } });
    const forged = timeouts(fixture, { 0: null, 1: null, 2: null, 3: null, 4: later.slot }, later);
    expect(timeoutsHold(forged)).toBe(false);
  });

  it('round-trips through its encoding, and is refused if truncated or extended', () => {
    for (const each of [proof, bare]) {
      const encoded = encode(timeoutCertificateCodec(N), each);
      expect(decode(timeoutCertificateCodec(N), encoded)).toEqual(each);
      for (let cut = 0; cut < encoded.length; cut++)
        expect(() => decode(timeoutCertificateCodec(N), encoded.subarray(0, cut))).toThrow(
          coded('ENCODING_TRUNCATED'),
        );
      expect(() => decode(timeoutCertificateCodec(N), Uint8Array.of(...encoded, 0))).toThrow(
        coded('ENCODING_TRAILING'),
      );
    }
  });
});
