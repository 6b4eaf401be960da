import { equalBytes } from '../../crypto/encoding/bytes.js';
import { isAbridged } from '../../data/conflict/abridged.js';
import type { Certificate, TimeoutCertificate } from '../agreement/certificate.js';
import { leaderOf } from '../consortium/chain.js';
import { restoreDraft } from '../context/abridging.js';
import { authentic, type EpochContext } from '../context/context.js';
import { readDraft } from '../context/reading.js';
import type { SliceStore } from '../dispersal/slice-store.js';
import type { EpochAgreement } from '../drafts/attestations.js';
import type { SignedCommitment } from '../drafts/commitment.js';
import { type Contents, type DraftHeader, draftDigest, isWhole } from '../drafts/draft.js';
import type { Opened } from '../drafts/opening.js';
import { agreedAlike, agreedValue } from '../drafts/value.js';
import { requiresProving } from '../proving/rows.js';
import { compareSlots, lastSlotIndex, type Slot } from '../statements/slot.js';
import type { MessageOf } from '../wire/messages.js';
import type { ProofAnswer } from '../wire/proof-messages.js';
import { symbolsStatement } from '../wire/requests.js';
import { Attesting, SLICES_TIMER, THIN_TIMER } from './attesting.js';
import type { DraftStore } from './drafts.js';
import { checkDraft, checkOpen } from './following.js';
import { ATTEST_TIMER, COLLECT_TIMER, Leading } from './leading.js';
import type { Proposals } from './proposals.js';
import { Showing } from './showing.js';
import type { ShownBooks } from './shown-books.js';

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

/**
 * One view of one bank, from its Open to a decision or the next view: what its leader sends, and what this bank does if
 * it is the leader. Every proposal is checked for its leader's signature, taken once a slot, and voted on through
 * agreement alone.
 */
export class View {
  readonly #leader: number;
  #opened: Opened | null = null;
  #attesting: Attesting | null = null;
  #leading: Leading | null = null;
  /** What the leader is shown of this bank's records; null for the leader, and where nothing is collected. */
  #showing: Showing | null = null;
  /** Whether this bank has made its first symbols, even if it was not allowed to sign them. */
  #sketched = false;
  /** The leader's last repetition of a value that the justification at hand does not name: it may have overtaken its Open. */
  #unjustified: MessageOf<'repeat'> | null = null;

  /** @param justification what ended the view before; null in view 0 */
  constructor(
    private readonly context: EpochContext,
    private readonly parts: ViewParts,
    readonly number: number,
    private readonly justification: TimeoutCertificate | null,
  ) {
    this.#leader = leaderOf(context.chain, number);
  }

  /** Whether the leader's Open came. */
  get opened(): boolean {
    return this.#opened !== null;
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
    this.#leading = new Leading(this.context, host, this.number, this.justification, commitment);
  }

  /** Leader: proposes the value that the view before may have decided. */
  repeat(contents: Contents): void {
    this.#leading?.repeat(contents);
  }

