import { expect, it } from 'vitest';
import { pairAttacks } from '../../mutation/attacks/pairs.js';
import { TwoBanks } from './two-banks.js';

it.each(Object.entries(pairAttacks()))('%s', (_, attack) => expect(attack()).toEqual([]));

it('checks additions against every closing balance after the first, and a full export against its total', () => {
  const { north, south } = new TwoBanks();
  const unexplainedAfter = (rows: string, closing?: number) => {
    const balances = closing ? [{ account: 'ACC-1', currency: 'EUR', amount: 1000n * BigInt(closing) }] : [];
    north.read(rows, { kind: 'additions', balances });
    return north.book.checks()[0]!.unexplained;
  };
  expect(unexplainedAfter('n1,5', 999)).toBeNull();
  expect(unexplainedAfter('n1,5', 105)).toBeNull();
  expect(unexplainedAfter('n2,7', 112)).toBe(0n);
  expect(unexplainedAfter('n1,5', 112)).toBe(0n);
  expect(unexplainedAfter('n4,1', 116)).toBe(3000n);
  expect(unexplainedAfter('n3,3')).toBeNull();
  south.read('s1,4,A; s2,-4,A; s3,9');
  expect(south.book.checks()).toMatchObject([{ live: 9000n, total: 9000n, unexplained: 0n }]);
});

it('refuses a repeated id and a cancellation without one, and stays as it was', () => {
  const banks = new TwoBanks().day('n1,-5,A | s1,5,A');
  expect(() => banks.north.read('n2,1; n2,2')).toThrow('has the id of an earlier one');
  expect(() => banks.north.read('n2,1; !,2', { kind: 'additions' })).toThrow('has no id');
  expect(banks.books).toBe('n1=s1');
});
