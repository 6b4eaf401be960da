import { ballotStatement } from '../../../src/consortium/consensus/certificate.js';
import { compareSlots } from '../../../src/consortium/signing/slot.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { draftDigest, proposalStatement } from '../../../src/protocol/model/draft/draft.js';
import { newViewStatement } from '../../../src/protocol/model/draft/new-view.js';
import type { Evidence } from '../../../src/protocol/model/evidence/format.js';
import type { SignedStatement } from '../../../src/protocol/model/evidence/signed-statement.js';
import { resultStatement } from '../../../src/protocol/model/seal/seal.js';
import { headerOf } from '../../../src/protocol/steps/escrow/slice-store.js';
import type { Message } from '../../../src/protocol/wire/messages.js';
import { sketchRequestStatement, sketchStatement } from '../../../src/protocol/wire/statements.js';
import { type AttackContext, defineAdversary } from '../../../src/sim/adversaries/adversary.js';
import { honestBanks } from '../../../src/sim/adversaries/toolkit/attack-steps.js';
import { decodeDraft, trackDrafts } from '../../../src/sim/adversaries/toolkit/drafts.js';

/** Returns strategies that accuse honest banks with false evidence. */
export function accusationStrategies() {
  /**
   * Creates a strategy that sends the evidence from `proofOf`, once, to all honest banks except the accused.
   */
  const accuser = (name: string, proofOf: (context: AttackContext) => Evidence | null) =>
    defineAdversary({
      name,
      attack: (outgoing, context) => {
        const { memory, encode } = context;
        const evidence = memory.has('accused') ? null : proofOf(context);
        if (!evidence) return outgoing;
        memory.set('accused', true);
        const bytes = encode({ type: 'evidence', evidence });
        const receivers = honestBanks(context).filter((bank) => bank !== evidence.accused);
        return [...outgoing, ...receivers.map((to) => ({ to, bytes }))];
      },
    });

  const slander = accuser('slander', (context) => {
    const { bank, manifest, random, input } = context;
    if (input.type !== 'message') return null;
    const accused = random.pick(honestBanks(context));
    const signed = () => {
      const ballot = {
        phase: 'prepare',
        epoch: bank.chain.epoch,
        slot: { view: 0, index: 0 },
        value: random.bytes(32),
        electorate: null,
      } as const;
      return { statement: ballotStatement(ballot, manifest.size), signature: random.bytes(96) };
    };
    return { kind: 'equivocation', accused, first: signed(), second: signed() };
  });

  /** Presents an honest bank's header with a commitment that the bank never made. */
  const slanderBySlices = accuser('slander-by-slices', (context) => {
    const { received, input, accomplices } = context;
    const drafts = trackDrafts([], context);
    if (received?.type !== 'slices' || input.type !== 'message' || accomplices.includes(input.from))
      return null;
    for (const draft of drafts.values()) {
      const { slot } = draft.header;
      if (slot.view !== received.slot.view || slot.index !== received.slot.index) continue;
      const decoded = decodeDraft(context, draft);
      if (!decoded?.dealers.includes(input.from)) continue;
      const header = headerOf(decoded, input.from, received.dispersal);
      const forged = { ...header, commitment: new Uint8Array(32).fill(7) };
      return {
        kind: 'bad-shares',
        accused: input.from,
        slices: { header: forged, signature: received.dispersal.signature },
        delivery: null,
      };
    }
    return null;
  });

  /** Presents an honest leader's valid new-view message as evidence. */
  const slanderByProof = accuser('slander-by-proof', ({ received, input, accomplices }) => {
    if (received?.type !== 'new-view' || input.type !== 'message' || accomplices.includes(input.from))
      return null;
    const signed = { statement: newViewStatement(received), signature: received.signature };
    return { kind: 'bad-proof', accused: input.from, newView: signed };
  });

  /** Returns the signed statement in a received message, or null if it has none that evidence can use. */
  const signedIn = (received: Message | null, size: number): SignedStatement | null => {
    if (received?.type === 'draft') {
      const { header } = received.draft;
      const statement = proposalStatement(header.epoch, header.slot, draftDigest(header));
      return { statement, signature: received.signature };
    }
    if (received?.type === 'commitment')
      return { statement: sketchStatement(received.sketch), signature: received.sketch.signature };
    if (received?.type === 'result')
      return { statement: resultStatement(received.epoch, received), signature: received.signature };
    if (received?.type === 'sketch-request')
      return { statement: sketchRequestStatement(received), signature: received.signature };
    return received?.type === 'vote'
      ? { statement: ballotStatement(received, size), signature: received.signature }
      : null;
  };

  /**
   * Creates a strategy that claims an equivocation. `pairs` builds the two statements from those that an
   * honest bank signed.
   */
  const slanderByPairs = (
    name: string,
    pairs: (
      latest: SignedStatement,
      earlier: SignedStatement | undefined,
      context: AttackContext,
    ) => [SignedStatement, SignedStatement] | null,
  ) =>
    accuser(name, (context) => {
      const { received, input, memory, accomplices, manifest } = context;
      if (input.type !== 'message' || accomplices.includes(input.from)) return null;
      const signed = signedIn(received, manifest.size);
      if (!signed) return null;
      const name = `${input.from}/${signed.statement.type}`;
      const earlier = memory.get(name) as SignedStatement | undefined;
      memory.set(name, signed);
      const pair = pairs(signed, earlier, context);
      return pair && { kind: 'equivocation', accused: input.from, first: pair[0], second: pair[1] };
    });

  const byPairs = {
    /** Presents statements from two different epochs or slots. */
    'slander-by-places': slanderByPairs('slander-by-places', (one, other) => {
      if (!other || one.statement.type === 'symbols') return null;
      const [{ slot, epoch }, past] = [one.statement, other.statement];
      const elsewhere = epoch !== past.epoch || (slot && compareSlots(slot, past.slot!) !== 0);
      return elsewhere ? [one, other] : null;
    }),
    /** Presents two requests, of which a bank may sign any number. */
    'slander-by-requests': slanderByPairs('slander-by-requests', (one, other) =>
      other && one.statement.type === 'symbols' && toHex(one.statement.body) !== toHex(other.statement.body)
        ? [one, other]
        : null,
    ),
    /** Presents one statement twice. */
    'slander-by-one': slanderByPairs('slander-by-one', (one) => [one, one]),
    /** Presents one true statement, and another that the accuser signed itself. */
    'slander-by-half': slanderByPairs('slander-by-half', (one, _, { sign, random }) => {
      if (one.statement.type === 'symbols') return null;
      const statement = { ...one.statement, body: random.bytes(one.statement.body.length) };
      return [one, { statement, signature: sign(statement) }];
    }),
  };

  return {
    ...byPairs,
    slander,
    'slander-by-slices': slanderBySlices,
    'slander-by-proof': slanderByProof,
  };
}
