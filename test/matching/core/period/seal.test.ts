import { describe, expect, it } from 'vitest';
import { manifestDocument } from '../../../../src/consortium/manifest/documents.js';
import { resultStatement } from '../../../../src/matching/core/pair/result.js';
import {
  type PeriodOperation,
  periodMachine,
  periodOperation,
} from '../../../../src/matching/core/period/machine.js';
import {
  type ConsortiumSeal,
  checkPeriodSeal,
  type PeriodSeal,
  periodSealDocument,
  sealDigest,
  type TwoPartySeal,
  twoPartySeal,
  verifyPeriodSeal,
} from '../../../../src/matching/core/period/seal.js';
import type { PeriodStatements } from '../../../../src/matching/core/period/statement.js';
import { signStatement } from '../../../../src/matching/core/signing.js';
import { codeOf } from '../../../code-of.js';
import { MemoryState } from './memory-state.js';
import { consortiumOf, Network, suite } from './network.js';

const { manifest, secrets } = consortiumOf(4);
const naming = (...pairs: number[]) => ({ pairs, root: new Uint8Array(32) });
/** Bank 2 names bank 1 and itself in vain, and bank 3 is absent. */
const STATEMENTS: PeriodStatements = [naming(1, 2, 3), naming(0), naming(0, 1, 2), null];

function sealBy(signers: number[], statements = STATEMENTS): ConsortiumSeal {
  const digest = sealDigest(manifest, 1, statements);
  const shares = signers.map((bank) => secrets[bank]!.use('bls', (key) => suite.bls.sign(key, digest)));
  return {
    type: 'consortium',
    period: 1,
    statements,
    certificate: { signers, signature: suite.bls.aggregate(shares) },
  };
}

const seal = sealBy([0, 1, 2]);

describe('the seal of a period', () => {
  const document = periodSealDocument(manifest, seal);

  it('confirms the pairs that both statements name', async () => {
    const verified = await verifyPeriodSeal(manifestDocument(manifest), JSON.parse(JSON.stringify(document)));
    expect(verified).toMatchObject({ period: 1, pairs: { confirmed: 2, unconfirmed: 4 }, absent: ['b3'] });
    expect(Object.fromEntries(verified.confirmed)).toEqual({
      b0: ['b1', 'b2'],
      b1: ['b0'],
      b2: ['b0'],
      b3: [],
    });
  });

  it.each<[string, PeriodSeal]>([
    ['too few signers', sealBy([0, 1])],
    ['other signers', { ...seal, certificate: { ...seal.certificate, signers: [0, 1, 3] } }],
    ['another period', { ...seal, period: 2 }],
    ['an added statement', { ...seal, statements: STATEMENTS.with(3, naming(0)) }],
    ['a dropped statement', { ...seal, statements: STATEMENTS.with(0, null) }],
    [
      'another root',
      { ...seal, statements: STATEMENTS.with(1, { pairs: [0], root: new Uint8Array(32).fill(1) }) },
    ],
  ])('is refused with %s', (_, forged) => {
    expect(codeOf(() => checkPeriodSeal(manifest, periodSealDocument(manifest, forged), suite))).toBe(
      'SEAL_PERIOD_INVALID',
    );
  });

  it.each<[object, string]>([
    [{ absent: [] }, 'DOCUMENT_SUMMARY_MISMATCH'],
    [{ note: 'all is well' }, 'DOCUMENT_SUMMARY_MISMATCH'],
    [{ format: 'concordat-seal' }, 'DOCUMENT_MALFORMED'],
    [{ canonical: `${document.canonical}00` }, 'ENCODING_TRAILING'],
    [{ canonical: '' }, 'SEAL_WRONG_CONSORTIUM'],
  ])('is refused in a changed document (%#)', (change, code) => {
    expect(codeOf(() => checkPeriodSeal(manifest, { ...document, ...change }, suite))).toBe(code);
  });

  it('is refused under another manifest with the same keys', () => {
    const other = consortiumOf(4, 'successor').manifest;
    expect(codeOf(() => checkPeriodSeal(other, document, suite))).toBe('SEAL_WRONG_CONSORTIUM');
    expect(codeOf(() => checkPeriodSeal(other, periodSealDocument(other, seal), suite))).toBe(
      'SEAL_PERIOD_INVALID',
    );
  });

  it('names the result that it follows, so that a reader sees if two parties have given one up', async () => {
    const two = consortiumOf(2);
    const result = { period: 3, first: 0, second: 1, previous: 1, body: new Uint8Array(32) };
    const sign = (index: number) =>
      signStatement(
        { manifest: two.manifest, suite, index, secrets: two.secrets[index]! },
        resultStatement(result),
      );
    const skipping = twoPartySeal({ result, signatures: { first: sign(0), second: sign(1) } });
    expect(
      await verifyPeriodSeal(manifestDocument(two.manifest), periodSealDocument(two.manifest, skipping)),
    ).toMatchObject({ period: 3, previous: 1 });
  });

  it('needs the signatures of both of two parties', () => {
    const network = new Network(2);
    network.begin();
    network.run(10);
    const two = network.consortium.manifest;
    const valid = network.ends(0)[0]!.seal as TwoPartySeal;
    expect(checkPeriodSeal(two, periodSealDocument(two, valid), suite)).toEqual(valid);
    const { result, signatures } = valid.result;
    const forged = { ...valid, result: { result, signatures: { ...signatures, second: signatures.first } } };
    expect(codeOf(() => checkPeriodSeal(two, periodSealDocument(two, forged), suite))).toBe(
      'SEAL_PERIOD_INVALID',
    );
  });
});

