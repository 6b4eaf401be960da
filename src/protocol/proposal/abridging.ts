import { toHex } from '../../crypto/encoding/bytes.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { abridgeTable, restoreTable } from '../../data/conflict/abridged.js';
import { type ConflictRow, encodeConflictTable } from '../../data/conflict/conflict.js';
import type { EpochContext } from '../context.js';
import type { MessageOf } from '../wire/messages.js';
import { classRule, type DraftProposal, electorateOf, MAX_TABLE_BYTES, maxTableRows } from './draft.js';
import type { VerifiedNewView } from './opening.js';

/** Bytes of a table below which all banks get the same message. */
const MIN_ABRIDGED_BYTES = 200;

/** Leader: sends every bank the draft whose table has these rows; to its electorate without what each of them knows. */
export function sendDraft(
  { manifest, self, sender }: EpochContext,
  message: MessageOf<'draft'>,
  rows: readonly ConflictRow[],
): void {
  const { draft } = message;
  const { inputs } = draft.header;
  const readers = draft.table.length < MIN_ABRIDGED_BYTES ? [] : electorateOf(draft.header);
  const tableFor = abridgeTable({ inputs: inputs.length, rows });
  for (let bank = 0; bank < manifest.size; bank++) {
    const table = bank !== self && readers.includes(bank) ? tableFor(inputs.indexOf(bank)) : draft.table;
    sender.send(
      bank,
      table.length < draft.table.length ? { ...message, draft: { ...draft, table } } : message,
    );
  }
}

/**
 * A draft whose table was abridged for this bank, with the digests of its own records put back; null where that gives no table
 * that could be passed on. Whether it is the one that the header names, `isWhole` tells.
 */
export function restoreDraft(
  { manifest, self, own }: EpochContext,
  draft: DraftProposal,
  { sketchKey: key }: VerifiedNewView,
): DraftProposal | null {
  const { inputs } = draft.header;
  if (!inputs.includes(self)) return null;
  const keyed = own.keyed(key);
  const held = (id: Uint8Array) => keyed.find(toHex(id))?.version ?? null;
  const reader = { inputs: inputs.length, position: inputs.indexOf(self), ownDigest: held };
  const rule = classRule(manifest);
  const table = unlessRefused(() =>
    encodeConflictTable(restoreTable(draft.table, reader, rule, maxTableRows(manifest)), rule),
  );
  return table && table.length <= MAX_TABLE_BYTES ? { ...draft, table } : null;
}
