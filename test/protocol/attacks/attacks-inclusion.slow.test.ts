import { beforeAll, describe, expect, it } from 'vitest';
import { ballotStatement } from '../../../src/consortium/consensus/certificate.js';
import { lastSlotIndex } from '../../../src/consortium/signing/slot.js';
import { acknowledgementStatement } from '../../../src/protocol/model/draft/attestations.js';
import type { MessageOf } from '../../../src/protocol/wire/messages.js';
import {
  DELTA,
  dealingConsortium,
  type Fixture,
  Net,
  type NetOptions,
  others,
  type Packet,
  sampleDataset,
} from '../fixtures/network.js';

let four: Fixture;
let seven: Fixture;
beforeAll(async () => {
  four = await dealingConsortium(4, 1);
  seven = await dealingConsortium(7, 2);
});

const leaderOf = (fixture: Fixture): number => new Net(fixture).leader(0);
const isAttestation = ({ message }: Packet): boolean => message.type === 'vote' && message.holdings !== null;
const slotOf = (packet: Packet): number => (packet.message.type === 'vote' ? packet.message.slot.index : -1);

/** Runs an epoch in which these banks lie, and expects the honest leader of view 0 to end it in that view. */
function expectEnded(fixture: Fixture, attackers: readonly number[], options: NetOptions): Net {
  const net = new Net(fixture, options).start();
  const honest = others(fixture, ...attackers);
  net.run(400 * DELTA, () => net.sealed(honest));
  expect(net.sealed(honest)).toBe(true);
  for (const bank of honest) {
    const { slot } = net.output(bank, 'agreed')[0]!;
    expect(slot.view).toBe(0);
    expect(slot.index).toBeLessThanOrEqual(lastSlotIndex(fixture.manifest.faults));
    for (const each of honest) expect(net.output(bank, 'sealed')[0]!.inputs).toContain(each);
  }
  return net;
}

describe('a Byzantine bank that does not attest', () => {
  const mute = (packet: Packet): boolean => isAttestation(packet);
  /** Alters an acknowledgement and signs it again. */
  const resaid = (fixture: Fixture, packet: Packet, change: object): Packet => {
    const said = { ...(packet.message as MessageOf<'acknowledgement'>), ...change };
    const signature = fixture.sign(packet.from, acknowledgementStatement(said));
    return { ...packet, message: { ...said, signature } };
  };
  /** The slices of one honest bank never reach another, so that attestations differ and the agreed slices are proposed. */
  const lossy =
    (fixture: Fixture, attacker: number) =>
    ({ from, to, message }: Packet): number | null => {
      const [dealer, lacking] = others(fixture, leaderOf(fixture), attacker) as [number, number];
      return message.type === 'slices' && from === dealer && to === lacking ? null : 100;
    };

  it('is included by its inclusion request, and cannot stall the epoch with false acknowledgements', () => {
    const leader = leaderOf(four);
    const attacker = others(four, leader)[0]!;
    const observer = others(four, leader, attacker)[0]!;
    const dealers = (list: readonly number[]) => ({
      holdings: list.map((dealer) => ({ dealer, root: new Uint8Array(32) })),
    });
    const lies: Record<string, (packet: Packet) => Packet[]> = {
      nothing: () => [],
      'to one bank only': (packet) => (packet.to === observer ? [packet] : []),
      'to all but the leader': (packet) => (packet.to === leader ? [] : [packet]),
      'a list of made-up roots': (packet) => [resaid(four, packet, dealers([0, 1, 2, 3]))],
      'another list to everybody': (packet) => [resaid(four, packet, dealers([packet.to]))],
      'another draft to the leader': (packet) =>
        packet.to === leader ? [resaid(four, packet, { draftDigest: new Uint8Array(32) })] : [packet],
    };
    for (const lie of Object.values(lies)) {
      const net = expectEnded(four, [attacker], {
        delay: lossy(four, attacker),
        byzantine: {
          [attacker]: (packet) => {
            if (mute(packet)) return [];
            return packet.message.type === 'acknowledgement' ? lie(packet) : [packet];
          },
        },
      });
      expect(net.packets('proposal').length).toBeGreaterThan(0);
      const { inputs } = net.output(leader, 'sealed')[0]!;
      expect(inputs).toEqual([0, 1, 2, 3]);
    }
  });

  it('cannot delay an honest leader’s decision beyond 28Δ, even with an accomplice and delays of almost Δ', () => {
    const leader = leaderOf(seven);
    const [left, mute, observer] = others(seven, leader) as [number, number, number];
    // One is left out and objects to one bank, the other attests nothing and acknowledges to one bank: each just in time.
    const late = (packet: Packet): Packet[] => {
      const { type } = packet.message;
      if (packet.from === left && type === 'commitment') return [];
      if (packet.from === mute && isAttestation(packet)) return [];
      if (type === 'inclusion-request' || type === 'acknowledgement')
        return packet.to === observer ? [packet] : [];
      return [packet];
    };
    let decided = 0;
    const net = expectEnded(seven, [left, mute], {
      delay: ({ from, message }, now) => {
        if (message.type === 'certificate' && message.certificate.phase === 'commit') decided ||= now;
        return DELTA - 1 + (from === mute && message.type === 'acknowledgement' ? 2 * DELTA - 1 : 0);
      },
      byzantine: { [left]: late, [mute]: late },
    });
    const drafts = net.packets('draft').filter(({ to }) => to === observer);
    const proposals = net.packets('proposal').filter(({ to }) => to === observer);
    expect(drafts.map(({ message }) => message.draft.header.includedByRequest)).toEqual([[], [left]]);
    for (const { message } of proposals)
      expect(message.attestations.nonAttesters.map(({ commitment }) => commitment.bank)).toEqual([mute]);
    expect(proposals.map(({ message }) => message.attestations.acknowledged.length)).toEqual([0, 1, 2]);
    expect(decided / DELTA).toBeGreaterThan(15);
    expect(decided / DELTA).toBeLessThan(28);
    expect(net.output(leader, 'sealed')[0]!.inputs).toEqual([0, 1, 2, 3, 4, 5, 6]);
  });
});

