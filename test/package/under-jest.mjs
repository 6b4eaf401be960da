// A user's tests, which package.slow.test.ts runs with Jest against the packed package. Jest links modules itself, and runs
// them in a realm other than that of Node's own modules.
import { runInNewContext } from 'node:vm';
import { defineSchema, reconcile } from 'concordat';

const { expect, test } = globalThis;
const fields = { id: { type: 'string' }, count: { type: 'integer', resolve: 'median' } };
const schema = defineSchema({ name: 'table', version: 1, absence: 'vote', key: ['id'], fields });
const banks = ['north', 'south', 'east', 'west'];

// This test is the first, and the others import on demand, so that `reconcile` has to load its own modules.
test('reconciles', async () => {
  const datasets = Object.fromEntries(banks.map((bank, count) => [bank, [{ id: 'a', count }]]));
  expect((await reconcile({ schema, datasets })).rows).toEqual([{ id: 'a', count: 1n }]);
});

test('verifies a certificate whose bytes come from another realm', async () => {
  const { bls } = await import('concordat/crypto');
  const foreign = (bytes) => runInNewContext('Uint8Array').from(bytes);
  const message = foreign([1, 2, 3]);
  const members = banks.map(() => bls.generateKeyPair());
  const committee = await bls.createCommittee({ domain: 'example.org/votes/1', members });
  const votes = members.map(({ secretKey }) => committee.vote(foreign(secretKey), message));
  const certificate = foreign(committee.certify(message, votes));
  expect(committee.verifyCertificate(message, certificate)).toBeTruthy();
  expect(committee.verifyCertificate(foreign([4]), certificate)).toBeFalsy();
});

test('seals an epoch of a test consortium', async () => {
  const { createTestConsortium } = await import('concordat/testing');
  const consortium = await createTestConsortium({ schema, banks, records: [{ id: 'a', count: 1 }] });
  const rows = [];
  for await (const row of (await consortium.runEpoch()).rows) rows.push(row);
  await consortium.close();
  expect(rows).toEqual([{ id: 'a', count: 1n }]);
});

test('turns an error of Node.js into a typed one', async () => {
  const { openBank } = await import('concordat/node');
  await expect(openBank({ config: 'missing.json' })).rejects.toMatchObject({ name: 'ConcordatError' });
});
