// Defines a custom reconcile function. Five desks value the same bonds. Where they disagree, the rule picks the
// lowest price that Byzantine desks cannot have pushed below all honest prices. Run after `npm run build`.
import { Dataset, defineSchema, reconcile } from 'concordat';

const schema = defineSchema({
  name: 'bond-prices',
  version: 1,
  absence: 'abstain',
  key: ['isin'],
  fields: {
    isin: { type: 'string' },
    issuer: { type: 'string' },
    price: { type: 'decimal', scale: 3, resolve: { function: 'prudent' } },
  },
});

/**
 * Picks the lowest price after discarding the f lowest. Among at least 2f + 1 prices, some honest price is at
 * or below it and some honest price is at or above it, so f Byzantine banks cannot move it out of the honest
 * range.
 */
const prudent = ({ sorted, faults }) => (sorted.length > 2 * faults ? sorted[faults] : undefined);

const datasetOf = (...prices) =>
  Dataset.fromObjects(
    schema,
    ['XS0000000001', 'XS0000000002', 'XS0000000003'].flatMap((isin, i) =>
      prices[i] ? [{ isin, issuer: `Issuer ${i + 1}`, price: prices[i] }] : [],
    ),
  );
const { rows, explanations, breaks, agreement } = await reconcile({
  schema,
  functions: { prudent },
  datasets: {
    London: datasetOf('99.125', '101.400', '87.000'),
    Paris: datasetOf('99.125', '101.250', '87.500'),
    Zurich: datasetOf('99.125', '101.300'),
    Milan: datasetOf('99.125', '101.500'),
    Vienna: datasetOf('99.125', '1.000', '12.000'), // a mistake or an attack
  },
});

for (const { isin, price } of rows) console.log(isin, price);
for (const { key, field, rule, supporters } of explanations)
  if (rule === 'prudent') console.log(`${key.isin}: ${field} by ${rule}, from ${supporters.join(', ')}`);
for (const { key, state, reason } of breaks) console.log(`${key.isin} is ${state}: ${reason}`);
console.log(`agreement: ${agreement}`);
