import type { QuorumCertificate } from '../../../consortium/consensus/certificate.js';
import { statementDigest } from '../../../consortium/signing/statement.js';
import { SignatureCollector } from '../../../crypto/bls/certificate.js';
import { equalBytes, toHex } from '../../../crypto/encoding/bytes.js';
import type { BaseSummary } from '../../../data/base/base.js';
import { getOrInsert } from '../../../data/maps.js';
import type { AgreedSlices, DraftHeader } from '../../model/draft/draft.js';
import {
  executorsOf,
  type ResultClaim,
  resultClaimOf,
  resultStatement,
  type Seal,
} from '../../model/seal/seal.js';
import type { CompactSealMessage, MessageOf } from '../../wire/messages.js';
import { wantStatement } from '../../wire/statements.js';
import type { EpochContext } from '../shared/context.js';

/** The timer that fires when the current collector has not produced a seal in time. */
export const COLLECTOR_TIMER = 'collector';

/** The two parts of the agreed value. */
interface AgreedDraft {
  readonly header: DraftHeader;
  readonly agreed: AgreedSlices;
}

interface Tally {
  readonly claim: ResultClaim;
  readonly votes: SignatureCollector;
}

/**
 * Runs the last step of an epoch: the executors sign the result, and a collector aggregates q equal
 * votes into the seal. The first collector is the leader of the deciding view, and collectors rotate until
 * one seals. A bank that has cast no vote asks each collector for the seal, because a Byzantine collector
 * could withhold it.
 *
 * An executor that the draft excludes may lack the data. It then signs a result that q − f executors have
 * signed, since one of them is honest. Otherwise a leader that excludes f honest banks and then withholds f
 * votes would leave fewer than q. It first fetches and stores the result's base, so that f + 1 honest banks
 * hold the base of every seal.
 */
export class SealBuilder {
  /** The first vote of each bank. Which banks are executors is known only once the draft is. */
  readonly #votes = new Map<number, MessageOf<'result'>>();
  readonly #tallies = new Map<string, Tally>();
  #decided: (AgreedDraft & { readonly decision: QuorumCertificate }) | null = null;
  #executors: readonly number[] = [];
  #ownVote: MessageOf<'result'> | null = null;
  /** The result that q − f executors have signed, if this bank could not compute it. */
  #vouched: ResultClaim | null = null;
  #attempt = 0;
  #isBarred = false;

  constructor(private readonly context: EpochContext) {}

