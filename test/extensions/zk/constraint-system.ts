import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { FIELD } from '../../../src/crypto/proofs/poseidon.js';
import {
  compile,
  constraintsOf,
  sourceOf,
  type WireCombination,
} from '../../../src/extensions/zk/tools/compile.js';
import { sectionsOf } from '../../../src/extensions/zk/tools/formats.js';
import { inPackage } from '../../../src/extensions/zk/tools/peers.js';

/** The statements `… === …;` blanked, and all else in its place. */
const unasserted = (source: string): string =>
  source.replace(/(?<=^ +(?:if \(.*?\) )?)(?! |if ).* === .*;/gm, (statement) =>
    '{}'.padEnd(statement.length),
  );

/**
 * A circuit as a forger meets it. circom's generator stops at a false assertion, which shows nothing about constraints: so
 * signals are computed by a copy without assertions, and the constraints of the real circuit are evaluated here.
 */
export async function systemOf(replaced: Record<string, string> = {}) {
  const circuit = await compile(replaced);
  const names = readdirSync(inPackage('circuits')).filter((name) => name.endsWith('.circom'));
  const lax = await compile(
    Object.fromEntries(names.map((name) => [name, unasserted(replaced[name] ?? sourceOf(name))])),
    false,
  );
  const build = createRequire(import.meta.url)(join(lax.folder, 'main_js', 'witness_calculator.js'));
  const generator = await build(readFileSync(lax.wasm));
  const signalOfWire = sectionsOf(readFileSync(circuit.r1cs), 'r1cs', [1, 2, 3], circuit.r1cs)[3]!;
  const constraints = constraintsOf(circuit);
  const value = (terms: WireCombination, wires: readonly bigint[]) =>
    terms.reduce((sum, [wire, x]) => sum + x * wires[wire]!, 0n);
  const wiresOf = async (input: object): Promise<bigint[]> => {
    const signals = Buffer.from(await generator.calculateBinWitness(input, false));
    return Array.from({ length: circuit.wires }, (_, wire) => {
      const at = 32 * signalOfWire.readUInt32LE(8 * wire);
      return BigInt(
        `0x${signals
          .subarray(at, at + 32)
          .reverse()
          .toString('hex')}`,
      );
    });
  };
  const broken = (wires: readonly bigint[], among = constraints): number =>
    among.filter(([a, b, c]) => (value(a, wires) * value(b, wires) - value(c, wires)) % FIELD !== 0n).length;
  return { constraints, wiresOf, broken, brokenBy: async (input: object) => broken(await wiresOf(input)) };
}

export type System = Awaited<ReturnType<typeof systemOf>>;
