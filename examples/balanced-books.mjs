// Defines a reconcile function that decides across keys: it picks the first bank whose disputed entries balance the
// books. A Byzantine bank can invent amounts that balance, so each amount must also lie between two honest ones.
// Run after `npm run build`.
import { defineSchema, reconcile } from 'concordat';

const fields = { account: { type: 'string' }, amount: { type: 'integer' } };
const schema = defineSchema({ name: 'books', version: 1, absence: 'vote', key: ['account'], fields });
const books = (...amounts) => amounts.map((amount, i) => ({ account: 'ABC'.charAt(i), amount }));
const sum = (rows) => [...rows].reduce((total, row) => total + row.amount, 0n);

const { rows } = await reconcile({
  schema,
  datasets: { D1: books(-90, 50, 30), D2: books(-90, 60, 30), D3: books(-90, 60, 40), D4: books(-90, 9, 9) },
  reconcileFunction: {
    name: 'balanced',
    version: 1,
    async run({ datasets, disputes, agreed, faults }) {
      // If more than f amounts lie on each side of a bank's own, counting equal ones,
      // then an honest amount lies on each side.
      const isPlausible = (bank) =>
        disputes.every(({ versions, sorted }) => {
          const own = versions.find(({ banks }) => banks.includes(bank))?.row.amount;
          if (own === undefined) return false;
          const below = sorted.amount.filter((amount) => amount <= own);
          const above = sorted.amount.filter((amount) => amount >= own);
          return below.length > faults && above.length > faults;
        });
      const balanced = datasets.find(
        ({ bank, records }) => isPlausible(bank) && sum(records) + sum(agreed) === 0n,
      );
      return balanced?.records.map((row) => ({ row })) ?? [];
    },
  },
});
console.log(rows.map(({ amount }) => amount));
