/**
 * The result of an epoch, computed from the agreed conflict table and the opened records. This file decides
 * every row and commits to the result (`result-tree.ts`). `decide.ts` resolves disputed keys field by field
 * with the rules in `data/resolve`, and `breaks.ts` describes what differs. Every honest bank computes the
 * same root from the same request.
 */

import { compareBytes, equalOrAbsent } from '../../crypto/encoding/bytes.js';
import { type Codec, encode, struct, u53 } from '../../crypto/encoding/encoding.js';
import { hash } from '../../crypto/hashes/hash.js';
import { rootOfLeaves } from '../../crypto/merkle/layers.js';
import type { ConflictRow } from '../conflict/conflict.js';
import { isOpened, type KeyClass, settledBound } from '../conflict/key-class.js';
import { keyElementOf, OPRF_ELEMENT_LENGTH } from '../oprf/wire-record.js';
import type { Entry } from '../records/dataset.js';
import { keyDigest, recordDigest } from '../records/record.js';
import { encodeStatistics, type OpenedStatistics } from '../records/statistics.js';
import { agree } from '../resolve/claims.js';
import { isAbstention } from '../schema/field.js';
import type { Value } from '../schema/value.js';
import { annotateOverride, applyOverride } from './apply-override.js';
import { type Break, differencesIn, type RowDecision, type ToleratedDifference } from './breaks.js';
import { decideFields, type FieldDecision } from './decide.js';
import type { CustomRules } from './host-rules.js';
import { banksWithVersion, knownRecord, type ReconcileRequest } from './request.js';
import { ResultLeaves, rowDigest, type TreeOpening, type TreeRow, type UndecidedKey } from './result-tree.js';

export type { Break, ToleratedDifference } from './breaks.js';

/** The number of keys in each class, over the union of all inputs. */
export interface Totals {
  /** Keys of which all inputs hold the same version. */
  readonly unanimous: number;
  /** Keys on which one version, or absence, has enough support to settle them. */
  readonly settled: number;
  /**
   * Keys that more than f banks hold and that are not settled, and keys closed by the holder threshold or the
   * rate limit.
   */
  readonly disputed: number;
  /** Keys that at most f banks hold. */
  readonly unvouched: number;
  /** Disputed keys of which at least one field remains unresolved. */
  readonly unresolved: number;
}

/** The strict codec for totals, which are signed together with the result root. */
export const totalsCodec: Codec<Totals> = struct<Totals>({
  unanimous: u53,
  settled: u53,
  disputed: u53,
  unvouched: u53,
  unresolved: u53,
});

/** A key with its decided record. */
export interface OutcomeRow {
  /**
   * The SHA-256 digest of the key's canonical bytes, 32 bytes, or its OPRF output under the `private`
   * profile.
   */
  readonly keyDigest: Uint8Array;
  /**
   * The OPRF element that links `keyDigest` to the plain key, 32 bytes. It is present only under the
   * `private` profile.
   */
  readonly oprfElement?: Uint8Array;
  /** Values in the schema's order; `undefined` where a field could not be decided. */
  readonly values: readonly (Value | undefined)[];
}

/** The explanation of how one field of one key got its value. */
export interface Explanation extends FieldDecision {
  /** The digest of the key, 32 bytes. */
  readonly keyDigest: Uint8Array;
  /** The class that the key had before it was decided. */
  readonly class: KeyClass;
  /**
   * Names of the inputs that hold the key in a version that this bank cannot see, so their value of the field
   * is unknown.
   */
  readonly hidden?: readonly string[];
}

/**
 * A bank that claimed to hold versions of disputed keys which should have been opened (disclosed to all
 * banks) but never were.
 */
export interface UnopenedVersions {
  /** The name of the bank. */
  readonly bank: string;
  /** The number of keys for which it claimed such a version. */
  readonly keys: number;
}

/**
 * The result of an epoch as one bank computed it. A host gets it from {@link reconcileOutcome} and passes it back to
 * its bank. Once it is sealed, {@link sealedTable} gives its rows and breaks as objects.
 *
 * @category Hosting a bank
 * @stable
 */
export interface Outcome {
  /**
   * The result root, 32 bytes, which commits to the rows, the undecided keys, the totals and the opened
   * statistics.
   */
  readonly root: Uint8Array;
  /**
   * @internal The salt of the root, 32 bytes, which is needed to recompute it. Anyone who has the salt, the root and
   * all but a few rows can test guesses of the remaining rows.
   */
  readonly salt: Uint8Array;
  /**
   * @internal The data that is needed, besides `rows`, to rebuild the result's Merkle tree and make receipts. It is
   * absent if the host computes its own root.
   */
  readonly tree?: TreeOpening;
  /** The number of keys in each class. */
  readonly totals: Totals;
  /** The opened column statistics, or null if none were opened. */
  readonly statistics: OpenedStatistics | null;
  /** The reconciled rows, in key-digest order. */
  readonly rows: readonly OutcomeRow[];
  /**
   * @internal The breaks of every key on which inputs differ, decided or not, in the table's order. They contain only
   * what this bank is allowed to know of other banks' records.
   */
  readonly breaks: readonly Break[];
  /** @internal Numbers that differ from the agreed value within their field's tolerance. They are not breaks. */
  readonly tolerated?: readonly ToleratedDifference[];
  /**
   * @internal The banks whose versions of disputed keys should have been opened but could not be, in input order. Their
   * rate limit is lowered accordingly in later epochs. This does not prove a fault: on a slow network, an
   * honest bank's slices can also arrive too late to be listed in the attestations.
   */
  readonly unopened?: readonly UnopenedVersions[];
  /**
   * @internal OPRF elements of other banks' records. If this bank adopts those records, it need not request evaluations
   * for them.
   */
  readonly learnedElements?: readonly LearnedElement[];
  /** @internal The decision on each row of the conflict table, from which the breaks are derived. */
  readonly decisions?: ReadonlyMap<ConflictRow, RowDecision>;
  /** @internal The explanations for the fields of settled and disputed keys. Unanimous keys have none. */
  readonly explanations: readonly Explanation[];
}

