import { beforeAll, describe, expect, it } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import type { Dataset } from '../../../src/data/records/dataset.js';
import { commitmentStatement } from '../../../src/protocol/proposal/commitment.js';
import type { DecodedDraft } from '../../../src/protocol/proposal/decoded-draft.js';
import { InclusionTracker, makeInclusionRequest } from '../../../src/protocol/proposal/inclusion.js';
import type { InclusionRequest } from '../../../src/protocol/wire/messages.js';
import { inclusionRequestStatement } from '../../../src/protocol/wire/statements.js';
import { type Desk, deskOf, draftOf } from '../fixtures/drafting.js';
import { consortium, type Fixture, ledger } from '../fixtures/network.js';

const N = 7;
const X = 6;
const WITHOUT = [0, 1, 2, 3, 4, 5];
const WITH = [0, 1, 2, 3, 4, 5, 6];
let fixture: Fixture; // n = 7, f = 2, q = 5: all but seven inputs are thin
beforeAll(async () => {
  fixture = await consortium(N, 2);
});

const bookOf = (bank: number): Dataset => ledger({ [bank]: 7 });

/** Bank 0 judges; bank X is left out of the draft of slot 0. */
function scene(faults: Partial<Record<number, Dataset>> = {}) {
  const desks: Desk[] = WITH.map((bank) => deskOf(fixture, bank, faults[bank] ?? bookOf(bank)));
  const judge = desks[0]!;
  const inclusion = new InclusionTracker(judge.context);
  const draft = (index: number, inputs: readonly number[]) => draftOf(fixture, desks, inputs, index);
  const see = (index: number, inputs: readonly number[]): DecodedDraft => {
    const { read, forward } = draft(index, inputs);
    inclusion.forward(read, forward);
    inclusion.expect(read);
    return read;
  };
  /** What X says to the draft of a slot that leaves it out. */
  const amends = (index: number, inputs = WITHOUT): InclusionRequest => {
    const { read } = draft(index, inputs);
    return makeInclusionRequest(desks[X]!.context, read, desks[X]!.commitment)!;
  };
  const resigned = (amendment: InclusionRequest): InclusionRequest => ({
    ...amendment,
    signature: fixture.sign(amendment.commitment.bank, inclusionRequestStatement(amendment)),
  });
  const wronged = (): number[] =>
    inclusion.wronglyLeftOut().map(({ request: amendment }) => amendment.commitment.bank);
  return { desks, judge, inclusion, draft, see, amends, resigned, wronged };
}

describe('a bank that a thin draft leaves out', () => {
  it('is shown the draft, and is wrongly left out once its amendment of it is here', () => {
    const { judge, inclusion, see, amends, wronged } = scene();
    expect(inclusion.onRequest(amends(0))).toBeNull();
    see(0, WITHOUT);
    const shown = judge.sent().filter(({ message }) => message.type === 'forward');
    expect(shown.map(({ to }) => to)).toEqual([X]);
    expect(wronged()).toEqual([]); // one that came before the draft is not kept: it comes again
    expect(inclusion.onRequest(amends(0))).toBeNull();
    expect(wronged()).toEqual([X]);
  });

  it('answers whoever shows it a draft, once a slot and always the same, whatever slot it has seen before', () => {
    const { desks, draft } = scene();
    const { context, commitment } = desks[X]!;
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
      own.answer(from, draft(index, WITHOUT).read, commitment);
      for (const { to, message } of desks[X]!.sent()) {
        if (message.type !== 'inclusion-request') continue;
        expect([to, message.slot.index]).toEqual([from, index]);
        signatures.add(`${index}/${from}/${toHex(message.signature)}`);
      }
    }
    expect(signatures.size).toBe(4);
    expect(new Set([...signatures].map((each) => each.split('/')[2])).size).toBe(2);
  });

  it('answers nobody about a draft that has it, or has enough without it', async () => {
    const { desks, draft } = scene();
    new InclusionTracker(desks[X]!.context).answer(0, draft(0, WITH).read, desks[X]!.commitment);
    expect(desks[X]!.sent()).toEqual([]);
  });

  it('is nobody whom a draft with enough inputs leaves out', async () => {
    const ten = await consortium(10, 1); // q = 6, thin below 7
    const desks = Array.from({ length: 10 }, (_, bank) => deskOf(ten, bank, ledger()));
    for (const [inputs, thin] of [
      [[0, 1, 2, 3, 4, 5], true],
      [[0, 1, 2, 3, 4, 5, 6], false],
    ] as const) {
      const { read, forward } = draftOf(ten, desks, inputs, thin ? 0 : 1);
      const inclusion = new InclusionTracker(desks[0]!.context);
      inclusion.forward(read, forward);
      inclusion.expect(read);
      expect(desks[0]!.sent().some(({ message }) => message.type === 'forward')).toBe(thin);
      inclusion.onRequest(makeInclusionRequest(desks[9]!.context, read, desks[9]!.commitment)!);
      expect(inclusion.wronglyLeftOut().map(({ request: amendment }) => amendment.commitment.bank)).toEqual(
        thin ? [9] : [],
      );
    }
  });

  it('is not wrongly left out of a draft of another slot than it speaks of', () => {
    const { inclusion, see, amends, wronged } = scene();
    see(1, WITHOUT);
    inclusion.onRequest(amends(0));
    expect(wronged()).toEqual([]);
    inclusion.onRequest(amends(1));
    expect(wronged()).toEqual([X]);
    see(2, WITHOUT);
    expect(wronged()).toEqual([]);
  });
});

