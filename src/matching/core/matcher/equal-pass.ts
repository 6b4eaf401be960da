/** A pass without a key: rows or groups that are equal in some fields are matched, nearest first. */

import {
  type Comparison,
  type EqualPass,
  isTolerated,
  type MatchingRules,
  positionOf,
  reachOf,
} from '../../../data/matching-rules/rules.js';
import { compareValues } from '../../../data/resolve/field-claims.js';
import { abs } from '../../../data/schema/integer.js';
import type { Value } from '../../../data/schema/value.js';
import { otherSide } from '../rows.js';
import type { SharedRow } from '../types.js';
import {
  bucketsBy,
  bySide,
  type Candidate,
  filledIn,
  hasBothSides,
  isOpen,
  type Link,
  type Pairing,
} from './candidates.js';

/**
 * The number of the other party's candidates, nearest in the window's first field, with which one is compared. If it is
 * still open after those, and the window holds more, it is ambiguous. This bounds the work for any rows.
 */
const MAX_NEIGHBOURS = 32;

/** Runs a pass without a key. */
export function runEqualPass(
  rules: MatchingRules,
  pass: EqualPass,
  open: readonly Candidate[],
  pairing: Pairing,
): void {
  const { equal, window, group } = pass;
  const varying = window.map(({ field }) => field);
  const eligible = filledIn(open, [...equal, ...varying]);
  const candidates = group === null ? eligible : joinGroups(rules, pass, group, eligible);
  const fields = varying.includes(rules.amount) ? equal : [...equal, rules.amount];
  const hasReference = rules.reference !== null && equal.includes(rules.reference);
  const pairWithin = (bucket: readonly Candidate[]): void => {
    if (!hasBothSides(bucket)) return;
    if (bucket.length > 2 || !hasReference) pairing.pairNearest(linksIn(rules, pass, bucket));
    // Most references have one candidate at each party, so there is nothing to choose.
    else if (distancesOf(window, pointOf(rules, pass, bucket[0]!), pointOf(rules, pass, bucket[1]!)))
      pairing.pair(bucket, true);
  };
  for (const bucket of bucketsBy(candidates, fields, 2)) {
    if (bucket.length > 2) for (const named of byBatchName(rules, pass, bucket)) pairWithin(named);
    pairWithin(bucket.filter(isOpen));
  }
}

/** Returns each batch with the rows that have its name as their reference. That decides among many equal amounts. */
function byBatchName(
  { reference }: MatchingRules,
  { group }: EqualPass,
  bucket: readonly Candidate[],
): Candidate[][] {
  if (reference === null || group === null || group === reference) return [];
  const named = bucket.flatMap((candidate) => {
    const { side, values } = candidate;
    const name = values[group] ?? values[reference];
    // Both parties may number their batches from 1, so each party's names are kept apart.
    const owner = values[group] === null ? otherSide(side) : side;
    return typeof name === 'string' ? { candidate, values: [name, owner] } : [];
  });
  return bucketsBy(named, [0, 1], 2).map((each) => each.map(({ candidate }) => candidate));
}

/** Joins each party's rows that share the value of `group` and of the pass's equal fields. A row without one stays alone. */
function joinGroups(
  rules: MatchingRules,
  pass: EqualPass,
  group: number,
  open: readonly Candidate[],
): Candidate[] {
  const joined = open.filter(({ values }) => values[group] === null);
  const { first, second } = bySide(filledIn(open, [group]));
  for (const own of [first, second])
    for (const members of bucketsBy(own, [group, ...pass.equal])) {
      const head = members[0]!;
      const isOneRow = members.length === 1 && head.indexes.length - head.taken === 1;
      const candidate = isOneRow ? head : groupOf(rules, members);
      // Rows that cancel at one party say nothing about rows that cancel at the other.
      if (isOneRow || candidate.values[rules.amount] !== 0n) joined.push(candidate);
    }
  return joined;
}

/** Returns a group, which has the total amount of its rows. */
function groupOf({ amount }: MatchingRules, members: readonly Candidate[]): Candidate {
  const indexes = members.flatMap((each) => each.indexes.slice(each.taken));
  let total = 0n;
  for (const each of members)
    total += (each.values[amount] as bigint) * BigInt(each.indexes.length - each.taken);
  const { side, values } = members[0]!;
  return { side, values: values.with(amount, total), indexes, members, taken: 0, ambiguous: 0 };
}

/** A candidate, with all that the search for its partners needs. */
interface Point extends Pick<Candidate, 'side'> {
  readonly candidate: Candidate;
  /** The lowest and the highest values of its rows in the window's fields. A group's amount is its total. */
  readonly low: SharedRow;
  readonly high: SharedRow;
  /** Twice the middle of those in the window's first field. All distances here are doubled, and so stay whole. */
  readonly place: bigint;
  /** The result of {@link referencesOf}, once it is needed. */
  references: ReadonlySet<Value> | null;
  /** The distance from which it has not been compared with all that the window holds, if there is one. */
  horizon: bigint | null;
}

