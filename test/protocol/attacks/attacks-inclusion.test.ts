import { beforeAll, describe, expect, it } from 'vitest';
import { ballotStatement } from '../../../src/protocol/consensus/certificate.js';
import { acknowledgementStatement } from '../../../src/protocol/proposal/attestations.js';
import { lastSlotIndex } from '../../../src/protocol/signing/slot.js';
import type { MessageOf } from '../../../src/protocol/wire/messages.js';
import {
  consortium,
  DELTA,
  type Fixture,
  type Letter,
  Net,
  type NetOptions,
  others,
  sampleDataset,
} from '../fixtures/network.js';

let four: Fixture;
let seven: Fixture;
beforeAll(async () => {
  four = await consortium(4, 1);
  seven = await consortium(7, 2);
});

const leaderOf = (fixture: Fixture): number => new Net(fixture).leader(0);
const isAttestation = ({ message }: Letter): boolean => message.type === 'vote' && message.holdings !== null;
const slotOf = (letter: Letter): number => (letter.message.type === 'vote' ? letter.message.slot.index : -1);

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
  const mute = (letter: Letter): boolean => isAttestation(letter);
  /** Alters an acknowledgement and signs it again. */
  const resaid = (fixture: Fixture, letter: Letter, change: object): Letter => {
    const said = { ...(letter.message as MessageOf<'acknowledgement'>), ...change };
    const signature = fixture.sign(letter.from, acknowledgementStatement(said));
    return { ...letter, message: { ...said, signature } };
  };
  /** The slices of one honest bank never reach another, so that attestations differ and the agreed slices are proposed. */
  const lossy =
    (fixture: Fixture, attacker: number) =>
    ({ from, to, message }: Letter): number | null => {
      const [dealer, lacking] = others(fixture, leaderOf(fixture), attacker) as [number, number];
      return message.type === 'slices' && from === dealer && to === lacking ? null : 100;
    };

  it('is taken in by its inclusion request, and holds nobody up whatever it acknowledges', () => {
    const leader = leaderOf(four);
    const attacker = others(four, leader)[0]!;
    const observer = others(four, leader, attacker)[0]!;
    const dealers = (list: readonly number[]) => ({
      holdings: list.map((dealer) => ({ dealer, root: new Uint8Array(32) })),
    });
    const lies: Record<string, (letter: Letter) => Letter[]> = {
      nothing: () => [],
      'to one bank only': (letter) => (letter.to === observer ? [letter] : []),
      'to all but the leader': (letter) => (letter.to === leader ? [] : [letter]),
      'a list of made-up roots': (letter) => [resaid(four, letter, dealers([0, 1, 2, 3]))],
      'another list to everybody': (letter) => [resaid(four, letter, dealers([letter.to]))],
      'another draft to the leader': (letter) =>
        letter.to === leader ? [resaid(four, letter, { draft: new Uint8Array(32) })] : [letter],
    };
    for (const lie of Object.values(lies)) {
      const net = expectEnded(four, [attacker], {
        delay: lossy(four, attacker),
        byzantine: {
          [attacker]: (letter) => {
            if (mute(letter)) return [];
            return letter.message.type === 'acknowledgement' ? lie(letter) : [letter];
          },
        },
      });
      expect(net.letters('proposal').length).toBeGreaterThan(0);
      const { inputs } = net.output(leader, 'sealed')[0]!;
      expect(inputs).toEqual([0, 1, 2, 3]);
    }
  });

  it('costs an honest leader no more time than the others do together, on links that all but break Δ', () => {
    const leader = leaderOf(seven);
    const [left, mute, observer] = others(seven, leader) as [number, number, number];
    // One is left out and objects to one bank, the other attests nothing and acknowledges to one bank: each just in time.
    const late = (letter: Letter): Letter[] => {
      const { type } = letter.message;
      if (letter.from === left && type === 'commitment') return [];
      if (letter.from === mute && isAttestation(letter)) return [];
      if (type === 'inclusion-request' || type === 'acknowledgement')
        return letter.to === observer ? [letter] : [];
      return [letter];
    };
    let decided = 0;
    const net = expectEnded(seven, [left, mute], {
      delay: ({ from, message }, now) => {
        if (message.type === 'certificate' && message.certificate.phase === 'commit') decided ||= now;
        return DELTA - 1 + (from === mute && message.type === 'acknowledgement' ? 2 * DELTA - 1 : 0);
      },
      byzantine: { [left]: late, [mute]: late },
    });
    const drafts = net.letters('draft').filter(({ to }) => to === observer);
    const proposals = net.letters('proposal').filter(({ to }) => to === observer);
    expect(drafts.map(({ message }) => message.draft.header.includedByRequest)).toEqual([[], [left]]);
    for (const { message } of proposals)
      expect(message.attestations.nonAttesters.map(({ bank }) => bank)).toEqual([mute]);
    expect(proposals.map(({ message }) => message.attestations.acknowledged.length)).toEqual([0, 1, 2]);
    expect(decided / DELTA).toBeGreaterThan(15);
    expect(decided / DELTA).toBeLessThan(28);
    expect(net.output(leader, 'sealed')[0]!.inputs).toEqual([0, 1, 2, 3, 4, 5, 6]);
  });
});

