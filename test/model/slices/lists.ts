import { quorum } from '../../../src/consortium/manifest/quorum.js';
import {
  agreedFrom,
  agreedUnanimously,
  type DispersalTerms,
  type Holding,
} from '../../../src/protocol/model/draft/draft.js';
import { sameHoldings } from '../../protocol/fixtures/holdings.js';

/** One attester's list of slices: for each dealer, the root of the header that it holds, or null. */
type List = readonly (number | null)[];

export interface CheckResult {
  /** The number of cases checked. */
  readonly cases: number;
  /** The first case that violates the property, or null if there is none. */
  readonly found: string | null;
}

/**
 * Checks that f + 1 honest banks hold the agreed slices and the summed statistics, for every combination of
 * lists that attesters can show. All banks deal. A Byzantine bank deals under two headers and lists whatever
 * it likes, while an honest attester lists what it holds.
 *
 * @param attesters the number of banks that attest
 * @param byzantineFirst whether the Byzantine attesters have the lowest indices or the highest
 * @param quorumOf the number of listings that a dispersal needs to be agreed; the protocol uses `quorum`
 */
export function checkLists(
  banks: number,
  faults: number,
  attesters: number,
  byzantineFirst: boolean,
  quorumOf = quorum,
): CheckResult {
  const manifest = { quorum: quorumOf(banks, faults), faults, totalsRoute: 'sharing' } as const;
  const indices = Array.from({ length: attesters }, (_, i) => i);
  const isByzantine = (bank: number): boolean =>
    byzantineFirst ? bank < faults : bank >= attesters - faults;
  const honest = indices.filter((bank) => !isByzantine(bank));
  const honestLists = listsOf(indices.map((dealer) => (isByzantine(dealer) ? [null, 0, 1] : [null, 0])));
  const byzantineLists = listsOf(indices.map(() => [null, 0, 1]));
  let cases = 0;
  for (const held of sortedChoices(honestLists, honest.length))
    for (const said of choices(byzantineLists, attesters - honest.length)) {
      const lists = new Map<number, List>();
      for (const bank of indices) lists.set(bank, (isByzantine(bank) ? said : held)[placeAmong(bank)]!);
      cases++;
      const wrong = violationIn(manifest, faults, honest, lists);
      if (wrong) return { cases, found: `${wrong}: ${[...lists.values()].map(nameOf).join('; ')}` };
    }
  return { cases, found: null };

  function placeAmong(bank: number): number {
    return indices.filter((other) => other < bank && isByzantine(other) === isByzantine(bank)).length;
  }
}

/**
 * Checks that it is safe to send attestations to all banks. A Byzantine bank can complete their certificate
 * at one bank, which is then locked. In that case all honest attesters have the same list. The function looks
 * for such a list, and for other lists (or none) that Byzantine banks show the leader, from which the leader
 * would propose another value.
 *
 * @param attesters the size of the electorate; all are dealers, and the Byzantine ones have the lowest
 * indices
 */
export function checkAttestationsToAll(banks: number, faults: number, attesters: number): CheckResult {
  const terms = { quorum: quorum(banks, faults), faults, totalsRoute: 'sharing' } as const;
  const indices = Array.from({ length: attesters }, (_, i) => i);
  const byzantineLists = [null, ...listsOf(indices.map(() => [null, 0, 1]))];
  let cases = 0;
  for (const held of listsOf(indices.map(() => [null, 0])))
    for (const said of choices(byzantineLists, faults)) {
      const shown = indices
        .map((bank) => (bank < faults ? said[bank] : held))
        .flatMap((list) => (list ? [list] : []));
      if (shown.length < terms.quorum) continue; // nothing is proposed
      cases++;
      const locked = agreedUnanimously(terms, holdingsOf(held));
      const proposed = agreedFrom(terms, new Map(shown.map(holdingsOf).entries()));
      if (
        !sameHoldings(locked.holdings, proposed.holdings) ||
        locked.summed.join() !== proposed.summed.join()
      )
        return { cases, found: `locked on ${nameOf(held)}, proposed from ${shown.map(nameOf).join('; ')}` };
    }
  return { cases, found: null };
}

/** Describes anything agreed from these lists that f + 1 honest banks do not hold, or returns null. */
function violationIn(
  manifest: DispersalTerms,
  faults: number,
  honest: readonly number[],
  lists: ReadonlyMap<number, List>,
): string | null {
  const holdings = new Map([...lists].map(([bank, list]) => [bank, holdingsOf(list)]));
  const { holdings: agreed, summed } = agreedFrom(manifest, holdings);
  const holds = (bank: number, { dealer, root }: Holding): boolean => lists.get(bank)![dealer] === root[0];
  for (const pair of agreed)
    if (honest.filter((bank) => holds(bank, pair)).length < faults + 1)
      return `dealer ${pair.dealer} is agreed under header ${pair.root[0]}`;
  if (new Set(agreed.map(({ dealer }) => dealer)).size < agreed.length)
    return 'a dealer is agreed under two headers';
  const parts = agreed.filter(({ dealer }) => summed.includes(dealer));
  const holders = honest.filter((bank) => parts.every((pair) => holds(bank, pair)));
  return summed.length > 0 && holders.length < faults + 1 ? `the sum is over ${summed.join(', ')}` : null;
}

const roots = [0, 1].map((root) => new Uint8Array(32).fill(root));
const holdingsOf = (list: List): Holding[] =>
  list.flatMap((root, dealer) => (root === null ? [] : [{ dealer, root: roots[root]! }]));
const nameOf = (list: List): string => list.map((root) => root ?? '-').join(' ');

function listsOf(options: readonly (readonly (number | null)[])[]): List[] {
  return options.reduce<List[]>(
    (lists, each) => lists.flatMap((list) => each.map((root) => [...list, root])),
    [[]],
  );
}

/** Yields every sequence of `count` elements of `from`, with repetition. */
export function* choices<T>(from: readonly T[], count: number): Iterable<readonly T[]> {
  if (count === 0) yield [];
  else for (const rest of choices(from, count - 1)) for (const each of from) yield [...rest, each];
}

/**
 * Yields every multiset of `count` elements. That suffices for honest banks, whose indices only break ties
 * among equals.
 */
function* sortedChoices<T>(from: readonly T[], count: number, start = 0): Iterable<readonly T[]> {
  if (count === 0) yield [];
  else
    for (let i = start; i < from.length; i++)
      for (const rest of sortedChoices(from, count - 1, i)) yield [from[i]!, ...rest];
}
