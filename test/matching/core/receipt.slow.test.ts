import { describe, expect, it } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { fromHex, toHex, uint64, utf8 } from '../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { hash } from '../../../src/crypto/hashes/hash.js';
import { verifyInclusion } from '../../../src/crypto/merkle/merkle.js';
import { PackedBytes } from '../../../src/matching/core/exchange/row-codec.js';
import {
  BODY_DEPTH,
  BODY_SIZE,
  BodyTree,
  leafContents,
  type ReconciledMatch,
  reconciledMatchCodec,
  saltedLeaf,
} from '../../../src/matching/core/pair/body.js';
import { pairResultDocument, verifyPairResult } from '../../../src/matching/core/pair/document.js';
import {
  balanceSalt,
  type CoSignedResult,
  pairResultDigest,
} from '../../../src/matching/core/pair/result.js';
import {
  checkMatchReceipt,
  issueMatchReceipt,
  type MatchReceipt,
  matchReceiptCodec,
  verifyMatchReceipt,
} from '../../../src/matching/core/receipt.js';
import { findMatch, proofLines } from '../../../src/matching/report/proofs-file.js';
import { codeOf } from '../../code-of.js';
import { matchReceiptAttacks } from '../../mutation/attacks/match-receipts.js';
import { rules } from '../node/ledger-rows.js';
import { allMatches } from './matcher/all-matches.js';
import { consortiumOf, genesis, pairsUnder, receiptOf, successionOf, suite } from './receipt-fixture.js';

const { withEast, withNorth, atEast } = await pairsUnder(genesis);
const tolerated = allMatches(withEast.outcome.matches).findIndex(({ kind }) => kind === 'within-tolerance');
const document = receiptOf(withEast, tolerated);
const decoded = ({ canonical }: typeof document) => decode(matchReceiptCodec, fromHex(canonical));
const trusted = manifestDocument(genesis.manifest);
const check = (json: unknown) => checkMatchReceipt([genesis.manifest], json, suite);
const flip = (bytes: Uint8Array) => bytes.with(0, bytes[0]! ^ 1);

describe('a receipt', () => {
  it('shows the rows of one match as each party booked them', async () => {
    expect(await verifyMatchReceipt(trusted, JSON.parse(JSON.stringify(document)))).toMatchObject({
      period: 1,
      day: '2026-03-02',
      kind: 'within-tolerance',
      dryRun: true,
      retiredKeys: [],
      parties: [
        { name: 'east', rows: [{ reference: 'ref-b', amount: '-2.01' }] },
        { name: 'west', rows: [{ reference: 'ref-b', amount: '2.00' }] },
      ],
    });
  });

  it('has the same identifier from either party, and another for another match', () => {
    expect(check(receiptOf(atEast, tolerated)).matchId).toBe(check(document).matchId);
    expect(check(receiptOf(withEast, (tolerated + 1) % 3)).matchId).not.toBe(check(document).matchId);
  });

  it('holds no other row, no local field, no key and no opening of the balance', () => {
    const texts = ['ref-a', 'ref-c', 'ref-d', 'local-note', 'id-ref'].map(utf8);
    expect(document.canonical).toContain(toHex(utf8('ref-b')));
    for (const bytes of [...texts, withEast.bodyKey, balanceSalt(withEast.bodyKey)])
      expect(document.canonical).not.toContain(toHex(bytes));
  });

  it('does not exist for rows that are paired with differences', () => {
    expect(allMatches(withEast.outcome.matches)).toHaveLength(4);
    expect(leafContents(rules, withEast.outcome)).toHaveLength(3);
  });
});