describe('the log of periods', () => {
  function logOf() {
    const log = new MemoryState();
    const machine = periodMachine(manifest, suite);
    const post = (bank: number, operation: PeriodOperation) =>
      log.execute(machine, `b${bank}`, periodOperation(4, operation));
    return { log, post };
  }

  it('stores nothing for a period that is not open', () => {
    const { log, post } = logOf();
    for (const period of [0, 2, 2 ** 30]) {
      expect(post(3, { type: 'statement', period, statement: naming() })).toBe('other-period');
      expect(post(3, { type: 'close', period, relayed: [] })).toBe('other-period');
    }
    expect(log.values.size).toBe(0);
  });

  it('counts one statement and one close of each bank', () => {
    const { post } = logOf();
    const statement: PeriodOperation = { type: 'statement', period: 1, statement: naming() };
    const close: PeriodOperation = { type: 'close', period: 1, relayed: [] };
    expect([statement, statement, close, close].map((each) => post(3, each))).toEqual([
      'done',
      'repeated',
      'done',
      'repeated',
    ]);
  });

  it('takes a seal only for the statements of a closed period, and one attempt of each bank', () => {
    const { log, post } = logOf();
    const sealing = ({ certificate }: ConsortiumSeal): PeriodOperation => ({
      type: 'seal',
      period: 1,
      certificate,
    });
    for (const bank of [0, 1, 2]) post(bank, { type: 'statement', period: 1, statement: STATEMENTS[bank]! });
    expect(post(0, sealing(seal))).toBe('not-closed');
    for (const bank of [0, 1, 2]) post(bank, { type: 'close', period: 1, relayed: [] });
    expect(post(3, { type: 'statement', period: 1, statement: naming() })).toBe('closed');
    post(3, sealing(sealBy([0, 1, 2], STATEMENTS.with(0, null))));
    expect(post(3, sealing(seal))).toBe('repeated');
    expect(log.get('seal/1')).toBeNull();
    expect(post(0, sealing(seal))).toBe('done');
    expect([...log.values.keys()].sort()).toEqual(['head', 'latest', 'seal/1']);
  });
});