/**
 * Computes the result of an epoch, to answer a bank's `reconcile` output. Records on which enough banks agree are kept.
 * Disputed ones are decided field by field, by the schema's rules and the custom ones. All other keys stay undecided.
 *
 * It is pure, and takes time in proportion to the table. An error in a custom rule becomes a break and is not thrown.
 *
 * @param rules the custom rules, which must be deterministic and the same at every bank
 * @category Hosting a bank
 * @experimental
 */
export function reconcileOutcome(request: ReconcileRequest, rules: CustomRules = {}): Outcome {
  const { schema, table, statistics } = request;
  const rows: OutcomeRow[] = [];
  const leaves: (TreeRow & { override?: number })[] = [];
  const byOverride = { rows: [] as [number, number][], absent: 0 };
  const undecided: UndecidedKey[] = [];
  const decisions = new Map<ConflictRow, RowDecision>();
  const totals = { unanimous: request.common.length, settled: 0, disputed: 0, unvouched: 0, unresolved: 0 };

  const addRecord = (entry: Entry): void => {
    const { keyDigest, values } = entry;
    rows.push({ keyDigest, values, ...keyElementOf(entry) });
    leaves.push({ keyDigest, digest: entry.oprfElements ? recordDigest(schema, entry.bytes) : entry.digest });
  };
  const addDecided = ({ keyDigest, values, oprfElement }: OutcomeRow): void => {
    rows.push({ keyDigest, values, ...(oprfElement && { oprfElement }) });
    leaves.push({ keyDigest, digest: rowDigest(schema, values) });
  };

  for (const entry of request.common) addRecord(entry);
  for (const row of table.rows) {
    const keyClass = request.closed.has(row) ? 'disputed' : row.classification.class;
    const ruled = decideRow(request, row, rules);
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
    for (const [position, { override }] of leaves.entries())
      if (override) byOverride.rows.push([position, override]);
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
 * Derives the breaks, tolerated differences and explanations from the decisions, using the records that the
 * caller knows. The result root does not depend on them.
 * @internal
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

function decideRow(request: ReconcileRequest, row: ConflictRow, rules: CustomRules): RowDecision {
  const { classification } = row;
  if (request.closed.has(row)) return { type: 'open' };
  if (classification.exists === false) return { type: 'absent' };
  const versions = request.versions.get(row) ?? [];
  if (classification.class === 'settled') {
    const winner = versions[classification.winner! - 1];
    return winner ? { type: 'settled', winner } : { type: 'open' };
  }
  const decision = isOpened(classification) ? decideFields(request, row, versions, rules) : null;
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

/**
 * Explains each field of a settled key. An input supports a field if it has that value, even if it differs in
 * other fields.
 */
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
      // An input that abstains on the field is neither a supporter nor a dissenter.
      if (entry && isAbstention(field, entry.values[f]!) && winner.values[f] !== null) continue;
      const bank = banks[input]!;
      if (isKey) supporters.push(bank);
      else if (!entry) hidden.push(bank);
      else if (agree(entry.values[f]!, winner.values[f]!, field.tolerance)) supporters.push(bank);
      else dissenters.push(bank);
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

/**
 * An OPRF element that came with another bank's record and is known to be true. Pass it to
 * `OprfElementCache.add`.
 */
export interface LearnedElement {
  /** The plain digest of a key or a record, 32 bytes. */
  readonly digest: Uint8Array;
  /** The OPRF element of that digest, 32 bytes. */
  readonly oprfElement: Uint8Array;
}

/**
 * Returns the OPRF elements of the opened versions that this bank lacks and that more than f banks hold. At
 * least one of those banks is honest, and has verified the elements against the OPRF key.
 */
function learnedElementsOf({ schema, faults, versions, local }: ReconcileRequest): LearnedElement[] {
  return [...versions].flatMap(([row, entries]) =>
    entries.flatMap((entry, v) => {
      if (!entry?.oprfElements || equalOrAbsent(local.get(row)?.digest ?? null, entry.digest)) return [];
      if (row.column.filter((version) => version === v + 1).length <= faults) return [];
      return [
        {
          digest: keyDigest(schema, entry.values),
          oprfElement: entry.oprfElements.slice(0, OPRF_ELEMENT_LENGTH),
        },
        {
          digest: recordDigest(schema, entry.bytes),
          oprfElement: entry.oprfElements.slice(OPRF_ELEMENT_LENGTH),
        },
      ];
    }),
  );
}
