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

/** What a well-formed amendment says. */
export interface ValidInclusionRequest {
  readonly request: InclusionRequest;
  readonly differences: VersionDifferences;
}

/**
 * Who must not be left out, in one view: the rule of thin drafts.
 *
 * A draft with |C| < q + f inputs is shown to every bank that it leaves out; such a bank answers whoever shows it with its
 * *amendment*: its Commitment and a signed sketch of all its records. Whoever holds a well-formed one does not attest. The
 * leader then drafts again with that bank, and shows the amendment: as it binds the bank to its column and to U, the
 * others check the column against it, and the bank's own attestation is not needed.
 *
 * So an honest bank is an input whatever the leader does, as long as Δ holds: nothing that the leader shows it, or shows
 * others, nor whatever it has voted for or given up on, keeps it from answering within 2 Δ, and nobody waits for more of
 * it than that. Who had its 2 Δ once and said nothing has no more say in that view: so all liars that hold their amendments
 * back cost a view two drafts together, one without them and one with them.
 */
export class InclusionTracker {
  /** The last draft, if it is thin and has this bank: then this bank holds U, and can judge amendments of it. */
  #partial: DecodedDraft | null = null;
  /** By bank, what the well-formed amendments of that draft say. */
  readonly #valid = new Map<number, ValidInclusionRequest>();
  /** Banks that a thin draft of this view left out and that did not amend it in time. */
  readonly #unresponsive = new Set<number>();
  /** Banks whose amendment of that draft was read: reading one takes long, and each has one. */
  readonly #decodedBanks = new Set<number>();
  /** Who was given an amendment, by slot index and bank: each is answered once a slot. */
  readonly #answered = new Set<string>();
  /** The last amendment that this bank made. */
  #own: { readonly digest: string; readonly amendment: InclusionRequest | null } | null = null;
  #common: { readonly root: string; readonly sketch: Sketch } | null = null;

  constructor(private readonly context: EpochContext) {}

  /**
   * Shows a draft that this bank finds right to those that it takes in by their amendment, and a thin one to the banks that
   * it leaves out: the leader may not have done so.
   */
  forward(read: DecodedDraft, forward: ForwardedDraft): void {
    const { manifest, self, sender } = this.context;
    const { inputs, includedByRequest: amended } = read.draft.header;
    const shown = isPartial(manifest, inputs) ? [...amended, ...this.#outside(inputs)] : amended;
    for (const bank of shown)
      if (bank !== self)
        sender.send(bank, { type: 'forward', ...forward, wantsAcknowledgement: inputs.includes(bank) });
  }

  /** From now on amendments are of this draft, or of none that this bank can judge by. */
  expect(read: DecodedDraft): void {
    const { inputs } = read.draft.header;
    const { manifest, self } = this.context;
    this.#partial = isPartial(manifest, inputs) && inputs.includes(self) ? read : null;
    this.#valid.clear();
    this.#decodedBanks.clear();
  }

  /** A bank shows a thin draft that leaves this bank out: it gets this bank's amendment. */
  answer(to: number, read: DecodedDraft, commitment: SignedCommitment): void {
    const { manifest, self, sender } = this.context;
    const { inputs, slot } = read.draft.header;
    const name = `${slot.index}/${to}`;
    if (inputs.includes(self) || !isPartial(manifest, inputs) || this.#answered.has(name)) return;
    this.#answered.add(name);
    const digest = toHex(read.digest);
    if (this.#own?.digest !== digest)
      this.#own = { digest, amendment: makeInclusionRequest(this.context, read, commitment) };
    if (this.#own.amendment) sender.send(to, { type: 'inclusion-request', ...this.#own.amendment });
  }

  /** Takes an amendment, from its sender or shown by another bank. Returns a word for why it was refused, or null. */
  onRequest(amendment: InclusionRequest): string | null {
    const read = this.#partial;
    const { bank } = amendment.commitment;
    if (!read || compareSlots(read.draft.header.slot, amendment.slot) !== 0) return null;
    if (read.draft.header.inputs.includes(bank) || this.#valid.has(bank)) return null;
    if (!this.#isSigned(amendment)) return 'inclusion-request-invalid';
    if (this.#decodedBanks.has(bank)) return null;
    this.#decodedBanks.add(bank);
    const common = this.#sketchOf(read.draft.header.commonRoot, read);
    const differences = decodeInclusionRequest(this.context, read, common, amendment);
    if (!differences) return 'inclusion-request-malformed';
    this.#valid.set(bank, { request: amendment, differences });
    return null;
  }

  /** Whether a draft leaves out banks that have not had their time to amend one. */
  mustWait({ inputs }: Pick<DraftHeader, 'inputs'>): boolean {
    return this.#outside(inputs).some((bank) => !this.#unresponsive.has(bank));
  }

  /** The time for amendments of the draft of {@link expect} is over. Returns those on which this bank refuses it. */
  endWait(): readonly InclusionRequest[] {
    const heeded = this.wronglyLeftOut().filter(
      ({ request: amendment }) => !this.#unresponsive.has(amendment.commitment.bank),
    );
    const { inputs } = this.#partial?.draft.header ?? {};
    for (const bank of inputs ? this.#outside(inputs) : [])
      if (!this.#valid.has(bank)) this.#unresponsive.add(bank);
    return heeded.map(({ request: amendment }) => amendment);
  }

  /** Banks that the draft of {@link expect} wrongly leaves out: those with a well-formed amendment of it, late ones as well. */
  wronglyLeftOut(): readonly ValidInclusionRequest[] {
    return [...this.#valid.values()];
  }

  /**
   * Whether a draft has the banks that it takes in as their amendments say. Only for its inputs: they hold U.
   * @param amendments those that came with it
   */
  matchesRequests(read: DecodedDraft, inclusionRequests: readonly InclusionRequest[]): boolean {
    const { includedByRequest: amended, slot, commonRoot } = read.draft.header;
    if (inclusionRequests.length !== amended.length) return false;
    return inclusionRequests.every((amendment, i) => {
      if (amendment.commitment.bank !== amended[i] || amendment.slot.view !== slot.view) return false;
      if (!this.#isSigned(amendment)) return false;
      return matchesInclusionRequest(this.context, read, this.#sketchOf(commonRoot, read), amendment);
    });
  }

  /** The symbols that a thin draft must carry. */
  symbolsOf(commonRoot: Uint8Array, read: Pick<DecodedDraft, 'newView' | 'rows'>): Uint8Array {
    return this.#sketchOf(commonRoot, read).symbols(0, FIRST_SYMBOLS);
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

  /** Sketch of the records under U, kept for the last U asked for. */
  #sketchOf(commonRoot: Uint8Array, read: Pick<DecodedDraft, 'newView' | 'rows'>): Sketch {
    const root = toHex(commonRoot);
    if (this.#common?.root !== root) this.#common = { root, sketch: commonSketch(this.context, read) };
    return this.#common.sketch;
  }
}
