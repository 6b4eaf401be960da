/** A pass without a key: rows or groups that are equal in some fields are matched, nearest first. */

import { EventQueue } from '../../../consortium/machine/event-queue.js';
import { compareValues } from '../../../data/resolve/field-claims.js';
import {
  type Comparison,
  type EqualPass,
  isTolerated,
  type MatchingRules,
  positionOf,
} from '../../../data/schema/matching/rules.js';
import {
  bucketsBy,
  bySide,
  type Candidate,
  filledIn,
  hasBothSides,
  isOpen,
  type Pairing,
} from './candidates.js';

/** Runs a pass without a key. */
export function runEqualPass(
  rules: MatchingRules,
  pass: EqualPass,
  open: readonly Candidate[],
  pairing: Pairing,
): void {
  const { equal, window, group } = pass;
  const eligible = filledIn(open, window ? [...equal, window.field] : equal);
  const candidates = group === null ? eligible : joinGroups(rules, pass, group, eligible);
  const fields = window?.field === rules.amount ? equal : [...equal, rules.amount];
  for (const bucket of bucketsBy(candidates, fields, 2)) {
    if (!hasBothSides(bucket)) continue;
    if (!window) pairing.pairOrTie(bucket);
    else if (bucket.length > 2) matchNearest(window, bucket, pairing);
    else if (isTolerated(window, bucket[0]!.values[window.field]!, bucket[1]!.values[window.field]!))
      pairing.pairOrTie(bucket);
  }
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
      joined.push(isOneRow ? head : groupOf(rules, pass, members));
    }
  return joined;
}

/** Returns a group, which has the total amount of its rows and their highest value in the window's field. */
function groupOf({ amount }: MatchingRules, { window }: EqualPass, members: readonly Candidate[]): Candidate {
  const values = [...members[0]!.values];
  const indexes: number[] = [];
  let total = 0n;
  for (const member of members) {
    for (const index of member.indexes.slice(member.taken)) {
      indexes.push(index);
      total += member.values[amount] as bigint;
    }
    if (window && member.values[window.field]! > values[window.field]!)
      values[window.field] = member.values[window.field]!;
  }
  values[amount] = total;
  return { side: members[0]!.side, values, indexes, members, taken: 0, ambiguous: 0 };
}

/** The open candidates at one position of the window's scale, in a list of all such places. */
interface Place {
  readonly position: bigint;
  candidates: Candidate[];
  below: Place | null;
  above: Place | null;
}

/** Two neighbouring places that belong to different parties, and are within the window of each other. */
interface Gap {
  readonly low: Place;
  readonly high: Place;
}

/**
 * Matches the candidates of one bucket in order of rising distance. The nearest two open candidates of different
 * parties are always neighbours in sorted order, so a heap of the gaps between neighbours finds them in
 * O(n log n), however wide the window is. All gaps of one distance are decided together, so that the result does
 * not depend on the direction of the scale.
 *
 * A row never reaches past an open one. That loses a match only at the border of two tiers, where a farther value
 * can be tolerated although a nearer one is not.
 */
function matchNearest(window: Comparison, bucket: readonly Candidate[], pairing: Pairing): void {
  const valueAt = ({ candidates }: Place): bigint => candidates[0]!.values[window.field] as bigint;
  const gaps = new EventQueue<Gap, bigint>();
  const link = (low: Place | null, high: Place | null): void => {
    if (low) low.above = high;
    if (high) high.below = low;
    if (!low || !high || low.candidates[0]!.side === high.candidates[0]!.side) return;
    if (isTolerated(window, valueAt(low), valueAt(high)))
      gaps.add(high.position - low.position, { low, high });
  };

  // After the matches at distance zero, each place belongs to one party.
  let previous: Place | null = null;
  for (const place of placesOf(window, bucket)) {
    if (hasBothSides(place.candidates)) pairing.pairOrTie(place.candidates);
    place.candidates = place.candidates.filter(isOpen);
    if (place.candidates.length === 0) continue;
    link(previous, place);
    previous = place;
  }

  while (gaps.size > 0)
    for (const chain of takeNearest(gaps)) {
      const candidates = chain.flatMap((place) => place.candidates);
      pairing.pairOrTie(candidates);
      // Only a surplus of equal rows can be left. It goes on to look for a partner at a greater distance.
      const lowest = chain[0]!;
      const highest = chain.at(-1)!;
      link(isOccupied(lowest) ? lowest : lowest.below, isOccupied(highest) ? highest : highest.above);
    }
}

/** Removes all gaps of the least distance, and joins those that share a place into chains of places. */
function takeNearest(gaps: EventQueue<Gap, bigint>): Place[][] {
  const nearest: Gap[] = [];
  const distance = gaps.nextAt;
  while (gaps.nextAt === distance) nearest.push(gaps.take()!);
  nearest.sort((a, b) => compareValues(a.low.position, b.low.position));
  const chains: Place[][] = [];
  for (const { low, high } of nearest.filter(isCurrent)) {
    const chain = chains.at(-1);
    if (chain?.at(-1) === low) chain.push(high);
    else chains.push([low, high]);
  }
  return chains;
}

const isOccupied = ({ candidates }: Place): boolean => isOpen(candidates[0]!);

/** Places are only ever removed, so two neighbours stay neighbours until one of them is used up. */
const isCurrent = ({ low, high }: Gap): boolean => isOccupied(low) && isOccupied(high);

/** Returns the places of a bucket, ascending and not yet linked. */
function placesOf(window: Comparison, bucket: readonly Candidate[]): Place[] {
  const { field } = window;
  const places: Place[] = [];
  for (const candidate of bucket.toSorted((a, b) => compareValues(a.values[field]!, b.values[field]!))) {
    const position = positionOf(window, candidate.values[field] as bigint);
    const last = places.at(-1);
    if (last?.position === position) last.candidates.push(candidate);
    else places.push({ position, candidates: [candidate], below: null, above: null });
  }
  return places;
}
