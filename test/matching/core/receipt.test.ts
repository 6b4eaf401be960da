import { describe, expect, it } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { SignatureCollector } from '../../../src/crypto/bls/certificate.js';
import { toHex, uint64, utf8 } from '../../../src/crypto/encoding/bytes.js';
import { hash } from '../../../src/crypto/hashes/hash.js';
import { verifyInclusion } from '../../../src/crypto/merkle/merkle.js';
import { matchingRules } from '../../../src/data/schema/matching/compile.js';
import {
  BODY_DEPTH,
  BODY_SIZE,
  BodyTree,
  leafContents,
  saltedLeaf,
} from '../../../src/matching/core/pair/body.js';
import { resultStatement } from '../../../src/matching/core/pair/result.js';
import type { CoSignedPair } from '../../../src/matching/core/pair/session.js';
import { statementOf } from '../../../src/matching/core/period/pairs.js';
import { type PeriodSeal, sealDigest, twoPartySeal } from '../../../src/matching/core/period/seal.js';
import type { PeriodStatements } from '../../../src/matching/core/period/statement.js';
import {
  checkMatchReceipt,
  type MatchReceipt,
  matchReceipt,
  matchReceiptDocument,
  sealedResults,
  verifyMatchReceipt,
} from '../../../src/matching/core/receipt.js';
import { signStatement } from '../../../src/matching/core/signing.js';
import { findMatch, proofLines } from '../../../src/matching/report/proofs-file.js';
import { codeOf } from '../../code-of.js';
import { deliver, four, input, Party, schema, suite, two, values } from './pair/harness.js';

const rules = matchingRules(schema);
const [WEST, EAST, NORTH] = [0, 1, 2];

/** Returns a result as west and as its counterparty hold it. It has three matches, and a break. */
function pairWith(
  peer: number,
  { consortium = four, period = 1, amount = 200 } = {},
): [CoSignedPair, CoSignedPair] {
  const west = new Party(WEST, { counterparty: peer, period }, consortium);
  const other = new Party(peer, { counterparty: WEST, period }, consortium);
  west.start(input('other', { 'ref-a': 100, 'ref-b': amount, 'ref-c': 300, 'ref-d': 400 }));
  other.start(input('west', { 'ref-a': -100, 'ref-b': -amount - 1, 'ref-c': -350, 'ref-d': -400 }));
  deliver(west, other);
  return [west.session.coSigned!, other.session.coSigned!];
}

function sealOf(statements: PeriodStatements, period = 1): PeriodSeal {
  const digest = sealDigest(four.manifest, period, statements);
  const collector = new SignatureCollector(suite.bls, four.manifest.keys, digest);
  for (const bank of [0, 1, 2]) collector.add(bank, suite.bls.sign(four.secrets[bank]!.bls, digest));
  return { type: 'consortium', period, statements, certificate: collector.aggregate(3)! };
}

const [withEast, atEast] = pairWith(EAST);
const [withNorth] = pairWith(NORTH);
/** West has stated both results, but north has stated none. */
const statements = [
  statementOf([null, withEast, withNorth, null]),
  statementOf([atEast, null, null, null]),
  statementOf([null, null, null, null]),
  null,
];
const seal = sealOf(statements);

function receiptOf(
  pair: CoSignedPair,
  under = seal,
  completed = [withEast, withNorth],
  leaf = 2,
): MatchReceipt {
  const bank = pair.result[pair.outcome.side];
  const sealed = sealedResults(under, bank, completed).get(pair.result.first + pair.result.second - bank)!;
  return matchReceipt(
    rules,
    { sealed, bodyKey: pair.bodyKey, contents: leafContents(rules, pair.outcome) },
    leaf,
  );
}

const tolerated = withEast.outcome.matches.matches
  .filter(({ kind }) => kind !== 'with-differences')
  .findIndex(({ kind }) => kind === 'within-tolerance');
const receipt = receiptOf(withEast, seal, undefined, tolerated);
const document = matchReceiptDocument(four.manifest, seal, receipt);
const check = (json: unknown, { manifest } = four) => checkMatchReceipt(manifest, json, suite);
const faultOf = (forged: MatchReceipt, under = seal, consortium = four): string =>
  codeOf(() => check(matchReceiptDocument(consortium.manifest, under, forged), consortium));
const flip = (bytes: Uint8Array) => bytes.with(0, bytes[0]! ^ 1);

