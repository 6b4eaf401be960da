import { toHex } from '../../../crypto/encoding/bytes.js';
import { buildConflictTable, type ConflictRow } from '../../../data/conflict/conflict.js';
import { type DraftProposal, tableRule } from '../../../protocol/proposal/draft.js';
import type { AttackContext } from './adversary.js';
import type { SeenVersions } from './forged-leading.js';
import { holdingsOf, withTable } from './lying-draft.js';
import { decodeDraft, ownData } from './redealing.js';

/**
 * Returns a copy of a draft with different holdings in some rows of its conflict table, or null if nothing
 * changes.
 * @param change takes the version that each input holds in a row, and returns the versions to list instead,
 * or null to keep the row
 */
export function withHoldings(
  draft: DraftProposal,
  seen: SeenVersions,
  context: AttackContext,
  change: (row: ConflictRow, held: readonly (Uint8Array | null)[]) => readonly (Uint8Array | null)[] | null,
): DraftProposal | null {
  const { manifest, bank, random } = context;
  const read = decodeDraft(context, draft)!;
  const { inputs } = draft.header;
  const own = ownData(context).keyed(read.newView.sketchKey);
  let isChanged = false;
  const holdings = read.table.rows.map((row) => {
    const id = toHex(row.id);
    // The leader makes up the versions that it has not seen. Nobody can tell where the table hides the
    // digest.
    const madeUp = holdingsOf(row, random);
    const held = inputs.map((input, i) => {
      if (row.column[i] === 0) return null;
      return seen.get(input)?.get(id) ?? own.find(id)?.version ?? madeUp[i]!;
    });
    const changed = change(row, held);
    isChanged ||= changed !== null;
    return [row.id, changed ?? held] as const;
  });
  if (!isChanged) return null;
  const rule = tableRule(manifest, bank.chain, draft.header);
  return withTable(draft, buildConflictTable(inputs.length, holdings, rule), rule);
}

/**
 * Returns a copy of a draft that lists one honest bank's version in the Byzantine banks' columns too, so that
 * it seems to have more holders. Returns null if the leader has seen no suitable version.
 */
export function copyHonestVersion(
  draft: DraftProposal,
  seen: SeenVersions,
  context: AttackContext,
): DraftProposal | null {
  const { accomplices, random, index } = context;
  const read = decodeDraft(context, draft)!;
  const { inputs } = draft.header;
  for (const victim of random.shuffle(inputs.filter((bank) => !accomplices.includes(bank)))) {
    const place = inputs.indexOf(victim);
    for (const [id, version] of random.shuffle([...(seen.get(victim) ?? [])])) {
      const row = read.rows.get(id);
      const stolen = row?.column[place];
      if (!row || !stolen) continue;
      return withHoldings(draft, seen, context, (each, held) => {
        if (toHex(each.id) !== id) return null;
        return held.map((digest, i) => {
          // The leader changes its own column only under keys that it holds.
          const lies = accomplices.includes(inputs[i]!) && (inputs[i] !== index || row.column[i]! > 0);
          return lies || row.column[i] === stolen ? version : digest;
        });
      });
    }
  }
  return null;
}
