import { bn254 } from '@noble/curves/bn254.js';
import { expect, it } from 'vitest';
import { decodeG1, decodeG2, type G1, type G2 } from '../../../src/crypto/proofs/bn254-points.js';
import { publicSignals } from '../../../src/crypto/proofs/chunk.js';
import { developmentKey, trapdoorProof } from '../../../src/crypto/proofs/development-key.js';
import { FIELD } from '../../../src/crypto/proofs/poseidon.js';
import { unlessRefused } from '../../../src/errors/error.js';
import { developmentZkey } from '../../../src/extensions/zk/prover/development-zkey.js';
import { openProver } from '../../../src/extensions/zk/prover/prover.js';
import { proofOf, type SnarkjsProof } from '../../../src/extensions/zk/tools/formats.js';
import { loadSnarkjs } from '../../../src/extensions/zk/tools/snarkjs.js';
import { IS_LONG } from '../../sweep.js';
import { drawn, outsideSubgroup, seeded, upTo, witnessesOf } from './fixture.js';

interface Mutant {
  readonly a: G1;
  readonly b: G2;
  readonly c: G1;
  readonly signals: readonly bigint[];
}

const { Fp, Fr } = bn254.fields;
const P1 = bn254.G1.Point;
const P2 = bn254.G2.Point;
const key = developmentKey();
const delta = decodeG2(key.bytes, 160, 'delta');
const place = (k: bigint) => Number(k % 42n);
const atPlace =
  (change: (x: bigint, k: bigint) => bigint) =>
  ({ signals }: Mutant, k: bigint) => ({ signals: signals.with(place(k), change(signals[place(k)]!, k)) });

/** Changes by a random k > 1. Those called true give other proofs of the same statement. */
const CHANGES = Object.entries<(mutant: Mutant, k: bigint) => Partial<Mutant>>({
  'true: as it is': () => ({}),
  'true: A and B negated': ({ a, b }) => ({ a: a.negate(), b: b.negate() }),
  'true: a factor moved from A to B': ({ a, b }, k) => ({
    a: a.multiplyUnsafe(Fr.inv(k)),
    b: b.multiplyUnsafe(k),
  }),
  'A negated': ({ a }) => ({ a: a.negate() }),
  'B negated': ({ b }) => ({ b: b.negate() }),
  'C negated': ({ c }) => ({ c: c.negate() }),
  'A multiplied': ({ a }, k) => ({ a: a.multiplyUnsafe(k) }),
  'B multiplied': ({ b }, k) => ({ b: b.multiplyUnsafe(k) }),
  'C multiplied': ({ c }, k) => ({ c: c.multiplyUnsafe(k) }),
  'A and C exchanged': ({ a, c }) => ({ a: c, c: a }),
  'A off the curve': ({ a }, k) => ({ a: P1.fromAffine({ x: a.x, y: Fp.add(a.y, k) }) }),
  'B off the curve': ({ b }) => ({ b: P2.fromAffine({ x: { c0: b.x.c1, c1: b.x.c0 }, y: b.y }) }),
  'C off the curve': ({ c }, k) => ({ c: P1.fromAffine({ x: Fp.add(c.x, k), y: c.y }) }),
  'B outside the subgroup': ({ b }) => ({ b: b.add(outsideSubgroup()) }),
  'a point at infinity': (_, k) => [{ a: P1.ZERO }, { b: P2.ZERO }, { c: P1.ZERO }][Number(k % 3n)]!,
  'a bit of a signal flipped': atPlace((x, k) => x ^ (1n << (k % 251n))),
  'a signal plus the order': atPlace((x) => x + FIELD),
  'a signal minus the order': atPlace((x) => x - FIELD),
  'an oversized signal': atPlace((x, k) => x + (k << 256n)),
  'two rows exchanged': ({ signals }) => ({ signals: signals.with(10, signals[11]!).with(11, signals[10]!) }),
  'a signal missing': ({ signals }, k) => ({ signals: signals.toSpliced(Number(k % 12n), 1) }),
});

/** `vitest --mode long` takes 1,000 mutants of real proofs; otherwise one of each kind, of proofs by the trapdoor. */
const IS_THOROUGH = IS_LONG;
const COUNT = IS_THOROUGH ? 1000 : CHANGES.length;

function asJson({ a, b, c }: Mutant): SnarkjsProof {
  const g1 = (point: G1) => [point.x, point.y, point.is0() ? 0 : 1].map(String);
  return {
    pi_a: g1(a),
    pi_b: [b.x, b.y, { c0: b.is0() ? 0 : 1, c1: 0 }].map(({ c0, c1 }) => [c0, c1].map(String)),
    pi_c: g1(c),
  };
}

it(`the verifier, alone and in batches, judges ${COUNT} mutated proofs as snarkjs does`, async ({
  onTestFinished,
}) => {
  const snarkjs = await loadSnarkjs();
  const curve = await snarkjs.curves.getCurveFromName('bn128');
  onTestFinished(() => curve.terminate());
  const theirKey = await snarkjs.zKey.exportVerificationKey(new Uint8Array(developmentZkey()));
  const witnesses = witnessesOf(40);
  const statements = witnesses.map(publicSignals);
  const proofs = IS_THOROUGH
    ? await (await openProver({ keys: 'development' })).prove(witnesses)
    : statements.map(trapdoorProof);
  const originals = proofs.map((proof, i) => ({
    a: decodeG1(proof, 0, 'A'),
    b: decodeG2(proof, 32, 'B'),
    c: decodeG1(proof, 96, 'C'),
    signals: statements[i]!,
  }));
  for (const i of upTo(COUNT)) {
    const [name, change] = CHANGES[i % CHANGES.length]!;
    // Each is made of another true proof, so that no two mutants are the same.
    const { a, b, c, signals } = originals[i % 2]!;
    const fresh = {
      a,
      b: b.add(delta.multiplyUnsafe(BigInt(i))),
      c: c.add(a.multiplyUnsafe(BigInt(i))),
      signals,
    };
    const mutant = { ...fresh, ...change(fresh, 2n + drawn(i, 1n << 64n)) };
    const json = asJson(mutant);
    // A false point has no bytes.
    const proof = unlessRefused(() => proofOf(json));
    const claim = proof && { proof, signals: mutant.signals };
    const verdicts = [
      await snarkjs.groth16.verify(theirKey, mutant.signals, json),
      claim !== null && key.verify(claim),
    ];
    if (claim && i % 5 === 0)
      verdicts.push(key.verifyBatch([{ proof: proofs[i % 2]!, signals }, claim], seeded(i)));
    expect(verdicts, `${i}: ${name}`).toEqual(verdicts.map(() => name.startsWith('true')));
  }
}, 900_000);
