import { beforeAll, describe, expect, it } from 'vitest';
import type { MessageOf } from '../../../src/protocol/wire/messages.js';
import { dealingConsortium, type Fixture, Net, type NetOptions, others } from '../fixtures/network.js';

/**
 * The leader signs only a draft's header. The signature does not cover the draft's parts or its inclusion
 * requests, so a bank that forwards a draft can change them.
 */
let four: Fixture;
beforeAll(async () => {
  four = await dealingConsortium(4, 1);
});

type Forward = MessageOf<'forward'>;
const rubbish: Record<string, (forward: Forward) => Forward> = {
  'another table': (forward) => changed(forward, { table: new Uint8Array(9) }),
  'no commitments': (forward) => changed(forward, { commitments: [] }),
  'symbols that are not its': (forward) => changed(forward, { symbols: new Uint8Array(40) }),
};
function changed(forward: Forward, parts: object): Forward {
  return {
    ...forward,
    signedDraft: { ...forward.signedDraft, draft: { ...forward.signedDraft.draft, ...parts } },
  };
}

/** A Byzantine bank that shows every draft at once to all but its leader, its parts changed; all within Δ, its own messages fastest. */
function spoiled(change: (forward: Forward) => Forward) {
  const leader = new Net(four).leader(0);
  const attacker = others(four, leader)[0]!;
  let open: MessageOf<'new-view'> | null = null;
  const options: NetOptions = {
    delay: ({ from, to }) => (from === attacker || to === attacker ? 1 : 900),
    onStep: (bank, input) => {
      if (bank !== attacker || input.type !== 'message') return;
      const message = four.decode(input.bytes);
      if (message.type === 'new-view') open = message;
      if (message.type !== 'draft' || !open || message.draft.header.slot.view !== open.view) return;
      const [{ type: _, ...opened }, { type: __, ...draft }] = [open, message];
      const forward = change({
        type: 'forward',
        newView: opened,
        signedDraft: draft,
        wantsAcknowledgement: false,
      });
      for (const to of others(four, attacker, input.from)) net.post({ from: attacker, to, message: forward });
    },
    byzantine: {
      [attacker]: (packet) => (['new-view', 'draft'].includes(packet.message.type) ? [] : [packet]),
    },
  };
  const net: Net = new Net(four, options);
  return { net, leader, attacker, honest: others(four, attacker) };
}

describe("a Byzantine bank that passes on an honest leader's draft with other parts before the draft comes", () => {
  for (const [what, change] of Object.entries(rubbish))
    it(`cannot keep the others from attesting it: ${what}`, () => {
      const { net, leader, honest } = spoiled(change);
      net.start();
      net.run(200_000, () => net.sealed(honest));
      expect(net.sealed(honest)).toBe(true);
      expect(net.output(leader, 'agreed')[0]!.slot).toEqual({ view: 0, index: 0 });
    });
});

describe('a leader that strips the inclusion requests from the draft that it sends to the requesting bank', () => {
  it('cannot keep that bank’s dispersal out of the agreed slices', () => {
    const leader = new Net(four).leader(0);
    const victim = others(four, leader)[0]!;
    const net = new Net(four, {
      delay: ({ from, to, message }) =>
        from === victim && to === leader && message.type === 'commitment' ? null : 100,
      byzantine: {
        [leader]: (packet) => {
          const { message } = packet;
          if (message.type !== 'draft' || packet.to !== victim || message.inclusionRequests.length === 0)
            return [packet];
          return [{ ...packet, message: { ...message, inclusionRequests: [] } }];
        },
      },
    }).start();
    const honest = others(four, leader);
    net.run(200_000, () => net.sealed(honest));
    expect(net.sealed(honest)).toBe(true);
    const { seal } = net.output(honest[1]!, 'sealed')[0]!;
    expect(seal.header.inputs).toEqual([0, 1, 2, 3]);
    expect(seal.header.includedByRequest).toEqual([victim]);
    expect(seal.agreed.holdings.map(({ dealer }) => dealer)).toContain(victim);
  });
});
