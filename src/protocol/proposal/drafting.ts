import { toHex } from '../../crypto/encoding/bytes.js';
import { type ConflictRow, encodeConflictTable } from '../../data/conflict/conflict.js';
import { FIRST_SYMBOLS } from '../../data/sketch/sketch-estimate.js';
import type { EpochContext } from '../context.js';
import type { Slot } from '../signing/slot.js';
import type { DraftMessage, InclusionRequest } from '../wire/view-messages.js';
import { commonSketch } from './amendment.js';
import type { SketchCollector } from './collection.js';
import {
  classRule,
  commitmentsDigest,
  type DraftHeader,
  draftSalt,
  electorateOf,
  isPartial,
  MAX_TABLE_BYTES,
  maxTableRows,
  saltedRoot,
  symbolsDigest,
  tableDigest,
  tableRule,
} from './draft.js';
import type { ValidInclusionRequest } from './inclusion.js';
import type { VerifiedNewView } from './opening.js';
import { overrideSetIn, withOneOverrideSet } from './overrides.js';

/**
 * Chooses the inputs and builds a draft from the sketches that the leader collected. {@link Proposer} decides
 * when.
 */
export class DraftBuilder {
  /** The requests of the banks that drafts of this view include by request, by bank. */
  readonly #inclusionRequests = new Map<number, InclusionRequest>();

  constructor(
    private readonly context: EpochContext,
    private readonly newView: VerifiedNewView,
    private readonly collector: SketchCollector,
  ) {}

  /** Makes a bank available to later drafts, as its inclusion request describes it. */
  include({ request, differences }: ValidInclusionRequest): void {
    this.collector.include(request.commitment, differences);
    this.#inclusionRequests.set(request.commitment.bank, request);
  }

  /**
   * Drops the inputs that differ from the leader on more keys than half of its records, unless that makes the
   * draft partial. The threshold doubles with every view. An unrelated dataset would make the conflict table
   * long for everybody.
   */
  withoutOutliers(decoded: readonly number[]): readonly number[] {
    const { manifest, own, initialSymbols } = this.context;
    const cap = Math.max(initialSymbols, own.dataset.size / 2) * 2 ** Math.min(this.newView.view, 30);
    let inputs = decoded;
    while (inputs.length > 1) {
      const { others, most } = this.collector.withoutMostDifferent(inputs);
      if (most <= cap || isPartial(manifest, others)) break;
      inputs = others;
    }
    return inputs;
  }

  /**
   * Builds an unsigned draft of as many candidates as fit, and returns it with the rows of its conflict
   * table.
   */
  draft(
    slot: Slot,
    candidates: readonly number[],
  ): Omit<DraftMessage, 'signature'> & { readonly rows: readonly ConflictRow[] } {
    const { chain, own, manifest } = this.context;
    const { inputs, table, encodedTable } = this.#tableOf(candidates);
    const included = inputs.filter((bank) => this.#inclusionRequests.has(bank));
    const rows = new Map(table.rows.map((row) => [toHex(row.id), row]));
    const common = own.common(this.newView.sketchKey, new Set(rows.keys()));
    const commitments = withOneOverrideSet(inputs.map((bank) => this.collector.commitment(bank)!));
    const overrideSet = overrideSetIn({ commitments });
    const symbols = isPartial(manifest, inputs)
      ? commonSketch(this.context, { newView: this.newView, rows }).symbols(0, FIRST_SYMBOLS)
      : new Uint8Array(0);
    const { saltProof } = this.newView;
    const salt = draftSalt(saltProof);
    const header: DraftHeader = {
      epoch: chain.epoch,
      slot,
      parent: chain.parent,
      schedule: chain.schedule,
      vrfProof: this.newView.proof,
      inputs,
      includedByRequest: included,
      commonRoot: saltedRoot(salt, common.root),
      commonRecords: common.size,
      table: tableDigest(salt, encodedTable),
      commitments: commitmentsDigest(commitments),
      symbols: symbolsDigest(salt, symbols),
      ...(overrideSet && { overrides: overrideSet.version }),
    };
    return {
      draft: { header, saltProof, commitments, table: encodedTable, symbols },
      inclusionRequests: included.map((bank) => this.#inclusionRequests.get(bank)!),
      rows: table.rows,
    };
  }

  /**
   * Builds the conflict table, dropping the banks that differ most until it is within the size limits, as
   * long as a quorum is left to attest. Byzantine banks that claim to differ everywhere could otherwise keep
   * every honest leader from drafting.
   */
  #tableOf(candidates: readonly number[]) {
    const { manifest, chain } = this.context;
    for (let inputs = candidates; ; ) {
      const table = this.collector.table(inputs, tableRule(manifest, chain, { inputs }));
      const encodedTable = encodeConflictTable(table, classRule(manifest));
      const fits = table.rows.length <= maxTableRows(manifest) && encodedTable.length <= MAX_TABLE_BYTES;
      if (fits || inputs.length <= manifest.quorum) return { inputs, table, encodedTable };
      const { others } = this.collector.withoutMostDifferent(inputs);
      const electorate = electorateOf({
        inputs: others,
        includedByRequest: [...this.#inclusionRequests.keys()],
      });
      if (electorate.length < manifest.quorum) return { inputs, table, encodedTable };
      inputs = others;
    }
  }
}
