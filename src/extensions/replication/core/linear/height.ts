import {
  type Ballot,
  type QuorumCertificate,
  type VerifiedCertificate,
  type VerifiedTimeouts,
  type VotePhase,
  verifyTimeoutCertificate,
} from '../../../../consortium/consensus/certificate.js';
import { TimeoutCollector } from '../../../../consortium/consensus/pacemaker.js';
import { isVoteRefusal, Safety, type VoteRefusal } from '../../../../consortium/consensus/safety.js';
import { VotePool } from '../../../../consortium/consensus/voting.js';
import { invariant } from '../../../../errors/invariant.js';
import type { EngineOptions } from '../engine/engine.js';
import {
  type Block,
  type CertifiedBlock,
  digestOf,
  isCertificateFor,
  lastIndexOf,
  MAX_BLOCK,
  sizeOf,
} from './block.js';
import type { LinearContext } from './context.js';
import { isSigned, type LinearEvidencePool } from './evidence.js';
import { HeightLog } from './height-log.js';
import type { BlockProposal, HeightMessage, LinearMessage, LinearRecord } from './messages.js';

/** The volatile state of the current round. None of it is needed after a restart. */
interface RoundState {
  readonly number: number;
  readonly leader: number;
  readonly votes: VotePool;
  readonly timeouts: TimeoutCollector;
  /** The lock in each replica's timeout message. Only the leader fills this. */
  readonly locks: Map<number, CertifiedBlock | null>;
  /** The replicas that have voted, and so are known to have the proposal. */
  readonly voters: Set<number>;
  /** The messages that this replica has sent and their receivers, for retransmission. */
  readonly sent: Map<
    VotePhase | 'timeout' | 'certificate',
    { readonly to: readonly number[]; readonly message: HeightMessage }
  >;
  justification: VerifiedTimeouts | null;
  prepared: VerifiedCertificate | null;
  /** Whether the safety rules have refused the proposal. */
  refused: boolean;
}

/**
 * Consensus on the block at one height. It reuses the voting rules of reconciliation (`Safety`), which make
 * every signature: the height stands for the epoch, the round for the view, and each round has one slot. This
 * class verifies certificates before `Safety` sees them, and routes the votes. It has no timer: the engine
 * tells it when a round begins.
 */
export class HeightConsensus {
  readonly number: number;
  /** The view of round 0. */
  readonly base: number;
  /** The index of the block's first payload. */
  readonly first: number;
  readonly log: HeightLog;
  readonly #safety: Safety;
  #round!: RoundState;
  #decision: VerifiedCertificate | null = null;

  /** @param before the decided block of the previous height; undefined at height 1 */
  constructor(
    private readonly context: LinearContext,
    private readonly evidence: LinearEvidencePool,
    private readonly accept: EngineOptions['accept'],
    before: CertifiedBlock | undefined,
  ) {
    this.number = (before?.certificate.epoch ?? 0) + 1;
    this.base = before?.block.view ?? 0;
    this.first = before ? lastIndexOf(before.block) + 1 : context.base + 1;
    this.log = new HeightLog(context);
    this.#safety = new Safety(this.number, context.voters.size, this.log);
  }

  /** The current round, or −1 before {@link enter}. */
  get round(): number {
    return this.#round?.number ?? -1;
  }

  /** The commit certificate, once there is one. Its block may still be missing. */
  get decision(): VerifiedCertificate | null {
    return this.#decision;
  }

  /** The proposal that was accepted in the current round. */
  get proposal(): BlockProposal | undefined {
    return this.log.proposal(this.round);
  }

  /** Whether this replica signs nothing at this height, because it may have forgotten a vote. */
  get abstains(): boolean {
    const through = this.context.abstainsThrough;
    return through === null || this.number <= through;
  }

  /** Returns whether a commit certificate holds a vote of this replica that the log cannot account for. */
  hasForgotten({ epoch, slot, signers }: QuorumCertificate): boolean {
    if (this.abstains || epoch < this.number || !signers.includes(this.context.self)) return false;
    if (epoch > this.number) return true;
    // A timeout prunes the votes of the rounds that it gives up.
    return slot.view > this.#safety.abandoned && !this.log.signed({ type: 'commit', epoch, slot });
  }

  /** Replays a write-ahead log record of this height. */
  restore(record: LinearRecord<'proposal' | 'signed' | 'locked'>): void {
    this.log.restore(record);
    this.#safety.restore(record);
  }

