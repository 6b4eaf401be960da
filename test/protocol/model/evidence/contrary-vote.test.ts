import { describe, expect, it } from 'vitest';
import {
  type Ballot,
  ballotStatement,
  certifiedBallot,
} from '../../../../src/consortium/consensus/certificate.js';
import { checkEvidence } from '../../../../src/protocol/model/evidence/evidence.js';
import type { ContraryVote } from '../../../../src/protocol/model/evidence/format.js';
import { consortium, Net, others, type Packet } from '../../fixtures/network.js';

const fixture = await consortium(4, 1, { parameters: { statistics: 'none' } });
const { manifest, suite } = fixture;
const leader = new Net(fixture).leader(0);
const [byzantine, confidant] = others(fixture, leader) as [number, number];

/** An epoch in which one bank attests something else to one other, which hears that after so many milliseconds. */
function split(after: number, signer = byzantine): Net {
  const isLie = ({ from, to, message }: Packet) =>
    from === byzantine && to === confidant && message.type === 'vote' && message.phase === 'prepare';
  const lie = (packet: Packet): Packet[] => {
    if (!isLie(packet) || packet.message.type !== 'vote') return [packet];
    const vote = { ...packet.message, value: new Uint8Array(32) };
    return [{ ...packet, message: { ...vote, signature: fixture.sign(signer, ballotStatement(vote, 4)) } }];
  };
  return new Net(fixture, {
    byzantine: { [byzantine]: lie },
    delay: (packet) => (isLie(packet) ? after : 100),
  })
    .start()
    .run();
}

describe('a vote against a certificate that names its bank', () => {
  it.each([100, 900])('proves it faulty to everybody, before or after the certificate: %i ms', (after) => {
    const net = split(after);
    for (const bank of others(fixture, byzantine))
      expect(net.banks[bank]!.evidence).toMatchObject([{ kind: 'contrary-vote', accused: byzantine }]);
  });

  it('proves nothing without that bank’s signature', () => {
    expect(split(100, leader).banks.flatMap(({ evidence }) => evidence)).toEqual([]);
  });

  it('is refused with any part changed', () => {
    const proof = split(100).banks[leader]!.evidence[0] as ContraryVote;
    const { certificate } = proof;
    const voted = (change: Partial<Ballot>) => {
      const statement = ballotStatement({ ...certifiedBallot(certificate), ...change }, 4);
      return { vote: { statement, signature: fixture.sign(byzantine, statement) } };
    };
    const value = new Uint8Array(32).fill(1);
    checkEvidence(manifest, { ...proof, ...voted({ value }) }, suite);
    const forgeries: [Partial<ContraryVote>, string][] = [
      [{ accused: leader }, 'signature'],
      [{ certificate: { ...certificate, value } }, 'signature'],
      [{ certificate: { ...certificate, signers: [0, 1, 2, 3, 200] } }, 'signature'],
      [{ certificate: { ...certificate, signers: others(fixture, byzantine) } }, 'no-fault'],
      [voted({}), 'not-in-conflict'],
      [voted({ value, epoch: 1 }), 'not-in-conflict'],
      [voted({ value, phase: 'commit' }), 'not-in-conflict'],
      [voted({ value, slot: { view: 0, index: 1 } }), 'not-in-conflict'],
    ];
    for (const [change, reason] of forgeries)
      expect(() => checkEvidence(manifest, { ...proof, ...change }, suite)).toThrow(reason);
  });
});
