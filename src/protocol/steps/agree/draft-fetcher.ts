import type { QuorumCertificate } from '../../../consortium/consensus/certificate.js';
import { compareSlots } from '../../../consortium/signing/slot.js';
import { equalBytes, toHex } from '../../../crypto/encoding/bytes.js';
import { agreedValue, draftDigest } from '../../model/draft/draft.js';
import type { Seal } from '../../model/seal/seal.js';
import type { MessageOf, SignedDispersal } from '../../wire/messages.js';
import type { RefusalCode } from '../../wire/refusal-code.js';
import { wantStatement } from '../../wire/statements.js';
import type { SliceStore } from '../escrow/slice-store.js';
import { type EpochContext, verifyAndObserve } from '../shared/context.js';
import type { DraftStore } from './draft-store.js';

/** The timer that fires when a requested draft is overdue. */
export const WANT_TIMER = 'want';

/** The factor by which the number of signers that are asked at once grows after each timeout. */
const FAN_OUT_GROWTH = 4;

/** The first and the longest pause after all signers have been asked, in Δ. */
const FIRST_PAUSE_DELTAS = 8;
const MAX_PAUSE_DELTAS = 32;

/** The parts of an epoch that a {@link DraftFetcher} reads from and delivers to. */
export interface DraftFetcherHost {
  readonly drafts: DraftStore;
  readonly slices: SliceStore;
  /** The epoch's `Finalizer`, which has the seal and the headers of the decided value's dispersals. */
  readonly finalizer: {
    readonly seal: Seal | null;
    readonly headers: readonly SignedDispersal[];
    readonly headersKnown: boolean;
    sendSeal(to: number): void;
    onHeaders(headers: readonly SignedDispersal[]): void;
  };
  /** Returns the commit certificate, or null before the decision. */
  readonly decision: () => QuorumCertificate | null;
  /** Called after a fetched draft has been stored. */
  readonly onDraft: () => void;
}

/**
 * Fetches the draft behind a quorum certificate from the certificate's signers, and answers such requests
 * from other banks.
 *
 * It fetches one draft at a time. It asks one signer, then 4 others, then 16 and so on, and starts again when
 * all have been asked. Byzantine signers therefore cost at most 10Δ, and without them only one copy is sent.
 * The pause before each further pass doubles: an honest signer has been asked by then, so its copy may be
 * queued on a slow link, which more copies would only block.
 */
export class DraftFetcher {
  #wanted: QuorumCertificate | null = null;
  /**
   * The position of the next signer to ask. It starts at this bank's index, so that banks do not all ask the
   * same signer first.
   */
  #nextSigner: number;
  /** The number of signers that have been asked in the current pass. */
  #asked = 0;
  #fanOut = 1;
  #pauseDeltas = FIRST_PAUSE_DELTAS;

  constructor(
    private readonly context: EpochContext,
    private readonly host: DraftFetcherHost,
  ) {
    this.#nextSigner = context.self;
  }

