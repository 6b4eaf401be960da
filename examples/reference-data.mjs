// Reference data: seven dated copies of a public directory, reconciled into one. Run it in a clone, after `npm ci`.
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
console.log(`  ${totals.settled} differ, and one version has the support that settles it`);
console.log(
  `  ${totals.disputed} are disputed, ${totals.disputed - totals.unresolved} of them decided field by field`,
);
console.log(`  ${totals.unvouched} are known to ${report.faults} copies at most, and so vouched for by none`);
console.log(
  `sealed by ${signers.length} banks; ${report.disclosed.rawRecords} of ${report.disclosed.ofRecords} records left their bank`,
);

const deviations = breaks.filter(({ state, key }) => state === 'divergent' && key !== null);
const worst = deviations.reduce((a, b) => (b.dissenters.length > a.dissenters.length ? b : a));
const agreed = rows.find(({ values }) => formatKey(schema, values) === worst.key);
console.log(
  `\nthe branch ${worst.key}, on which the most copies deviate (${worst.dissenters.join(', ')}), reads`,
);
for (const [i, field] of schema.fields.entries())
  console.log(
    `  ${field.name.padEnd(12)}${agreed.values[i] === undefined ? '?' : formatValue(field, agreed.values[i])}`,
  );
