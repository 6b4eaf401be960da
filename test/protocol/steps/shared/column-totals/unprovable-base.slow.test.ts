import { expect, it } from 'vitest';
import { changesAgainstBase } from '../../../../../src/data/base/claims.js';
import { defineSchema } from '../../../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../../../src/data/records/dataset.js';
import { Bank } from '../../../../../src/protocol/bank/bank.js';
import { sortedRows } from '../../../../../src/protocol/model/outcome/result.js';
import { Net } from '../../../fixtures/network.js';
import { proving } from './proving-fixture.js';

const AUTHORITY = 3;
const UNPROVABLE = 2n ** 70n;

const schema = defineSchema({
  name: 'prices',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' }, price: { type: 'integer', resolve: { authority: ['bank-3'] } } },
});

const datasetOf = (...prices: bigint[]): Dataset =>
  Dataset.fromRecords(
    schema,
    prices.map((price, id) => [BigInt(id), price]),
  );

it('a sealed number that cannot be proven costs an epoch its totals, and stops no bank', async () => {
  // The first epoch has more rows than this, so nobody has to prove the authority's number.
  const fixture = await proving({ maxRows: 1 }, { schema });
  const datasets = [datasetOf(1n, 1n), datasetOf(1n, 2n), datasetOf(2n, 3n), datasetOf(2n, UNPROVABLE)];
  const net = new Net(fixture, { datasets });
  // The Byzantine authority skips the check of its own numbers, which is the first use of the proof terms.
  let skipsCheck = false;
  const manifest = new Proxy(fixture.manifest, {
    get(target, name) {
      if (name === 'proofs' && skipsCheck) {
        skipsCheck = false;
        return null;
      }
      const member = Reflect.get(target, name);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
  const { secrets, suite } = fixture;
  net.banks[AUTHORITY] = new Bank({ manifest, index: AUTHORITY, secrets: secrets[AUTHORITY]!, suite });
  skipsCheck = true;
  net.start().run(60_000);
  const rows = sortedRows(net.output(0, 'sealed')[0]!.outcome!);
  expect(rows.map(({ values }) => values)).toContainEqual([1n, UNPROVABLE]);

  // The honest banks adopt the result, and the authority puts that row into the table by dropping it.
  for (const [index, bank] of net.banks.entries()) {
    const dataset = index === AUTHORITY ? datasetOf(2n) : datasetOf(2n, UNPROVABLE);
    net.input(index, { type: 'start', claims: changesAgainstBase(bank.base!, dataset) });
  }
  net.run(60_000);
  const { seal, outcome, proofs } = net.output(0, 'sealed')[1]!;
  expect([seal.header.slot.view, outcome!.statistics]).toEqual([0, null]);
  expect(proofs!.map(({ state }) => state)).toEqual(Array(4).fill('not-asked'));
});
