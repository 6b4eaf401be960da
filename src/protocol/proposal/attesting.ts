import { equalBytes } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import type { Proposed } from '../consensus/agreement-host.js';
import type { Certificate } from '../consensus/certificate.js';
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
  Amendment,
  DraftMessage,
  OpenedDraft,
  OpenMessage,
  RefusalMessage,
} from '../wire/view-messages.js';
import { ACKNOWLEDGE_TIMER, Acknowledging } from './acknowledging.js';
import { attestationBallot, verifyAttestations } from './attestations.js';
import { AWAIT_TIMER, Awaiting } from './awaiting.js';
import { fitsColumn } from './column.js';
import type { SignedCommitment } from './commitment.js';
import { type DraftHeader, draftDigest, electorateOf, isThin } from './draft.js';
import type { DraftStore } from './drafts.js';
import { Inclusion } from './inclusion.js';
import { PROOF_TIMER, ProofDeadlines } from './proof-deadlines.js';
import type { ReadDraft } from './reading.js';
import { type Agreed, agreedAlike, type Holding } from './value.js';

/** Runs out when slices are overdue: first, so that the draft is shown to who did not deal; then, for good. */
export const SLICES_TIMER = 'slices';
/** Runs out when the banks that a thin draft leaves out have had their time to say so. */
export const THIN_TIMER = 'thin';

/** A draft that this bank found right, as it shows it to others. */
interface Shown {
  readonly read: ReadDraft;
  readonly forward: OpenedDraft;
}

/** What attesting asks of the epoch around it. */
export interface AttestingHost {
  /** Casts a first-phase vote, if the safety rules allow it. */
  vote(proposed: Proposed<readonly Holding[]>): boolean;
  /** The prepare certificate of this view that stands in the way of another value, if any. */
  lock(): Certificate | null;
  leader(): number;
  /** What justifies the view as this bank has it now: a leader may show one proof after the other. */
  justification(): OpenMessage['justification'];
}

/** The draft that waits for this bank's attestation. */
interface Pending extends Shown {
  /** What the slices timer stands for now. */
  waiting: 'slices' | 'dealers' | 'nothing';
  thinWait: boolean;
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
export class Attesting {
  readonly inclusion: Inclusion;
  readonly awaiting: Awaiting;
  readonly deadlines: ProofDeadlines;
  readonly #acknowledging: Acknowledging;
  #shown: Shown | null = null;
  #pending: Pending | null = null;
  #proposal: PendingProposal | null = null;

  constructor(
    private readonly context: EpochContext,
    private readonly host: AttestingHost,
    private readonly drafts: DraftStore,
    private readonly slices: SliceStore,
    private readonly open: OpenMessage,
  ) {
    this.inclusion = new Inclusion(context);
    this.deadlines = new ProofDeadlines(context, slices);
    // The leader sent the draft to everybody at once, so honest acknowledgements reach it as early as attestations do.
    const deadline = host.leader() === context.self ? 'attestations' : 'acknowledgements';
    this.awaiting = new Awaiting(context, (header, bank) =>
      this.deadlines.excusesAny(header, [bank], deadline),
    );
    this.#acknowledging = new Acknowledging(context, slices, this.deadlines);
  }

  /** The last fresh draft of the view that this bank found right, as far as it can tell. */
  get read(): ReadDraft | null {
    return this.#shown?.read ?? null;
  }

