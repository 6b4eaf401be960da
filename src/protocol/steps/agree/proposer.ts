/**
 * Step 3, Agree, as the leader sees it. `attester.ts` is the other side, and `consortium/consensus/` has the
 * votes and locks.
 *
 * If all inputs attest the same slices, their attestations are the prepare certificate, and the leader is done
 * after its draft. The rest of this file is the slow path:
 *
 * - If the draft wrongly leaves a bank out, the leader drafts once more.
 * - If attestations differ or are missing, the leader proposes whose slices count.
 * - If that proposal ignores a bank's acknowledgement of its slices, the leader proposes again.
 */

import type { TimeoutCertificate } from '../../../consortium/consensus/certificate.js';
import { attestationTimeout, deltaIn, REFUSAL_DELAYS } from '../../../consortium/consensus/pacemaker.js';
import {
  compareSlots,
  LAST_DRAFT_INDEX,
  lastSlotIndex,
  type Slot,
} from '../../../consortium/signing/slot.js';
import type { SignedCommitment } from '../../model/commitment/commitment.js';
import type { ConflictRow } from '../../model/conflict/conflict.js';
import { AttestationTally, type EpochConsensus, verifyAttestations } from '../../model/draft/attestations.js';
import {
  agreedValue,
  type DraftHeader,
  differenceLimit,
  draftDigest,
  electorateOf,
  type ProposalContents,
  proposalStatement,
} from '../../model/draft/draft.js';
import {
  newViewStatement,
  saltVrfInput,
  seedVrfInput,
  type VerifiedNewView,
  verifyViewProofs,
} from '../../model/draft/new-view.js';
import type { MessageOf } from '../../wire/messages.js';
import type { RefusalCode } from '../../wire/refusal-code.js';
import { sketchRequestStatement, sketchStatement } from '../../wire/statements.js';
import { DraftBuilder, sendDraft } from '../compare/draft-builder.js';
import {
  MAX_PARTS,
  makeSketchPart,
  SketchCollector,
  type SketchProgress,
} from '../compare/sketch-exchange.js';
import { isValidOpening, ownOpening } from '../shared/column-totals/openings.js';
import { acceptCommitment, type EpochContext, verifyAndObserve } from '../shared/context.js';
import type { Attester } from './attester.js';

/** Fires when commitments or parts of sketches are overdue. */
export const COLLECT_TIMER = 'collect';
/**
 * Ends each of the leader's three waits in turn: for objections to a draft (refusals with inclusion
 * requests), for attestations, and for refusals of the agreed slices.
 */
export const ATTEST_TIMER = 'attest';

/**
 * The most times that the leader waits 2Δ for commitments and sketch parts, however late Byzantine banks send
 * theirs.
 */
const MAX_COLLECT_WAITS = 4;

/** The leader's last draft. */
interface OwnDraft {
  readonly header: DraftHeader;
  /** The rows of its conflict table. */
  readonly rows: readonly ConflictRow[];
  readonly tally: AttestationTally;
  /** The banks that have refused it. */
  readonly refusing: Set<number>;
}

/** The leader waits for the banks' commitments and sketches. */
interface Collecting {
  readonly stage: 'collecting';
  /** The banks whose opening has been checked. That costs a multiplication for each value, so each gets one attempt. */
  readonly openingsChecked: Set<number>;
  /** The number of times that the collection timer has fired. */
  waits: number;
  /** Whether the leader has stopped waiting for symbols, and drafts as soon as it has a quorum of sketches. */
  isOverdue: boolean;
}

/** The leader has sent a draft. If all inputs attest the same slices, their attestations are its certificate. */
interface Drafted {
  readonly stage: 'drafted';
  readonly draft: OwnDraft;
  /**
   * The waits, in their order: for objections, for all attestations, for those that are late because of
   * proofs, and then only for a quorum.
   */
  awaiting: 'objections' | 'attestations' | 'proofs' | 'quorum';
}

/** The attestations formed no certificate, so the leader has proposed whose slices count. */
interface SlicesProposed {
  readonly stage: 'slices-proposed';
  readonly draft: OwnDraft;
  /** The banks whose acknowledgements are in the last proposal. */
  acknowledged: readonly number[];
  /** Whether the leader had stopped waiting for all attestations, so that its proposals list the missing banks. */
  readonly listsNonAttesters: boolean;
  /** Whether refusals from honest banks may still arrive: see `AcknowledgementTracker`. */
  acceptsRefusals: boolean;
}

/**
 * The stage of the leader, with the state that exists only in that stage.
 *
 * ```text
 * collecting ──▶ drafted ──────────────────▶ slices-proposed
 *                ↺ banks were left out       ↺ an acknowledgement was missing
 * ```
 *
 * A view that must repropose a prepared value stays in `reproposing`. In every stage, the leader's work ends
 * when consensus has certified one of its proposals.
 */
