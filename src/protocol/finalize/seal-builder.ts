import { SignatureCollector } from '../../crypto/bls/bls-certificate.js';
import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { encode } from '../../crypto/encoding/encoding.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { totalsCodec } from '../../data/outcome/outcome.js';
import type { QuorumCertificate } from '../consensus/certificate.js';
import type { EpochContext } from '../context.js';
import type { Evidence } from '../evidence/evidence.js';
import { evidenceForSeal } from '../evidence/evidence.js';
import type { DraftHeader } from '../proposal/draft.js';
import type { AgreedSlices } from '../proposal/value.js';
import {
  checkSeal,
  executorsOf,
  type ResultClaim,
  resultStatement,
  type Seal,
  unopenedCodec,
} from '../seal/seal.js';
import { chainMismatch } from '../seal/sealed-epoch.js';
import { statementDigest } from '../signing/statement.js';
import type { MessageOf } from '../wire/messages.js';
import { wantStatement } from '../wire/requests.js';

/** Runs out when the current collector of result votes has not sealed. */
export const COLLECTOR_TIMER = 'collector';

/** What the agreed value is made of. */
export interface AgreedDraft {
  readonly header: DraftHeader;
  readonly agreed: AgreedSlices;
}

interface Tally {
  readonly claim: ResultClaim;
  readonly votes: SignatureCollector;
}

/**
 * The last step of an epoch: executors sign the result, a collector aggregates 2f + 1 equal votes into the seal.
 * Collectors rotate, starting with the leader whose draft was agreed, until somebody seals; banks that have no vote to
 * send ask them for the seal instead, or a collector could keep it from them.
 *
 * An executor that was left out of the inputs may lack the data. It signs what f + 1 executors signed, one of them
 * honest: otherwise a leader that leaves out f honest banks and then withholds f votes would leave fewer than 2f + 1.
 */
export class SealBuilder {
  /** One vote of each bank; whose votes count is known once the draft is. */
  readonly #votes = new Map<number, MessageOf<'result'>>();
  readonly #tallies = new Map<string, Tally>();
  #decided: (AgreedDraft & { readonly decision: QuorumCertificate }) | null = null;
  #executors: readonly number[] = [];
  #ownVote: MessageOf<'result'> | null = null;
  #attempt = 0;

  constructor(
    private readonly context: EpochContext,
    private readonly evidence: () => readonly Evidence[],
  ) {}

