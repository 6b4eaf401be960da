// Reconciles seven banks' records of the same interbank payments. Column statistics show which bank's dataset
// has a systematic error. Run after `npm run build`.
import { Dataset, reconcile } from 'concordat';
import { generate, Random } from 'concordat/sim';

const names = ['Adler', 'Birch', 'Cedar', 'Doyle', 'Ebner', 'Frost', 'Grove'];
const { schema, datasets: generated } = generate({
  banks: names.length,
  records: 150,
  divergence: 0.02, // on 2% of the payments, one bank has an error
  noise: 0.01, // on 1%, all amounts differ by a few cents
  honest: names.map((_, i) => i),
  random: new Random('payments'),
});
const datasets = Object.fromEntries(names.map((name, i) => [name, generated[i]]));

// Grove's export lost the decimal point of every tenth amount.
const amount = schema.fields.findIndex(({ name }) => name === 'amount');
datasets.Grove = Dataset.fromRecords(
  schema,
  generated[6].entries.map(({ values }, row) =>
    row % 10 ? values : values.with(amount, values[amount] * 100n),
  ),
);

const { report, breaks, explanations } = await reconcile({ schema, datasets, statistics: 'open' });

const { unanimous, settled, disputed } = report.keys;
console.log(`${report.records} payments: ${unanimous} unanimous, ${settled} settled, ${disputed} disputed`);
for (const { field, count, sum, mean } of report.statistics.fields)
  console.log(`${field}: ${count} values in all datasets together, sum ${sum}, mean ${mean}`);
// An outlier may be honest, since one mistake in a large amount is enough. The breaks below say what to correct.
for (const { bank, field, figure } of report.statistics.outliers)
  console.log(`${bank} stands out: the ${figure} of its ${field}s is far from the others'`);

const corrections = new Map();
for (const { dissenters } of breaks)
  for (const bank of dissenters) corrections.set(bank, (corrections.get(bank) ?? 0) + 1);
for (const [bank, count] of [...corrections].sort((a, b) => b[1] - a[1]))
  console.log(`${bank} has ${count} ${count === 1 ? 'payment' : 'payments'} to correct`);

const median = explanations.find(({ rule }) => rule === 'median');
console.log(
  `payment ${median.key}: the median was chosen, and ${median.supporters.length} banks are within tolerance of it`,
);