  /** Starts counting votes, once the value is decided and its draft has arrived. */
  begin(decision: QuorumCertificate, { header, agreed }: AgreedDraft): void {
    const { manifest } = this.context;
    this.#decided = { decision, header, agreed };
    this.#executors = executorsOf(header, manifest.executors);
    this.#attempt = decision.slot.view;
    for (const [from, message] of this.#votes) this.#count(from, message);
    this.#armTimer();
  }

  /** Signs the result that this bank computed, if it is an executor, and sends it to the collector. */
  vote(result: Omit<ResultClaim, 'value'>): void {
    if (this.#decided) this.#sign({ value: this.#decided.decision.value, ...result });
  }

  /** Signs a result that q − f executors have signed, without having computed it, once its base is stored. */
  endorse(): void {
    if (this.#ownVote || !this.#executors.includes(this.context.self)) return;
    const { quorum, faults } = this.context.manifest;
    // With f + 1, one bank of three could get a false result endorsed. Honest inputs are sure to supply
    // q − f, and no more.
    for (const { claim, votes } of this.#tallies.values()) {
      if (!this.#vouched && votes.aggregate(quorum - faults)) this.#vouched = claim;
    }
    if (this.#vouched && this.context.holdsBase(this.#vouched.base)) this.#sign(this.#vouched);
  }

  /** The base that this bank must hold before {@link SealBuilder.endorse} signs, or null. */
  get awaitedBase(): BaseSummary | null {
    return this.#ownVote ? null : (this.#vouched?.base ?? null);
  }

  /** Turns to the next collector. */
  onTimer(): void {
    this.#attempt++;
    if (this.#ownVote) this.#send(this.#ownVote);
    else if (this.#collector !== this.context.self) requestSeal(this.context, this.#collector);
    this.#armTimer();
  }

  /** Records a bank's first vote. Any bank that receives votes acts as a collector. */
  onResult(from: number, message: MessageOf<'result'>): void {
    if (this.#votes.has(from)) return;
    this.#votes.set(from, message);
    if (this.#decided) this.#count(from, message);
  }

  /** The executors whose vote has not arrived. */
  get missingVoters(): number[] {
    return this.#executors.filter((bank) => !this.#votes.has(bank));
  }

  /**
   * The state of the vote, which explains a missing seal. `outside` are the executors that have not voted for
   * the result with the most votes, and `dissenters` those of them that have voted otherwise. `isBarred` says
   * whether this bank's log forbids it to sign the result that it has.
   */
  get resultVotes() {
    const groups = [...this.#tallies.values()].map(({ votes }) => votes.signers);
    const [largest = []] = groups.sort((a, b) => b.length - a.length);
    const outside = this.#executors.filter((bank) => !largest.includes(bank));
    return { outside, dissenters: outside.filter((bank) => this.#votes.has(bank)), isBarred: this.#isBarred };
  }

  /** Returns the seal if q executors have voted for the same result, and null otherwise. */
  assemble(): Seal | null {
    const { manifest } = this.context;
    if (!this.#decided) return null;
    for (const { claim, votes } of this.#tallies.values()) {
      const aggregate = votes.aggregate(manifest.sealQuorum);
      if (!aggregate) continue;
      const { signers: executors, signature } = aggregate;
      return this.#sealOf(claim, { certificate: this.#decided.decision, executors, signature });
    }
    return null;
  }

  /** Sends a seal that this bank assembled to all banks. Its signers get the compact form. */
  announce(seal: Seal): void {
    const { manifest, sender, self } = this.context;
    const { commit: certificate, executors, signature } = seal;
    for (let bank = 0; bank < manifest.size; bank++) {
      const isCompact = executors.includes(bank);
      if (bank !== self) {
        sender.send(
          bank,
          isCompact ? { type: 'compact-seal', certificate, executors, signature } : { type: 'seal', seal },
        );
      }
    }
  }

  /**
   * Expands a compact seal from this bank's own vote, without verifying it. Returns null if there is no vote,
   * as after a restart. The bank then requests the full seal when its timer fires.
   */
  completeSeal(message: MessageOf<'compact-seal'>): Seal | null {
    return this.#decided && this.#ownVote && this.#sealOf(this.#ownVote, message);
  }

  /** Returns the seal of the decided draft with this result. */
  #sealOf(claim: ResultClaim, { certificate: commit, executors, signature }: CompactSealMessage): Seal {
    const { consortiumId } = this.context.manifest;
    const { header, agreed } = this.#decided!;
    const { value: _, ...result } = resultClaimOf(claim);
    return { consortiumId, header, agreed, commit, ...result, executors, signature };
  }

  #count(from: number, message: MessageOf<'result'>): void {
    const { manifest, suite, chain } = this.context;
    if (!this.#executors.includes(from) || !equalBytes(message.value, this.#decided!.decision.value)) return;
    const claim = resultClaimOf(message);
    const statement = resultStatement(chain.epoch, claim);
    const key = toHex(statement.body);
    const tally = getOrInsert(this.#tallies, key, () => {
      const digest = statementDigest(manifest.consortiumId, statement);
      return { claim, votes: new SignatureCollector(suite.bls, manifest.keys, digest) };
    });
    tally.votes.add(from, message.signature);
  }

  #sign(claim: ResultClaim): void {
    const { chain, self, wal } = this.context;
    const statement = resultStatement(chain.epoch, claim);
    if (this.#ownVote || !this.#executors.includes(self)) return;
    this.#isBarred = !wal.permits(statement);
    if (this.#isBarred) return;
    this.#ownVote = { type: 'result', epoch: chain.epoch, ...claim, signature: wal.signVote(statement) };
    this.#send(this.#ownVote);
    this.#armTimer();
  }

  /** Sends the vote to the collector, and to the executors that may be unable to compute the result. */
  #send(vote: MessageOf<'result'>): void {
    const { inputs } = this.#decided!.header;
    const excluded = this.#executors.filter((bank) => !inputs.includes(bank));
    for (const bank of new Set([this.#collector, ...excluded])) this.context.sender.send(bank, vote);
  }

  get #collector(): number {
    const { schedule } = this.context.chain;
    return schedule[this.#attempt % schedule.length]!;
  }

  #armTimer(): void {
    this.context.outbox.timer(COLLECTOR_TIMER, 4 * this.context.manifest.parameters.delta);
  }
}

/** Requests the seal of this epoch from a bank. */
export function requestSeal({ chain, wal, sender }: EpochContext, bank: number): void {
  const want = { epoch: chain.epoch, value: null };
  sender.send(bank, { type: 'want', ...want, signature: wal.sign(wantStatement(want)) });
}
