import { beforeAll, describe, expect, it } from 'vitest';
import {
  type Ballot,
  ballotStatement,
  type QuorumCertificate,
  verifyCertificate,
} from '../../../../src/consortium/consensus/certificate.js';
import { parentOf } from '../../../../src/consortium/manifest/chain.js';
import { toHex } from '../../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../../src/crypto/encoding/encoding.js';
import { isConcordatError } from '../../../../src/errors/error.js';
import { agreedValue, type DraftHeader, draftDigest } from '../../../../src/protocol/model/draft/draft.js';
import {
  checkSeal,
  executorsOf,
  resultStatement,
  type Seal,
  sealCodec,
} from '../../../../src/protocol/model/seal/seal.js';
import { dealingConsortium, type Fixture, Net } from '../../fixtures/network.js';

const N = 6;
let fixture: Fixture;
let foreign: Fixture;
let seal: Seal;
beforeAll(async () => {
  fixture = await dealingConsortium(N, 1);
  foreign = await dealingConsortium(N, 1, { name: 'elsewhere' });
  const net = new Net(fixture).start().run();
  seal = net.output(0, 'sealed')[0]!.seal;
});

const codeOf = (changed: Seal, by = fixture): string => {
  try {
    checkSeal(by.manifest, changed, by.suite);
    return 'holds';
  } catch (error) {
    if (!isConcordatError(error)) throw error;
    return error.code;
  }
};
const flip = (bytes: Uint8Array, at = 5): Uint8Array => bytes.map((byte, i) => (i === at ? byte ^ 4 : byte));

/** A seal for another header, certified and signed by banks that would do so: what f Byzantine banks alone cannot make. */
function resealed(header: DraftHeader, signers: readonly number[], executors: readonly number[]): Seal {
  const value = agreedValue(draftDigest(header), seal.agreed);
  const { epoch } = header;
  const ballot: Ballot = { phase: 'commit', epoch, slot: seal.commit.slot, value, electorate: null };
  const votes = signers.map((bank) => fixture.sign(bank, ballotStatement(ballot, N)));
  const commit: QuorumCertificate = {
    ...seal.commit,
    value,
    signers,
    signature: fixture.suite.bls.aggregate(votes),
  };
  const { root, base, totals, unopened } = seal;
  const claim = { value, root, base, totals, unopened };
  const results = executors.map((bank) => fixture.sign(bank, resultStatement(epoch, claim)));
  return { ...seal, header, commit, executors, signature: fixture.suite.bls.aggregate(results) };
}

