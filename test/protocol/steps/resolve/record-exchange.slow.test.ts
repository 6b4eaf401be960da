import { beforeAll, describe, expect, it } from 'vitest';
import { toHex } from '../../../../src/crypto/encoding/bytes.js';
import { decode } from '../../../../src/crypto/encoding/encoding.js';
import type { Dataset } from '../../../../src/data/records/dataset.js';
import { entryOf } from '../../../../src/data/records/dataset.js';
import { type LogEntry, logEntryCodec } from '../../../../src/protocol/effects/write-ahead-log.js';
import { verifyDraftProofs } from '../../../../src/protocol/model/draft/new-view.js';
import { sortedRows } from '../../../../src/protocol/model/outcome/result.js';
import { SketchKey } from '../../../../src/protocol/model/sketch/sketch-key.js';
import { fetchStatement } from '../../../../src/protocol/wire/statements.js';
import { consortium, type Fixture, Net, others, sampleDataset } from '../../fixtures/network.js';

const N = 7;
let fixture: Fixture;
let datasets: Dataset[];
beforeAll(async () => {
  fixture = await consortium(N, 2);
  // Bank i errs on record i. Record 20 has two versions, 3 to 4: disputed. Record 99 is held by bank 6 alone.
  datasets = Array.from({ length: N }, (_, i) =>
    sampleDataset({ [i]: 7, 20: i < 3 ? 1 : 2 }, i === 6 ? 100 : 99),
  );
});

function agreed(): Net {
  return new Net(fixture, { datasets }).start().run();
}

/** All ids a bank could ask for: those of the table, whatever their class. */
const idsOf = (net: Net): Uint8Array[] => net.output(0, 'sealed')[0]!.table!.rows.map((row) => row.id);

function ask(
  net: Net,
  from: number,
  to: number,
  ids: readonly Uint8Array[],
  value?: Uint8Array,
  signer = from,
) {
  const fetch = { epoch: 0, value: value ?? net.output(to, 'agreed')[0]!.value, ids };
  const message = {
    type: 'fetch',
    ...fetch,
    signature: fixture.sign(signer, fetchStatement(fetch)),
  } as const;
  const effects = net.input(to, { type: 'message', from, bytes: fixture.encode(message) })!;
  return {
    refused: effects.output.filter((output) => output.type === 'refused').map(({ code }) => code),
    disclosed: effects.output.filter((output) => output.type === 'disclosed').map((o) => toHex(o.keyDigest)),
    records: effects.send.flatMap(({ bytes }) => {
      const sent = fixture.decode(bytes);
      return sent.type === 'records' ? sent.records.map(toHex) : [];
    }),
  };
}

const recordOf = (dataset: Dataset, id: number): string =>
  toHex(dataset.entries.find(({ values }) => values[0] === BigInt(id))!.bytes);

