import { ristretto255_oprf } from '@noble/curves/ed25519.js';
import { joinBytes } from '../../src/crypto/encoding/bytes.js';
import { blindEvaluate, evaluateWithoutProof } from '../../src/crypto/oprf/dleq.js';
import { ORDER, type Ristretto, scalarFromUniform, unpack } from '../../src/crypto/oprf/ristretto.js';
import { loadRistretto } from '../../src/crypto/oprf/ristretto-load.js';
import { nobleRistretto } from '../../src/crypto/oprf/ristretto-noble.js';
import { blind } from '../../src/crypto/oprf/threshold.js';
import { runOprfJob } from '../../src/protocol/bank/oprf/effects.js';
import { OPRF_BATCH_SIZE } from '../../src/protocol/bank/oprf/messages.js';
import { randomBytes } from './random-bytes.js';
import { type Table, timedRows } from './table.js';

/** Measures the steps of a full OPRF batch among four banks, and compares a single server with noble's. */
export async function measureOprf(): Promise<Table[]> {
  const group = await loadRistretto();
  const backends = group.name === 'sodium' ? [group, nobleRistretto] : [group];
  const onEach = (run: (on: Ristretto) => unknown) =>
    backends.map((on) => ({ by: `ours, on ${on.name}`, run: () => run(on) }));
  const coefficients = [0, 1, 2].map((i) => scalarFromUniform(randomBytes('key', i, 64)));
  const commitments = coefficients.map((each) => group.multiplyBase(each));
  const keys = [1n, 2n, 3n, 4n].map((x) => coefficients.reduceRight((sum, each) => (sum * x + each) % ORDER));
  const inputs = joinBytes(Array.from({ length: OPRF_BATCH_SIZE }, (_, i) => randomBytes('input', i, 32)));
  const batch = { inputs, seed: randomBytes('seed', 0, 32) };
  const blinded = blind(group, batch);
  const answers = keys.map((key, holder) => ({ holder, ...blindEvaluate(group, key, blinded) }));
  const without = (absent: number) => (on: Ristretto) => {
    const result = runOprfJob(on, {
      type: 'combine',
      batch,
      blinded,
      commitments,
      shares: answers.toSpliced(absent, 1),
    });
    if (result.type !== 'combine' || result.outputs.length !== inputs.length)
      throw new Error('no OPRF outputs');
  };
  const { voprf } = ristretto255_oprf;
  const { secretKey, publicKey } = voprf.generateKeyPair();
  const few = Array.from({ length: 16 }, (_, i) => blinded.slice(32 * i, 32 * (i + 1)));
  const elements = unpack(blinded, 'blinded');
  const weights = elements.map((_, i) => randomBytes('weight', i, 16));
  const rows = [
    ...(await timedRows(
      'hash and blind',
      onEach((on) => blind(on, batch)),
    )),
    ...(await timedRows(
      'evaluate',
      onEach((on) => evaluateWithoutProof(on, keys[0]!, blinded)),
    )),
    ...(await timedRows('combine, check, unblind and finalize', onEach(without(3)))),
    ...(await timedRows('the same with fractions as coefficients', onEach(without(2)))),
    ...(await timedRows(
      'one sum of the check',
      onEach((on) => on.weightedSum(weights, elements)),
    )),
    ...(await timedRows('evaluate and prove 16 only', [
      ...onEach((on) => blindEvaluate(on, keys[0]!, joinBytes(few))),
      { by: '@noble/curves', run: () => voprf.blindEvaluateBatch(secretKey, publicKey, few) },
    ])),
  ];
  const about =
    `A batch of ${OPRF_BATCH_SIZE} inputs, 3 of 4 shares. A client pays for the first three rows, the second being its own share; ` +
    'with one of the four quorums the fourth row replaces the third. A failed check costs one more sum for each server.';
  return [{ title: 'Threshold OPRF', about, rows }];
}
