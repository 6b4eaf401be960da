import { encode } from '../../crypto/encoding/encoding.js';
import { Outbox } from '../../protocol/wire/outbox.js';
import { type EngineOptions, type EngineOutput, MAX_PAYLOAD } from '../engine/engine.js';
import { areConflicting, proofOf, verifyPbftProof } from './evidence.js';
import { messageCodec, type PbftMessage } from './messages.js';
import type { PbftSettings } from './settings.js';
import type { PbftCommittee, PbftVote } from './statements.js';
import { PbftWal } from './wal.js';

/** Per-peer limits between two ticks, on work that costs far more than the message that triggers it. */
const ALLOWANCES = { answers: 4, 'view-changes': 2, 'new-views': 2, 'payload-bytes': 16 * MAX_PAYLOAD };

/** The configuration, write-ahead log and outbox that all parts of one PBFT replica share. */
export class PbftContext {
  readonly outbox = new Outbox<EngineOutput>();
  readonly wal: PbftWal;
  /** The replicas proven faulty since this engine started. */
  readonly convicted = new Set<number>();
  readonly #spent = new Map<string, number>();

  /** @throws `EngineError` `ENGINE_LOG_CORRUPT` */
  constructor(
    readonly options: Pick<EngineOptions, 'accept' | 'random'>,
    readonly settings: PbftSettings,
    readonly committee: PbftCommittee,
    log: readonly Uint8Array[],
  ) {
    this.wal = new PbftWal(log, (record) => this.outbox.persist(record));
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

  broadcast(message: PbftMessage): void {
    const encoded = encode(messageCodec, message);
    for (let to = 0; to < this.committee.replicas; to++)
      if (to !== this.committee.self) this.outbox.send(to, encoded);
  }

  /** Returns `holds`. If it is false, also reports the message of `from` as refused with this code. */
  expect(holds: boolean, from: number, code: string): boolean {
    if (!holds) this.outbox.output({ type: 'refused', from, code });
    return holds;
  }

  /** Charges a peer's allowance. Returns false, and refuses the message, if that exceeds it. */
  spendAllowance(from: number, what: keyof typeof ALLOWANCES, amount = 1): boolean {
    const key = `${what}/${from}`;
    const spent = (this.#spent.get(key) ?? 0) + amount;
    this.#spent.set(key, spent);
    return this.expect(spent <= ALLOWANCES[what], from, `too-many-${what}`);
  }

  renewAllowances(): void {
    this.#spent.clear();
  }

  /**
   * Verifies a vote and stores it among those of its kind and index, keeping each replica's vote of the
   * highest view. Detects equivocation. Returns whether the vote was stored.
   */
  collectVote(votes: Map<number, PbftVote>, from: number, vote: PbftVote): boolean {
    const known = votes.get(vote.replica);
    if (known && areConflicting(known, vote) && !this.convicted.has(vote.replica))
      this.convict(from, proofOf(known, vote));
    if (vote.replica === this.committee.self || (known && known.view >= vote.view)) return false;
    if (!this.expect(this.committee.isSigned(vote), from, 'not-signed')) return false;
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
