import { concatBytes, equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import type { ConflictRow } from '../../data/conflict/conflict.js';
import { mayBeVersion } from '../../data/conflict/withheld-digests.js';
import { Sketch } from '../../data/sketch/sketch.js';
import { SketchDecoder } from '../../data/sketch/sketch-decoder.js';
import { symbolsForBound } from '../../data/sketch/sketch-estimate.js';
import { SketchItems } from '../../data/sketch/sketch-items.js';
import { MAX_SYMBOL_LENGTH } from '../../data/sketch/sketch-symbols.js';
import type { Manifest } from '../config/manifest.js';
import type { EpochContext } from '../context.js';
import type { OwnData } from '../dispersal/own-data.js';
import type { VersionDifferences } from '../dispersal/records-digest.js';
import { inclusionRequestStatement } from '../wire/requests.js';
import type { InclusionRequest } from '../wire/view-messages.js';
import { maxRequestSymbols, symbolsToList } from './amendment-size.js';
import { commitmentStatement, type SignedCommitment } from './commitment.js';
import { differenceLimit, MAX_SKETCH_BYTES } from './draft.js';
import { commitmentIn, type DecodedDraft } from './reading.js';

/**
 * Returns the sketch of a draft's common records, which is the same at all its inputs. A partial draft
 * carries its first symbols.
 */
export function commonSketch(context: EpochContext, decoded: Pick<DecodedDraft, 'newView' | 'rows'>): Sketch {
  const { own } = context;
  const { entries } = own.common(decoded.newView.sketchKey, new Set(decoded.rows.keys()));
  return new Sketch(SketchItems.fromRecords(own.keyed(decoded.newView.sketchKey).key, entries));
}

/**
 * Returns the most symbols that one bank accepts from another about a draft. They always fit into one
 * message.
 */
function symbolLimit(manifest: Manifest): number {
  const fitting = Math.floor(MAX_SKETCH_BYTES / MAX_SYMBOL_LENGTH);
  return Math.min(symbolsForBound(differenceLimit(manifest)), fitting);
}

/**
 * Returns the digest of all of a bank's records and its versions in the conflict table, as an inclusion
 * request states them.
 */
export function recordsIn(own: OwnData, decoded: DecodedDraft): Pick<InclusionRequest, 'records' | 'rows'> {
  const keyed = own.keyed(decoded.newView.sketchKey);
  const rows = [...decoded.rows].flatMap(([id, row]) => {
    const held = keyed.find(id);
    return held ? [concatBytes(row.id, held.version)] : [];
  });
  return { records: keyed.digest.of().digest, rows };
}

/**
 * Builds this bank's inclusion request for a partial draft that leaves it out. The same draft gives the same
 * request. Returns null if the bank signed a different request in this slot before a restart.
 *
 * The number of symbols is estimated from the draft's symbols; if those were false, no honest input would
 * attest the draft. The versions in the conflict table are listed explicitly: the leader knows the sketch key
 * and chooses the rows, so it could pick two items that fall into the same symbols and cannot be decoded. It
 * does not choose the common records.
 */
export function makeInclusionRequest(
  context: EpochContext,
  decoded: DecodedDraft,
  commitment: SignedCommitment,
): InclusionRequest | null {
  const { manifest, own, wal, chain } = context;
  const keyed = own.keyed(decoded.newView.sketchKey);
  const decoder = new SketchDecoder(commonSketch(context, decoded), symbolLimit(manifest));
  // If the draft's symbols are malformed, send as many as any amendment may have.
  let wanted = maxRequestSymbols(0);
  try {
    decoder.add(decoded.draft.symbols);
    const most = symbolsForBound(keyed.size + decoded.draft.header.commonRecords);
    wanted = Math.min(symbolsToList(keyed.key, decoder), most);
  } catch (error) {
    if (!isConcordatError(error)) throw error;
  }
  const symbols = keyed.sketch.symbols(0, Math.min(wanted, symbolLimit(manifest)));
  const { records, rows } = recordsIn(own, decoded);
  const request = { epoch: chain.epoch, slot: decoded.draft.header.slot, commitment, records, rows, symbols };
  const statement = inclusionRequestStatement(request);
  return wal.permits(statement) ? { ...request, signature: wal.sign(statement) } : null;
}

/**
 * Decodes an inclusion request into the differences between its sender's records and this bank's. Returns
 * null if it is malformed.
 *
 * A request is well-formed if its rows and symbols give all differences from the common records, with at most
 * {@link differenceLimit} outside the conflict table, one version for each key, and no more records than the
 * commitment states (fewer if key ids collide). All banks that hold the common records reach the same
 * verdict.
 *
 * @param common the sketch of the common records
 */
export function decodeInclusionRequest(
  context: EpochContext,
  decoded: DecodedDraft,
  common: Sketch,
  { commitment, records, rows, symbols }: InclusionRequest,
): VersionDifferences | null {
  const { manifest, own } = context;
  const claimed = rowsOf(decoded, rows);
  if (!claimed) return null;
  const decoder = new SketchDecoder(common, symbolLimit(manifest));
  try {
    decoder.assume(rows);
    decoder.add(symbols);
  } catch (error) {
    if (isConcordatError(error)) return null;
    throw error;
  }
  if (!decoder.complete || decoder.remoteCount > commitment.records) return null;
  const keyed = own.keyed(decoded.newView.sketchKey);
  const differences = new Map<string, Uint8Array | null>();
  for (const item of decoder.localOnly) differences.set(toHex(item.subarray(0, 8)), null);
  const seen = new Set<string>();
  for (const item of decoder.remoteOnly) {
    const id = toHex(item.subarray(0, 8));
    // A second version of a common record cancels with nothing, so its key must be among those whose common
    // version the sender lacks.
    if (decoded.rows.has(id) || seen.has(id) || (keyed.find(id) && !differences.has(id))) return null;
    seen.add(id);
    differences.set(id, item.subarray(8));
  }
  if (differences.size > differenceLimit(manifest)) return null;
  if (decoder.received > maxRequestSymbols(differences.size)) return null;
  // An estimate from few symbols can allow far more than would decode both datasets entirely, which is where
  // an honest bank stops.
  if (decoder.received > symbolsForBound(decoder.remoteCount + decoded.draft.header.commonRecords))
    return null;
  // Keys in the conflict table are not common records, so the sender lacks those that it does not list.
  for (const [id, version] of differencesInRows(context, decoded, claimed)) differences.set(id, version);
  return equalBytes(keyed.digest.of(differences).digest, records) ? differences : null;
}

/**
 * Whether a draft describes a bank exactly as its inclusion request does: the same commitment, the common
 * records, and a matching class in every row, checked against the signed digest of all its records. The
 * request thus confirms the bank's column as an attestation would.
 *
 * Versions that the table or the request states are assumed while decoding, and cost no symbols. The rest are
 * in rows that this bank alone added to the table, and the request has enough symbols for those, whichever
 * draft it answered.
 *
 * @param common the sketch of the common records
 */
export function matchesInclusionRequest(
  context: EpochContext,
  decoded: DecodedDraft,
  common: Sketch,
  { commitment, records, rows, symbols }: InclusionRequest,
): boolean {
  const listed = commitmentIn(decoded, commitment.bank);
  if (!equalBytes(commitmentStatement(listed).body, commitmentStatement(commitment).body)) return false;
  const place = decoded.draft.header.inputs.indexOf(commitment.bank);
  const { told: known, hidden } = columnOf(context, decoded, place, rows);
  const held = new Map(known.map((item) => [toHex(item.subarray(0, 8)), item.subarray(8)]));
  const decoder = new SketchDecoder(common, symbolLimit(context.manifest));
  try {
    decoder.assume(known);
    decoder.add(symbols);
  } catch (error) {
    if (isConcordatError(error)) return false;
    throw error;
  }
  if (!decoder.complete || decoder.localOnly.length > 0) return false;
  if (decoder.remoteCount > commitment.records) return false;
  for (const item of decoder.remoteOnly) {
    const id = toHex(item.subarray(0, 8));
    const row = hidden.get(id);
    // A hidden version must not be one that the table shows for another class.
    if (!row || !mayBeVersion(row, row.column[place]!, item.subarray(8))) return false;
    hidden.delete(id);
    held.set(id, item.subarray(8));
  }
  if (hidden.size > 0) return false;
  const { digest } = context.own.keyed(decoded.newView.sketchKey);
  return equalBytes(digest.of(differencesInRows(context, decoded, held)).digest, records);
}

/**
 * Returns the differences, within the conflict table, between this bank and one that holds exactly `held`
 * (versions by key id in hex).
 */
export function differencesInRows(
  { own }: EpochContext,
  decoded: DecodedDraft,
  held: ReadonlyMap<string, Uint8Array>,
): VersionDifferences {
  const keyed = own.keyed(decoded.newView.sketchKey);
  const differences = new Map<string, Uint8Array | null>();
  for (const id of decoded.rows.keys()) {
    const version = held.get(id) ?? null;
    const mine = keyed.find(id)?.version ?? null;
    const alike = mine === null ? version === null : version !== null && equalBytes(mine, version);
    if (!alike) differences.set(id, version);
  }
  return differences;
}

/**
 * Returns the versions in an inclusion request by key id in hex. Returns null unless they are rows of the
 * draft in strictly ascending order.
 */
function rowsOf(decoded: DecodedDraft, rows: readonly Uint8Array[]): Map<string, Uint8Array> | null {
  const claimed = new Map<string, Uint8Array>();
  let previous = '';
  for (const item of rows) {
    const id = toHex(item.subarray(0, 8));
    if (id <= previous || !decoded.rows.has(id)) return null;
    claimed.set(id, item.subarray(8));
    previous = id;
  }
  return claimed;
}

/**
 * Splits an input's column into the sketch items whose version is known (from the table, from this bank's own
 * record in the same class, or from the inclusion request) and the rows whose version is hidden.
 */
function columnOf(
  { own, self }: EpochContext,
  decoded: DecodedDraft,
  place: number,
  rows: readonly Uint8Array[],
) {
  const named = new Map(rows.map((item) => [toHex(item.subarray(0, 8)), item]));
  const mine = decoded.draft.header.inputs.indexOf(self);
  const keyed = own.keyed(decoded.newView.sketchKey);
  const known: Uint8Array[] = [];
  const hidden = new Map<string, ConflictRow>();
  for (const [id, row] of decoded.rows) {
    const version = row.column[place]!;
    if (version === 0) continue;
    const digest =
      row.digests[version - 1] ?? (row.column[mine] === version ? keyed.find(id)?.version : undefined);
    const included = named.get(id);
    if (digest) known.push(concatBytes(row.id, digest));
    else if (included && mayBeVersion(row, version, included.subarray(8))) known.push(included);
    else hidden.set(id, row);
  }
  return { told: known, hidden };
}