describe('a holder of settled records', () => {
  it('hands a bank those it lacks, and reports each', () => {
    const net = agreed();
    const { records, disclosed } = ask(net, 0, 5, idsOf(net));
    expect(records).toEqual([recordOf(datasets[5]!, 0)]);
    expect(disclosed).toHaveLength(1);
  });

  it('discloses only settled records of which it holds the winning version', () => {
    const net = agreed();
    const classes = new Set(net.output(0, 'sealed')[0]!.table!.rows.map((row) => row.classification.class));
    expect([...classes].sort()).toEqual(['disputed', 'settled']);
    const [from, to] = [0, 6] as const;
    const all = new Set<string>();
    for (const asker of others(fixture, to))
      for (const record of ask(net, asker, to, idsOf(net)).records) all.add(record);
    expect(all.has(recordOf(datasets[to]!, 99))).toBe(false);
    expect(all.has(recordOf(datasets[to]!, 20))).toBe(false);
    expect(all.has(recordOf(datasets[to]!, 6))).toBe(false);
    expect(all.has(recordOf(datasets[from]!, 0))).toBe(false);
    expect(all.size).toBe(6);
  });

  it('hands out no record under an id that is not in the table, or was made up', () => {
    const net = agreed();
    const made = [new Uint8Array(8), new Uint8Array(8).fill(255)];
    expect(ask(net, 0, 5, made)).toEqual({ refused: [], disclosed: [], records: [] });
  });

  it('refuses a request that its sender did not sign, and one for another value', () => {
    const net = agreed();
    expect(ask(net, 0, 5, idsOf(net), undefined, 1)).toMatchObject({
      refused: ['fetch-invalid'],
      records: [],
    });
    expect(ask(net, 0, 5, idsOf(net), new Uint8Array(32))).toEqual({
      refused: [],
      disclosed: [],
      records: [],
    });
  });

  it('answers nobody before the inputs are agreed', () => {
    const done = agreed();
    const value = done.output(0, 'agreed')[0]!.value;
    const net = new Net(fixture, { datasets }).start();
    for (let at = 0; at < 6; at++) {
      expect(ask(net, 0, 5, idsOf(done), value).records).toEqual([]);
      net.run(100);
      if (net.output(5, 'agreed').length > 0) break;
    }
    net.run(200);
    expect(ask(net, 0, 5, idsOf(done), value).records).toHaveLength(1);
  });

  it('counts records that it sent unrequested towards the receiver’s request limit', () => {
    const ids = idsOf(agreed());
    const net = new Net(fixture, { datasets }).start();
    while (net.output(1, 'agreed').length === 0) net.run(100);
    const disclosed = net.output(1, 'disclosed').filter(({ to }) => to === 0);
    // The digest has a buffer of its own, so a copy of the output contains no record.
    expect(disclosed.map(({ keyDigest }) => keyDigest.buffer.byteLength)).toEqual([32]);
    expect(ask(net, 0, 1, ids).records).toEqual([]);
  });

  it('answers the same bank about the same key a bounded number of times', () => {
    const net = agreed();
    let records = 0;
    for (let i = 0; i < 50; i++) records += ask(net, 0, 5, [...idsOf(net), ...idsOf(net)]).records.length;
    expect(records).toBeLessThanOrEqual(2);
    expect(ask(net, 1, 5, idsOf(net)).records).toHaveLength(1);
  });
});

describe('a record that leaves its bank', () => {
  it('is in the log, unasked or with the signed request for it, in the step that sends it or before', () => {
    const kinds = new Set<string>();
    const logged = others(fixture).map(() => new Set<string>());
    let records = 0;
    const place = { ...fixture, chain: new Net(fixture).banks[0]!.chain };
    const net: Net = new Net(fixture, {
      datasets,
      delay: ({ from, message }) => (from === 1 && message.type === 'records' ? null : 100),
      onStep: (bank, _, { persist, send }) => {
        for (const bytes of persist) {
          const entry = decode(logEntryCodec(N), bytes) as LogEntry;
          if (entry.type !== 'disclosed' && entry.type !== 'pushed') continue;
          kinds.add(entry.type);
          const { to, epoch, value, ids } = entry;
          const statement = fetchStatement({ epoch, value, ids });
          if (entry.type === 'disclosed') expect(fixture.sign(to, statement)).toEqual(entry.signature);
          for (const id of ids) logged[bank]!.add(`${to}/${toHex(id)}`);
        }
        for (const { to, bytes } of send) {
          const message = fixture.decode(bytes);
          if (message.type !== 'records') continue;
          const key = new SketchKey(
            verifyDraftProofs(place, net.packets('draft')[0]!.message.draft)!.sketchKey,
          );
          for (const record of message.records) {
            const { keyDigest, digest } = entryOf(fixture.manifest.schema, record);
            const id = key.item(keyDigest, digest).subarray(0, 8);
            records++;
            expect(logged[bank]!.has(`${to}/${toHex(id)}`)).toBe(true);
          }
        }
      },
    });
    net.start().run();
    expect(records).toBeGreaterThanOrEqual(N);
    expect(kinds.size).toBe(2);
    expect(net.outputs.flat().filter((o) => o.type === 'disclosed' && o.to !== null)).toHaveLength(records);
  });
});

