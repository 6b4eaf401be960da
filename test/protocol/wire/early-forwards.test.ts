import { expect, it } from 'vitest';
import { genesisChain } from '../../../src/consortium/manifest/chain.js';
import type { Slot } from '../../../src/consortium/signing/slot.js';
import { EarlyMessages } from '../../../src/protocol/wire/early-messages.js';
import type { MessageOf } from '../../../src/protocol/wire/messages.js';
import { draftOf, testBankOf } from '../fixtures/drafting.js';
import { consortium, sampleDataset } from '../fixtures/network.js';

const fixture = await consortium(4, 1, { parameters: { statistics: 'none' } });
const { forward } = draftOf(
  fixture,
  [0, 1, 2, 3].map((bank) => testBankOf(fixture, bank, sampleDataset())),
  [0, 1, 2],
);
const shown = (epoch: number, slot: Slot): MessageOf<'forward'> => {
  const { draft } = forward.signedDraft;
  return {
    type: 'forward',
    wantsAcknowledgement: false,
    newView: { ...forward.newView, epoch, view: slot.view },
    signedDraft: { ...forward.signedDraft, draft: { ...draft, header: { ...draft.header, epoch, slot } } },
  };
};
const at = (view: number, index: number): Slot => ({ view, index });

/**
 * Returns the slots of those of one bank's forwarded drafts that are still buffered when the epoch begins.
 */
function left(forwards: readonly (readonly [number, Slot])[], epoch: number): Slot[] {
  const chain = genesisChain(fixture.manifest);
  const kept = new EarlyMessages();
  for (const [of, slot] of forwards) {
    const message = shown(of, slot);
    kept.add({ from: 1, encoded: fixture.encode(message) }, message, chain, null);
  }
  const slots: Slot[] = [];
  for (;;) {
    const packet = kept.take({ ...chain, epoch }, { view: 0, phase: 'active' });
    if (!packet) return slots;
    const message = fixture.decode(packet.encoded);
    if (message.type === 'forward') slots.push(message.signedDraft.draft.header.slot);
  }
}

it('of the drafts forwarded before a bank starts, only the one with the highest slot is kept, in any order of arrival', () => {
  const orders = [
    [at(0, 0), at(0, 1), at(1, 0)],
    [at(1, 0), at(0, 1), at(0, 0)],
    [at(0, 1), at(1, 0), at(0, 0)],
  ];
  for (const order of orders)
    expect(
      left(
        order.map((slot) => [0, slot]),
        0,
      ),
    ).toEqual([at(1, 0)]);
});

it('a draft of a later epoch takes the place of one of an earlier epoch, and not the other way round', () => {
  expect(left([[0, at(3, 3)], [1, at(0, 0)]], 1)).toEqual([at(0, 0)]); // biome-ignore format: one case a line
  expect(left([[1, at(0, 0)], [0, at(3, 3)]], 1)).toEqual([at(0, 0)]); // biome-ignore format: one case a line
});

it('messages are not buffered if they are more than one epoch ahead or will be resent anyway', () => {
  expect(left([[2, at(0, 0)]], 2)).toEqual([]);
  const chain = genesisChain(fixture.manifest);
  const kept = new EarlyMessages();
  const message = { type: 'want', epoch: 0, value: null, signature: new Uint8Array(64) } as const;
  kept.add({ from: 1, encoded: fixture.encode(message) }, message, chain, null);
  expect(kept.take(chain, { view: 0, phase: 'active' })).toBeUndefined();
});
