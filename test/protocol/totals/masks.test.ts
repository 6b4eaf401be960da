import fc from 'fast-check';
import { beforeAll, describe, expect, it } from 'vitest';
import { add, commit } from '../../../src/crypto/sharing/pedersen.js';
import { areMasksDue, NO_MASKING, nextMasking } from '../../../src/protocol/consortium/masking.js';
import type { Draft } from '../../../src/protocol/drafts/draft.js';
import { type MaskContext, maskedStatistics, partnersOf } from '../../../src/protocol/totals/masks.js';
import {
  consortium,
  type Fixture,
  type Letter,
  ledger,
  Net,
  type NetOptions,
  others,
} from '../fixtures/network.js';

let five: Fixture;
/** Two epochs without a fault, and the draft of the second. */
let calm: Net;
let draft: Draft;
beforeAll(async () => {
  five = await consortium(5, 1);
  calm = epochs(five, 2);
  draft = calm.letters('draft').at(-1)!.message.draft;
});

function epochs(fixture: Fixture, count: number, options: NetOptions = {}): Net {
  const net = new Net(fixture, options);
  for (let epoch = 0; epoch < count; epoch++) net.start().run();
  return net;
}
const statisticsOf = (net: Net, bank = 0) => net.output(bank, 'sealed').map(({ statistics }) => statistics);
const sharedIn = (net: Net) => [
  ...new Set(
    net
      .letters('slices')
      .filter(({ message }) => message.envelope.share)
      .map(({ message }) => message.epoch),
  ),
];

describe('totals under masks', () => {
  it('are those that sharing gives, from the second epoch on, without slices', () => {
    const [shared, masked] = statisticsOf(calm);
    expect(masked).toEqual(shared);
    expect(masked!.totals.slice(0, 2)).toEqual([120n, 5n * 2760n - 100n + 35n]);
    expect(calm.letters('slices').every(({ message }) => message.epoch === 0)).toBe(true);
  });

  it('stand beside slices of disputed records, which have no shares', () => {
    const net = epochs(five, 2, { datasets: others(five).map((bank) => ledger({ 3: bank })) });
    const [shared, masked] = statisticsOf(net);
    expect([masked, sharedIn(net)]).toEqual([shared, [0]]);
    expect(net.output(0, 'sealed')[1]!.seal.agreed).toMatchObject({ holdings: { length: 5 }, summed: [] });
  });

  it('are not used where the manifest says `shared`, nor among fewer than f + 3', async () => {
    const net = epochs(await consortium(4, 1, { parameters: { totals: 'shared' } }), 2);
    expect([sharedIn(net), net.letters('summand')]).toEqual([[0, 1], []]);
    expect(epochs(await consortium(2, 0), 2).letters('summand')).toEqual([]);
  });

  it.each<[string, (scalars: readonly bigint[]) => (readonly bigint[])[]]>([
    ['nothing', () => []],
    ['no figures', () => [[]]],
    ['another sum', (scalars) => [scalars.with(1, 1n)]],
    ['another blinding, and then the right one', (scalars) => [scalars.with(-1, 1n), scalars]],
  ])('are lost when a bank sends %s; nothing is shared instead, but two epochs on', (_, alter) => {
    const lie = ({ message, ...letter }: Letter): Letter[] =>
      (message.type === 'summand'
        ? alter(message.scalars).map((scalars) => ({ ...message, scalars }))
        : [message]
      ).map((each) => ({ ...letter, message: each }));
    const net = epochs(five, 4, { byzantine: { [calm.leader(1)]: lie } });
    expect(statisticsOf(net).map(Boolean)).toEqual([true, false, expect.any(Boolean), true]);
    expect(sharedIn(net)).toEqual([0, 3]);
  });

  it('are true or none whatever the leader tells, and the chain is the same with and without', () => {
    const [deceived, padded, ignored, served] = others(five, calm.leader(0));
    const lie = (letter: Letter): Letter[] => {
      const { message, to } = letter;
      if (message.type !== 'totals' || to === served) return [letter];
      const scalars = to === padded ? message.scalars.toSpliced(-1, 0, 0n) : message.scalars.with(1, 1n);
      return to === ignored ? [] : [{ ...letter, message: { ...message, scalars } }];
    };
    const net = epochs(five, 2, { byzantine: { [calm.leader(0)]: lie } });
    expect([deceived, padded, ignored, served].map((bank) => statisticsOf(net, bank)[1])).toEqual([
      null,
      null,
      null,
      statisticsOf(calm)[1],
    ]);
    for (const bank of net.banks) expect(bank!.next).toEqual(calm.banks[0]!.next);
  });

  it('cannot be chosen by a leader that takes the points of the others from its own', () => {
    const leader = calm.leader(0);
    const lie = (letter: Letter): Letter[] => {
      const { message } = letter;
      if (message.type !== 'totals') return [letter];
      const shift = message.scalars.slice(1).map(() => 1n);
      const points = message.points.with(leader, add(message.points[leader]!, commit(shift, 1n)));
      return [
        { ...letter, message: { ...message, points, scalars: message.scalars.map((each) => each + 1n) } },
      ];
    };
    // It learns them when its own is agreed, and is held to that one.
    for (const point of calm.letters('totals')[0]!.message.points)
      expect(draft.commitments.map(({ statistics }) => statistics)).not.toContainEqual(point);
    expect(statisticsOf(epochs(five, 2, { byzantine: { [leader]: lie } }), calm.leader(1))[1]).toBeNull();
  });

  it('are over the inputs, when a bank of the epoch before is gone', () => {
    const away = calm.leader(4);
    let isGone = false;
    const net = epochs(five, 1, { delay: ({ from }) => (isGone && from === away ? null : 100) });
    isGone = true;
    net.start().run();
    expect(statisticsOf(net, calm.leader(0)).map((each) => each!.banks.length)).toEqual([5, 4]);
    expect(sharedIn(net)).toEqual([0]);
  });

  it('are taken for as long as the epoch lasts: a leader may be busy with its result for longer than they are waited for', () => {
    const { delta } = five.manifest.parameters;
    const delays: Record<string, number> = { summand: 5 * delta, result: 6 * delta };
    const net = epochs(five, 2, { delay: ({ message }) => delays[message.type] ?? 100 });
    expect(statisticsOf(net)).toEqual(statisticsOf(calm));
  });

  it('leave no bank while the inputs are only prepared', () => {
    const delay = ({ message }: Letter) =>
      message.type === 'vote' && message.phase === 'commit' && message.epoch === 1 && message.slot.view === 0
        ? null
        : 100;
    const net = epochs(five, 2, { delay });
    const types = net.sent.map(({ message }) => message.type);
    expect(types).toContain('repeat');
    expect(types.indexOf('summand')).toBeGreaterThan(types.indexOf('repeat'));
    expect(statisticsOf(net)).toEqual(statisticsOf(calm));
  });
});

