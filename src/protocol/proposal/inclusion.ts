import { toHex } from '../../crypto/encoding/bytes.js';
import type { Sketch } from '../../data/sketch/sketch.js';
import { FIRST_SYMBOLS } from '../../data/sketch/sketch-estimate.js';
import { type EpochContext, verifyAndObserve } from '../context.js';
import type { VersionDifferences } from '../dispersal/records-digest.js';
import { compareSlots } from '../signing/slot.js';
import { inclusionRequestStatement } from '../wire/requests.js';
import type { ForwardedDraft, InclusionRequest } from '../wire/view-messages.js';
import {
  commonSketch,
  decodeInclusionRequest,
  makeInclusionRequest,
  matchesInclusionRequest,
} from './amendment.js';
import { commitmentStatement, type SignedCommitment, verifyCommitment } from './commitment.js';
import { type DraftHeader, isPartial } from './draft.js';
import { isValidOffer } from './overrides.js';
import type { DecodedDraft } from './reading.js';

/** A well-formed inclusion request, with the differences between its sender's records and this bank's. */
export interface ValidInclusionRequest {
  readonly request: InclusionRequest;
  readonly differences: VersionDifferences;
}

/** Sends, collects and checks the inclusion requests of one view. */
export class InclusionTracker {
  /**
   * The last draft, if it is partial and lists this bank. Only then does this bank hold the common records
   * that requests are checked against.
   */
  #partial: DecodedDraft | null = null;
  /** The well-formed requests for that draft, by bank. */
  readonly #valid = new Map<number, ValidInclusionRequest>();
  /** The banks that a partial draft of this view left out, and that did not request inclusion in time. */
  readonly #unresponsive = new Set<number>();
  /**
   * The banks whose request for that draft has been decoded. Decoding is expensive, so each bank gets one
   * attempt.
   */
  readonly #decodedBanks = new Set<number>();
  /** The banks to which this bank has sent its request, keyed by slot index and bank. */
  readonly #answered = new Set<string>();
  /** The last request that this bank made. */
  #own: { readonly digest: string; readonly request: InclusionRequest | null } | null = null;
  #common: { readonly root: string; readonly sketch: Sketch } | null = null;

  constructor(private readonly context: EpochContext) {}

