import { equalBytes } from '../../crypto/encoding/bytes.js';
import { isAbridged } from '../../data/conflict/abridged.js';
import { leaderOf } from '../config/chain.js';
import type { Certificate, TimeoutCertificate } from '../consensus/certificate.js';
import { authentic, type EpochContext } from '../context.js';
import type { SliceStore } from '../dispersal/slice-store.js';
import { invariant } from '../signing/invariant.js';
import { compareSlots, lastSlotIndex, type Slot } from '../signing/slot.js';
import { requiresProving } from '../statistics/rows.js';
import type { MessageOf } from '../wire/messages.js';
import type { ProofAnswer } from '../wire/proof-messages.js';
import { symbolsStatement } from '../wire/requests.js';
import { restoreDraft } from './abridging.js';
import type { EpochAgreement } from './attestations.js';
import { Attesting, SLICES_TIMER, THIN_TIMER } from './attesting.js';
import type { SignedCommitment } from './commitment.js';
import { type Contents, type DraftHeader, draftDigest, isWhole } from './draft.js';
import type { DraftStore } from './drafts.js';
import { checkDraft, checkOpen } from './following.js';
import { ATTEST_TIMER, COLLECT_TIMER, Leading } from './leading.js';
import type { Opened } from './opening.js';
import type { Proposals } from './proposals.js';
import { readDraft } from './reading.js';
import { Showing } from './showing.js';
import type { ShownBooks } from './shown-books.js';
import { agreedAlike, agreedValue } from './value.js';

/** Messages that {@link View.handle} takes. */
export type ViewMessage = MessageOf<
  | 'commitment'
  | 'symbols'
  | 'sketch'
  | 'draft'
  | 'slices'
  | 'proof'
  | 'amendment'
  | 'refusal'
  | 'acknowledgement'
  | 'proposal'
  | 'repeat'
>;

/** What a view shares with the rest of its epoch. */
export interface ViewParts {
  readonly agreement: EpochAgreement;
  readonly drafts: DraftStore;
  readonly slices: SliceStore;
  readonly proposals: Proposals;
  /** This bank's Commitment of the epoch. */
  readonly commitment: () => SignedCommitment;
  /** This bank's prepare certificate of the view, if it has one. */
  readonly lock: () => Certificate | null;
  readonly shownBooks: ShownBooks;
  /** Banks of which any message of this epoch has come. */
  readonly heard: ReadonlySet<number>;
  /** What stands behind some value came: something may have waited for it. */
  readonly gotDraft: () => void;
}

/** A bank's part in collecting the sketches of a view. */
type Role =
  | { readonly kind: 'leader'; readonly leading: Leading }
  /** A follower that has not sent its sketch: the Open has not arrived, or the view repeats a prepared value. */
  | { readonly kind: 'follower' }
  /** A follower that has sent its first symbols, and answers the leader's requests for more. */
  | { readonly kind: 'responder'; readonly showing: Showing }
  /** A bank whose log forbids it to sign its Open or its sketch. It may still attest and vote. */
  | { readonly kind: 'passive' };

/** The state of a view from its leader's Open on. */
interface OpenState {
  readonly phase: 'open';
  role: Role;
  readonly opened: Opened;
  readonly attesting: Attesting;
  /** The leader's last repetition of a value that the justification at hand does not name: it may have overtaken its Open. */
  unjustified: MessageOf<'repeat'> | null;
}

/** The phase of a view, with the state that exists in it. A view can end in the middle of a handler, if a certificate decides it. */
type ViewState = { readonly phase: 'awaiting-open'; role: Role } | OpenState | { readonly phase: 'ended' };

/**
 * One view of one bank, from its Open to a decision or the next view: what its leader sends, and what this bank does if
 * it is the leader. Every proposal is checked for its leader's signature, taken once a slot, and voted on through
 * agreement alone.
 */
export class View {
  readonly #leader: number;
  #state: ViewState;

  /** @param justification what ended the view before; null in view 0 */
  constructor(
    private readonly context: EpochContext,
    private readonly parts: ViewParts,
    readonly number: number,
    private readonly justification: TimeoutCertificate | null,
  ) {
    this.#leader = leaderOf(context.chain, number);
    this.#state = { phase: 'awaiting-open', role: { kind: this.leads ? 'passive' : 'follower' } };
  }

  /** The phase of this view. */
  get phase(): ViewState['phase'] {
    return this.#state.phase;
  }

  /** Whether this bank leads. */
  get leads(): boolean {
    return this.#leader === this.context.self;
  }

