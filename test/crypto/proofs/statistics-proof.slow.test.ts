import { bytesToNumberBE, numberToBytesBE } from '@noble/curves/utils.js';
import { describe, expect, it } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { developmentKey, simulateProofs } from '../../../src/crypto/proofs/development-key.js';
import { proveEqualOpenings } from '../../../src/crypto/proofs/equal-openings.js';
import { chunkCount, MAX_VALUE } from '../../../src/crypto/proofs/limits.js';
import { FIELD, poseidon } from '../../../src/crypto/proofs/poseidon.js';
import {
  chunkProofs,
  linksTo,
  type ProofRow,
  type ProofSubject,
  prepareStatistics,
  rowCommitment,
  type StatisticsProof,
  statisticsProofCodec,
} from '../../../src/crypto/proofs/statistics-proof.js';
import { add, commit, ORDER } from '../../../src/crypto/sharing/pedersen.js';
import { codeOf } from '../../code-of.js';
import { ANY, BLINDING, drawn, mod, rowsOf, seeded, upTo } from '../../extensions/zk/fixture.js';

const SECRET = seeded('secret');
const subjectOf = (columns: number): ProofSubject => ({
  binding: seeded('binding'),
  columns: upTo(columns).map(() => ANY),
});

function proven(count: number, columns: number) {
  const [subject, rows] = [subjectOf(columns), rowsOf(count, columns)];
  const common = upTo(3 * columns).map((i) => drawn(['common', i], ORDER));
  const figures = [...common];
  for (const { values } of rows)
    for (const [c, x] of values.entries())
      if (x !== null)
        for (const [i, term] of [1n, x, x * x].entries())
          figures[3 * c + i] = mod(figures[3 * c + i]! + term, ORDER);
  const { committed, witnesses } = prepareStatistics(subject, rows, BLINDING, SECRET);
  const proof = { ...committed, proofs: simulateProofs(witnesses) };
  return { subject, rows, common, figures, commitment: commit(figures, BLINDING), witnesses, proof };
}

function holds(subject: ProofSubject, proof: StatisticsProof): boolean {
  const claims = chunkProofs(subject, proof);
  return claims !== null && developmentKey().verifyBatch(claims, SECRET);
}