  /**
   * A fresh draft, which this bank has checked. What a bank owes to those that it lists or leaves out it does for every
   * draft; it attests that of the highest slot.
   */
  onDraft(read: ReadDraft, message: DraftMessage, commitment: SignedCommitment): void {
    const { self, manifest, outbox } = this.context;
    const { header } = read.draft;
    const forward = this.#withOpen(message);
    if (header.inputs.includes(self)) {
      this.slices.expect(read);
      this.#deal(read, commitment);
      if (requiresProving(manifest, read)) this.deadlines.begin(read, forward);
    }
    if (header.amended.includes(self)) this.#acknowledging.onDraft(read, forward);
    this.inclusion.show(read, forward);
    if (read.dealers.length > 0) this.awaiting.begin(header, header.amended);
    if (this.read && compareSlots(header.slot, this.read.draft.header.slot) < 0) return;
    this.#shown = { read, forward };
    this.#pending = null;
    this.#proposal = null;
    for (const timer of [SLICES_TIMER, THIN_TIMER]) outbox.timer(timer, null);
    this.inclusion.expect(read);
    if (!header.inputs.includes(self) || header.amended.includes(self)) return;
    const pending: Pending = { read, forward, waiting: 'nothing', thinWait: false, done: false };
    this.#pending = pending;
    if (this.slices.missing(read).length > 0) {
      pending.waiting = 'slices';
      outbox.timer(SLICES_TIMER, 2 * this.#delta);
    }
    if (isThin(manifest, header.inputs) && this.inclusion.isOpen(header)) {
      pending.thinWait = true;
      outbox.timer(THIN_TIMER, 2 * this.#delta);
    }
    this.retry();
  }

  /** A bank shows a draft that this bank has checked: it is answered whatever this bank has done in the view. */
  onShown(from: number, read: ReadDraft, commitment: SignedCommitment): void {
    this.inclusion.answer(from, read, commitment);
  }

  /** A bank asks which slices this one holds under a draft that it was shown: it is told, whatever this bank has done in the view. */
  onAsked(from: number, read: ReadDraft, draft: DraftMessage): void {
    // Of a draft that has it wrong this bank holds nothing: its word would be one for the draft.
    if (read.draft.header.inputs.includes(this.context.self) && this.drafts.draft(read.digest))
      this.#acknowledging.answer(from, read, this.#withOpen(draft));
  }

  /** What a proposal of W says is agreed; null when no quorum of its draft's electorate attested so. */
  agreedBy({ header, attestations }: MessageOf<'proposal'>): Agreed | null {
    const { manifest, suite } = this.context;
    return verifyAttestations(manifest, suite, header, attestations)?.agreed ?? null;
  }

  /**
   * Whether this bank may vote for W though some of the draft's electorate did not attest it: it has to hold the draft, to show
   * it to them, and as one of its inputs it has to find that their columns are those that they signed for. Among any quorum
   * of votes is that of an honest input.
   */
  vouches({ header, attestations: { silent } }: MessageOf<'proposal'>): boolean {
    if (silent.length === 0) return true;
    const read = this.#readOf(header);
    if (!read) return false;
    if (!header.inputs.includes(this.context.self)) return true;
    return silent.every((each) => fitsColumn(this.context, read, each));
  }

  /**
   * Votes for W, from a leader that signed it and proved it, as soon as nobody's acknowledgement is to be waited for.
   * @param voted called if the safety rules allow the vote
   */
  onProposal(message: MessageOf<'proposal'>, value: Uint8Array, voted: () => void): void {
    const { slot, header, attestations } = message;
    for (const timer of [SLICES_TIMER, THIN_TIMER]) this.context.outbox.timer(timer, null);
    this.#pending = null;
    this.#showSplits(header, attestations.pairs);
    // One that the leader has replaced came after the new one: a vote for it would count for nothing.
    if (this.#proposal && compareSlots(slot, this.#proposal.slot) < 0) return;
    const acknowledged = attestations.acknowledged.map(({ bank }) => bank);
    const lacking = [...header.amended, ...attestations.silent.map(({ bank }) => bank)].filter(
      (bank) => !acknowledged.includes(bank),
    );
    const isDealt = this.#readOf(header)?.dealers.length !== 0;
    const asked = isDealt ? this.awaiting.begin(header, lacking) : [];
    // Who seems to have attested nothing may have been passed over: it is shown the draft, and says which slices it holds.
    for (const { bank } of attestations.silent)
      if (asked.includes(bank))
        this.context.courier.send(bank, { type: 'forward', ...this.#shown!.forward, asks: true });
    this.#proposal = { slot, header, value, lacking, voted };
    this.retry();
  }

  /** A dealer's slices, or the proof that goes with them. */
  onSlices(from: number, message: MessageOf<'slices' | 'proof'>): string | null {
    const { slices } = this;
    const refusal =
      message.type === 'proof' ? slices.proofs.onMessage(from, message) : slices.onSlices(from, message);
    this.#onHeld();
    return refusal;
  }

  /** The host has proven or verified. */
  onAnswer(answer: ProofAnswer): void {
    this.slices.proofs.onAnswer(answer);
    this.#onHeld();
  }

  #onHeld(): void {
    this.#acknowledging.retry();
    this.retry();
  }

  /** An amendment, from its sender or shown by another bank. */
  onAmendment(amendment: Amendment): string | null {
    const refusal = this.inclusion.onAmendment(amendment);
    this.retry();
    return refusal;
  }

  /** An acknowledgement, from its bank or shown by another. */
  onAcknowledgement(said: AcknowledgementMessage): string | null {
    const refusal = this.awaiting.add(said);
    this.retry();
    return refusal;
  }

  /** A timer of this part ran out. Returns whether it is one. */
  onTimer(id: string): boolean {
    const pending = this.#pending;
    if (id.startsWith(ACKNOWLEDGE_TIMER)) this.#acknowledging.onTimer(id);
    else if (id.startsWith(AWAIT_TIMER)) this.awaiting.onTimer(id);
    else if (id.startsWith(PROOF_TIMER)) {
      this.deadlines.onTimer(id);
      this.awaiting.expire();
      this.#acknowledging.retry();
    } else if (id !== THIN_TIMER && id !== SLICES_TIMER) return false;
    else if (id === THIN_TIMER) this.#conclude(pending);
    else if (pending?.waiting === 'slices') {
      this.#show(pending);
      this.context.outbox.timer(SLICES_TIMER, 2 * this.#delta);
    } else if (pending) pending.waiting = 'nothing';
    this.retry();
    return true;
  }

  /** Attests the draft of the current slot, or votes for W, or refuses to, if nothing is to be waited for any more. */
  retry(): void {
    if (this.#proposal) this.#voteForProposal(this.#proposal);
    const pending = this.#pending;
    if (!pending || pending.done || pending.thinWait) return;
    const { read } = pending;
    if (pending.waiting !== 'nothing' && this.slices.missing(read).length > 0) return;
    if (this.deadlines.awaitsProof(read)) return;
    pending.done = true;
    this.#attest(read);
  }

  /** A draft as others are shown it: with the proof under which this bank may attest it, or they would not answer. */
  #withOpen(draft: DraftMessage): OpenedDraft {
    return { open: { ...this.open, justification: this.host.justification() }, draft };
  }

  /** Δ in this view. */
  get #delta(): number {
    return deltaIn(paceOf(this.context.manifest), this.open.view);
  }

  /** What is known of a draft, if it is the last one that this bank found right. */
  #readOf(header: DraftHeader): ReadDraft | null {
    const { read } = this;
    return read && equalBytes(read.digest, draftDigest(header)) ? read : null;
  }

  /** The banks that a thin draft leaves out have had their time: refuses it, for all that object to it at once. */
  #conclude(pending: Pending | null): void {
    if (!pending?.thinWait) return;
    pending.thinWait = false;
    const amendments = this.inclusion.conclude();
    if (amendments.length === 0) return;
    pending.done = true;
    this.#refuse(pending.read.draft.header.slot, { amendments });
  }

  #attest(read: ReadDraft): void {
    const { manifest } = this.context;
    const { header } = read.draft;
    const holdings = this.slices.holdings(read.digest).filter(({ dealer }) => header.inputs.includes(dealer));
    const ballot = attestationBallot(manifest, header, holdings);
    const agreed = agreedAlike(manifest, holdings);
    this.drafts.note(read.digest, agreed);
    // With q honest banks in the electorate no draft follows, and where these list the same, any W of the draft is that list.
    const final = !isThin(manifest, electorateOf(header));
    if (this.host.vote({ ballot, attachment: holdings, vouched: false, final })) {
      this.drafts.vouch(this.context, { draft: read.draft, agreed });
      this.slices.persist(read.digest);
    } else {
      const lock = this.host.lock();
      if (lock) this.#refuse(header.slot, { certificate: lock });
    }
  }

  #voteForProposal({ slot, header, value, lacking, voted }: PendingProposal): void {
    const kept = this.awaiting.inTime(header, lacking);
    if (kept.length === 0 && !this.awaiting.isOver(header, lacking)) return;
    this.#proposal = null;
    if (kept.length > 0) {
      this.#refuse(slot, { acknowledgements: kept });
      return;
    }
    const ballot = { phase: 'prepare', epoch: header.epoch, slot, value, electorate: null } as const;
    // W is proposed again only for a list that it lacks.
    if (this.host.vote({ ballot, attachment: null, vouched: true, final: lacking.length === 0 })) voted();
  }

