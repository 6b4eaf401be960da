import type { ConflictRow } from '../../data/conflict/conflict.js';
import type { TimeoutCertificate } from '../consensus/certificate.js';
import {
  attestationTimeout,
  deltaIn,
  OBJECTION_DELAYS,
  paceOf,
  REFUSAL_DELAYS,
} from '../consensus/pacemaker.js';
import { type EpochContext, verifyAndObserve } from '../context.js';
import { compareSlots, LAST_DRAFT_INDEX, lastSlotIndex, type Slot } from '../signing/slot.js';
import type { MessageOf } from '../wire/messages.js';
import { newViewStatement, sketchRequestStatement, sketchStatement } from '../wire/requests.js';
import { sendDraft } from './abridging.js';
import type { Acknowledgement } from './acknowledgements.js';
import { AttestationTally, verifyAttestations } from './attestations.js';
import { SketchCollector, type SketchProgress } from './collection.js';
import {
  commitmentStatement,
  type SignedCommitment,
  saltVrfInput,
  seedVrfInput,
  verifyCommitment,
} from './commitment.js';
import {
  type DraftHeader,
  differenceLimit,
  draftDigest,
  electorateOf,
  type ProposalContents,
  proposalStatement,
} from './draft.js';
import { DraftBuilder } from './drafting.js';
import { makeSketchPart } from './following.js';
import { MAX_PARTS } from './further-symbols.js';
import type { ValidInclusionRequest } from './inclusion.js';
import { type VerifiedNewView, verifyViewProofs } from './opening.js';
import { isValidOffer } from './overrides.js';
import type { ProofDeadlines } from './proof-deadlines.js';
import { agreedValue } from './value.js';

/** Fires when commitments or parts of sketches are overdue. */
export const COLLECT_TIMER = 'collect';
/**
 * Fires when objections to a draft are overdue, then when attestations are, and then when refusals of the
 * agreed slices are.
 */
export const ATTEST_TIMER = 'attest';

/** The most waits of 2Δ for commitments and parts of sketches, however late Byzantine banks send theirs. */
const MAX_COLLECT_WAITS = 4;

/** What a leader asks of the epoch around it. */
export interface LeadingHost {
  /** Opens the ballot on a draft of this bank. */
  propose(slot: Slot, tally: AttestationTally): void;
  /** Opens a ballot that any quorum decides, on a value attested or prepared before. */
  proposeValue(slot: Slot, value: Uint8Array): void;
  /** Whether something that this bank proposed in the view is certified: then it proposes nothing more. */
  isCertified(): boolean;
  /** Banks of which any message of this epoch has come. */
  readonly heard: ReadonlySet<number>;
  /** Banks that the last draft wrongly leaves out, as this bank sees it. */
  wronglyLeftOut(): readonly ValidInclusionRequest[];
  /** Acknowledgements of a draft that are here. */
  acknowledged(header: DraftHeader): readonly Acknowledgement[];
  /** Whether nobody else's acknowledgement of a draft is to be waited for, given those of these banks. */
  isAcknowledged(header: DraftHeader, by: readonly number[]): boolean;
  /** The deadlines of this bank's drafts that require proofs. */
  deadlines(): ProofDeadlines | undefined;
}

/** The leader's last draft. */
interface OwnDraft {
  readonly header: DraftHeader;
  /** The rows of its conflict table. */
  readonly rows: readonly ConflictRow[];
  readonly tally: AttestationTally;
  /** The banks that have refused it. */
  readonly refusing: Set<number>;
  /**
   * The stage of the wait: for objections, for all attestations, for those that proofs delay, or only for a
   * quorum.
   */
  waiting: 'objections' | 'attestations' | 'proofs' | 'quorum';
  /**
   * The banks whose acknowledgements are in the last proposal of its agreed slices; null before the first
   * proposal.
   */
  proposed: readonly number[] | null;
  /** Whether refusals of that proposal from honest banks may still arrive: see `AcknowledgementTracker`. */
  refusable: boolean;
}

