// Defines a custom reconcile function. Five desks value the same bonds. Where they disagree, the function picks the
// lowest price that Byzantine desks cannot have pushed below all honest prices. Run after `npm run build`.
import { defineSchema, perKey, reconcile } from 'concordat';

const schema = defineSchema({
  name: 'bond-prices',
  version: 1,
  absence: 'abstain',
  key: ['isin'],
  fields: {
    isin: { type: 'string' },
    issuer: { type: 'string' },
    price: { type: 'decimal', scale: 3 },
    currency: { type: 'string' },
  },
});

/**
 * Picks the lowest price after discarding the f lowest, in the majority's currency, if more than 2f desks have
 * it. Some honest price in that currency is at or below it, and some is at or above it, so f Byzantine desks
 * cannot move it out of the honest range. The schema's rules decide the issuer.
 */
const prudent = {
  name: 'prudent',
  version: 1,
  run: perKey(({ versions, sorted }, { faults }) => {
    const records = versions.flatMap(({ row, banks }) => banks.map(() => row));
    records.sort((a, b) => sorted.price.indexOf(a.price) - sorted.price.indexOf(b.price));
    for (const currency of new Set(sorted.currency)) {
      const alike = records.filter((record) => record.currency === currency);
      const isMajority = 2 * alike.length > records.length;
      if (isMajority && alike.length > 2 * faults) return { price: alike[faults].price, currency };
    }
  }),
};

const rowsOf = (...prices) =>
  prices.map((price, i) => ({
    isin: `XS000000000${i + 1}`,
    issuer: `Issuer ${i + 1}`,
    price,
    currency: 'EUR',
  }));
const { rows, explanations, breaks, seal } = await reconcile({
  schema,
  reconcileFunction: prudent,
  datasets: {
    London: rowsOf('99.125', '101.400', '87.000'),
    Paris: rowsOf('99.125', '101.250', '87.500'),
    Zurich: rowsOf('99.125', '101.300'),
    Milan: rowsOf('99.125', '101.500'),
    Vienna: rowsOf('99.125', '1.000', '12.000'), // a mistake or an attack
  },
});

for (const { isin, price } of rows) console.log(isin, price);
for (const { key, field, rule, supporters } of explanations)
  if (rule === 'function')
    console.log(`${key.isin}: ${field} by the function, from ${supporters.join(', ')}`);
for (const { key, state, reason } of breaks) console.log(`${key.isin} is ${state}: ${reason}`);
console.log(`certified: ${seal.resolution.isCertified}`);