describe('a receipt', () => {
  it('shows the rows of one match as each party booked them', async () => {
    const json = JSON.parse(JSON.stringify(document));
    expect(await verifyMatchReceipt(manifestDocument(four.manifest), json)).toMatchObject({
      period: 1,
      kind: 'within-tolerance',
      dryRun: true,
      parties: [
        { name: 'east', rows: [{ reference: 'ref-b', amount: -201n }] },
        { name: 'west', rows: [{ reference: 'ref-b', amount: 200n }] },
      ],
    });
  });

  it('has the same identifier from either party, and another for another match', () => {
    const idOf = (each: MatchReceipt) => check(matchReceiptDocument(four.manifest, seal, each)).matchId;
    expect(idOf(receiptOf(atEast, seal, [atEast], tolerated))).toBe(idOf(receipt));
    expect(idOf(receiptOf(withEast, seal, undefined, (tolerated + 1) % 3))).not.toBe(idOf(receipt));
  });

  it('holds no other row, no local field and no key', () => {
    const texts = ['ref-a', 'ref-c', 'ref-d', 'local-note', 'id-ref'].map(utf8);
    expect(document.canonical).toContain(toHex(utf8('ref-b')));
    for (const bytes of [...texts, withEast.bodyKey]) expect(document.canonical).not.toContain(toHex(bytes));
  });

  it('does not exist for rows that are paired with differences', () => {
    expect(withEast.outcome.matches.matches).toHaveLength(4);
    expect(leafContents(rules, withEast.outcome)).toHaveLength(3);
  });
});