/**
 * The leader's work in one view. It sends the new-view message, collects sketches, proposes a draft, drafts
 * once more if banks were wrongly left out, and proposes the agreed slices if the attestations do not form a
 * certificate.
 *
 * Any number of Byzantine banks costs it no more time than one: all banks that were left out object to the
 * same draft, non-attesting banks are covered by what they signed earlier, and no bank is awaited twice.
 */
export class Proposer {
  readonly #newView: VerifiedNewView;
  readonly #collector: SketchCollector;
  readonly #builder: DraftBuilder;
  #slot: Slot;
  /** The number of times that the collection timer has fired. */
  #waits = 0;
  /** Whether the leader has stopped waiting for symbols. */
  #collectionEnded = false;
  #lastDraft: OwnDraft | null = null;
  /** Δ in this view. */
  readonly #delta: number;

  constructor(
    private readonly context: EpochContext,
    private readonly host: LeadingHost,
    view: number,
    private readonly justification: TimeoutCertificate | null,
    commitment: SignedCommitment,
  ) {
    const { manifest, suite, chain, secrets, self, wal, sender, own } = context;
    const prove = (input: Uint8Array) => secrets.use('vrf', (key) => suite.vrf.prove(key, input));
    const proof = prove(seedVrfInput(manifest, chain, view));
    const saltProof = prove(saltVrfInput(manifest, chain, view));
    this.#slot = { view, index: 0 };
    this.#newView = verifyViewProofs(context, view, proof, saltProof)!;
    const keyed = own.keyed(this.#newView.sketchKey);
    this.#delta = deltaIn(paceOf(manifest), view);
    this.#collector = new SketchCollector({
      self,
      own: keyed,
      maxDifferences: differenceLimit(manifest),
    });
    this.#collector.addOwn(commitment);
    this.#builder = new DraftBuilder(context, this.#newView, this.#collector);
    const open = { epoch: chain.epoch, view, seed: chain.seed, proof, saltProof };
    sender.broadcast({
      type: 'new-view',
      ...open,
      justification,
      signature: wal.sign(newViewStatement(open)),
    });
    if (!justification?.certificate) context.outbox.timer(COLLECT_TIMER, 2 * this.#delta);
  }

