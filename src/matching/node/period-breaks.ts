/**
 * Bilateral matching in the break ledger. A node writes its open items after each period, and the ledger tracks them
 * like the breaks of an epoch. A resolution may then have an effect: a manual match, its reversal, or a write-off.
 */

import * as v from 'valibot';
import type { MatchingRules } from '../../data/schema/matching/rules.js';
import { redactValue } from '../../data/schema/redaction.js';
import { formatValue, type Value } from '../../data/schema/value.js';
import {
  type BreakObservation,
  hex32,
  naturalNumber,
  observationShape,
  sha256Hex,
} from '../../node/ledger/observations.js';
import type { Effect } from '../../node/ledger/statements.js';
import { totalOf } from '../core/balance-proof.js';
import {
  type ApprovedAction,
  actionRows,
  exactJson,
  type ItemBreak,
  type OpenItems,
  parseExactJson,
  rowText,
} from '../core/open-items.js';
import { sharedRow, sideOf } from '../core/rows.js';
import type { SharedRow } from '../core/types.js';

/** The one file from which the ledger reads a period's breaks. */
export const PERIOD_BREAKS_FILE = 'open-items.json';

/** The most bytes for the breaks in that file. A counterparty can offer a million rows. */
const MAX_LISTED_BYTES = 2 ** 25;

/**
 * The shape of {@link PERIOD_BREAKS_FILE}. `done` lists the digests of the proposals that have taken effect, and
 * `unlisted` counts the breaks that did not fit.
 */
export const periodBreaksShape = v.object({
  version: v.literal(1),
  period: naturalNumber,
  done: v.array(hex32),
  unlisted: naturalNumber,
  breaks: v.array(observationShape),
});

/** The rows of a break, in this bank's orientation and with their sensitive values. */
type BreakRows = Pick<ItemBreak, 'counterparty' | 'ours' | 'theirs'>;

const shownValue = ({ fields }: MatchingRules, row: SharedRow, field: number): string =>
  redactValue(fields[field], formatValue(fields[field]!, row[field] as Value));

/** Describes a row by the fields that it has filled, with those that differ first. */
function shownRow(rules: MatchingRules, row: SharedRow, differences: readonly number[]): string {
  const filled = [...row.keys()].filter((field) => row[field] !== null && field !== rules.counterparty);
  return [...new Set([...differences, ...filled])]
    .map((field) => `${rules.fields[field]!.name} ${shownValue(rules, row, field) || '(empty)'}`)
    .join(', ');
}

function observe(
  { rules, bank }: OpenItems,
  { kind, counterparty, ours, theirs, differences, since }: Listed,
  identity: string,
): BreakObservation {
  const other = redactValue(rules.fields[rules.counterparty ?? -1], counterparty);
  const row = ours[0]?.values ?? theirs[0]!;
  const summary = [rules.date, rules.amount, rules.currency, ours[0] ? rules.id : null].flatMap((field) =>
    field === null ? [] : shownValue(rules, row, field),
  );
  const sideWith = (name: string) => (values: SharedRow) => ({
    banks: [name],
    holds: 'row',
    value: shownRow(rules, values, differences),
  });
  // The kind and the local fields are not among the facts, so a resolution lasts until the shared values change.
  const own = ours.map(({ id, values }) => [id, rowText(sharedRow(rules, values, 'first'))]);
  const holders = theirs.length === 0 ? '(our row)' : ours.length === 0 ? '(their row)' : '(rows)';
  return {
    secret: {
      identity,
      facts: sha256Hex(JSON.stringify([counterparty, own, theirs.map(rowText)])),
      key: identity,
      own: null,
      rows: exactJson({ counterparty, ours, theirs } satisfies BreakRows),
      first: since,
    },
    key: `${other}: ${summary.join(', ')}`,
    field: differences.map((field) => rules.fields[field]!.name).join(', ') || holders,
    class: kind,
    sides: [...ours.map(({ values }) => values).map(sideWith(bank)), ...theirs.map(sideWith(other))],
  };
}

/** A break or a manual match, before it is described. */
type Listed = Omit<ItemBreak, 'kind'> & { readonly kind: BreakObservation['class'] };

/**
 * Orders a counterparty's breaks for a file that may not hold them all. Those with a row of this bank come first, so
 * that the counterparty cannot crowd them out, and then the oldest, so that a listed break stays listed.
 */
const byPriority = (a: Listed, b: Listed): number =>
  Number(b.ours.length > 0) - Number(a.ours.length > 0) || a.since - b.since;

/**
 * Returns the files that the ledger needs in a period's folder, by name. Call it after the period's results have been
 * applied to `items`. The files hold sensitive values, and are never served over HTTP.
 * @param members the names of the consortium's banks
 * @param maxBytes the most bytes for breaks. Each counterparty may use an equal share of what the smaller ones leave.
 */