describe('the body of a result', () => {
  const treeOf = (count: number, key = 0) =>
    new BodyTree(
      hash('simulation', uint64(key)),
      PackedBytes.of(count, (writer, index) => writer.bytes(uint64(index))),
    );

  it.each([1, 2, 3, 8, 1025])('proves its first and last of %i leaves by paths of one length', (count) => {
    const tree = treeOf(count);
    for (const index of [0, count - 1]) {
      const { salt, position, path } = tree.proof(index);
      const leaf = saltedLeaf(salt, uint64(index));
      verifyInclusion({ index: position, size: BODY_SIZE, leaf, proof: path, root: tree.root });
      expect(new Set(path.map(toHex)).size).toBe(BODY_DEPTH);
    }
  });

  it('keeps its format, on which stored proofs depend', () => {
    expect(toHex(treeOf(3).root)).toMatchInlineSnapshot(
      `"89e76bf6e048cd3899c88e9df071778164bf87db69c70513fb1ba20da9fd6256"`,
    );
  });

  it('hides the position of a leaf, and whether the tree is empty', () => {
    const keys = [...Array(32).keys()];
    const positions = keys.map((key) => treeOf(2, key).proof(0).position);
    expect(positions.reduce((a, b) => a | b)).toBe(BODY_SIZE - 1);
    expect(positions.reduce((a, b) => a & b)).toBe(0);
    expect(new Set(keys.map((key) => toHex(treeOf(0, key).root))).size).toBe(keys.length);
  });
});

describe('a forged receipt', () => {
  const receipt = decoded(document);
  const { proof, coSigned } = receipt;
  const { result, signatures } = coSigned;
  const match = decode(reconciledMatchCodec(rules), receipt.content);
  const withMatch = (change: Partial<ReconciledMatch>) => ({
    content: encode(reconciledMatchCodec(rules), { ...match, ...change }),
  });
  const faultOf = (change: Partial<MatchReceipt>): string =>
    codeOf(() =>
      check({ ...document, canonical: toHex(encode(matchReceiptCodec, { ...receipt, ...change })) }),
    );

  it.each<[string, Partial<MatchReceipt>]>([
    ['another amount', withMatch({ first: [match.first[0]!.with(rules.amount, -2000n)] })],
    ['the sides exchanged', withMatch({ first: match.second, second: match.first })],
    ['a row twice', withMatch({ first: [...match.first, ...match.first] })],
    ['another kind', withMatch({ kind: 'exact' })],
    ['another salt', { proof: { ...proof, salt: flip(proof.salt) } }],
    ['another position', { proof: { ...proof, position: proof.position ^ 1 } }],
    ['a position outside the tree', { proof: { ...proof, position: proof.position + BODY_SIZE } }],
    ['a shorter path', { proof: { ...proof, path: proof.path.slice(1) } }],
    ['the proof from another pair', { proof: decoded(receiptOf(withNorth, tolerated)).proof }],
    ['the result of another pair', { coSigned: withNorth }],
  ])('with %s is not in the result', (_, change) => {
    expect(faultOf(change)).toBe('RECEIPT_MATCH_NOT_IN_RESULT');
  });

  it.each<[string, Partial<CoSignedResult>]>([
    ['one signature twice', { signatures: { ...signatures, first: signatures.second } }],
    ['the other signature twice', { signatures: { ...signatures, second: signatures.first } }],
    ['another body', { result: { ...result, body: flip(result.body) } }],
    ['another parent', { result: { ...result, parent: result.body } }],
    ['another period', { result: { ...result, period: 2 } }],
    ['another day', { result: { ...result, days: { ...result.days, first: 0 } } }],
    ['another counterparty', { result: { ...result, first: 'north' } }],
    ['a bank that does not exist', { result: { ...result, first: 'nobody' } }],
  ])('with %s is unsigned', (_, change) => {
    expect(faultOf({ coSigned: { ...coSigned, ...change } })).toBe('RESULT_UNSIGNED');
  });

  it.each(['west', 'east'])('is unsigned if it names west before %s, although they sign', (second) => {
    const forged = { ...result, first: 'west', second };
    const sign = (bank: string) =>
      genesis.secrets[genesis.manifest.indexOf(bank)]!.sign(pairResultDigest(forged), suite.identity);
    const both = { first: sign('west'), second: sign(second) };
    expect(faultOf({ coSigned: { result: forged, signatures: both } })).toBe('RESULT_UNSIGNED');
  });

  it.each<[string, unknown, string]>([
    ['no object', null, 'DOCUMENT_MALFORMED'],
    ['a result', pairResultDocument(rules, withEast), 'DOCUMENT_MALFORMED'],
    ['a false period', { ...document, period: 2 }, 'DOCUMENT_SUMMARY_MISMATCH'],
    ['a false manifest', { ...document, consortiumId: '00'.repeat(32) }, 'DOCUMENT_SUMMARY_MISMATCH'],
    ['false rows', { ...document, parties: document.parties.toReversed() }, 'DOCUMENT_SUMMARY_MISMATCH'],
    ['another member', { ...document, paid: true }, 'DOCUMENT_SUMMARY_MISMATCH'],
    ['trailing bytes', { ...document, canonical: `${document.canonical}00` }, 'ENCODING_TRAILING'],
  ])('is refused if the document is or has %s', (_, json, code) => {
    expect(codeOf(() => check(json))).toBe(code);
  });
});

