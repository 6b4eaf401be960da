import { createPrivateKey, createPublicKey } from 'node:crypto';
import { Sign1 } from '@auth0/cose';
import { RFC9162 } from '@transmute/rfc9162';
import { decode } from 'cborg';
import { describe, expect, it } from 'vitest';
import { fromHex, toHex } from '../../../../src/crypto/encoding/bytes.js';
import { isConcordatError } from '../../../../src/crypto/encoding/error.js';
import { defineSchema } from '../../../../src/data/definition/schema-json.js';
import { reconcileOutcome } from '../../../../src/data/outcome/outcome.js';
import { checkReceipt } from '../../../../src/protocol/seal/receipts/check-receipt.js';
import {
  type CoseReceipt,
  decodeCose,
  encodeCose,
  signRoot,
} from '../../../../src/protocol/seal/receipts/cose.js';
import { ReceiptIssuer } from '../../../../src/protocol/seal/receipts/issuer.js';
import { digestOfKey, type ReceiptDocument } from '../../../../src/protocol/seal/receipts/receipt.js';
import type { Seal } from '../../../../src/protocol/seal/seal.js';
import { requestOf } from '../../../data/outcome/reconcile-fixture.js';
import { consortium } from '../../fixtures/network.js';
import { forgedReceipt } from './forged-receipt.js';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'abstain',
  key: ['id'],
  fields: { id: { type: 'integer' }, amount: { type: 'integer' } },
});
const { manifest, suite, secrets } = await consortium(4, 1, { schema });
const range = (from: number, count: number) => Array.from({ length: count }, (_, i) => from + i);

