import { beforeAll, describe, expect, it } from 'vitest';
import { ballotStatement, timeoutStatement } from '../../../../src/consortium/consensus/certificate.js';
import { manifestDocument } from '../../../../src/consortium/manifest/documents.js';
import {
  REPEATABLE,
  STATEMENT_TYPES,
  type Statement,
  type StatementType,
} from '../../../../src/consortium/signing/statement.js';
import { decode, encode } from '../../../../src/crypto/encoding/encoding.js';
import { isConcordatError } from '../../../../src/errors/error.js';
import {
  checkEvidence,
  type StatementDetector,
  statementDetector,
} from '../../../../src/protocol/model/evidence/evidence.js';
import {
  type Equivocation,
  type Evidence,
  evidenceCodec,
  evidenceName,
} from '../../../../src/protocol/model/evidence/format.js';
import { BLS_STATEMENTS } from '../../../../src/protocol/model/evidence/signed-statement.js';
import { encodeEvidence, verifyEvidence } from '../../../../src/protocol/model/evidence/verify-evidence.js';
import { coded } from '../../../code-of.js';
import { consortium, type Fixture, Net } from '../../fixtures/network.js';

let fixture: Fixture;
let foreign: Fixture;
beforeAll(async () => {
  fixture = await consortium(4, 1);
  foreign = await consortium(4, 1, { name: 'elsewhere' });
});

const UNIQUE = STATEMENT_TYPES.filter((type) => !REPEATABLE.has(type));
const statement = (type: StatementType, change: Partial<Statement> = {}): Statement => ({
  type,
  epoch: 4,
  slot: { view: 1, index: 0 },
  body: Uint8Array.of(1, 2),
  ...change,
});
const other = { body: Uint8Array.of(1, 3) };
const signedBy = (bank: number, said: Statement, by = fixture) => ({
  statement: said,
  signature: by.sign(bank, said),
});
const proof = (type: StatementType, accused = 2): Equivocation => ({
  kind: 'equivocation',
  accused,
  first: signedBy(accused, statement(type)),
  second: signedBy(accused, statement(type, other)),
});
const reasonOf = (evidence: Evidence, by = fixture): string => {
  try {
    checkEvidence(by.manifest, evidence, by.suite);
    return 'holds';
  } catch (error) {
    if (!isConcordatError(error, 'EVIDENCE_INVALID')) throw error;
    return (error.detail as unknown as { reason: string }).reason;
  }
};

describe('a detector that sees votes unverified', () => {
  const said = (body: Uint8Array): Statement => ({ ...statement('prepare'), body });
  const unsigned = (body: Uint8Array) => ({ statement: said(body), signature: new Uint8Array(96).fill(7) });

  it('proves a double vote although the first vote initially arrived with an invalid signature', () => {
    for (const verified of [false, true]) {
      const detector = statementDetector(fixture.manifest, fixture.suite);
      expect(detector.observe(2, unsigned(Uint8Array.of(1)), false)).toBeNull();
      expect(detector.observe(2, signedBy(2, said(Uint8Array.of(1))), verified)).toBeNull();
      const evidence = detector.observe(2, signedBy(2, said(Uint8Array.of(9))), false)!;
      expect(evidence.accused).toBe(2);
      expect(reasonOf(evidence)).toBe('holds');
    }
  });

  it('does not replace a valid signature with a later invalid one', () => {
    const detector = statementDetector(fixture.manifest, fixture.suite);
    detector.observe(2, signedBy(2, said(Uint8Array.of(1))), false);
    detector.observe(2, unsigned(Uint8Array.of(1)), false);
    const evidence = detector.observe(2, signedBy(2, said(Uint8Array.of(9))), false)!;
    expect(reasonOf(evidence)).toBe('holds');
  });

  it('accuses nobody on the basis of a vote without a valid signature', () => {
    const detector = statementDetector(fixture.manifest, fixture.suite);
    detector.observe(2, unsigned(Uint8Array.of(1)), false);
    detector.observe(2, { ...unsigned(Uint8Array.of(1)), signature: new Uint8Array(96) }, false);
    expect(detector.observe(2, signedBy(2, said(Uint8Array.of(9))), false)).toBeNull();
    expect(detector.isProven(2)).toBe(false);
  });
});

