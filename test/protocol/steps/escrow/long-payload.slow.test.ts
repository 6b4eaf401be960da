import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { defineSchema } from '../../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../../src/data/records/dataset.js';
import { consortium, DELTA, Net, others } from '../../fixtures/network.js';

const N = 7;
const K = 3;
const LONG_DEALER = 0;
const WITHDRAWING_DEALER = 1;
const schema = defineSchema({
  name: 'notes',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: {
    id: { type: 'integer' },
    amount: { type: 'integer' },
    note: { type: 'string', maxLength: 16_000 },
  },
});

/** Returns a text that cannot be compressed below 12,000 bytes. */
const longNote = (id: number): string =>
  createHash('shake128', { outputLength: 12_000 }).update(`${id}`).digest('base64');

/** Every bank has its own version of every record, so all of them deal. */
function datasetOf(bank: number): Dataset {
  const recordOf = (id: number) => [BigInt(id), BigInt(bank), bank === LONG_DEALER ? longNote(id) : '-'];
  return Dataset.fromRecords(
    schema,
    Array.from({ length: 800 }, (_, id) => recordOf(id)),
  );
}

it('a payload whose n copies exceed 64 MiB opens from unasked slices, beside revealed and withdrawn ones', {
  tags: 'long',
  timeout: 120_000,
}, async () => {
  const fixture = await consortium(N, 2, { schema });
  const banks = others(fixture);
  const net = new Net(fixture, {
    datasets: banks.map(datasetOf),
    byzantine: {
      [WITHDRAWING_DEALER]: (packet) => {
        if (packet.message.type !== 'release') return [packet];
        const { reveal: _reveal, ...message } = packet.message;
        return [{ ...packet, message }];
      },
    },
  }).start();
  net.run(100 * DELTA, () => net.sealed(banks));

  const dealt = net.packets('slices').find(({ from }) => from === LONG_DEALER)!;
  expect(N * dealt.message.dispersal.dispersal!.length).toBeGreaterThan(64 << 20);
  const releases = net.packets('release');
  const revealing = releases.filter(({ message }) => message.reveal).map(({ from }) => from);
  expect(new Set(revealing)).toEqual(new Set(others(fixture, LONG_DEALER, WITHDRAWING_DEALER)));
  const sliced = releases.flatMap(({ message }) => message.slices.map(({ dealer }) => dealer));
  expect(sliced.filter((dealer) => dealer !== WITHDRAWING_DEALER)).toEqual(
    Array((N - 1) * (K - 1)).fill(LONG_DEALER),
  );
  for (const { to, message } of releases)
    expect(message.slices.map(({ dealer }) => dealer)).not.toContain(to);
  const requested = net.packets('release-request').flatMap(({ message }) => message.dealers);
  expect(new Set(requested)).toEqual(new Set([WITHDRAWING_DEALER]));
  for (const bank of others(fixture, WITHDRAWING_DEALER)) {
    const { outcome, seal } = net.output(bank, 'sealed')[0]!;
    expect(outcome!.root).toEqual(seal.root);
    expect(net.output(bank, 'rebuilt').map(({ dealer }) => dealer)).toEqual([WITHDRAWING_DEALER]);
    expect(net.output(bank, 'evidence')).toEqual([]);
  }
});
