import { joinBytes, toHex, uint64, utf8 } from '../../crypto/encoding/bytes.js';
import { hash } from '../../crypto/hashes/hash.js';
import { isValue } from '../../crypto/proofs/chunk.js';
import { type Row, rowCommitment, type Subject } from '../../crypto/proofs/statistics-proof.js';
import type { ConflictRow } from '../../data/conflict/conflict-row.js';
import type { Dataset } from '../../data/records/dataset.js';
import { forEachNumber } from '../../data/records/number-columns.js';
import type { Entry } from '../../data/records/record-store.js';
import { statisticsFields } from '../../data/records/statistics.js';
import type { Schema } from '../../data/schema/schema.js';
import { valueError } from '../../data/schema/value.js';
import type { Manifest } from '../config/manifest.js';
import { provenColumns } from '../config/proof-terms.js';
import type { OwnData } from '../dispersal/own-data.js';
import type { DecodedDraft } from '../proposal/reading.js';

/** A row of the table in which an input holds a record. */
export interface HeldRow {
  readonly row: ConflictRow;
  /** The number of its version, from 1. */
  readonly version: number;
  /** Whether the table shows that version's digest: then all banks get the record after agreement. */
  readonly named: boolean;
}

/** The rows that an input proves, in the table's order. */
export function rowsHeldBy({ draft, table }: DecodedDraft, bank: number): HeldRow[] {
  const place = draft.header.inputs.indexOf(bank);
  return table.rows.flatMap((row) => {
    const version = row.column[place];
    return version ? [{ row, version, named: Boolean(row.digests[version - 1]) }] : [];
  });
}

/**
 * Whether proofs are made under a draft. A liar can lengthen everybody's list of rows by lacking records: beyond `maxRows` that
 * costs the totals, and must not make honest dealers late.
 */
export const areProofsDue = ({ proofs }: Manifest, read: DecodedDraft): boolean =>
  proofs !== null &&
  read.draft.header.inputs.every((bank) => rowsHeldBy(read, bank).length <= proofs.maxRows);

/** Whether the host of some input has to prove under a draft. Without rows a proof is made and checked at once, within Δ. */
export const requiresProving = (manifest: Manifest, read: DecodedDraft): boolean =>
  areProofsDue(manifest, read) && read.draft.header.inputs.some((bank) => rowsHeldBy(read, bank).length > 0);

/**
 * What a dealer's proof is about. The draft's digest covers epoch, slot, table, and its Commitment with the data root. Checking
 * the proof confirms a guess of the figures under U: so under tags it takes their unsalted root too, which only holders have.
 * @param own the records of any input
 */
export function proofSubjectOf(
  manifest: Manifest,
  read: DecodedDraft,
  dealer: number,
  own: OwnData,
): Subject {
  const held = manifest.oprf ? [own.common(read.newView.sketchKey, new Set(read.rows.keys())).root] : [];
  return {
    binding: hash('proving', utf8('binding'), manifest.consortiumId, read.digest, uint64(dealer), ...held),
    columns: provenColumns(manifest.schema),
  };
}

/** The values of a record's numeric columns. */
export const numbersOf = (schema: Schema, { values }: Entry): (bigint | null)[] =>
  statisticsFields(schema).map((field) => values[schema.fields.indexOf(field)] as bigint | null);

/**
 * A record as every holder commits to it. The salt is of the record's own digest, not of the one in the table, with which any bank
 * could guess the amounts apart from the other fields; and of the view's key, which readers of a seal lack.
 */
export const namedRow = (schema: Schema, read: DecodedDraft, entry: Entry): Row => ({
  salt: hash('proving', utf8('salt'), read.newView.sketchKey, read.digest, entry.digest),
  values: numbersOf(schema, entry),
});

/** This bank's rows under a draft that it has checked. Secret. */
export function ownRows(own: OwnData, read: DecodedDraft, self: number): (HeldRow & Row)[] {
  const { schema } = own.dataset;
  const keyed = own.keyed(read.newView.sketchKey);
  return rowsHeldBy(read, self).flatMap((held) => {
    const entry = keyed.find(toHex(held.row.id))?.entry;
    if (!entry) return []; // not under a draft whose column of this bank is true
    const { salt, values } = namedRow(schema, read, entry);
    return { ...held, values, salt: held.named ? salt : own.entropy('proof', salt) };
  });
}

/** What a header of slices says of a dealer's commitments to named rows, 32 bytes. */
export const namedRowsDigest = (commitments: readonly Uint8Array[]): Uint8Array =>
  hash('proving', utf8('named'), joinBytes(commitments));

/** {@link namedRowsDigest} of this bank; null where the manifest requires no proofs. */
export function ownNamedRows(
  manifest: Manifest,
  own: OwnData,
  read: DecodedDraft,
  self: number,
): Uint8Array | null {
  if (!manifest.proofs) return null;
  const rows = areProofsDue(manifest, read) ? ownRows(own, read, self) : [];
  return namedRowsDigest(rows.filter(({ named }) => named).map(rowCommitment));
}

/** @throws `VALUE_INVALID` where proofs are required and a number has more than 64 bits: what cannot be proven must not count. */
export function expectProvable({ proofs, schema }: Manifest, dataset: Dataset): void {
  if (!proofs) return;
  const fields = statisticsFields(schema);
  const places = fields.map((field) => schema.fields.indexOf(field));
  forEachNumber(dataset, places, (which, value) => {
    if (!isValue(value))
      valueError(
        fields[which]!.name,
        'has a value beyond 64 bits, which cannot be proven; with a min and a max in the schema its row is named',
      );
  });
}
