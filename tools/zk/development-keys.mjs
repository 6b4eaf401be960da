// Regenerates circuits/development.zkey.br and src/crypto/proofs/circuit-constants.ts after a change of the circuit.
// With --check, it compares with them instead. The key's trapdoor is public, so ANYBODY CAN PROVE ANYTHING under it.
import { readFileSync, writeFileSync } from 'node:fs';
import {
  compressZkey,
  deriveDevelopmentZkey,
  developmentZkey,
} from '../../dist/extensions/zk/prover/development-zkey.js';
import { compile } from '../../dist/extensions/zk/tools/compile.js';
import { digestOf } from '../../dist/extensions/zk/tools/formats.js';
import { inPackage } from '../../dist/extensions/zk/tools/peers.js';

const circuit = await compile();
const { zkey, inputs } = deriveDevelopmentZkey(circuit);
const source = `// Written by tools/zk/development-keys.mjs.

/** The SHA-256 digest, in hex, of the compiled constraints of \`circuits/main.circom\`. */
export const CIRCUIT_DIGEST: string = '${circuit.digest}';

/** The discrete logarithms of the development key's IC points. */
export const DEVELOPMENT_INPUTS: readonly bigint[] = [
${inputs.map((x) => `  ${x}n,\n`).join('')}];
`;

const sourceFile = inPackage('src/crypto/proofs/circuit-constants.ts');
const keyFile = inPackage('circuits/development.zkey.br');
console.log(`${circuit.constraints} constraints; a key of ${zkey.length} bytes, SHA-256 ${digestOf(zkey)}`);
if (process.argv.includes('--check')) {
  const isSame = zkey.equals(developmentZkey(keyFile)) && source === readFileSync(sourceFile, 'utf8');
  console.log(isSame ? 'the development keys are reproduced' : 'the development keys differ');
  process.exitCode = isSame ? 0 : 1;
} else {
  writeFileSync(sourceFile, source);
  writeFileSync(keyFile, compressZkey(zkey));
}
