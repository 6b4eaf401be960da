// The fixtures `halted.zip` and `half-signed.zip` have four nodes of an older protocol as a power failure leaves them in their
// second epoch. Both record-interrupted.ts and the tests use this file.

import { TABLE_BANKS } from './banks.js';

/** The epoch that the nodes have begun, and not sealed. */
export const INTERRUPTED_EPOCH = 1;

const rowsWith = (balance: number) =>
  Array.from({ length: 200 }, (_, account) => ({ account: `${account}`, balance: `${balance}.00` }));

/** Returns the rows that all banks hold in an epoch. */
export const sameRows = (epoch: number) => rowsWith(epoch).slice(0, 3);

/** Returns a bank's rows in the halted epoch. They differ from every other bank's on more keys than the manifest allows. */
export const haltingRows = (bank: string) => rowsWith(10 + TABLE_BANKS.indexOf(bank));
