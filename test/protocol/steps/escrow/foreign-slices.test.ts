import { beforeAll, describe, expect, it } from 'vitest';
import type { Dataset } from '../../../../src/data/records/dataset.js';
import type { DraftProposal } from '../../../../src/protocol/model/draft/draft.js';
import { slicesStatement } from '../../../../src/protocol/model/slices/slice-header.js';
import type { MessageOf } from '../../../../src/protocol/wire/messages.js';
import {
  DELTA,
  dealingConsortium,
  type Fixture,
  Net,
  others,
  type Packet,
  sampleDataset,
} from '../../fixtures/network.js';
import { headerUnder } from '../../fixtures/signed.js';

const N = 4;
let fixture: Fixture; // n = 4, f = 1, q = 3, k = 2
let datasets: Dataset[];
beforeAll(async () => {
  fixture = await dealingConsortium(N, 1, { parameters: { statistics: 'none' } });
  // Record 20 has two versions, 2 to 2: disputed, so that it is dealt and opened.
  datasets = Array.from({ length: N }, (_, i) => sampleDataset({ 20: i < 2 ? 1 : 2 }));
});

const opened = (net: Net, bank: number): boolean => net.output(bank, 'reconcile-by-rules').length > 0;

describe.each([
  ['after', 1],
  ['before', 500],
])('a dealt slice that arrives %s its draft', (_, draftDelay) => {
  /** Returns a dealer, and the refusals of a bank that gets its slice with each byte changed by `mask`. */
  function dealtWith(mask: number) {
    const leader = new Net(fixture).leader(0);
    const [dealer, bank] = others(fixture, leader) as [number, number];
    const net = new Net(fixture, {
      datasets,
      delay: ({ to, message }) => (to === bank && message.type === 'draft' ? draftDelay : 100),
      byzantine: {
        [dealer]: (packet) => {
          const { message, to } = packet;
          if (message.type !== 'slices' || to !== bank) return [packet];
          const slice = message.envelope.slice!;
          const fragment = slice.fragment.map((byte) => byte ^ mask);
          const envelope = { ...message.envelope, slice: { ...slice, fragment } };
          return [{ ...packet, message: { ...message, envelope } }];
        },
      },
    }).start();
    net.run(40 * DELTA);
    return { dealer, refused: net.output(bank, 'refused') };
  }

  it('is reported once if it is wrong', () => {
    const { dealer, refused } = dealtWith(1);
    expect(refused).toEqual([{ type: 'refused', from: dealer, code: 'wrong-slice' }]);
  });

  it('is not reported if it is right', () => {
    expect(dealtWith(0).refused).toEqual([]);
  });
});

describe('a released slice', () => {
  it('counts only if its own holder sends it, even if it is valid', () => {
    const byzantine = 0;
    const [silent, victim] = [1, 2] as const;
    let own: MessageOf<'release'> | null = null;
    const lost = ({ from, to, message }: Packet): boolean =>
      message.type === 'release' && to === victim && from !== victim && from !== byzantine;
    const net = new Net(fixture, {
      datasets,
      delay: (packet) => (lost(packet) ? null : 100),
      byzantine: {
        [byzantine]: (packet) => {
          const { message, to } = packet;
          if (message.type !== 'release' || to !== victim) return [packet];
          const { reveal: _reveal, ...release } = message;
          return own ? [{ ...packet, message: { ...release, slices: own.slices } }] : [];
        },
        // What the silent bank would give back, the Byzantine bank knows and gives back as its own.
        [silent]: (packet) => {
          if (packet.message.type === 'release' && packet.message.slices.length > 0) own = packet.message;
          return [packet];
        },
      },
    }).start();
    net.run(40 * DELTA);
    expect(own).not.toBeNull();
    const given = net.packets('release').filter(({ from, to }) => from === byzantine && to === victim);
    expect(given.length).toBeGreaterThan(0);
    expect(given.every(({ message }) => message.slices.every(({ slice }) => slice.index === silent))).toBe(
      true,
    );
    expect(opened(net, 3)).toBe(true);
    expect(opened(net, victim)).toBe(false);
  });
});

describe('a header that is shown to a bank that lacks it', () => {
  /** A bank gets no slices of one dealer, and `show` says what others show it of that dealer's header. */
  function lacking(show: (packet: Packet & { message: MessageOf<'draft-copy'> }) => MessageOf<'draft-copy'>) {
    const leader = new Net(fixture).leader(0);
    const [dealer, bank] = others(fixture, leader) as [number, number];
    const heard: string[] = [];
    const net = new Net(fixture, {
      datasets,
      delay: ({ from, to, message }) =>
        from === dealer && to === bank && message.type === 'slices' ? null : 100,
      byzantine: Object.fromEntries(
        others(fixture, bank).map((each) => [
          each,
          (packet: Packet) => {
            const { message } = packet;
            if (message.type !== 'draft-copy') return [packet];
            heard.push(`${packet.from}`);
            return [{ ...packet, message: show({ ...packet, message }) }];
          },
        ]),
      ),
    }).start();
    net.run(60 * DELTA, () => net.sealed(others(fixture)));
    return { net, bank, dealer, heard };
  }

  it('opens its slices when it is the one whose root is agreed', () => {
    const { net, bank, heard } = lacking(({ message }) => message);
    expect(heard.length).toBeGreaterThan(0);
    expect(net.sealed([bank])).toBe(true);
  });

  it('is ignored if it is unsigned or altered, even if the dealer signed the altered header', () => {
    type Part = MessageOf<'draft-copy'>['dispersals'][number]['part'];
    const longer = (part: Part): Part => ({
      ...part,
      dispersal: part.dispersal && { ...part.dispersal, length: part.dispersal.length + 1 },
    });
    const changes: ((part: Part, dealer: number, draft: DraftProposal) => Part)[] = [
      longer,
      (part) => ({ ...part, signature: new Uint8Array(64) }),
      // A second header of the dealer's own: signed, and not the one whose root is agreed.
      (part, dealer, draft) => {
        const slices = { dispersal: longer(part) } as MessageOf<'slices'>;
        const header = headerUnder(fixture, draft, dealer, slices);
        return { ...slices.dispersal, signature: fixture.sign(dealer, slicesStatement(header)) };
      },
    ];
    for (const change of changes) {
      const { net, bank, dealer, heard } = lacking(({ message }) => ({
        ...message,
        dispersals: message.dispersals.map((each) => ({
          ...each,
          part: change(each.part, each.dealer, message.contents.draft),
        })),
      }));
      expect(heard.length).toBeGreaterThan(1);
      expect(opened(net, bank)).toBe(false);
      for (const { evidence } of net.output(bank, 'evidence')) expect(evidence.accused).toBe(dealer);
    }
  });
});