describe('evidence', () => {
  it('is valid for two statements of every kind of which one bank may sign one', () => {
    for (const type of UNIQUE) expect(reasonOf(proof(type)), type).toBe('holds');
  });

  it('is invalid for two statements of a repeatable type, such as requests', () => {
    for (const type of REPEATABLE) expect(reasonOf(proof(type)), type).toBe('not-in-conflict');
  });

  it('is invalid for identical statements, and for statements of different epochs, slots or types', () => {
    for (const type of UNIQUE) {
      const good = proof(type);
      expect(reasonOf({ ...good, second: good.first })).toBe('not-in-conflict');
      for (const change of [
        { ...other, epoch: 5 },
        { ...other, slot: { view: 1, index: 1 } },
        { ...other, slot: { view: 0, index: 0 } },
        { ...other, slot: null },
        { ...other, type: type === 'prepare' ? ('commit' as const) : ('prepare' as const) },
      ]) {
        const second = signedBy(2, statement(type, change));
        expect(reasonOf({ ...good, second })).toBe('not-in-conflict');
        expect(reasonOf({ ...good, first: second, second: good.first })).toBe('not-in-conflict');
      }
    }
  });

  it('is valid for two commitments only if they are of one run', () => {
    const commitment = (run: number, rest: number) =>
      signedBy(2, statement('commitment', { slot: null, body: Uint8Array.of(0x81, 0, run, rest) }));
    const first = commitment(1, 0);
    expect(reasonOf({ ...proof('commitment'), first, second: commitment(1, 1) })).toBe('holds');
    expect(reasonOf({ ...proof('commitment'), first, second: commitment(2, 1) })).toBe('not-in-conflict');
  });

  it('is invalid if the accused signed one of the statements in another consortium', () => {
    const good = proof('proposal');
    const second = signedBy(2, good.second.statement, foreign);
    expect(reasonOf({ ...good, second })).toBe('signature');
  });

  it('accuses nobody but the bank that signed both', () => {
    for (const type of UNIQUE) {
      const good = proof(type);
      for (const accused of [0, 1, 3]) expect(reasonOf({ ...good, accused })).toBe('signature');
      for (const accused of [4, 65535]) expect(reasonOf({ ...good, accused })).toBe('unknown-bank');
      const second = signedBy(3, statement(type, other));
      expect(reasonOf({ ...good, second })).toBe('signature');
    }
  });

  it('is invalid if either signature is wrong or uses the wrong scheme', () => {
    for (const type of UNIQUE) {
      const good = proof(type);
      const flipped = good.first.signature.map((byte, i) => (i === 40 ? byte ^ 1 : byte));
      expect(reasonOf({ ...good, first: { ...good.first, signature: flipped } })).toBe('signature');
      expect(reasonOf({ ...good, second: { ...good.second, signature: good.first.signature } })).toBe(
        'signature',
      );
      expect(reasonOf({ ...good, second: { ...good.second, signature: new Uint8Array(0) } })).toBe(
        'signature',
      );
      const elsewhere: StatementType = BLS_STATEMENTS.has(type) ? 'open' : 'result';
      const borrowed = fixture.sign(2, { ...statement(type, other), type: elsewhere });
      expect(reasonOf({ ...good, second: { ...good.second, signature: borrowed } })).toBe('signature');
    }
  });

  it('does not carry over to another consortium with the same keys', () => {
    for (const type of UNIQUE) {
      expect(reasonOf(proof(type), foreign)).toBe('signature');
      const mixed = { ...proof(type), second: signedBy(2, statement(type, other), foreign) };
      expect(reasonOf(mixed)).toBe('signature');
      expect(reasonOf(mixed, foreign)).toBe('signature');
    }
  });

  it('has a name for each type of statement, and round-trips through its encoding', () => {
    expect(UNIQUE.map((type) => evidenceName(proof(type)))).toEqual([
      'two-opens',
      'two-commitments',
      'two-sketches',
      'two-amendments',
      'two-proposals',
      'two-slices',
      'two-acknowledgements',
      'two-prepares',
      'two-commits',
      'two-timeouts',
      'two-results',
      'two-successions',
      'two-resolutions',
    ]);
    const encoded = encode(evidenceCodec, proof('commit'));
    expect(decode(evidenceCodec, encoded)).toEqual(proof('commit'));
    for (let cut = 0; cut < encoded.length; cut++)
      expect(() => decode(evidenceCodec, encoded.subarray(0, cut))).toThrow(coded('ENCODING_TRUNCATED'));
  });

  it('of which any byte is flipped proves nothing', () => {
    const encoded = encode(evidenceCodec, proof('commit'));
    for (let i = 0; i < encoded.length; i++) {
      const bad = encoded.slice();
      bad[i]! ^= 1 << (i % 8);
      let verdict: string;
      try {
        verdict = reasonOf(decode(evidenceCodec, bad));
      } catch {
        verdict = 'refused';
      }
      expect(verdict, `byte ${i}`).not.toBe('holds');
    }
  });
});

