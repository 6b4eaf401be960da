import { bn254 } from '@noble/curves/bn254.js';
import { bytesToNumberBE } from '@noble/curves/utils.js';
import { throwWrongType } from '../../errors/argument.js';
import { equalBytes, expectAnyBytes, joinBytes, utf8 } from '../encoding/bytes.js';
import { hash } from '../hashes/hash.js';
import { encodeG1, encodeG2 } from './bn254-points.js';
import { type ChunkWitness, expectWitnesses, publicSignals } from './chunk.js';
import { DEVELOPMENT_INPUTS } from './circuit-constants.js';
import { VerificationKey } from './groth16.js';
import { CHUNK_SIGNALS, isListOf } from './limits.js';
import { FIELD, isElement } from './poseidon.js';

/**
 * Returns one of the development key's public trapdoor scalars, which a real ceremony destroys. Gamma is 1,
 * as in all keys of snarkjs.
 */
export const trapdoor = (name: 'tau' | 'alpha' | 'beta' | 'delta'): bigint =>
  bytesToNumberBE(hash('simulation', utf8('development trapdoor'), utf8(name))) % FIELD;

const inG1 = (scalar: bigint): Uint8Array => encodeG1(bn254.G1.Point.BASE.multiplyUnsafe(scalar));
/**
 * Encodes scalar·G in G2. It multiplies a copy of the generator, because noble's own would first build a
 * table of multiples, which costs more than the three multiplications needed here.
 */
const inG2 = (scalar: bigint): Uint8Array =>
  encodeG2(bn254.G2.Point.fromAffine(bn254.G2.Point.BASE.toAffine()).multiplyUnsafe(scalar));

let head: Uint8Array | undefined;
let key: VerificationKey | undefined;

/** Returns the start of the encoded development key: α ‖ β ‖ γ ‖ δ. */
function developmentKeyHead(): Uint8Array {
  head ??= joinBytes([inG1(trapdoor('alpha')), ...[trapdoor('beta'), 1n, trapdoor('delta')].map(inG2)]);
  return head;
}

/**
 * Returns the verification key that matches the development proving key. **Anybody can prove anything under
 * it**, so it is for simulations and dry runs only.
 */
export function developmentKey(): VerificationKey {
  key ??= VerificationKey.decode(joinBytes([developmentKeyHead(), ...DEVELOPMENT_INPUTS.map(inG1)]));
  return key;
}

/**
 * Whether an encoded key shares alpha, beta or delta with {@link developmentKey}, which also detects keys
 * made by contributing to it. False does not mean that a key is trustworthy; only its ceremony's transcript
 * shows that.
 */
export function isDevelopmentKey(encoded: Uint8Array): boolean {
  expectAnyBytes(encoded, 'key');
  const known = developmentKeyHead();
  const same = (from: number, to: number) => equalBytes(encoded.subarray(from, to), known.subarray(from, to));
  return same(0, 32) || same(32, 96) || same(160, 224);
}

/**
 * Forges a proof of any signals, true or false, that {@link developmentKey} accepts. It uses the trapdoor to
 * compute (α, β, −Σ signal·IC / δ) with one multiplication, and is deterministic.
 */
export function trapdoorProof(signals: readonly bigint[]): Uint8Array {
  if (!isListOf(signals, CHUNK_SIGNALS, isElement)) {
    throwWrongType('signals', 'the public signals of a chunk');
  }
  const { Fr } = bn254.fields;
  const sum = signals.reduce((total, x, i) => total + x * DEVELOPMENT_INPUTS[i + 1]!, DEVELOPMENT_INPUTS[0]!);
  return joinBytes([
    developmentKey().bytes.subarray(0, 96),
    inG1(Fr.div(Fr.create(-sum), trapdoor('delta'))),
  ]);
}

/**
 * Simulates a prover: returns a {@link trapdoorProof} for each witness, after checking that it satisfies the
 * relation. It needs no optional package, and tests neither the circuit nor the cost of proving.
 * @throws {@link ProofError} `PROOF_WITNESS_FALSE`.
 */
export function simulateProofs(witnesses: readonly ChunkWitness[]): Uint8Array[] {
  expectWitnesses(witnesses);
  return witnesses.map((witness) => trapdoorProof(publicSignals(witness)));
}
