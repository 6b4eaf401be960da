// Shared by the programs in this folder: four members with real keys, and a state machine of accounts that
// cannot be overdrawn.
import { bls } from 'concordat/crypto';
import { defaultSuite } from 'concordat/protocol';
import { failOperation } from 'concordat/replication';
import { createConsortium, Random } from 'concordat/sim';

export const suite = defaultSuite(await bls.loadBls());
// This is a dry run. In production every member generates its own keys: see docs/guides/first-consortium.md.
export const { manifest, secrets } = createConsortium({
  name: 'Four',
  ids: ['east', 'north', 'south', 'west'],
  faults: 1,
  suite,
  random: new Random(1),
});

const write = (value) => new TextEncoder().encode(JSON.stringify(value));
const read = (bytes) => JSON.parse(new TextDecoder().decode(bytes));

/** Returns an account's balance. Only the account `platform` starts with money. */
export function balance(state, account) {
  const stored = state.get(account);
  return stored ? read(stored) : account === 'platform' ? 1000 : 0;
}

export const pay = (from, to, amount) => ({
  kind: 'payment',
  schema: 1,
  classification: 'confidential',
  compliance: [],
  access: null,
  payload: write({ from, to, amount }),
});

/**
 * The state machine. Any member may draw on any account here. To restrict that, use the third argument of
 * `execute`, which identifies the submitter.
 */
export const machine = {
  kinds: { payment: [1] },
  validate({ payload }) {
    const { from, to, amount } = read(payload);
    return typeof from === 'string' && typeof to === 'string' && Number.isSafeInteger(amount) && amount > 0
      ? null
      : 'not a valid payment';
  },
  execute({ payload }, state) {
    const { from, to, amount } = read(payload);
    if (balance(state, from) < amount) failOperation('overdrawn');
    state.set(from, write(balance(state, from) - amount));
    state.set(to, write(balance(state, to) + amount));
  },
};

/** Polls until the condition holds. */
export async function until(condition) {
  while (!condition()) await new Promise((resolve) => setTimeout(resolve, 10));
}
