// Compiles circuits with circom into a cache. This folder adapts the external tools, circom and snarkjs, and
// reads their file formats.

import { execFile } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify, stripVTControlCharacters } from 'node:util';
import { bytesToNumberLE } from '@noble/curves/utils.js';
import { CIRCUIT_DIGEST } from '../../../crypto/proofs/circuit-constants.js';
import { SUPPORTED_VERSIONS } from '../../../system/optional-packages.js';
import { SECRET_FOLDER } from '../../../system/output.js';
import { digestOf, readBounded, sectionsOf } from './formats.js';
import { inPackage, peerFolder } from './peers.js';
import { throwZkError, withFile } from './zk-error.js';

/** A compiled circuit. */
export interface Circuit {
  /** The folder of the compiled files, which includes circom's output in `circom.log`. */
  readonly folder: string;
  /** The path of the constraint system. */
  readonly r1cs: string;
  /** The path of the witness generator. */
  readonly wasm: string;
  /** SHA-256 of `r1cs`, in hex. */
  readonly digest: string;
  readonly constraints: number;
  readonly wires: number;
  /** The number of public signals, not counting the wire that is always 1. */
  readonly signals: number;
  /**
   * The binary logarithm of the evaluation domain's size: the circuit's polynomials have 2^power
   * coefficients.
   */
  readonly power: number;
}

/** Reads a source file from `circuits/`. */
export const sourceOf = (name: string): string => readFileSync(inPackage(`circuits/${name}`), 'utf8');

/** Returns the folder for compiled circuits and the generated development key. */
export const cacheFolder = (): string =>
  resolve(
    process.env.CONCORDAT_CACHE || join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'concordat'),
  );

/**
 * Compiles `circuits/main.circom`, unless the result is cached. circom's output contains code under its own
 * licence, so it is generated where it is used and never shipped.
 * @param replaced source texts to use instead of the files with these names
 * @param simplify false keeps every signal as a wire
 * @throws `ZK_PACKAGE_MISSING`, `ZK_FILE_UNUSABLE`, `ZK_TOOL_FAILED`
 */
export async function compile(
  replaced: Readonly<Record<string, string>> = {},
  simplify = true,
): Promise<Circuit> {
  const flags = ['--r1cs', '--wasm', ...(simplify ? ['--O2', '--inspect'] : ['--O0'])];
  peerFolder('snarkjs');
  const compiler = join(peerFolder('circom2'), 'cli.js');
  const sources = readdirSync(inPackage('circuits'))
    .filter((name) => name.endsWith('.circom'))
    .sort()
    .map((name) => [name, replaced[name] ?? sourceOf(name)] as const);
  const digest = digestOf(JSON.stringify([SUPPORTED_VERSIONS.circom2, flags, sources]));
  const folder = join(cacheFolder(), digest.slice(0, 32));
  if (!existsSync(folder)) await build([compiler, 'main.circom', ...flags], sources, folder);
  const r1cs = join(folder, 'main.r1cs');
  const bytes = readBounded(r1cs);
  const header = sectionsOf(bytes, 'r1cs', [1, 2, 3], r1cs)[1]!;
  const signals = header.readUInt32LE(40) + header.readUInt32LE(44);
  const constraints = header.readUInt32LE(60);
  return {
    folder,
    r1cs,
    wasm: join(folder, 'main_js', 'main.wasm'),
    digest: digestOf(bytes),
    constraints,
    wires: header.readUInt32LE(36),
    signals,
    // The setup adds a constraint for each public signal and for the wire that is always 1.
    power: 32 - Math.clz32(constraints + signals),
  };
}

async function build(
  command: readonly string[],
  sources: readonly (readonly [string, string])[],
  folder: string,
): Promise<void> {
  const work = withFile(cacheFolder(), () => {
    mkdirSync(cacheFolder(), { recursive: true, mode: SECRET_FOLDER });
    return mkdtempSync(`${folder}-`);
  });
  try {
    for (const [name, text] of sources) withFile(work, () => writeFileSync(join(work, name), text));
    const { stdout, stderr } = await promisify(execFile)(process.execPath, command, { cwd: work }).catch(
      (error: Error) => {
        const reason = stripVTControlCharacters(error.message).replaceAll(/\s+/g, ' ');
        return throwZkError({ code: 'ZK_TOOL_FAILED', reason }, `circom failed: ${reason}`);
      },
    );
    withFile(folder, () => {
      writeFileSync(join(work, 'circom.log'), stripVTControlCharacters(stdout + stderr));
      renameSync(work, folder);
    });
  } catch (error) {
    // Ignore the error if another process has compiled the same circuit in the meantime.
    if (!existsSync(folder)) throw error;
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/**
 * Compiles the circuit of statistics, and checks that its digest is the expected one.
 * @throws as {@link compile} does, and `ZK_CIRCUIT_DIFFERS`
 */
export async function statisticsCircuit(): Promise<Circuit> {
  const circuit = await compile();
  const { folder, digest } = circuit;
  if (digest !== CIRCUIT_DIGEST) {
    throwZkError(
      { code: 'ZK_CIRCUIT_DIFFERS', folder },
      `${folder} is not the circuit of this version: remove it, or reinstall the package`,
    );
  }
  return circuit;
}

/** Compiles a circuit of three constraints, for practising a ceremony. */
export const practiceCircuit = (): Promise<Circuit> =>
  compile({ 'main.circom': sourceOf('practice.circom') });

/** A linear combination of wires. */
export type WireCombination = readonly (readonly [wire: number, coefficient: bigint])[];

/**
 * Reads the constraints A · B = C of a locally compiled circuit, to generate the development key and to test
 * forged witnesses.
 */
export function constraintsOf({
  r1cs,
  constraints,
}: Circuit): [WireCombination, WireCombination, WireCombination][] {
  const bytes = sectionsOf(readBounded(r1cs), 'r1cs', [1, 2, 3], r1cs)[2]!;
  let at = 0;
  const take = (length: number): Buffer => {
    at += length;
    return bytes.subarray(at - length, at);
  };
  const next = (): WireCombination =>
    Array.from({ length: take(4).readUInt32LE() }, () => [take(4).readUInt32LE(), bytesToNumberLE(take(32))]);
  return Array.from({ length: constraints }, () => [next(), next(), next()]);
}
