import { encode } from '../../crypto/encoding/encoding.js';
import { Outbox } from '../../protocol/wire/outbox.js';
import { type EngineOptions, type EngineOutput, MAX_PAYLOAD } from '../engine/engine.js';
import { areConflicting, proofOf, verifyPbftProof } from './evidence.js';
import { messageCodec, type PbftMessage } from './messages.js';
import type { PbftSettings } from './settings.js';
import type { PbftCommittee, PbftVote } from './statements.js';
import { PbftWal } from './wal.js';

/** What one peer may cause between two ticks, of what costs far more than the message that asks for it. */
const ALLOWANCES = { answers: 4, 'view-changes': 2, 'new-views': 2, 'payload-bytes': 16 * MAX_PAYLOAD };

/** What the parts of one replica share: who it is, what is durable, and the way to the others. */
export class PbftContext {
  readonly outbox = new Outbox<EngineOutput>();
  readonly wal: PbftWal;
  /** Replicas that were proven faulty since the start. */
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

  /** Of the view that this replica is in, or waits for. */
  get primary(): number {
    return this.committee.primary(this.wal.view);
  }

  get isPrimary(): boolean {
    return this.primary === this.committee.self;
  }

  /** Whether an index is between the watermarks. Nothing is voted for, or kept, outside of them. */
  inWindow(index: number): boolean {
    return index > this.wal.stable && index <= this.wal.stable + this.settings.window;
  }

  /** Some other replica, by chance. */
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

  /** Returns `holds`; when it does not, the message of `from` is refused with this code. */
  expect(holds: boolean, from: number, code: string): boolean {
    if (!holds) this.outbox.output({ type: 'refused', from, code });
    return holds;
  }

  /** Takes from a peer's allowance, if there is enough of it. */
  spendAllowance(from: number, what: keyof typeof ALLOWANCES, amount = 1): boolean {
    const key = `${what}/${from}`;
    const spent = (this.#spent.get(key) ?? 0) + amount;
    this.#spent.set(key, spent);
    return this.expect(spent <= ALLOWANCES[what], from, `too-many-${what}`);
  }

  renewAllowances(): void {
    this.#spent.clear();
  }

  /** Puts a vote among those of its kind and index, where each replica has one: that of its highest view. Returns whether it did. */
  collectVote(votes: Map<number, PbftVote>, from: number, vote: PbftVote): boolean {
    const known = votes.get(vote.replica);
    if (known && areConflicting(known, vote) && !this.convicted.has(vote.replica))
      this.convict(from, proofOf(known, vote));
    if (vote.replica === this.committee.self || (known && known.view >= vote.view)) return false;
    if (!this.expect(this.committee.isSigned(vote), from, 'not-signed')) return false;
    votes.set(vote.replica, vote);
    return true;
  }

  /** Tells the host and all others of the first proof against each replica. */
  convict(from: number, proof: Uint8Array): void {
    const found = verifyPbftProof(proof, this.committee.keys);
    this.expect(found !== null, from, 'false-proof');
    if (!found || this.convicted.has(found.replica)) return;
    this.convicted.add(found.replica);
    this.outbox.output({ type: 'proven', replica: found.replica, fault: found.fault, proof });
    this.broadcast({ type: 'proof', proof });
  }
}
