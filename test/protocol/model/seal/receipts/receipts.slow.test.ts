import { RFC9162 } from '@transmute/rfc9162';
import { describe, expect, it } from 'vitest';
import { fromHex, toHex } from '../../../../../src/crypto/encoding/bytes.js';
import { encode } from '../../../../../src/crypto/encoding/encoding.js';
import { defineSchema } from '../../../../../src/data/definition/schema-json.js';
import { isConcordatError } from '../../../../../src/errors/error.js';
import { reconcileByRules } from '../../../../../src/protocol/model/outcome/outcome.js';
import { checkReceipt } from '../../../../../src/protocol/model/seal/receipts/check-receipt.js';
import { ReceiptIssuer } from '../../../../../src/protocol/model/seal/receipts/issuer.js';
import {
  digestOfKey,
  type ReceiptDocument,
} from '../../../../../src/protocol/model/seal/receipts/receipt.js';
import { checkSeal, type Seal, sealCodec } from '../../../../../src/protocol/model/seal/seal.js';
import { consortium } from '../../../fixtures/network.js';
import { requestOf } from '../../outcome/reconcile-fixture.js';
import { forgedReceipt, sealFor } from './forged-receipt.js';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'abstain',
  key: ['id'],
  fields: { id: { type: 'integer' }, amount: { type: 'integer' } },
});
const fixture = await consortium(4, 1, { schema });
const { manifest, suite } = fixture;
const range = (from: number, count: number) => Array.from({ length: count }, (_, i) => from + i);

/** Keys from 0 are held by all banks, and those from 5000 by one. */
function resultOf(present: number, undecided: number) {
  const datasets = range(0, 4).map((bank) =>
    [...range(0, present), ...range(5000, bank === 0 ? undecided : 0)].map((id) => [
      BigInt(id),
      BigInt(7 * id),
    ]),
  );
  const { base, list } = reconcileByRules(requestOf(schema, 1, datasets));
  const seal = sealFor(fixture, { base, list });
  const result = { manifest, seal, base, list };
  const issuer = new ReceiptIssuer(result);
  return { result, issuer, of: (id: number) => issuer.receipt([String(id)], { absent: true }) };
}
const { result, issuer, of } = resultOf(1000, 20);
const check = (receipt: unknown) => checkReceipt(manifest, receipt, suite);
function codeOf(action: () => unknown): string {
  try {
    action();
    return 'accepted';
  } catch (error) {
    if (!isConcordatError(error)) throw error;
    return error.code;
  }
}
const distinctLeaves = (leaves: ReceiptDocument['leaves']) => [
  ...new Map(leaves.map((leaf) => [leaf.entry, leaf])).values(),
];
const present = range(0, 1000).map(of);
const absent = range(1000, 1000).map(of);
const undecided = range(5000, 20).map(of);

describe('a receipt', () => {
  it('is valid for each of 1,000 rows, 1,000 absent keys and 20 undecided ones', () => {
    for (const [id, each] of present.entries())
      expect(check(each).claim).toEqual({
        state: 'present',
        row: { id: BigInt(id), amount: BigInt(7 * id) },
      });
    for (const each of absent) expect(check(each).claim.state).toBe('absent');
    for (const each of undecided)
      expect(check(each).claim).toEqual({ state: 'undecided', class: 'unvouched' });
  });

  it.each([
    [0, 0],
    [1, 0],
    [0, 1],
    [2, 2],
  ])('of absence holds at the ends of %i rows and %i undecided keys', (rows, open) => {
    const small = resultOf(rows, open);
    for (const id of range(100, 12)) expect(check(small.of(id)).claim.state).toBe('absent');
  });

  it('of absence cannot be put together from any leaves for a key that is there', () => {
    const small = resultOf(3, 2);
    const held = [0, 1, 2, 5000, 5001].map(small.of);
    const listed = distinctLeaves(held.slice(3).flatMap(({ leaves }) => leaves)).sort((a, b) =>
      a.entry < b.entry ? -1 : 1,
    );
    const gaps = new Map(
      range(100, 60)
        .map(small.of)
        .map(({ gap, leaves }) => [gap!.salt, { gap, leaf: leaves.at(-1)! }]),
    );
    expect([listed.length, gaps.size]).toEqual([3, 4]);
    for (const each of held)
      for (const { gap, leaf } of gaps.values())
        for (const set of range(0, 8)) {
          const leaves = [...listed.filter((_, i) => (set >> i) & 1), leaf];
          expect(codeOf(() => check({ ...each, ...ABSENT, gap, leaves }))).toBe('RECEIPT_NOT_PROVEN');
        }
  });

  it('is not issued for an absent key by default, or from unsealed rows', () => {
    expect(codeOf(() => issuer.receipt(['1000']))).toBe('RECEIPT_KEY_ABSENT');
    expect(codeOf(() => new ReceiptIssuer({ ...result, base: other.result.base }))).toBe('RESULT_NOT_SEALED');
  });

  it('says nothing of a key of another partition', () => {
    const part = defineSchema({
      name: 'x',
      version: 1,
      absence: 'abstain',
      key: ['id'],
      fields: { id: { type: 'integer' } },
      partition: { index: 0, count: 2 },
    });
    expect(new Set(range(0, 20).map((id) => codeOf(() => digestOfKey(part, [`${id}`]))))).toEqual(
      new Set(['accepted', 'VALUE_INVALID']),
    );
  });

  it('reveals only the salt of its own leaf, and all leaves have different salts', () => {
    const salts = [...present, ...undecided].map(({ salt }) => salt!);
    expect(new Set(salts).size).toBe(1020);
    const hidden = [...salts, toHex(result.list.secret), toHex(result.list.statisticsRoot)];
    for (const each of [present[0]!, absent[0]!, undecided[0]!]) {
      const text = JSON.stringify(each);
      expect(hidden.filter((secret) => text.includes(secret))).toEqual(each.salt ? [each.salt] : []);
    }
  });
});