describe('a detector', () => {
  const observe = (
    detector: StatementDetector,
    said: Statement,
    verified: boolean,
    signature = fixture.sign(2, said),
  ) => detector.observe(2, { statement: said, signature }, verified);

  it('makes evidence of a second statement, once, whether or not signatures were checked before', () => {
    for (const [first, second] of [
      [true, true],
      [true, false],
      [false, true],
      [false, false],
    ] as const) {
      const detector = statementDetector(fixture.manifest, fixture.suite);
      expect(observe(detector, statement('prepare'), first)).toBeNull();
      expect(reasonOf(observe(detector, statement('prepare', other), second)!)).toBe('holds');
      expect(observe(detector, statement('prepare', other), second)).toBeNull();
      expect(observe(detector, statement('commit'), true)).toBeNull();
      expect(observe(detector, statement('commit', other), true)).toBeNull();
      expect(detector.isProven(2)).toBe(true);
      expect([0, 1, 3].some((bank) => detector.isProven(bank))).toBe(false);
    }
  });

  it('ignores a statement with an invalid signature, whether it arrives first or second', () => {
    const bad = new Uint8Array(96);
    const early = statementDetector(fixture.manifest, fixture.suite);
    expect(observe(early, statement('prepare'), false, bad)).toBeNull();
    expect(observe(early, statement('prepare', other), false)).toBeNull();
    expect(observe(early, statement('prepare'), false)).not.toBeNull();
    const late = statementDetector(fixture.manifest, fixture.suite);
    expect(observe(late, statement('prepare'), false)).toBeNull();
    expect(observe(late, statement('prepare', other), false, bad)).toBeNull();
    expect(late.isProven(2)).toBe(false);
  });

  it('sees no conflict between statements of different epochs, slots or banks', () => {
    const detector = statementDetector(fixture.manifest, fixture.suite);
    for (const type of UNIQUE)
      for (const [i, change] of [{}, { epoch: 5 }, { slot: { view: 2, index: 0 } }, { slot: null }].entries())
        for (const bank of [0, 1, 2, 3]) {
          const said = statement(type, { ...change, body: Uint8Array.of(bank, i) });
          expect(detector.observe(bank, signedBy(bank, said), true)).toBeNull();
          expect(detector.observe(bank, signedBy(bank, said), false)).toBeNull();
        }
  });
});

describe('honest banks', () => {
  it('sign nothing in an epoch, through redrafts and view changes, that accuses one of them', () => {
    const silent = new Net(fixture).leader(0);
    const net = new Net(fixture, {
      delay: ({ from, message }, now) =>
        from === silent && now < 16_000 && message.type !== 'timeout' ? null : 150,
    });
    net.start().run();
    expect(net.sealed([0, 1, 2, 3])).toBe(true);
    expect(net.banks.flatMap((bank) => bank.evidence)).toEqual([]);
    const detector = statementDetector(fixture.manifest, fixture.suite);
    for (const { from, message } of net.packets('vote')) {
      const said = ballotStatement(message, 4);
      expect(detector.observe(from, { statement: said, signature: message.signature }, false)).toBeNull();
    }
    for (const { from, message } of net.packets('timeout')) {
      const said = timeoutStatement(0, message.view, message.certificate?.slot ?? null);
      expect(detector.observe(from, { statement: said, signature: message.signature }, false)).toBeNull();
    }
  });
});

describe('evidence that is passed to an outsider', () => {
  const verify = (bytes: Uint8Array, by = fixture) => verifyEvidence(manifestDocument(by.manifest), bytes);

  it('names the bank and its fault', async () => {
    const accused = fixture.manifest.banks[2]!.id;
    expect(await verify(encodeEvidence(proof('commitment')))).toEqual({ accused, kind: 'two-commitments' });
  });

  it('proves nothing against another bank, under another manifest, or when it is cut short', async () => {
    const genuine = proof('commitment');
    const invalid = { code: 'EVIDENCE_INVALID' };
    await expect(verify(encodeEvidence({ ...genuine, accused: 1 }))).rejects.toMatchObject(invalid);
    await expect(verify(encodeEvidence({ ...genuine, accused: 9 }))).rejects.toMatchObject(invalid);
    await expect(verify(encodeEvidence(genuine), foreign)).rejects.toMatchObject(invalid);
    await expect(verify(encodeEvidence(genuine).subarray(0, -1))).rejects.toMatchObject({
      code: expect.stringMatching(/^ENCODING_/),
    });
  });
});
