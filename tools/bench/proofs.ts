import { randomBytes } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { encode } from '../../src/crypto/encoding/encoding.js';
import { decodeG1, decodeG2 } from '../../src/crypto/proofs/bn254-points.js';
import { figuresOf } from '../../src/crypto/proofs/chunk.js';
import { developmentKey, simulateProofs } from '../../src/crypto/proofs/development-key.js';
import {
  chunkProofs,
  linksTo,
  prepareStatistics,
  statisticsProofCodec,
} from '../../src/crypto/proofs/statistics-proof.js';
import { blinding, commit } from '../../src/crypto/sharing/pedersen.js';
import { circuitInput } from '../../src/extensions/zk/prover/circuit-input.js';
import { developmentZkey } from '../../src/extensions/zk/prover/development-zkey.js';
import { openProver } from '../../src/extensions/zk/prover/prover.js';
import { statisticsCircuit } from '../../src/extensions/zk/tools/compile.js';
import type { SnarkjsProof } from '../../src/extensions/zk/tools/formats.js';
import { loadSnarkjs, type Snarkjs } from '../../src/extensions/zk/tools/snarkjs.js';
import { duration, type Row, type Table, timedRow, timedRows, times } from './table.js';

/** The number of rows for which proving is timed. */
const PROVEN = 250;
const BANKS = 4;
/** The number of rows per bank for which verification is timed. */
const VERIFIED = 1000;
const COLUMN = { mandatory: true, min: -(2n ** 47n), max: 2n ** 47n };

/**
 * Prepares the statistics of a bank with this many rows in the conflict table. It has no common records,
 * which would only add a subtraction.
 */
function bankOf(count: number) {
  const subject = { binding: randomBytes(32), columns: [COLUMN, COLUMN] };
  const rows = Array.from({ length: count }, () => ({
    salt: randomBytes(32),
    values: subject.columns.map(() => BigInt(randomBytes(6).readIntBE(0, 6))),
  }));
  const r = blinding(randomBytes(48));
  return {
    subject,
    commitment: commit(figuresOf(rows, 2), r),
    ...prepareStatistics(subject, rows, r, randomBytes(32)),
  };
}

function must(holds: boolean): void {
  if (!holds) throw new Error('a valid proof was refused');
}

async function wallTime<T>(run: () => Promise<T>): Promise<[number, T]> {
  const start = performance.now();
  const result = await run();
  return [performance.now() - start, result];
}

async function provingRows(snarkjs: Snarkjs, zkey: Uint8Array): Promise<Row[]> {
  const prover = await openProver({ keys: 'development' });
  const { wasm } = await statisticsCircuit();
  const [ours, { witnesses, proof }] = await wallTime(async () => {
    const { committed, witnesses } = bankOf(PROVEN);
    return { witnesses, proof: { ...committed, proofs: await prover.prove(witnesses) } };
  });
  const [theirs] = await wallTime(async () => {
    for (const witness of witnesses) await snarkjs.groth16.fullProve(circuitInput(witness), wasm, zkey);
  });
  const { length } = encode(statisticsProofCodec(PROVEN, 2), proof);
  const once = { n: 1, middle: '', ratio: '' };
  return [
    {
      ...once,
      what: `prove ${PROVEN} rows: from rows to verified proofs, processes started`,
      median: duration(ours),
      ratio: '1',
    },
    {
      ...once,
      what: `prove ${PROVEN} rows: snarkjs's fullProve alone, its threads running`,
      median: duration(theirs),
      ratio: times(theirs / ours),
    },
    {
      ...once,
      what: 'the proof, with its row commitments',
      median: `${length} bytes`,
    },
  ];
}

function asJson(proof: Uint8Array): SnarkjsProof {
  const [a, b, c] = [decodeG1(proof, 0, 'A'), decodeG2(proof, 32, 'B'), decodeG1(proof, 96, 'C')] as const;
  return {
    pi_a: [a.x, a.y].map(String),
    pi_b: [b.x, b.y].map(({ c0, c1 }) => [c0, c1].map(String)),
    pi_c: [c.x, c.y].map(String),
  };
}

async function verifyingRows(snarkjs: Snarkjs, zkey: Uint8Array): Promise<Row[]> {
  const key = developmentKey();
  const secret = randomBytes(32);
  const theirKey = await snarkjs.zKey.exportVerificationKey(zkey);
  const banks = Array.from({ length: BANKS }, () => bankOf(VERIFIED)).map((bank) => ({
    ...bank,
    proof: { ...bank.committed, proofs: simulateProofs(bank.witnesses) },
  }));
  const allClaims = () => banks.flatMap(({ subject, proof }) => chunkProofs(subject, proof)!);
  const everything = (): void => {
    must(key.verifyBatch(allClaims(), secret));
    for (const { subject, proof, commitment } of banks)
      must(linksTo(subject, proof, commitment, Array(6).fill(0n)));
  };
  const claims = allClaims();
  const theirs = claims.map(({ proof }) => asJson(proof));
  const effort = { rounds: 3 };
  return [
    await timedRow(`verify ${BANKS} banks of ${VERIFIED} rows: claims, one batch, links`, everything, {
      ...effort,
    }),
    ...(await timedRows(
      `verify their ${claims.length} Groth16 proofs`,
      [
        { by: 'in a batch', run: () => must(key.verifyBatch(claims, secret)) },
        {
          by: 'one by one',
          run: () => must(claims.every((claim) => key.verify(claim))),
        },
        {
          by: 'snarkjs, one by one',
          run: async () => {
            for (const [i, { signals }] of claims.entries())
              must(await snarkjs.groth16.verify(theirKey, signals, theirs[i]!));
          },
        },
      ],
      effort,
    )),
  ];
}

export async function measureProofs(): Promise<Table[]> {
  const snarkjs = await loadSnarkjs();
  const curve = await snarkjs.curves.getCurveFromName('bn128');
  const zkey = new Uint8Array(developmentZkey());
  try {
    return [
      {
        title: 'Proofs of statistics',
        about: `Two columns. Proving is timed once in wall-clock time, on ${availableParallelism()} cores, so it needs an idle machine. The verified proofs
are made with the trapdoor of the development key, which saves a verifier no work. Ours reads compressed points, while snarkjs is given coordinates.`,
        rows: [...(await provingRows(snarkjs, zkey)), ...(await verifyingRows(snarkjs, zkey))],
      },
    ];
  } finally {
    await curve.terminate();
  }
}