  /** Ends the view: nothing is led or attested in it any more, and nothing that leading signs is signed. */
  end(): void {
    this.#attesting?.deadlines.close();
    this.#leading = null;
    this.#attesting = null;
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
    if (this.#opened) {
      // The other half of an equivocation, if the leader signed it: banks shown two Opens could not agree on a draft.
      const { proof, saltProof } = this.#opened;
      const isSame = equalBytes(message.proof, proof) && equalBytes(message.saltProof, saltProof);
      if (isSame) this.#onJustified(this.#opened);
      else checkOpen(this.context, this.#leader, message);
      return null;
    }
    const opened = checkOpen(this.context, this.#leader, message);
    if (!opened) return 'open-invalid';
    const { drafts, slices, agreement, lock } = this.parts;
    this.#opened = opened;
    agreement.opened();
    const host = {
      vote: agreement.vote.bind(agreement),
      lock,
      leader: () => this.#leader,
      justification: () => agreement.justification,
    };
    this.#attesting = new Attesting(this.context, host, drafts, slices, message);
    this.#onJustified(opened);
    return null;
  }

  /**
   * Does what the view's justification asks for. That is under no signature of the Open: a liar may have brought this bank here
   * with another one, before the leader's own came.
   */
  #onJustified(opened: Opened): void {
    if (this.#unjustified) this.#onRepeat(this.#leader, this.#unjustified);
    if (!this.parts.agreement.justification?.certificate && !this.leads) this.#show(opened);
  }

  /** Sends the leader this bank's Commitment with the first symbols, once. */
  #show(opened: Opened): void {
    if (this.#sketched) return;
    this.#sketched = true;
    const { commitment } = this.parts;
    const showing = new Showing(this.context, opened);
    const sketch = showing.first();
    this.#showing = sketch && showing;
    if (!sketch) return;
    const answer = { commitment: commitment(), sketch };
    this.context.courier.send(this.#leader, { type: 'commitment', ...answer });
  }

  /** A message of this view. Returns a word for why it was refused, or null. */
  handle(from: number, message: ViewMessage): string | null {
    switch (message.type) {
      case 'commitment':
        return this.#leading && !this.#leading.onCommitment(from, message) ? 'commitment-invalid' : null;
      case 'symbols':
        return this.#onSymbols(from, message);
      case 'sketch':
        return this.#leading && !this.#leading.onSketch(from, message) ? 'sketch-invalid' : null;
      case 'draft':
        return isAbridged(message.draft.table)
          ? this.#onAbridged(from, message)
          : this.#onDraft(from, message, from);
      case 'slices':
      case 'proof':
        return this.#attesting?.onSlices(from, message) ?? null;
      case 'amendment':
        if (!this.#isSlot(message.slot)) return 'amendment-invalid';
        return this.#attesting?.onAmendment(message) ?? null;
      case 'refusal':
        return this.#onRefusal(from, message);
      case 'acknowledgement':
        return this.#onAcknowledgement(message);
      case 'proposal':
        return this.#onProposal(from, message);
      case 'repeat':
        return this.#onRepeat(from, message);
    }
  }

  /**
   * A draft that another bank shows. The leader signed it: nobody else is believed. Whoever shows it waits for an answer.
   * @param fresh whether it came with a proof that fresh drafts may be made in the view, be it this bank's or not
   */
  onForward(from: number, { draft, asks }: MessageOf<'forward'>, fresh: boolean): string | null {
    const message = { type: 'draft', ...draft } as const;
    const refusal = this.#onDraft(this.#leader, message, from, fresh);
    if (refusal || !this.#opened || !this.#attesting) return refusal;
    const last = this.#attesting.read;
    const isLast = last && equalBytes(last.digest, draftDigest(message.draft.header));
    const read = isLast ? last : readDraft(this.context, message.draft, this.#opened);
    if (read) this.#attesting.onShown(from, read, this.parts.commitment());
    if (read && asks) this.#attesting.onAsked(from, read, draft);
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

  #onSymbols(from: number, message: MessageOf<'symbols'>): string | null {
    const { outbox, chain, courier } = this.context;
    if (!this.#showing || from !== this.#leader) return null;
    if (!authentic(this.context, from, symbolsStatement(message), message.signature))
      return 'symbols-invalid';
    const answer = this.#showing.answer(message);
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
  #onAbridged(from: number, message: MessageOf<'draft'>): string | null {
    const { header } = message.draft;
    if (!this.#opened || !this.#attesting) return null;
    const unsigned = this.#checkProposal(from, header.slot, draftDigest(header), message.signature);
    if (unsigned || !this.parts.proposals.try(header.slot, 'abridged')) return unsigned;
    const draft = restoreDraft(this.context, message.draft, this.#opened);
    return draft ? this.#onDraft(from, { ...message, draft }, from) : 'not-whole';
  }

  #onDraft(from: number, message: MessageOf<'draft'>, shownBy: number, fresh = false): string | null {
    const { draft, signature } = message;
    const { slot } = draft.header;
    const attesting = this.#attesting;
    if (!this.#opened || !attesting) return null;
    const refusal = this.#checkProposal(from, slot, draftDigest(draft.header), signature);
    if (refusal) return refusal;
    if (!isWhole(draft)) return 'not-whole';
    // Nobody may vote for it, so nobody deals for it either; unless the leader may have justified the view otherwise to others.
    if (!fresh && this.parts.agreement.justification?.certificate) return 'not-prepared';
    const { proposals } = this.parts;
    if (!proposals.try(slot, shownBy)) return null;
    const read = readDraft(this.context, draft, this.#opened);
    const commitment = this.parts.commitment();
    const { inclusion } = attesting;
    const wrong = checkDraft(this.context, message, this.#opened, read, commitment, inclusion);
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

  #onAcknowledgement(message: MessageOf<'acknowledgement'>): string | null {
    if (!this.#isSlot(message.slot)) return 'acknowledgement-invalid';
    const refusal = this.#attesting?.onAcknowledgement(message) ?? null;
    this.#leading?.onVote();
    return refusal;
  }

  #onProposal(from: number, message: MessageOf<'proposal'>): string | null {
    const { slot, header, signature } = message;
    const { proposals, drafts, agreement } = this.parts;
    if (from !== this.#leader) return 'not-the-leader';
    if (!this.#attesting || proposals.isExamined(slot)) return null;
    if (header.slot.view !== slot.view || compareSlots(header.slot, slot) >= 0) return 'no-such-slot';
    const agreed = this.#attesting.agreedBy(message);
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
    if (!this.#attesting.vouches(message)) return 'input-not-vouched-for';
    proposals.examine(slot);
    drafts.note(digest, agreed);
    agreement.extend();
    this.#attesting.onProposal(message, value, () => {
      const contents = drafts.get(value);
      if (contents) drafts.vouch(this.context, contents);
    });
    this.parts.gotDraft();
    return null;
  }

  #onRepeat(from: number, message: MessageOf<'repeat'>): string | null {
    const { slot, contents, signature } = message;
    const { proposals, drafts, agreement } = this.parts;
    const digest = draftDigest(contents.draft.header);
    const value = agreedValue(digest, contents.agreed);
    const refusal = this.#checkProposal(from, slot, value, signature);
    if (refusal) return refusal;
    // Nobody checks a repeated draft's contents again, so only what its inputs once prepared may be repeated.
    const prepared = agreement.justification?.certificate;
    this.#unjustified = prepared && equalBytes(prepared.value, value) ? null : message;
    if (this.#unjustified) return 'not-prepared';
    if (!proposals.examine(slot)) return null;
    if (!drafts.take(contents)) return 'not-whole';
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