  /** Begins to lead, if this bank is the leader. */
  begin(): void {
    if (!this.leads) return;
    const host = {
      propose: this.parts.agreement.propose.bind(this.parts.agreement),
      proposeValue: this.parts.agreement.proposeValue.bind(this.parts.agreement),
      isCertified: () => this.parts.agreement.certified,
      heard: this.parts.heard,
      deadlines: () => this.#attesting?.deadlines,
      wronglyLeftOut: () => this.#attesting?.inclusion.wronglyLeftOut() ?? [],
      acknowledged: (header: DraftHeader) => this.#attesting?.awaiting.held(header) ?? [],
      isAcknowledged: (header: DraftHeader, by: readonly number[]) => {
        const others = header.amended.filter((bank) => !by.includes(bank));
        return this.#attesting?.awaiting.isOver(header, others) ?? false;
      },
    };
    const commitment = this.parts.commitment();
    const leading = new Leading(this.context, host, this.number, this.justification, commitment);
    this.#state = { phase: 'awaiting-open', role: { kind: 'leader', leading } };
  }

  /** Leader: proposes the value that the view before may have decided. */
  repeat(contents: Contents): void {
    this.#leading?.repeat(contents);
  }

  /** Ends the view: nothing is led or attested in it any more, and nothing that leading signs is signed. */
  end(): void {
    this.#attesting?.deadlines.close();
    this.#state = { phase: 'ended' };
    for (const timer of [COLLECT_TIMER, ATTEST_TIMER, SLICES_TIMER, THIN_TIMER])
      this.context.outbox.timer(timer, null);
  }

  /** A timer of this part ran out. Returns whether it is one. */
  onTimer(id: string): boolean {
    if (id === COLLECT_TIMER) this.#leading?.onCollectTimer();
    else if (id === ATTEST_TIMER) this.#leading?.onAttestTimer();
    else if (this.#attesting?.onTimer(id)) this.#leading?.onVote();
    else return false;
    return true;
  }

  /** The host has proven or verified. */
  onAnswer(answer: ProofAnswer): void {
    this.#attesting?.onAnswer(answer);
  }

  /** Somebody was proven faulty. */
  onProof(): void {
    this.#attesting?.retry();
  }

  /** The leader's Open, justified. Returns a word for why it was refused, or null. */
  onOpen(message: MessageOf<'open'>): string | null {
    const state = this.#state;
    if (state.phase === 'ended') return null;
    if (state.phase === 'open') {
      // The other half of an equivocation, if the leader signed it: banks shown two Opens could not agree on a draft.
      const { proof, saltProof } = state.opened;
      const isSame = equalBytes(message.proof, proof) && equalBytes(message.saltProof, saltProof);
      if (isSame) this.#onJustified(state);
      else checkOpen(this.context, this.#leader, message);
      return null;
    }
    const opened = checkOpen(this.context, this.#leader, message);
    if (!opened) return 'open-invalid';
    const { drafts, slices, agreement, lock } = this.parts;
    agreement.opened();
    const host = {
      vote: agreement.vote.bind(agreement),
      lock,
      leader: () => this.#leader,
      justification: () => agreement.justification,
    };
    const attesting = new Attesting(this.context, host, drafts, slices, message);
    this.#state = { phase: 'open', role: state.role, opened, attesting, unjustified: null };
    this.#onJustified(this.#state);
    return null;
  }

  /**
   * Does what the view's justification asks for. That is under no signature of the Open: a liar may have brought this bank here
   * with another one, before the leader's own came.
   */
  #onJustified(state: OpenState): void {
    if (state.unjustified) this.#onRepeat(state, this.#leader, state.unjustified);
    if (!this.parts.agreement.justification?.certificate && state.role.kind === 'follower') this.#show(state);
  }

  /** Sends the leader this bank's Commitment with the first symbols. */
  #show(state: OpenState): void {
    const { commitment } = this.parts;
    const showing = new Showing(this.context, state.opened);
    const sketch = showing.first();
    state.role = sketch ? { kind: 'responder', showing } : { kind: 'passive' };
    if (!sketch) return;
    const answer = { commitment: commitment(), sketch };
    this.context.courier.send(this.#leader, { type: 'commitment', ...answer });
  }

  /** Handles a message of this view that the routing table lets through. Returns a word for why it was refused, or null. */
  handle(from: number, message: ViewMessage): string | null {
    if (message.type === 'refusal') return this.#onRefusal(from, message);
    const state = this.#state;
    invariant(state.phase === 'open', 'only refusals are routed to a view before its Open');
    const { role, attesting } = state;
    switch (message.type) {
      case 'commitment':
        return role.kind === 'leader' && !role.leading.onCommitment(from, message)
          ? 'commitment-invalid'
          : null;
      case 'symbols':
        return role.kind === 'responder' ? this.#onSymbols(role.showing, from, message) : null;
      case 'sketch':
        return role.kind === 'leader' && !role.leading.onSketch(from, message) ? 'sketch-invalid' : null;
      case 'draft':
        return isAbridged(message.draft.table)
          ? this.#onAbridged(state, from, message)
          : this.#onDraft(state, from, message, from);
      case 'slices':
      case 'proof':
        return attesting.onSlices(from, message);
      case 'amendment':
        return this.#isSlot(message.slot) ? attesting.onAmendment(message) : 'amendment-invalid';
      case 'acknowledgement':
        return this.#onAcknowledgement(state, message);
      case 'proposal':
        return this.#onProposal(state, from, message);
      case 'repeat':
        return this.#onRepeat(state, from, message);
    }
  }

  /**
   * A draft that another bank shows. The leader signed it: nobody else is believed. Whoever shows it waits for an answer.
   * @param fresh whether it came with a proof that fresh drafts may be made in the view, be it this bank's or not
   */
  onForward(from: number, { draft, asks }: MessageOf<'forward'>, fresh: boolean): string | null {
    const state = this.#state;
    if (state.phase !== 'open') return null;
    const { opened, attesting } = state;
    const message = { type: 'draft', ...draft } as const;
    const refusal = this.#onDraft(state, this.#leader, message, from, fresh);
    if (refusal) return refusal;
    const last = attesting.read;
    const isLast = last && equalBytes(last.digest, draftDigest(message.draft.header));
    const read = isLast ? last : readDraft(this.context, message.draft, opened);
    if (read) attesting.onShown(from, read, this.parts.commitment());
    if (read && asks) attesting.onAsked(from, read, draft);
    return null;
  }

  /** A vote: counted, if this bank leads or votes go to all. */
  onVote(from: number, message: MessageOf<'vote'>): void {
    this.parts.agreement.onVote(from, message);
    if (message.phase === 'prepare') this.#leading?.onVote();
  }

  /** A certified value may be that of the draft in its slot, attested with the slices that this bank holds. */
  recognise({ slot, value }: Certificate): void {
    const read = this.#attesting?.read;
    if (!read || slot.view !== this.number || read.draft.header.slot.index !== slot.index) return;
    const { drafts, slices } = this.parts;
    const agreed = agreedAlike(this.context.manifest, slices.holdings(read.digest));
    if (equalBytes(agreedValue(read.digest, agreed), value)) drafts.note(read.digest, agreed);
  }

  /** The leader's work, for timers and votes, which may occur in any phase; null at other banks and after the view has ended. */
  get #leading(): Leading | null {
    const state = this.#state;
    return state.phase !== 'ended' && state.role.kind === 'leader' ? state.role.leading : null;
  }

  /** The attester's work, for events that may occur in any phase; null unless the view is open. */
  get #attesting(): Attesting | null {
    return this.#state.phase === 'open' ? this.#state.attesting : null;
  }

