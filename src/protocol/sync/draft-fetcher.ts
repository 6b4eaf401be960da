import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import type { QuorumCertificate } from '../consensus/certificate.js';
import { type EpochContext, verifyAndObserve } from '../context.js';
import type { SliceStore } from '../dispersal/slice-store.js';
import type { Finalizer } from '../finalize/finalizer.js';
import { draftDigest } from '../proposal/draft.js';
import type { DraftStore } from '../proposal/drafts.js';
import { agreedValue } from '../proposal/value.js';
import { compareSlots } from '../signing/slot.js';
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

/** Runs out when a draft that was asked for is overdue. */
export const WANT_TIMER = 'want';

/** How many times as many signers are asked at once when those asked before gave nothing. */
const FAN_OUT_GROWTH = 4;

/**
 * Asks the signers of a certificate for the draft it is about: one, then 4, then 16 others at once, and so on until all were
 * asked, then from the beginning. So liars among them cost 10 Δ at most, and where there are none one copy travels. One draft
 * at a time.
 */
export class Wanting {
  #wanted: QuorumCertificate | null = null;
  #turn: number;
  /** Signers that were asked since all had been, and how many are next. */
  #asked = 0;
  #next = 1;

  /** @param holds whether what stands behind a value is here by now */
  constructor(
    private readonly context: EpochContext,
    private readonly holds: (value: Uint8Array) => boolean,
  ) {
    this.#turn = context.self; // so that not everybody asks the same bank first
  }

  /**
   * Asks for the draft of this certificate's value, after a moment in which it may come by itself. A draft that is
   * wanted for a higher certificate stays wanted: old certificates, sent again and again, must not keep it from being
   * asked for.
   */
  want(certificate: QuorumCertificate): void {
    if (this.#wanted && !this.holds(this.#wanted.value)) {
      if (this.wants(certificate.value)) return;
      if (certificate.phase !== 'commit' && compareSlots(certificate.slot, this.#wanted.slot) <= 0) return;
    }
    this.#begin(certificate);
    this.context.outbox.timer(WANT_TIMER, this.context.manifest.parameters.delta);
  }

  /** Asks for the draft of this certificate's value at once, and for no other. */
  insist(certificate: QuorumCertificate): void {
    this.#begin(certificate);
    this.onTimer();
  }

  /** Whether the draft of this value is being asked for. */
  wants(value: Uint8Array): boolean {
    return this.#wanted !== null && equalBytes(this.#wanted.value, value);
  }

  /** Asks the next signers, unless the draft has come. */
  onTimer(): void {
    if (!this.#wanted) return;
    if (this.holds(this.#wanted.value)) {
      // When it is decided more is needed of it, and that is asked for anew.
      this.#wanted = null;
      return;
    }
    const { chain, sender, wal, outbox, manifest, self } = this.context;
    const signers = this.#wanted.signers.filter((bank) => bank !== self);
    const want = { epoch: chain.epoch, value: this.#wanted.value };
    const signature = wal.sign(wantStatement(want));
    const count = Math.min(this.#next, signers.length - this.#asked);
    for (let i = 0; i < count; i++)
      sender.send(signers[this.#turn++ % signers.length]!, { type: 'want', ...want, signature });
    this.#asked += count;
    this.#next *= FAN_OUT_GROWTH;
    if (this.#asked === signers.length) this.#restart();
    outbox.timer(WANT_TIMER, 2 * manifest.parameters.delta);
  }

  /** The draft is here. */
  stop(): void {
    this.#wanted = null;
    this.context.outbox.timer(WANT_TIMER, null);
  }

  #begin(certificate: QuorumCertificate): void {
    this.#wanted = certificate;
    this.#restart();
  }

  #restart(): void {
    this.#asked = 0;
    this.#next = 1;
  }
}
