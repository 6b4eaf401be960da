import { equalBytes } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import type { CheckedProposal } from '../consensus/agreement-host.js';
import type { QuorumCertificate } from '../consensus/certificate.js';
import { deltaIn, paceOf } from '../consensus/pacemaker.js';
import type { EpochContext } from '../context.js';
import { slicesStatement } from '../dispersal/slice-header.js';
import type { SliceStore } from '../dispersal/slice-store.js';
import { compareSlots, type Slot } from '../signing/slot.js';
import { requiresProving } from '../statistics/rows.js';
import type { MessageOf } from '../wire/messages.js';
import type { ProofAnswer } from '../wire/proof-messages.js';
import type {
  AcknowledgementMessage,
  DraftMessage,
  ForwardedDraft,
  InclusionRequest,
  NewViewMessage,
  RefusalMessage,
} from '../wire/view-messages.js';
import { ACKNOWLEDGE_TIMER, AcknowledgementSender } from './acknowledging.js';
import { attestationBallot, verifyAttestations } from './attestations.js';
import { AcknowledgementTracker, AWAIT_TIMER } from './awaiting.js';
import { matchesSignedColumn } from './column.js';
import type { SignedCommitment } from './commitment.js';
import { type DraftHeader, draftDigest, electorateOf, isPartial } from './draft.js';
import type { DraftStore } from './drafts.js';
import { InclusionTracker } from './inclusion.js';
import { PROOF_TIMER, ProofDeadlines } from './proof-deadlines.js';
import type { DecodedDraft } from './reading.js';
import { type AgreedSlices, agreedUnanimously, type Holding } from './value.js';

/** Runs out when slices are overdue: first, so that the draft is shown to who did not deal; then, for good. */
export const SLICES_TIMER = 'slices';
/** Runs out when the banks that a thin draft leaves out have had their time to say so. */
export const INCLUSION_TIMER = 'thin';

/** A draft that this bank found right, as it shows it to others. */
interface AcceptedDraft {
  readonly read: DecodedDraft;
  readonly forward: ForwardedDraft;
}

/** What attesting asks of the epoch around it. */
export interface AttestingHost {
  /** Casts a first-phase vote, if the safety rules allow it. */
  vote(proposed: CheckedProposal<readonly Holding[]>): boolean;
  /** The prepare certificate of this view that stands in the way of another value, if any. */
  lock(): QuorumCertificate | null;
  leader(): number;
  /** What justifies the view as this bank has it now: a leader may show one proof after the other. */
  justification(): NewViewMessage['justification'];
}

/** The draft that waits for this bank's attestation. */
interface PendingDraft extends AcceptedDraft {
  /** What the slices timer stands for now. */
  waiting: 'slices' | 'dealers' | 'nothing';
  awaitsInclusion: boolean;
  done: boolean;
}

/** The proposal of W that waits for this bank's vote. */
interface PendingProposal {
  readonly slot: Slot;
  readonly header: DraftHeader;
  readonly value: Uint8Array;
  /** Inputs whose lists are not in it: they did not attest the draft, and their acknowledgement is missing. */
  readonly lacking: readonly number[];
  readonly voted: () => void;
}

/**
 * A bank's work on the drafts of one view: it deals its slices, waits for those of others and for banks that a thin draft
 * leaves out, and attests, or says why not; and it votes for W.
 */
export class Attester {
  readonly inclusion: InclusionTracker;
  readonly acknowledgements: AcknowledgementTracker;
  readonly deadlines: ProofDeadlines;
  readonly #ackSender: AcknowledgementSender;
  #accepted: AcceptedDraft | null = null;
  #pending: PendingDraft | null = null;
  #proposal: PendingProposal | null = null;

  constructor(
    private readonly context: EpochContext,
    private readonly host: AttestingHost,
    private readonly drafts: DraftStore,
    private readonly slices: SliceStore,
    private readonly newViewMessage: NewViewMessage,
  ) {
    this.inclusion = new InclusionTracker(context);
    this.deadlines = new ProofDeadlines(context, slices);
    // The leader sent the draft to everybody at once, so honest acknowledgements reach it as early as attestations do.
    const deadline = host.leader() === context.self ? 'attestations' : 'acknowledgements';
    this.acknowledgements = new AcknowledgementTracker(context, (header, bank) =>
      this.deadlines.excusesAny(header, [bank], deadline),
    );
    this.#ackSender = new AcknowledgementSender(context, slices, this.deadlines);
  }

