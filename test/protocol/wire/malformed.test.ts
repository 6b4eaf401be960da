import { beforeAll, describe, expect, it } from 'vitest';
import type { Message } from '../../../src/protocol/wire/messages.js';
import { dealingConsortium, type Fixture, Net, others } from '../fixtures/network.js';

let fixture: Fixture;
let net: Net;
beforeAll(async () => {
  fixture = await dealingConsortium(4, 1, { initialSymbols: 16 });
  const leader = new Net(fixture).leader(0);
  const [left, unlucky] = others(fixture, leader) as [number, number];
  // A bank is left out, requests inclusion, is brought back; slices are lost, so that lists differ and the agreed slices are proposed.
  net = new Net(fixture, {
    delay: ({ from, to, message }) =>
      (from === left && message.type === 'commitment') ||
      (to === unlucky && from === leader && message.type === 'slices')
        ? null
        : 100,
  });
  net.start().run();
});

describe('a bank', () => {
  it('refuses a draft, a repetition, a proposal and a copy whose header has no schedule, and goes on', () => {
    const to = others(fixture, net.leader(0))[0]!;
    for (const type of ['draft', 'proposal', 'forward'] as const) {
      const packet = net.packets(type)[0]!;
      for (const schedule of [[], [0], [0, 1, 2], [0, 1, 2, 3, 4], Array(256).fill(65535)]) {
        const message = structuredClone(packet.message) as unknown as {
          header: object;
          draft: { header: object };
          signedDraft: { draft: { header: object } };
        };
        if (type === 'proposal') message.header = { ...message.header, schedule };
        else if (type === 'draft') message.draft.header = { ...message.draft.header, schedule };
        else message.signedDraft.draft.header = { ...message.signedDraft.draft.header, schedule };
        const subject = new Net(fixture).start();
        subject.run(150);
        const bytes = fixture.encode(message as unknown as Message);
        const { output, send } = subject.input(to, { type: 'message', from: net.leader(0), bytes })!;
        expect(output.every((each) => each.type === 'refused')).toBe(true);
        expect(send).toEqual([]);
      }
    }
  });
});