type ProposerState = { readonly stage: 'reproposing' } | Collecting | Drafted | SlicesProposed;

/**
 * The leader's work in one view. It sends the new-view message, collects sketches, proposes a draft, drafts
 * once more if banks were wrongly left out, and proposes the agreed slices if the attestations do not form a
 * certificate.
 *
 * Many Byzantine banks delay the leader no longer than one does: all banks that were left out object to the
 * same draft, a missing attestation is replaced by what that bank signed earlier, and no bank is awaited
 * twice.
 */
export class Proposer {
  readonly #newView: VerifiedNewView;
  readonly #collector: SketchCollector;
  readonly #builder: DraftBuilder;
  /** Δ in this view. */
  readonly #delta: number;
  #slot: Slot;
  #state: ProposerState;

  /**
   * Broadcasts the new-view message.
   * @param attester this bank's own attester, which collects inclusion requests and acknowledgements
   * @param activeBanks the banks from which a message of this epoch has arrived
   */
  constructor(
    private readonly context: EpochContext,
    private readonly consensus: EpochConsensus,
    private readonly attester: Attester,
    private readonly activeBanks: ReadonlySet<number>,
    view: number,
    justification: TimeoutCertificate | null,
    commitment: SignedCommitment | null,
  ) {
    const { manifest, suite, chain, secrets, self, wal, sender, own } = context;
    const prove = (input: Uint8Array) => secrets.use('vrf', (key) => suite.vrf.prove(key, input));
    const proof = prove(seedVrfInput(manifest, chain, view));
    const saltProof = prove(saltVrfInput(manifest, chain, view));
    this.#slot = { view, index: 0 };
    this.#newView = verifyViewProofs(context, view, proof, saltProof)!;
    this.#delta = deltaIn(manifest, context.backoffLevel());

    this.#collector = new SketchCollector(
      self,
      own.keyed(this.#newView.sketchKey),
      differenceLimit(manifest),
    );
    if (commitment) this.#collector.addOwn(commitment);
    this.#builder = new DraftBuilder(context, this.#newView, this.#collector);
    this.#builder.setOpening(self, ownOpening(context));

    const newView = { epoch: chain.epoch, view, seed: chain.seed, proof, saltProof };
    const signature = wal.sign(newViewStatement(newView));
    sender.broadcast({ type: 'new-view', ...newView, justification, signature });

    if (justification?.certificate) {
      this.#state = { stage: 'reproposing' };
    } else {
      this.#state = { stage: 'collecting', openingsChecked: new Set(), waits: 0, isOverdue: false };
      context.outbox.timer(COLLECT_TIMER, 2 * this.#delta);
    }
  }

  /** Handles a bank's commitment with the first part of its sketch. */
  onCommitment(from: number, message: MessageOf<'commitment'>): RefusalCode | null {
    const { commitment, opening, sketch } = message;
    if (commitment.bank !== from || sketch.part !== 0) return 'commitment-invalid';
    if (!acceptCommitment(this.context, commitment)) return 'commitment-invalid';
    if (!verifyAndObserve(this.context, from, sketchStatement(sketch), sketch.signature))
      return 'commitment-invalid';

    // A Byzantine bank can forward a different timeout certificate, and so make banks send commitments while
    // the leader is reproposing. Ignore them: a new draft would take the slot of the reproposal.
    const state = this.#state;
    if (state.stage !== 'collecting') return null;
    if (this.#collector.commitment(from) || state.openingsChecked.has(from)) return null;
    state.openingsChecked.add(from);
    if (!isValidOpening(this.context.manifest, commitment, opening)) return 'commitment-invalid';
    this.#builder.setOpening(from, opening);
    this.#onSketchProgress(state, from, this.#collector.add(from, commitment, sketch));
    return null;
  }

  /** Handles a requested part of a sketch. */
  onSketch(from: number, message: MessageOf<'sketch'>): RefusalCode | null {
    // The equivocation detector remembers every signed part, so the number of parts must be bounded first.
    if (message.part > MAX_PARTS) return 'sketch-invalid';
    if (!verifyAndObserve(this.context, from, sketchStatement(message), message.signature))
      return 'sketch-invalid';

    const state = this.#state;
    if (state.stage !== 'collecting') return null;
    const progress = this.#collector.addMore(from, message.part, message.symbols);
    if (progress) this.#onSketchProgress(state, from, progress);
    return null;
  }

  /** Ends one wait for commitments or requested symbols. */
  onCollectTimer(): void {
    const state = this.#state;
    if (state.stage !== 'collecting') return;
    state.waits++;
    if (state.waits < MAX_COLLECT_WAITS && this.#collector.wait()) {
      this.context.outbox.timer(COLLECT_TIMER, 2 * this.#delta);
    } else {
      state.isOverdue = true;
    }
    this.#draftIfReady(state);
  }

  /** Continues with the last draft after something that it waits for has arrived or timed out. */
  advance(): void {
    if (this.consensus.certified) return;
    if (this.#state.stage === 'drafted') this.#proceed(this.#state);
  }

  /** Handles a refusal, whose inclusion requests and acknowledgements the attester has already stored. */
  onRefusal(from: number, { slot }: MessageOf<'refusal'>): void {
    if (this.consensus.certified) return;
    const state = this.#state;
    switch (state.stage) {
      case 'reproposing':
      case 'collecting':
        return;
      case 'drafted':
        // The sender may know a bank that the draft wrongly leaves out.
        if (compareSlots(slot, this.#slot) === 0) state.draft.refusing.add(from);
        this.#proceed(state);
        return;
      case 'slices-proposed':
        // The sender may have brought an acknowledgement that the proposal lacks.
        if (this.#mustProposeAgain(state)) this.#proposeSlices(state);
        return;
    }
  }

  /** Ends the wait for objections, for attestations, or for refusals of the agreed slices. */
  onAttestTimer(): void {
    if (this.consensus.certified) return;
    const state = this.#state;
    switch (state.stage) {
      case 'reproposing':
      case 'collecting':
        return;
      case 'drafted':
        this.#endWait(state);
        return;
      case 'slices-proposed':
        state.acceptsRefusals = false;
        return;
    }
  }

  /** Proposes again the value that an earlier view may have decided. */
  repropose(contents: ProposalContents): void {
    const { epoch } = this.context.chain;
    const value = agreedValue(draftDigest(contents.draft.header), contents.agreed);
    const slot = this.#slot;
    this.consensus.proposeValue(slot, value);
    const signature = this.context.wal.sign(proposalStatement(epoch, slot, value));
    this.context.sender.broadcast({ type: 'reproposal', slot, contents, signature });
  }

  // Collecting

  #onSketchProgress(state: Collecting, from: number, progress: SketchProgress): void {
    const { chain, wal, sender, outbox, manifest } = this.context;
    const { view } = this.#slot;
    if (progress.state === 'need-symbols') {
      const { part, estimate, surplus } = progress;
      const request = { epoch: chain.epoch, view, part, estimate, surplus };
      const signature = wal.sign(sketchRequestStatement(request));
      sender.send(from, { type: 'sketch-request', ...request, signature });
    }
    if (progress.state === 'too-different') {
      const found = { epoch: chain.epoch, view, bank: from, keys: progress.keys };
      outbox.output({ type: 'too-different', ...found, limit: differenceLimit(manifest) });
    }
    this.#draftIfReady(state);
  }

  #draftIfReady({ waits, isOverdue }: Collecting): void {
    const { manifest, chain, self, outbox, own } = this.context;
    const decoded = this.#collector.decoded;
    // Do not wait again for a bank that led an earlier view of this epoch and has sent nothing at all, not
    // even a timeout.
    const offline = chain.schedule
      .slice(0, this.#slot.view)
      .filter((bank) => bank !== self && !this.activeBanks.has(bank));
    const awaitsCommitments = waits === 0 && this.#collector.answered + offline.length !== manifest.size;
    const isComplete = !awaitsCommitments && this.#collector.settled;
    if (!isComplete && !isOverdue) return;
    if (decoded.length < manifest.quorum) return;
    // A leader whose key ids collide could not attest its own draft. The next view has another sketch key.
    if (own.keyed(this.#newView.sketchKey).colliding.length > 0) return;
    outbox.timer(COLLECT_TIMER, null);
    this.#draft(decoded);
  }

  // Drafted

  #draft(candidates: readonly number[]): void {
    const { chain, wal, outbox, manifest, suite } = this.context;
    const { draft, inclusionRequests, rows } = this.#builder.draft(this.#slot, candidates);
    const { header } = draft;
    const tally = new AttestationTally(manifest, suite, header);
    const ownDraft = { header, rows, tally, refusing: new Set<number>() };
    this.#state = { stage: 'drafted', draft: ownDraft, awaiting: 'objections' };

    this.consensus.propose(this.#slot, tally);
    const signature = wal.sign(proposalStatement(chain.epoch, this.#slot, draftDigest(header)));
    sendDraft(this.context, { type: 'draft', draft, inclusionRequests, signature }, rows, this.#newView);
    outbox.timer(ATTEST_TIMER, attestationTimeout(this.#delta));
  }

  /** Ends the wait for objections or, after that, for attestations. */
  #endWait(state: Drafted): void {
    if (state.awaiting === 'objections') {
      state.awaiting = 'attestations';
      if (this.#draftAgain(state.draft)) return;
      // Attestations are due at the same moment, and those that arrive in it still count.
      this.context.outbox.timer(ATTEST_TIMER, 0);
    } else {
      state.awaiting = 'proofs';
    }
    this.#proceed(state);
  }

  /**
   * Moves on from the last draft as soon as possible. It redrafts if every bank has attested or refused
   * during the time for objections, or if too few attest in the end. Otherwise it proposes the agreed slices.
   * Later objections are ignored, because the view has no time for them.
   */
  #proceed(state: Drafted): void {
    const { header, tally, refusing } = state.draft;
    const { missing } = tally;
    if (state.awaiting === 'proofs' && !this.attester.deadlines.excusesAny(header, missing, 'attestations')) {
      state.awaiting = 'quorum';
    }

    const attesters = electorateOf(header).length - missing.length;
    const allAnswered = state.awaiting === 'objections' && missing.every((bank) => refusing.has(bank));
    const isStuck = state.awaiting === 'quorum' && attesters < this.context.manifest.quorum;
    if ((allAnswered || isStuck) && this.#draftAgain(state.draft)) return;
    this.#proposeSlices(state);
  }

  /**
   * Drafts again with the banks that were wrongly left out, if any bank refused the draft. Returns whether it
   * did.
   */
  #draftAgain({ header, refusing }: OwnDraft): boolean {
    const leftOut = this.attester.inclusion.wronglyLeftOut();
    if (refusing.size === 0 || leftOut.length === 0) return false;
    if (this.#slot.index === LAST_DRAFT_INDEX || !this.#nextSlot()) return false;
    for (const request of leftOut) this.#builder.include(request);
    const included = leftOut.map(({ request }) => request.commitment.bank);
    this.#draft([...header.inputs, ...included].sort((a, b) => a - b));
    return true;
  }

  // Slices proposed

  /** Proposes whose slices count, if the attestations and acknowledgements so far suffice. */
  #proposeSlices(state: Drafted | SlicesProposed): void {
    const { draft } = state;
    const { header, rows, tally } = draft;
    const { manifest, suite, chain, sender, wal, outbox } = this.context;
    const acknowledgements = this.attester.acknowledgements.received(header);
    if (!this.attester.acknowledgements.isOver(header, header.includedByRequest)) return;

    // The leader's own attestation may be missing, if it attested something else in this slot before a
    // restart.
    const own = () => makeSketchPart(this.context, this.#newView, 0, 0, 0);
    const nonAttester = (bank: number) =>
      this.#collector.nonAttester(bank, rows, header.inputs.indexOf(bank), own);
    const listsNonAttesters =
      state.stage === 'drafted' ? state.awaiting === 'quorum' : state.listsNonAttesters;
    const attestations = tally.bundle(acknowledgements, listsNonAttesters ? nonAttester : null);
    const attested = attestations && verifyAttestations(manifest, suite, header, attestations);
    if (!attested || !this.#nextSlot()) return;

    const acknowledged = attestations.acknowledged.map(({ bank }) => bank);
    if (state.stage === 'drafted') {
      // The time for refusals runs from the first proposal, so Byzantine banks cannot renew it.
      outbox.timer(ATTEST_TIMER, REFUSAL_DELAYS * this.#delta);
      this.#state = {
        stage: 'slices-proposed',
        draft,
        acknowledged,
        listsNonAttesters,
        acceptsRefusals: true,
      };
    } else {
      state.acknowledged = acknowledged;
    }

    const slot = this.#slot;
    const value = agreedValue(draftDigest(header), attested.agreed);
    this.consensus.proposeValue(slot, value);
    const signature = wal.sign(proposalStatement(chain.epoch, slot, value));
    sender.broadcast({ type: 'proposal', slot, header, attestations, signature });
  }

  /** Whether refusals still count, and an acknowledgement has arrived that the last proposal does not count. */
  #mustProposeAgain({ draft: { header, tally }, acknowledged, acceptsRefusals }: SlicesProposed): boolean {
    if (!acceptsRefusals && !this.attester.deadlines.isBefore(header, 'refusals')) return false;
    const isCounted = (bank: number) => acknowledged.includes(bank) || isAttester(header, tally, bank);
    return this.attester.acknowledgements.received(header).some(({ bank }) => !isCounted(bank));
  }

  #nextSlot(): boolean {
    const index = this.#slot.index + 1;
    if (index > lastSlotIndex(this.context.manifest.faults)) return false;
    this.#slot = { view: this.#slot.view, index };
    return true;
  }
}

/** Whether a bank has attested a draft. */
const isAttester = (header: DraftHeader, { missing }: AttestationTally, bank: number): boolean =>
  electorateOf(header).includes(bank) && !missing.includes(bank);
