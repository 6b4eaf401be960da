import { decode, encode } from '../../../../crypto/encoding/encoding.js';
import { getOrInsert } from '../../../../data/maps.js';
import type { Checkpoint } from '../engine/engine.js';
import type { PbftContext } from './context.js';
import type { NormalCaseOrderer } from './ordering.js';
import {
  certificateCodec,
  isSame,
  type PbftCertificate,
  type PbftCommittee,
  type PbftVote,
  type VerifiedPbftCertificate,
  type VerifiedPbftVote,
} from './statements.js';
import type { WithPayload } from './wal.js';

/**
 * The ticks without progress after which a replica behind a checkpoint gives up on payloads and fetches the
 * state.
 */
const TICKS_BEFORE_TRANSFER = 3;

/**
 * While every entry ends in a checkpoint, as with a short interval, only one in this many is signed at once
 * and the others are deferred. Signing each would account for a third of all signatures.
 */
const STRIDE = 8;

const checkpointOf = (certificate: VerifiedPbftCertificate): Checkpoint => ({
  index: certificate.index,
  root: certificate.digest,
  proof: encode(certificateCodec, certificate),
});

/**
 * Returns whether a checkpoint's proof is a quorum's certificate for it.
 * @throws an encoding error
 */
export function isSignedByQuorum(committee: PbftCommittee, { index, root, proof }: Checkpoint): boolean {
  const certificate = decode(certificateCodec, proof);
  return (
    isSame(certificate, { kind: 'checkpoint', view: 0, index, digest: root }) &&
    committee.verifyCertificate(certificate, 'checkpoint')
  );
}

/**
 * Checkpoints and garbage collection (§4.3 of the PBFT paper). A checkpoint that a quorum has signed moves
 * the watermarks, the range of indexes that may be voted on. It is also where a lagging replica resumes.
 */
export class PbftCheckpoints {
  /** The latest known certified checkpoint, however far ahead. */
  highest: VerifiedPbftCertificate | null;
  /** The votes between the watermarks, by index and replica. */
  readonly #votes = new Map<number, Map<number, VerifiedPbftVote>>();
  readonly #certified = new Map<number, VerifiedPbftCertificate>();
  /** The latest decisions before the stable checkpoint, oldest first, kept for lagging replicas. */
  readonly #past = new Map<number, WithPayload<VerifiedPbftCertificate>>();
  /**
   * Checkpoint roots by index that will be signed when ordering pauses, unless a later checkpoint is stable
   * by then.
   */
  readonly #deferred = new Map<number, Uint8Array>();
  #lastMade = -1;
  #pastBytes = 0;
  #isFetching = false;
  #stalledTicks = 0;

  constructor(
    private readonly context: PbftContext,
    private readonly ordering: NormalCaseOrderer,
  ) {
    this.highest = context.wal.checkpoint;
  }

  /** Whether a quorum has executed entries that this replica has not committed. */
  get isBehind(): boolean {
    return (this.highest?.index ?? this.context.committee.base) > this.ordering.committed;
  }

