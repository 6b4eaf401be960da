import { expect, it } from 'vitest';
import { draftDigest, proposalStatement } from '../../../src/protocol/model/draft/draft.js';
import { dealingConsortium, Net, others } from '../fixtures/network.js';

it.each(['none', 'on'] as const)(
  'a leader that shows one input another draft is proven faulty, though the others are a quorum; statistics: %s',
  async (statistics) => {
    const fixture = await dealingConsortium(4, 1, { parameters: { statistics } });
    const leader = new Net(fixture).leader(0);
    const honest = others(fixture, leader);
    const net = new Net(fixture, {
      byzantine: {
        [leader]: (packet) => {
          const { message } = packet;
          if (message.type !== 'draft' || packet.to !== honest[0]) return [packet];
          const commonRoot = message.draft.header.commonRoot.map((byte) => byte ^ 1);
          const header = { ...message.draft.header, commonRoot };
          const signature = fixture.sign(leader, proposalStatement(0, header.slot, draftDigest(header)));
          return [{ ...packet, message: { ...message, draft: { ...message.draft, header }, signature } }];
        },
      },
    }).start();
    net.run(200_000, () => net.sealed(honest));
    expect(net.sealed(honest)).toBe(true);
    for (const bank of honest)
      expect(net.output(bank, 'evidence').map(({ evidence }) => evidence.accused)).toEqual([leader]);
  },
);