describe('a Byzantine bank that has an honest leader propose two things at once', () => {
  /**
   * Returns an omitted bank's refusal, which reaches the leader too late for it to object to its own draft.
   */
  const refusalWith = (net: Net, attacker: number, leader: number): Letter[] => {
    const request = kept.get(net)?.message as MessageOf<'inclusion-request'> | undefined;
    if (!request) return [];
    const { slot } = request;
    const nothing = { certificate: null, acknowledgements: [] };
    const message = { type: 'refusal', epoch: 0, slot, ...nothing, inclusionRequests: [request] } as const;
    return [{ from: attacker, to: leader, message }];
  };
  const kept = new Map<Net, Letter>();
  /** Says nothing while it is asked, and keeps its inclusion request. */
  const leftOut = (letter: Letter, net: Net): Letter[] | null => {
    if (letter.message.type === 'inclusion-request') kept.set(net, letter);
    return ['inclusion-request', 'commitment'].includes(letter.message.type) ? [] : null;
  };

  it('by objecting to a draft that all have attested, ends its view no later', () => {
    const leader = leaderOf(four);
    const attacker = others(four, leader)[0]!;
    expectEnded(four, [attacker], {
      // The others hear of the certificate after the next draft, should there be one.
      delay: ({ to, message }) => (message.type === 'certificate' && to !== attacker ? DELTA - 1 : 1),
      byzantine: {
        [attacker]: (letter, net) => {
          const { message } = letter;
          if (message.type === 'proposal-notice') return refusalWith(net, attacker, leader);
          return leftOut(letter, net) ?? [letter];
        },
      },
    });
  });

  it('by attesting a draft when the next one is there, ends its view no later', () => {
    const leader = leaderOf(seven);
    const [left, late, far] = others(seven, leader) as [number, number, number];
    let first: Letter | null = null;
    const net = expectEnded(seven, [left, late], {
      delay: ({ to, message }) => (message.type === 'certificate' && to !== far ? DELTA - 1 : 1),
      byzantine: {
        [left]: (letter, each) => {
          if (each.now > 3 * DELTA && isAttestation(letter)) return [];
          return leftOut(letter, each) ?? [letter];
        },
        [late]: (letter, each) => {
          if (letter.message.type === 'slices' && letter.message.slot.index === 1 && first) {
            const held = first;
            first = null;
            return [held, letter];
          }
          if (!isAttestation(letter)) return [letter];
          if (slotOf(letter) > 0) return [];
          first = letter;
          return refusalWith(each, left, leader);
        },
      },
    });
    expect(net.letters('draft').some(({ message }) => message.draft.header.slot.index === 1)).toBe(true);
  });
});

