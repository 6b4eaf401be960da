import { beforeAll, describe, expect, it } from 'vitest';
import { toHex } from '../../../../src/crypto/encoding/bytes.js';
import type { Dataset } from '../../../../src/data/records/dataset.js';
import { commitmentStatement } from '../../../../src/protocol/model/commitment/commitment.js';
import type { DecodedDraft } from '../../../../src/protocol/model/draft/decoded-draft.js';
import { InclusionTracker } from '../../../../src/protocol/steps/compare/inclusion.js';
import { makeInclusionRequest } from '../../../../src/protocol/steps/compare/inclusion-request.js';
import type { InclusionRequest } from '../../../../src/protocol/wire/messages.js';
import { inclusionRequestStatement } from '../../../../src/protocol/wire/statements.js';
import { draftOf, type TestBank, testBankOf } from '../../fixtures/drafting.js';
import { consortium, type Fixture, sampleDataset } from '../../fixtures/network.js';

const N = 7;
const X = 6;
const WITHOUT = [0, 1, 2, 3, 4, 5];
const WITH = [0, 1, 2, 3, 4, 5, 6];
let fixture: Fixture; // n = 7, f = 2, q = 5: all but seven inputs are partial
beforeAll(async () => {
  fixture = await consortium(N, 2);
});

const datasetOf = (bank: number): Dataset => sampleDataset({ [bank]: 7 });

/** Bank 0 judges; bank X is left out of the draft of slot 0. */
function scene(faults: Partial<Record<number, Dataset>> = {}) {
  const members: TestBank[] = WITH.map((bank) => testBankOf(fixture, bank, faults[bank] ?? datasetOf(bank)));
  const judge = members[0]!;
  const inclusion = new InclusionTracker(judge.context);
  const draft = (index: number, inputs: readonly number[]) => draftOf(fixture, members, inputs, index);
  const see = (index: number, inputs: readonly number[]): DecodedDraft => {
    const { decoded, forward } = draft(index, inputs);
    inclusion.forward(decoded, forward);
    inclusion.expect(decoded);
    return decoded;
  };
  /** Returns X's inclusion request for the draft of a slot that omits it. */
  const requestOf = (index: number, inputs = WITHOUT): InclusionRequest => {
    const { decoded } = draft(index, inputs);
    return makeInclusionRequest(members[X]!.context, decoded, members[X]!.commitment)!;
  };
  const resigned = (request: InclusionRequest): InclusionRequest => ({
    ...request,
    signature: fixture.sign(request.commitment.bank, inclusionRequestStatement(request)),
  });
  const wronged = (): number[] => inclusion.wronglyLeftOut().map(({ request }) => request.commitment.bank);
  return { members, judge, inclusion, draft, see, requestOf, resigned, wronged };
}

describe('a bank that a partial draft leaves out', () => {
  it('is notified, and counts as wrongly left out once its inclusion request for that draft arrives', () => {
    const { judge, inclusion, see, requestOf, wronged } = scene();
    expect(inclusion.onRequest(X, requestOf(0))).toBeNull();
    see(0, WITHOUT);
    const shown = judge.sent().filter(({ message }) => message.type === 'omitted');
    expect(shown.map(({ to }) => to)).toEqual([X]);
    expect(wronged()).toEqual([]); // one that came before the draft is not kept: it comes again
    expect(inclusion.onRequest(X, requestOf(0))).toBeNull();
    expect(wronged()).toEqual([X]);
  });

  it('sends the same inclusion request once per slot to each bank that forwards the draft, in any order of slots', () => {
    const { members, draft } = scene();
    const { context, commitment } = members[X]!;
    const own = new InclusionTracker(context);
    const signatures = new Set<string>();
    for (const [index, from] of [
      [3, 0],
      [0, 0],
      [0, 1],
      [3, 1],
      [0, 0],
      [3, 1],
    ] as const) {
      own.answer(from, draft(index, WITHOUT).decoded, commitment);
      for (const { to, message } of members[X]!.sent()) {
        if (message.type !== 'inclusion-request') continue;
        expect([to, message.slot.index]).toEqual([from, index]);
        signatures.add(`${index}/${from}/${toHex(message.signature)}`);
      }
    }
    expect(signatures.size).toBe(4);
    expect(new Set([...signatures].map((each) => each.split('/')[2])).size).toBe(2);
  });

  it('sends no inclusion request for a draft that includes it', async () => {
    const { members, draft } = scene();
    new InclusionTracker(members[X]!.context).answer(0, draft(0, WITH).decoded, members[X]!.commitment);
    expect(members[X]!.sent()).toEqual([]);
  });

  it('is neither notified nor counted as wrongly left out if the draft has enough inputs', async () => {
    const ten = await consortium(10, 1); // q = 6, partial below 7
    const members = Array.from({ length: 10 }, (_, bank) => testBankOf(ten, bank, sampleDataset()));
    for (const [inputs, partial] of [
      [[0, 1, 2, 3, 4, 5], true],
      [[0, 1, 2, 3, 4, 5, 6], false],
    ] as const) {
      const { decoded, forward } = draftOf(ten, members, inputs, partial ? 0 : 1);
      const inclusion = new InclusionTracker(members[0]!.context);
      inclusion.forward(decoded, forward);
      inclusion.expect(decoded);
      expect(members[0]!.sent().some(({ message }) => message.type === 'omitted')).toBe(partial);
      inclusion.onRequest(9, makeInclusionRequest(members[9]!.context, decoded, members[9]!.commitment)!);
      expect(inclusion.wronglyLeftOut().map(({ request }) => request.commitment.bank)).toEqual(
        partial ? [9] : [],
      );
    }
  });

  it('counts as wrongly left out only in the slot of its inclusion request', () => {
    const { inclusion, see, requestOf, wronged } = scene();
    see(1, WITHOUT);
    inclusion.onRequest(X, requestOf(0));
    expect(wronged()).toEqual([]);
    inclusion.onRequest(X, requestOf(1));
    expect(wronged()).toEqual([X]);
    see(2, WITHOUT);
    expect(wronged()).toEqual([]);
  });
});

