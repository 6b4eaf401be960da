import type { Outcome } from '../data/outcome/outcome.js';
import { type ChainState, leaderOf } from './config/chain.js';
import { Consensus } from './consensus/agreement.js';
import type { ConsensusApplication } from './consensus/agreement-host.js';
import {
  ballotStatement,
  type QuorumCertificate,
  type TimeoutCertificate,
  timeoutStatement,
  verifyTimeoutCertificate,
} from './consensus/certificate.js';
import type { Safety } from './consensus/safety.js';
import type { EpochContext } from './context.js';
import { observeDealerStatement, SliceStore } from './dispersal/slice-store.js';
import type { Evidence } from './evidence/evidence.js';
import { Finalizer } from './finalize/finalizer.js';
import type { EpochConsensus } from './proposal/attestations.js';
import type { SignedCommitment } from './proposal/commitment.js';
import type { DraftProposal } from './proposal/draft.js';
import { DraftStore } from './proposal/drafts.js';
import { makeCommitment } from './proposal/following.js';
import { ProposalTracker } from './proposal/proposals.js';
import { LeaderSketchAudit } from './proposal/shown-books.js';
import { View } from './proposal/view.js';
import type { Seal } from './seal/seal.js';
import { invariant } from './signing/invariant.js';
import { lastSlotIndex } from './signing/slot.js';
import { DraftFetcher, WANT_TIMER } from './sync/draft-fetcher.js';
import { restoreKept } from './sync/restoring.js';
import { consensusSender } from './wire/agreement-speaker.js';
import type { EpochMessage, Message, MessageOf } from './wire/messages.js';
import type { ProofAnswer } from './wire/proof-messages.js';
import type { EpochPhase } from './wire/routing.js';
import type { NewViewMessage } from './wire/view-messages.js';
import type { LogEntry } from './wire/write-ahead-log.js';

/**
 * The state that exists only in some phases of an epoch. The view divides `agreeing` into `awaiting-new-view` and `open`, and `Finalizer`
 * divides `closing` into `decided`, `finalizing` and `finished`.
 */
type EpochState =
  | { readonly stage: 'rejoining' }
  | {
      readonly stage: 'agreeing';
      readonly view: View;
      /** For a leader that must repeat a prepared value: its certificate, until the draft is here. */
      toRepropose: QuorumCertificate | null;
    }
  | { readonly stage: 'closing'; readonly decision: QuorumCertificate };

/**
 * One epoch of one bank: reconciliation as an application of agreement. It connects the parts (the current view,
 * agreement, closing), each of which has a file of its own, and owns only what more than one of them needs.
 */
export class Epoch implements ConsensusApplication {
  readonly #consensus: EpochConsensus;
  readonly #finalizer: Finalizer;
  readonly #drafts = new DraftStore();
  readonly #slices: SliceStore;
  readonly #proposals: ProposalTracker;
  readonly #copies: DraftFetcher;
  readonly #leaderSketches: LeaderSketchAudit;
  /** Banks of which any message of this epoch has come. */
  readonly #activeBanks = new Set<number>();
  #commitment: SignedCommitment | null = null;
  #state: EpochState = { stage: 'rejoining' };

