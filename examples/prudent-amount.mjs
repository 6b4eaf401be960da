// A reconcile function for the simulator's payments. The schema's rules decide the other fields.
//   npx concordat simulate --disputed 0.01 --function-module examples/prudent-amount.mjs
import { perField } from 'concordat';

export default {
  name: 'prudent-amount',
  version: 1,
  // Takes the lowest amount after discarding the f lowest. Among more than 2f sorted amounts, that one lies
  // within the range of the honest banks, whatever f Byzantine banks claim.
  run: perField('amount', (amounts, { faults }) =>
    amounts.length > 2 * faults ? amounts[faults] : undefined,
  ),
};
