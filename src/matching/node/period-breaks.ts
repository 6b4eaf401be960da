/**
 * Bilateral matching in the break ledger. A node writes its open items after each period, and the ledger tracks them
 * like the breaks of an epoch. A resolution may then have an effect: it becomes an approval for the book.
 */

import * as v from 'valibot';
import { toHex } from '../../crypto/encoding/bytes.js';
import { encode } from '../../crypto/encoding/encoding.js';
import { groupBy } from '../../data/maps.js';
import type { MatchingRules } from '../../data/matching-rules/rules.js';
import { withChecksum } from '../../node/ledger/files.js';
import type { LedgerTerms } from '../../node/ledger/journal.js';
import {
  type BreakObservation,
  hex32,
  naturalNumber,
  observationShape,
  sha256Hex,
} from '../../node/ledger/observations.js';
import type { Effect } from '../../node/ledger/statements.js';
import type { Book } from '../core/book/book.js';
import type { Approval, ItemBreak, RowsOfPair } from '../core/book/types.js';
import { type CoSignedResult, coSignedResultCodec } from '../core/pair/result.js';
import { actionRows, rowText, sharedRow, sideOf, valuesOf } from '../core/rows.js';
import type { SharedRow } from '../core/types.js';
import { Tally } from '../report/counts.js';
import { matchGroup, obstacleToMatch } from '../report/decisions.js';
import { maskedCell, maskedRole } from '../report/party-period.js';

/** The one file from which the ledger reads a period's breaks. */
export const PERIOD_BREAKS_FILE = 'open-items.json';

/** The most bytes for the breaks in that file. A counterparty can offer a million rows. */
const MAX_LISTED_BYTES = 2 ** 25;

/**
 * The shape of {@link PERIOD_BREAKS_FILE}. `done` lists the digests of the proposals that the book is done with,
 * `results` has the co-signed results in hexadecimal, and `unlisted` counts the breaks that did not fit.
 */
export const periodBreaksShape = v.object({
  version: v.literal(1),
  period: naturalNumber,
  day: v.pipe(v.number(), v.safeInteger()),
  consortiumId: hex32,
  results: v.array(v.string()),
  done: v.array(v.string()),
  unlisted: naturalNumber,
  breaks: v.array(observationShape),
});

/** The rows of a break, in this bank's orientation and with their sensitive values. */
interface BreakRows extends RowsOfPair, Pick<ItemBreak, 'match'> {}

/** Anything that a resolution can concern, before it is described. */
export type Listed = Omit<ItemBreak, 'kind'> & { readonly kind: BreakObservation['class'] };

const encodeRows = (rows: BreakRows): string =>
  JSON.stringify(rows, (_, each) => (typeof each === 'bigint' ? { $: String(each) } : each));

const decodeRows = (text: string): BreakRows =>
  JSON.parse(text, (_, each) => (typeof each?.$ === 'string' ? BigInt(each.$) : each));

/** Describes a row by the fields that it has filled, with those that differ first. */
function shownRow(rules: MatchingRules, row: SharedRow, differences: readonly number[]): string {
  const filled = [...row.keys()].filter((field) => row[field] !== null && field !== rules.counterparty);
  return [...new Set([...differences, ...filled])]
    .map((field) => `${rules.fields[field]!.name} ${maskedCell(rules, row, field) || '(empty)'}`)
    .join(', ');
}

/** Describes rows as the ledger tracks them. */
export function observe(
  { rules, bank }: Pick<Book, 'rules' | 'bank'>,
  { kind, counterparty, ours, theirs, differences, since, match }: Listed,
  identity: string,
): BreakObservation {
  const other = maskedRole(rules, rules.counterparty, counterparty);
  const row = ours[0]?.values ?? theirs[0];
  const summary = [rules.date, rules.amount, rules.currency, ...(ours[0] ? rules.id : [])].flatMap((field) =>
    field === null || !row || row[field] === null ? [] : maskedCell(rules, row, field),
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
      rows: encodeRows({ counterparty, ours, theirs, ...(match && { match }) }),
      day: since,
    },
    key: row ? `${other}: ${summary.join(', ')}` : other,
    field:
      differences.map((field) => rules.fields[field]!.name).join(', ') || (row ? holders : '(all matches)'),
    class: kind,
    sides: [...valuesOf(ours).map(sideWith(bank)), ...theirs.map(sideWith(other))],
  };
}

/**
 * Orders a counterparty's breaks for a file that may not hold them all. Those with a row of this bank come first, so
 * that the counterparty cannot crowd them out, and then the oldest, so that a listed break stays listed.
 */
const byPriority = (a: Listed, b: Listed): number =>
  Number(b.ours.length > 0) - Number(a.ours.length > 0) || a.since - b.since;

/** A book at the time when a folder of results is written. */
export interface ReportedBook {
  readonly book: Book;
  readonly manifest: LedgerTerms;
  /** The number of the folder, from 1. */
  readonly period: number;
  readonly day: number;
  /** The results since the folder before. */
  readonly results: readonly CoSignedResult[];
}

/**
 * Returns the files that the ledger needs in a period's folder, by name. They hold sensitive values, and are never
 * served over HTTP.
 * @param maxBytes the most bytes for breaks. Each counterparty may use an equal share of what the smaller ones leave.
 */