  constructor(
    private readonly context: EpochContext,
    private readonly safety: Safety,
    evidence: () => readonly Evidence[],
  ) {
    const { manifest, suite, chain, self, sender, outbox, wal } = context;
    this.#slices = new SliceStore(context);
    this.#proposals = new ProposalTracker(context);
    this.#leaderSketches = new LeaderSketchAudit(context);
    this.#finalizer = new Finalizer(context, evidence);
    this.#copies = new DraftFetcher(context, {
      drafts: this.#drafts,
      slices: this.#slices,
      finalizer: this.#finalizer,
      decision: () => this.#consensus.decision,
      onDraft: () => this.#onDraftStored(),
    });
    this.#consensus = new Consensus({
      manifest,
      suite,
      epoch: chain.epoch,
      self,
      sender: consensusSender(sender, (view) => this.#proposals.last(view)),
      timers: outbox,
      wal,
      safety,
      application: this,
    });
  }

  /** This epoch's place in the chain. */
  get chain(): ChainState {
    return this.context.chain;
  }

  /** The phase that decides how messages are routed. */
  get phase(): EpochPhase {
    const state = this.#state;
    if (state.stage === 'rejoining') return 'rejoining';
    if (state.stage === 'closing') return this.#finalizer.phase;
    return state.view.phase === 'active' ? 'active' : 'awaiting-new-view';
  }

  /** The seal, once this bank has verified it. */
  get seal(): Seal | null {
    return this.#finalizer.seal;
  }

  /** Whether the epoch is over for this bank: it has the seal, the draft under it, and the result if it can. */
  get finished(): boolean {
    return this.phase === 'finished';
  }

  /** Whether the host was asked for the result and has not given it. */
  get computing(): boolean {
    return this.#finalizer.computing;
  }

  /** The draft that was agreed, once it is here. */
  get agreed(): EpochContext['lastAgreed'] {
    return this.#finalizer.read;
  }

  /** The draft of this digest, if this bank keeps it. */
  draft(digest: Uint8Array): DraftProposal | undefined {
    return this.#drafts.draft(digest);
  }

  /** The view of the agreement; −1 before the start. */
  get view(): number {
    return this.#consensus.view;
  }

  /** Bytes that are kept of what a bank sent before they can be checked. */
  unverifiedBytes(bank: number): number {
    return this.#slices.bufferedBytes(bank) + this.#finalizer.bufferedBytes(bank);
  }

  /** @param log of an earlier run: what this bank promised to keep in this epoch, it has again */
  start(log: readonly LogEntry[] = []): void {
    for (const entry of log) restoreKept(this.context, this.#drafts, this.#slices, entry);
    this.#consensus.start();
  }

  /** Notes that a bank takes part in this epoch, so that a leader waits for its Commitment. */
  noteSender(bank: number): void {
    this.#activeBanks.add(bank);
  }

  /** Keeps a message that the routing table assigns to the buffer for records. */
  bufferRecords(from: number, message: Message): void {
    invariant(message.type === 'records', 'only records are routed to the buffer for records');
    this.#finalizer.bufferRecords(from, message);
  }

  /**
   * Handles a message that the routing table lets through in the current phase. Returns a word for why it was refused, or null.
   * A message that is merely late or not for this bank is not refused.
   */
  handle(from: number, message: EpochMessage): string | null {
    switch (message.type) {
      case 'new-view':
        return this.#onNewView(from, message);
      case 'forward':
        return this.#onForward(from, message);
      case 'commitment':
      case 'sketch-request':
      case 'sketch':
      case 'draft':
      case 'slices':
      case 'proof':
      case 'inclusion-request':
      case 'refusal':
      case 'acknowledgement':
      case 'proposal':
      case 'reproposal':
        invariant(this.#state.stage === 'agreeing', 'messages of a view are routed only to that view');
        return this.#state.view.handle(from, message);
      case 'proposal-notice':
        return this.#proposals.check(message, this.view) ? null : 'notice-invalid';
      case 'signed-statement':
        return observeDealerStatement(this.context, this.view, message);
      case 'vote':
        return this.#onVote(from, message);
      case 'certificate':
        return this.#consensus.onCertificate(message.certificate, from) ? null : 'certificate-invalid';
      case 'timeout':
        return this.#onTimeout(from, message);
      case 'want':
        return this.#copies.onWant(from, message);
      case 'draft-copy':
        return this.#copies.onDraftCopy(message);
      case 'release':
        // Whoever is given slices back learns by the certificate in it that it may give back its own.
        if (!this.#consensus.onCertificate(message.certificate)) return 'certificate-invalid';
        return this.phase === 'finalizing' ? this.#finalizer.handle(from, message) : null;
      case 'fetch':
      case 'records':
      case 'release-request':
      case 'common-sketch-request':
      case 'common-sketch':
        return this.#finalizer.handle(from, message);
      case 'result':
        this.#finalizer.onResult(from, message);
        return null;
      case 'compact-seal':
        return this.#onSeal(this.#finalizer.completeSeal(message));
      case 'seal':
        return this.#onSeal(message.seal);
    }
  }

  /** Bank `from` is in the next epoch already. */
  onAhead(from: number): void {
    this.#finalizer.onPeerAhead(from);
  }

  /**
   * Somebody was proven faulty. Its view, if it leads, is given up at once: a leader that tells one bank this and the
   * others that could keep the one from attesting what they wait for, and have it count as silent.
   */
  onEvidence(): void {
    if (this.view >= 0 && this.context.isProvenFaulty(this.leader(this.view))) this.#consensus.abandon();
    else this.#current?.onEvidence();
  }

  /** A timer of this epoch ran out. */
  onTimer(id: string): void {
    if (this.finished) return;
    if (this.#consensus.onTimer(id)) return;
    if (id === WANT_TIMER) this.#copies.onTimer();
    else if (!this.#current?.onTimer(id)) this.#finalizer.onTimer(id);
  }

  /** The host has proven or verified. */
  onProofAnswer(answer: ProofAnswer): void {
    this.#current?.onProofAnswer(answer);
  }

  /** The host computed the result. */
  onReconciled(outcome: Outcome): void {
    this.#finalizer.onReconciled(outcome);
  }

  /** The state of the next epoch; null until {@link finished}. */
  next(): ChainState | null {
    return this.#finalizer.next();
  }

  // Application of agreement

  leader(view: number): number {
    return leaderOf(this.context.chain, view);
  }

  holds(value: Uint8Array): boolean {
    return this.#drafts.has(value);
  }

  enteredView(view: number, justification: TimeoutCertificate | null): void {
    this.context.outbox.output({ type: 'view', epoch: this.chain.epoch, view });
    this.#current?.end();
    const needed = [justification?.certificate, this.safety.lock].flatMap((c) => (c ? [c.value] : []));
    this.#drafts.prune(needed);
    this.#slices.prune((digest) => this.#drafts.hasDraft(digest));
    this.#proposals.pruneBefore(view - 1);
    const current = new View(this.context, this.#viewParts(), view, justification);
    const state: EpochState = { stage: 'agreeing', view: current, toRepropose: null };
    this.#state = state;
    current.begin();
    this.onEvidence();
    if (!current.leads || !justification?.certificate) return;
    state.toRepropose = justification.certificate;
    this.#repropose();
    if (state.toRepropose) this.#copies.requestNow(state.toRepropose);
  }

  prepared(certificate: QuorumCertificate): void {
    this.context.observeCertificate(certificate);
    if (!this.holds(certificate.value)) this.#current?.recognize(certificate);
    // One draft is fetched at a time, and a leader needs the one that it must repeat first.
    const isRepeating = this.#state.stage === 'agreeing' && this.#state.toRepropose !== null;
    if (!this.holds(certificate.value) && !this.seal && !isRepeating) this.#copies.request(certificate);
    const digest = this.#drafts.digestOf(certificate.value);
    const notice = this.#proposals.contradictedBy(certificate, digest);
    if (notice) this.context.sender.broadcast({ type: 'proposal-notice', ...notice });
  }

  decided(certificate: QuorumCertificate): void {
    const { outbox, chain } = this.context;
    const { slot, value } = certificate;
    this.context.observeCertificate(certificate);
    this.#current?.recognize(certificate);
    this.#current?.end();
    this.#state = { stage: 'closing', decision: certificate };
    this.#slices.close();
    outbox.output({ type: 'agreed', epoch: chain.epoch, slot, value });
    this.#finalize();
    this.#copies.request(certificate);
  }

  // Messages

  #onNewView(from: number, message: MessageOf<'new-view'>): string | null {
    const refusal = this.#consensus.onNewView(from, message);
    if (refusal) return refusal;
    // A forwarded Open also comes here after the decision, when there is no view any more.
    return message.view === this.view ? (this.#current?.onNewView(message) ?? null) : null;
  }

  /** A bank shows what the leader should have sent. The leader signed it: nobody else is believed. */
  #onForward(from: number, message: MessageOf<'forward'>): string | null {
    const { newView: open, draft } = message;
    const { slot, epoch } = draft.draft.header;
    if (open.epoch !== epoch || slot.view !== open.view) return 'forward-invalid';
    const leader = this.leader(open.view);
    if (this.context.isProvenFaulty(leader)) this.context.sendEvidence(leader, from);
    const fresh = this.#mayBeFresh(open);
    // Who shows an Open may have put another proof beside it: in the view already, this bank holds its leader to what it said.
    const justification = open.view === this.view ? this.#consensus.justification : open.justification;
    const refusal = this.#onNewView(leader, { type: 'new-view', ...open, justification });
    if (refusal || slot.view !== this.view) return refusal;
    return this.#current?.onForward(from, message, fresh) ?? null;
  }

  /** Whether what is shown beside an Open of this view proves that fresh drafts may be made in it. */
  #mayBeFresh({ view, justification }: NewViewMessage): boolean {
    const { manifest, suite, chain } = this.context;
    if (view !== this.view || !this.#consensus.justification?.certificate || !justification) return false;
    if (justification.certificate || justification.view !== view - 1) return false;
    return justification.epoch === chain.epoch && verifyTimeoutCertificate(manifest, suite, justification);
  }

  #onVote(from: number, message: MessageOf<'vote'>): string | null {
    const { slot, signature } = message;
    if (!this.#consensus.counts(message) || slot.index > lastSlotIndex(this.context.manifest.faults))
      return null;
    // Unverified: both votes are checked when a second one differs, and in the aggregate otherwise.
    this.context.observe(from, ballotStatement(message, this.context.manifest.size), signature, false);
    this.#current?.onVote(from, message);
    return null;
  }

  #onTimeout(from: number, message: MessageOf<'timeout'>): string | null {
    if (this.seal) {
      this.#finalizer.sendSeal(from);
      return null;
    }
    if (message.proposal && !this.#proposals.check(message.proposal, this.view)) return 'notice-invalid';
    if (Math.abs(message.view - this.view) <= 1) {
      const statement = timeoutStatement(this.chain.epoch, message.view, message.certificate?.slot ?? null);
      this.context.observe(from, statement, message.signature, false);
    }
    return this.#consensus.onTimeout(from, message) ? null : 'timeout-invalid';
  }

  #onSeal(seal: Seal | null): string | null {
    if (!seal || this.seal) return null;
    if (!this.#finalizer.isValidSeal(seal)) return 'seal-invalid';
    if (!this.#consensus.decision) this.#consensus.onCertificate(seal.commit);
    this.#finalizer.adoptSeal(seal);
    return null;
  }

  // What more than one part needs

  /** The current view, for events that may occur in any phase; null outside of agreement. */
  get #current(): View | null {
    return this.#state.stage === 'agreeing' ? this.#state.view : null;
  }

  /** This bank's Commitment of the epoch, made when it is first asked for. */
  #ownCommitment(): SignedCommitment {
    this.#commitment ??= makeCommitment(this.context);
    return this.#commitment;
  }

  #viewParts() {
    return {
      consensus: this.#consensus,
      drafts: this.#drafts,
      slices: this.#slices,
      proposals: this.#proposals,
      leaderSketches: this.#leaderSketches,
      activeBanks: this.#activeBanks,
      commitment: () => this.#ownCommitment(),
      lock: () => (this.safety.lock?.slot.view === this.view ? this.safety.lock : null),
      onDraftStored: () => this.#onDraftStored(),
    };
  }

  /** Leader: proposes the prepared value of an earlier view again, once its draft is here. */
  #repropose(): void {
    const state = this.#state;
    if (state.stage !== 'agreeing' || !state.toRepropose) return;
    const contents = this.#drafts.get(state.toRepropose.value);
    if (!contents) return;
    state.toRepropose = null;
    state.view.repropose(contents);
  }

  /** A draft came: go on with whatever was waiting for it. */
  #onDraftStored(): void {
    this.#repropose();
    this.#consensus.recheck();
    this.#finalize();
  }

  /** Goes on from agreement to the result, as soon as the draft that was decided is here. */
  #finalize(): void {
    if (this.#state.stage !== 'closing') return;
    const { decision } = this.#state;
    const contents = this.#drafts.get(decision.value);
    const read = contents && this.#finalizer.begin(decision, contents, this.#slices);
    if (read) this.#leaderSketches.report(read);
  }
}
