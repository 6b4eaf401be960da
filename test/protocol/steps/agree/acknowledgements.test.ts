import { beforeAll, describe, expect, it } from 'vitest';
import {
  type Attestations,
  AttestationTally,
  verifyAttestations,
} from '../../../../src/protocol/model/draft/attestations.js';
import {
  ACKNOWLEDGE_TIMER,
  AcknowledgementSender,
  AcknowledgementTracker,
  AWAIT_TIMER,
  ProofDeadlines,
} from '../../../../src/protocol/steps/agree/waits.js';
import { makeInclusionRequest } from '../../../../src/protocol/steps/compare/inclusion-request.js';
import { SliceStore } from '../../../../src/protocol/steps/escrow/slice-store.js';
import { acknowledgement, attestation, draftOf, type TestBank, testBankOf } from '../../fixtures/drafting.js';
import { DELTA, dealingConsortium, type Fixture, sampleDataset } from '../../fixtures/network.js';

const ALL = [0, 1, 2, 3];
const ELECTORATE = [0, 1, 2];
const TAKEN_IN = 3;
let fixture: Fixture;
let members: TestBank[];
beforeAll(async () => {
  fixture = await dealingConsortium(4, 1);
  members = ALL.map((bank) => testBankOf(fixture, bank, sampleDataset()));
});

/** A draft that takes bank 3 in. */
function taking() {
  const { decoded: partial } = draftOf(fixture, members, ELECTORATE, 0);
  const { context, commitment } = members[TAKEN_IN]!;
  return draftOf(fixture, members, ALL, 1, [makeInclusionRequest(context, partial, commitment)!]);
}

describe('a bundle of attestations', () => {
  /**
   * Returns attestations in which bank 2 lists fewer slices than the others, together with bank 3's
   * acknowledgement.
   */
  function bundle() {
    const { header } = taking().decoded.draft;
    const list = [{ dealer: TAKEN_IN, root: new Uint8Array(32).fill(1) }];
    const tally = new AttestationTally(fixture.manifest, fixture.suite, header);
    for (const bank of ELECTORATE)
      tally.add(bank, attestation(fixture, bank, header, bank === 2 ? [] : list));
    return { header, list, good: tally.bundle([acknowledgement(fixture, TAKEN_IN, header, list)])! };
  }

  it('is valid only if each acknowledgement is unaltered and signed by its bank for this draft', () => {
    const { header, list, good } = bundle();
    const verified = (change: Partial<Attestations>) =>
      verifyAttestations(fixture.manifest, fixture.suite, header, { ...good, ...change });
    const [said] = good.acknowledged as [Attestations['acknowledged'][number]];
    expect(verified({})!.agreed.holdings).toEqual(list);
    expect(verified({ acknowledged: [] })!.agreed.holdings).toEqual([]);
    const other = { ...header, slot: { view: 0, index: 2 } };
    const bad: Record<string, Attestations['acknowledged']> = {
      'an empty list in the name of its bank': [{ ...said, list: [] }],
      'no signature': [{ ...said, signature: new Uint8Array(64) }],
      'the word of another bank': [
        { ...said, signature: acknowledgement(fixture, 2, header, list).signature },
      ],
      'its word on another draft': [
        { ...said, signature: acknowledgement(fixture, TAKEN_IN, other, list).signature },
      ],
      'the word of a bank that attests': [
        { ...said, bank: 2, signature: acknowledgement(fixture, 2, header, list).signature },
      ],
      'it twice': [said, said],
      'an unknown bank': [{ ...said, bank: 4 }],
    };
    for (const [what, acknowledged] of Object.entries(bad))
      expect(verified({ acknowledged }), what).toBeNull();
  });
});

function acknowledgingOf(context: TestBank['context']): AcknowledgementSender {
  const slices = new SliceStore(context);
  return new AcknowledgementSender(context, slices, new ProofDeadlines(context, slices));
}

describe('the timeouts of a draft that includes a bank by request', () => {
  it('are 2Δ for that bank, until it says which slices it holds', () => {
    const { context } = members[TAKEN_IN]!;
    context.outbox.take();
    const { decoded, forward } = taking();
    acknowledgingOf(context).onDraft(decoded, forward);
    expect(context.outbox.take().timers).toEqual([{ id: `${ACKNOWLEDGE_TIMER}1`, after: 2 * DELTA }]);
  });

  it('are 4Δ for the other banks: Δ to forward the draft, that bank’s 2Δ, and Δ for its acknowledgement', () => {
    const { context } = members[1]!;
    context.outbox.take();
    new AcknowledgementTracker(context, () => false).begin(taking().decoded.draft.header, [TAKEN_IN]);
    const [timer, ...none] = context.outbox.take().timers;
    expect(none).toEqual([]);
    expect(timer!.id.startsWith(AWAIT_TIMER)).toBe(true);
    expect(timer!.after).toBe(4 * DELTA);
  });

  it('are none where nobody is asked', () => {
    const { context } = members[1]!;
    context.outbox.take();
    new AcknowledgementTracker(context, () => false).begin(
      draftOf(fixture, members, ALL, 0).decoded.draft.header,
      [],
    );
    expect(context.outbox.take().timers).toEqual([]);
  });

  it('do not begin anew when the draft is seen again, and lose no acknowledgement', () => {
    const { context } = members[1]!;
    const { header } = taking().decoded.draft;
    const awaiting = new AcknowledgementTracker(context, () => false);
    awaiting.begin(header, [TAKEN_IN]);
    const said = acknowledgement(fixture, TAKEN_IN, header);
    expect(awaiting.add(said)).toBeNull();
    context.outbox.take();
    awaiting.begin(header, [TAKEN_IN]);
    expect(context.outbox.take().timers).toEqual([]);
    expect(awaiting.received(header)).toEqual([said]);
  });
});

describe('an acknowledgement', () => {
  it('is not replaced by a later one from the same bank', () => {
    const { context } = members[1]!;
    const { header } = taking().decoded.draft;
    const awaiting = new AcknowledgementTracker(context, () => false);
    awaiting.begin(header, [TAKEN_IN]);
    const first = acknowledgement(fixture, TAKEN_IN, header);
    awaiting.add(first);
    awaiting.add(acknowledgement(fixture, TAKEN_IN, header, [{ dealer: 1, root: new Uint8Array(32) }]));
    expect(awaiting.received(header)).toEqual([first]);
  });

  it('is resent once to each bank that forwards the draft, but only after it was broadcast', () => {
    const member = testBankOf(fixture, TAKEN_IN, sampleDataset());
    const { decoded, forward } = taking();
    const acknowledging = acknowledgingOf(member.context);
    const said = () =>
      member.sent().flatMap(({ to, message }) => (message.type === 'acknowledgement' ? [to] : []));
    acknowledging.onDraft(decoded, forward);
    acknowledging.answer(1, decoded, forward);
    expect(said()).toEqual([]);
    acknowledging.onTimer(`${ACKNOWLEDGE_TIMER}1`);
    expect(said().sort()).toEqual(ALL);
    for (let i = 0; i < 3; i++) acknowledging.answer(1, decoded, forward);
    acknowledging.answer(2, decoded, forward);
    expect(said()).toEqual([1, 2]);
  });
});