type Forge = (receipt: ReceiptDocument) => object;
const ABSENT = { claim: { state: 'absent' }, salt: null };
const bent = (bytes: Uint8Array) => bytes.map((byte, i) => (i === bytes.length - 1 ? byte ^ 1 : byte));
const bentHex = (text: string) => toHex(bent(fromHex(text)));
type Leaf = ReceiptDocument['leaves'][number];
const inLeaves =
  (change: (leaf: Leaf) => Partial<Leaf>): Forge =>
  ({ leaves }) => ({ leaves: leaves.map((leaf) => ({ ...leaf, ...change(leaf) })) });
const encodedSeal = (change: Partial<Seal>): string =>
  toHex(encode(sealCodec(4), { ...result.seal, ...change }));
const inSeal =
  (change: Partial<Seal>): Forge =>
  () => ({ seal: encodedSeal(change) });
const withRow =
  (row: (id: string) => object): Forge =>
  ({ key: [id] }) => ({ claim: { state: 'present', row: { id, ...row(id!) } } });
const all = [...present, ...absent, ...undecided];
const other = resultOf(1, 0);
const MALFORMED = 'RECEIPT_MALFORMED';
const NOT_SIGNED = 'SEAL_RESULT_INVALID';
const NOT_PROVEN = 'RECEIPT_NOT_PROVEN';
const NO_PATH = 'MERKLE_ROOT_MISMATCH';

const FORGERIES: [string, ReceiptDocument[], string, Forge][] = [
  ['another value', present, NOT_PROVEN, withRow(() => ({ amount: '1' }))],
  ['a field called undecided', present, NOT_PROVEN, withRow(() => ({}))],
  ['a field more', present, NOT_PROVEN, withRow((id) => ({ amount: `${7 * +id}`, constructor: 'paid' }))],
  ['another salt', present, NOT_PROVEN, ({ salt }) => ({ salt: bentHex(salt!) })],
  ['the key of another row', all, NOT_PROVEN, ({ key }) => ({ key: [`${(+key[0]! + 1) % 1000}`] })],
  ['another spelling of its key', all, 'VALUE_INVALID', ({ key }) => ({ key: [`0${key[0]}`] })],
  ['a key called absent', [...present, ...undecided], NOT_PROVEN, () => ABSENT],
  ['a row for an absent key', absent, NOT_PROVEN, ({ key }) => ({ ...present[0], key })],
  ['an absent key called undecided', absent, NOT_PROVEN, ({ key }) => ({ ...undecided[0], key })],
  ['another class', undecided, NOT_PROVEN, () => ({ claim: { state: 'undecided', class: 'disputed' } })],
  ['no head', absent, NOT_PROVEN, ({ leaves }) => ({ leaves: leaves.slice(1) })],
  [
    'an undecided neighbour less',
    absent,
    NOT_PROVEN,
    ({ leaves }) => ({ leaves: leaves.filter((_, i) => i !== 1) }),
  ],
  ['no leaf for its gap', absent, NOT_PROVEN, ({ leaves }) => ({ leaves: leaves.slice(0, -1) })],
  ['a wider gap', absent, NOT_PROVEN, ({ gap }) => ({ gap: { ...gap, keyDigest: '1'.padStart(64, '0') } })],
  ['a gap beside a row', present, NOT_PROVEN, () => ({ gap: absent[0]!.gap })],
  [
    'another entry',
    all,
    NO_PATH,
    ({ leaves }) => ({ leaves: leaves.map((leaf) => ({ ...leaf, entry: bentHex(leaf.entry) })) }),
  ],
  ['another root', all, MALFORMED, ({ resultRoot }) => ({ resultRoot: bentHex(resultRoot) })],
  ['another path', all, NO_PATH, inLeaves(({ proof }) => ({ proof: proof.map(bentHex) }))],
  ['a shorter path', all, 'MERKLE_PROOF_WRONG_LENGTH', inLeaves(({ proof }) => ({ proof: proof.slice(1) }))],
  ['another index', all, MALFORMED, inLeaves(({ index }) => ({ index: index ^ 1 }))],
  ['another size', [...absent, ...undecided], MALFORMED, inLeaves(({ size }) => ({ size: size + 1 }))],
  ['another epoch', all, MALFORMED, () => ({ epoch: 4 })],
  [
    'another epoch in its seal too',
    all,
    'SEAL_COMMIT_INVALID',
    () => ({ epoch: 4, seal: encodedSeal({ header: { ...result.seal.header, epoch: 4 } }) }),
  ],
  [
    'another consortium',
    all,
    'RECEIPT_WRONG_CONSORTIUM',
    ({ consortiumId }) => ({ consortiumId: bentHex(consortiumId) }),
  ],
  ['the seal of another result', all, MALFORMED, inSeal(other.result.seal)],
  [
    'the seal and root of another result',
    all,
    NO_PATH,
    () => ({ seal: encodedSeal(other.result.seal), resultRoot: toHex(other.result.seal.root) }),
  ],
  ['q − 1 signatures', all, NOT_SIGNED, inSeal(sealFor(fixture, result, 2))],
  ['a signer that did not sign', all, NOT_SIGNED, inSeal({ executors: range(0, 4) })],
  ['signatures of another root', all, NOT_SIGNED, inSeal({ signature: other.result.seal.signature })],
  ['a byte after its seal', all, 'ENCODING_TRAILING', ({ seal }) => ({ seal: `${seal}00` })],
  ['a path of 65 hashes', all, MALFORMED, inLeaves(({ proof }) => ({ proof: Array(65).fill(proof[0]) }))],
  ['a member that nothing proves', all, MALFORMED, () => ({ approved: true })],
];