export function periodLedgerFiles(
  items: OpenItems,
  period: number,
  members: readonly string[],
  maxBytes = MAX_LISTED_BYTES,
): Map<string, string> {
  const all: Listed[] = [
    ...items.breaks(members),
    ...items.manualMatches.map(
      (each): Listed => ({ ...each, kind: 'manual-match', differences: [], since: each.period }),
    ),
  ];
  const groups = new Map(members.map((member): [string, Listed[]] => [member, []]));
  // This bank's own name collects the rows that face a non-member.
  for (const each of all) (groups.get(each.counterparty) ?? groups.get(items.bank)!).push(each);
  const counts = new Map<string, number>();
  const texts: string[] = [];
  let left = maxBytes;
  for (const [index, group] of [...groups.values()].sort((a, b) => a.length - b.length).entries()) {
    const leftForOthers = left - left / (groups.size - index);
    for (const each of group.sort(byPriority)) {
      const name = nameOf(each);
      counts.set(name, (counts.get(name) ?? 0) + 1);
      const text = JSON.stringify(observe(items, each, sha256Hex(`${name}${counts.get(name)}`)));
      if (left - Buffer.byteLength(text) < leftForOthers) break;
      left -= Buffer.byteLength(text);
      texts.push(text);
    }
  }
  const head = JSON.stringify({
    version: 1,
    period,
    done: [...items.done],
    unlisted: all.length - texts.length,
  });
  return new Map([[PERIOD_BREAKS_FILE, `${head.slice(0, -1)},"breaks":[${texts.join(',')}]}\n`]]);
}

/** Names a break by this bank's first row. The counterparty's rows have no ids here, so equal ones share a name. */
function nameOf({ kind, counterparty, ours, theirs, since }: Listed): string {
  if (kind === 'manual-match') return JSON.stringify([since, ours[0]!.id]);
  return JSON.stringify([kind === 'changed', ours[0]?.id ?? [counterparty, theirs.map(rowText)]]);
}

/** Returns the rows of breaks that have one counterparty. */
export function rowsOf(breaks: readonly BreakObservation[]): BreakRows {
  const all = breaks.map(({ secret }) => parseExactJson(secret.rows!) as BreakRows);
  return {
    counterparty: all[0]!.counterparty,
    ours: all.flatMap(({ ours }) => ours),
    theirs: all.flatMap(({ theirs }) => theirs),
  };
}

const MATCHABLE: readonly string[] = ['with-differences', 'ambiguous', 'unpaired', 'unconfirmed'];

/** Returns a text that breaks share if they can be in one manual match, or null if this one cannot be in any. */
export function matchGroupOf(rules: MatchingRules, observation: BreakObservation): string | null {
  if (!MATCHABLE.includes(observation.class)) return null;
  const { counterparty, ours, theirs } = rowsOf([observation]);
  const groups = [...ours.map(({ values }) => values), ...theirs].map((row) =>
    rowText([counterparty, row[rules.account ?? -1] ?? null, row[rules.currency ?? -1] ?? null]),
  );
  return new Set(groups).size === 1 ? groups[0]! : null;
}

/** Returns the reason why these breaks cannot have an effect, or null if they can. It quotes no value. */
export function obstacleTo(
  rules: MatchingRules,
  effect: Effect,
  breaks: readonly BreakObservation[],
): string | null {
  const { ours, theirs } = rowsOf(breaks);
  if (effect === 'match') {
    const unfit = breaks.find((each) => !MATCHABLE.includes(each.class));
    if (unfit) return `a break of the class ${unfit.class} cannot be matched`;
    const groups = new Set(breaks.map((each) => matchGroupOf(rules, each)));
    if (groups.size > 1 || groups.has(null))
      return 'the rows of a match must have one counterparty, account and currency';
    return ours.length > 0 && theirs.length > 0 ? null : 'a match needs at least one row of each bank';
  }
  if (breaks.length > 1) return `a ${effect} concerns one break`;
  const isMatch = breaks[0]!.class === 'manual-match';
  if (effect === 'reversal') return isMatch ? null : 'only a manual match can be reversed';
  if (isMatch) return 'the rows are matched: reverse the match first';
  return ours.length > 0 ? null : 'only the bank that booked a row can write it off';
}

/** Returns the manual action for breaks. Both banks get the same one if they have chosen the same rows. */
export function manualActionOf(
  rules: MatchingRules,
  bank: string,
  type: 'match' | 'reversal',
  breaks: readonly BreakObservation[],
): Omit<ApprovedAction, 'id'> {
  const rows = rowsOf(breaks);
  const { counterparty } = rows;
  return { counterparty, action: { type, ...actionRows(rules, sideOf(bank, counterparty), rows) } };
}

/** Describes the total amount of each bank's rows in some breaks. */
export function totalsText(rules: MatchingRules, breaks: readonly BreakObservation[]): string {
  const { ours, theirs } = rowsOf(breaks);
  const field = rules.fields[rules.amount]!;
  const own = totalOf(
    rules,
    ours.map(({ values }) => values),
  ).amount;
  const other = totalOf(rules, theirs).amount;
  const shown = (amount: bigint) => redactValue(field, formatValue(field, amount));
  return `ours ${shown(own)}, theirs ${shown(other)}, difference ${shown(own - other)}`;
}