/** Keys from 0 are held by all, those from 5000 by one bank; of a seal only what receipts rest on. */
function resultOf(present: number, undecided: number, epoch = 3) {
  const datasets = range(0, 4).map((bank) =>
    [...range(0, present), ...range(5000, bank === 0 ? undecided : 0)].map((id) => [
      BigInt(id),
      BigInt(7 * id),
    ]),
  );
  const { root, base, list } = reconcileOutcome(requestOf(schema, 1, datasets));
  const seal = { root, header: { epoch, schedule: range(0, 4), inputs: range(0, 4) } } as unknown as Seal;
  const signatures = secrets.map((own, bank) => signRoot(manifest, seal, bank, own, suite));
  const result = { manifest, seal, base, list };
  const issuer = new ReceiptIssuer(result, signatures, suite);
  return { result, signatures, issuer, of: (id: number) => issuer.receipt([String(id)], { absent: true }) };
}
const { result, signatures, issuer, of } = resultOf(1000, 20);
const sealed = { manifest, epoch: 3, root: result.seal.root };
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

  it('is not issued for an absent key by default, from unsealed rows, or with only q − 1 signatures', () => {
    expect(codeOf(() => issuer.receipt(['1000']))).toBe('RECEIPT_KEY_ABSENT');
    expect(codeOf(() => new ReceiptIssuer({ ...result, base: other.result.base }, signatures, suite))).toBe(
      'RESULT_NOT_SEALED',
    );
    const one = signatures[0]!;
    expect(
      codeOf(
        () =>
          new ReceiptIssuer(
            result,
            [one, one, signatures[1]!, { ...one, bank: 2 }, { ...one, bank: 9 }],
            suite,
          ),
      ),
    ).toBe('RECEIPT_NOT_SIGNED');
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
const inReceipts =
  (change: (receipts: readonly string[]) => unknown[]): Forge =>
  ({ leaves }) => ({ leaves: leaves.map((leaf) => ({ ...leaf, receipts: change(leaf.receipts) })) });
const inCose = (change: (cose: CoseReceipt) => Partial<CoseReceipt>, under = sealed): Forge =>
  inReceipts((all) =>
    all
      .map((text) => decodeCose(sealed, fromHex(text))!)
      .map((cose) => toHex(encodeCose(under, { ...cose, ...change(cose) }))),
  );
const inBytes = (from: RegExp, to: string): Forge =>
  inReceipts((all) => all.map((text) => text.replace(from, to)));
const withRow =
  (row: (id: string) => object): Forge =>
  ({ key: [id] }) => ({ claim: { state: 'present', row: { id, ...row(id!) } } });
const all = [...present, ...absent, ...undecided];
const other = resultOf(1, 0);
const [MALFORMED, NOT_SIGNED, NOT_PROVEN, NO_PATH] = [
  'RECEIPT_MALFORMED',
  'RECEIPT_NOT_SIGNED',
  'RECEIPT_NOT_PROVEN',
  'MERKLE_ROOT_MISMATCH',
];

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
  ['another root', all, NO_PATH, ({ resultRoot }) => ({ resultRoot: bentHex(resultRoot) })],
  ['another path', all, NO_PATH, inCose(({ proof }) => ({ proof: proof.map(bent) }))],
  ['a shorter path', all, 'MERKLE_PROOF_WRONG_LENGTH', inCose(({ proof }) => ({ proof: proof.slice(1) }))],
  ['another index', all, MALFORMED, inCose(({ index }) => ({ index: index ^ 1 }))],
  ['another size', [...absent, ...undecided], MALFORMED, inCose(({ size }) => ({ size: size + 1 }))],
  ['another epoch', all, MALFORMED, () => ({ epoch: 4 })],
  [
    'another epoch in the headers too',
    all,
    NOT_SIGNED,
    (each) => ({ epoch: 4, ...inCose(() => ({}), { ...sealed, epoch: 4 })(each) }),
  ],
  [
    'another consortium',
    all,
    'RECEIPT_WRONG_CONSORTIUM',
    ({ consortiumId }) => ({ consortiumId: bentHex(consortiumId) }),
  ],
  ['f signatures', all, NOT_SIGNED, inReceipts(([one]) => [one])],
  ['one signature twice', all, NOT_SIGNED, inReceipts(([one, two]) => [one, two, one])],
  ['signatures in the names of others', all, NOT_SIGNED, inCose(({ bank }) => ({ bank: bank + 1 }))],
  ['signatures of another root', all, NOT_SIGNED, inCose(({ bank }) => other.signatures[bank]!)],
  ['another algorithm', all, MALFORMED, inBytes(/a40127/, 'a40126')],
  ['an attached payload', all, MALFORMED, inBytes(/f6(?=5840.{128}$)/, `5820${toHex(sealed.root)}`)],
  ['another tag', all, MALFORMED, inBytes(/^d2/, 'd1')],
  ['a byte after the end', all, MALFORMED, inBytes(/$/, '00')],
  ['a member that nothing proves', all, MALFORMED, () => ({ approved: true })],
];

describe.each([
  [4, 1],
  [6, 1],
  [7, 2],
])('among %i banks with f = %i, a receipt for a result that was never sealed', (size, faults) => {
  it('cannot be forged with the keys of f + 1 or q − 1 banks, but only with those of a quorum', async () => {
    const victim = await consortium(size, faults, { schema });
    const { quorum } = victim.manifest;
    const codes = [faults + 1, quorum - 1, quorum].map((keys) =>
      codeOf(() => checkReceipt(victim.manifest, forgedReceipt(victim, other.result, keys), suite)),
    );
    expect(codes).toEqual([NOT_SIGNED, NOT_SIGNED, 'accepted']);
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

  it('with any byte of its COSE changed, and with any member of another type', () => {
    // A leaf of the base does not state the size of the tree, so this takes a receipt from the list.
    const each = undecided[5]!;
    const { entry, receipts } = each.leaves[0]!;
    const bytes = fromHex(receipts[0]!);
    const changes = [
      ...range(0, bytes.length).map((at) => ({
        leaves: each.leaves.with(0, {
          entry,
          receipts: receipts.with(0, toHex(bytes.with(at, bytes[at]! ^ 0x20))),
        }),
      })),
      ...Object.keys(each).flatMap((name) =>
        [undefined, null, -1, 'x', [], [null], {}].map((value) => ({ [name]: value })),
      ),
    ];
    expect(changes.map((change) => codeOf(() => check({ ...each, ...change })))).not.toContain('accepted');
  });
});

describe('COSE and RFC 9162 as others have written them', () => {
  const jwk = (bank: number) => ({
    kty: 'OKP',
    crv: 'Ed25519',
    x: Buffer.from(manifest.banks[bank]!.identity).toString('base64url'),
  });

  it('accept our receipts, and not for another root', async () => {
    for (const { entry, receipts } of [present[0]!, absent[0]!, undecided[0]!].flatMap(
      ({ leaves }) => leaves,
    ))
      for (const [bank, text] of receipts.entries()) {
        const message = Sign1.decode(Buffer.from(text, 'hex'));
        expect([message.protectedHeaders.get(395), message.payload]).toEqual([1, null]);
        const proofs = message.unprotectedHeaders.get(396) as Map<number, Uint8Array[]>;
        const [size, index, path] = decode(proofs.get(-1)![0]!);
        const proof = { log_id: '', tree_size: size, leaf_index: index, inclusion_path: path };
        expect(
          await RFC9162.verifyInclusionProof(sealed.root, await RFC9162.leaf(fromHex(entry)), proof),
        ).toBe(true);
        const key = createPublicKey({ format: 'jwk', key: jwk(bank) });
        await message.verify(key, { detachedPayload: sealed.root });
        await expect(message.verify(key, { detachedPayload: bent(sealed.root) })).rejects.toThrow();
      }
  });

  it('make the same signature from the header that the guide states', async () => {
    const d = secrets[0]!.use('identity', (secret) => Buffer.from(secret).toString('base64url'));
    const claims = new Map([
      [1, 'bank-0'],
      [2, `concordat/1/result/${toHex(manifest.consortiumId)}/3`],
    ]);
    const header = [
      [1, -8],
      [4, Buffer.from('bank-0')],
      [15, claims],
      [395, 1],
    ];
    const theirs = await Sign1.sign(
      header as never,
      [],
      sealed.root,
      createPrivateKey({ format: 'jwk', key: { ...jwk(0), d } }),
    );
    expect(toHex(theirs.signature)).toBe(toHex(signatures[0]!.signature));
  });
});
