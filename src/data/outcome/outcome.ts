import { compareBytes } from '../../crypto/encoding/bytes.js';
import { type Codec, encode, struct, u53 } from '../../crypto/encoding/encoding.js';
import { hash } from '../../crypto/hashes/hash.js';
import { rootOfLeaves } from '../../crypto/merkle/merkle-layers.js';
import type { ConflictRow } from '../conflict/conflict.js';
import { isOpened, type KeyClass, settledBound } from '../conflict/key-class.js';
import { knownRecord } from '../conflict/known-records.js';
import { keyElementOf } from '../oprf/wire-record.js';
import type { Entry } from '../records/dataset.js';
import { recordDigest } from '../records/record.js';
import { encodeStatistics, type OpenedStatistics } from '../records/statistics.js';
import { agree } from '../resolve/claims.js';
import { isAbstention } from '../schema/field.js';
import type { Value } from '../schema/value.js';
import { annotateOverride, applyOverride } from './apply-override.js';
import {
  type Break,
  banksWithVersion,
  differencesIn,
  type RowDecision,
  type ToleratedDifference,
} from './breaks.js';
import { decideFields, type FieldDecision, type HostRules } from './decide.js';
import { hostDecider, type ReconcileRules } from './host-rules.js';
import { type LearnedElement, learnedElementsOf } from './learnt.js';
import type { ReconcileRequest } from './request.js';
import { ResultLeaves, rowDigest, type TreeOpening, type TreeRow, type UndecidedKey } from './result-tree.js';

export type { Break, BreakSide, ToleratedDifference } from './breaks.js';

/** How many keys of the union fell into which class. `unresolved` counts the disputed keys left without a decision. */
export interface Totals {
  /** All inputs hold one version. */
  readonly unanimous: number;
  /** One version, or absence, has the support that settles a key. */
  readonly settled: number;
  /** Held by more than f banks and not settled, closed by the holder threshold or the rate limit, or perhaps only left out. */
  readonly disputed: number;
  /** Held by f banks or fewer. */
  readonly unvouched: number;
  /** Disputed keys of which a field, or all, stayed open. */
  readonly unresolved: number;
}

/** Strict encoding of totals; they are signed with the result root. */
export const totalsCodec: Codec<Totals> = struct<Totals>({
  unanimous: u53,
  settled: u53,
  disputed: u53,
  unvouched: u53,
  unresolved: u53,
});

/** A key with its decided record. */
export interface OutcomeRow {
  /** SHA-256 of the key's canonical bytes, 32 bytes; under the private profile the tag of that. */
  readonly keyDigest: Uint8Array;
  /** What opens that tag, 32 bytes. */
  readonly oprfElement?: Uint8Array;
  /** Values in the schema's order; `undefined` where a field could not be decided. */
  readonly values: readonly (Value | undefined)[];
}

/** Why a value came out as it did. */
export interface Explanation extends FieldDecision {
  /** The digest of the key it is about, 32 bytes. */
  readonly keyDigest: Uint8Array;
  /** The class that the key had before it was decided. */
  readonly class: KeyClass;
  /** Names of the inputs that hold the key in a version that is not shown here: what they say of the field is not known. */
  readonly hidden?: readonly string[];
}

/** A bank that claims versions which were to be opened and never were. */
export interface UnopenedVersions {
  /** Its name. */
  readonly bank: string;
  /** Keys of which it claims such a version. */
  readonly keys: number;
}