  /** The inputs are agreed and their draft is here. */
  begin(decision: QuorumCertificate, { header, agreed }: AgreedDraft): void {
    const { manifest } = this.context;
    this.#decided = { decision, header, agreed };
    this.#executors = executorsOf(header, manifest.executors);
    this.#attempt = decision.slot.view;
    for (const [from, message] of this.#votes) this.#count(from, message);
    this.#armTimer();
  }

  /** Signs the result this bank computed, if it is an executor, and sends it to the collector. */
  vote(result: Omit<ResultClaim, 'value'>): void {
    if (this.#decided) this.#sign({ value: this.#decided.decision.value, ...result });
  }

  /** Signs, without having computed it, a result that f + 1 executors have signed. */
  endorse(): void {
    if (this.#ownVote || !this.#executors.includes(this.context.self)) return;
    for (const { claim, votes } of this.#tallies.values())
      if (votes.aggregate(this.context.manifest.faults + 1)) this.#sign(claim);
  }

  /** The collector did not seal: turn to the next one. */
  onTimer(): void {
    this.#attempt++;
    if (this.#ownVote) this.#send(this.#ownVote);
    else if (this.#collector !== this.context.self) requestSeal(this.context, this.#collector);
    this.#armTimer();
  }

  /** Takes a bank's vote, the first one only. Whoever it reaches collects. */
  onResult(from: number, message: MessageOf<'result'>): void {
    if (this.#votes.has(from)) return;
    this.#votes.set(from, message);
    if (this.#decided) this.#count(from, message);
  }

  /** Executors whose vote has not come. */
  get missingVoters(): number[] {
    return this.#executors.filter((bank) => !this.#votes.has(bank));
  }

  /** The seal, if 2f + 1 executors agree on a result of the decided value. */
  assemble(): Seal | null {
    const { manifest } = this.context;
    if (!this.#decided) return null;
    for (const { claim, votes } of this.#tallies.values()) {
      const aggregate = votes.aggregate(manifest.sealQuorum);
      if (!aggregate) continue;
      return {
        consortiumId: manifest.consortiumId,
        header: this.#decided.header,
        agreed: this.#decided.agreed,
        commit: this.#decided.decision,
        root: claim.root,
        totals: claim.totals,
        unopened: claim.unopened,
        executors: aggregate.signers,
        signature: aggregate.signature,
        evidence: evidenceForSeal(this.evidence()),
      };
    }
    return null;
  }

  /** Tells all of a seal that this bank made; its signers only what they do not know. */
  announce(seal: Seal): void {
    const { manifest, sender: courier, self } = this.context;
    const { commit: certificate, executors, signature, evidence } = seal;
    for (let bank = 0; bank < manifest.size; bank++) {
      const knows = evidence.length === 0 && executors.includes(bank);
      if (bank !== self)
        courier.send(
          bank,
          knows ? { type: 'compact-seal', certificate, executors, signature } : { type: 'seal', seal },
        );
    }
  }

  /** The seal of the result that this bank voted for, unchecked. Null without a vote, as after a restart: then it asks in its time. */
  completeSeal({ certificate: commit, executors, signature }: MessageOf<'compact-seal'>): Seal | null {
    if (!this.#decided || !this.#ownVote) return null;
    const { consortiumId } = this.context.manifest;
    const { header, agreed } = this.#decided;
    const { root, totals, unopened } = this.#ownVote;
    return {
      consortiumId,
      header,
      agreed,
      commit,
      root,
      totals,
      unopened,
      executors,
      signature,
      evidence: [],
    };
  }

  /** Whether a seal that came in is this epoch's, in this chain. */
  isValidSeal(seal: Seal): boolean {
    const { manifest, suite, chain } = this.context;
    if (chainMismatch(chain, seal)) return false;
    try {
      checkSeal(manifest, seal, suite);
      return true;
    } catch (error) {
      if (isConcordatError(error)) return false;
      throw error;
    }
  }

  #count(from: number, message: MessageOf<'result'>): void {
    const { manifest, suite, chain } = this.context;
    if (!this.#executors.includes(from) || !equalBytes(message.value, this.#decided!.decision.value)) return;
    const { value, root, totals, unopened } = message;
    const claim = { value, root, totals, unopened };
    const key = [root, encode(totalsCodec, totals), encode(unopenedCodec, unopened)].map(toHex).join('/');
    let tally = this.#tallies.get(key);
    if (!tally) {
      const digest = statementDigest(manifest.consortiumId, resultStatement(chain.epoch, claim));
      tally = { claim, votes: new SignatureCollector(suite.bls, manifest.keys, digest) };
      this.#tallies.set(key, tally);
    }
    tally.votes.add(from, message.signature);
  }

  #sign(claim: ResultClaim): void {
    const { chain, self, wal: journal } = this.context;
    const statement = resultStatement(chain.epoch, claim);
    if (this.#ownVote || !this.#executors.includes(self) || !journal.permits(statement)) return;
    this.#ownVote = { type: 'result', epoch: chain.epoch, ...claim, signature: journal.signVote(statement) };
    this.#send(this.#ownVote);
    this.#armTimer();
  }

  /** To the collector, and to executors that may be unable to compute the result themselves. */
  #send(vote: MessageOf<'result'>): void {
    const { inputs } = this.#decided!.header;
    const leftOut = this.#executors.filter((bank) => !inputs.includes(bank));
    for (const bank of new Set([this.#collector, ...leftOut])) this.context.sender.send(bank, vote);
  }

  get #collector(): number {
    const { schedule } = this.context.chain;
    return schedule[this.#attempt % schedule.length]!;
  }

  #armTimer(): void {
    this.context.outbox.timer(COLLECTOR_TIMER, 4 * this.context.manifest.parameters.delta);
  }
}

/** Asks a bank for the seal of this epoch; one that has it answers with it. */
export function requestSeal({ chain, wal: journal, sender: courier }: EpochContext, bank: number): void {
  const want = { epoch: chain.epoch, value: null };
  courier.send(bank, { type: 'want', ...want, signature: journal.sign(wantStatement(want)) });
}
