import { toHex } from '../../crypto/encoding/bytes.js';
import type { ConflictRow, ConflictTable } from '../../data/conflict/conflict.js';
import type { ReconcileRequest } from '../../data/outcome/request.js';
import type { Dataset, Entry } from '../../data/records/dataset.js';
import { type CheckerFacts, nameKey } from './facts.js';

/** What the inputs make of a key: the same classes as the protocol's, worked out anew. */
export interface KeyClassification {
  readonly class: 'unanimous' | 'settled' | 'unvouched' | 'disputed';
  /** The version of a unanimous or settled key; null for none, and for absence. */
  readonly winner: string | null;
  /** Inputs in that version, or without the record where absence won. */
  readonly support: number;
  /**
   * Whether the key exists: most inputs, and more than f, say so or the contrary where absence is a vote; where it is none,
   * true with more than f holders. Null where it is open.
   */
  readonly exists: boolean | null;
}

/** One key of the union of the honest inputs. */
export interface TrueKey extends KeyClassification {
  /** What each input holds, in the order of the inputs: the digest of its record (hex), null when it lacks the key. */
  readonly held: readonly (string | null)[];
  /** The versions that honest inputs hold, by digest. */
  readonly entries: ReadonlyMap<string, Entry>;
  /** Its row in the table; null where the inputs are unanimous, or nobody told of a table. */
  readonly row: ConflictRow | null;
  /** Whether the holder threshold or the rate limit keeps it closed. */
  readonly closed: boolean;
}

/** What the oracle knows of an epoch when it ends. */
export interface EpochFacts {
  /** What each bank committed to, by index. */
  readonly datasets: readonly Dataset[];
  /** Indices of the inputs, ascending. */
  readonly inputs: readonly number[];
  /** What honest banks were to reconcile, by index. */
  readonly requests: ReadonlyMap<number, ReconcileRequest>;
  /** By index, by how many records a bank's rate limit is lowered; nobody's when left out. */
  readonly owed?: readonly number[];
}

/**
 * The truth of an epoch: what the inputs hold under every key, and what must become of it.
 *
 * Honest banks hold what they committed to. A liar holds what the agreed table says it claims, which may be neither what
 * it committed to nor what it has; where no table was told of, what it committed to. The table is believed about liars
 * only: what it says of honest banks is checked against their data, and a key that it conceals is found.
 */
export class GroundTruth {
  /** By key digest (hex): all keys that an honest input holds, and without a table all keys. */
  readonly keys: ReadonlyMap<string, TrueKey>;
  /** Key digests (hex) by row id (hex), as far as honest banks' records tell. */
  readonly keyOfRow: ReadonlyMap<string, string>;
  /** Ids (hex) of the rows that stay closed. */
  readonly closed: ReadonlySet<string>;
  /** By id (hex) of the rows that are charged to the rate limit and are not closed: the places of those who open their record, or hand it out. */
  readonly disclosing: ReadonlyMap<string, readonly number[]>;
  /** What is wrong with the table. */
  readonly faults: readonly string[];