describe('a proof of statistics', () => {
  const { subject, rows, common, figures, commitment, witnesses, proof } = proven(33, 3);

  it.each([
    [0, 0],
    [2, 0],
    [0, 2],
    [1, 1],
    [32, 2],
    [33, 3],
    [2, 6],
  ])('of %i rows and %i columns holds, links and is read back', (count, columns) => {
    const made = proven(count, columns);
    const codec = statisticsProofCodec(count, columns);
    expect(decode(codec, encode(codec, made.proof))).toEqual(made.proof);
    expect(made.proof.rows).toEqual(made.rows.map(rowCommitment));
    expect(made.proof.proofs).toHaveLength(chunkCount(count, columns));
    expect(holds(made.subject, made.proof)).toBe(true);
    expect(linksTo(made.subject, made.proof, made.commitment, made.common)).toBe(true);
  });

  it('of 250 rows and two columns takes less than 10 kB, and is not read where fewer rows are allowed', () => {
    const bytes = encode(statisticsProofCodec(250, 2), proven(250, 2).proof);
    expect(bytes.length).toBe(9823);
    expect(codeOf(() => decode(statisticsProofCodec(249, 2), bytes))).toMatch(/^ENCODING_/);
  });

  it('links to no commitment with any figure off by one, with columns exchanged, or with a figure more', () => {
    const lies = [
      ...figures.map((x, i) => figures.with(i, x + 1n)),
      [...figures.slice(6), ...figures.slice(0, 6)],
      [...figures, 1n],
    ];
    for (const lie of lies) expect(linksTo(subject, proof, commit(lie, BLINDING), common)).toBe(false);
    expect(linksTo(subject, proof, commitment, common.with(0, 0n))).toBe(false);
    expect(linksTo(subject, proof, new Uint8Array(31), common)).toBe(false);
  });

  it('of no rows links to the common figures alone', () => {
    const none = proven(0, 1);
    expect(linksTo(none.subject, none.proof, add(none.commitment, commit([1n], 0n)), none.common)).toBe(
      false,
    );
  });

  it('does not link with a scalar changed, unreduced, missing or added', () => {
    const { link } = proof;
    for (const other of [
      ...link.map((x, i) => link.with(i, x ^ 1n)),
      link.with(1, link[1]! + ORDER),
      link.slice(1),
      [...link, 0n],
    ])
      expect(linksTo(subject, { ...proof, link: other }, commitment, common)).toBe(false);
  });

  it('fails in both halves under another binding, bound or flag, and with rows or chunks moved', () => {
    const columns = [{ mandatory: true }, { min: 0n }, { max: 0n }].map((rule) => ({
      columns: [ANY, ANY, { ...ANY, ...rule }],
    }));
    const cases: [Partial<ProofSubject>, Partial<StatisticsProof>][] = [
      [{ binding: seeded('another') }, {}],
      ...columns.map((changed): [object, object] => [changed, {}]),
      [{}, { rows: proof.rows.toReversed() }],
      [{}, { rows: [...proof.rows, proof.rows[0]!] }],
      [{}, { commitments: proof.commitments.toReversed(), proofs: proof.proofs.toReversed() }],
    ];
    for (const [ofSubject, ofProof] of cases) {
      const changed = [
        { ...subject, ...ofSubject },
        { ...proof, ...ofProof },
      ] as const;
      expect([holds(...changed), linksTo(...changed, commitment, common)]).toEqual([false, false]);
    }
  });

  it('has no claims when it is malformed', () => {
    const v = proof.rows[0]!;
    const unreduced = numberToBytesBE(bytesToNumberBE(v) + FIELD, 64);
    const changes = [
      ...[new Uint8Array(64), unreduced, v.subarray(32)].map((row) => ({ rows: proof.rows.with(0, row) })),
      { rows: new Array(2 ** 31) },
      { rows: null },
      { commitments: proof.commitments.with(0, new Uint8Array(32)) },
      { commitments: proof.commitments.slice(1), proofs: proof.proofs.slice(1) },
      { proofs: proof.proofs.slice(1) },
      { proofs: [...proof.proofs, proof.proofs[0]] },
    ];
    for (const change of changes)
      expect(chunkProofs(subject, { ...proof, ...change } as StatisticsProof)).toBeNull();
  });

  it('uses different blindings if the rows, the binding or the secret differ', () => {
    const others = [
      prepareStatistics(subject, rows.with(32, { ...rows[32]!, values: [1n, 2n, 3n] }), BLINDING, SECRET),
      prepareStatistics({ ...subject, binding: seeded(1) }, rows, BLINDING, SECRET),
      prepareStatistics(subject, rows, BLINDING, seeded(1)),
    ];
    expect(
      new Set([...witnesses, ...others.flatMap((other) => other.witnesses)].map((w) => w.blinding)).size,
    ).toBe(16);
  });

  it('uses different nonces if the context, the opening or the secret differs', () => {
    // The response to a figure of zero is its nonce.
    const nonces = [
      [0, 0, 0],
      [1, 0, 0],
      [0, 1, 0],
      [0, 0, 1],
    ].flatMap(([context, blinding, secret]) =>
      proveEqualOpenings(seeded(context), 3, [0n, 0n, 0n, BigInt(blinding!), 1n], seeded(secret)).slice(1, 4),
    );
    expect(new Set(nonces).size).toBe(12);
  });

  it('has row commitments that distinguish null from zero and one column from another, and hide equal pairs of columns', () => {
    const of = (...values: ProofRow['values']) => toHex(rowCommitment({ salt: SECRET, values }));
    expect(
      new Set([of(0n, null), of(null, 0n), of(0n, 0n), of(null, null), of(0n, 0n, 0n, 0n).slice(64)]).size,
    ).toBe(5);
  });

  it('cannot be made from values or bounds that the circuit refuses', () => {
    const prepare = (values: ProofRow['values'], max = 9n) =>
      codeOf(() =>
        prepareStatistics(
          { ...subject, columns: [{ mandatory: true, min: 1n, max }] },
          [{ salt: SECRET, values }],
          1n,
          SECRET,
        ),
      );
    for (const values of [[0n], [10n], [null], []]) expect(prepare(values)).toBe('PROOF_VALUE_REFUSED');
    for (const max of [0n, MAX_VALUE + 1n]) expect(prepare([1n], max)).toBe('PROOF_BOUNDS_INVALID');
    expect(codeOf(() => rowCommitment({ salt: SECRET, values: [MAX_VALUE + 1n] }))).toBe(
      'PROOF_VALUE_REFUSED',
    );
    expect(codeOf(() => simulateProofs([{ ...witnesses[1]!, blinding: 1n }]))).toBe('PROOF_WITNESS_FALSE');
    expect(codeOf(() => poseidon(0n, FIELD))).toBe('PROOF_NOT_IN_FIELD');
  });
});