/** The result of an epoch. Two executors with the same request compute the same root. */
export interface Outcome {
  /** Commits to rows, undecided keys, totals and opened statistics, 32 bytes. */
  readonly root: Uint8Array;
  /**
   * What the root is salted with, 32 bytes. Whoever is to compute the root again needs it; whoever has it, the root and all
   * rows but a few can test guesses of these.
   */
  readonly salt: Uint8Array;
  /** With `rows`, all that receipts are made from. A host that computes a root of its own has none. */
  readonly tree?: TreeOpening;
  /** How many keys of the union fell into which class. */
  readonly totals: Totals;
  /** What was opened of the banks' column statistics; null when nothing was. */
  readonly statistics: OpenedStatistics | null;
  /** In key-digest order. */
  readonly rows: readonly OutcomeRow[];
  /**
   * Every key on which inputs differ, decided or not, in the table's order. What a bank may know of the others' records is
   * in it, and nothing more.
   */
  readonly breaks: readonly Break[];
  /** Numbers that are not the agreed ones and within their field's tolerance of them: no breaks, and counted apart. */
  readonly tolerated?: readonly ToleratedDifference[];
  /**
   * Whose versions of disputed keys, which were to be opened, no bank could open, in the order of the inputs. Their rate limit in
   * the next epochs is lowered by them. No proof of a fault: slices of an honest bank stay out of W too where the network is
   * late.
   */
  readonly unopened?: readonly UnopenedVersions[];
  /** Witnesses that this bank need not buy when it takes over what others hold, if there are any. */
  readonly learnedElements?: readonly LearnedElement[];
  /** What became of each row of the table: what breaks are told from. */
  readonly decisions?: ReadonlyMap<ConflictRow, RowDecision>;
  /** How the fields of settled and disputed keys came to their values; nothing of unanimous keys. */
  readonly explanations: readonly Explanation[];
}

/**
 * Computes the result from the agreed inputs: unanimous records stand, settled keys take their winner. Of the others it
 * is decided first whether the key exists; those that do are decided field by field where versions of them are open, by
 * the host's function and the schema's rules; and what remains is open. Closed rows remain, whatever is known of them
 * here.
 *
 * Pure, and as deterministic as the rules of the host are, whose errors become breaks and never come out of it;
 * expensive for large tables: run it outside the protocol core.
 */
export function reconcileOutcome(request: ReconcileRequest, rules: ReconcileRules = {}): Outcome {
  const { schema, table, statistics } = request;
  const rows: OutcomeRow[] = [];
  const leaves: (TreeRow & { override?: number })[] = [];
  const byOverride = { rows: [] as [number, number][], absent: 0 };
  const undecided: UndecidedKey[] = [];
  const decisions = new Map<ConflictRow, RowDecision>();
  const totals = { unanimous: request.common.length, settled: 0, disputed: 0, unvouched: 0, unresolved: 0 };
  const host: HostRules = {
    ...(rules.functions && { functions: rules.functions }),
    ...(rules.decide && { decide: hostDecider(request, rules.decide) }),
  };

  const addRecord = (entry: Entry): void => {
    const { keyDigest, values } = entry;
    rows.push({ keyDigest, values, ...keyElementOf(entry) });
    leaves.push({ keyDigest, digest: entry.oprfElements ? recordDigest(schema, entry.bytes) : entry.digest });
  };
  const addDecided = ({ keyDigest, values, oprfElement: witness }: OutcomeRow): void => {
    rows.push({ keyDigest, values, ...(witness && { oprfElement: witness }) });
    leaves.push({ keyDigest, digest: rowDigest(schema, values) });
  };

  for (const entry of request.common) addRecord(entry);
  for (const row of table.rows) {
    const keyClass = request.closed.has(row) ? 'disputed' : row.classification.class;
    const ruled = decideRow(request, row, host);
    const result = applyOverride(request, row, ruled);
    decisions.set(row, result);
    totals[keyClass]++;
    if (result.type === 'settled') addRecord(result.winner);
    if (result.type === 'decided') addDecided(result.decision);
    if (result.type === 'open') undecided.push({ id: row.id, unvouched: keyClass === 'unvouched' });
    if (result !== ruled && result.type === 'absent') byOverride.absent++;
    if (result !== ruled && result.type === 'decided')
      leaves.at(-1)!.override = request.overrides!.get(row)!.number;
    const isOpen =
      result.type === 'open' || (result.type === 'decided' && result.decision.values.includes(undefined));
    if (keyClass === 'disputed' && isOpen) totals.unresolved++;
  }

  rows.sort((a, b) => compareBytes(a.keyDigest, b.keyDigest));
  leaves.sort((a, b) => compareBytes(a.keyDigest, b.keyDigest));
  if (request.overrides)
    for (const [place, { override }] of leaves.entries())
      if (override) byOverride.rows.push([place, override]);
  const learnedElements = learnedElementsOf(request);
  const tree: TreeOpening = {
    ...(byOverride.rows.length + byOverride.absent > 0 && { overridden: byOverride }),
    secret: hash('result-salt', request.salt),
    idKey: request.idKey,
    undecided: undecided.sort((a, b) => compareBytes(a.id, b.id)),
    statisticsRoot: hash('result', request.salt, encode(totalsCodec, totals), encodeStatistics(statistics)),
  };
  return {
    root: rootOfLeaves(new ResultLeaves(tree, leaves).hashes()),
    tree,
    salt: request.salt,
    totals,
    statistics,
    rows,
    decisions,
    ...(learnedElements.length > 0 && { learnedElements }),
    unopened: (request.unopened ?? []).flatMap((keys, input) =>
      keys > 0 ? [{ bank: request.banks[input]!, keys }] : [],
    ),
    ...describeOutcome(request, decisions),
  };
}

