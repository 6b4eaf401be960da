/** A small payment system: the state machine that simulations and benchmarks replicate. */

import { type Decoded, decode, encode, struct, text, u53 } from '../../../../crypto/encoding/encoding.js';
import type { Operation } from '../../core/operations/operation.js';
import {
  failOperation,
  type StateAccess,
  type StateChange,
  type StateMachine,
} from '../../core/operations/state-machine.js';

/** A transfer between two accounts. */
export type Payment = Decoded<typeof paymentCodec>;

const paymentCodec = struct({
  from: text(32, 'from'),
  to: text(32, 'to'),
  amount: u53,
});
const amountOf = (value: Uint8Array | null): number => (value ? decode(u53, value) : 0);

export const OPENING_BALANCE = 100;

/** Returns an operation that transfers money. */
export function payment(payment: Payment): Operation {
  const payload = encode(paymentCodec, payment);
  return { kind: 'payment', schema: 1, classification: 'internal', compliance: [], access: null, payload };
}

/** Returns an operation that increments a named counter, which shows how often it was executed. */
export function tally(name: string): Operation {
  const payload = encode(text(64, 'name'), name);
  return { kind: 'tally', schema: 1, classification: 'public', compliance: [], access: null, payload };
}

export const readPayment = ({ payload }: Operation): Payment => decode(paymentCodec, payload);
/** Returns the name of the counter that a tally operation increments. */
export const readTally = ({ payload }: Operation): string => decode(text(64, 'name'), payload);

/**
 * A state machine of accounts that cannot be overdrawn, and of counters. Errors in ordering or execution show
 * up in both.
 */
export const PAYMENT_MACHINE: StateMachine = {
  kinds: { payment: [1], tally: [1] },
  validate: (operation) => {
    if (operation.kind === 'tally') readTally(operation);
    else if (readPayment(operation).amount === 0) return 'nothing to pay';
    return null;
  },
  execute(operation, state) {
    if (operation.kind === 'tally') {
      const key = `tally/${readTally(operation)}`;
      state.set(key, encode(u53, amountOf(state.get(key)) + 1));
      return undefined;
    }
    const { from, to, amount } = readPayment(operation);
    // The receiver is credited first, so that an incomplete rollback would visibly create money.
    add(state, to, amount);
    return add(state, from, -amount);
  },
  verify: (changes) =>
    changes.reduce((sum, change) => sum + gained(change), 0) === 0 ? null : 'money was made',
};

const balanceOf = (value: Uint8Array | null): number => (value ? decode(u53, value) : OPENING_BALANCE);

function add(state: StateAccess, account: string, amount: number): Uint8Array {
  const balance = balanceOf(state.get(`account/${account}`)) + amount;
  if (balance < 0) failOperation('overdrawn');
  const value = encode(u53, balance);
  state.set(`account/${account}`, value);
  return value;
}

const gained = ({ key, before, after }: StateChange): number =>
  key.startsWith('account/') ? balanceOf(after) - balanceOf(before) : 0;
