// Documents that real runs of the protocol have made.
import { readFileSync } from 'node:fs';
import { reconcile } from '../../../src/index.js';
import { ACCOUNTS } from '../signing.js';

/** Reads a sample of release 1.0.0-rc.1. */
export const released = (name: string) =>
  JSON.parse(readFileSync(`test/formats/releases/1.0.0-rc.1/${name}.json`, 'utf8'));

const agreed = { id: 1, balance: '12.50' };

/** An epoch under the private profile, in which only one bank holds the key 2. */
export const privateRun = await reconcile({
  schema: ACCOUNTS,
  profile: 'private',
  seed: 1,
  datasets: { a: [agreed, { id: 2, balance: '1.00' }], b: [agreed], c: [agreed], d: [agreed] },
});