describe('an inclusion request', () => {
  it('is refused unless its bank signed all of it, for this epoch', () => {
    const { members, inclusion, see, requestOf, resigned, wronged } = scene();
    see(0, WITHOUT);
    const good = requestOf(0);
    const recommitted = (change: object): InclusionRequest => {
      const commitment = { ...good.commitment, ...change };
      return {
        ...good,
        commitment: { ...commitment, signature: fixture.sign(X, commitmentStatement(commitment)) },
      };
    };
    const bad: readonly InclusionRequest[] = [
      { ...good, epoch: 1 },
      recommitted({ epoch: 1 }),
      { ...good, commitment: { ...good.commitment, bank: 7 } },
      { ...good, commitment: { ...good.commitment, bank: 65535 } },
      { ...good, commitment: { ...good.commitment, records: 3 } },
      { ...good, symbols: good.symbols.subarray(1) },
      { ...good, signature: new Uint8Array(64) },
      { ...good, signature: fixture.sign(5, inclusionRequestStatement(good)) },
    ];
    for (const request of bad) expect(inclusion.onRequest(X, request)).toBe('inclusion-request-invalid');
    for (const bank of [0, 5]) inclusion.onRequest(bank, { ...good, commitment: members[bank]!.commitment });
    inclusion.onRequest(X, { ...good, slot: { view: 0, index: 1 } });
    expect(wronged()).toEqual([]);
    expect(inclusion.onRequest(X, resigned(good))).toBeNull();
    expect(wronged()).toEqual([X]);
  });

  it('does not count if it is malformed, and two for one slot prove their bank faulty', () => {
    const { judge, inclusion, see, requestOf, resigned, wronged } = scene();
    see(0, WITHOUT);
    const good = requestOf(0);
    const cut = resigned({ ...good, symbols: good.symbols.subarray(0, 64) });
    expect(inclusion.onRequest(X, cut)).toBe('inclusion-request-malformed');
    expect(wronged()).toEqual([]);
    expect(judge.evidence).toEqual([]);
    expect(inclusion.onRequest(X, good)).toBeNull();
    expect(judge.evidence.map(({ accused }) => accused)).toEqual([X]);
  });

  it('that an attester relays counts, although its bank sent a malformed one here', () => {
    const { inclusion, see, requestOf, resigned, wronged } = scene();
    see(0, WITHOUT);
    const good = requestOf(0);
    inclusion.onRequest(X, resigned({ ...good, symbols: good.symbols.subarray(0, 64) }));
    inclusion.onRequest(X, good);
    expect(wronged()).toEqual([]);
    inclusion.onRequest(WITHOUT[1]!, good);
    expect(wronged()).toEqual([X]);
  });

  it('with another commitment than the bank made proves it faulty', () => {
    const { judge, inclusion, see, requestOf } = scene();
    see(0, WITHOUT);
    inclusion.onRequest(X, requestOf(0));
    const other = testBankOf(fixture, X, sampleDataset({ 9: 9 }));
    const { decoded } = draftOf(fixture, scene().members, WITHOUT, 1);
    see(1, WITHOUT);
    expect(
      inclusion.onRequest(X, makeInclusionRequest(other.context, decoded, other.commitment)!),
    ).toBeNull();
    expect(judge.evidence.map(({ accused }) => accused)).toEqual([X]);
  });
});

describe('a draft that includes a bank by its inclusion request', () => {
  it('is shown to the bank, and fits with that inclusion request and no other', () => {
    const { members, judge, inclusion, requestOf, resigned } = scene();
    const good = requestOf(0);
    const { decoded, forward } = draftOf(fixture, members, WITH, 1, [good]);
    inclusion.forward(decoded, forward);
    expect(judge.sent().map(({ to, message }) => [to, message.type])).toEqual([[X, 'forward']]);
    expect(inclusion.matchesRequests(decoded, [good])).toBe(true);
    const other = testBankOf(fixture, X, sampleDataset({ 9: 9 }));
    const { decoded: first } = draftOf(fixture, members, WITHOUT, 0);
    const bad: Record<string, readonly InclusionRequest[]> = {
      none: [],
      'one too many': [good, good],
      'of other records': [makeInclusionRequest(other.context, first, other.commitment)!],
      'with the commitment of other records': [resigned({ ...good, commitment: other.commitment })],
      'of another bank': [{ ...good, commitment: members[5]!.commitment }],
      unsigned: [{ ...good, signature: new Uint8Array(64) }],
      'of another view': [resigned({ ...good, slot: { view: 1, index: 0 } })],
      'of another epoch': [resigned({ ...good, epoch: 1 })],
      'with too few symbols': [resigned({ ...good, symbols: good.symbols.subarray(0, 64) })],
    };
    for (const [what, requests] of Object.entries(bad))
      expect(inclusion.matchesRequests(decoded, requests), what).toBe(false);
  });

  it('still matches the same request in later slots, after rows were added or removed', () => {
    const { members, inclusion, requestOf } = scene();
    const good = requestOf(0, [0, 1, 2, 3, 4]);
    for (const inputs of [WITH, [0, 1, 2, 3, 6], [1, 2, 3, 4, 5, 6]]) {
      const { decoded } = draftOf(fixture, members, inputs, 3, [good]);
      expect(inclusion.matchesRequests(decoded, [good]), `${inputs}`).toBe(inputs.includes(0));
    }
  });
});
