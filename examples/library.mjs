// Simulates seven banks on a wide-area network. One Byzantine bank runs a custom strategy and another a
// built-in one. Run after `npm run build`.
import { adversaries, defineAdversary, simulate } from 'concordat/sim';

// Follows the protocol for the first second of simulated time, and then stops sending.
const deserter = defineAdversary({
  name: 'deserter',
  attack: () => [],
  trigger: ({ now }) => now > 1000,
});

const { report } = await simulate({
  banks: 7,
  records: 500,
  // On 2% of the keys, no version has enough support among honest banks. These keys are decided field by
  // field.
  disputed: 0.02,
  network: 'wan',
  adversaries: [deserter, adversaries.falsify],
  seed: 7,
});

console.log(`agreement: ${report.agreement}, violations: ${report.violations.length}`);
console.log(`${report.bytes.total} bytes, by naive broadcast ${report.naive.bytes}`);
const { disputed, unresolved } = report.keys;
console.log(
  `${disputed} keys disputed, ${unresolved} of them unresolved; ${100 * report.accuracy} % of the cells are right`,
);
for (const { id, adversary, state } of report.perBank) console.log(id, adversary ?? 'honest', state);