describe.each([
  [2, 0],
  [3, 0],
  [4, 1],
  [5, 1],
  [6, 1],
  [7, 2],
])('among %i banks with f = %i, a seal or receipt for another table', (size, faults) => {
  it('cannot be forged with the keys of f + 1 or q − 1 banks, but only with those of a quorum', async () => {
    const victim = await consortium(size, faults, { schema });
    const { quorum } = victim.manifest;
    for (const keys of [faults + 1, quorum - 1, quorum]) {
      const expected = keys < quorum ? NOT_SIGNED : 'accepted';
      const seal = sealFor(victim, other.result, keys);
      const receipt = forgedReceipt(victim, other.result, keys);
      expect(codeOf(() => checkSeal(victim.manifest, seal, suite))).toBe(expected);
      expect(codeOf(() => checkReceipt(victim.manifest, receipt, suite))).toBe(expected);
    }
  });
});

describe('a forged receipt is refused', () => {
  it.each(FORGERIES)('with %s', (_, receipts, code, forge) => {
    const step = process.env.FORGE_ALL ? 1 : 67;
    const codes = receipts
      .filter((_, i) => i % step === 0)
      .map((each) => codeOf(() => check({ ...each, ...forge(each) })));
    expect(new Set(codes)).toEqual(new Set([code]));
  });

  it('with any byte of its seal changed, and with any member of another type', () => {
    const each = undecided[5]!;
    const bytes = fromHex(each.seal);
    const changes = [
      ...range(0, bytes.length).map((at) => ({ seal: toHex(bytes.with(at, bytes[at]! ^ 0x20)) })),
      ...Object.keys(each).flatMap((name) =>
        [undefined, null, -1, 'x', [], [null], {}].map((value) => ({ [name]: value })),
      ),
    ];
    expect(changes.map((change) => codeOf(() => check({ ...each, ...change })))).not.toContain('accepted');
  });
});

it('another implementation of RFC 9162 accepts the paths of a receipt, and only under its root', async () => {
  const { root } = result.seal;
  for (const { entry, size, index, proof } of [present[0]!, absent[0]!, undecided[0]!].flatMap(
    ({ leaves }) => leaves,
  )) {
    const leaf = await RFC9162.leaf(fromHex(entry));
    const path = proof.map((hash) => fromHex(hash));
    const inclusion = { log_id: '', tree_size: size, leaf_index: index, inclusion_path: path };
    expect(await RFC9162.verifyInclusionProof(root, leaf, inclusion)).toBe(true);
    expect(await RFC9162.verifyInclusionProof(bent(root), leaf, inclusion)).toBe(false);
  }
});
