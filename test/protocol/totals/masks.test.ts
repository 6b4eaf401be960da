import fc from 'fast-check';
import { beforeAll, describe, expect, it } from 'vitest';
import { genesisChain } from '../../../src/protocol/consortium/chain.js';
import { maskersOf, NO_MASKING, nextMasking } from '../../../src/protocol/consortium/masking.js';
import { type Draft, isWhole } from '../../../src/protocol/drafts/draft.js';
import { type MaskContext, maskedStatistics, partnersOf } from '../../../src/protocol/totals/masks.js';
import { areTotalsRight } from '../../../src/protocol/totals/totals.js';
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
  five = await consortium(5, 1, { parameters: { totals: 'masked' } });
  calm = epochs(five, 2);
  draft = calm.letters('draft').at(-1)!.message.draft;
});

function epochs(fixture: Fixture, count: number, options: NetOptions = {}): Net {
  const net = new Net(fixture, options);
  for (let epoch = 0; epoch < count; epoch++) net.start().run();
  return net;
}
const statisticsOf = (net: Net) => net.output(0, 'sealed').map(({ outcome }) => outcome!.statistics);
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

  it('are never used unless the manifest says so', async () => {
    const net = epochs(await consortium(4, 1), 2);
    expect(sharedIn(net)).toEqual([0, 1]);
    expect(net.letters('commitment').flatMap(({ message }) => message.masked)).toEqual([]);
  });

  it.each<[string, (masked: readonly bigint[]) => readonly bigint[]]>([
    ['none', () => []],
    ['another sum', (masked) => masked.with(1, 1n)],
    ['another blinding', (masked) => masked.with(-1, 1n)],
  ])('are lost when a bank sends %s; nothing is shared instead, but in the next epoch', (_, alter) => {
    const lie = (letter: Letter): Letter[] => {
      const { message } = letter;
      if (message.type !== 'commitment' || message.masked.length === 0) return [letter];
      return [{ ...letter, message: { ...message, masked: alter(message.masked) } }];
    };
    const net = epochs(five, 3, { byzantine: { [calm.leader(1)]: lie } });
    expect(statisticsOf(net).map(Boolean)).toEqual([true, false, true]);
    expect(sharedIn(net)).toEqual([0, 2]);
  });

  it('do without a bank that was no input before, and take it in again by sharing', () => {
    const away = others(five, new Net(five).leader(0)).at(-1)!;
    const delay = ({ from, message }: Letter) =>
      from === away &&
      (message.type === 'commitment' || message.type === 'amendment') &&
      message.commitment.epoch === 0
        ? null
        : 100;
    const net = epochs(five, 4, { delay });
    expect(statisticsOf(net).map((each) => each!.banks.length)).toEqual([4, 4, 5, 5]);
    expect(sharedIn(net)).toEqual([0, 2]);
  });
});

describe('a draft of an epoch of masks', () => {
  const isRight = (each: Draft, chain = calm.banks[0]!.chain) => areTotalsRight({ ...five, chain }, each);
  const over = (banks: readonly number[] | null, totals = draft.totals): Draft => ({
    ...draft,
    totals,
    header: { ...draft.header, masked: banks && { ...draft.header.masked!, banks } },
  });

  it('has the true totals or none, and is of no other epoch', () => {
    expect([draft, over([], [])].map((each) => isRight(each))).toEqual([true, true]);
    expect([draft, over([], [])].map((each) => isRight(each, genesisChain(five.manifest)))).toEqual([
      false,
      false,
    ]);
    expect(isWhole({ ...draft, totals: draft.totals.with(0, 1n) })).toBe(false);
  });

  it.each<[string, () => Draft]>([
    ['asks for shares', () => over(null, [])],
    ['has another figure', () => ({ ...draft, totals: draft.totals.with(1, 1n) })],
    ['has a figure more', () => ({ ...draft, totals: draft.totals.toSpliced(-1, 0, 0n) })],
    ['names banks and has no totals', () => ({ ...draft, totals: [] })],
    ['has totals and names nobody', () => over([])],
    ['names fewer banks', () => over([0, 1, 2, 3])],
    ['lacks a Commitment', () => ({ ...draft, commitments: draft.commitments.slice(1) })],
    [
      'has a commitment that is no point',
      () => ({
        ...draft,
        commitments: draft.commitments.map((each) => ({ ...each, statistics: new Uint8Array(32).fill(255) })),
      }),
    ],
  ])('is refused when it %s', (_, made) => {
    expect(isRight(made())).toBe(false);
  });
});

describe('masks', () => {
  it('repeat after a restart, and in no other place, epoch, chain or consortium', async () => {
    const { chain } = calm.banks[0]!;
    const own = {
      statistics: () => ({ values: [0n, 0n, 0n], blinding: 0n }),
    } as unknown as MaskContext['own'];
    const context = { manifest: five.manifest, chain, self: 0, secrets: five.secrets[0]!, own };
    const { manifest } = await consortium(5, 1, { rehearsal: true, parameters: { totals: 'masked' } });
    const changes = [
      {},
      {},
      { manifest },
      { chain: { ...chain, epoch: 2 } },
      { chain: { ...chain, parent: chain.seed } },
    ];
    expect(new Set(changes.flatMap((change) => maskedStatistics({ ...context, ...change }))).size).toBe(
      4 * 4,
    );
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

  it('cost one epoch in 17 its totals, and ten besides, whenever a liar chooses to spoil them', () => {
    fc.assert(
      fc.property(fc.array(fc.nat(40), { minLength: 1, maxLength: 5 }), (waits) => {
        let [masking, lost, waited] = [NO_MASKING, 0, 0];
        for (let epoch = 0; epoch < 3400; epoch++) {
          const spoils =
            maskersOf(five.manifest, { epoch, masking }).length > 0 &&
            waited++ === waits[lost % waits.length];
          if (spoils) [lost, waited] = [lost + 1, 0];
          masking = nextMasking(masking, others(five), spoils ? 'lost' : 'all');
        }
        return lost > 0 && lost <= 3400 / 17 + 10;
      }),
      { numRuns: 30 },
    );
  });
});
