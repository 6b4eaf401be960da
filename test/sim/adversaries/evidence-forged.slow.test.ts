import { describe, expect, it } from 'vitest';
import { ballotStatement } from '../../../src/consortium/consensus/certificate.js';
import { isConcordatError } from '../../../src/errors/error.js';
import { commitmentIn, dealerVersions } from '../../../src/protocol/model/draft/decoded-draft.js';
import { checkEvidence, type EvidenceError } from '../../../src/protocol/model/evidence/evidence.js';
import type { Delivery, Evidence, OpenedProof } from '../../../src/protocol/model/evidence/format.js';
import { badShares } from '../../../src/protocol/model/evidence/slice-evidence.js';
import { dispersalShape } from '../../../src/protocol/model/slices/slice-check.js';
import { slicesRoot, slicesStatement } from '../../../src/protocol/model/slices/slice-header.js';
import { headerOf } from '../../../src/protocol/steps/escrow/slice-store.js';
import type { Message, MessageOf } from '../../../src/protocol/wire/messages.js';
import { flipBit, otherScalar } from '../../../src/sim/adversaries/toolkit/attack-steps.js';
import { decodeDraft } from '../../../src/sim/adversaries/toolkit/drafts.js';
import { deliveryOf } from '../../protocol/fixtures/slice-evidence-fixture.js';
import { type Attacker, type ObservedSimulation, runCell, suite } from '../guarantees/observed-simulation.js';

const run = (strategy: string): ObservedSimulation =>
  runCell({ banks: 4, seed: 1, mix: [strategy], statistics: 'sharing', leads: false });

/** Why evidence is refused, `accepted` when it is not. */
function verdict({ manifest }: ObservedSimulation, evidence: Evidence): string {
  try {
    checkEvidence(manifest, evidence, suite);
    return 'accepted';
  } catch (error) {
    if (!isConcordatError(error)) throw error;
    return (error.detail as EvidenceError).reason;
  }
}

const heardOf = <T extends Message['type']>({ received }: Attacker, type: T) =>
  received.flatMap(({ from, message }) =>
    message.type === type ? [{ from, message: message as MessageOf<T> }] : [],
  );

// One Byzantine bank listened to a whole run and asked for slices; all that the slander is made of was sent to it.
const seen = run('beggar');
const { manifest, honest, byzantine } = seen;
const attacker = byzantine[0]!;
const { sign } = attacker.context!;
const decoded = decodeDraft(attacker.context!, heardOf(attacker, 'draft')[0]!.message.draft)!;
const dealt = heardOf(attacker, 'slices').filter(({ from }) => honest.includes(from));
const [{ from: victim, message: dealing }, { from: other }] = [dealt[0]!, dealt.at(-1)!];

/** Returns the signed data on which any evidence against a dealer rests, here for an honest dealer. */
const proofOf = (bank: number) => {
  const { message } = dealt.find(({ from }) => from === bank)!;
  const slices = {
    header: headerOf(decoded, bank, message.dispersal),
    signature: message.dispersal.signature,
  };
  return { accused: bank, slices };
};
const released = heardOf(attacker, 'release').flatMap(({ message }) =>
  message.slices.flatMap(({ dealer, slice }) => (dealer === victim ? [slice] : [])),
);
const opened = [...new Map([dealing.envelope.slice!, ...released].map((s) => [s.index, s])).values()]
  .sort((a, b) => a.index - b.index)
  .slice(0, dispersalShape(manifest).k);
const proof: OpenedProof = { ...proofOf(victim), claims: dealerVersions(decoded, victim), opened };

