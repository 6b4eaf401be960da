import { type ChunkWitness, publicSignals } from '../../../crypto/proofs/chunk.js';
import { CHUNK_ROWS } from '../../../crypto/proofs/limits.js';
import { FIELD } from '../../../crypto/proofs/poseidon.js';

/** Converts a witness to the named inputs of the template `StatisticsChunk(size)`. The result is secret. */
export function circuitInput(witness: ChunkWitness, size = CHUNK_ROWS) {
  const signals = publicSignals(witness);
  const rows = Array.from({ length: size }, (_, i) => witness.rows[i] ?? { salt: 0n, values: [null, null] });
  return {
    binding: signals[0]!,
    rows: signals[1]!,
    mandatory: signals.slice(2, 4),
    min: signals.slice(4, 6),
    max: signals.slice(6, 8),
    commitment: signals.slice(8, 10),
    rowCommitments: signals.slice(10, 10 + size),
    active: rows.map((_, i) => BigInt(i < witness.rows.length)),
    salts: rows.map(({ salt }) => salt),
    present: rows.map(({ values }) => values.map((x) => BigInt(x !== null))),
    values: rows.map(({ values }) => values.map((x) => ((x ?? 0n) + FIELD) % FIELD)),
    blinding: witness.blinding,
  };
}