  /** The last fresh draft of the view that this bank found right, as far as it can tell. */
  get read(): DecodedDraft | null {
    return this.#accepted?.read ?? null;
  }

  /**
   * A fresh draft, which this bank has checked. What a bank owes to those that it lists or leaves out it does for every
   * draft; it attests that of the highest slot.
   */
  onDraft(read: DecodedDraft, message: DraftMessage, commitment: SignedCommitment): void {
    const { self, manifest, outbox } = this.context;
    const { header } = read.draft;
    const forward = this.#withNewView(message);
    if (header.inputs.includes(self)) {
      this.slices.expect(read);
      this.#deal(read, commitment);
      if (requiresProving(manifest, read)) this.deadlines.begin(read, forward);
    }
    if (header.includedByRequest.includes(self)) this.#ackSender.onDraft(read, forward);
    this.inclusion.forward(read, forward);
    if (read.dealers.length > 0) this.acknowledgements.begin(header, header.includedByRequest);
    if (this.read && compareSlots(header.slot, this.read.draft.header.slot) < 0) return;
    this.#accepted = { read, forward };
    this.#pending = null;
    this.#proposal = null;
    for (const timer of [SLICES_TIMER, INCLUSION_TIMER]) outbox.timer(timer, null);
    this.inclusion.expect(read);
    if (!header.inputs.includes(self) || header.includedByRequest.includes(self)) return;
    const pending: PendingDraft = { read, forward, waiting: 'nothing', awaitsInclusion: false, done: false };
    this.#pending = pending;
    if (this.slices.missing(read).length > 0) {
      pending.waiting = 'slices';
      outbox.timer(SLICES_TIMER, 2 * this.#delta);
    }
    if (isPartial(manifest, header.inputs) && this.inclusion.mustWait(header)) {
      pending.awaitsInclusion = true;
      outbox.timer(INCLUSION_TIMER, 2 * this.#delta);
    }
    this.retry();
  }

  /** A bank shows a draft that this bank has checked: it is answered whatever this bank has done in the view. */
  onForwarded(from: number, read: DecodedDraft, commitment: SignedCommitment): void {
    this.inclusion.answer(from, read, commitment);
  }

  /** A bank asks which slices this one holds under a draft that it was shown: it is told, whatever this bank has done in the view. */
  onAcknowledgementRequest(from: number, read: DecodedDraft, draft: DraftMessage): void {
    // Of a draft that has it wrong this bank holds nothing: its word would be one for the draft.
    if (read.draft.header.inputs.includes(this.context.self) && this.drafts.draft(read.digest))
      this.#ackSender.answer(from, read, this.#withNewView(draft));
  }

  /** What a proposal of W says is agreed; null when no quorum of its draft's electorate attested so. */
  agreedBy({ header, attestations }: MessageOf<'proposal'>): AgreedSlices | null {
    const { manifest, suite } = this.context;
    return verifyAttestations(manifest, suite, header, attestations)?.agreed ?? null;
  }

  /**
   * Whether this bank may vote for W though some of the draft's electorate did not attest it: it has to hold the draft, to show
   * it to them, and as one of its inputs it has to find that their columns are those that they signed for. Among any quorum
   * of votes is that of an honest input.
   */
  verifyNonAttesters({ header, attestations: { nonAttesters: silent } }: MessageOf<'proposal'>): boolean {
    if (silent.length === 0) return true;
    const read = this.#acceptedWith(header);
    if (!read) return false;
    if (!header.inputs.includes(this.context.self)) return true;
    return silent.every((each) => matchesSignedColumn(this.context, read, each));
  }

  /**
   * Votes for W, from a leader that signed it and proved it, as soon as nobody's acknowledgement is to be waited for.
   * @param voted called if the safety rules allow the vote
   */
  onProposal(message: MessageOf<'proposal'>, value: Uint8Array, voted: () => void): void {
    const { slot, header, attestations } = message;
    for (const timer of [SLICES_TIMER, INCLUSION_TIMER]) this.context.outbox.timer(timer, null);
    this.#pending = null;
    this.#exposeDoubleDispersals(header, attestations.pairs);
    // One that the leader has replaced came after the new one: a vote for it would count for nothing.
    if (this.#proposal && compareSlots(slot, this.#proposal.slot) < 0) return;
    const acknowledged = attestations.acknowledged.map(({ bank }) => bank);
    const lacking = [
      ...header.includedByRequest,
      ...attestations.nonAttesters.map(({ bank }) => bank),
    ].filter((bank) => !acknowledged.includes(bank));
    const isDealt = this.#acceptedWith(header)?.dealers.length !== 0;
    const asked = isDealt ? this.acknowledgements.begin(header, lacking) : [];
    // Who seems to have attested nothing may have been passed over: it is shown the draft, and says which slices it holds.
    for (const { bank } of attestations.nonAttesters)
      if (asked.includes(bank))
        this.context.sender.send(bank, {
          type: 'forward',
          ...this.#accepted!.forward,
          wantsAcknowledgement: true,
        });
    this.#proposal = { slot, header, value, lacking, voted };
    this.retry();
  }

  /** A dealer's slices, or the proof that goes with them. */
  onSlices(from: number, message: MessageOf<'slices' | 'proof'>): string | null {
    const { slices } = this;
    const refusal =
      message.type === 'proof' ? slices.proofs.onMessage(from, message) : slices.onSlices(from, message);
    this.#onSlicesChanged();
    return refusal;
  }

  /** The host has proven or verified. */
  onProofAnswer(answer: ProofAnswer): void {
    this.slices.proofs.onAnswer(answer);
    this.#onSlicesChanged();
  }

  #onSlicesChanged(): void {
    this.#ackSender.retry();
    this.retry();
  }

  /** An amendment, from its sender or shown by another bank. */
  onInclusionRequest(amendment: InclusionRequest): string | null {
    const refusal = this.inclusion.onRequest(amendment);
    this.retry();
    return refusal;
  }

  /** An acknowledgement, from its bank or shown by another. */
  onAcknowledgement(said: AcknowledgementMessage): string | null {
    const refusal = this.acknowledgements.add(said);
    this.retry();
    return refusal;
  }

  /** A timer of this part ran out. Returns whether it is one. */
  onTimer(id: string): boolean {
    const pending = this.#pending;
    if (id.startsWith(ACKNOWLEDGE_TIMER)) this.#ackSender.onTimer(id);
    else if (id.startsWith(AWAIT_TIMER)) this.acknowledgements.onTimer(id);
    else if (id.startsWith(PROOF_TIMER)) {
      this.deadlines.onTimer(id);
      this.acknowledgements.expire();
      this.#ackSender.retry();
    } else if (id !== INCLUSION_TIMER && id !== SLICES_TIMER) return false;
    else if (id === INCLUSION_TIMER) this.#endInclusionWait(pending);
    else if (pending?.waiting === 'slices') {
      this.#forwardToDealers(pending);
      this.context.outbox.timer(SLICES_TIMER, 2 * this.#delta);
    } else if (pending) pending.waiting = 'nothing';
    this.retry();
    return true;
  }

  /** Attests the draft of the current slot, or votes for W, or refuses to, if nothing is to be waited for any more. */
  retry(): void {
    if (this.#proposal) this.#voteForProposal(this.#proposal);
    const pending = this.#pending;
    if (!pending || pending.done || pending.awaitsInclusion) return;
    const { read } = pending;
    if (pending.waiting !== 'nothing' && this.slices.missing(read).length > 0) return;
    if (this.deadlines.awaitsProof(read)) return;
    pending.done = true;
    this.#attest(read);
  }

  /** A draft as others are shown it: with the proof under which this bank may attest it, or they would not answer. */
  #withNewView(draft: DraftMessage): ForwardedDraft {
    return { newView: { ...this.newViewMessage, justification: this.host.justification() }, draft };
  }

  /** Δ in this view. */
  get #delta(): number {
    return deltaIn(paceOf(this.context.manifest), this.newViewMessage.view);
  }

  /** What is known of a draft, if it is the last one that this bank found right. */
  #acceptedWith(header: DraftHeader): DecodedDraft | null {
    const { read } = this;
    return read && equalBytes(read.digest, draftDigest(header)) ? read : null;
  }

  /** The banks that a thin draft leaves out have had their time: refuses it, for all that object to it at once. */
  #endInclusionWait(pending: PendingDraft | null): void {
    if (!pending?.awaitsInclusion) return;
    pending.awaitsInclusion = false;
    const inclusionRequests = this.inclusion.endWait();
    if (inclusionRequests.length === 0) return;
    pending.done = true;
    this.#refuse(pending.read.draft.header.slot, { inclusionRequests });
  }