  /** Enters the round held in `view`: gives up all earlier rounds and reports the lock to the new leader. */
  enter(view: number): void {
    const { context } = this;
    const round = view - this.base;
    const leader = context.leaderOf(view);
    const { lock } = this.#safety;
    this.evidence.detector.clear();
    this.#round = {
      number: round,
      leader,
      votes: new VotePool(context.voters, context),
      timeouts: new TimeoutCollector(context.voters, context, this.number),
      locks: new Map(),
      voters: new Set(),
      sent: new Map(),
      justification: null,
      prepared: null,
      refused: false,
    };
    if (lock?.slot.view === round) this.#onCertificate(lock);
    if (round === 0 || this.abstains) return;
    const signature =
      this.log.signAgain('timeout', this.number, round - 1) ?? this.#safety.abandon(round - 1);
    invariant(!isVoteRefusal(signature), 'rounds are entered in their order');
    const { reported } = this.#safety;
    const shown = reported && { certificate: reported, block: this.log.block(reported)! };
    const message = { type: 'timeout', height: this.number, round, lock: shown, signature } as const;
    this.#sendAndRemember('timeout', [leader], message);
    if (leader === context.self) this.#onTimeout(leader, message);
  }

  /**
   * Handles a message of the current round, or a commit certificate of any round. Returns a refusal code, or
   * null.
   */
  onMessage(from: number, message: HeightMessage): string | null {
    if (message.type === 'proposal') return this.#onProposal(from, message);
    if (message.type === 'timeout') return this.#onTimeout(from, message);
    if (message.type === 'vote') this.#countVote(from, message.phase, message.value, message.signature);
    else if (!(message.certificate.phase === 'commit' ? this.#decision : this.#round.prepared)) {
      if (!this.context.verify(message.certificate)) return 'bad-certificate';
      this.#onCertificate(message.certificate);
    }
    return null;
  }

  /**
   * Proposes and votes as far as possible.
   * @param queue the leader's pending payloads, from which the proposed ones are removed
   */
  advance(queue: Uint8Array[]): void {
    const round = this.#round;
    if (this.#decision || this.abstains) return;
    if (round.leader === this.context.self && !this.proposal) this.#propose(queue);
    const { proposal } = this;
    if (!proposal) return;
    if (!round.sent.has('prepare')) {
      const ballot = this.#ballot('prepare', digestOf(proposal.block));
      const before = this.log.signAgain('prepare', this.number, round.number);
      this.#castVote(
        'prepare',
        proposal,
        before ?? this.#safety.prepare(ballot, proposal.justification, true),
      );
    }
    // A replica locks only if it has the block, so whoever reports a lock can hand the block to the next
    // leader.
    if (round.prepared && !round.sent.has('commit') && isCertificateFor(round.prepared, proposal.block)) {
      this.#reportPhase('prepared', proposal.block);
      this.#castVote('commit', proposal, this.#safety.commit(round.prepared));
    }
  }

  /** Resends this round's messages, which peers may have missed or lost in a restart. */
  resend(): void {
    const { sent: said, voters } = this.#round;
    for (const [kind, { to, message }] of said) {
      if (message.type === 'timeout' && this.proposal) continue;
      const receivers = message.type === 'proposal' ? to.filter((each) => !voters.has(each)) : to;
      this.context.resend(receivers, `${kind}/${this.number}/${this.round}`, message);
    }
  }

  #propose(queue: Uint8Array[]): void {
    const { number: round, justification, locks } = this.#round;
    if (round === 0 ? queue.length === 0 : !justification) return;
    const required = justification?.certificate;
    const block = required
      ? [...locks.values()].find((lock) => lock && isCertificateFor(required, lock.block))!.block
      : this.#buildBlock(queue);
    this.#acceptProposal({ height: this.number, round, block, justification });
  }

  /**
   * Builds a block from the queue. A new leader with nothing queued proposes an empty payload, so that a
   * block is decided in its view and the next height starts there in round 0.
   */
  #buildBlock(queue: Uint8Array[]): Block {
    const payloads = [queue.shift() ?? new Uint8Array()];
    while (queue[0] && sizeOf(payloads) + queue[0].length <= MAX_BLOCK) payloads.push(queue.shift()!);
    return { view: this.base + this.round, first: this.first, payloads };
  }

  #onProposal(from: number, message: LinearMessage<'proposal'>): string | null {
    const { context, proposal } = this;
    if (from !== this.#round.leader) return 'not-the-leader';
    const value = digestOf(message.block);
    if (!proposal) {
      // The link already authenticates the sender, but only a signature makes an equivocating leader
      // provable.
      const vote = {
        ...this.#ballot('prepare', value),
        attested: false,
        signers: [from],
        signature: message.signature,
      };
      if (!isSigned(context.voters, context.bls, vote)) return 'bad-signature';
      const verified = this.#verifyProposal(message);
      if (typeof verified === 'string') return verified;
      this.#acceptProposal(verified);
    }
    this.#countVote(from, 'prepare', value, message.signature);
    return null;
  }

  /**
   * Validates a proposal's justification and, if the block is new, the block. Returns the proposal, or a
   * refusal code. `Safety` decides whether the justification permits the block.
   */
  #verifyProposal(message: LinearMessage<'proposal'>): BlockProposal | string {
    const { height, round, block, justification } = message;
    const { context } = this;
    const { payloads } = block;
    if (payloads.length === 0 || sizeOf(payloads) > MAX_BLOCK) return 'bad-block';
    if ((round === 0) !== (justification === null)) return 'unjustified';
    if (justification && !verifyTimeoutCertificate(context.voters, context, justification)) {
      return 'unjustified';
    }
    const proposal = { height, round, block, justification };
    if (justification?.certificate) return proposal;
    if (block.view !== this.base + round) return 'bad-block';
    if (block.first !== this.first) return 'bad-block';
    if (round > 0 && payloads.length === 1 && payloads[0]!.length === 0) return proposal;
    return payloads.every((payload) => payload.length > 0 && this.accept(payload)) ? proposal : 'bad-payload';
  }

  #acceptProposal({ height, round, block, justification }: BlockProposal): void {
    this.log.write({ type: 'proposal', height, round, block, justification });
    this.#reportPhase('proposed', block);
  }

  #onTimeout(from: number, { lock, signature }: LinearMessage<'timeout'>): string | null {
    const round = this.#round;
    if (round.leader !== this.context.self || round.number === 0) return 'not-the-leader';
    if (round.justification || round.locks.has(from)) return null;
    let certificate: VerifiedCertificate | null = null;
    if (lock) {
      const { phase, epoch, slot } = lock.certificate;
      if (phase !== 'prepare' || epoch !== this.number || slot.view >= round.number) return 'bad-lock';
      if (!isCertificateFor(lock.certificate, lock.block) || !this.context.verify(lock.certificate)) {
        return 'bad-lock';
      }
      certificate = lock.certificate;
    }
    round.locks.set(from, lock);
    const view = round.number - 1;
    round.timeouts.add(from, { epoch: this.number, view, certificate, justification: null, signature });
    round.justification = round.timeouts.certify(view);
    return null;
  }

  #castVote(phase: VotePhase, proposal: BlockProposal, signature: Uint8Array | VoteRefusal): void {
    const { self, others, settings } = this.context;
    const { leader, number: round } = this.#round;
    if (isVoteRefusal(signature)) {
      if (!this.#round.refused) this.context.refuse(leader, signature);
      this.#round.refused = true;
      return;
    }
    const value = digestOf(proposal.block);
    const vote = { type: 'vote', height: this.number, round, phase, value, signature } as const;
    if (phase === 'prepare' && leader === self) {
      this.#sendAndRemember(phase, others, { ...proposal, type: 'proposal', signature });
    } else this.#sendAndRemember(phase, settings.votes === 'all' ? others : [leader], vote);
    this.#countVote(self, phase, value, signature);
  }

  /** Counts a vote. Votes are verified individually only if a quorum's aggregate fails. */
  #countVote(from: number, phase: VotePhase, value: Uint8Array, signature: Uint8Array): void {
    const round = this.#round;
    const vote = { ...this.#ballot(phase, value), signature };
    this.evidence.onVote(from, { ...vote, attested: false, signers: [from] });
    round.voters.add(from);
    if (phase === 'commit' ? this.#decision : round.prepared) return;
    const certificate = round.votes.add(from, vote);
    if (!certificate) return;
    this.#onCertificate(certificate);
    // Byzantine replicas may have voted only to this replica. It now moves to the next height, so the leader
    // needs the certificate from it.
    if (phase === 'commit') this.context.send([round.leader], { type: 'certificate', certificate });
  }

  #onCertificate(certificate: VerifiedCertificate): void {
    const { self, others } = this.context;
    if (certificate.phase === 'commit') this.#decision = certificate;
    else this.#round.prepared = certificate;
    if (certificate.slot.view === this.round) this.evidence.onCertificate(certificate);
    if (this.#round.leader === self) {
      this.#sendAndRemember('certificate', others, { type: 'certificate', certificate });
    }
  }

  #ballot(phase: VotePhase, value: Uint8Array): Ballot {
    return { phase, epoch: this.number, slot: { view: this.round, index: 0 }, value, electorate: null };
  }

  #sendAndRemember(
    what: VotePhase | 'timeout' | 'certificate',
    to: readonly number[],
    message: HeightMessage,
  ): void {
    this.#round.sent.set(what, { to, message });
    this.context.send(to, message);
  }

  #reportPhase(phase: string, { payloads }: Block): void {
    for (const i of payloads.keys()) {
      this.context.outbox.output({ type: 'phase', index: this.first + i, phase });
    }
  }
}
