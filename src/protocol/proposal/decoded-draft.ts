import { concatBytes, toHex } from '../../crypto/encoding/bytes.js';
import { decode } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import {
  type ConflictRow,
  type ConflictTable,
  conflictTableCodec,
  type TableRule,
} from '../../data/conflict/conflict.js';
import { type DisclosurePlan, dealtBy, planDisclosures } from '../../data/conflict/disclosure.js';
import { readOverride } from '../../data/outcome/override.js';
import type { ReconcileRequest } from '../../data/outcome/request.js';
import type { Manifest } from '../config/manifest.js';
import type { EpochContext } from '../context.js';
import type { Claims } from '../dispersal/slice-header.js';
import type { SignedCommitment } from './commitment.js';
import { type DraftProposal, draftDigest, maxTableRows, tableRule } from './draft.js';
import type { VerifiedNewView } from './new-view.js';
import { overrideSetIn } from './overrides.js';

/**
 * A draft with its decoded conflict table and everything that follows from it. It is not yet validated: see
 * `checkDraft`.
 */
export interface DecodedDraft {
  readonly draft: DraftProposal;
  /** The `draftDigest` of its header. */
  readonly digest: Uint8Array;
  readonly newView: VerifiedNewView;
  readonly table: ConflictTable;
  /** The rows of the table by key id in hex. */
  readonly rows: ReadonlyMap<string, ConflictRow>;
  readonly plan: DisclosurePlan;
  /** The indices of the banks that deal under the draft, ascending. If statistics are on, all inputs deal. */
  readonly dealers: readonly number[];
}

/**
 * Decodes a draft. Returns null if it is malformed.
 * @param newView the verified VRF proofs of the draft's view
 */
export function decodeDraft(
  context: EpochContext,
  draft: DraftProposal,
  newView: VerifiedNewView,
): DecodedDraft | null {
  const { manifest, chain } = context;
  const { inputs, includedByRequest: included } = draft.header;
  if (included.some((bank) => !inputs.includes(bank))) return null;
  const rule = tableRule(manifest, chain, draft.header);
  const table = decodeTable(manifest, draft, rule);
  if (!table) return null;
  const plan = planDisclosures(table, { faults: manifest.faults, ...rule.disclosure });
  const dealing = new Set<number>();
  if (manifest.statistics !== 'none') for (const bank of inputs) dealing.add(bank);
  for (const versions of plan.dealers.values())
    for (const places of versions) for (const place of places) dealing.add(inputs[place]!);
  return {
    draft,
    digest: draftDigest(draft.header),
    newView,
    table,
    rows: new Map(table.rows.map((row) => [toHex(row.id), row])),
    plan,
    dealers: [...dealing].sort((a, b) => a - b),
  };
}

function decodeTable(manifest: Manifest, draft: DraftProposal, rule: TableRule): ConflictTable | null {
  const codec = conflictTableCodec(draft.header.inputs.length, rule, maxTableRows(manifest));
  return unlessRefused(() => decode(codec, draft.table));
}

/**
 * Returns a dealer's claims: the record versions that it must disperse under a draft, according to its column
 * of the conflict table.
 */
export function claimsOf({ draft, newView, table, plan }: DecodedDraft, dealer: number): Claims {
  const place = draft.header.inputs.indexOf(dealer);
  const items = dealtBy(table, plan, place).map(({ row, version }) =>
    concatBytes(row.id, row.digests[version - 1]!),
  );
  return { key: newView.sketchKey, items };
}

/** Returns the commitment of one of the draft's inputs. */
export function commitmentIn({ draft }: DecodedDraft, bank: number): SignedCommitment {
  return draft.commitments[draft.header.inputs.indexOf(bank)]!;
}

/**
 * Returns the overrides that apply under a draft, each indexed by the conflict-table row of its key. The
 * result is empty if the draft has no override set.
 */
export function overridesUnder(
  { manifest, own }: EpochContext,
  { draft, newView, rows }: DecodedDraft,
): Pick<ReconcileRequest, 'overrides'> {
  const { key } = own.keyed(newView.sketchKey);
  const placed = overrideSetIn(draft)?.overrides.flatMap((override) => {
    const row = rows.get(toHex(key.keyId(readOverride(manifest.schema, override).keyDigest)));
    return row ? [[row, override] as const] : [];
  });
  return placed ? { overrides: new Map(placed) } : {};
}

/** Yields the rows in which the input at position `place` holds a version whose digest the table hides. */
export function* rowsWithHiddenVersion(rows: Iterable<ConflictRow>, place: number): Generator<ConflictRow> {
  for (const row of rows) {
    const version = row.column[place]!;
    if (version > 0 && row.digests[version - 1] === null) yield row;
  }
}
