import { expect, it } from 'vitest';
import { genesisChain } from '../../../../src/consortium/manifest/chain.js';
import { newViewStatement, seedVrfInput } from '../../../../src/protocol/model/draft/new-view.js';
import { dealingConsortium, Net, others } from '../../fixtures/network.js';
import { otherProof } from '../../fixtures/other-proof.js';

it('a leader that sends two different new-view messages is proven faulty once a bank sees both', async () => {
  const fixture = await dealingConsortium(4, 1);
  const leader = new Net(fixture).leader(0);
  const [victim] = others(fixture, leader);
  const net = new Net(fixture, {
    byzantine: {
      [leader]: (packet) => {
        const { message, to } = packet;
        if (message.type !== 'new-view' || to !== victim) return [packet];
        const input = seedVrfInput(fixture.manifest, genesisChain(fixture.manifest), 0);
        const open = { ...message, proof: otherProof(fixture.secrets[leader]!.vrf, input) };
        return [{ ...packet, message: { ...open, signature: fixture.sign(leader, newViewStatement(open)) } }];
      },
    },
  });
  net.start().run();
  const accused = others(fixture, leader).flatMap((bank) =>
    net.output(bank, 'evidence').map(({ evidence }) => evidence.accused),
  );
  expect(new Set(accused)).toEqual(new Set([leader]));
  expect(net.sealed(others(fixture, leader))).toBe(true);
});
