// Reconciles seven dated copies of a public directory of bank branches into one. Run it in a clone of the
// repository, after `npm ci`.
import { readFileSync } from 'node:fs';
import { Dataset, defineSchema, reconcile, verifySeal } from 'concordat';
import { formatKey, formatValue } from 'concordat/data';
import { readSnapshots } from './bank-branches/snapshots.mjs';

const schema = defineSchema(JSON.parse(readFileSync(new URL('bank-branches/schema.json', import.meta.url))));

// The banks with the lowest codes are enough for an example; `npm start` takes the whole directory.
const datasets = {};
for (const [member, rows] of Object.entries(readSnapshots())) {
  const selected = rows.filter(({ bank }) => bank < '0125');
  datasets[member] = Dataset.fromObjects(schema, selected);
}

const { report, rows, breaks, manifest, seal } = await reconcile({ schema, datasets });
const { signers, totals } = await verifySeal(manifest, seal);

console.log(`${report.banks} copies with ${report.records} branches between them`);
console.log(`  ${totals.unanimous} are the same in every copy`);
console.log(`  ${totals.settled} differ, but one version has enough support to settle the key`);
console.log(
  `  ${totals.disputed} are disputed, ${totals.disputed - totals.unresolved} of them decided field by field`,
);
console.log(
  `  ${totals.unvouched} are in at most ${report.faults} copies, which is too few to vouch for them`,
);
console.log(
  `sealed by ${signers.length} banks; ${report.disclosed.rawRecords} of ${report.disclosed.ofRecords} records left their bank`,
);

// A branch that most copies lack is a break too, but it has no row in the result.
const rowByKey = new Map(rows.map((row) => [formatKey(schema, row.values), row]));
const deviations = breaks.filter(({ state, key }) => state === 'divergent' && rowByKey.has(key));
const worst = deviations.reduce((a, b) => (b.dissenters.length > a.dissenters.length ? b : a));
const agreed = rowByKey.get(worst.key);
console.log(
  `\nthe most copies deviate on branch ${worst.key} (${worst.dissenters.join(', ')}); the agreed record is`,
);
for (const [i, field] of schema.fields.entries())
  console.log(
    `  ${field.name.padEnd(12)}${agreed.values[i] === undefined ? '?' : formatValue(field, agreed.values[i])}`,
  );
