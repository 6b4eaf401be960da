import type { EpochContext } from '../context.js';
import type { SliceStore } from '../dispersal/slice-store.js';
import { decodeDraft } from '../proposal/decoded-draft.js';
import type { DraftStore } from '../proposal/draft-store.js';
import { verifyDraftProofs } from '../proposal/new-view.js';
import type { LogEntry } from '../wire/write-ahead-log.js';

/**
 * Takes over from one entry of an earlier run's log what this bank promised to keep: the drafts that it voted for, and the
 * slices that it attested to hold. Others count on it: q − f honest holders rebuild a dealing, and no more need be there.
 */
export function restoreKept(
  context: EpochContext,
  drafts: DraftStore,
  slices: SliceStore,
  entry: LogEntry,
): void {
  const { epoch } = context.chain;
  if (entry.type === 'draft-stored' && entry.contents.draft.header.epoch === epoch)
    drafts.restore(entry.contents);
  if (entry.type !== 'slices-stored' || entry.epoch !== epoch) return;
  const draft = drafts.draft(entry.draft);
  const opened = draft && verifyDraftProofs(context, draft);
  const read = opened && decodeDraft(context, draft, opened);
  if (read) slices.restore(read, entry.slices);
}
