import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { Manifest } from '../config/manifest.js';
import { invariant } from '../signing/invariant.js';
import type { Slot } from '../signing/slot.js';
import type { Suite } from '../signing/suite.js';
import type {
  CheckedProposal,
  ConsensusApplication,
  ConsensusLog,
  ConsensusSender,
  NewView,
  Timeout,
  TimerScheduler,
} from './agreement-host.js';
import {
  type QuorumCertificate,
  type Round,
  type SignedBallot,
  type TimeoutCertificate,
  verifyCertificate,
  verifyTimeoutCertificate,
} from './certificate.js';
import {
  CONSENSUS_TIMERS,
  firstProposalTimeout,
  LIMIT_TIMER,
  NEW_VIEW_TIMER,
  newViewTimeout,
  PROGRESS_TIMER,
  paceOf,
  provingTimeIn,
  RESEND_TIMER,
  resendInterval,
  slotTimeout,
  TimeoutCollector,
  VIEW_TIMERS,
  viewLimit,
} from './pacemaker.js';
import type { Safety } from './safety.js';
import { type Tally, VoteCollector } from './votes.js';
import { VoteRouter } from './voting.js';

/**
 * Leader-based agreement in two phases over slots, with aggregate certificates and certified timeouts, on opaque
 * values of 32 bytes. Every vote is made by {@link Safety}; {@link VoteRouter} moves and counts them; this class
 * acts on certificates, and changes views.
 */
export class Consensus<V extends SignedBallot = SignedBallot, A = unknown> {
  #view = -1;
  #justification: TimeoutCertificate | null = null;
  #decision: QuorumCertificate | null = null;
  /** A prepare certificate of this view whose value the application does not hold yet. */
  #waiting: QuorumCertificate | null = null;
  /** Milliseconds that the current view allows for proofs: none until it has a draft that requires them. */
  #provingTime = 0;
  /** Whether the limit of the current view has been postponed by that time. */
  #limitPostponed = false;
  readonly #voting: VoteRouter<V, A>;
  readonly #timeouts: TimeoutCollector;

  constructor(
    private readonly deps: {
      readonly manifest: Manifest;
      readonly suite: Suite;
      readonly epoch: number;
      readonly self: number;
      readonly sender: ConsensusSender<A>;
      readonly timers: TimerScheduler;
      readonly wal: ConsensusLog;
      readonly safety: Safety;
      readonly application: ConsensusApplication;
    },
  ) {
    this.#voting = new VoteRouter(deps);
    this.#timeouts = new TimeoutCollector(deps.manifest, deps.suite, deps.epoch);
  }

  /** The current view; −1 before the epoch starts. */
  get view(): number {
    return this.#view;
  }

  /** The commit certificate, once there is one. */
  get decision(): QuorumCertificate | null {
    return this.#decision;
  }

  /** What ended the view before the current one, as its leader showed it; null in view 0. */
  get justification(): TimeoutCertificate | null {
    return this.#justification;
  }

  /** Whether this bank leads the current view. */
  get leading(): boolean {
    return this.#view >= 0 && this.deps.application.leader(this.#view) === this.deps.self;
  }

  /** Enters the view it was in before a restart; where it gave up on that one, waits for what lets it into the next. */
  start(): void {
    const { abandoned, entered } = this.deps.safety;
    if (entered && entered.view >= abandoned) this.#enter(entered.view + 1, entered);
    else if (abandoned < 0) this.#enter(0, null);
    if (abandoned >= 0) this.#scheduleResend();
  }

  /**
   * Whether this bank certified what it proposed in the current view. Then it must propose nothing more in it: who votes for
   * that before the certificate comes cannot vote in the second phase any more.
   */
  get certified(): boolean {
    return this.#voting.hasCertified(this.#view);
  }

  /**
   * Leader: opens the first-phase ballot on its proposal in this slot of the current view. What it proposed before is over:
   * a liar could else keep its vote until some have voted for the new proposal, and have the rest locked on the old one.
   */
  propose(slot: Slot, tally: Tally<V>): void {
    this.#voting.propose(slot, tally);
  }

  /** Leader: opens a first-phase ballot that any quorum decides, on a value attested or prepared before. */
  proposeValue(slot: Slot, value: Uint8Array): void {
    const { manifest, suite, epoch } = this.deps;
    this.propose(slot, new VoteCollector(manifest, suite, { phase: 'prepare', epoch, slot, value }));
  }

  /** The application has the Open of the current view, and found it to be its leader's. */
  onLeaderAlive(): void {
    this.deps.timers.timer(NEW_VIEW_TIMER, null);
  }