describe('an amendment', () => {
  it('is refused unless its bank signed all of it, for this epoch', () => {
    const { desks, inclusion, see, amends, resigned, wronged } = scene();
    see(0, WITHOUT);
    const good = amends(0);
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
    for (const amendment of bad) expect(inclusion.onRequest(amendment)).toBe('inclusion-request-invalid');
    for (const bank of [0, 5]) inclusion.onRequest({ ...good, commitment: desks[bank]!.commitment });
    inclusion.onRequest({ ...good, slot: { view: 0, index: 1 } });
    expect(wronged()).toEqual([]);
    expect(inclusion.onRequest(resigned(good))).toBeNull();
    expect(wronged()).toEqual([X]);
  });

  it('that is not well-formed wrongs nobody, and two of one slot prove their bank faulty', () => {
    const { judge, inclusion, see, amends, resigned, wronged } = scene();
    see(0, WITHOUT);
    const good = amends(0);
    const cut = resigned({ ...good, symbols: good.symbols.subarray(0, 64) });
    expect(inclusion.onRequest(cut)).toBe('inclusion-request-malformed');
    expect(wronged()).toEqual([]);
    expect(judge.evidence).toEqual([]);
    expect(inclusion.onRequest(good)).toBeNull();
    expect(judge.evidence.map(({ accused }) => accused)).toEqual([X]);
  });

  it('with another Commitment than the bank made proves it faulty', () => {
    const { judge, inclusion, see, amends } = scene();
    see(0, WITHOUT);
    inclusion.onRequest(amends(0));
    const other = deskOf(fixture, X, ledger({ 9: 9 }));
    const { read } = draftOf(fixture, scene().desks, WITHOUT, 1);
    see(1, WITHOUT);
    expect(inclusion.onRequest(makeInclusionRequest(other.context, read, other.commitment)!)).toBeNull();
    expect(judge.evidence.map(({ accused }) => accused)).toEqual([X]);
  });
});

describe('a draft that takes a bank in by its amendment', () => {
  it('is shown to the bank, and fits with that amendment and no other', () => {
    const { desks, judge, inclusion, amends, resigned } = scene();
    const good = amends(0);
    const { read, forward } = draftOf(fixture, desks, WITH, 1, [good]);
    inclusion.forward(read, forward);
    expect(judge.sent().map(({ to, message }) => [to, message.type])).toEqual([[X, 'forward']]);
    expect(inclusion.matchesRequests(read, [good])).toBe(true);
    const other = deskOf(fixture, X, ledger({ 9: 9 }));
    const { read: first } = draftOf(fixture, desks, WITHOUT, 0);
    const bad: Record<string, readonly InclusionRequest[]> = {
      none: [],
      'one too many': [good, good],
      'of other records': [makeInclusionRequest(other.context, first, other.commitment)!],
      'with the Commitment of other records': [resigned({ ...good, commitment: other.commitment })],
      'of another bank': [{ ...good, commitment: desks[5]!.commitment }],
      unsigned: [{ ...good, signature: new Uint8Array(64) }],
      'of another view': [resigned({ ...good, slot: { view: 1, index: 0 } })],
      'of another epoch': [resigned({ ...good, epoch: 1 })],
      'with too few symbols': [resigned({ ...good, symbols: good.symbols.subarray(0, 64) })],
    };
    for (const [what, amendments] of Object.entries(bad))
      expect(inclusion.matchesRequests(read, amendments), what).toBe(false);
  });

  it('fits in later slots with the same amendment, with rows that came since and without rows that went', () => {
    const { desks, inclusion, amends } = scene();
    const good = amends(0, [0, 1, 2, 3, 4]);
    for (const inputs of [WITH, [0, 1, 2, 3, 6], [1, 2, 3, 4, 5, 6]]) {
      const { read } = draftOf(fixture, desks, inputs, 3, [good]);
      expect(inclusion.matchesRequests(read, [good]), `${inputs}`).toBe(inputs.includes(0));
    }
  });
});