export function periodLedgerFiles(
  { book, manifest, period, day, results }: ReportedBook,
  maxBytes = MAX_LISTED_BYTES,
): Map<string, string> {
  const members = manifest.banks.map(({ id }) => id);
  const all: Listed[] = book.breaks(members);
  const days = new Map(all.flatMap(({ ours, since }) => ours.map(({ id }) => [id, since])));
  for (const each of book.proposals())
    if (members.includes(each.counterparty))
      all.push({ ...each, kind: 'proposal', since: days.get(each.ours[0]!.id)! });
  // The rows that face a non-member form one group.
  const groups = groupBy(all, ({ counterparty }) => members.indexOf(counterparty));
  const counts = new Tally<string>();
  const texts: string[] = [];
  let left = maxBytes;
  for (const [index, group] of [...groups.values()].sort((a, b) => a.length - b.length).entries()) {
    const leftForOthers = left - left / (groups.size - index);
    for (const each of group.sort(byPriority)) {
      const name = nameOf(each);
      counts.add(name, 1);
      const text = JSON.stringify(observe(book, each, sha256Hex(`${name}${counts.get(name)}`)));
      if (left - Buffer.byteLength(text) < leftForOthers) break;
      left -= Buffer.byteLength(text);
      texts.push(text);
    }
  }
  const head = JSON.stringify({
    version: 1,
    period,
    day,
    consortiumId: toHex(manifest.consortiumId),
    results: results.map((each) => toHex(encode(coSignedResultCodec, each))),
    done: book.spentApprovals(),
    unlisted: all.length - texts.length,
  });
  return new Map([
    [PERIOD_BREAKS_FILE, withChecksum(`${head.slice(0, -1)},"breaks":[${texts.join(',')}]}\n`)],
  ]);
}

/** Names a break by this bank's first row. The counterparty's rows have no ids here, so equal ones share a name. */
function nameOf({ kind, counterparty, ours, theirs, match }: Listed): string {
  if (match) return JSON.stringify([counterparty, match.period, match.leaf]);
  return JSON.stringify([kind === 'proposal', ours[0]?.id ?? [counterparty, theirs.map(rowText)]]);
}

/** Returns the rows of breaks that have one counterparty. */
export function rowsOf(breaks: readonly BreakObservation[]): BreakRows {
  const all = breaks.map(({ secret }) => decodeRows(secret.rows!));
  return {
    ...all[0]!,
    ours: all.flatMap(({ ours }) => ours),
    theirs: all.flatMap(({ theirs }) => theirs),
  };
}

const MATCHABLE: readonly string[] = ['with-differences', 'ambiguous', 'unpaired', 'unconfirmed'];

/** The classes that each effect can concern. */
const CLASSES: Record<Effect, readonly string[]> = {
  match: [...MATCHABLE, 'proposal'],
  rejection: ['proposal'],
  withdrawal: ['match', 'offset', 'written-off', 'withdrawal-requested'],
  'write-off': [...MATCHABLE, 'outside'],
  restart: ['pair'],
};

/** Returns a text that breaks share if they can be in one manual match, or null if this one cannot be in any. */
export function matchGroupOf(rules: MatchingRules, observation: BreakObservation): string | null {
  return MATCHABLE.includes(observation.class) ? matchGroup(rules, rowsOf([observation])) : null;
}

/** Returns the reason why these breaks cannot have an effect, or null if they can. It quotes no value. */
export function obstacleTo(
  rules: MatchingRules,
  effect: Effect,
  breaks: readonly BreakObservation[],
): string | null {
  const unfit = breaks.find((each) => !CLASSES[effect].includes(each.class));
  if (unfit) return `a ${effect} does not apply to the class ${unfit.class}`;
  const rows = rowsOf(breaks);
  if (breaks.length > 1) {
    if (effect !== 'match') return `a ${effect} concerns one break`;
    // The rows of a proposal are in other breaks too, and could be named twice.
    if (breaks.some((each) => each.class === 'proposal')) return 'a proposal is confirmed on its own';
    if (breaks.some((each) => rowsOf([each]).counterparty !== rows.counterparty))
      return 'the rows of a match must have one counterparty';
  }
  if (effect === 'match') return obstacleToMatch(rules, rows);
  return effect === 'write-off' && rows.ours.length === 0
    ? 'only the bank that booked a row can write it off'
    : null;
}

/** Returns the approval for an effect. Two banks that have chosen the same rows for a match get the same one. */
export function approvalOf(
  { rules, bank }: Pick<Book, 'rules' | 'bank'>,
  id: string,
  effect: Effect,
  rows: BreakRows,
): Approval {
  const { counterparty, ours, match } = rows;
  if (effect === 'restart') return { id, counterparty, type: 'restart' };
  if (effect === 'write-off') return { id, counterparty, type: 'write-off', ours };
  if (effect === 'withdrawal')
    return match
      ? { id, counterparty, type: 'unmatch', ...match }
      : { id, counterparty, type: 'reopen', clearing: ours[0]!.id };
  const type = effect === 'match' ? 'match' : 'reject';
  return { id, counterparty, type, rows: actionRows(rules, sideOf(bank, counterparty), rows) };
}
