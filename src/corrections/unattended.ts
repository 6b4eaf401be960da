/** The rule that tells a change which a program may apply from one that a person must approve. */

import { datedBy, groupOf, trustedBanks } from '../data/schema/field.js';
import { writeRecord } from '../data/schema/record.js';
import type { TextReader } from '../data/schema/row.js';
import type { Schema } from '../data/schema/schema.js';
import { readValue, type Value } from '../data/schema/value.js';
import { unlessRefused } from '../errors/error.js';
import type { Break } from '../protocol/model/outcome/breaks.js';
import { type Change, type CorrectedBank, indexOfField, offeredIn } from './changes.js';
import type { Correction, HoldReason } from './correction.js';

/** The settings that a bank has declared for the table from which it reads. */
export interface TableSettings {
  /** Whether a row leaves the exports only when it is deleted. */
  readonly masterTable?: boolean | undefined;
  /** Whether a node selected the rows that it offered by a filter. */
  readonly isFiltered?: boolean | undefined;
  /** Reads a text of the bank's table. By default, it applies only the schema's `normalise`. */
  readonly readText?: TextReader | undefined;
}

/** Returns who has decided a change. The existence of a row is up to its owner or to a vote. */
export function deciderOf(schema: Schema, { owner, lost }: Change): Correction['decidedBy'] {
  if (owner) return 'owner';
  return lost.every((each) => isHeldByAuthority(schema, each)) ? 'authority' : 'vote';
}

function isHeldByAuthority(schema: Schema, { field, sides }: Break): boolean {
  const f = indexOfField(schema, field);
  if (f < 0) return false;
  const authorities = trustedBanks(schema.fields[groupOf(schema.fields, f)[0]]!);
  return sides.some(
    ({ banks, holds }) => holds === 'agreed' && banks.some((bank) => authorities.includes(bank)),
  );
}

/**
 * Returns the first reason for which a change must wait for a person, or null if there is none. The caller checks
 * the reasons that concern a whole result or all deletes of an owner, which come first.
 */
export function holdReasonOf(own: CorrectedBank & TableSettings, change: Change): HoldReason | null {
  const { schema } = own.manifest;
  const { type, lost, standing } = change;
  const isVoted = deciderOf(schema, change) === 'vote';
  if (type !== 'update' && own.isFiltered) return 'filter';
  if (type !== 'update' && own.respellings.has(lost[0]!)) return 'spelling';
  if (type !== 'delete' && !isVoted && !isReadBack(own, change)) return 'spelling';
  if (type === 'update' && setsDateBack(schema, change)) return 'older-date';
  // Banks delete a row by lacking it, as they also do once it has left their window of dates.
  if (type === 'delete' && !own.masterTable) return 'no-master-table';
  // Snapshots have no order of events, so late news can outvote its own reversal.
  if (isVoted) return 'vote';
  return standing === 'behind' ? null : 'standing';
}

/** Returns the record of the owner that has decided a change, if it has one. */
const ownersRow = ({ owner, lost }: Change): readonly Value[] | undefined =>
  owner === undefined ? undefined : offeredIn(lost[0]!, owner)?.values;

const rowAfterUpdate = ({ offered, updated }: Change): readonly Value[] | undefined =>
  offered?.map((value, f) => (updated[f] === undefined ? value : updated[f]));

/**
 * Returns whether the bank would read its row as it was written. Nobody checks the spelling of a peer's record,
 * and two look-alikes of one key would make the bank refuse its own table. So would a row that has grown too long
 * beside the values that the bank keeps. PostgreSQL refuses U+0000, and with it the transaction of all corrections.
 */
function isReadBack(
  { manifest, readText = readValue }: CorrectedBank & TableSettings,
  change: Change,
): boolean {
  const { schema } = manifest;
  const isInsert = change.type === 'insert';
  const row = isInsert ? ownersRow(change) : rowAfterUpdate(change);
  if (!row || !unlessRefused(() => writeRecord(schema, row))) return false;
  return (isInsert ? row : change.updated).every(
    (value, f) =>
      typeof value !== 'string' ||
      (!value.includes('\0') && unlessRefused(() => readText(schema.fields[f]!, value)) === value),
  );
}

/** Returns whether an update comes from a row that is older by a `latest` rule, as after a restored backup. */
function setsDateBack(schema: Schema, change: Change): boolean {
  // An owner that abstains on the date changes no date, but its other values are undated.
  const source = ownersRow(change) ?? rowAfterUpdate(change);
  return schema.fields.some((field) => {
    const date = indexOfField(schema, datedBy(field) ?? null);
    const held = change.offered?.[date];
    const agreed = source?.[date];
    return typeof held === 'bigint' && (typeof agreed !== 'bigint' || agreed < held);
  });
}