describe('a Byzantine bank that tries to make an honest leader propose two values at once', () => {
  /**
   * Returns an omitted bank's refusal, which reaches the leader too late for it to object to its own draft.
   */
  const refusalWith = (net: Net, attacker: number, leader: number): Packet[] => {
    const request = kept.get(net)?.message as MessageOf<'inclusion-request'> | undefined;
    if (!request) return [];
    const { slot } = request;
    const nothing = { certificate: null, acknowledgements: [] };
    const message = {
      type: 'refusal',
      epoch: 0,
      slot,
      ...nothing,
      inclusionRequests: [{ ...request, opening: [] }],
    } as const;
    return [{ from: attacker, to: leader, message }];
  };
  const kept = new Map<Net, Packet>();
  /** Says nothing while it is asked, and keeps its inclusion request. */
  const leftOut = (packet: Packet, net: Net): Packet[] | null => {
    if (packet.message.type === 'inclusion-request') kept.set(net, packet);
    return ['inclusion-request', 'commitment'].includes(packet.message.type) ? [] : null;
  };

  it('cannot stall the view by objecting to a draft that all have attested', () => {
    const leader = leaderOf(four);
    const attacker = others(four, leader)[0]!;
    expectEnded(four, [attacker], {
      // The others hear of the certificate after the next draft, should there be one.
      delay: ({ to, message }) => (message.type === 'certificate' && to !== attacker ? DELTA - 1 : 1),
      byzantine: {
        [attacker]: (packet, net) => {
          const { message } = packet;
          if (message.type === 'proposal-notice') return refusalWith(net, attacker, leader);
          return leftOut(packet, net) ?? [packet];
        },
      },
    });
  });

  it('cannot stall the view by attesting a draft after the next one is proposed', () => {
    const leader = leaderOf(seven);
    const [left, late, far] = others(seven, leader) as [number, number, number];
    let first: Packet | null = null;
    const net = expectEnded(seven, [left, late], {
      delay: ({ to, message }) => (message.type === 'certificate' && to !== far ? DELTA - 1 : 1),
      byzantine: {
        [left]: (packet, each) => {
          if (each.now > 3 * DELTA && isAttestation(packet)) return [];
          return leftOut(packet, each) ?? [packet];
        },
        [late]: (packet, each) => {
          if (packet.message.type === 'slices' && packet.message.slot.index === 1 && first) {
            const held = first;
            first = null;
            return [held, packet];
          }
          if (!isAttestation(packet)) return [packet];
          if (slotOf(packet) > 0) return [];
          first = packet;
          return refusalWith(each, left, leader);
        },
      },
    });
    expect(net.packets('draft').some(({ message }) => message.draft.header.slot.index === 1)).toBe(true);
  });
});

