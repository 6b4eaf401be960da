/**
 * A bank's open items: the rows that it offers to its counterparties period after period, until they are reconciled.
 *
 * A row leaves the open items only by a confirmed result or by a write-off, never because an export lacks it. So an
 * export may hold all rows or only the new ones. In each period the host calls `add` with the export, then `offer`,
 * and then `apply` with each confirmed result. It must store what `save` returns after `offer`, before any row is
 * sent, and again after `apply`. Each of the three calls may be repeated after a crash.
 */

import { toHex, utf8 } from '../../crypto/encoding/bytes.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { hash } from '../../crypto/hashes/hash.js';
import { isOrdered } from '../../data/schema/field.js';
import type { MatchingRules } from '../../data/schema/matching/rules.js';
import type { Value } from '../../data/schema/value.js';
import {
  addReconciled,
  type BalanceProof,
  divideRows,
  proveBalances,
  type ReconciledTotal,
} from './balance-proof.js';
import { compareRows, otherSide, ownFields, SIDES, type Side, sharedRow, sideOf } from './rows.js';
import type { BookRow, BothSides, ManualAction, PairInput, PairOutcome, SharedRow } from './types.js';

/** An export or a result contradicts the open items, or stored open items cannot be restored. */
export type OpenItemsError = { readonly code: 'OPEN_ITEMS_INVALID'; readonly reason: string };

/** The decisions that a maker and a checker at this bank have approved. Those that have taken effect are ignored. */
export interface Approvals {
  readonly manual: readonly ApprovedAction[];
  /** Each takes effect only while its rows are as the checker saw them. */
  readonly writeOffs: readonly { readonly id: string; readonly rows: readonly BookRow[] }[];
}

/** A manual match or reversal, with an id by which it takes effect at most once. */
export interface ApprovedAction {
  readonly id: string;
  readonly counterparty: string;
  readonly action: ManualAction;
}

/**
 * The reason why rows of bilateral matching need attention.
 *
 * @category Matching rows
 * @experimental
 */
export type MatchBreakKind =
  /** The row was reconciled with other values than the export now has. */
  | 'changed'
  /** The pair's last confirmed result paired the rows, but they differ by more than the rules allow. */
  | 'with-differences'
  /** That result found several candidates, and could not choose between them. */
  | 'ambiguous'
  /** That result found no partner for the row. */
  | 'unpaired'
  /** The row has not been in a confirmed result. */
  | 'unconfirmed'
  /** The row faces a party that is not a member of the consortium. */
  | 'outside';

/** The kinds of breaks, most urgent first. */
export const BREAK_KINDS = [
  'changed',
  'with-differences',
  'ambiguous',
  'unpaired',
  'unconfirmed',
  'outside',
] as const satisfies readonly MatchBreakKind[];

/** Rows that need attention. */
export interface ItemBreak {
  /** The reason why the rows need attention. */
  readonly kind: MatchBreakKind;
  /** The name of the other party. */
  readonly counterparty: string;
  /** This bank's rows, as it booked them. */
  readonly ours: readonly BookRow[];
  /** The counterparty's rows, in this bank's orientation. */
  readonly theirs: readonly SharedRow[];
  /** The fields that are not within their tolerance. */
  readonly differences: readonly number[];
  /** The period in which this bank first saw the oldest of the rows. */
  readonly since: number;
}

/** A manual match that is in force, and can therefore be reversed. */
export interface ManualMatch extends Pick<ItemBreak, 'counterparty' | 'ours' | 'theirs' | 'since'> {
  /** The period in which the match took effect. */
  readonly period: number;
}

/** The texts that store open items. Write `segment` durably first, and then replace `state` atomically. */
export interface SavedItems {
  /**
   * The open rows and the totals, as lines without line breaks. It does not grow with the rows that were matched
   * automatically. Do not join the lines: counterparties can offer more rows than one string holds.
   */
  readonly state: readonly string[];
  /** The ids that were closed since the last `save`, if any. It replaces a stored segment with the same index. */
  readonly segment: { readonly index: number; readonly text: string } | null;
}

interface Item extends BookRow {
  readonly since: number;
}

/** An open row of a counterparty, in this bank's orientation. */
interface TheirItem {
  readonly values: SharedRow;
  readonly since: number;
}