  #onSymbols(showing: Showing, from: number, message: MessageOf<'symbols'>): string | null {
    const { outbox, chain, courier } = this.context;
    if (from !== this.#leader) return null;
    if (!authentic(this.context, from, symbolsStatement(message), message.signature))
      return 'symbols-invalid';
    const answer = showing.answer(message);
    if ('part' in answer) {
      this.parts.shownBooks.note(from, answer.differences);
      courier.send(from, { type: 'sketch', ...answer.part });
      return null;
    }
    if (answer.suspected)
      outbox.output({ type: 'suspected', epoch: chain.epoch, bank: from, reason: answer.suspected });
    return answer.refused;
  }

  /** What is left out for one reader is under no signature: a wrong part spends the leader's one try at that, and not the slot. */
  #onAbridged(state: OpenState, from: number, message: MessageOf<'draft'>): string | null {
    const { header } = message.draft;
    const unsigned = this.#checkProposal(from, header.slot, draftDigest(header), message.signature);
    if (unsigned || !this.parts.proposals.try(header.slot, 'abridged')) return unsigned;
    const draft = restoreDraft(this.context, message.draft, state.opened);
    return draft ? this.#onDraft(state, from, { ...message, draft }, from) : 'not-whole';
  }

  #onDraft(
    { opened, attesting }: OpenState,
    from: number,
    message: MessageOf<'draft'>,
    shownBy: number,
    fresh = false,
  ): string | null {
    const { draft, signature } = message;
    const { slot } = draft.header;
    const refusal = this.#checkProposal(from, slot, draftDigest(draft.header), signature);
    if (refusal) return refusal;
    if (!isWhole(draft)) return 'not-whole';
    // Nobody may vote for it, so nobody deals for it either; unless the leader may have justified the view otherwise to others.
    if (!fresh && this.parts.agreement.justification?.certificate) return 'not-prepared';
    const { proposals } = this.parts;
    if (!proposals.try(slot, shownBy)) return null;
    const read = readDraft(this.context, draft, opened);
    const commitment = this.parts.commitment();
    const { inclusion } = attesting;
    const wrong = checkDraft(this.context, message, opened, read, commitment, inclusion);
    // The amendments are not under the leader's signature: another bank may show the right ones.
    if (wrong !== 'amendment-wrong') proposals.examine(slot);
    if (wrong || !read) return wrong;
    this.parts.drafts.keep(draft);
    this.parts.agreement.extend(requiresProving(this.context.manifest, read));
    attesting.onDraft(read, { draft, amendments: message.amendments, signature }, commitment);
    this.parts.gotDraft();
    return null;
  }

  #onRefusal(from: number, message: MessageOf<'refusal'>): string | null {
    const { certificate, amendments, acknowledgements } = message;
    if (certificate && !this.parts.agreement.onCertificate(certificate)) return 'certificate-invalid';
    const attesting = this.#attesting;
    if (!attesting || !this.#leading) return null;
    if (amendments.some(({ slot }) => !this.#isSlot(slot))) return 'amendment-invalid';
    if (acknowledgements.some(({ slot }) => !this.#isSlot(slot))) return 'acknowledgement-invalid';
    const refusals = [
      ...amendments.map((amendment) => attesting.onAmendment(amendment)),
      ...acknowledgements.map((said) => attesting.onAcknowledgement(said)),
    ];
    this.#leading.onRefusal(from, message);
    return refusals.find((refusal) => refusal !== null) ?? null;
  }

  #onAcknowledgement({ attesting }: OpenState, message: MessageOf<'acknowledgement'>): string | null {
    if (!this.#isSlot(message.slot)) return 'acknowledgement-invalid';
    const refusal = attesting.onAcknowledgement(message);
    this.#leading?.onVote();
    return refusal;
  }

  #onProposal({ attesting }: OpenState, from: number, message: MessageOf<'proposal'>): string | null {
    const { slot, header, signature } = message;
    const { proposals, drafts, agreement } = this.parts;
    if (from !== this.#leader) return 'not-the-leader';
    if (proposals.isExamined(slot)) return null;
    if (header.slot.view !== slot.view || compareSlots(header.slot, slot) >= 0) return 'no-such-slot';
    const agreed = attesting.agreedBy(message);
    if (!agreed) return 'not-attested';
    const digest = draftDigest(header);
    const value = agreedValue(digest, agreed);
    const refusal = this.#checkProposal(from, slot, value, signature);
    if (refusal) return refusal;
    // The leader may have shown this bank another draft: those who attested this one have the other half of the proof.
    const notice = proposals.contradictedBy({ slot: header.slot, value }, digest);
    if (notice) this.context.courier.broadcast({ type: 'notice', ...notice });
    // What silent inputs signed is not under the leader's signature: it has one try to show it.
    if (!proposals.try(slot, from)) return null;
    if (!attesting.vouches(message)) return 'input-not-vouched-for';
    proposals.examine(slot);
    drafts.note(digest, agreed);
    agreement.extend();
    attesting.onProposal(message, value, () => {
      const contents = drafts.get(value);
      if (contents) drafts.vouch(this.context, contents);
    });
    this.parts.gotDraft();
    return null;
  }

  #onRepeat(state: OpenState, from: number, message: MessageOf<'repeat'>): string | null {
    const { slot, contents, signature } = message;
    const { proposals, drafts, agreement } = this.parts;
    const digest = draftDigest(contents.draft.header);
    const value = agreedValue(digest, contents.agreed);
    const refusal = this.#checkProposal(from, slot, value, signature);
    if (refusal) return refusal;
    // Nobody checks a repeated draft's contents again, so only what its inputs once prepared may be repeated.
    const prepared = agreement.justification?.certificate;
    state.unjustified = prepared && equalBytes(prepared.value, value) ? null : message;
    if (state.unjustified) return 'not-prepared';
    if (!proposals.examine(slot)) return null;
    if (!drafts.take(this.context, contents)) return 'not-whole';
    agreement.extend();
    const { epoch } = this.context.chain;
    const ballot = { phase: 'prepare', epoch, slot, value, electorate: null } as const;
    if (agreement.vote({ ballot, attachment: null, vouched: false, final: true }))
      drafts.vouch(this.context, contents);
    this.parts.gotDraft();
    return null;
  }

  #checkProposal(from: number, slot: Slot, subject: Uint8Array, signature: Uint8Array): string | null {
    if (from !== this.#leader) return 'not-the-leader';
    if (!this.#isSlot(slot)) return 'no-such-slot';
    const notice = { epoch: this.context.chain.epoch, slot, subject, signature };
    if (!this.parts.proposals.check(notice, this.number)) return 'draft-unsigned';
    return this.parts.proposals.isFirst(slot, subject) ? null : 'second-proposal';
  }

  #isSlot(slot: Slot): boolean {
    return slot.view === this.number && slot.index <= lastSlotIndex(this.context.manifest.faults);
  }
}