describe('the body of a result', () => {
  const treeOf = (count: number, key = 0) =>
    new BodyTree(
      hash('simulation', uint64(key)),
      Array.from({ length: count }, (_, index) => uint64(index)),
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

  it('hides the rank of a leaf, and that there is none', () => {
    const keys = [...Array(32).keys()];
    const positions = keys.map((key) => treeOf(2, key).proof(0).position);
    expect(positions.reduce((a, b) => a | b)).toBe(BODY_SIZE - 1);
    expect(positions.reduce((a, b) => a & b)).toBe(0);
    expect(new Set(keys.map((key) => toHex(treeOf(0, key).root))).size).toBe(keys.length);
  });
});

describe('a forged receipt', () => {
  const { match, proof, sealed } = receipt;
  const { result, signatures } = sealed.coSigned;
  const withResult = (coSigned: Partial<typeof sealed.coSigned>): MatchReceipt => ({
    ...receipt,
    sealed: { ...sealed, coSigned: { result, signatures, ...coSigned } },
  });

  it.each<[string, Partial<MatchReceipt>]>([
    ['another amount', { match: { ...match, first: [values({ reference: 'ref-b', amount: -2000n })] } }],
    ['the sides exchanged', { match: { ...match, first: match.second, second: match.first } }],
    ['a row twice', { match: { ...match, first: [...match.first, ...match.first] } }],
    ['another kind', { match: { ...match, kind: 'exact' } }],
    ['another salt', { proof: { ...proof, salt: flip(proof.salt) } }],
    ['another position', { proof: { ...proof, position: proof.position ^ 1 } }],
    ['a position outside the tree', { proof: { ...proof, position: proof.position + BODY_SIZE } }],
    ['a shorter path', { proof: { ...proof, path: proof.path.slice(1) } }],
    ['the proof from another pair', { proof: receiptOf(withNorth, seal, undefined, tolerated).proof }],
  ])('with %s is not in the result', (_, change) => {
    expect(faultOf({ ...receipt, ...change })).toBe('RECEIPT_MATCH_NOT_IN_RESULT');
  });

  it.each<[string, MatchReceipt]>([
    ['one signature twice', withResult({ signatures: { ...signatures, first: signatures.second } })],
    ['the other signature twice', withResult({ signatures: { ...signatures, second: signatures.first } })],
    ['another body', withResult({ result: { ...result, body: flip(result.body) } })],
    ['another predecessor', withResult({ result: { ...result, previous: 0 } })],
    ['another counterparty', withResult({ result: { ...result, first: NORTH } })],
    ['a bank that does not exist', withResult({ result: { ...result, first: 4 } })],
  ])('with %s is unsigned', (_, forged) => {
    expect(faultOf(forged)).toBe('RECEIPT_RESULT_UNSIGNED');
  });

  it.each([
    [WEST, WEST],
    [WEST, EAST],
  ])(
    'is unsigned if it names the banks %i and %i, who are not in order, although they sign',
    (first, second) => {
      const forged = { ...result, first, second };
      const sign = (index: number) =>
        signStatement(
          { manifest: four.manifest, suite, index, secrets: four.secrets[index]! },
          resultStatement(forged),
        );
      const coSigned = { result: forged, signatures: { first: sign(first), second: sign(second) } };
      expect(faultOf(withResult(coSigned))).toBe('RECEIPT_RESULT_UNSIGNED');
    },
  );

  it.each<[string, () => [MatchReceipt, PeriodSeal?]]>([
    ['that the counterparty has not stated', () => [receiptOf(withNorth)]],
    ['whose counterparty has no statement', () => [receipt, sealOf(statements.with(EAST, null))]],
    ['under the seal of another period', () => [receipt, sealOf(statements, 2)]],
    ['with the path of the other party', () => [{ ...receipt, sealed: { ...sealed, issuer: 'first' } }]],
    ['without a path', () => [{ ...receipt, sealed: { ...sealed, path: [] } }]],
    [
      'that both parties signed after the seal',
      () => {
        const [later] = pairWith(EAST, { amount: 999 });
        return [receiptOf(later, seal, [later, withNorth])];
      },
    ],
  ])('for a result %s is unconfirmed', (_, forge) => {
    expect(faultOf(...forge())).toBe('RECEIPT_RESULT_UNCONFIRMED');
  });

  it('needs a quorum behind its seal, and cannot use the seal of two parties in a consortium', () => {
    const uncertified = {
      ...seal,
      statements: statements.with(NORTH, statementOf([withNorth, null, null, null])),
    };
    expect(faultOf(receiptOf(withNorth), uncertified as PeriodSeal)).toBe('SEAL_PERIOD_INVALID');
    const bare = matchReceiptDocument(two.manifest, twoPartySeal(withEast), {
      ...receipt,
      sealed: { ...sealed, path: [] },
    });
    const canonical = toHex(four.manifest.consortiumId) + bare.seal.canonical.slice(64);
    expect(codeOf(() => check({ ...bare, seal: { ...bare.seal, canonical } }))).toMatch(/^ENCODING_/);
  });

  it.each<[string, unknown, string]>([
    ['no object', null, 'DOCUMENT_MALFORMED'],
    ['a seal', document.seal, 'DOCUMENT_MALFORMED'],
    ['no seal', { ...document, seal: undefined }, 'DOCUMENT_MALFORMED'],
    ['a false period', { ...document, period: 2 }, 'DOCUMENT_SUMMARY_MISMATCH'],
    ['false rows', { ...document, parties: document.parties.toReversed() }, 'DOCUMENT_SUMMARY_MISMATCH'],
    ['another member', { ...document, paid: true }, 'DOCUMENT_SUMMARY_MISMATCH'],
    ['trailing bytes', { ...document, canonical: `${document.canonical}00` }, 'ENCODING_TRAILING'],
  ])('is refused if the document is or has %s', (_, json, code) => {
    expect(codeOf(() => check(json))).toBe(code);
  });

  it('is refused under another manifest', () => {
    expect(codeOf(() => check(document, two))).toBe('SEAL_WRONG_CONSORTIUM');
  });
});

describe('a receipt of two parties', () => {
  const [pair] = pairWith(EAST, { consortium: two });
  const own = twoPartySeal(pair);
  const genuine = receiptOf(pair, own);

  it('is valid under its own result only', () => {
    expect(check(matchReceiptDocument(two.manifest, own, genuine), two).period).toBe(1);
    const [other] = pairWith(EAST, { consortium: two, amount: 999 });
    expect(faultOf(genuine, twoPartySeal(other), two)).toBe('RECEIPT_RESULT_UNCONFIRMED');
    const padded = { ...genuine, sealed: { ...genuine.sealed, path: receipt.sealed.path } };
    expect(faultOf(padded, own, two)).toBe('RECEIPT_RESULT_UNCONFIRMED');
  });
});

describe('the file of proofs', () => {
  const both = sealOf(statements.with(NORTH, statementOf([withNorth, null, null, null])));
  const outcomes = [withNorth.outcome, withEast.outcome];
  const lines = [...proofLines(rules, outcomes, { seal: both, completed: [withEast, withNorth] })];
  const find = (match: number, some = lines) => findMatch(utf8(some.join('')), match);

  it('numbers the matches through all pairs, and gives a valid receipt for each end', () => {
    for (const [match, name] of [
      [1, 'north'],
      [3, 'north'],
      [4, 'east'],
      [6, 'east'],
    ] as const) {
      const { source, leaf } = find(match) as Exclude<ReturnType<typeof find>, number>;
      const issued = matchReceiptDocument(four.manifest, both, matchReceipt(rules, source, leaf));
      expect([leaf, check(issued).parties[0]!.name]).toEqual([(match - 1) % 3, name]);
    }
    expect(find(7)).toBe(6);
  });

  it('is refused without its header or its end', () => {
    expect(codeOf(() => find(1, lines.slice(1)))).toBe('PROOFS_FILE_INVALID');
    expect(codeOf(() => find(6, lines.slice(0, -1)))).toBe('PROOFS_FILE_INVALID');
  });
});
