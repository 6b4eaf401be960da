import { beforeAll, expect, it } from 'vitest';
import { EvidencePool } from '../../../src/protocol/bank/evidence-pool.js';
import { checkEvidence } from '../../../src/protocol/model/evidence/evidence.js';
import type { Evidence } from '../../../src/protocol/model/evidence/format.js';
import type { BankContext } from '../../../src/protocol/steps/shared/context.js';
import { testBankOf } from '../fixtures/drafting.js';
import { consortium, type Fixture, Net } from '../fixtures/network.js';
import { proofOf } from '../fixtures/slice-evidence-fixture.js';
import { dealers, lying } from '../fixtures/slice-fixture.js';

let fixture: Fixture;
beforeAll(async () => {
  fixture = await consortium(4, 1);
});

/** Two votes of a bank in one place. */
function equivocation(accused: number): Evidence {
  const signed = (fill: number) => {
    const slot = { view: 0, index: 0 };
    const statement = { type: 'commit', epoch: 0, slot, body: new Uint8Array(32).fill(fill) } as const;
    return { statement, signature: fixture.sign(accused, statement) };
  };
  return { kind: 'equivocation', accused, first: signed(1), second: signed(2) };
}

it('evidence is broadcast once, unless it is of a kind that every bank finds by itself', async () => {
  const context = BANK();
  const accusations = new EvidencePool(context);
  const opened = await junkDealt(1);
  accusations.accuse(opened);
  accusations.sendProof(1, 2);
  expect(context.outbox.take().send).toEqual([]);
  expect(accusations.isProven(1)).toBe(true);
  accusations.accuse(equivocation(2));
  expect(context.outbox.take().send.map(({ to }) => to)).toEqual([1, 2, 3]);
  accusations.accuse(equivocation(1));
  accusations.accuse(equivocation(2));
  expect(context.outbox.take().send).toEqual([]);
});

it('evidence that every bank finds by itself is not accepted from peers, which could inflate its size', async () => {
  const fixture = await dealers(4, 1, 'none');
  const { context } = testBankOf(fixture, 0);
  const accusations = new EvidencePool(context);
  const evidence = await junkDealt(1);
  checkEvidence(fixture.manifest, evidence, fixture.suite);
  context.outbox.take();
  accusations.onEvidence(1, evidence);
  expect(accusations.isProven(1)).toBe(false);
  expect(context.outbox.take()).toMatchObject({ send: [], persist: [] });
});

it('evidence that a Byzantine bank shows to one honest bank reaches all honest banks', async () => {
  for (const n of [4, 7, 10]) {
    const f = (n - 1) / 3;
    const fixture = await consortium(n, f);
    const signed = (fill: number) => {
      const slot = { view: 0, index: 0 };
      const statement = { type: 'commit', epoch: 0, slot, body: new Uint8Array(32).fill(fill) } as const;
      return { statement, signature: fixture.sign(n - 1, statement) };
    };
    const evidence: Evidence = {
      kind: 'equivocation',
      accused: n - 1,
      first: signed(1),
      second: signed(2),
    };
    // The Byzantine banks are the last f banks, in one row of the ring; and f banks with honest ones between them.
    for (const byzantineBanks of [
      Array.from({ length: f }, (_, i) => n - 1 - i),
      Array.from({ length: f }, (_, i) => n - 1 - 2 * i),
    ]) {
      const banks = Array.from({ length: n }, (_, self) => testBankOf(fixture, self).context);
      const accusations = banks.map((context) => new EvidencePool(context));
      const honest = [...banks.keys()].filter((bank) => !byzantineBanks.includes(bank));
      const first = honest[honest.length - 1]!;
      const told = new Map<number, number>();
      const queue = [{ from: n - 1, to: first }];
      for (let next = queue.shift(); next; next = queue.shift()) {
        const { from, to } = next;
        told.set(to, (told.get(to) ?? 0) + 1);
        if (byzantineBanks.includes(to)) continue;
        accusations[to]!.onEvidence(from, evidence);
        for (const sent of banks[to]!.outbox.take().send) queue.push({ from: to, to: sent.to });
      }
      for (const bank of honest) expect(accusations[bank]!.isProven(n - 1), `${bank} of ${n}`).toBe(true);
      for (const [, times] of told) expect(times).toBeLessThanOrEqual(f + 2);
    }
  }
});

it('a bank that was down when a proof spread gets it when it catches up, once from each peer', () => {
  const net = new Net(fixture);
  const [finder, away, accused] = [net.leader(0), net.leader(2), net.leader(3)];
  net.crash(away);
  net.post({ from: accused, to: finder, message: { type: 'evidence', evidence: equivocation(accused) } });
  net.start().run();
  const received = () => net.packets('evidence').filter(({ to }) => to === away).length;
  net.restart(away, null);
  net.run(10_000);
  expect(net.banks[away]!.evidence.map((each) => each.accused)).toEqual([accused]);
  const before = received();
  net.restart(away, null);
  net.run(10_000);
  expect([net.banks[away]!.evidence.length, received()]).toEqual([1, before]);
});

it('a proof that is known or false is not passed on', () => {
  const context = BANK();
  const accusations = new EvidencePool(context);
  accusations.onEvidence(3, equivocation(1));
  expect(context.outbox.take().send.map(({ to }) => to)).toEqual([2]);
  accusations.onEvidence(2, equivocation(1));
  const { first } = equivocation(2) as Extract<Evidence, { kind: 'equivocation' }>;
  const refusal = accusations.onEvidence(3, { kind: 'equivocation', accused: 2, first, second: first });
  expect(refusal).toBe('EVIDENCE_INVALID');
  expect(context.outbox.take().send).toEqual([]);
});

/** Proof of slices that open to junk. */
async function junkDealt(accused: number): Promise<Evidence> {
  const fixture = await dealers(4, 1, 'none');
  return { ...proofOf(fixture, lying(fixture, { payload: () => new Uint8Array(50) }))!, accused };
}

const BANK = (): BankContext => testBankOf(fixture, 0).context;