describe('Byzantine banks that vote for nothing and show late which slices they hold', () => {
  /** Each shows it to the leader alone, in a refusal. */
  const refusing = (packet: Packet, leader: number): Packet[] => {
    const { message } = packet;
    if (message.type === 'vote' && message.phase === 'prepare') return [];
    if (message.type !== 'acknowledgement') return [packet];
    if (packet.to !== leader) return [];
    const nothing = { certificate: null, inclusionRequests: [] };
    const { epoch, slot } = message;
    return [
      { ...packet, message: { type: 'refusal', epoch, slot, ...nothing, acknowledgements: [message] } },
    ];
  };

  it('cause only one further proposal of the agreed slices, not one each', () => {
    const leader = leaderOf(seven);
    const [first, second] = others(seven, leader) as [number, number];
    const proposed: number[] = [];
    expectEnded(seven, [first, second], {
      delay: ({ from, to, message }, now) => {
        if (message.type === 'proposal' && to === first) proposed.push(now);
        // Each comes just before the last vote for what was proposed before.
        if (message.type === 'refusal')
          return proposed[0]! + (from === first ? 6 * DELTA - 15 : 8 * DELTA - 20) - now;
        return DELTA - 1;
      },
      byzantine: {
        [first]: (packet) => refusing(packet, leader),
        [second]: (packet) => refusing(packet, leader),
      },
    });
    expect(proposed.length).toBe(2);
  });

  it('do not cost the last proposal the vote of a bank that receives the previous proposal after it', () => {
    const leader = leaderOf(seven);
    const [first, second, slow] = others(seven, leader) as [number, number, number];
    const net = expectEnded(seven, [first, second], {
      delay: ({ to, message }) =>
        message.type === 'proposal' && to === slow && message.attestations.acknowledged.length === 0
          ? DELTA - 1
          : 1,
      byzantine: {
        [first]: (packet) => refusing(packet, leader),
        [second]: (packet) => refusing(packet, leader).filter(({ message }) => message.type !== 'refusal'),
      },
    });
    expect(net.packets('proposal').filter(({ to }) => to === slow).length).toBe(2);
  });
});

describe('a Byzantine bank that sends a refusal', () => {
  /** Two votes for two values, which prove their bank faulty. */
  const contradictions = (fixture: Fixture, bank: number, to: number): Packet[] =>
    [1, 2].map((fill) => {
      const ballot = {
        phase: 'commit',
        epoch: 0,
        slot: { view: 0, index: 0 },
        value: new Uint8Array(32).fill(fill),
        electorate: null,
      } as const;
      const signature = fixture.sign(bank, ballotStatement(ballot, fixture.manifest.size));
      return { from: bank, to, message: { type: 'vote', ...ballot, holdings: null, signature } };
    });
  const refusal = (vote: Packet, net: Net, about: number): Packet => {
    const { slot } = vote.message as MessageOf<'vote'>;
    const { commitment } = net.packets('commitment').find(({ from }) => from === about)!.message;
    const signature = new Uint8Array(64);
    const request = {
      epoch: 0,
      slot,
      commitment,
      dataRoot: new Uint8Array(32),
      rows: [],
      symbols: new Uint8Array(0),
      signature,
    };
    return {
      ...vote,
      message: {
        type: 'refusal',
        epoch: 0,
        slot,
        certificate: null,
        inclusionRequests: [{ ...request, opening: [] }],
        acknowledgements: [],
      },
    };
  };

  it('in its own name after it is proven faulty does not keep the leader waiting', () => {
    const leader = leaderOf(four);
    const attacker = others(four, leader)[0]!;
    const net = expectEnded(four, [attacker], {
      byzantine: {
        [attacker]: (packet, each) =>
          isAttestation(packet) && packet.to === leader
            ? [...contradictions(four, attacker, leader), refusal(packet, each, attacker)]
            : isAttestation(packet)
              ? []
              : [packet],
      },
    });
    expect(net.output(leader, 'evidence').map(({ evidence }) => evidence.accused)).toEqual([attacker]);
  });

  it('in the name of another bank that is proven faulty does not keep the leader waiting', () => {
    const leader = leaderOf(seven);
    const [first, second] = others(seven, leader) as [number, number];
    const net = expectEnded(seven, [first, second], {
      byzantine: {
        [first]: (packet) =>
          isAttestation(packet) && packet.to === leader && slotOf(packet) === 0
            ? [...contradictions(seven, first, leader), packet]
            : [packet],
        [second]: (packet, each) =>
          isAttestation(packet) ? (packet.to === leader ? [refusal(packet, each, first)] : []) : [packet],
      },
    });
    expect(net.output(leader, 'evidence').map(({ evidence }) => evidence.accused)).toEqual([first]);
  });
});

describe('a bank whose records differ much', () => {
  it('is an input nevertheless: a partial draft that leaves it out is not attested', () => {
    const leader = leaderOf(four);
    const victim = others(four, leader)[0]!;
    const net = expectEnded(four, [], {
      datasets: [0, 1, 2, 3].map((bank) => sampleDataset({}, bank === victim ? 300 : 24)),
      delay: ({ from, message }) => (from === victim && message.type === 'commitment' ? null : 100),
    });
    expect(net.output(leader, 'sealed')[0]!.inputs).toEqual([0, 1, 2, 3]);
  });
});