describe('the rate limit on what a bank can be made to disclose', () => {
  // Two banks against three: records 20, 21 and 22 are disputed, and a majority decides them.
  const ownDatasets = (): Dataset[] =>
    [0, 1, 2, 3, 4].map((i) =>
      sampleDataset({ [i]: 7, 20: i < 2 ? 1 : 2, 21: i < 2 ? 1 : 2, 22: i < 2 ? 1 : 2 }),
    );
  async function epoch(disclosureRateLimit: number): Promise<Net> {
    const bounded = await consortium(5, 1, { parameters: { disclosureRateLimit } });
    return new Net(bounded, { datasets: ownDatasets() }).start().run();
  }

  it('closes disputed keys beyond it, the same for everybody, and leaves them unresolved', async () => {
    for (const [rateLimit, open] of [
      [0, 0],
      [1, 1],
      [2, 2],
      [3, 3],
    ] as const) {
      const net = await epoch(rateLimit);
      const roots = new Set<string>();
      for (const bank of others(net.fixture)) {
        const { request } = net.output(bank, 'reconcile-by-rules')[0]!;
        expect(request.closed.size).toBe(3 - open);
        for (const row of request.closed.keys())
          expect(request.versions.get(row)!.every((version) => version === null)).toBe(true);
        expect(net.output(bank, 'disclosed').filter(({ to }) => to === null).length).toBeLessThanOrEqual(
          rateLimit,
        );
        const { outcome } = net.output(bank, 'sealed')[0]!;
        expect(outcome!.totals.unresolved).toBe(3 - open);
        roots.add(toHex(outcome!.root));
      }
      expect(roots.size).toBe(1);
    }
  });

  it('stops a bank from disclosing the record of a closed key to any requester', async () => {
    const net = await epoch(0);
    const rows = net
      .output(0, 'sealed')[0]!
      .table!.rows.filter(({ classification: standing }) => standing.class === 'disputed');
    const value = net.output(0, 'agreed')[0]!.value;
    const fetch = { epoch: 0, value, ids: rows.map(({ id }) => id) };
    for (const from of others(net.fixture, 3)) {
      const message = {
        type: 'fetch',
        ...fetch,
        signature: net.fixture.sign(from, fetchStatement(fetch)),
      } as const;
      const bytes = net.fixture.encode(message);
      expect(net.input(3, { type: 'message', from, bytes })!.send).toEqual([]);
    }
  });
});

describe('a bank that lacks settled records', () => {
  it('is sent each once, by one holder, and asks nobody', () => {
    const net = agreed();
    expect(net.packets('fetch')).toEqual([]);
    expect(
      net
        .packets('records')
        .map(({ from, to }) => [to, from])
        .sort(),
    ).toEqual(others(fixture).map((bank) => [bank, (bank + 1) % N]));
  });

  it('keeps those that come before it has decided', () => {
    const sent = agreed()
      .packets('records')
      .find(({ to }) => to === 0)!;
    const net = new Net(fixture, {
      datasets,
      delay: ({ to, message }) => (to === 0 && message.type === 'records' ? null : 100),
    }).start();
    net.input(0, { type: 'message', from: sent.from, bytes: fixture.encode(sent.message) });
    net.run();
    expect(net.sealed(others(fixture))).toBe(true);
    expect(net.packets('fetch')).toEqual([]);
  });

  it('takes none but the winner, and asks the next holder', () => {
    const lacking = 0;
    const other = recordOf(sampleDataset({ 0: 123 }), 0);
    const net = new Net(fixture, {
      datasets,
      byzantine: Object.fromEntries(
        [1, 2].map((byzantine) => [
          byzantine,
          (packet) => {
            if (packet.message.type !== 'records') return [packet];
            const records = packet.message.records.map(() =>
              Uint8Array.from(other.match(/../g)!, (byte) => Number.parseInt(byte, 16)),
            );
            const garbage = records.map(() => new Uint8Array(5));
            return [
              { ...packet, message: { ...packet.message, records } },
              { ...packet, message: { ...packet.message, records: garbage } },
            ];
          },
        ]),
      ),
    });
    net.start().run();
    expect(net.sealed(others(fixture))).toBe(true);
    const asked = new Set(
      net
        .packets('fetch')
        .filter(({ from }) => from === lacking)
        .map(({ to }) => to),
    );
    expect(asked.size).toBeGreaterThan(0);
    for (const bank of others(fixture)) {
      const rows = sortedRows(net.output(bank, 'sealed')[0]!.outcome!);
      expect(rows.find(({ values }) => values[0] === 0n)!.values[1]).toBe(0n);
    }
  });

  it('is served through holders that never answer', () => {
    const silent = others(fixture, new Net(fixture).leader(0)).slice(0, 2);
    const net = new Net(fixture, {
      datasets,
      delay: ({ from, message }) => (silent.includes(from) && message.type === 'records' ? null : 100),
    });
    net.start().run();
    expect(net.sealed(others(fixture))).toBe(true);
  });
});