describe('masks', () => {
  const holding = (committed: number): MaskContext => {
    const own = {
      statistics: () => ({ values: [0n, 0n, 0n], blinding: 0n }),
      statisticsCommitment: () => calm.letters('totals')[0]!.message.points[committed],
    } as unknown as MaskContext['own'];
    return { manifest: five.manifest, self: 0, secrets: five.secrets[0]!, own };
  };

  it('repeat after a restart, and in no other place, epoch or draft', () => {
    const masks = [{}, {}, { epoch: 2 }, { inputs: [0, 1, 2, 3] }].flatMap((change) =>
      maskedStatistics(holding(0), { ...draft, header: { ...draft.header, ...change } }),
    );
    expect(new Set(masks).size).toBe(3 * 4);
  });

  it('never cover other figures than those of the agreed Commitment', () => {
    expect(maskedStatistics(holding(1), draft)).toEqual([]);
  });

  it('join all banks that are left without any f + 1, for every f and set of up to 12 banks', () => {
    for (let size = 3; size <= 12; size++)
      for (let faults = 0; faults <= Math.min(size - 3, (size - 1) / 2); faults++) {
        const banks = Array.from({ length: size }, (_, i) => 2 * i);
        for (let gone = 0; gone < 2 ** size; gone++) {
          const left = banks.filter((_, i) => !((gone >> i) & 1));
          if (size - left.length > faults + 1) continue;
          const reached = new Set(left.slice(0, 1));
          for (const bank of reached)
            for (const partner of partnersOf(banks, bank, faults))
              if (left.includes(partner)) reached.add(partner);
          expect(reached.size).toBe(left.length);
        }
      }
  });

  it('are given up once in 17 epochs at most, and ten times besides, whenever a liar spoils them and the next leader says so', () => {
    fc.assert(
      fc.property(fc.array(fc.nat(40), { minLength: 1, maxLength: 5 }), (waits) => {
        let [masking, lost, waited, spoilt] = [NO_MASKING, 0, 0, false];
        for (let epoch = 0; epoch < 3400; epoch++) {
          const due = areMasksDue(five.manifest, { epoch, masking });
          masking = nextMasking(masking, due ? (spoilt ? 'masked-last' : 'masked') : 'dealt');
          spoilt = due && !spoilt && waited++ === waits[lost % waits.length];
          if (spoilt) [lost, waited] = [lost + 1, 0];
        }
        return lost > 0 && lost <= 3400 / 17 + 10;
      }),
      { numRuns: 30 },
    );
  });
});
