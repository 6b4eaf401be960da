import { expect, it } from 'vitest';
import { defineSchema } from '../../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../../src/data/records/dataset.js';
import { fetchStatement } from '../../../../src/protocol/wire/statements.js';
import { consortium, Net, others } from '../../fixtures/network.js';

/** Absence is an abstention here, so two of four banks settle a key that the others lack. */
const schema = defineSchema({
  name: 'ledger',
  version: 1,
  absence: 'abstain',
  key: ['id'],
  fields: { id: { type: 'integer' }, amount: { type: 'integer' } },
});

it('the winning record of a settled row that the rate limit closed is neither requested nor disclosed', async () => {
  for (const disclosureRateLimit of [0, 5]) {
    const parameters = { disclosureRateLimit, statistics: 'none' } as const;
    const fixture = await consortium(4, 1, { parameters, schema });
    const dataset = (ids: readonly number[]): Dataset =>
      Dataset.fromRecords(
        schema,
        ids.map((id) => [BigInt(id), 10n]),
      );
    const datasets = [dataset([1, 2, 3]), dataset([1, 2, 3]), dataset([1, 2]), dataset([1, 2])];
    const net = new Net(fixture, { datasets }).start().run();
    const { rows } = net.output(0, 'sealed')[0]!.table!;
    expect(rows.map(({ classification: standing }) => [standing.class, standing.support])).toEqual([
      ['settled', 2],
    ]);
    const shut = disclosureRateLimit === 0;
    expect(net.packets('fetch')).toEqual([]);
    expect(net.packets('records').length > 0).toBe(!shut);
    expect(net.sealed(others(fixture))).toBe(true);
    const { value } = net.output(0, 'agreed')[0]!;
    const fetch = { epoch: 0, value, ids: rows.map(({ id }) => id) };
    const signature = fixture.sign(3, fetchStatement(fetch));
    const bytes = fixture.encode({ type: 'fetch', ...fetch, signature });
    const { send, output, persist } = net.input(0, { type: 'message', from: 3, bytes })!;
    expect(send.length > 0).toBe(!shut);
    if (shut) expect([output, persist]).toEqual([[], []]);
  }
});
