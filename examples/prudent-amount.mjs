// A reconcile function for the simulator's payments. It decides the amount together with its currency, and the
// schema's rules decide the other fields.
//   npx --no concordat simulate --disputed 0.01 --function-module examples/prudent-amount.mjs
import { perKey } from 'concordat';

export default {
  name: 'prudent-amount',
  version: 1,
  // Takes the lowest amount after discarding the f lowest, in the majority's currency, if more than 2f banks
  // have it. That amount lies within the range of the honest banks with this currency, whatever f Byzantine
  // banks claim.
  run: perKey(({ versions, sorted }, { faults }) => {
    const records = versions.flatMap(({ row, banks }) => banks.map(() => row));
    records.sort((a, b) => sorted.amount.indexOf(a.amount) - sorted.amount.indexOf(b.amount));
    for (const currency of new Set(sorted.currency)) {
      const alike = records.filter((record) => record.currency === currency);
      const isMajority = 2 * alike.length > records.length;
      if (isMajority && alike.length > 2 * faults) return { amount: alike[faults].amount, currency };
    }
  }),
};
