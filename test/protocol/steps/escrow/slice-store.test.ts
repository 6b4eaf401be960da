import { expect, it } from 'vitest';
import type { CommitCertificate } from '../../../../src/consortium/consensus/certificate.js';
import { agreedValue } from '../../../../src/protocol/model/draft/draft.js';
import { SliceStore } from '../../../../src/protocol/steps/escrow/slice-store.js';
import { testBankOf } from '../../fixtures/drafting.js';
import { consortium, sampleDataset } from '../../fixtures/network.js';

it('reveals the key of no other draft than the decided one', async () => {
  const { context } = testBankOf(await consortium(4, 1), 0, sampleDataset());
  const slices = new SliceStore(context);
  const agreed = { holdings: [], summed: [] };
  const decided = new Uint8Array(32);
  const decision = { value: agreedValue(decided, agreed) } as CommitCertificate;
  expect(() => slices.reveal(decision, decided, agreed)).not.toThrow();
  expect(() => slices.reveal(decision, new Uint8Array(32).fill(1), agreed)).toThrow('invariant broken');
});
