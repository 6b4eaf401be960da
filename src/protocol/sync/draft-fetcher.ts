import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import type { QuorumCertificate } from '../consensus/certificate.js';
import { type EpochContext, verifyAndObserve } from '../context.js';
import type { SliceStore } from '../dispersal/slice-store.js';
import type { Finalizer } from '../finalize/finalizer.js';
import { Wanting } from '../finalize/wanting.js';
import { draftDigest } from '../proposal/draft.js';
import type { DraftStore } from '../proposal/drafts.js';
import { agreedValue } from '../proposal/value.js';
import type { MessageOf } from '../wire/messages.js';
import { wantStatement } from '../wire/requests.js';

/** What {@link DraftFetcher} are made from, and who is told of one. */
export interface DraftFetcherHost {
  readonly drafts: DraftStore;
  readonly slices: SliceStore;
  readonly finalizer: Finalizer;
  readonly decision: () => QuorumCertificate | null;
  readonly onDraft: () => void;
}

/** Drafts that stand behind certificates: asked for where they are missing, and handed to those who ask. */
export class DraftFetcher {
  readonly #wanting: Wanting;

  constructor(
    private readonly context: EpochContext,
    private readonly host: DraftFetcherHost,
  ) {
    this.#wanting = new Wanting(context, (value) => this.#holdsAll(value));
  }

  /** A value was prepared or decided: asks for what stands behind it, unless it is here or comes in a moment. */
  request(certificate: QuorumCertificate): void {
    if (!this.#holdsAll(certificate.value)) this.#wanting.want(certificate);
  }

  /** Asks for the draft of this certificate's value at once, and for no other. */
  requestNow(certificate: QuorumCertificate): void {
    this.#wanting.insist(certificate);
  }

  /** The draft that was asked for is overdue. */
  onTimer(): void {
    this.#wanting.onTimer();
  }

  /** Somebody lacks a draft, which may have megabytes, while asking for it costs next to nothing. */
  onWant(from: number, message: MessageOf<'want'>): string | null {
    const { value } = message;
    const { drafts, slices, finalizer } = this.host;
    const contents = value && drafts.get(value);
    if (value === null ? !finalizer.seal : !contents) return null;
    if (!verifyAndObserve(this.context, from, wantStatement(message), message.signature))
      return 'want-invalid';
    if (!value || !contents) {
      finalizer.sendSeal(from);
      return null;
    }
    if (!this.context.rateLimiter.take({ to: from, resource: `draft/${toHex(value)}` })) return null;
    const agreed = new Set(contents.agreed.holdings.map(({ dealer }) => dealer));
    const known = this.#isDecided(value)
      ? finalizer.headers
      : slices.headers(draftDigest(contents.draft.header));
    const dealings = known.filter(({ dealer }) => agreed.has(dealer));
    this.context.sender.send(from, { type: 'draft-copy', contents, dispersals: dealings });
    return null;
  }

  /** A draft that this bank asked for. */
  onDraftCopy({ contents, dispersals: dealings }: MessageOf<'draft-copy'>): string | null {
    const { drafts, finalizer, onDraft: gotDraft } = this.host;
    const value = agreedValue(draftDigest(contents.draft.header), contents.agreed);
    if (!this.#wanting.wants(value)) return null;
    if (!drafts.addCertified(this.context, contents)) return 'not-whole';
    gotDraft();
    if (this.#isDecided(value)) finalizer.onHeaders(dealings);
    if (this.#holdsAll(value)) this.#wanting.stop();
    return null;
  }

  #isDecided(value: Uint8Array): boolean {
    const decision = this.host.decision();
    return decision !== null && equalBytes(decision.value, value);
  }

  /** Whether everything behind a value is here, of a decided one also the headers of all slices in W. */
  #holdsAll(value: Uint8Array): boolean {
    const { drafts, finalizer } = this.host;
    return drafts.has(value) && (!this.#isDecided(value) || finalizer.headersKnown);
  }
}
