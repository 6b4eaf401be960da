// Prints circuits/constants.circom. Run after `npm run build`.
import { poseidonConstants } from '../../dist/crypto/proofs/poseidon.js';
import { generators } from '../../dist/crypto/sharing/pedersen.js';

const table = (comment, name, rows) =>
  `// ${comment}\nfunction ${name}() {\n    return [\n${rows.map((row) => `        [${row.join(', ')}]`).join(',\n')}\n    ];\n}`;
const { roundConstants, mds } = poseidonConstants();
const { values, blinding } = generators(6);

console.log(
  [
    '// SPDX-License-Identifier: MIT\n// Printed by tools/zk/constants.mjs.\npragma circom 2.2.3;',
    table(
      'G0 to G5 and H of `pedersen.generators`, hashed to the group.',
      'generators',
      [...values, blinding].map(({ x, y }) => [x, y]),
    ),
    table('From the Grain generator of the Poseidon paper.', 'poseidonRoundConstants', roundConstants),
    table('The Cauchy matrix that the same generator draws next.', 'poseidonMatrix', mds),
  ].join('\n\n'),
);
