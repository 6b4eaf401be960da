/** A slow matcher that follows the documentation literally, by comparing all rows with all. It shares no code with the passes. */
import {
  type Comparison,
  type EqualPass,
  isTolerated,
  type KeyPass,
  type MatchingRules,
  positionOf,
} from '../../../../src/data/matching-rules/rules.js';
import type { BothSides, PairMatches, SharedRow } from '../../../../src/matching/core/types.js';
import { allMatches } from './all-matches.js';

/** A row, or a group of rows. Units with the same `identity` are interchangeable. */
interface Unit {
  readonly side: 'first' | 'second';
  readonly rows: readonly SharedRow[];
  readonly values: SharedRow;
  readonly identity: string;
}
type Edge = readonly [Unit, Unit];

const textOf = (rows: readonly SharedRow[]): string => rows.map(String).sort().join(' + ');
const unitOf = (side: Unit['side'], rows: readonly SharedRow[], values = rows[0]!): Unit => ({
  side,
  rows,
  values,
  identity: `${side} ${textOf(rows)}`,
});
const agree = (fields: readonly number[], a: Unit, b: Unit): boolean =>
  fields.every((field) => a.values[field] !== null && a.values[field] === b.values[field]);

/** Describes a result by the contents of its rows, in a form that does not depend on any order. */
export function describeResult(rows: BothSides<readonly SharedRow[]>, result: PairMatches): string[] {
  const text = (side: Unit['side'], indexes: readonly number[]) => textOf(indexes.map((i) => rows[side][i]!));
  return [
    ...allMatches(result).map(
      (m) => `${m.kind} ${m.pass} [${m.differences}] ${text('first', m.first)} = ${text('second', m.second)}`,
    ),
    ...(['ambiguous', 'unpaired'] as const).flatMap((state) =>
      (['first', 'second'] as const).flatMap((side) =>
        result[state][side].map((i) => `${state} ${side} ${text(side, [i])}`),
      ),
    ),
  ].sort();
}

/** Returns the result in the form of {@link describeResult}. Each row must be an object of its own. */
export function referenceMatch(rules: MatchingRules, rows: BothSides<readonly SharedRow[]>): string[] {
  const lines: string[] = [];
  const closed = new Set<SharedRow>();
  const all = (['first', 'second'] as const).flatMap((side) => rows[side].map((row) => unitOf(side, [row])));
  const isOpen = (unit: Unit): boolean => !closed.has(unit.rows[0]!);

  const edgesOf = (units: readonly Unit[], accepts: (a: Unit, b: Unit) => boolean): Edge[] => {
    const open = (side: string) => units.filter((unit) => unit.side === side && isOpen(unit));
    return open('first').flatMap((a) =>
      open('second').flatMap((b) => (accepts(a, b) ? [[a, b] as const] : [])),
    );
  };
  const pair = (
    [a, b]: Edge,
    kind: string,
    pass: number | null,
    differences: readonly number[] = [],
  ): void => {
    if (!isOpen(a) || !isOpen(b)) return;
    for (const row of [...a.rows, ...b.rows]) closed.add(row);
    lines.push(`${kind} ${pass} [${differences}] ${textOf(a.rows)} = ${textOf(b.rows)}`);
  };
  /** Closes both ends of each edge at which a unit has a choice, and returns the other edges. */
  const withoutTies = (edges: readonly Edge[]): Edge[] => {
    const hasChoice = (unit: Unit, end: 0 | 1): boolean =>
      new Set(edges.filter((edge) => edge[end] === unit).map((edge) => edge[1 - end]!.identity)).size > 1;
    for (const unit of edges.filter(([a, b]) => hasChoice(a, 0) || hasChoice(b, 1)).flat())
      for (const row of unit.rows.filter((each) => !closed.has(each))) {
        closed.add(row);
        lines.push(`ambiguous ${unit.side} ${textOf([row])}`);
      }
    return edges.filter((edge) => edge.every(isOpen));
  };

  /** Returns each value of one unit's rows with each of the other's. Amounts count in total. */
  const valuePairs = ({ field }: Comparison, edge: Edge) => {
    const [a, b] = edge.map((unit) =>
      (field === rules.amount ? [unit.values] : unit.rows).map((row) => row[field] as bigint),
    );
    return a!.flatMap((x) => b!.map((y) => [x, y] as const));
  };
  const pairNearest = (
    units: readonly Unit[],
    accepts: (a: Unit, b: Unit) => boolean,
    measured: readonly Comparison[],
    number: number,
  ): void => {
    const gap = (each: Comparison, edge: Edge): number =>
      Math.max(
        ...valuePairs(each, edge).map(([x, y]) =>
          x === y ? 0 : Math.abs(Number(positionOf(each, x) - positionOf(each, y))),
        ),
      );
    const distance = (edge: Edge): number => measured.reduce((sum, each) => 1000 * sum + gap(each, edge), 0);
    for (let edges = edgesOf(units, accepts); edges.length > 0; edges = edgesOf(units, accepts)) {
      const least = Math.min(...edges.map(distance));
      for (const edge of withoutTies(edges.filter((each) => distance(each) === least)))
        pair(edge, edge.some((unit) => unit.rows.length > 1) ? 'grouped' : 'within-tolerance', number);
    }
  };

  const keyPass = ({ key, comparisons }: KeyPass, number: number): void => {
    const differences = (a: Unit, b: Unit): number[] =>
      comparisons.filter((c) => !isTolerated(c, a.values[c.field]!, b.values[c.field]!)).map((c) => c.field);
    const measured = comparisons.filter(({ tiers }) => tiers.length > 0);
    pairNearest(all, (a, b) => agree(key, a, b) && differences(a, b).length === 0, measured, number);
    for (const edge of withoutTies(edgesOf(all, (a, b) => agree(key, a, b))))
      pair(edge, 'with-differences', number, differences(...edge));
  };

  const groupsOf = ({ equal, window, group }: EqualPass): Unit[] => {
    const needed = [...equal, ...window.map(({ field }) => field)];
    const eligible = all.filter((unit) => isOpen(unit) && agree(needed, unit, unit));
    return eligible.flatMap((unit) => {
      if (group === null || unit.values[group] === null) return [unit];
      const members = eligible.filter(
        (other) => other.side === unit.side && agree([group, ...equal], unit, other),
      );
      if (members[0] !== unit) return [];
      const column = (field: number) => members.map(({ values }) => values[field] as bigint);
      const values = [...unit.values];
      values[rules.amount] = column(rules.amount).reduce((a, b) => a + b);
      if (members.length > 1 && values[rules.amount] === 0n) return [];
      return [
        unitOf(
          unit.side,
          members.flatMap((member) => member.rows),
          values,
        ),
      ];
    });
  };

  const equalPass = (pass: EqualPass, number: number): void => {
    const { equal, window } = pass;
    const units = groupsOf(pass);
    const fields = window.some(({ field }) => field === rules.amount) ? equal : [...equal, rules.amount];
    const accepts = (a: Unit, b: Unit): boolean =>
      agree(fields, a, b) &&
      window.every((each) => valuePairs(each, [a, b]).every(([x, y]) => isTolerated(each, x, y)));
    pairNearest(units, accepts, window, number);
  };

  for (const edge of edgesOf(all, (a, b) => textOf(a.rows) === textOf(b.rows))) pair(edge, 'exact', null);
  for (const [number, pass] of rules.passes.entries())
    if (pass.type === 'key') keyPass(pass, number);
    else equalPass(pass, number);
  return [...lines, ...all.filter(isOpen).map((unit) => `unpaired ${unit.identity}`)].sort();
}
