import { beforeAll, describe, expect, it } from 'vitest';
import type { Dataset } from '../../../../src/data/records/dataset.js';
import { Bank } from '../../../../src/protocol/bank/bank.js';
import { sketchStatement } from '../../../../src/protocol/wire/statements.js';
import { symbolCounts } from '../../../../src/sim/invariants/sketches.js';
import { consortium, type Fixture, Net, others, type Packet, sampleDataset } from '../../fixtures/network.js';

let four: Fixture;
beforeAll(async () => {
  four = await consortium(4, 1, { parameters: { statistics: 'none' } });
});

/** Datasets of 2,400 records, in each of which so many others are wrong. */
const datasetsWith = (wrong: number): Dataset[] =>
  others(four).map((bank) =>
    sampleDataset(Object.fromEntries(Array.from({ length: wrong }, (_, i) => [4 * i + bank, 1])), 2400),
  );

function epoch(net: Net, datasets: readonly Dataset[]) {
  net.sent.length = 0;
  for (const [bank, dataset] of datasets.entries()) net.input(bank, { type: 'start', dataset });
  const { inputs, seal } = net.run().output(0, 'sealed').at(-1)!;
  expect([inputs.length, seal.commit.slot]).toEqual([4, { view: 0, index: 0 }]);
  const first = net
    .packets('commitment')
    .map(({ message }) => symbolCounts(message.sketch.symbols, true)!.length);
  return { first: [...new Set(first)], asked: net.packets('sketch-request').length };
}

describe('the first sketch', () => {
  it('shrinks and grows with the differences of the epoch before, and a wrong guess costs a request', () => {
    const net = new Net(four);
    expect(epoch(net, datasetsWith(1))).toEqual({ first: [113], asked: 0 });
    expect(epoch(net, datasetsWith(1))).toEqual({ first: [32], asked: 0 });
    expect(epoch(net, datasetsWith(80))).toEqual({ first: [32], asked: 3 });
    expect(epoch(net, datasetsWith(80))).toEqual({ first: [294], asked: 0 });
  });

  it('does not cover rows twice after an epoch without a base, in which both banks claimed each', () => {
    const net = new Net(four);
    epoch(net, datasetsWith(80));
    expect(epoch(net, datasetsWith(80))).toEqual({ first: [294], asked: 0 });
  });

  it('is accepted by a restarted leader that has forgotten the differences that determined its length', () => {
    const net = new Net(four);
    epoch(net, datasetsWith(80));
    const chain = net.banks[0]!.next;
    const index = chain.schedule[0]!;
    net.banks[index] = new Bank({
      ...four,
      index,
      secrets: four.secrets[index]!,
      chain,
      bases: net.bases[index]!,
    });
    expect(epoch(net, datasetsWith(320))).toEqual({ first: [540], asked: 3 });
  });

  it('has at most one symbol per four records, however large the previous difference was', () => {
    const net = new Net(four);
    epoch(net, datasetsWith(500));
    expect(epoch(net, datasetsWith(1)).first).toEqual([600]);
  });

  it('is not signed again in another length after a restart', () => {
    const net = new Net(four).start().run().start().run(100);
    const { from } = net.packets('commitment').at(-1)!;
    net.restart(from);
    net.post({ ...net.packets('new-view').at(-1)!, to: from });
    net.run();
    expect(net.output(from, 'sealed')).toHaveLength(2);
    expect(net.outputs.flat().filter(({ type }) => type === 'evidence' || type === 'refused')).toEqual([]);
  });
});

describe('a bank that has far fewer records than the leader', () => {
  const small = () => new Net(four).leader(1);
  const uneven = () => datasetsWith(0).with(small(), sampleDataset({}, 20));

  it('sends a list of its items if that is smaller than the symbols', () => {
    const net = new Net(four);
    expect(epoch(net, uneven()).asked).toBe(1);
    expect(net.packets('sketch').map(({ message }) => message.symbols.length)).toEqual([20 * 24]);
  });

  it.each<[string, (list: Uint8Array) => Uint8Array]>([
    ['an item fewer', (list) => list.subarray(24)],
    ['an item twice', (list) => list.slice().copyWithin(24, 0, 24)],
    ['another version than it signed for', (list) => list.with(23, list[23]! ^ 1)],
  ])('is left out of the draft if it sends a list with %s', (_, alter) => {
    const lie = (packet: Packet): Packet[] => {
      if (packet.message.type !== 'sketch') return [packet];
      const part = { ...packet.message, symbols: alter(packet.message.symbols) };
      return [{ ...packet, message: { ...part, signature: four.sign(packet.from, sketchStatement(part)) } }];
    };
    const net = new Net(four, { datasets: uneven(), byzantine: { [small()]: lie } }).start().run(400);
    expect(net.packets('draft')[0]!.message.draft.header.inputs).toEqual(others(four, small()));
  });
});