  /**
   * Something new was proposed in the current view: it gets the time that a slot takes, but no more than a view may take
   * in all: a leader cannot keep it by proposing anew before each slot ends.
   * @param requiresProofs whether it is a draft that requires proofs. From then on slots, and the view once, get `provingTime` more
   */
  extend(requiresProofs = false): void {
    const { manifest, timers, safety } = this.deps;
    if (this.#decision || safety.abandoned >= this.#view) return;
    if (requiresProofs) this.#provingTime = provingTimeIn(manifest, this.#view);
    timers.timer(PROGRESS_TIMER, slotTimeout(paceOf(manifest), this.#view) + this.#provingTime);
  }

  /** Votes for a proposal that the application has checked, if the safety rules allow it. */
  vote({ ballot, attachment, validated: vouched, final = false }: CheckedProposal<A>): boolean {
    if (this.#decision || ballot.slot.view !== this.#view) return false;
    const signature = this.deps.safety.prepare(ballot, this.#justification, vouched);
    if (typeof signature === 'string') return false;
    this.#voting.cast({ ...ballot, signature }, attachment, final);
    return true;
  }

  /**
   * Whether a vote in this phase and slot may still matter: one of the current view, or a second one of the view before. All
   * may have cast that just before they gave up, and the leader may be in the next view when it comes.
   */
  counts({ phase, slot }: Round): boolean {
    return slot.view === this.#view || (phase === 'commit' && slot.view === this.#view - 1);
  }

  /** A vote reached this bank. */
  onVote(from: number, vote: V): void {
    if (this.#decision) return;
    const certificate = this.#voting.count(from, vote);
    if (certificate) this.#onVerified(certificate);
  }

  /** A certificate reached this bank; it is verified here. Returns false when it does not verify. */
  onCertificate(certificate: QuorumCertificate, from?: number): boolean {
    if (this.#decision || certificate.epoch !== this.deps.epoch) return true;
    if (!verifyCertificate(this.deps.manifest, this.deps.suite, certificate)) return false;
    this.#onVerified(certificate, from);
    return true;
  }

  /** The application now holds a value it was missing. */
  recheck(): void {
    if (this.#waiting) this.#onPrepared(this.#waiting);
  }

  /** A timer of agreement ran out; false when it is somebody else's. */
  onTimer(id: string): boolean {
    if (id === LIMIT_TIMER && this.#provingTime > 0 && !this.#limitPostponed) {
      this.#limitPostponed = true;
      this.deps.timers.timer(LIMIT_TIMER, this.#provingTime);
    } else if (VIEW_TIMERS.includes(id)) this.abandon();
    else if (id === RESEND_TIMER) this.#resendTimeout();
    else return false;
    return true;
  }

  /** Gives up on the current view, now; false when that was done already. Always safe: the next leader takes over. */
  abandon(): boolean {
    const view = Math.max(this.#view, 0);
    if (this.#decision || this.deps.safety.abandoned >= view) return false;
    for (const timer of VIEW_TIMERS) this.deps.timers.timer(timer, null);
    this.#giveUp(view);
    return true;
  }

  /** A bank gave up on a view. Returns false when the message contradicts itself. */
  onTimeout(from: number, timeout: Timeout): boolean {
    if (this.#decision) {
      this.deps.sender.certificate(this.#decision, from);
      return true;
    }
    const { certificate } = timeout;
    if (certificate) {
      const { phase, epoch, slot } = certificate;
      // Its slot is under the timeout's signature. Were one that proves nothing let through, a liar's high slot would
      // spoil every timeout certificate it is aggregated into, with nobody to blame.
      if (phase !== 'prepare' || epoch !== this.deps.epoch || slot.view > timeout.view) return false;
      if (!this.onCertificate(certificate)) return false;
    }
    const { justification } = timeout;
    if (justification && justification.view >= this.#view && !this.onJustification(justification))
      return false;
    this.#timeouts.add(from, timeout);
    const joinable = this.#timeouts.joinable;
    if (joinable >= this.#view && this.deps.safety.abandoned < joinable) this.#giveUp(joinable);
    if (timeout.view >= this.#view) {
      const proof = this.#timeouts.certify(timeout.view);
      if (proof) this.#enter(timeout.view + 1, proof);
    }
    return true;
  }

  /**
   * The Open of a view, which may be ahead of this bank's: what justifies it takes this bank there. Returns a word for why it
   * was refused, or null; also for one that comes too late to matter. What else is in it is the application's to check.
   */
  onNewView(from: number, { view, justification }: NewView): string | null {
    if (from !== this.deps.application.leader(view)) return 'not-the-leader';
    if (view < this.#view || this.#decision) return null;
    if ((view === 0) !== (justification === null)) return 'unjustified';
    // Shown again with another proof, perhaps by a bank that the leader told something else: that one counts as well.
    const known = this.#justification;
    const isNew = justification && !(known && equalBytes(known.signature, justification.signature));
    if (isNew && (justification.view !== view - 1 || !this.onJustification(justification)))
      return 'unjustified';
    return null;
  }

  /**
   * The leader of a view showed what ended the view before. Returns whether it verifies. It replaces what this bank has
   * of its own: two quorums of timeouts may report different highest certificates, each is proof enough, and a leader
   * could not satisfy banks that hold it to different ones.
   */
  onJustification(proof: TimeoutCertificate): boolean {
    if (proof.epoch !== this.deps.epoch || proof.view < this.#view - 1) return false;
    if (!verifyTimeoutCertificate(this.deps.manifest, this.deps.suite, proof)) return false;
    if (this.#decision) return true;
    if (proof.view >= this.#view) this.#enter(proof.view + 1, proof);
    else {
      this.#justification = proof;
      if (proof.certificate) this.#learn(proof.certificate);
    }
    return true;
  }

  #enter(view: number, justification: TimeoutCertificate | null): void {
    if (view <= this.#view) return;
    invariant(
      (view === 0) === (justification === null),
      'a view above 0 is entered by what ended the one before',
    );
    this.#view = view;
    this.#justification = justification;
    this.#voting.retain((round) => this.counts(round));
    this.#waiting = null;
    this.#provingTime = 0;
    this.#limitPostponed = false;
    const pace = paceOf(this.deps.manifest);
    this.deps.timers.timer(NEW_VIEW_TIMER, newViewTimeout(pace, view));
    this.deps.timers.timer(LIMIT_TIMER, viewLimit(pace, view));
    this.deps.timers.timer(PROGRESS_TIMER, firstProposalTimeout(pace, view));
    if (justification) this.deps.safety.enter(justification);
    if (justification?.certificate) this.#learn(justification.certificate);
    // Whoever was let in by the leader's word has not given up on the view before, and must say so all the same: the
    // others may be one timeout short of a quorum, and this bank cannot sign it any more once it gives up on this view.
    // All are told what lets them in: by timeouts alone some would take a Δ longer, which liars can cost in every view.
    if (this.deps.safety.abandoned < view - 1) this.#giveUp(view - 1, justification);
    else if (justification) this.#resendTimeout();
    this.deps.application.enteredView(view, justification);
  }

  #onVerified(certificate: QuorumCertificate, from?: number): void {
    if (this.counts(certificate)) this.#voting.relay(certificate, from);
    if (certificate.phase === 'commit') this.#decide(certificate);
    else this.#onPrepared(certificate);
  }

  #onPrepared(certificate: QuorumCertificate): void {
    const { application, safety } = this.deps;
    if (certificate.slot.view !== this.#view || safety.abandoned >= this.#view) {
      this.#learn(certificate);
      return;
    }
    application.prepared(certificate);
    if (!application.holds(certificate.value)) {
      this.#waiting = certificate;
      return;
    }
    this.#waiting = null;
    const signature = safety.commit(certificate);
    if (typeof signature === 'string') return;
    const { epoch, slot, value } = certificate;
    const ballot = { phase: 'commit', epoch, slot, value, electorate: null } as const;
    this.#voting.cast({ ...ballot, signature }, null, true);
  }

  #learn(certificate: QuorumCertificate): void {
    this.deps.safety.updateLock(certificate);
    this.deps.application.prepared(certificate);
  }

  #decide(certificate: QuorumCertificate): void {
    invariant(this.#decision === null, 'an epoch is decided once');
    invariant(certificate.phase === 'commit', 'votes of the second phase decide');
    this.#decision = certificate;
    this.#voting.retain(() => false);
    for (const timer of CONSENSUS_TIMERS) this.deps.timers.timer(timer, null);
    this.deps.wal.write({ type: 'committed', certificate });
    this.deps.application.decided(certificate);
  }

  #giveUp(view: number, justification: TimeoutCertificate | null = null): void {
    const signature = this.deps.safety.abandon(view);
    if (typeof signature === 'string') return;
    this.#sendTimeout(view, signature, justification);
    this.#scheduleResend();
  }

  /**
   * A timeout may have been lost, or its receiver restarted. Said again at an even pace until the epoch is decided, however
   * long views take by then: so all are in one view soon after the network has healed, whoever had run ahead.
   */
  #resendTimeout(): void {
    if (this.#decision) return;
    this.#scheduleResend();
    const { safety, epoch, wal: ledger } = this.deps;
    const view = safety.abandoned;
    const statement = { type: 'timeout', epoch, slot: { view, index: 0 } } as const;
    const body = ledger.signed(statement);
    if (!body) return;
    // After a restart the log's: what this bank said of the view before may be lost, and is not said again.
    const justification = this.#justification ?? safety.entered;
    this.#sendTimeout(view, ledger.signVote({ ...statement, body }), justification);
  }

  #sendTimeout(view: number, signature: Uint8Array, justification: TimeoutCertificate | null): void {
    const { sender: speaker, epoch, safety } = this.deps;
    speaker.timeout({ epoch, view, certificate: safety.reported, justification, signature });
  }

  #scheduleResend(): void {
    this.deps.timers.timer(RESEND_TIMER, resendInterval(this.deps.manifest.parameters.delta));
  }
}