  /** This replica's votes for checkpoints that are not stable yet. */
  get pending(): PbftVote[] {
    return [...this.#votes.values()].flatMap((votes) => votes.get(this.context.committee.self) ?? []);
  }

  /** Returns the commit certificate and payload of an index, while they are kept. */
  decided(index: number): WithPayload<VerifiedPbftCertificate> | undefined {
    return this.context.wal.slots.get(index)?.decided ?? this.#past.get(index);
  }

  /** Signs a local checkpoint, or defers it under load. */
  onLocalCheckpoint(index: number, root: Uint8Array): void {
    const isBusy = index === this.#lastMade + 1 && this.ordering.last > index;
    const hasRoom = this.context.settings.window >= 4 * STRIDE;
    this.#lastMade = index;
    if (isBusy && hasRoom && index % STRIDE !== 0) this.#deferred.set(index, root);
    else this.#sign(index, root);
  }

  #sign(index: number, root: Uint8Array): void {
    if (!this.context.inWindow(index)) return;
    const vote = this.context.committee.sign({ kind: 'checkpoint', view: 0, index, digest: root });
    this.#votesFor(index).set(vote.replica, vote);
    this.context.broadcast({ type: 'vote', vote });
    if (this.#certified.has(index)) this.#stabilize(index);
    else this.#count(vote);
  }

  onVote(from: number, vote: PbftVote): void {
    const { context } = this;
    if (vote.index <= context.wal.stable) return;
    if (!context.expect(context.inWindow(vote.index), from, 'above-watermark')) return;
    if (context.collectVote(this.#votesFor(vote.index), from, vote)) this.#count(vote);
  }

  /**
   * Handles an unverified certificate. Returns whether a checkpoint at its index, or a later one, is now
   * known to be certified.
   */
  onCertificate(from: number, certificate: PbftCertificate): boolean {
    const { context } = this;
    const { index } = certificate;
    if (context.inWindow(index) ? this.#certified.has(index) : index <= (this.highest?.index ?? 0)) {
      return true;
    }
    if (!context.committee.verifyCertificate(certificate, 'checkpoint')) {
      return context.expect(false, from, 'false-checkpoint');
    }
    this.onCertified(certificate);
    return true;
  }

  /** Records a certified checkpoint, which becomes stable once this replica has reached it. */
  onCertified(certificate: VerifiedPbftCertificate): void {
    const { index } = certificate;
    if (index > this.context.wal.stable + this.context.settings.window) {
      this.context.reportForgotten(certificate.signers, `the certificate of checkpoint ${index}`);
    }
    if (index > (this.highest?.index ?? 0)) this.highest = certificate;
    if (!this.context.inWindow(index) || this.#certified.has(index)) return;
    this.#certified.set(index, certificate);
    this.#stabilize(index);
  }

  /**
   * Signs deferred checkpoints if ordering has paused, and starts a state transfer if this replica cannot
   * catch up from payloads. The watermarks move at once, so the replica keeps voting during the transfer.
   */
  tick(stalled: boolean): void {
    const { wal, outbox, committee } = this.context;
    if (stalled) {
      for (const [index, root] of this.#deferred) this.#sign(index, root);
      this.#deferred.clear();
    }
    this.#stalledTicks = this.isBehind && stalled ? this.#stalledTicks + 1 : 0;
    const target = this.highest;
    if (!target || !this.isBehind || this.#isFetching) return;
    if (this.ordering.committed >= wal.stable && this.#stalledTicks < TICKS_BEFORE_TRANSFER) return;
    if (target.index > wal.stable) this.#moveWatermarks(target);
    this.#isFetching = true;
    const sources = target.signers
      .map(({ replica }) => replica)
      .filter((replica) => replica !== committee.self);
    outbox.output({ type: 'behind', checkpoint: checkpointOf(target), sources });
  }

  /**
   * Ends a state transfer. Null means that no peer served the state, and a later tick asks for the latest
   * checkpoint.
   */
  onFetched(checkpoint: Checkpoint | null): void {
    this.#isFetching = false;
    this.#stalledTicks = 0;
    if (!checkpoint) return;
    this.ordering.committed = checkpoint.index;
    this.context.outbox.output({ type: 'stable', checkpoint });
    this.ordering.resume();
  }

  #count(vote: PbftVote): void {
    const certificate = this.context.committee.certify(vote, this.#votesFor(vote.index));
    if (certificate) this.onCertified(certificate);
  }

  /**
   * Makes a certified checkpoint stable if this replica has reached the same state. Until then it still needs
   * the earlier payloads.
   */
  #stabilize(index: number): void {
    const { committee, outbox } = this.context;
    const certificate = this.#certified.get(index)!;
    const votes = this.#votesFor(index);
    const own = votes.get(committee.self);
    if (!own) return;
    for (const vote of votes.values()) {
      if (!isSame(vote, certificate)) {
        outbox.output({ type: 'suspected', replica: vote.replica, reason: 'other-state' });
      }
    }
    if (!isSame(own, certificate)) return;
    outbox.output({ type: 'stable', checkpoint: checkpointOf(certificate) });
    this.#moveWatermarks(certificate);
  }

  #moveWatermarks(certificate: VerifiedPbftCertificate): void {
    const { wal, settings } = this.context;
    for (let index = wal.stable + 1; index <= certificate.index; index++) {
      const decided = wal.slots.get(index)?.decided;
      if (!decided) break;
      this.#past.set(index, decided);
      this.#pastBytes += decided.payload.length;
    }
    for (const [index, { payload }] of this.#past) {
      if (this.#pastBytes <= settings.kept && this.#past.size <= settings.window) break;
      this.#past.delete(index);
      this.#pastBytes -= payload.length;
    }
    wal.write({ type: 'stable', certificate });
    for (const byIndex of [this.#votes, this.#certified, this.#deferred]) {
      for (const index of byIndex.keys()) if (index <= certificate.index) byIndex.delete(index);
    }
    this.onCertified(this.highest!);
    this.ordering.resume();
  }

  #votesFor(index: number): Map<number, VerifiedPbftVote> {
    return getOrInsert(this.#votes, index, () => new Map());
  }
}