/**
 * What there is to tell of a result, by what is known to whoever asks: breaks, what is tolerated, and explanations. The
 * result itself does not depend on it.
 */
export function describeOutcome(
  request: ReconcileRequest,
  decisions: ReadonlyMap<ConflictRow, RowDecision>,
): Pick<Outcome, 'breaks' | 'explanations'> & { readonly tolerated: readonly ToleratedDifference[] } {
  const differences = [...decisions].map(([row, result]) => {
    const { breaks, tolerated } = differencesIn(request, row, result);
    return { breaks: breaks.map((each) => annotateOverride(request, row, result, each)), tolerated };
  });
  return {
    breaks: differences.flatMap(({ breaks }) => breaks),
    tolerated: differences.flatMap(({ tolerated }) => tolerated),
    explanations: [...decisions].flatMap(([row, result]) => explain(request, row, result)),
  };
}

function decideRow(request: ReconcileRequest, row: ConflictRow, host: HostRules): RowDecision {
  const { classification } = row;
  if (request.closed.has(row)) return { type: 'open' };
  if (classification.exists === false) return { type: 'absent' };
  const versions = request.versions.get(row) ?? [];
  if (classification.class === 'settled') {
    const winner = versions[classification.winner! - 1];
    return winner ? { type: 'settled', winner } : { type: 'open' };
  }
  const decision = isOpened(classification) ? decideFields(request, row, versions, host) : null;
  return decision ? { type: 'decided', decision } : { type: 'open' };
}

function explain(request: ReconcileRequest, row: ConflictRow, result: RowDecision): Explanation[] {
  if (result.type === 'settled') return explainSettled(request, row, result.winner);
  if (result.type !== 'decided') return [];
  const { keyDigest, fields } = result.decision;
  const { versions } = request;
  const hidden = banksWithVersion(request, row, (v) => v !== 0 && !versions.get(row)?.[v - 1]);
  const { keyIndexes } = request.schema;
  return fields.map((field, f) => ({
    ...field,
    keyDigest,
    class: 'disputed',
    hidden: keyIndexes.includes(f) ? [] : hidden,
  }));
}

/** Field by field: who holds a record of the same value of it is for that value, whatever else it differs in. */
function explainSettled(request: ReconcileRequest, row: ConflictRow, winner: Entry): Explanation[] {
  const { schema, faults, banks } = request;
  return schema.fields.map((field, f) => {
    const isKey = schema.keyIndexes.includes(f);
    const supporters: string[] = [];
    const dissenters: string[] = [];
    const hidden: string[] = [];
    for (const [input, version] of row.column.entries()) {
      if (version === 0) continue;
      const entry = version === row.classification.winner ? winner : knownRecord(request, row, input);
      // Whoever makes no claim for the field is neither for its value nor against it.
      if (entry && isAbstention(field, entry.values[f]!) && winner.values[f] !== null) continue;
      const side = isKey
        ? supporters
        : !entry
          ? hidden
          : agree(entry.values[f]!, winner.values[f]!, field.tolerance)
            ? supporters
            : dissenters;
      side.push(banks[input]!);
    }
    return {
      keyDigest: winner.keyDigest,
      class: 'settled' as const,
      field: field.name,
      value: winner.values[f]!,
      rule: 'settled',
      supporters,
      dissenters,
      hidden,
      margin: row.classification.support - settledBound(row.classification.voterCount, faults),
    };
  });
}