/** Rows that a confirmed result left open. Own rows are named by their ids. */
interface Finding extends Pick<ItemBreak, 'kind' | 'differences'> {
  readonly ours: readonly string[];
  readonly theirs: readonly TheirItem[];
}

interface PairState {
  /** The period of the last confirmed result. */
  readonly period: number;
  readonly findings: readonly Finding[];
  readonly reconciled: readonly ReconciledTotal[];
}

/** The first line of the state. The open rows, the changed rows and each pair's findings and totals follow, one to a line. */
interface StateHead {
  readonly layout: string;
  readonly segments: number;
  readonly open: number;
  readonly changed: number;
  readonly pairs: readonly (readonly [name: string, period: number, findings: number, totals: number])[];
  readonly manualMatches: ManualMatch[];
  readonly offered: ApprovedAction[];
  readonly done: readonly string[];
}

/** An id that is not offered any more, with the fingerprint of its row. */
type ClosedId = readonly [id: string, fingerprint: string, how: 'matched' | 'written-off'];

const NO_APPROVALS: Approvals = { manual: [], writeOffs: [] };
const NEW_PAIR: PairState = { period: -1, findings: [], reconciled: [] };
const FORMAT_VERSION = 1;

function itemsError(reason: string): never {
  throw new ConcordatError<OpenItemsError>({ code: 'OPEN_ITEMS_INVALID', reason }, reason);
}

/** Returns JSON text in which each bigint is an object `{ "$": digits }`. */
export const exactJson = (value: unknown): string =>
  JSON.stringify(value, (_, each) => (typeof each === 'bigint' ? { $: String(each) } : each));

/** Parses the text of {@link exactJson}. */
export const parseExactJson = (text: string): unknown =>
  JSON.parse(text, (_, each) => (typeof each?.$ === 'string' ? BigInt(each.$) : each));

/** Returns a row with its numbers as text. For a whole export, this is much faster than {@link exactJson}. */
const plainRow = (row: readonly Value[]): Value[] =>
  row.map((value) => (typeof value === 'bigint' ? String(value) : value));

const fromPlainRow = ({ fields }: MatchingRules, row: readonly Value[]): Value[] =>
  row.map((value, index) => (value !== null && isOrdered(fields[index]!.type) ? BigInt(value) : value));

/** Returns a text that two rows of one schema share only if they are equal. */
export const rowText = (row: readonly Value[]): string => JSON.stringify(plainRow(row));

const digestOf = (text: string): string => toHex(hash('open-item', utf8(text)).subarray(0, 16));

/** Returns a text that identifies the rows of a manual action, whatever their order. */
const contentsOf = (rows: BothSides<readonly SharedRow[]>): string =>
  JSON.stringify(SIDES.map((side) => rows[side].map(rowText).sort()));

/** Returns rows in a bank's own orientation as a manual action names them. */
export function actionRows(
  rules: MatchingRules,
  side: Side,
  { ours, theirs }: Pick<ItemBreak, 'ours' | 'theirs'>,
): BothSides<SharedRow[]> {
  const own = ours.map(({ values }) => sharedRow(rules, values, side)).sort(compareRows);
  const other = theirs.map((values) => sharedRow(rules, values, side)).sort(compareRows);
  return side === 'first' ? { first: own, second: other } : { first: other, second: own };
}

/** One bank's open items. It has no clock and no IO. */
export class OpenItems {
  /** The open rows, oldest first. */
  #open = new Map<string, Item>();
  /** The rows that have changed since they were matched, as the export now has them. */
  #changed = new Map<string, Item>();
  #pairs = new Map<string, PairState>();
  #manualMatches: ManualMatch[] = [];
  /** The manual actions of the last offer. */
  #offered: ApprovedAction[] = [];
  /** The ids of the approvals that have taken effect. */
  #done = new Set<string>();
  /** The ids that were closed since the last `save`. Earlier ones are only in the segments, because they never expire. */
  #unsaved: ClosedId[] = [];
  #segments = 0;

  /** @param segmentAt returns the text of a segment that {@link save} has returned */
  constructor(
    readonly rules: MatchingRules,
    readonly bank: string,
    private readonly segmentAt: (index: number) => string = () => '',
  ) {}