  constructor(facts: CheckerFacts, epoch: EpochFacts) {
    const { honest } = facts;
    const { inputs, datasets, requests } = epoch;
    const table = [...requests.values()][0]?.table ?? null;
    const wrong: string[] = [];
    const rows = new Map(table?.rows.map((row) => [toHex(row.id), row]));
    this.keyOfRow = keysOfRows([...requests.values()]);
    this.disclosing = table ? disclosingIn(table, facts, epoch) : new Map();
    this.closed = new Set([...this.disclosing].flatMap(([id, places]) => (places.length === 0 ? [id] : [])));
    if (table?.rows.some((row) => revealsClosedVersion(row, this.disclosing.get(toHex(row.id)))))
      wrong.push('the table shows versions that stay shut');
    const rowOfKey = new Map([...this.keyOfRow].map(([id, key]) => [key, rows.get(id) ?? null]));
    const isTrusted = inputs.map((bank) => honest.includes(bank));
    const keys = new Map<string, TrueKey>();
    for (const [key, { held, entries }] of heldKeys(
      datasets,
      inputs,
      (place) => !table || isTrusted[place]!,
    )) {
      const row = rowOfKey.get(key) ?? null;
      if (row && !matchesHonestInputs(row, held, isTrusted))
        wrong.push(`the table has ${nameKey(key)} otherwise than honest banks`);
      const claimed = table
        ? held.map((own, place) => (isTrusted[place] ? own : claimOf(row, held, isTrusted, place)))
        : held;
      const standing = classifyKey(claimed, facts);
      const isHeldByReporter = [...requests.keys()].some((bank) => claimed[inputs.indexOf(bank)]);
      if (table && isHeldByReporter && !row && standing.class !== 'unanimous')
        wrong.push(`the table conceals ${nameKey(key)}`);
      const closed = row !== null && this.closed.has(toHex(row.id));
      if (closed && standing.class === 'settled' && standing.support > 2 * facts.faults)
        wrong.push(`the table closes ${nameKey(key)}, which is settled`);
      keys.set(key, { ...standing, held: claimed, entries, row, closed });
    }
    this.keys = keys;
    this.faults = wrong;
  }
}

/** Classifies a key from what each input holds under it. */
export function classifyKey(
  held: readonly (string | null)[],
  { faults, schema }: Pick<CheckerFacts, 'faults' | 'schema'>,
): KeyClassification {
  const { absence, fields } = schema;
  const abstains = fields.some(({ empty }) => empty === 'abstain');
  const support = new Map<string | null, number>();
  for (const version of held) support.set(version, (support.get(version) ?? 0) + 1);
  if (support.size === 1 && held[0] !== null)
    return { class: 'unanimous', winner: held[0]!, support: held.length, exists: true };
  const holders = held.length - (support.get(null) ?? 0);
  const exists = existenceOf(held.length, holders, faults, absence);
  const votes = absence === 'vote' ? held.length : holders;
  for (const [winner, count] of support)
    if (
      (winner !== null || absence === 'vote') &&
      2 * count > votes + faults &&
      count > faults &&
      // Where an empty field is no claim, others may be right in what they add, if more than f say it.
      (winner === null || !abstains || holders - count <= faults)
    )
      return { class: 'settled', winner, support: count, exists };
  return { class: holders <= faults ? 'unvouched' : 'disputed', winner: null, support: 0, exists };
}

function existenceOf(
  inputs: number,
  holders: number,
  faults: number,
  absence: 'vote' | 'abstain',
): boolean | null {
  const decides = (votes: number): boolean => votes > faults && 2 * votes > inputs;
  if (absence === 'abstain') return holders > faults ? true : null;
  if (decides(holders)) return true;
  return decides(inputs - holders) ? false : null;
}

/** Whether the versions of a key are opened: it is disputed, and exists. */
export const isOpenable = ({ class: keyClass, exists }: KeyClassification): boolean =>
  keyClass === 'disputed' && exists === true;

/**
 * In order of key id, who opens a record of a disputed row, f + 1 at most of each version, or hands out the winner of one that
 * few settled. A bank that has reached its rate limit is passed over. Nobody discloses anything unless more than f holders
 * are left, the disputed versions of at most f stay closed and, under the `private` profile, more than 2f inputs hold the key.
 */