describe('a seal', () => {
  it('holds, and says what was decided, by whom, and what comes next', () => {
    const verified = checkSeal(fixture.manifest, seal, fixture.suite);
    const value = agreedValue(draftDigest(seal.header), seal.agreed);
    expect(verified).toMatchObject({
      epoch: 0,
      value: toHex(value),
      resultRoot: toHex(seal.root),
      totals: seal.totals,
    });
    expect(verified.parent).toBe(toHex(fixture.manifest.consortiumId));
    expect(verified.next).toBe(toHex(parentOf(0, value, seal.root)));
    expect(verified.inputs).toHaveLength(N);
    expect(verified.signers.length).toBeGreaterThanOrEqual(4);
    expect(verified.executors.length).toBeGreaterThanOrEqual(4);
  });

  it('is invalid with any field of its header altered', () => {
    const { header } = seal;
    const [first, second, ...rest] = header.schedule as [number, number, ...number[]];
    const changes: Partial<DraftHeader>[] = [
      { epoch: 1 },
      { slot: { view: 1, index: 0 } },
      { slot: { view: 0, index: 1 } },
      { parent: flip(header.parent) },
      { schedule: [second, first, ...rest] },
      { schedule: [first, first, ...rest] },
      { schedule: [first, second] },
      { schedule: [] },
      { vrfProof: flip(header.vrfProof) },
      { inputs: header.inputs.slice(1) },
      { inputs: [] },
      { commonRoot: flip(header.commonRoot) },
      { commonRecords: header.commonRecords + 1 },
      { tableDigest: flip(header.tableDigest) },
      { commitmentsDigest: flip(header.commitmentsDigest) },
    ];
    for (const change of changes)
      expect(codeOf({ ...seal, header: { ...header, ...change } }), JSON.stringify(change)).not.toBe('holds');
  });

  it('is invalid with any other field altered', () => {
    const { commit, totals } = seal;
    const changes: [Partial<Seal>, string][] = [
      [{ consortiumId: flip(seal.consortiumId) }, 'SEAL_WRONG_CONSORTIUM'],
      [{ commit: { ...commit, phase: 'prepare' } }, 'SEAL_COMMIT_INVALID'],
      [{ commit: { ...commit, epoch: 1 } }, 'SEAL_COMMIT_INVALID'],
      [{ commit: { ...commit, value: flip(commit.value) } }, 'SEAL_COMMIT_INVALID'],
      [{ commit: { ...commit, slot: { view: 0, index: 2 } } }, 'SEAL_COMMIT_INVALID'],
      [{ commit: { ...commit, attested: true } }, 'SEAL_COMMIT_INVALID'],
      [{ commit: { ...commit, signers: commit.signers.slice(1) } }, 'SEAL_COMMIT_INVALID'],
      [{ commit: { ...commit, signature: flip(commit.signature) } }, 'SEAL_COMMIT_INVALID'],
      [{ root: flip(seal.root) }, 'SEAL_RESULT_INVALID'],
      [{ signature: flip(seal.signature) }, 'SEAL_RESULT_INVALID'],
      [{ signature: commit.signature }, 'SEAL_RESULT_INVALID'],
      [{ executors: seal.executors.slice(1) }, 'SEAL_RESULT_INVALID'],
      [{ executors: [...seal.executors, seal.executors[0]!] }, 'SEAL_RESULT_INVALID'],
      [{ executors: [] }, 'SEAL_RESULT_INVALID'],
      ...Object.keys(totals).map((name): [Partial<Seal>, string] => [
        { totals: { ...totals, [name]: totals[name as keyof typeof totals] + 1 } },
        'SEAL_RESULT_INVALID',
      ]),
    ];
    for (const [change, code] of changes)
      expect(codeOf({ ...seal, ...change }), JSON.stringify(Object.keys(change))).toBe(code);
  });

  it('is invalid under another manifest, even one with the same keys', () => {
    expect(codeOf(seal, foreign)).toBe('SEAL_WRONG_CONSORTIUM');
    expect(codeOf({ ...seal, consortiumId: foreign.manifest.consortiumId }, foreign)).toBe(
      'SEAL_COMMIT_INVALID',
    );
  });

  it('needs a quorum of signers, which need not be executors', () => {
    const { header } = seal;
    const executors = executorsOf(header, 5).sort((a, b) => a - b);
    const outsider = [0, 1, 2, 3, 4, 5].find((bank) => !executors.includes(bank))!;
    expect(codeOf(resealed(header, [0, 1, 2, 3], executors.slice(1)))).toBe('holds');
    expect(codeOf(resealed(header, [0, 1, 2, 3], executors.slice(2)))).toBe('SEAL_RESULT_INVALID');
    const mixed = [...executors.slice(2), outsider].sort((a, b) => a - b);
    expect(codeOf(resealed(header, [0, 1, 2, 3], mixed))).toBe('holds');
  });

  it('needs a quorum of inputs and a quorum that decided them', () => {
    const executors = executorsOf(seal.header, 4).sort((a, b) => a - b);
    const partial = { ...seal.header, inputs: [0, 1, 2] };
    expect(codeOf(resealed(partial, [0, 1, 2, 3], executors))).toBe('SEAL_HEADER_INVALID');
    expect(codeOf(resealed(seal.header, [0, 1, 2], executors))).toBe('SEAL_COMMIT_INVALID');
  });

  it('is invalid with prepare votes or votes of another epoch, even from all banks', () => {
    const everybody = [0, 1, 2, 3, 4, 5];
    const executors = executorsOf(seal.header, 4).sort((a, b) => a - b);
    const good = resealed(seal.header, everybody, executors);
    expect(codeOf(good)).toBe('holds');
    for (const change of [{ epoch: 1 }, { phase: 'prepare' as const }]) {
      const { phase, epoch, slot, value } = { ...good.commit, ...change };
      const ballot = { phase, epoch, slot, value, electorate: null };
      const votes = everybody.map((bank) => fixture.sign(bank, ballotStatement(ballot, N)));
      const commit = { ...good.commit, ...change, signature: fixture.suite.bls.aggregate(votes) };
      expect(verifyCertificate(fixture.manifest, fixture.suite, commit)).toBe(true);
      expect(codeOf({ ...good, commit })).toBe('SEAL_COMMIT_INVALID');
    }
  });

  it('is invalid with any byte of it flipped, cut short or lengthened', () => {
    const codec = sealCodec(N);
    const encoded = encode(codec, seal);
    expect(toHex(encode(codec, decode(codec, encoded)))).toBe(toHex(encoded));
    const verdict = (bytes: Uint8Array): string => {
      try {
        return codeOf(decode(codec, bytes));
      } catch (error) {
        if (!isConcordatError(error)) throw error;
        return error.code;
      }
    };
    for (let i = 0; i < encoded.length; i++)
      expect(
        verdict(encoded.map((byte, j) => (i === j ? byte ^ (1 << (i % 8)) : byte))),
        `byte ${i}`,
      ).not.toBe('holds');
    for (let cut = 0; cut < encoded.length; cut++)
      expect(verdict(encoded.subarray(0, cut))).not.toBe('holds');
    expect(verdict(Uint8Array.of(...encoded, 0))).toBe('ENCODING_TRAILING');
  });
});

describe('the executors of an epoch', () => {
  const schedule = [3, 5, 0, 1, 4, 2];
  it('are the first banks of the schedule when nobody was left out', () => {
    expect(executorsOf({ schedule, inputs: [0, 1, 2, 3, 4, 5] }, 4)).toEqual([3, 5, 0, 1]);
  });
  it('are chosen from the inputs first', () => {
    expect(executorsOf({ schedule, inputs: [0, 1, 2, 4] }, 4)).toEqual([0, 1, 4, 2]);
    expect(executorsOf({ schedule: [1, 0, 3, 2], inputs: [0, 2, 3] }, 4)).toEqual([0, 3, 2, 1]);
  });
});