describe('Byzantine banks that vote for nothing and show late which slices they hold', () => {
  /** Each shows it to the leader alone, in a refusal. */
  const refusing = (letter: Letter, leader: number): Letter[] => {
    const { message } = letter;
    if (message.type === 'vote' && message.phase === 'prepare') return [];
    if (message.type !== 'acknowledgement') return [letter];
    if (letter.to !== leader) return [];
    const nothing = { certificate: null, inclusionRequests: [] };
    const { epoch, slot } = message;
    return [
      { ...letter, message: { type: 'refusal', epoch, slot, ...nothing, acknowledgements: [message] } },
    ];
  };

  it('have the agreed slices proposed again for as long as honest banks may refuse it, not one after the other', () => {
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
        [first]: (letter) => refusing(letter, leader),
        [second]: (letter) => refusing(letter, leader),
      },
    });
    expect(proposed.length).toBe(2);
  });

  it('do not lose a vote for the last agreed slices of a bank that hears of the one before it later', () => {
    const leader = leaderOf(seven);
    const [first, second, slow] = others(seven, leader) as [number, number, number];
    const net = expectEnded(seven, [first, second], {
      delay: ({ to, message }) =>
        message.type === 'proposal' && to === slow && message.attestations.acknowledged.length === 0
          ? DELTA - 1
          : 1,
      byzantine: {
        [first]: (letter) => refusing(letter, leader),
        [second]: (letter) => refusing(letter, leader).filter(({ message }) => message.type !== 'refusal'),
      },
    });
    expect(net.letters('proposal').filter(({ to }) => to === slow).length).toBe(2);
  });
});

describe('a Byzantine bank that refuses', () => {
  /** Two votes for two values, which prove their bank faulty. */
  const contradictions = (fixture: Fixture, bank: number, to: number): Letter[] =>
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
  const refusal = (vote: Letter, net: Net, about: number): Letter => {
    const { slot } = vote.message as MessageOf<'vote'>;
    const { commitment } = net.letters('commitment').find(({ from }) => from === about)!.message;
    const signature = new Uint8Array(64);
    const request = {
      epoch: 0,
      slot,
      commitment,
      records: new Uint8Array(32),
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
        inclusionRequests: [request],
        acknowledgements: [],
      },
    };
  };

  it('in its own name, proven faulty, does not keep its leader waiting for it', () => {
    const leader = leaderOf(four);
    const attacker = others(four, leader)[0]!;
    const net = expectEnded(four, [attacker], {
      byzantine: {
        [attacker]: (letter, each) =>
          isAttestation(letter) && letter.to === leader
            ? [...contradictions(four, attacker, leader), refusal(letter, each, attacker)]
            : isAttestation(letter)
              ? []
              : [letter],
      },
    });
    expect(net.output(leader, 'evidence').map(({ evidence }) => evidence.accused)).toEqual([attacker]);
  });

  it('in the name of another that is proven faulty does not keep its leader waiting for either', () => {
    const leader = leaderOf(seven);
    const [first, second] = others(seven, leader) as [number, number];
    const net = expectEnded(seven, [first, second], {
      byzantine: {
        [first]: (letter) =>
          isAttestation(letter) && letter.to === leader && slotOf(letter) === 0
            ? [...contradictions(seven, first, leader), letter]
            : [letter],
        [second]: (letter, each) =>
          isAttestation(letter) ? (letter.to === leader ? [refusal(letter, each, first)] : []) : [letter],
      },
    });
    expect(net.output(leader, 'evidence').map(({ evidence }) => evidence.accused)).toEqual([first]);
  });
});

describe('a bank whose records differ much', () => {
  it('is an input all the same: a partial draft that leaves it out is not attested', () => {
    const leader = leaderOf(four);
    const victim = others(four, leader)[0]!;
    const net = expectEnded(four, [], {
      datasets: [0, 1, 2, 3].map((bank) => sampleDataset({}, bank === victim ? 300 : 24)),
      delay: ({ from, message }) => (from === victim && message.type === 'commitment' ? null : 100),
    });
    expect(net.output(leader, 'sealed')[0]!.inputs).toEqual([0, 1, 2, 3]);
  });
});