function pointOf({ amount }: MatchingRules, { window }: EqualPass, candidate: Candidate): Point {
  const { side, values, members } = candidate;
  let low = values;
  let high = values;
  for (const { values: row } of members ?? [])
    for (const { field } of window) {
      if (field !== amount && row[field]! < low[field]!) low = low.with(field, row[field]!);
      if (field !== amount && row[field]! > high[field]!) high = high.with(field, row[field]!);
    }
  const place = window[0] ? positionIn(window[0], low) + positionIn(window[0], high) : 0n;
  return { side, candidate, low, high, place, references: null, horizon: null };
}

const positionIn = (comparison: Comparison, row: SharedRow): bigint =>
  positionOf(comparison, row[comparison.field] as bigint);

/** Visits each point with its nearest neighbours, and sets its horizon. Both lists are sorted by place. */
function visitNeighbours(
  along: Comparison | undefined,
  points: readonly Point[],
  others: readonly Point[],
  visit?: (a: Point, b: Point) => void,
): void {
  let start = 0;
  for (const point of points) {
    while (start < others.length && others[start]!.place < point.place) start++;
    const reach = along ? 2n * reachOf(along, point.place / 2n) : 0n;
    for (let below = start - 1, above = start; point.horizon === null; ) {
      const down = below >= 0 ? point.place - others[below]!.place : reach + 1n;
      const up = above < others.length ? others[above]!.place - point.place : reach + 1n;
      const distance = down < up ? down : up;
      if (distance > reach) break;
      const other = others[down < up ? below-- : above++]!;
      if (above - below - 1 > MAX_NEIGHBOURS) point.horizon = distance;
      else visit?.(point, other);
    }
  }
}

/** Returns the distances of the farthest rows in each field of the window, or null if one is beyond it. */
function distancesOf(window: readonly Comparison[], a: Point, b: Point): bigint[] | null {
  const distances: bigint[] = [];
  const hasGroup = a.low !== a.high || b.low !== b.high;
  for (const each of window) {
    const { field } = each;
    if (!isTolerated(each, a.low[field]!, b.high[field]!)) return null;
    if (hasGroup && !isTolerated(each, a.high[field]!, b.low[field]!)) return null;
    const up = positionIn(each, b.high) - positionIn(each, a.low);
    const down = hasGroup ? positionIn(each, a.high) - positionIn(each, b.low) : -up;
    distances.push(2n * (up > down ? up : down));
  }
  return distances;
}

/** Returns the references of a point's rows. */
function referencesOf({ reference }: MatchingRules, point: Point): ReadonlySet<Value> {
  const members = point.candidate.members ?? [point.candidate];
  point.references ??= new Set(members.flatMap(({ values }) => values[reference ?? -1] ?? []));
  return point.references;
}

/**
 * Returns whether two points share a reference, or one has the name of the other's batch as its reference. Otherwise it
 * returns null if one of them has no reference, and false if their references contradict each other.
 */
function shareReference(rules: MatchingRules, { group }: EqualPass, a: Point, b: Point): boolean | null {
  const namesBatchOf = (one: Point, other: Point): boolean =>
    group !== null && referencesOf(rules, one).has(other.candidate.values[group]!);
  if (namesBatchOf(a, b) || namesBatchOf(b, a)) return true;
  const ofA = referencesOf(rules, a);
  const ofB = referencesOf(rules, b);
  const [fewer, more] = ofA.size < ofB.size ? [ofA, ofB] : [ofB, ofA];
  return fewer.size === 0 ? null : [...fewer].some((each) => more.has(each));
}

function linksIn(rules: MatchingRules, pass: EqualPass, bucket: readonly Candidate[]): Link[] {
  const { window, propose } = pass;
  const points = bucket
    .map((each) => pointOf(rules, pass, each))
    .sort((a, b) => compareValues(a.place, b.place));
  const { first, second } = bySide(points);
  const found: { a: Point; b: Point; distances: bigint[] }[] = [];
  // Both horizons must be known, or the links would depend on the side from which they are sought.
  if (first.length > MAX_NEIGHBOURS) visitNeighbours(window[0], second, first);
  visitNeighbours(window[0], first, second, (a, b) => {
    const gap = [abs(a.place - b.place)];
    const distances = isInSight(b, gap) && distancesOf(window, a, b);
    if (distances && isInSight(b, distances)) found.push({ a, b, distances });
  });
  const links: Link[] = points.flatMap(({ candidate, horizon }) =>
    horizon === null ? [] : { ends: [candidate], distances: [horizon] },
  );
  for (const { a, b, distances } of found) {
    if (!isInSight(a, distances)) continue;
    const isShared = shareReference(rules, pass, a, b);
    if (isShared !== false || propose === 'always')
      links.push({ ends: [a.candidate, b.candidate], distances, hasSameReference: isShared === true });
  }
  return links;
}

const isInSight = ({ horizon }: Point, [distance = 0n]: readonly bigint[]): boolean =>
  horizon === null || distance < horizon;
