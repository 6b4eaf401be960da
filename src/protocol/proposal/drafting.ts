import { toHex } from '../../crypto/encoding/bytes.js';
import { type ConflictRow, encodeConflictTable } from '../../data/conflict/conflict.js';
import { FIRST_SYMBOLS } from '../../data/sketch/sketch-estimate.js';
import type { EpochContext } from '../context.js';
import type { Slot } from '../signing/slot.js';
import type { Amendment, DraftMessage } from '../wire/view-messages.js';
import { commonSketch } from './amendment.js';
import type { Collection } from './collection.js';
import {
  classRule,
  commitmentsDigest,
  type DraftHeader,
  draftSalt,
  electorateOf,
  isThin,
  MAX_TABLE_BYTES,
  maxTableRows,
  saltedRoot,
  symbolsDigest,
  tableDigest,
  tableRule,
} from './draft.js';
import type { Claimed } from './inclusion.js';
import type { Opened } from './opening.js';
import { registerIn, withOneRegister } from './overrides.js';

/** What a leader makes of all that it has collected in a view: who is an input, and the draft. When, `Leading` says. */
export class Drafting {
  /** The amendments of the banks that drafts of this view take in. */
  readonly #amended = new Map<number, Amendment>();

  constructor(
    private readonly context: EpochContext,
    private readonly opened: Opened,
    private readonly collection: Collection,
  ) {}

  /** Later drafts may have this bank, as its amendment says. */
  takeIn({ amendment, differences }: Claimed): void {
    this.collection.amend(amendment.commitment, differences);
    this.#amended.set(amendment.commitment.bank, amendment);
  }

  /**
   * These inputs without those that differ from the leader in more than half of its records, which doubles with every
   * view; as long as the draft does not become thin by it. A book of strangers would make everybody's table long.
   */
  withoutStrangers(decoded: readonly number[]): readonly number[] {
    const { manifest, own, initialSymbols } = this.context;
    const cap = Math.max(initialSymbols, own.dataset.size / 2) * 2 ** Math.min(this.opened.view, 30);
    let inputs = decoded;
    while (inputs.length > 1) {
      const { others, most } = this.collection.withoutMostDifferent(inputs);
      if (most <= cap || isThin(manifest, others)) break;
      inputs = others;
    }
    return inputs;
  }

  /** The draft of as many of these banks as fit into one, unsigned, and the rows of its table. */
  draft(
    slot: Slot,
    candidates: readonly number[],
  ): Omit<DraftMessage, 'signature'> & { readonly rows: readonly ConflictRow[] } {
    const { chain, own, manifest } = this.context;
    const { inputs, table, encodedTable } = this.#tableOf(candidates);
    const amended = inputs.filter((bank) => this.#amended.has(bank));
    const rows = new Map(table.rows.map((row) => [toHex(row.id), row]));
    const common = own.common(this.opened.key, new Set(rows.keys()));
    const commitments = withOneRegister(inputs.map((bank) => this.collection.commitment(bank)!));
    const register = registerIn({ commitments });
    const symbols = isThin(manifest, inputs)
      ? commonSketch(this.context, { opened: this.opened, rows }).symbols(0, FIRST_SYMBOLS)
      : new Uint8Array(0);
    const { saltProof } = this.opened;
    const salt = draftSalt(saltProof);
    const header: DraftHeader = {
      epoch: chain.epoch,
      slot,
      parent: chain.parent,
      schedule: chain.schedule,
      opening: this.opened.proof,
      inputs,
      amended,
      commonRoot: saltedRoot(salt, common.root),
      commonRecords: common.size,
      table: tableDigest(salt, encodedTable),
      commitments: commitmentsDigest(commitments),
      symbols: symbolsDigest(salt, symbols),
      ...(register && { overrides: register.edition }),
    };
    return {
      draft: { header, saltProof, commitments, table: encodedTable, symbols },
      amendments: amended.map((bank) => this.#amended.get(bank)!),
      rows: table.rows,
    };
  }

  /**
   * The table of as many candidates as fit into one that others accept: who differs most is left out first, and nobody
   * once no more than a quorum would attest. Liars that claim to differ everywhere would otherwise keep every honest leader from drafting.
   */
  #tableOf(candidates: readonly number[]) {
    const { manifest, chain } = this.context;
    for (let inputs = candidates; ; ) {
      const table = this.collection.table(inputs, tableRule(manifest, chain, { inputs }));
      const encodedTable = encodeConflictTable(table, classRule(manifest));
      const fits = table.rows.length <= maxTableRows(manifest) && encodedTable.length <= MAX_TABLE_BYTES;
      if (fits || inputs.length <= manifest.quorum) return { inputs, table, encodedTable };
      const { others } = this.collection.withoutMostDifferent(inputs);
      const electorate = electorateOf({ inputs: others, amended: [...this.#amended.keys()] });
      if (electorate.length < manifest.quorum) return { inputs, table, encodedTable };
      inputs = others;
    }
  }
}