  /** Handles a bank's commitment with the first part of its sketch. Returns false if it is invalid. */
  onCommitment(from: number, message: MessageOf<'commitment'>): boolean {
    const { manifest, suite, chain } = this.context;
    const { commitment, sketch } = message;
    if (commitment.bank !== from || commitment.epoch !== chain.epoch || sketch.part !== 0) return false;
    if (!verifyCommitment(manifest, suite, commitment)) return false;
    this.context.observe(from, commitmentStatement(commitment), commitment.signature, true);
    if (!isValidOffer(this.context, commitment)) return false;
    if (!verifyAndObserve(this.context, from, sketchStatement(sketch), sketch.signature)) return false;
    // A Byzantine bank can forward another justification and so make banks send commitments in a view that
    // reproposes. A draft would then take the slot of the reproposal.
    if (this.justification?.certificate) return true;
    if (this.#lastDraft || this.#collector.commitment(from)) return true;
    this.#progress(from, this.#collector.add(from, commitment, sketch));
    return true;
  }

  /** Handles a requested part of a sketch. Returns false if it is invalid. */
  onSketch(from: number, message: MessageOf<'sketch'>): boolean {
    // The equivocation detector remembers every signed part, so the number of parts must be bounded first.
    if (message.part > MAX_PARTS) return false;
    if (!verifyAndObserve(this.context, from, sketchStatement(message), message.signature)) return false;
    const { part, symbols } = message;
    const progress = this.#lastDraft ? null : this.#collector.addMore(from, part, symbols);
    if (progress) this.#progress(from, progress);
    return true;
  }

  /** Ends one wait for commitments or requested symbols. */
  onCollectTimer(): void {
    this.#waits++;
    if (this.#waits < MAX_COLLECT_WAITS && this.#collector.wait())
      this.context.outbox.timer(COLLECT_TIMER, 2 * this.#delta);
    else this.#collectionEnded = true;
    this.#draftIfReady();
  }

  /** Continues with the last draft after something that it waits for has arrived or timed out. */
  advance(): void {
    const drafted = this.#pending;
    if (drafted?.proposed === null) this.#proceed(drafted);
  }

  /**
   * Handles a refusal, whose inclusion requests and acknowledgements the attester has already stored. A
   * refused draft may be redrafted with the banks that it left out; refused agreed slices are proposed again
   * with the missing acknowledgements.
   */
  onRefusal(from: number, { slot }: MessageOf<'refusal'>): void {
    const drafted = this.#pending;
    if (!drafted) return;
    const { header, tally, proposed, refusing } = drafted;
    if (proposed === null) {
      if (compareSlots(slot, this.#slot) === 0) refusing.add(from);
      this.#proceed(drafted);
      return;
    }
    if (!drafted.refusable && !this.host.deadlines()?.isBefore(header, 'refusals')) return;
    const counted = (bank: number): boolean => proposed.includes(bank) || isAttester(header, tally, bank);
    if (this.host.acknowledged(header).some(({ bank }) => !counted(bank))) this.#proposeSlices(drafted);
  }

  /** Ends the wait for objections, for attestations, or for refusals of the agreed slices. */
  onAttestTimer(): void {
    const drafted = this.#pending;
    if (!drafted) return;
    if (drafted.proposed !== null) {
      drafted.refusable = false;
      return;
    }
    if (drafted.waiting === 'objections') {
      drafted.waiting = 'attestations';
      if (this.#draftAgain(drafted)) return;
      this.context.outbox.timer(
        ATTEST_TIMER,
        attestationTimeout(this.#delta) - OBJECTION_DELAYS * this.#delta,
      );
    } else drafted.waiting = 'proofs';
    this.#proceed(drafted);
  }

  /** Proposes again the value that an earlier view may have decided. */
  repropose(contents: ProposalContents): void {
    const { epoch } = this.context.chain;
    const value = agreedValue(draftDigest(contents.draft.header), contents.agreed);
    const slot = this.#slot;
    this.host.proposeValue(slot, value);
    const signature = this.context.wal.sign(proposalStatement(epoch, slot, value));
    this.context.sender.broadcast({ type: 'reproposal', slot, contents, signature });
  }

  /** The last draft, unless a proposal of this view is already certified. */
  get #pending(): OwnDraft | null {
    return this.host.isCertified() ? null : this.#lastDraft;
  }

  #progress(from: number, progress: SketchProgress): void {
    const { chain, wal, sender, outbox, own, manifest } = this.context;
    const { view } = this.#slot;
    if (progress.state === 'need-symbols') {
      const symbols = own.keyed(this.#newView.sketchKey).sketch.symbols(progress.from, progress.count);
      const request = { epoch: chain.epoch, view, part: progress.part, symbols };
      sender.send(from, {
        type: 'sketch-request',
        ...request,
        signature: wal.sign(sketchRequestStatement(request)),
      });
    }
    if (progress.state === 'too-different') {
      const found = { epoch: chain.epoch, view, bank: from, keys: progress.keys };
      outbox.output({ type: 'too-different', ...found, limit: differenceLimit(manifest) });
    }
    this.#draftIfReady();
  }

  #draftIfReady(): void {
    const { manifest, outbox, own } = this.context;
    const decoded = this.#collector.decoded;
    // Do not wait again for a bank that led an earlier view of this epoch and has sent nothing at all, not
    // even a timeout.
    const { chain, self } = this.context;
    const gone = chain.schedule
      .slice(0, this.#slot.view)
      .filter((bank) => bank !== self && !this.host.heard.has(bank));
    const everyone = this.#waits > 0 || this.#collector.answered + gone.length === manifest.size;
    const ready = this.#collectionEnded || (everyone && this.#collector.settled);
    if (this.#lastDraft || !ready || decoded.length < manifest.quorum) return;
    // A leader whose key ids collide could not attest its own draft. The next view has another sketch key.
    if (own.keyed(this.#newView.sketchKey).colliding.length > 0) return;
    outbox.timer(COLLECT_TIMER, null);
    this.#draft(this.#builder.withoutOutliers(decoded));
  }

  /**
   * Moves on from the last draft as soon as possible. It redrafts if every bank has attested or refused
   * during the time for objections, or if too few attest in the end. Otherwise it proposes the agreed slices.
   * Later objections are ignored, because the view has no time for them.
   */
  #proceed(drafted: OwnDraft): void {
    const { header, tally, refusing } = drafted;
    const { missing } = tally;
    if (drafted.waiting === 'proofs' && !this.host.deadlines()?.excusesAny(header, missing, 'attestations'))
      drafted.waiting = 'quorum';
    const { waiting } = drafted;
    const isHeard = waiting === 'objections' && missing.every((bank) => refusing.has(bank));
    const isStuck =
      waiting === 'quorum' && electorateOf(header).length - missing.length < this.context.manifest.quorum;
    if ((isHeard || isStuck) && this.#draftAgain(drafted)) return;
    this.#proposeSlices(drafted);
  }

  #proposeSlices(drafted: OwnDraft): void {
    const { header, rows, tally, waiting } = drafted;
    const { manifest, suite, chain, sender, wal, outbox } = this.context;
    const acknowledged = this.host.acknowledged(header);
    const banks = acknowledged.map(({ bank }) => bank);
    if (!this.host.isAcknowledged(header, banks)) return;
    // The leader itself may be non-attesting, if it attested something else in this slot before a restart.
    const own = () => makeSketchPart(this.context, this.#newView, 0, 0, 0);
    const silentInput = (bank: number) =>
      this.#collector.nonAttester(bank, rows, header.inputs.indexOf(bank), own);
    const attestations = tally.bundle(acknowledged, waiting === 'quorum' ? silentInput : null);
    const attested = attestations && verifyAttestations(manifest, suite, header, attestations);
    if (!attested || !this.#nextSlot()) return;
    if (drafted.proposed === null) outbox.timer(ATTEST_TIMER, REFUSAL_DELAYS * this.#delta);
    drafted.proposed = attestations.acknowledged.map(({ bank }) => bank);
    const slot = this.#slot;
    const value = agreedValue(draftDigest(header), attested.agreed);
    this.host.proposeValue(slot, value);
    const signature = wal.sign(proposalStatement(chain.epoch, slot, value));
    sender.broadcast({ type: 'proposal', slot, header, attestations, signature });
  }

  /**
   * Drafts again with the banks that were wrongly left out, if any bank refused the draft. Returns whether it
   * did.
   */
  #draftAgain({ header, refusing }: OwnDraft): boolean {
    const leftOut = this.host.wronglyLeftOut();
    if (refusing.size === 0 || leftOut.length === 0) return false;
    if (this.#slot.index === LAST_DRAFT_INDEX || !this.#nextSlot()) return false;
    for (const claimed of leftOut) this.#builder.include(claimed);
    const taken = leftOut.map(({ request }) => request.commitment.bank);
    this.#draft([...header.inputs, ...taken].sort((a, b) => a - b));
    return true;
  }

  #nextSlot(): boolean {
    const index = this.#slot.index + 1;
    if (index > lastSlotIndex(this.context.manifest.faults)) return false;
    this.#slot = { view: this.#slot.view, index };
    return true;
  }

  #draft(candidates: readonly number[]): void {
    const { chain, wal, outbox, manifest, suite } = this.context;
    const { draft, inclusionRequests, rows } = this.#builder.draft(this.#slot, candidates);
    const { header } = draft;
    const tally = new AttestationTally(manifest, suite, header);
    this.#lastDraft = {
      header,
      rows,
      tally,
      refusing: new Set(),
      waiting: 'objections',
      proposed: null,
      refusable: true,
    };
    this.host.propose(this.#slot, tally);
    const signature = wal.sign(proposalStatement(chain.epoch, this.#slot, draftDigest(header)));
    sendDraft(this.context, { type: 'draft', draft, inclusionRequests, signature }, rows);
    outbox.timer(ATTEST_TIMER, OBJECTION_DELAYS * this.#delta);
  }
}

/** Whether a bank has attested a draft. */
const isAttester = (header: DraftHeader, { missing }: AttestationTally, bank: number): boolean =>
  electorateOf(header).includes(bank) && !missing.includes(bank);
