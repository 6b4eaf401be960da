import { encode } from '../../../../crypto/encoding/encoding.js';
import { Allowances, MAX_FORGERIES } from '../engine/allowances.js';
import { type EngineOptions, type EngineOutput, LoggingOutbox, MAX_PAYLOAD } from '../engine/engine.js';
import { ResendBackoff } from '../engine/resend-backoff.js';
import { messageCodec, type PbftMessage } from './messages.js';
import {
  areConflicting,
  type PbftCommittee,
  type PbftVote,
  proofOf,
  type VerifiedPbftVote,
  verifyPbftProof,
} from './statements.js';
import { PbftWal } from './wal.js';

/**
 * The timeouts and sizes of PBFT. Times are in milliseconds, and all except `retransmit` double with every
 * f + 1 failed views. The "next index" is the first that is not committed yet.
 */
export type PbftSettings = Readonly<typeof PBFT_DEFAULTS>;

/** The default settings: timeouts for a wide-area network, and the paper's window. */
export const PBFT_DEFAULTS = {
  /**
   * The time that pending operations may wait without progress at a backup before the backup complains about
   * the primary.
   */
  request: 5000,
  /** The time that the next index may lack a pre-prepare while a later index has one. */
  prePrepare: 3000,
  /** The time that the next index may take from pre-prepared to prepared. */
  prepare: 2000,
  /** The time that the next index may take from prepared to committed. */
  commit: 2000,
  /** The time that a view may take to start once a quorum has moved to it. */
  viewChange: 10_000,
  /** The time between checks for lost messages. */
  retransmit: 500,
  /**
   * The number of indexes beyond the stable checkpoint that may be voted on: the distance between the
   * watermarks. It must be equal at all replicas and at least the checkpoint interval.
   */
  window: 200,
  /** The most uncommitted payloads that a primary may have proposed. */
  inflight: 32,
  /**
   * The bytes of payloads before the stable checkpoint that stay in memory for slightly lagging replicas.
   */
  kept: 1 << 20,
};

/**
 * The work that one peer may cause between two retransmission ticks, for the kinds of work that cost far more
 * than the message that triggers them.
 */
const ALLOWANCES = {
  answers: 4,
  'view-changes': 2,
  'new-views': 2,
  'payload-bytes': 16 * MAX_PAYLOAD,
  /** Copies of the payload of one index. */
  repeats: 2,
  proofs: 8,
  /**
   * Votes that replace the sender's vote for the same index by one of a view that this replica has not
   * reached.
   */
  'early-votes': 64,
  forgeries: MAX_FORGERIES,
};

/** The configuration, write-ahead log and outbox that all parts of one PBFT replica share. */
export class PbftContext {
  readonly outbox = new LoggingOutbox<EngineOutput>();
  readonly wal: PbftWal;
  /** The replicas proven faulty since this engine started. */
  readonly convicted = new Set<number>();
  readonly allowances = new Allowances(ALLOWANCES);
  readonly backoff = new ResendBackoff();

  /** @throws `EngineError` `ENGINE_LOG_CORRUPT` */
  constructor(
    readonly options: Pick<EngineOptions, 'accept' | 'random'>,
    readonly settings: PbftSettings,
    readonly committee: PbftCommittee,
    log: readonly Uint8Array[],
  ) {
    this.wal = new PbftWal(log, (record, mustSync) => this.outbox.persist(record, mustSync), committee.base);
  }

  /** The primary of the view that this replica is in or is waiting for. */
  get primary(): number {
    return this.committee.primary(this.wal.view);
  }

  get isPrimary(): boolean {
    return this.primary === this.committee.self;
  }

  /** Returns whether an index is between the watermarks. Nothing outside them is voted for or kept. */
  inWindow(index: number): boolean {
    return index > this.wal.stable && index <= this.wal.stable + this.settings.window;
  }

  randomPeer(): number {
    const { self, replicas } = this.committee;
    return (self + 1 + Math.floor(this.options.random() * (replicas - 1))) % replicas;
  }

  send(to: number, message: PbftMessage): void {
    if (to !== this.committee.self) this.outbox.send(to, encode(messageCodec, message));
  }

  /**
   * Sends messages that may already be on their way to a peer, if the pause for their subject in this view is
   * over.
   */
  resend(to: number, subject: string, messages: readonly PbftMessage[]): void {
    const encoded = messages.map((message) => encode(messageCodec, message));
    const size = encoded.reduce((sum, { length }) => sum + length, 0);
    if (to === this.committee.self || !this.backoff.permits(to, `${this.wal.view}/${subject}`, size)) return;
    for (const bytes of encoded) this.outbox.send(to, bytes);
  }

  broadcast(message: PbftMessage): void {
    const encoded = encode(messageCodec, message);
    for (let to = 0; to < this.committee.replicas; to++) {
      if (to !== this.committee.self) this.outbox.send(to, encoded);
    }
  }

  /**
   * Returns `holds`. If it is false, also reports the message of `from` as refused with this code. A message
   * that fails verification counts against the sender's allowance.
   */
  expect(holds: boolean, from: number, code: string): boolean {
    if (holds) return true;
    if (code.startsWith('false-') || code === 'not-signed') this.allowances.spend(from, 'forgeries');
    this.outbox.output({ type: 'refused', from, code });
    return false;
  }

  /**
   * Reports that a verified message holds a signature of this replica which its log does not show. An
   * abstaining replica expects those.
   */
  reportForgotten(signers: readonly { readonly replica: number }[], message: string): void {
    if (this.wal.abstains || !signers.some(({ replica }) => replica === this.committee.self)) return;
    const evidence = `${message} holds a signature of this replica that its log does not show`;
    this.outbox.output({ type: 'rolled-back', evidence });
  }

  /** Charges a peer's allowance. Returns false, and refuses the message, if that exceeds it. */
  spendAllowance(from: number, what: keyof typeof ALLOWANCES, amount = 1, subject?: number): boolean {
    return this.expect(this.allowances.spend(from, what, amount, subject), from, `too-many-${what}`);
  }

  /**
   * Verifies a vote and stores it among those of its kind and index, keeping each replica's vote of the
   * highest view. Detects equivocation. Returns whether the vote was stored.
   */
  collectVote(votes: Map<number, VerifiedPbftVote>, from: number, vote: PbftVote): boolean {
    const known = votes.get(vote.replica);
    if (known && areConflicting(known, vote) && !this.convicted.has(vote.replica)) {
      this.convict(from, proofOf(known, vote));
    }
    if (vote.replica === this.committee.self || (known && known.view >= vote.view)) return false;
    if (known && vote.view > this.wal.view && !this.spendAllowance(from, 'early-votes')) return false;
    if (!this.committee.isSigned(vote)) return this.expect(false, from, 'not-signed');
    votes.set(vote.replica, vote);
    return true;
  }

  /**
   * Verifies a proof of equivocation. The first one against each replica is reported to the host and
   * broadcast.
   */
  convict(from: number, proof: Uint8Array): void {
    const found = verifyPbftProof(proof, this.committee.keys);
    this.expect(found !== null, from, 'false-proof');
    if (!found || this.convicted.has(found.replica)) return;
    this.convicted.add(found.replica);
    this.outbox.output({ type: 'proven', replica: found.replica, fault: found.fault, proof });
    this.broadcast({ type: 'proof', proof });
  }
}
