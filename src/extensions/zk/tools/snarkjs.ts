import type { SnarkjsProof } from './formats.js';

/** A file that snarkjs keeps in memory. */
interface InMemory {
  readonly type: 'mem';
  data?: Uint8Array;
}

interface Phase {
  contribute(from: string, to: string, name: string, entropy: string): Promise<unknown>;
  beacon(from: string, to: string, name: string, beacon: string, delay: number): Promise<unknown>;
}

/** The part of snarkjs that the library, its tests and its benchmarks use. */
export interface Snarkjs {
  readonly curves: {
    getCurveFromName(name: 'bn128', options?: object): Promise<{ terminate(): Promise<void> }>;
  };
  readonly wtns: { calculate(input: object, wasm: string, to: InMemory, options: object): Promise<void> };
  readonly groth16: {
    prove(zkey: Uint8Array, witness: InMemory): Promise<{ proof: SnarkjsProof }>;
    fullProve(
      input: object,
      wasm: string,
      zkey: Uint8Array,
    ): Promise<{ proof: SnarkjsProof; publicSignals: string[] }>;
    verify(key: object, signals: readonly unknown[], proof: SnarkjsProof): Promise<boolean>;
  };
  readonly powersOfTau: Phase & {
    newAccumulator(curve: object, power: number, to: string): Promise<unknown>;
    preparePhase2(from: string, to: string): Promise<unknown>;
    verify(file: string): Promise<boolean>;
  };
  readonly zKey: Phase & {
    newZKey(r1cs: string, powers: string, to: string): Promise<unknown>;
    verifyFromInit(first: string, powers: string, key: string): Promise<boolean>;
    exportVerificationKey(zkey: Uint8Array): Promise<object>;
  };
}

const NAME = 'snarkjs';

/** Loads snarkjs. It must run on a process's main thread, and its worker threads keep the process alive. */
export const loadSnarkjs = (): Promise<Snarkjs> => import(NAME);
