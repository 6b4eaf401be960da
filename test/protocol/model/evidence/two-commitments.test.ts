import { expect, it } from 'vitest';
import { commit } from '../../../../src/crypto/sharing/pedersen.js';
import { commitmentStatement } from '../../../../src/protocol/model/commitment/commitment.js';
import type { Message } from '../../../../src/protocol/wire/messages.js';
import { DELTA, dealingConsortium, Net, others, sampleDataset } from '../../fixtures/network.js';

// The first leader is honest, gets one commitment of the second leader, and loses its view to the network. The second leader
// drafts with another commitment and withholds that draft from the first, which is the only bank that can hold both.
it.each([
  ['on', 'forward'],
  ['none', 'draft-copy'],
  ['none', 'reproposal'],
] as const)(
  'two commitments are evidence with statistics %s, where the second arrives in a %s',
  async (statistics, carrier) => {
    const fixture = await dealingConsortium(4, 1, { parameters: { statistics } });
    const [observer, byzantine] = [0, 1].map((view) => new Net(fixture).leader(view)) as [number, number];
    const isLost = (to: number, message: Message): boolean => {
      if (message.type === 'draft') return message.draft.header.slot.view === 0;
      if (message.type === 'forward') return message.newView.view === 0;
      if (carrier !== 'reproposal') return false;
      // The second view prepares its value and does not decide it, so the third repeats it.
      if (message.type === 'vote') return message.phase === 'commit' && message.slot.view === 1;
      return message.type === 'draft-copy' && to === observer;
    };
    const net = new Net(fixture, {
      datasets: fixture.secrets.map(() => sampleDataset()),
      delay: ({ to, message }) => (isLost(to, message) ? null : 100),
      byzantine: {
        [byzantine]: (packet) => {
          const { to, message } = packet;
          if (message.type === 'draft' && to === observer) return [];
          if (message.type !== 'commitment' || to !== observer) return [packet];
          const other = { ...message.commitment, statistics: commit([], 1n) };
          const commitment = { ...other, signature: fixture.sign(byzantine, commitmentStatement(other)) };
          return [{ ...packet, message: { ...message, commitment } }];
        },
      },
    }).start();
    const honest = others(fixture, byzantine);
    net.run(200_000, () => net.sealed(honest)).run(DELTA);

    expect(net.sealed(honest)).toBe(true);
    expect(net.packets(carrier).some(({ to }) => to === observer)).toBe(true);
    for (const bank of honest)
      expect(net.banks[bank]!.evidence.map(({ kind, accused }) => [kind, accused])).toEqual([
        ['equivocation', byzantine],
      ]);
  },
);
