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

/** Standing of the symbols that a thin draft carries: those of the records under U, the same for all its inputs. */
export function commonSketch(context: EpochContext, read: Pick<DecodedDraft, 'newView' | 'rows'>): Sketch {
  const { own } = context;
  const { entries } = own.common(read.newView.sketchKey, new Set(read.rows.keys()));
  return new Sketch(SketchItems.fromRecords(own.keyed(read.newView.sketchKey).key, entries));
}

/** Symbols of any sketch that one bank takes from another about a draft, at most: no more than fit into a message. */
function symbolLimit(manifest: Manifest): number {
  const fitting = Math.floor(MAX_SKETCH_BYTES / MAX_SYMBOL_LENGTH);
  return Math.min(symbolsForBound(differenceLimit(manifest)), fitting);
}

/** What an amendment says of a bank's records apart from symbols: the digest of all, and those in the rows of the table. */
export function recordsIn(own: OwnData, read: DecodedDraft): Pick<InclusionRequest, 'records' | 'rows'> {
  const keyed = own.keyed(read.newView.sketchKey);
  const rows = [...read.rows].flatMap(([id, row]) => {
    const held = keyed.find(id);
    return held ? [concatBytes(row.id, held.version)] : [];
  });
  return { records: keyed.digest.of().digest, rows };
}

/**
 * This bank's amendment of a thin draft that leaves it out: what it holds of the table's rows, and as many symbols of its
 * sketch as list its other differences from the records under U. How many those are, it estimates from the symbols in the
 * draft; were they false, no input that is honest would attest the draft. Rows are named one by one, since the leader knows
 * the key and chooses what the table has: of items of its choice it could put two into the same symbols, which then nobody
 * can tell apart. What all inputs hold outside the table it does not choose. The same for the same draft; null when this bank signed another one in the slot, before a restart.
 */
export function makeInclusionRequest(
  context: EpochContext,
  read: DecodedDraft,
  commitment: SignedCommitment,
): InclusionRequest | null {
  const { manifest, own, wal, chain } = context;
  const keyed = own.keyed(read.newView.sketchKey);
  const decoder = new SketchDecoder(commonSketch(context, read), symbolLimit(manifest));
  // If the draft's symbols are malformed, send as many as any amendment may have.
  let wanted = maxRequestSymbols(0);
  try {
    decoder.add(read.draft.symbols);
    const most = symbolsForBound(keyed.size + read.draft.header.commonRecords);
    wanted = Math.min(symbolsToList(keyed.key, decoder), most);
  } catch (error) {
    if (!isConcordatError(error)) throw error;
  }
  const symbols = keyed.sketch.symbols(0, Math.min(wanted, symbolLimit(manifest)));
  const { records, rows } = recordsIn(own, read);
  const amendment = { epoch: chain.epoch, slot: read.draft.header.slot, commitment, records, rows, symbols };
  const statement = inclusionRequestStatement(amendment);
  return wal.permits(statement) ? { ...amendment, signature: wal.sign(statement) } : null;
}

/**
 * What an amendment says of its sender's records, relative to this bank's own; null when it is not well-formed. It is when
 * its rows and symbols list all differences from the records under U, at most {@link differenceLimit} of them on keys
 * outside the table, with one version a key, and no more records than the Commitment says: fewer where ids collide. All
 * banks that hold U judge alike, whatever else they hold.
 *
 * @param common sketch of the records under U, which this bank holds
 */
export function decodeInclusionRequest(
  context: EpochContext,
  read: DecodedDraft,
  common: Sketch,
  { commitment, records, rows, symbols }: InclusionRequest,
): VersionDifferences | null {
  const { manifest, own } = context;
  const claimed = rowsOf(read, rows);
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
  const keyed = own.keyed(read.newView.sketchKey);
  const differences = new Map<string, Uint8Array | null>();
  for (const item of decoder.localOnly) differences.set(toHex(item.subarray(0, 8)), null);
  const seen = new Set<string>();
  for (const item of decoder.remoteOnly) {
    const id = toHex(item.subarray(0, 8));
    // A second version of a record under U cancels with nothing: its key must be among those that the sender lacks there.
    if (read.rows.has(id) || seen.has(id) || (keyed.find(id) && !differences.has(id))) return null;
    seen.add(id);
    differences.set(id, item.subarray(8));
  }
  if (differences.size > differenceLimit(manifest)) return null;
  if (decoder.received > maxRequestSymbols(differences.size)) return null;
  // An estimate from few symbols allows far more than would list both books whole, where an honest bank stops.
  if (decoder.received > symbolsForBound(decoder.remoteCount + read.draft.header.commonRecords)) return null;
  // Keys of the table are not under U: what the sender does not name of them, it lacks.
  for (const [id, version] of differencesInRows(context, read, claimed)) differences.set(id, version);
  return equalBytes(keyed.digest.of(differences).digest, records) ? differences : null;
}