describe('after a succession', () => {
  const rotated = consortiumOf({ west: 4, east: 2, north: 3 });
  const smaller = consortiumOf({ west: 4, east: 2 });
  const successions = [successionOf(genesis, rotated, 1), successionOf(rotated, smaller, 2)];
  const retiredIn = async (receipt: unknown, some = successions) =>
    (await verifyMatchReceipt(trusted, receipt, some)).retiredKeys;

  it('an old receipt or result is valid, and names the keys that were replaced or removed', async () => {
    expect(await retiredIn(document)).toEqual(['west']);
    expect(await retiredIn(receiptOf(withNorth, 0))).toEqual(['north', 'west']);
    const verified = await verifyPairResult(trusted, pairResultDocument(rules, withEast), successions);
    expect(verified.retiredKeys).toEqual(['west']);
  });

  it('a new receipt is valid only through a succession that the old banks have signed', async () => {
    const later = receiptOf((await pairsUnder(rotated)).withEast, 0, rotated);
    expect(await retiredIn(later)).toEqual([]);
    await expect(retiredIn(later, [])).rejects.toMatchObject({ code: 'RESULT_WRONG_CONSORTIUM' });
    const forged = successionOf({ ...genesis, secrets: rotated.secrets }, rotated, 1);
    await expect(retiredIn(later, [forged])).rejects.toMatchObject({
      code: 'RECONFIGURATION_SIGNATURE_INVALID',
    });
  });
});

describe('the file of proofs', () => {
  const lines = [...proofLines(rules, [withNorth, withEast])];
  const find = (match: number, some = lines) => findMatch(utf8(some.join('')), match);

  it('numbers the matches through all pairs, and gives a valid receipt for each end', () => {
    for (const [match, name] of [
      [1, 'north'],
      [3, 'north'],
      [4, 'east'],
      [6, 'east'],
    ] as const) {
      const { source, leaf } = find(match) as Exclude<ReturnType<typeof find>, number>;
      const issued = issueMatchReceipt([genesis.manifest], source, leaf, suite);
      expect([leaf, check(issued).parties[0]!.name]).toEqual([(match - 1) % 3, name]);
    }
    expect(find(7)).toBe(6);
  });

  it('is refused without its header or its end', () => {
    expect(codeOf(() => find(1, lines.slice(1)))).toBe('PROOFS_FILE_INVALID');
    expect(codeOf(() => find(6, lines.slice(0, -1)))).toBe('PROOFS_FILE_INVALID');
  });
});

it.each(Object.entries(await matchReceiptAttacks()))('%s', (_, attack) => {
  expect(attack()).toEqual([]);
});
