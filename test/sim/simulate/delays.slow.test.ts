import { describe, expect, it } from 'vitest';
import type { TotalsRoute } from '../../../src/consortium/manifest/parameters.js';
import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import type { Message } from '../../../src/protocol/wire/messages.js';
import { adversaries } from '../../../src/sim/adversaries/adversaries.js';
import { type Adversary, defineAdversary } from '../../../src/sim/adversaries/adversary.js';
import { generate } from '../../../src/sim/datasets/generate.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import { Random } from '../../../src/virtual/random.js';
import { CampaignConsortium } from '../../campaign/epochs/consortium.js';
import { totalsBy } from './disputed-fixture.js';

const suite = defaultSuite(await loadBls());

interface Setting {
  readonly banks: number;
  readonly statistics: TotalsRoute;
  readonly disputed?: number;
  readonly votes?: 'all' | 'leader';
  /** The strategy of one bank that does not lead. */
  readonly adversary?: Adversary;
}

/**
 * The cost of an epoch: its views, its slots, and the delays from the first new-view message until the last
 * honest bank has the commit certificate.
 */
interface Course {
  readonly delays: number;
  readonly views: number;
  readonly slots: number;
  readonly leader: number;
}

function epoch(
  { banks, statistics, disputed = 0, votes = 'leader', adversary }: Setting,
  attacker?: number,
): Course {
  const honest = Array.from({ length: banks }, (_, i) => i).filter((i) => i !== attacker);
  const faults = maxFaults(banks);
  const random = new Random(1);
  const { schema, datasets } = generate({
    banks,
    faults,
    records: 40,
    divergence: 0,
    disputed,
    honest,
    random,
  });
  const simulation = new CampaignConsortium({
    schema,
    banks: datasets.map((dataset, i) => ({ id: `bank-${i}`, dataset })),
    faults,
    adversaries: new Map(attacker === undefined || !adversary ? [] : [[attacker, adversary]]),
    network: networkPreset('synchronous', { banks }),
    suite,
    seed: 1,
    ...totalsBy(statistics),
    voteRoute: votes,
  });
  const { delays, views, slots, complete, sealed } = simulation.runEpoch();
  expect([complete, simulation.checker.violations]).toEqual([true, []]);
  const { schedule } = sealed[honest[0]!]!.seal.header;
  return { delays: Math.max(...honest.map((bank) => delays[bank]!)), views, slots, leader: schedule[0]! };
}

/** An epoch in which the adversary has a bank that does not lead the first view: the same seed, the same schedule. */
function course(setting: Setting): Omit<Course, 'leader'> {
  const { leader, ...honest } = epoch(setting);
  if (!setting.adversary) return honest;
  const { leader: _, ...found } = epoch(setting, (leader + 1) % setting.banks);
  return found;
}

/** A bank that keeps these messages back. */
const withholding = (name: string, keeps: (message: Message, to: number) => boolean): Adversary =>
  defineAdversary({
    name,
    attack: (outgoing, { decode }) => outgoing.filter(({ to, bytes }) => !keeps(decode(bytes), to)),
  });

const inOneSlot = (delays: number) => ({ delays, views: 1, slots: 1 });

describe('message delays from the new-view message to agreement, with votes to all', () => {
  it('are five where nothing is sliced, six with slices, and one more where the draft is partial', () => {
    const setting = { banks: 7, statistics: 'none', votes: 'all' } as const;
    expect(course(setting)).toEqual(inOneSlot(5));
    expect(course({ ...setting, statistics: 'leader' })).toEqual(inOneSlot(5));
    expect(course({ ...setting, statistics: 'sharing' })).toEqual(inOneSlot(6));
    expect(course({ ...setting, adversary: adversaries.silent! })).toEqual(inOneSlot(6));
  });
});

describe('message delays from the new-view message to agreement, with votes to the leader', () => {
  it('are seven where nothing is sliced', () => {
    for (const banks of [4, 6, 7]) expect(course({ banks, statistics: 'none' })).toEqual(inOneSlot(7));
  });

  it('are eight with slices: for secret-shared statistics, or for disputed keys', () => {
    expect(course({ banks: 4, statistics: 'sharing' })).toEqual(inOneSlot(8));
    for (const statistics of ['none', 'leader', 'sharing'] as const)
      expect(course({ banks: 7, statistics, disputed: 0.05 })).toEqual(inOneSlot(8));
  });

  it('are ten when banks hold different slices: what was attested is proposed in the next slot', () => {
    const adversary = withholding('partial', ({ type }, to) => type === 'slices' && to % 2 === 0);
    for (const banks of [4, 6])
      expect(course({ banks, statistics: 'sharing', adversary })).toEqual({
        delays: 10,
        views: 1,
        slots: 2,
      });
  });

  it('do not increase if a bank is silent from the start, because waiting is not a message delay', () => {
    for (const banks of [4, 6]) {
      expect(course({ banks, statistics: 'none', adversary: adversaries.silent! })).toEqual(inOneSlot(7));
      expect(course({ banks, statistics: 'sharing', adversary: adversaries.silent! })).toEqual(inOneSlot(8));
    }
  });

  it('are two more if a bank commits but does not attest, and four more with slices', () => {
    const adversary = withholding(
      'mute',
      (message) => message.type === 'vote' && message.phase === 'prepare',
    );
    // Also where five of six banks would be inputs enough: nobody drafts without it.
    for (const banks of [4, 6, 7]) {
      expect(course({ banks, statistics: 'none', adversary })).toEqual({ delays: 9, views: 1, slots: 2 });
      expect(course({ banks, statistics: 'sharing', adversary })).toEqual({
        delays: 12,
        views: 1,
        slots: 3,
      });
    }
  });

  it('are four more when a bank that was left out of a partial draft requests inclusion, and is included', () => {
    const adversary = withholding('late', ({ type }) => type === 'commitment');
    for (const banks of [4, 7]) {
      expect(course({ banks, statistics: 'none', adversary })).toEqual({ delays: 11, views: 1, slots: 2 });
      expect(course({ banks, statistics: 'sharing', adversary })).toEqual({
        delays: 12,
        views: 1,
        slots: 2,
      });
    }
    // Five of six are not a partial draft.
    expect(course({ banks: 6, statistics: 'none', adversary })).toEqual(inOneSlot(7));
  });
});