/**
 * Whether a draft has a bank exactly as its amendment says: its Commitment, its records under U, and its class in every
 * row, by the digest of all its records that it signed. What the table gives by digest, and what the amendment names itself, is taken for granted while decoding, and so costs
 * no symbols: only versions are left to find that neither tells, of rows that this bank alone brought in, and of those the
 * amendment has enough symbols, whichever draft it was made for. A bank that signed an amendment has thereby vouched for its
 * column as if it had attested it.
 *
 * @param common sketch of the records under U
 */
export function matchesInclusionRequest(
  context: EpochContext,
  read: DecodedDraft,
  common: Sketch,
  { commitment, records, rows, symbols }: InclusionRequest,
): boolean {
  const listed = commitmentIn(read, commitment.bank);
  if (!equalBytes(commitmentStatement(listed).body, commitmentStatement(commitment).body)) return false;
  const place = read.draft.header.inputs.indexOf(commitment.bank);
  const { told: known, hidden } = columnOf(context, read, place, rows);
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
    // A version that the table shows belongs to its class.
    if (!row || !mayBeVersion(row, row.column[place]!, item.subarray(8))) return false;
    hidden.delete(id);
    held.set(id, item.subarray(8));
  }
  if (hidden.size > 0) return false;
  const { digest } = context.own.keyed(read.newView.sketchKey);
  return equalBytes(digest.of(differencesInRows(context, read, held)).digest, records);
}

/** How a bank that holds these versions of a draft's rows, by key id (hex), and no other, differs in them from this one. */
export function differencesInRows(
  { own }: EpochContext,
  read: DecodedDraft,
  held: ReadonlyMap<string, Uint8Array>,
): VersionDifferences {
  const keyed = own.keyed(read.newView.sketchKey);
  const differences = new Map<string, Uint8Array | null>();
  for (const id of read.rows.keys()) {
    const version = held.get(id) ?? null;
    const mine = keyed.find(id)?.version ?? null;
    const alike = mine === null ? version === null : version !== null && equalBytes(mine, version);
    if (!alike) differences.set(id, version);
  }
  return differences;
}

/** What an amendment names of the rows of a draft, by key id (hex); null unless it names each once, in their order. */
function rowsOf(read: DecodedDraft, rows: readonly Uint8Array[]): Map<string, Uint8Array> | null {
  const claimed = new Map<string, Uint8Array>();
  let previous = '';
  for (const item of rows) {
    const id = toHex(item.subarray(0, 8));
    if (id <= previous || !read.rows.has(id)) return null;
    claimed.set(id, item.subarray(8));
    previous = id;
  }
  return claimed;
}

/**
 * What a draft says that an input holds: versions that its table tells, or this bank's own record where both are in one class,
 * or the input's amendment; and rows of which none tells the version.
 */
function columnOf(
  { own, self }: EpochContext,
  read: DecodedDraft,
  place: number,
  rows: readonly Uint8Array[],
) {
  const named = new Map(rows.map((item) => [toHex(item.subarray(0, 8)), item]));
  const mine = read.draft.header.inputs.indexOf(self);
  const keyed = own.keyed(read.newView.sketchKey);
  const known: Uint8Array[] = [];
  const hidden = new Map<string, ConflictRow>();
  for (const [id, row] of read.rows) {
    const version = row.column[place]!;
    if (version === 0) continue;
    const digest =
      row.digests[version - 1] ?? (row.column[mine] === version ? keyed.find(id)?.version : undefined);
    const amended = named.get(id);
    if (digest) known.push(concatBytes(row.id, digest));
    else if (amended && mayBeVersion(row, version, amended.subarray(8))) known.push(amended);
    else hidden.set(id, row);
  }
  return { told: known, hidden };
}
