import { expect, it } from 'vitest';
import { isAbridged } from '../../../../src/protocol/model/conflict/abridged.js';
import { matchesHeader } from '../../../../src/protocol/model/draft/draft.js';
import { dealingConsortium, Net, others, type Packet, sampleDataset } from '../../fixtures/network.js';

it('a bank that is sent a false part of a table takes the draft from another bank, and attests it in the same slot', async () => {
  const fixture = await dealingConsortium(4, 1);
  const [leader, victim] = [0, 1].map((view) => new Net(fixture).leader(view)) as [number, number];
  const lie = (packet: Packet): Packet[] => {
    const { message, to } = packet;
    if (message.type !== 'draft' || to !== victim) return [packet];
    const table = message.draft.table.with(-1, message.draft.table.at(-1)! ^ 1);
    return [{ ...packet, message: { ...message, draft: { ...message.draft, table } } }];
  };
  const datasets = others(fixture).map((bank) => sampleDataset({ [bank]: 1, [bank + 4]: 1, [bank + 8]: 1 }));
  const net = new Net(fixture, { datasets, byzantine: { [leader]: lie } });
  net.start().run();
  expect(net.packets('draft').map(({ message }) => isAbridged(message.draft.table))).toEqual([
    true,
    true,
    true,
  ]);
  expect(
    net
      .packets('forward')
      .map(({ to, message }) => to === victim && matchesHeader(message.signedDraft.draft)),
  ).toEqual([true, true, true]);
  expect(net.output(victim, 'sealed')[0]!.seal.commit.slot).toEqual({ view: 0, index: 0 });
});

it('signers of a result rebuild the full seal from a compact seal, and refuse a false aggregate signature', async () => {
  const fixture = await dealingConsortium(4, 1);
  const calm = new Net(fixture).start().run();
  const { seal } = calm.packets('seal')[0]!.message;
  expect(calm.packets('compact-seal').map(({ to }) => calm.output(to, 'sealed')[0]!.seal)).toEqual([
    seal,
    seal,
  ]);
  const { signature } = seal.commit;
  const lie = (packet: Packet): Packet[] => [
    packet.message.type === 'compact-seal'
      ? { ...packet, message: { ...packet.message, signature } }
      : packet,
  ];
  const net = new Net(fixture, { byzantine: { [calm.leader(0)]: lie } }).start().run();
  for (const bank of others(fixture))
    expect(net.output(bank, 'sealed')[0]!.seal.signature).not.toEqual(signature);
});