  /**
   * Forwards an accepted draft to the banks that it includes by request and, if it is partial, to those that
   * it leaves out. The leader may not have sent it to them.
   */
  forward(decoded: DecodedDraft, forward: ForwardedDraft): void {
    const { manifest, self, sender } = this.context;
    const { inputs, includedByRequest: included } = decoded.draft.header;
    const shown = isPartial(manifest, inputs) ? [...included, ...this.#outside(inputs)] : included;
    for (const bank of shown)
      if (bank !== self)
        sender.send(bank, { type: 'forward', ...forward, wantsAcknowledgement: inputs.includes(bank) });
  }

  /**
   * Starts collecting requests for this draft, if this bank can check them, and drops those for the previous
   * one.
   */
  expect(decoded: DecodedDraft): void {
    const { inputs } = decoded.draft.header;
    const { manifest, self } = this.context;
    this.#partial = isPartial(manifest, inputs) && inputs.includes(self) ? decoded : null;
    this.#valid.clear();
    this.#decodedBanks.clear();
  }

  /** Sends this bank's inclusion request to a bank that forwarded a partial draft that leaves it out. */
  answer(to: number, decoded: DecodedDraft, commitment: SignedCommitment): void {
    const { manifest, self, sender } = this.context;
    const { inputs, slot } = decoded.draft.header;
    const name = `${slot.index}/${to}`;
    if (inputs.includes(self) || !isPartial(manifest, inputs) || this.#answered.has(name)) return;
    this.#answered.add(name);
    const digest = toHex(decoded.digest);
    if (this.#own?.digest !== digest)
      this.#own = { digest, request: makeInclusionRequest(this.context, decoded, commitment) };
    if (this.#own.request) sender.send(to, { type: 'inclusion-request', ...this.#own.request });
  }

  /** Checks and stores a request, from its sender or relayed. Returns a refusal code, or null. */
  onRequest(amendment: InclusionRequest): string | null {
    const decoded = this.#partial;
    const { bank } = amendment.commitment;
    if (!decoded || compareSlots(decoded.draft.header.slot, amendment.slot) !== 0) return null;
    if (decoded.draft.header.inputs.includes(bank) || this.#valid.has(bank)) return null;
    if (!this.#isSigned(amendment)) return 'inclusion-request-invalid';
    if (this.#decodedBanks.has(bank)) return null;
    this.#decodedBanks.add(bank);
    const common = this.#sketchOf(decoded.draft.header.commonRoot, decoded);
    const differences = decodeInclusionRequest(this.context, decoded, common, amendment);
    if (!differences) return 'inclusion-request-malformed';
    this.#valid.set(bank, { request: amendment, differences });
    return null;
  }

  /** Whether a draft leaves out a bank that has not already let its time for a request pass in this view. */
  mustWait({ inputs }: Pick<DraftHeader, 'inputs'>): boolean {
    return this.#outside(inputs).some((bank) => !this.#unresponsive.has(bank));
  }

  /** Ends the wait for requests, and returns those for which this bank refuses the draft. */
  endWait(): readonly InclusionRequest[] {
    const heeded = this.wronglyLeftOut().filter(
      ({ request: amendment }) => !this.#unresponsive.has(amendment.commitment.bank),
    );
    const { inputs } = this.#partial?.draft.header ?? {};
    for (const bank of inputs ? this.#outside(inputs) : [])
      if (!this.#valid.has(bank)) this.#unresponsive.add(bank);
    return heeded.map(({ request: amendment }) => amendment);
  }

  /** Returns all well-formed requests for the current draft, including late ones. */
  wronglyLeftOut(): readonly ValidInclusionRequest[] {
    return [...this.#valid.values()];
  }

  /**
   * Whether a draft describes the banks that it includes by request as their requests do. Only inputs can
   * check this.
   * @param inclusionRequests the requests that came with the draft
   */
  matchesRequests(decoded: DecodedDraft, inclusionRequests: readonly InclusionRequest[]): boolean {
    const { includedByRequest: included, slot, commonRoot } = decoded.draft.header;
    if (inclusionRequests.length !== included.length) return false;
    return inclusionRequests.every((amendment, i) => {
      if (amendment.commitment.bank !== included[i] || amendment.slot.view !== slot.view) return false;
      if (!this.#isSigned(amendment)) return false;
      return matchesInclusionRequest(this.context, decoded, this.#sketchOf(commonRoot, decoded), amendment);
    });
  }

  /** Returns the symbols that a partial draft must carry. */
  symbolsOf(commonRoot: Uint8Array, decoded: Pick<DecodedDraft, 'newView' | 'rows'>): Uint8Array {
    return this.#sketchOf(commonRoot, decoded).symbols(0, FIRST_SYMBOLS);
  }

  #isSigned(amendment: InclusionRequest): boolean {
    const { manifest, suite, chain } = this.context;
    const { commitment, signature } = amendment;
    const { bank } = commitment;
    if (commitment.epoch !== chain.epoch || amendment.epoch !== chain.epoch) return false;
    if (!verifyCommitment(manifest, suite, commitment)) return false;
    this.context.observe(bank, commitmentStatement(commitment), commitment.signature, true);
    if (!isValidOffer(this.context, commitment)) return false;
    return verifyAndObserve(this.context, bank, inclusionRequestStatement(amendment), signature);
  }

  #outside(inputs: readonly number[]): number[] {
    return [...this.context.manifest.banks.keys()].filter((bank) => !inputs.includes(bank));
  }

  /** Returns the sketch of the common records, cached for the last root. */
  #sketchOf(commonRoot: Uint8Array, decoded: Pick<DecodedDraft, 'newView' | 'rows'>): Sketch {
    const root = toHex(commonRoot);
    if (this.#common?.root !== root) this.#common = { root, sketch: commonSketch(this.context, decoded) };
    return this.#common.sketch;
  }
}