  #refuse(slot: Slot, reason: Partial<Omit<RefusalMessage, 'epoch' | 'slot'>>): void {
    const { courier, chain } = this.context;
    const nothing = { certificate: null, amendments: [], acknowledgements: [] };
    courier.send(this.host.leader(), { type: 'refusal', epoch: chain.epoch, slot, ...nothing, ...reason });
  }

  #deal(read: ReadDraft, commitment: SignedCommitment): void {
    try {
      this.slices.deal(read, commitment);
    } catch (error) {
      // Too much to open: the others go on without this bank's versions.
      if (!isConcordatError(error)) throw error;
      this.context.outbox.output({ type: 'refused', from: this.context.self, code: error.code });
    }
  }

  /** Shows the draft to the banks that have not dealt under it: perhaps the leader did not. */
  #show(pending: Pending): void {
    pending.waiting = 'dealers';
    // A draft with proof deadlines is forwarded by their timer, at this same moment.
    if (this.deadlines.isBefore(pending.read.draft.header, 'proofs')) return;
    for (const bank of this.slices.missing(pending.read))
      this.context.courier.send(bank, { type: 'forward', ...pending.forward, asks: false });
  }

  /** A dealer under two headers: whoever has one shows it, and whoever has the other finds the dealer out. */
  #showSplits(header: DraftHeader, pairs: readonly { dealer: number }[]): void {
    const { epoch, slot, inputs } = header;
    const held = this.slices.held(draftDigest(header));
    for (const bank of inputs) {
      const mine = held.get(bank);
      if (!mine || pairs.filter(({ dealer }) => dealer === bank).length < 2) continue;
      const statement = slicesStatement({ epoch, slot, root: mine.accepted.root });
      const testimony = { statement, signature: mine.part.signature };
      this.context.courier.broadcast({ type: 'testimony', bank, testimony });
    }
  }
}