describe('evidence forged against an honest bank from all that a Byzantine bank received in a run', () => {
  it('precondition: the victim dealt records and they were opened', () => {
    expect(victim).not.toBe(other);
    expect(proof.claims.items.length).toBeGreaterThan(0);
    expect(opened).toHaveLength(dispersalShape(manifest).k);
    expect(seen.evidence).toEqual([]);
  });

  it('of bad shares is refused: the envelope is in order, or not the one that was signed', () => {
    const { envelope } = dealing;
    const delivery = deliveryOf(attacker.bank, envelope);
    const forged = (shown: Delivery | null) => verdict(seen, badShares(proof.slices, shown));
    expect(forged(null)).toBe('no-fault');
    expect(forged(delivery)).toBe('no-fault');
    expect(forged({ ...delivery, receiver: other })).toBe('signature');
    expect(forged({ ...delivery, share: delivery.share.map(otherScalar) })).toBe('signature');
    expect(forged({ ...delivery, share: [] })).toBe('signature');
  });

  it.each(['bad-slices', 'false-attestation'] as const)(
    'of %s is refused, whatever slices it shows',
    (kind) => {
      const forged = (change: Partial<OpenedProof>) => verdict(seen, { kind, ...proof, ...change });
      const [first, ...rest] = opened;
      expect(forged({})).toBe('no-fault');
      expect(forged({ opened: [{ ...first!, fragment: flipBit(first!.fragment) }, ...rest] })).toBe(
        'incomplete',
      );
      expect(forged({ opened: [{ ...first!, share: otherScalar(first!.share) }, ...rest] })).not.toBe(
        'accepted',
      );
      expect(forged({ opened: rest })).toBe('wrong-count');
      expect(forged({ claims: dealerVersions(decoded, other) })).toBe('other-claims');
      expect(forged({ claims: { ...proof.claims, items: proof.claims.items.slice(1) } })).toBe(
        'other-claims',
      );
      const header = { ...proof.slices.header, commitment: commitmentIn(decoded, other) };
      for (const signature of [proof.slices.signature, sign(slicesStatement(header))])
        expect(forged({ slices: { header, signature } })).toBe('signature');
    },
  );

  it('of two headers is refused: nobody else can sign the second', () => {
    const { slices } = proof;
    const first = { statement: slicesStatement(slices.header), signature: slices.signature };
    const root = flipBit(slicesRoot(slices.header));
    const statement = slicesStatement({ epoch: slices.header.epoch, slot: slices.header.slot, root });
    const forged = (signature: Uint8Array) =>
      verdict(seen, { kind: 'equivocation', accused: victim, first, second: { statement, signature } });
    expect(forged(slices.signature)).toBe('signature');
    expect(forged(sign(statement))).toBe('signature');
    expect(verdict(seen, { kind: 'equivocation', accused: victim, first, second: first })).toBe(
      'not-in-conflict',
    );
  });

  it('of two votes is refused: both phases of one slot, or a vote that it did not cast', () => {
    const voter = runCell({ banks: 4, seed: 1, mix: ['replay'], statistics: 'none', leads: true });
    const leading = voter.byzantine[0]!;
    const vote = heardOf(leading, 'vote').find(({ from }) => voter.honest.includes(from))!;
    const statement = ballotStatement(vote.message, 4);
    const other = ballotStatement({ ...vote.message, value: flipBit(vote.message.value) }, 4);
    const first = { statement, signature: vote.message.signature };
    for (const signature of [vote.message.signature, leading.context!.sign(other)])
      expect(
        verdict(voter, {
          kind: 'equivocation',
          accused: vote.from,
          first,
          second: { statement: other, signature },
        }),
      ).toBe('signature');
  });
});

describe('the proof of a guilty bank', () => {
  it.each([
    ['bad-shares', 'bad-shares', 'not-its-own'],
    ['corrupt-slices', 'bad-slices', 'not-its-own'],
    ['false-attestation', 'false-attestation', 'not-its-own'],
    ['split-slices', 'equivocation', 'signature'],
    ['double-vote', 'equivocation', 'signature'],
    ['equivocate', 'equivocation', 'signature'],
  ])('of %s does not pass for one of an honest bank', (strategy, kind, reason) => {
    const guilty = run(strategy);
    const [evidence] = guilty.evidence;
    expect(evidence?.kind).toBe(kind);
    expect(verdict(guilty, evidence!)).toBe('accepted');
    for (const accused of guilty.honest) expect(verdict(guilty, { ...evidence!, accused })).toBe(reason);
  });

  it.each([
    ['corrupt-slices', 'false-attestation'],
    ['false-attestation', 'bad-slices'],
  ] as const)('of %s does not pass for %s', (strategy, kind) => {
    const guilty = run(strategy);
    expect(verdict(guilty, { ...(guilty.evidence[0] as Evidence & OpenedProof), kind })).toBe('no-fault');
  });
});
