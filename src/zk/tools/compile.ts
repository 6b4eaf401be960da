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
import { CIRCUIT_DIGEST } from '../../crypto/proofs/circuit-constants.js';
import { readBounded } from './bounded-file.js';
import { digestOf, sectionsOf } from './formats.js';
import { inPackage, PEERS, peerFolder } from './peers.js';
import { withFile, zkError } from './zk-error.js';

/** A compiled circuit. */
export interface Circuit {
  /** Where it is, with circom's remarks in `circom.log`. */
  readonly folder: string;
  /** The file of its constraints. */
  readonly r1cs: string;
  /** Its witness generator. */
  readonly wasm: string;
  /** SHA-256 of `r1cs`, in hex. */
  readonly digest: string;
  readonly constraints: number;
  readonly wires: number;
  /** How many wires are public, without the constant one. */
  readonly signals: number;
  /** Its polynomials have 2^power coefficients. */
  readonly power: number;
}

/** The text of a file of `circuits/`. */
export const sourceOf = (name: string): string => readFileSync(inPackage(`circuits/${name}`), 'utf8');

const cacheFolder = (): string =>
  resolve(
    process.env.CONCORDAT_CACHE || join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'concordat'),
  );

/**
 * Compiles `main.circom` of `circuits/`, unless the cache has it. What circom generates carries code under its own licence, so it
 * is made where it is used and never shipped.
 * @param replaced texts to take in place of files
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
  const folder = join(cacheFolder(), digestOf(JSON.stringify([PEERS.circom2, flags, sources])).slice(0, 32));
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
    // The setup adds a constraint for each public wire and for the constant one.
    power: 32 - Math.clz32(constraints + signals),
  };
}

async function build(
  command: readonly string[],
  sources: readonly (readonly [string, string])[],
  folder: string,
): Promise<void> {
  const work = withFile(cacheFolder(), () => {
    mkdirSync(cacheFolder(), { recursive: true, mode: 0o700 });
    return mkdtempSync(`${folder}-`);
  });
  try {
    for (const [name, text] of sources) withFile(work, () => writeFileSync(join(work, name), text));
    const { stdout, stderr } = await promisify(execFile)(process.execPath, command, { cwd: work }).catch(
      (error: Error) => {
        const reason = stripVTControlCharacters(error.message).replaceAll(/\s+/g, ' ');
        return zkError({ code: 'ZK_TOOL_FAILED', reason }, `circom failed: ${reason}`);
      },
    );
    withFile(folder, () => {
      writeFileSync(join(work, 'circom.log'), stripVTControlCharacters(stdout + stderr));
      renameSync(work, folder);
    });
  } catch (error) {
    // Unless another process has compiled the same meanwhile.
    if (!existsSync(folder)) throw error;
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/** The circuit of statistics. @throws as {@link compile} does, and `ZK_CIRCUIT_DIFFERS` */
export async function statisticsCircuit(): Promise<Circuit> {
  const circuit = await compile();
  const { folder, digest } = circuit;
  if (digest !== CIRCUIT_DIGEST)
    zkError(
      { code: 'ZK_CIRCUIT_DIFFERS', folder },
      `${folder} is not the circuit of this version: remove it, or install the package anew`,
    );
  return circuit;
}

/** A circuit of three constraints, to practise a ceremony with. */
export const practiceCircuit = (): Promise<Circuit> =>
  compile({ 'main.circom': sourceOf('practice.circom') });
