import { toHex } from '../../crypto/encoding/bytes.js';
import type { ConflictRow } from '../../data/conflict/conflict.js';
import type { Outcome } from '../../data/outcome/outcome.js';
import type { ReconcileRequest } from '../../data/outcome/request.js';
import type { Entry } from '../../data/records/dataset.js';
import { idKeyOf } from '../../data/sketch/sketch-key.js';
import type { ChainState } from '../config/chain.js';
import type { QuorumCertificate } from '../consensus/certificate.js';
import { CONSENSUS_TIMERS } from '../consensus/pacemaker.js';
import type { EpochContext } from '../context.js';
import { MISSING_TIMER, SliceReconstructor } from '../dispersal/slice-reconstructor.js';
import type { SliceStore } from '../dispersal/slice-store.js';
import type { Evidence } from '../evidence/evidence.js';
import { oprfResultSalt, type ProposalContents, resultSalt } from '../proposal/draft.js';
import { verifyDraftProofs } from '../proposal/opening.js';
import { type DecodedDraft, decodeDraft, overridesUnder } from '../proposal/reading.js';
import type { AgreedSlices } from '../proposal/value.js';
import { resultStatement, type Seal } from '../seal/seal.js';
import { chainAfter } from '../seal/sealed-epoch.js';
import { invariant } from '../signing/invariant.js';
import { proofStatuses } from '../statistics/proof-check.js';
import { WANT_TIMER } from '../sync/draft-fetcher.js';
import type { MessageOf } from '../wire/messages.js';
import type { ProofStatus } from '../wire/proof-messages.js';
import type { SignedDispersal } from '../wire/settling-messages.js';
import { CATCH_UP_TIMER, CommonRecordsSync, HOLDER_TIMER } from './common-records-sync.js';
import { EarlyRecords } from './early-records.js';
import { FETCH_TIMER, RecordExchange } from './record-exchange.js';
import { COLLECTOR_TIMER, requestSeal, SealBuilder } from './seal-builder.js';

/** Messages that {@link Finalizer.handle} takes. */
export type FinalizerMessage = MessageOf<
  'fetch' | 'records' | 'release' | 'release-request' | 'common-sketch-request' | 'common-sketch'
>;

/** What is agreed, and what of its data is here. */
interface Decided {
  readonly read: DecodedDraft;
  readonly agreed: AgreedSlices;
  readonly exchange: RecordExchange;
  readonly reconstructor: SliceReconstructor;
  readonly catchUp: CommonRecordsSync;
}

/** All timers that may run in an epoch's last step. */
const TIMERS = [
  FETCH_TIMER,
  MISSING_TIMER,
  CATCH_UP_TIMER,
  HOLDER_TIMER,
  COLLECTOR_TIMER,
  WANT_TIMER,
  ...CONSENSUS_TIMERS,
];

/** From agreed inputs to the end of the epoch: common records, missing records, open versions, the result, the seal. */
export class Finalizer {
  readonly #sealBuilder: SealBuilder;
  readonly #early = new EarlyRecords();
  #decided: Decided | null = null;
  #reconciling = false;
  #outcome: Outcome | null = null;
  /** Of the result that the host was asked for: see `ResultClaim`. */
  #unopened: readonly number[] = [];
  #seal: Seal | null = null;
  #finished = false;
  #proofs: readonly ProofStatus[] | null = null;
  /** Executors that this bank sent its seal to before their vote came: that vote is no request for it. */
  #lateVoters = new Set<number>();
  /** Made once: it is asked for at every step. */
  #next: ChainState | null = null;

  constructor(
    private readonly context: EpochContext,
    evidence: () => readonly Evidence[],
  ) {
    this.#sealBuilder = new SealBuilder(context, evidence);
  }

  /** The seal, once this bank has verified it. */
  get seal(): Seal | null {
    return this.#seal;
  }

