import { expect, it } from 'vitest';
import { Dataset } from '../../../src/data/records/dataset.js';
import { SketchItems } from '../../../src/protocol/model/sketch/sketch-items.js';
import { ITEM_LANES } from '../../../src/protocol/model/sketch/sketch-key.js';
import { Cursors } from '../../../src/protocol/model/sketch/sketch-mapping.js';
import { MIN_SYMBOL_LENGTH } from '../../../src/protocol/model/sketch/sketch-symbols.js';
import { draftOf, openView, testBankOf } from '../fixtures/drafting.js';
import { consortium, LEDGER, Net, others, sampleDataset } from '../fixtures/network.js';

/**
 * The leader knows the key of its view before it fixes its own records, and what it lacks stands in the table: so it
 * chooses what a bank that it leaves out has beyond the common root. Two items that are in the same symbols, of all that an inclusion request
 * has, cannot be told apart by it.
 */
it('no two keys that a leader lacks make an honest inclusion request unreadable', async () => {
  const [size, sharedSymbols] = [4000, 128];
  const fixture = await consortium(4, 1, { parameters: { statistics: 'none' } });
  const same = sampleDataset({}, size);
  const leader = new Net(fixture).leader(0);
  const [first, second, victim] = others(fixture, leader) as [number, number, number];
  const { opened } = openView(fixture);
  const { key } = testBankOf(fixture, leader, same).context.own.keyed(opened.sketchKey);
  const { table } = SketchItems.fromRecords(key, same.entries);
  const walk = new Cursors(1);
  const seen = new Map<string, number>();
  let pair: readonly number[] = [];
  for (let i = 0; i < size && pair.length === 0; i++) {
    const path: number[] = [];
    const itemHash = new Uint32Array(4);
    key.hashItem(table.lanes, i * ITEM_LANES, itemHash);
    for (walk.start(0, itemHash); walk.next[0]! < sharedSymbols; walk.advance(0)) path.push(walk.next[0]!);
    const twin = seen.get(path.join());
    if (twin !== undefined) pair = [twin, i];
    seen.set(path.join(), i);
  }
  expect(pair).toHaveLength(2);
  const lacking = Dataset.fromRecords(
    LEDGER,
    same.entries.filter((_, i) => !pair.includes(i)).map(({ values }) => [...values]),
  );
  const members = [0, 1, 2, 3].map((bank) => testBankOf(fixture, bank, bank === leader ? lacking : same));
  const inputs = [leader, first, second].sort((a, b) => a - b);
  const { forward } = draftOf(fixture, members, inputs);
  const net = new Net(fixture, { datasets: [same, same, same, same], absent: [leader] }).start();
  for (const to of [first, second, victim])
    net.post({ from: leader, to, message: { type: 'new-view', ...forward.newView } });
  net.run(500);
  for (const to of [first, second])
    net.post({ from: leader, to, message: { type: 'draft', ...forward.signedDraft } });
  net.run(8000);
  expect(net.packets('inclusion-request').length).toBe(2);
  for (const { message } of net.packets('inclusion-request'))
    expect(message.symbols.length).toBeLessThanOrEqual(sharedSymbols * MIN_SYMBOL_LENGTH);
  const attesters = net.packets('vote').filter(({ message }) => message.phase === 'prepare');
  expect(attesters.map(({ from }) => from)).toEqual([]);
  expect(net.packets('refusal').length).toBe(2);
}, 120_000);
