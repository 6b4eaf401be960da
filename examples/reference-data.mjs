// Reconciles seven dated copies of a public directory of bank branches into one. Run it in a clone of the
// repository, after `npm ci`.
import { readFileSync } from 'node:fs';
import { Dataset, parseSchema, reconcile, verifySeal } from 'concordat';
import { readSnapshots } from './bank-branches/snapshots.mjs';

const schema = parseSchema(JSON.parse(readFileSync(new URL('bank-branches/schema.json', import.meta.url))));

// The banks with the lowest codes are enough for an example; `npm start` takes the whole directory.
const datasets = {};
for (const [member, rows] of Object.entries(readSnapshots())) {
  const selected = rows.filter(({ bank }) => bank < '0125');
  datasets[member] = Dataset.fromObjects(schema, selected);
}

const { rows, breaks, manifest, seal, traffic } = await reconcile({ schema, datasets });
const { signers, totals } = await verifySeal(manifest, seal);
const { unanimous, settled, disputed, unresolved, unvouched } = totals;

const branches = unanimous + settled + disputed + unvouched;
console.log(`${manifest.banks.length} copies with ${branches} branches between them`);
console.log(`  ${unanimous} are the same in every copy`);
console.log(`  ${settled} differ, but one version has enough support to settle the key`);
console.log(`  ${disputed} are disputed, ${disputed - unresolved} of them decided field by field`);
console.log(`  ${unvouched} are in at most ${manifest.faults} copies, which is too few to vouch for them`);
console.log(`sealed by ${signers.length} banks, which exchanged ${Math.round(traffic.bytes / 1000)} kB`);

// A branch that most copies lack is a break too, but it has no row in the result.
const nameOf = (key) => schema.key.map((field) => key[field]).join(' / ');
const rowByName = new Map(rows.map((row) => [nameOf(row), row]));
const deviations = breaks.filter(({ state, key }) => state === 'divergent' && rowByName.has(nameOf(key)));
const { key, dissenters } = deviations.reduce((a, b) => (b.dissenters.length > a.dissenters.length ? b : a));
console.log(
  `\nthe most copies deviate on branch ${nameOf(key)} (${dissenters.join(', ')}); the agreed record is`,
);
for (const [field, value] of Object.entries(rowByName.get(nameOf(key))))
  console.log(`  ${field.padEnd(12)}${value ?? ''}`);