function disclosingIn(
  table: ConflictTable,
  facts: CheckerFacts,
  { inputs, owed = [] }: EpochFacts,
): Map<string, readonly number[]> {
  const { faults } = facts;
  const disclosing = new Map<string, readonly number[]>();
  const allowance = inputs.map((bank) => facts.rateLimit - (owed[bank] ?? 0));
  const ordered = table.rows
    .map((row) => ({ row, id: toHex(row.id) }))
    .sort((a, b) => (a.id < b.id ? -1 : 1));
  for (const { row, id } of ordered) {
    const held = row.column.map((version) => (version === 0 ? null : `${version}`));
    const standing = classifyKey(held, facts);
    const narrow = standing.class === 'settled' && standing.winner !== null && standing.support <= 2 * faults;
    if (!isOpenable(standing) && !narrow) continue;
    const relevant = [...held.keys()].filter((place) =>
      narrow ? held[place] === standing.winner : held[place] !== null,
    );
    const able = relevant.filter((place) => allowance[place]! > 0);
    const exhausted = relevant.filter((place) => !able.some((other) => held[other] === held[place]));
    const isProtected =
      facts.profile === 'private' && held.filter((version) => version !== null).length <= 2 * faults;
    const isDisclosed = !isProtected && able.length > faults && (narrow || exhausted.length <= faults);
    const places = !isDisclosed
      ? []
      : narrow
        ? able
        : able.filter((place, i) => able.slice(0, i).filter((o) => held[o] === held[place]).length <= faults);
    for (const place of places) allowance[place]!--;
    disclosing.set(id, places);
  }
  return disclosing;
}

/** Whether a row shows the digest of a version that nobody opens or hands out, though it may have to be. */
const revealsClosedVersion = (
  { column, digests }: ConflictRow,
  places: readonly number[] | undefined,
): boolean =>
  places !== undefined &&
  digests.some((digest, v) => digest !== null && !places.some((place) => column[place] === v + 1));

function keysOfRows(requests: readonly ReconcileRequest[]): Map<string, string> {
  const keys = new Map<string, string>();
  for (const { local, versions } of requests) {
    for (const [row, entry] of local) keys.set(toHex(row.id), toHex(entry.keyDigest));
    for (const [row, entries] of versions)
      for (const entry of entries) if (entry) keys.set(toHex(row.id), toHex(entry.keyDigest));
  }
  return keys;
}

/** Who of these inputs holds what, by key digest (hex). Banks share most of their entries: each is named once. */
function heldKeys(
  datasets: readonly Dataset[],
  inputs: readonly number[],
  counts: (place: number) => boolean,
) {
  const names = new Map<Entry, { key: string; digest: string }>();
  const keys = new Map<string, { held: (string | null)[]; entries: Map<string, Entry> }>();
  for (const [place, bank] of inputs.entries())
    for (const entry of counts(place) ? datasets[bank]!.entries : []) {
      const name = names.get(entry) ?? { key: toHex(entry.keyDigest), digest: toHex(entry.digest) };
      names.set(entry, name);
      const known = keys.get(name.key) ?? { held: inputs.map(() => null), entries: new Map() };
      keys.set(name.key, known);
      known.held[place] = name.digest;
      known.entries.set(name.digest, entry);
    }
  return keys;
}

/**
 * Whether a row says of honest banks what they hold: who holds nothing, and who holds the same. Of two versions that show no
 * digest a leader may say anything.
 */
function matchesHonestInputs(
  { column, digests }: ConflictRow,
  held: readonly (string | null)[],
  isTrusted: readonly boolean[],
): boolean {
  const places = [...held.keys()].filter((place) => isTrusted[place]);
  return places.every(
    (a) =>
      (column[a] === 0) === (held[a] === null) &&
      places.every(
        (b) =>
          (column[a] === column[b]) === (held[a] === held[b]) ||
          [a, b].every((place) => column[place]! > 0 && !digests[column[place]! - 1]),
      ),
  );
}

/** What a liar claims under a key: a version of honest banks, one of its own, nothing; what all hold, if there is no row. */
function claimOf(
  row: ConflictRow | null,
  held: readonly (string | null)[],
  isTrusted: readonly boolean[],
  place: number,
): string | null {
  if (!row) {
    // If the honest inputs differ, the key has a row that no reporting bank can name: its only holders went down.
    const honest = new Set(held.filter((_, other) => isTrusted[other]));
    return honest.size === 1 ? [...honest][0]! : null;
  }
  const version = row.column[place]!;
  if (version === 0) return null;
  const honest = row.column.findIndex((other, i) => isTrusted[i] && other === version);
  return honest < 0 ? `liars/${version}` : held[honest]!;
}
