// A state machine of accounts that cannot be overdrawn. Any member may draw on any account here. To restrict
// that, use the third argument of `execute`, which is the submitting bank's name.
import { failOperation } from 'concordat/replication';

const read = (bytes) => JSON.parse(new TextDecoder().decode(bytes));
const write = (value) => new TextEncoder().encode(JSON.stringify(value));

/** Returns an account's balance. Only the account `platform` starts with money. */
export function balance(state, account) {
  const stored = state.get(`account/${account}`);
  return stored ? read(stored) : account === 'platform' ? 1000 : 0;
}

export const machine = {
  kinds: { payment: [1] },
  validate({ payload }) {
    const { from, to, amount } = read(payload);
    const isValid = typeof from === 'string' && typeof to === 'string' && Number.isSafeInteger(amount);
    return isValid && amount > 0 ? null : 'not a valid payment';
  },
  execute({ payload }, state) {
    const { from, to, amount } = read(payload);
    if (balance(state, from) < amount) failOperation('overdrawn');
    state.set(`account/${from}`, write(balance(state, from) - amount));
    state.set(`account/${to}`, write(balance(state, to) + amount));
    return write(balance(state, from));
  },
};
