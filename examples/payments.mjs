// Reconciles seven banks' records of the same interbank payments. The breaks show which bank's dataset
// has a systematic error. Run after `npm run build`.
import { Dataset, defineSchema, reconcile } from 'concordat';

const schema = defineSchema({
  name: 'payments',
  version: 1,
  absence: 'vote',
  key: ['payment'],
  fields: {
    payment: { type: 'integer' },
    booked: { type: 'timestamp' },
    amount: { type: 'decimal', scale: 2, resolve: 'median', tolerance: '0.05' },
  },
});

function paymentOf(bank, place, payment) {
  const whole = 100 + ((payment * 37) % 900);
  // On payment 7, every bank converted a currency and rounded differently.
  const cents = payment === 7 ? 10 + place : 25;
  // Grove's export lost the decimal point of every tenth amount.
  const amount = bank === 'Grove' && payment % 10 === 0 ? `${whole}${cents}` : `${whole}.${cents}`;
  return { payment, booked: new Date(Date.UTC(2025, 5, 30, 9, payment)), amount };
}

const datasets = {};
for (const [place, bank] of ['Adler', 'Birch', 'Cedar', 'Doyle', 'Ebner', 'Frost', 'Grove'].entries()) {
  const payments = Array.from({ length: 150 }, (_, payment) => paymentOf(bank, place, payment));
  datasets[bank] = Dataset.fromObjects(schema, payments);
}

const { rows, seal, statistics, breaks, explanations } = await reconcile({
  schema,
  datasets,
});

const { unanimous, settled, disputed } = seal.totals;
console.log(`${rows.length} payments: ${unanimous} unanimous, ${settled} settled, ${disputed} disputed`);
console.log(`the amounts of all banks sum to ${statistics.totals.amount.sum}`);
for (const bank of statistics.banks) {
  const wrong = breaks.filter(({ dissenters }) => dissenters.includes(bank));
  console.log(`${bank}: ${wrong.length} to correct`);
}

const { key, value, supporters } = explanations.find(({ rule }) => rule === 'median');
console.log(
  `payment ${key.payment}: the median is ${value}, and ${supporters.length} banks are within tolerance of it`,
);