  /**
   * Fetches the draft of a prepared or decided value, unless it is here or arrives within Δ. A fetch for a
   * higher certificate is not interrupted, because replayed old certificates could otherwise delay it
   * forever.
   */
  request(certificate: QuorumCertificate): void {
    if (this.#holdsAll(certificate.value)) return;
    if (this.#wanted && !this.#holdsAll(this.#wanted.value)) {
      if (this.isFetching(certificate.value)) return;
      if (certificate.phase !== 'commit' && compareSlots(certificate.slot, this.#wanted.slot) <= 0) return;
    }
    this.#wanted = certificate;
    this.#startPass(FIRST_PAUSE_DELTAS);
    this.context.outbox.timer(WANT_TIMER, this.context.manifest.parameters.delta);
  }

  /** Fetches the draft of this certificate at once, in place of any other. */
  requestNow(certificate: QuorumCertificate): void {
    this.#wanted = certificate;
    this.#startPass(FIRST_PAUSE_DELTAS);
    this.onTimer();
  }

  /** Returns whether the draft of this value is being fetched. */
  isFetching(value: Uint8Array): boolean {
    return this.#wanted !== null && equalBytes(this.#wanted.value, value);
  }

  /** Ends the current fetch. */
  stop(): void {
    this.#wanted = null;
    this.context.outbox.timer(WANT_TIMER, null);
  }

  /** Asks the next signers, unless the draft has arrived. */
  onTimer(): void {
    if (!this.#wanted) return;
    if (this.#holdsAll(this.#wanted.value)) {
      // Forget the fetch, so that a new one can start if the value is decided and its headers turn out to be
      // missing.
      this.#wanted = null;
      return;
    }
    const { chain, sender, wal, outbox, manifest, self } = this.context;
    const signers = this.#wanted.signers.filter((bank) => bank !== self);
    const want = { epoch: chain.epoch, value: this.#wanted.value };
    const signature = wal.sign(wantStatement(want));
    const count = Math.min(this.#fanOut, signers.length - this.#asked);
    for (let i = 0; i < count; i++) {
      sender.send(signers[this.#nextSigner++ % signers.length]!, { type: 'want', ...want, signature });
    }
    this.#asked += count;
    this.#fanOut *= FAN_OUT_GROWTH;
    const hasAskedAll = this.#asked === signers.length;
    outbox.timer(WANT_TIMER, (hasAskedAll ? this.#pauseDeltas : 2) * manifest.parameters.delta);
    if (hasAskedAll) this.#startPass(Math.min(2 * this.#pauseDeltas, MAX_PAUSE_DELTAS));
  }

  /**
   * Answers a request for a draft or, if it names no value, for the seal. Answers are rate-limited, because
   * they can be megabytes long. Returns the reason for refusing the request, or null.
   */
  onWant(from: number, message: MessageOf<'want'>): RefusalCode | null {
    const { value } = message;
    const { drafts, slices, finalizer } = this.host;
    const contents = value && drafts.get(value);
    if (value === null ? !finalizer.seal : !contents) return null;
    if (!verifyAndObserve(this.context, from, wantStatement(message), message.signature)) {
      return 'want-invalid';
    }
    if (!value || !contents) {
      finalizer.sendSeal(from);
      return null;
    }
    if (!this.context.rateLimiter.take({ to: from, resource: `draft/${toHex(value)}` })) return null;
    const agreed = new Set(contents.agreed.holdings.map(({ dealer }) => dealer));
    const known = this.#isDecided(value)
      ? finalizer.headers
      : slices.headers(draftDigest(contents.draft.header));
    const dispersals = known.filter(({ dealer }) => agreed.has(dealer));
    this.context.sender.respond(from, { type: 'draft-copy', contents, dispersals });
    return null;
  }

  /** Handles the answer to a fetch. Returns the reason for refusing it, or null. */
  onDraftCopy({ contents, dispersals }: MessageOf<'draft-copy'>): RefusalCode | null {
    const { drafts, finalizer, onDraft } = this.host;
    const value = agreedValue(draftDigest(contents.draft.header), contents.agreed);
    if (!this.isFetching(value)) return null;
    if (!drafts.addCertified(this.context, contents)) return 'header-mismatch';
    onDraft();
    if (this.#isDecided(value)) finalizer.onHeaders(dispersals);
    if (this.#holdsAll(value)) this.stop();
    return null;
  }

  #startPass(pauseDeltas: number): void {
    this.#pauseDeltas = pauseDeltas;
    this.#asked = 0;
    this.#fanOut = 1;
  }

  #isDecided(value: Uint8Array): boolean {
    const decision = this.host.decision();
    return decision !== null && equalBytes(decision.value, value);
  }

  /** Returns whether a value's draft is here and, if it is decided, the headers of all agreed dispersals. */
  #holdsAll(value: Uint8Array): boolean {
    const { drafts, finalizer } = this.host;
    return drafts.has(value) && (!this.#isDecided(value) || finalizer.headersKnown);
  }
}