  /**
   * Restores open items from the texts of {@link save}, which are trusted.
   * @param segmentAt returns the text of a stored segment, also of those that are saved later
   * @throws `OPEN_ITEMS_INVALID` if they are of another bank or damaged, or if the fields have changed
   */
  static restore(
    rules: MatchingRules,
    bank: string,
    state: readonly string[],
    segmentAt: (index: number) => string,
  ): OpenItems {
    const items = new OpenItems(rules, bank, segmentAt);
    const head = parseExactJson(state[0] ?? '') as StateHead;
    if (head.layout !== items.#layout())
      itemsError('the stored open items are of another bank, or of a schema with other fields');
    let position = 1;
    const take = <T>(count: number, parse: (line: string) => T): T[] => {
      position += count;
      if (position > state.length) itemsError('the stored open items are truncated');
      return state.slice(position - count, position).map(parse);
    };
    const itemOf = (line: string): [string, Item] => {
      const [id, counterparty, since, texts] = JSON.parse(line) as [string, string, number, Value[]];
      return [id, { id, counterparty, since, values: fromPlainRow(rules, texts) }];
    };
    items.#open = new Map(take(head.open, itemOf));
    items.#changed = new Map(take(head.changed, itemOf));
    for (const [name, period, findings, totals] of head.pairs)
      items.#pairs.set(name, {
        period,
        findings: take(findings, parseExactJson) as Finding[],
        reconciled: take(totals, parseExactJson) as ReconciledTotal[],
      });
    items.#manualMatches = head.manualMatches;
    items.#offered = head.offered;
    items.#done = new Set(head.done);
    items.#segments = head.segments;
    for (let index = 0; index < head.segments; index++) items.#readSegment(index);
    return items;
  }

  #readSegment(index: number): ClosedId[] {
    try {
      return JSON.parse(this.segmentAt(index)) as ClosedId[];
    } catch (error) {
      // The message of a syntax error would quote an id.
      const cause = error instanceof SyntaxError ? '' : `: ${(error as Error).message}`;
      return itemsError(`segment ${index} of the closed ids is missing or damaged${cause}`);
    }
  }

  /**
   * Returns the last closing of each of these rows that is closed. It reads one segment at a time, so its time grows
   * with the history, but its memory does not.
   */
  #closingsOf(rows: readonly BookRow[]): Map<string, ClosedId> {
    const wanted = new Set(rows.map(({ id }) => id).filter((id) => !this.#open.has(id)));
    const found = new Map<string, ClosedId>();
    for (let index = this.#segments; index >= 0 && wanted.size > 0; index--) {
      const segment = index === this.#segments ? this.#unsaved : this.#readSegment(index);
      for (const closed of segment.toReversed()) if (wanted.delete(closed[0])) found.set(closed[0], closed);
    }
    return found;
  }

  /** Returns the texts to store. If storing them fails, this object must be discarded. */
  save(): SavedItems {
    const segment =
      this.#unsaved.length > 0 ? { index: this.#segments++, text: JSON.stringify(this.#unsaved) } : null;
    this.#unsaved = [];
    const head: StateHead = {
      layout: this.#layout(),
      segments: this.#segments,
      open: this.#open.size,
      changed: this.#changed.size,
      pairs: [...this.#pairs].map(([name, { period, findings, reconciled }]) => [
        name,
        period,
        findings.length,
        reconciled.length,
      ]),
      manualMatches: this.#manualMatches,
      offered: this.#offered,
      done: [...this.#done],
    };
    const state = [exactJson(head)];
    for (const { id, counterparty, since, values } of [...this.#open.values(), ...this.#changed.values()])
      state.push(JSON.stringify([id, counterparty, since, plainRow(values)]));
    for (const { findings, reconciled } of this.#pairs.values())
      for (const each of [...findings, ...reconciled]) state.push(exactJson(each));
    return { state, segment };
  }

  /** Describes everything on which the meaning of stored rows and ids depends. Passes and tolerances may change. */
  #layout(): string {
    const { fields, shared, id } = this.rules;
    const types = fields.map((field) => [field.name, field.type === 'decimal' ? field.scale : field.type]);
    return JSON.stringify([FORMAT_VERSION, this.bank, types, shared, id]);
  }

  /** The fingerprint covers what the counterparty saw, so a change to a local field is not a break. */
  #fingerprint({ counterparty, values }: BookRow): string {
    return digestOf(rowText([counterparty, ...this.rules.shared.map((field) => values[field] as Value)]));
  }

  /**
   * Takes in an export. A new id opens a row, and an open id takes the export's values. A matched id stays closed,
   * and is a break while its values differ. A written-off id opens again if its values differ.
   *
   * If the rules have no `id`, the given ids are replaced: a row is identified by its values and by its number among
   * equal rows. Nothing then shows whether a row repeats one of an earlier export, so it is taken to do so unless
   * `onlyNew` is set. Even then, an export that equals an earlier one as a whole adds nothing.
   * @throws `OPEN_ITEMS_INVALID` if two rows have the same id or a segment is damaged, and then changes nothing
   */
  add(period: number, exported: readonly BookRow[], { onlyNew = false } = {}): void {
    const rows = this.rules.id === null ? identifyByContents(exported, onlyNew) : exported;
    if (new Set(rows.map(({ id }) => id)).size < rows.length)
      itemsError('two rows of the export have the same id');
    const closings = this.#closingsOf(rows);
    for (const row of rows) {
      const { id, counterparty, values } = row;
      const since = (this.#open.get(id) ?? this.#changed.get(id))?.since ?? period;
      const [, fingerprint, how] = closings.get(id) ?? [];
      if (fingerprint && fingerprint === this.#fingerprint(row)) this.#changed.delete(id);
      else (how === 'matched' ? this.#changed : this.#open).set(id, { id, counterparty, values, since });
    }
  }

  /**
   * Carries out the write-offs, and returns the input for each counterparty. Every confirmed result of earlier periods
   * must have been applied, or its rows would be offered again.
   * @param members the names of the consortium's banks, which may include this one
   */
  offer(members: readonly string[], approvals = NO_APPROVALS): Map<string, PairInput> {
    for (const { id, rows } of approvals.writeOffs) if (!this.#done.has(id)) this.#writeOff(id, rows);
    const inputs = new Map<string, { rows: BookRow[]; manual: ManualAction[] }>();
    for (const member of members) if (member !== this.bank) inputs.set(member, { rows: [], manual: [] });
    for (const { id, counterparty, values } of this.#open.values())
      inputs.get(counterparty)?.rows.push({ id, counterparty, values });
    // Only a manual match that is in force can be reversed, and only once.
    const reversible = [...this.#manualMatches];
    this.#offered = approvals.manual.filter(
      ({ id, counterparty, action }) =>
        !this.#done.has(id) &&
        inputs.has(counterparty) &&
        (action.type === 'match' || this.#takeManualMatch(reversible, counterparty, action)),
    );
    for (const { counterparty, action } of this.#offered) inputs.get(counterparty)!.manual.push(action);
    return inputs;
  }

  /** Closes open rows. For a matched row that has changed, a write-off accepts the new values. */
  #writeOff(approval: string, rows: readonly BookRow[]): void {
    const isCurrent = (row: BookRow): boolean => {
      const item = this.#open.get(row.id) ?? this.#changed.get(row.id);
      return item !== undefined && this.#fingerprint(item) === this.#fingerprint(row);
    };
    if (!rows.every(isCurrent)) return;
    for (const row of rows) this.#close(row, this.#changed.delete(row.id) ? 'matched' : 'written-off');
    this.#done.add(approval);
  }

  #close(row: BookRow, how: ClosedId[2]): void {
    const closed: ClosedId = [row.id, this.#fingerprint(row), how];
    const item = this.#open.get(row.id);
    // An export may have changed the row while its period was running.
    if (item && item.values !== row.values && this.#fingerprint(item) !== closed[1])
      this.#changed.set(row.id, item);
    this.#open.delete(row.id);
    this.#unsaved.push(closed);
  }

  /** Removes from `matches` the one that an action names, and returns it. */
  #takeManualMatch(matches: ManualMatch[], counterparty: string, action: ManualAction) {
    const side = sideOf(this.bank, counterparty);
    const contents = contentsOf(action);
    const index = matches.findIndex(
      (match) =>
        match.counterparty === counterparty && contentsOf(actionRows(this.rules, side, match)) === contents,
    );
    return index < 0 ? undefined : matches.splice(index, 1)[0];
  }

  /**
   * Applies a confirmed result. One that is not newer than the pair's last is ignored. The rows of a reversed match
   * are offered again from the next period.
   * @throws `OPEN_ITEMS_INVALID` if the result reconciles a row that is not open, and then changes nothing
   */
  apply(outcome: PairOutcome): void {
    const { period, counterparty, side, ownRows, matches } = outcome;
    const pair = this.#pairs.get(counterparty) ?? NEW_PAIR;
    if (period <= pair.period) return;
    const reconciling = matches.matches.filter(({ kind }) => kind !== 'with-differences');
    const closing = reconciling.flatMap((match) => match[side].map((index) => ownRows[index]!));
    const closings = this.#closingsOf(closing);
    // A result that is adopted late may hold a row that was written off meanwhile. The match then counts.
    if (closing.some(({ id }) => !this.#open.has(id) && closings.get(id)?.[2] !== 'written-off'))
      itemsError(`the result of period ${period} with ${counterparty} reconciles a row that is not open`);

    const theirItem = this.#theirItemsOf(outcome, pair);
    const findings = findingsOf(this.rules, outcome, theirItem);
    let reconciled = addReconciled(this.rules, pair.reconciled, divideRows(this.rules, outcome).reconciled);
    for (const action of outcome.manual) {
      this.#markDone(counterparty, action);
      const reversed =
        action.type === 'reversal' && this.#takeManualMatch(this.#manualMatches, counterparty, action);
      if (!reversed) continue;
      const { ours, theirs } = reversed;
      reconciled = addReconciled(
        this.rules,
        reconciled,
        { ours: ours.map((row) => row.values), theirs },
        -1n,
      );
      findings.push(...this.#reopen(reversed));
    }
    for (const match of reconciling.filter(({ kind }) => kind === 'manual')) {
      const ours = match[side].map((index) => ownRows[index]!);
      const theirs = match[otherSide(side)].map((index) => theirItem(index).values);
      const since = oldest(
        ours.flatMap(({ id }) => this.#open.get(id) ?? []),
        period,
      );
      this.#manualMatches.push({ counterparty, ours, theirs, since, period });
    }
    for (const row of closing) this.#close(row, 'matched');
    this.#pairs.set(counterparty, { period, findings, reconciled });
  }

  /** Returns a function that dates the counterparty's rows: each is as old as an equal row of the last result. */
  #theirItemsOf({ period, side, rows }: PairOutcome, last: PairState): (index: number) => TheirItem {
    const seen = new Map<string, number[]>();
    for (const { values, since } of last.findings.flatMap(({ theirs }) => theirs)) {
      const text = rowText(values);
      if (!seen.get(text)?.push(since)) seen.set(text, [since]);
    }
    for (const periods of seen.values()) periods.sort((a, b) => b - a);
    return (index) => {
      const values = sharedRow(this.rules, rows[otherSide(side)][index]!, side);
      return { values, since: seen.get(rowText(values))?.pop() ?? period };
    };
  }

  #markDone(counterparty: string, action: ManualAction): void {
    const contents = contentsOf(action);
    const index = this.#offered.findIndex(
      (each) =>
        each.counterparty === counterparty &&
        each.action.type === action.type &&
        contentsOf(each.action) === contents,
    );
    if (index >= 0) this.#done.add(this.#offered.splice(index, 1)[0]!.id);
  }

  /** Opens the rows of a reversed match at their old age, and returns them as unpaired. */
  #reopen({ ours, theirs, since }: ManualMatch): Finding[] {
    for (const row of ours) {
      this.#open.set(row.id, { ...(this.#changed.get(row.id) ?? row), since });
      this.#changed.delete(row.id);
    }
    return singleFindings(
      'unpaired',
      ours.map(({ id }) => id),
      theirs.map((values) => ({ values, since })),
    );
  }

  /** The manual matches that are in force, oldest first. */
  get manualMatches(): readonly ManualMatch[] {
    return this.#manualMatches;
  }

  /** The ids of the approvals that have taken effect. */
  get done(): ReadonlySet<string> {
    return this.#done;
  }

  /**
   * Returns all breaks. Every open row of this bank is in exactly one. A counterparty's rows are those of the last
   * confirmed result.
   */
  breaks(members: readonly string[]): ItemBreak[] {
    const breaks: ItemBreak[] = [];
    const unlisted = new Map(this.#open);
    for (const [counterparty, { period, findings }] of this.#pairs)
      for (const { kind, differences, theirs, ours: ids } of findings) {
        const ours = ids
          .flatMap((id) => this.#open.get(id) ?? [])
          .filter((row) => row.counterparty === counterparty);
        if (ours.length + theirs.length === 0) continue;
        for (const { id } of ours) unlisted.delete(id);
        const isWhole = ours.length === ids.length;
        breaks.push({
          kind: isWhole ? kind : 'unpaired',
          counterparty,
          ours,
          theirs: theirs.map(({ values }) => values),
          differences: isWhole ? differences : [],
          since: oldest([...ours, ...theirs], period),
        });
      }
    const list = (kind: ItemBreak['kind'], item: Item): void => {
      const { counterparty, since } = item;
      breaks.push({ kind, counterparty, ours: [item], theirs: [], differences: [], since });
    };
    const others = new Set(members.filter((member) => member !== this.bank));
    for (const item of unlisted.values())
      list(others.has(item.counterparty) ? 'unconfirmed' : 'outside', item);
    for (const item of this.#changed.values()) list('changed', item);
    return breaks;
  }

  /**
   * Returns the balance proofs for each counterparty with which a result has been confirmed. The counterparty's
   * balance is that of the last such result.
   * @param today the day, since 1970-01-01, on which ages are taken
   */
  balances(today: bigint): Map<string, BalanceProof[]> {
    const own = new Map([...this.#pairs.keys()].map((name) => [name, [] as SharedRow[]]));
    for (const { counterparty, values } of this.#open.values()) own.get(counterparty)?.push(values);
    return new Map(
      [...this.#pairs].map(([name, { findings, reconciled }]) => {
        const theirs = findings.flatMap((finding) => finding.theirs.map(({ values }) => values));
        return [name, proveBalances(this.rules, reconciled, { ours: own.get(name)!, theirs }, today)];
      }),
    );
  }
}

const oldest = (items: readonly { readonly since: number }[], latest: number): number =>
  items.reduce((least, { since }) => Math.min(least, since), latest);

/** Gives each row an id from its values and its number among equal rows, and with `onlyNew` from the whole export. */
function identifyByContents(rows: readonly BookRow[], onlyNew: boolean): BookRow[] {
  const digests = rows.map(({ counterparty, values }) => digestOf(rowText([counterparty, ...values])));
  const batch = onlyNew ? `-${digestOf([...digests].sort().join('')).slice(0, 16)}` : '';
  const counts = new Map<string, number>();
  return rows.map((row, index) => {
    const digest = digests[index]!;
    counts.set(digest, (counts.get(digest) ?? 0) + 1);
    return { ...row, id: `${digest}${batch}-${counts.get(digest)}` };
  });
}

const singleFindings = (kind: Finding['kind'], ours: string[], theirs: TheirItem[]): Finding[] => [
  ...ours.map((id) => ({ kind, differences: [], ours: [id], theirs: [] })),
  ...theirs.map((item) => ({ kind, differences: [], ours: [], theirs: [item] })),
];

function findingsOf(
  rules: MatchingRules,
  { side, ownRows, matches }: PairOutcome,
  theirItem: (index: number) => TheirItem,
): Finding[] {
  const ours = (indexes: BothSides<readonly number[]>) => indexes[side].map((index) => ownRows[index]!.id);
  const theirs = (indexes: BothSides<readonly number[]>) => indexes[otherSide(side)].map(theirItem);
  const paired = matches.matches.filter(({ kind }) => kind === 'with-differences');
  return [
    ...paired.map(
      (match): Finding => ({
        kind: 'with-differences',
        differences: ownFields(rules, match.differences, side),
        ours: ours(match),
        theirs: theirs(match),
      }),
    ),
    ...(['ambiguous', 'unpaired'] as const).flatMap((kind) =>
      singleFindings(kind, ours(matches[kind]), theirs(matches[kind])),
    ),
  ];
}