  /** The phase of the epoch, given that it has a commit certificate. */
  get phase(): 'decided' | 'finalizing' | 'finished' {
    if (this.#finished) return 'finished';
    return this.#decided ? 'finalizing' : 'decided';
  }

  /** Whether the host was asked for the result and has not given it. */
  get computing(): boolean {
    return this.#reconciling && this.#outcome === null;
  }

  /** The draft that was agreed, once it is here. */
  get read(): DecodedDraft | undefined {
    return this.#decided?.read;
  }

  /** Whether everything that is agreed is known by name: the draft, W, and the headers of W. */
  get headersKnown(): boolean {
    return this.#decided?.reconstructor.headersKnown ?? false;
  }

  /** The headers of W that this bank can show others. */
  get headers(): readonly SignedDispersal[] {
    return this.#decided?.reconstructor.headers ?? [];
  }

  /**
   * The inputs are agreed and everything behind the value is here: get what is missing of the data.
   * @param slices what this bank holds under the draft
   * @returns the agreed draft when this begins, null when it had begun before
   */
  begin(
    decision: QuorumCertificate,
    { draft, agreed }: ProposalContents,
    slices: SliceStore,
  ): DecodedDraft | null {
    if (this.#decided) return null;
    const opened = verifyDraftProofs(this.context, draft);
    const read = opened && decodeDraft(this.context, draft, opened);
    if (!read) return null; // not of a value that attesters prepared
    const held = slices.held(read.digest);
    this.#decided = {
      read,
      agreed,
      exchange: new RecordExchange(this.context, decision.value, read),
      reconstructor: new SliceReconstructor(this.context, { decision, read, agreed, held }),
      catchUp: new CommonRecordsSync(this.context, decision.value, read),
    };
    const { exchange, reconstructor, catchUp } = this.#decided;
    reconstructor.begin();
    for (const message of this.#early.take()) exchange.onRecords(message);
    exchange.begin();
    catchUp.begin();
    if (!this.#seal) this.#sealBuilder.begin(decision, { header: draft.header, agreed });
    this.#advance();
    return read;
  }

  /** A timer of this part ran out. */
  onTimer(id: string): void {
    if (id === COLLECTOR_TIMER) this.#sealBuilder.onTimer();
    else if (id === FETCH_TIMER) this.#decided?.exchange.request();
    else if (id === MISSING_TIMER) this.#decided?.reconstructor.onTimer();
    else if (id === CATCH_UP_TIMER || id === HOLDER_TIMER) {
      this.#decided?.catchUp.onTimer();
      this.#advance();
    }
  }

  /** A bank is in the next epoch already, so it has this one's seal: asks for it, and again if the answer seems lost. */
  onPeerAhead(bank: number): void {
    const { rateLimiter: rations, chain } = this.context;
    if (!this.#seal && rations.take({ to: bank, resource: `asked/${chain.epoch}`, burst: 1 }))
      requestSeal(this.context, bank);
  }

  /** Bytes that are kept of what a bank sent before they can be checked. */
  bufferedBytes(bank: number): number {
    return this.#decided?.reconstructor.bufferedBytes(bank) ?? this.#early.bytesOf(bank);
  }

  /** Keeps records that arrive before the decided draft, as far as their sender has space left. */
  bufferRecords(from: number, message: MessageOf<'records'>): void {
    this.#early.keep(from, message, this.context.bufferSpaceFor(from));
  }

  /** Handles a message about the data of the decided draft. Returns a word for why it was refused, or null. */
  handle(from: number, message: FinalizerMessage): string | null {
    invariant(
      this.#decided !== null,
      'messages about data are routed here only once the decided draft is here',
    );
    const { exchange, reconstructor, catchUp } = this.#decided;
    switch (message.type) {
      case 'fetch':
        return exchange.onFetch(from, message) ? null : 'fetch-invalid';
      case 'release-request':
        return reconstructor.onMissing(from, message) ? null : 'missing-invalid';
      case 'common-sketch-request':
        return catchUp.onCompare(from, message) ? null : 'compare-invalid';
      case 'records':
        exchange.onRecords(message);
        catchUp.onRecords(message);
        break;
      case 'release':
        reconstructor.onRelease(from, message);
        break;
      case 'common-sketch':
        catchUp.onCommon(from, message);
        break;
    }
    this.#advance();
    return null;
  }

  /** Headers of W came with a copy of the draft. */
  onHeaders(dealings: readonly SignedDispersal[]): void {
    this.#decided?.reconstructor.onHeaders(dealings);
    this.#advance();
  }

  /** The host computed the result. */
  onReconciled(outcome: Outcome): void {
    if (!this.#reconciling || this.#outcome) return;
    this.#outcome = outcome;
    const { root, totals } = outcome;
    if (!this.#seal) this.#sealBuilder.vote({ root, totals, unopened: this.#unopened });
    this.#advance();
  }

  /** An executor voted for a result. */
  onResult(from: number, message: MessageOf<'result'>): void {
    if (this.#seal) {
      if (!this.#lateVoters.delete(from)) this.sendSeal(from);
      return;
    }
    const statement = resultStatement(this.context.chain.epoch, message);
    this.context.observe(from, statement, message.signature, false);
    this.#sealBuilder.onResult(from, message);
    this.#advance();
  }

  /** The seal that such a message stands for, unchecked; null if this bank has not voted. */
  completeSeal(message: MessageOf<'compact-seal'>): Seal | null {
    return this.#sealBuilder.completeSeal(message);
  }

  /** Whether a seal that came in is this epoch's, in this chain. */
  isValidSeal(seal: Seal): boolean {
    return this.#sealBuilder.isValidSeal(seal);
  }

  /** Takes a seal that {@link isValidSeal} let through, or that this bank made itself. */
  adoptSeal(seal: Seal): void {
    invariant(seal.header.epoch === this.context.chain.epoch, 'an epoch ends with its own seal');
    this.#seal = seal;
    this.context.outbox.timer(COLLECTOR_TIMER, null);
    this.#finish();
  }

  /** Shows a bank the seal, if it is here: a seal may have megabytes, and what it answers has next to nothing. */
  sendSeal(to: number): void {
    const { rateLimiter: rations, sender: courier, chain } = this.context;
    if (this.#seal && rations.take({ to, resource: `seal/${chain.epoch}` }))
      courier.send(to, { type: 'seal', seal: this.#seal });
  }

  /** The state of the next epoch; null until {@link finished}. */
  next(): ChainState | null {
    if (!this.#finished || !this.#seal || !this.#decided) return null;
    const { output } = this.#decided.read.newView;
    this.#next ??= chainAfter(this.context.chain, { seal: this.#seal }, output);
    return this.#next;
  }

  /** Moves on with whatever is complete by now. */
  #advance(): void {
    const { outbox, chain } = this.context;
    if (!this.#decided || this.#finished) return;
    const request = this.#reconciling ? null : this.#reconcileRequest(this.#decided);
    if (request) {
      this.#reconciling = true;
      this.#unopened = request.unopened;
      outbox.output({ type: 'reconcile', epoch: chain.epoch, request });
    }
    // Who lacks the data cannot compute the result; it may still sign what f + 1 banks signed.
    if (!this.#decided.catchUp.entries) this.#sealBuilder.endorse();
    const seal = this.#seal ? null : this.#sealBuilder.assemble();
    if (seal) {
      this.#sealBuilder.announce(seal);
      this.#lateVoters = new Set(this.#sealBuilder.missingVoters);
      this.adoptSeal(seal);
    } else this.#finish();
  }

  /** What the result is computed from; null while some of it is missing. */
  #reconcileRequest({
    agreed,
    read,
    exchange,
    reconstructor,
    catchUp,
  }: Decided): (Required<Pick<ReconcileRequest, 'unopened'>> & ReconcileRequest) | null {
    const common = catchUp.entries;
    if (!common || !exchange.complete || !reconstructor.complete) return null;
    const { manifest, own, self } = this.context;
    const keyed = own.keyed(read.newView.sketchKey);
    const place = read.draft.header.inputs.indexOf(self);
    const versions = new Map<ConflictRow, (Entry | null)[]>();
    const local = new Map<ConflictRow, Entry>();
    for (const row of read.table.rows) {
      versions.set(
        row,
        reconstructor.versions(row).map((dealt, v) => dealt ?? exchange.record(row, v + 1)),
      );
      invariant(versions.get(row)!.length === row.digests.length, 'every version of a row is told of');
      const mine = keyed.find(toHex(row.id));
      if (mine) local.set(row, mine.entry);
    }
    this.#proofs =
      manifest.proofs && proofStatuses(manifest, read, versions, (bank) => reconstructor.namedRows(bank));
    // Nobody is taken out of a sum that is open: the difference of two sums would be its figures.
    const hasUnprovenSummand = this.#proofs?.some(
      ({ bank, state }) => state !== 'proven' && agreed.summed.includes(bank),
    );
    return {
      schema: manifest.schema,
      faults: manifest.faults,
      banks: read.draft.header.inputs.map((bank) => manifest.banks[bank]!.id),
      common,
      table: read.table,
      closed: read.plan.closed,
      versions,
      unopened: unopenedBy(read, versions),
      statistics: hasUnprovenSummand ? null : reconstructor.statistics(),
      ...overridesUnder(this.context, read),
      local,
      self: place < 0 ? null : place,
      salt: manifest.oprf
        ? oprfResultSalt(read.draft.saltProof, common, versions.values())
        : resultSalt(read.draft.saltProof),
      idKey: idKeyOf(read.newView.sketchKey),
    };
  }

  /** Ends the epoch when there is a seal, its draft, and the result unless this bank cannot have the data for it. */
  #finish(): void {
    if (this.#finished || !this.#seal || !this.#decided) return;
    if (!this.#outcome && !this.#decided.catchUp.gaveUp) return;
    this.#finished = true;
    const { outbox, wal: journal, chain } = this.context;
    for (const timer of TIMERS) outbox.timer(timer, null);
    journal.write({ type: 'sealed', epoch: chain.epoch });
    outbox.output({
      type: 'sealed',
      epoch: chain.epoch,
      seal: this.#seal,
      outcome: this.#outcome,
      ...(this.#proofs && { proofs: this.#proofs }),
      table: this.#decided.read.table,
      draft: this.#decided.read.draft,
      inputs: this.#decided.read.draft.header.inputs,
    });
  }
}

/** For each input, how many versions it was to open and nobody could. */
function unopenedBy(
  { draft, plan }: DecodedDraft,
  versions: ReadonlyMap<ConflictRow, readonly (Entry | null)[]>,
): number[] {
  const counts = draft.header.inputs.map(() => 0);
  for (const [row, dealers] of plan.dealers)
    for (const [v, places] of dealers.entries())
      if (!versions.get(row)?.[v]) for (const place of places) counts[place]!++;
  return counts;
}
