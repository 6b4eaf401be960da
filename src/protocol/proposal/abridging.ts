import { toHex } from '../../crypto/encoding/bytes.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { abridgeTable, restoreTable } from '../../data/conflict/abridged.js';
import { type ConflictRow, encodeConflictTable } from '../../data/conflict/conflict.js';
import type { EpochContext } from '../context.js';
import type { MessageOf } from '../wire/messages.js';
import { classRule, type DraftProposal, electorateOf, MAX_TABLE_BYTES, maxTableRows } from './draft.js';
import type { VerifiedNewView } from './opening.js';

/** A conflict table with fewer bytes than this is not abridged. */
const MIN_ABRIDGED_BYTES = 200;

/**
 * Sends a draft to every bank. Each member of the electorate gets a conflict table without the digests that
 * it already knows.
 */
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
 * Restores an abridged conflict table from this bank's own records. Returns null if the result is malformed
 * or too long to forward. The caller must still check it with `matchesHeader`.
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