  #attest(read: DecodedDraft): void {
    const { manifest } = this.context;
    const { header } = read.draft;
    const holdings = this.slices.holdings(read.digest).filter(({ dealer }) => header.inputs.includes(dealer));
    const ballot = attestationBallot(manifest, header, holdings);
    const agreed = agreedUnanimously(manifest, holdings);
    this.drafts.addValue(read.digest, agreed);
    // With q honest banks in the electorate no draft follows, and where these list the same, any W of the draft is that list.
    const final = !isPartial(manifest, electorateOf(header));
    if (this.host.vote({ ballot, attachment: holdings, validated: false, final })) {
      this.drafts.pin(this.context, { draft: read.draft, agreed });
      this.slices.persist(read.digest);
    } else {
      const lock = this.host.lock();
      if (lock) this.#refuse(header.slot, { certificate: lock });
    }
  }

  #voteForProposal({ slot, header, value, lacking, voted }: PendingProposal): void {
    const kept = this.acknowledgements.inTime(header, lacking);
    if (kept.length === 0 && !this.acknowledgements.isOver(header, lacking)) return;
    this.#proposal = null;
    if (kept.length > 0) {
      this.#refuse(slot, { acknowledgements: kept });
      return;
    }
    const ballot = { phase: 'prepare', epoch: header.epoch, slot, value, electorate: null } as const;
    // W is proposed again only for a list that it lacks.
    if (this.host.vote({ ballot, attachment: null, validated: true, final: lacking.length === 0 })) voted();
  }

  #refuse(slot: Slot, reason: Partial<Omit<RefusalMessage, 'epoch' | 'slot'>>): void {
    const { sender, chain } = this.context;
    const nothing = { certificate: null, inclusionRequests: [], acknowledgements: [] };
    sender.send(this.host.leader(), { type: 'refusal', epoch: chain.epoch, slot, ...nothing, ...reason });
  }

  #deal(read: DecodedDraft, commitment: SignedCommitment): void {
    try {
      this.slices.deal(read, commitment);
    } catch (error) {
      // Too much to open: the others go on without this bank's versions.
      if (!isConcordatError(error)) throw error;
      this.context.outbox.output({ type: 'refused', from: this.context.self, code: error.code });
    }
  }

  /** Shows the draft to the banks that have not dealt under it: perhaps the leader did not. */
  #forwardToDealers(pending: PendingDraft): void {
    pending.waiting = 'dealers';
    // A draft with proof deadlines is forwarded by their timer, at this same moment.
    if (this.deadlines.isBefore(pending.read.draft.header, 'proofs')) return;
    for (const bank of this.slices.missing(pending.read))
      this.context.sender.send(bank, { type: 'forward', ...pending.forward, wantsAcknowledgement: false });
  }

  /** A dealer under two headers: whoever has one shows it, and whoever has the other finds the dealer out. */
  #exposeDoubleDispersals(header: DraftHeader, pairs: readonly { dealer: number }[]): void {
    const { epoch, slot, inputs } = header;
    const held = this.slices.held(draftDigest(header));
    for (const bank of inputs) {
      const mine = held.get(bank);
      if (!mine || pairs.filter(({ dealer }) => dealer === bank).length < 2) continue;
      const statement = slicesStatement({ epoch, slot, root: mine.accepted.root });
      const testimony = { statement, signature: mine.part.signature };
      this.context.sender.broadcast({ type: 'signed-statement', bank, signed: testimony });
    }
  }
}
