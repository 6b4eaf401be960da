/** The part of a book that faces one counterparty. */

import { countOccurrences, takeOccurrence } from '../../../data/maps.js';
import type { MatchingRules } from '../../../data/matching-rules/rules.js';
import { addReconciled, type BalanceProof, counterpartySign, proveBalances } from '../balance-proof.js';
import { leavesOf } from '../matcher/candidates.js';
import { findOffsets } from '../matcher/preparation.js';
import {
  actionRows,
  append,
  contentsOf,
  otherSide,
  pairedRows,
  pick,
  RowLocator,
  rowText,
  type Side,
  valuesOf,
} from '../rows.js';
import type {
  BookRow,
  BothSides,
  DissolvedMatch,
  ManualMatch,
  MatchName,
  PairInput,
  PairOutcome,
  PeriodTerms,
  ReconciledTotal,
  Restrictions,
  Withdrawal,
} from '../types.js';
import { byOrder, isSameRow } from './import.js';
import type { BookStore, Table } from './store.js';
import type {
  Approval,
  BookBalance,
  Clearing,
  Item,
  ItemBreak,
  Proposal,
  RowsOfPair,
  StandingMatch,
} from './types.js';

/** A live row that is not open, with the match or the id of the clearing that has closed it. */
export interface ClosedRow {
  readonly item: Item;
  readonly by: MatchName | string;
}

/** Rows that the last result left open. `seen` has the day on which each of the counterparty's first appeared. */
interface Finding extends RowsOfPair, Pick<ItemBreak, 'kind' | 'differences'> {
  readonly seen: readonly number[];
}

/** The facts that the pair's last co-signed result has left. */
interface LastResult {
  readonly findings: readonly Finding[];
  readonly proposals: readonly Proposal[];
  readonly requested: readonly MatchName[];
  readonly restrictions: Restrictions;
  readonly agreed: readonly ReconciledTotal[];
}

/** The state of a pair's restart. */
export interface Restart {
  /** The id of this bank's approval, if there is one that has not taken effect. */
  readonly approval: string | null;
  /** Whether the book has taken in a complete export since that approval. */
  readonly isComplete: boolean;
  /** Whether the book has given up its matches, so that nothing but a restart can follow. */
  readonly isNeeded: boolean;
}

const NO_RESULT: LastResult = {
  findings: [],
  proposals: [],
  requested: [],
  restrictions: { undone: [], ceilings: new Map() },
  agreed: [],
};
const NO_RESTART: Restart = { approval: null, isComplete: false, isNeeded: false };

const keyOf = ({ period, leaf }: MatchName): string => `${period}/${leaf}`;
const nameOf = ({ period, leaf }: MatchName): MatchName => ({ period, leaf });
const byName = (a: MatchName, b: MatchName): number => a.period - b.period || a.leaf - b.leaf;

function* standingMatches(rules: MatchingRules, outcome: PairOutcome): Generator<[string, StandingMatch]> {
  const { period, days, side } = outcome;
  const day = days[side];
  const theirDay = days[otherSide(side)];
  for (const [leaf, match] of leavesOf(outcome.matches)) {
    const { kind, pass } = match;
    const { counterparty, ours, theirs } = pairedRows(rules, outcome, match);
    const standing = { period, leaf, day, theirDay, kind, pass, counterparty, ours, theirs };
    yield [keyOf(standing), standing];
  }
}

/** @param live the open item of each of the outcome's own rows, or null if the row has changed */
function* closedRows(outcome: PairOutcome, live: readonly (Item | null)[]): Generator<[string, ClosedRow]> {
  for (const [leaf, match] of leavesOf(outcome.matches))
    for (const item of match[outcome.side].flatMap((index) => live[index] ?? []))
      yield [item.id, { item, by: { period: outcome.period, leaf } }];
}

/**
 * Every live row is either open or closed. A standing match keeps its rows as they were offered, so it may also hold a
 * row that is no longer live. Such a match is due for withdrawal.
 */
export class PairBook {
  readonly open: Table<Item>;
  readonly matches: Table<StandingMatch>;
  readonly clearings: Table<Clearing>;
  /** The closed rows of the whole book, because an amendment may change a row's counterparty. */
  readonly #closed: Table<ClosedRow>;
  readonly #due: Table<Withdrawal>;
  /** The approved manual matches and rejections whose rows are still open. */
  readonly #decisions: Table<Extract<Approval, { rows: ManualMatch }>>;
  readonly #results: Table<LastResult>;
  readonly #restarts: Table<Restart>;

  constructor(
    private readonly rules: MatchingRules,
    readonly counterparty: string,
    readonly side: Side,
    store: BookStore,
  ) {
    this.open = store.table(`open/${counterparty}`, 'resident');
    this.matches = store.table(`matches/${counterparty}`);
    this.clearings = store.table(`clearings/${counterparty}`, 'resident');
    this.#due = store.table(`due/${counterparty}`);
    this.#decisions = store.table(`decisions/${counterparty}`);
    this.#closed = store.table('closed');
    this.#results = store.table('last', 'resident');
    this.#restarts = store.table('restarts');
  }

  get #last(): LastResult {
    return this.#results.get(this.counterparty) ?? NO_RESULT;
  }

  /** A new list of the open rows, in no particular order. */
  get openRows(): Item[] {
    return [...this.open.values()];
  }

  get restart(): Restart {
    return this.#restarts.get(this.counterparty) ?? NO_RESTART;
  }

  updateRestart(changes: Partial<Restart>): void {
    this.#restarts.set(this.counterparty, { ...this.restart, ...changes });
  }

  /** Returns the standing match with this name, if there is one. */
  match(name: MatchName): StandingMatch | undefined {
    return this.matches.get(keyOf(name));
  }

  /** Takes a live row out of the book, and with it whatever has closed it. */
  remove(id: string): void {
    const by = this.#closed.get(id)?.by;
    if (typeof by === 'string') this.#reopen(by, false);
    else if (by) this.#withdraw(by, false);
    this.#closed.delete(id);
    this.open.delete(id);
  }

  /** Closes each open booking with its open reversal. */
  offset(day: number): void {
    for (const items of this.#offsetsAmong(this.openRows)) this.#clear('offset', items, day);
  }

  #offsetsAmong(rows: readonly Item[]): Item[][] {
    const items = rows.filter(({ mayNotOffset }) => !mayNotOffset).sort(byOrder);
    const pairs = findOffsets(this.rules, valuesOf(items)).map((indexes) => pick(items, indexes));
    // Anybody can put a reference on a payment, so in a statement only the bank's mark shows a reversal.
    return pairs.filter(([a, b]) => a!.isReversal || b!.isReversal !== false);
  }

  approve(approval: Approval, day: number): void {
    if (approval.type === 'restart') this.updateRestart({ approval: approval.id, isComplete: false });
    else if (approval.type === 'reopen') this.#reopen(approval.clearing, true);
    else if (approval.type === 'unmatch') {
      // Consent to the counterparty's withdrawal must not keep its corrected rows from matching.
      const isConsent = this.#last.requested.some((each) => byName(each, approval) === 0);
      if (this.match(approval)) this.#withdraw(approval, !isConsent);
    } else if (approval.type === 'write-off') {
      const items = this.#stillOpen(approval.ours);
      if (items.length > 0 && items.length === approval.ours.length) this.#clear('writtenOff', items, day);
    } else this.#decisions.set(approval.id, approval);
  }

  /** Returns whether an approved manual match or restart waits for the counterparty's approval. */
  isWaiting(id: string): boolean {
    return this.#decisions.get(id)?.type === 'match' || this.restart.approval === id;
  }

  /** Takes back an approval that waits. A result that this bank has already prepared with it may still take effect. */
  revoke(id: string): void {
    if (this.restart.approval === id) this.updateRestart({ approval: null, isComplete: false });
    this.#decisions.delete(id);
  }

  /** Returns the withdrawals for the next period. The newest come first, because old ones may wait for consent. */
  withdrawals(): Withdrawal[] {
    return [...this.#due.values()].sort((a, b) => byName(b, a)).slice(0, this.rules.withdrawals.maxPerPeriod);
  }

  /** Returns this bank's input for a period. It changes nothing, and both banks derive the same withdrawals. */
  offer(terms: PeriodTerms): PairInput {
    const last = terms.isRestart ? NO_RESULT : this.#last;
    const weighed = this.#weighWithdrawals(terms);
    const { withdrawn } = weighed;
    const freed = terms.isRestart ? [...this.matches.values()] : withdrawn.map((each) => this.match(each)!);
    // The new version of a row waits while the old one stands, or the pair would count it twice.
    const ending = new Set(freed.map(keyOf));
    const remaining = [...this.#due.values()].filter((each) => !ending.has(keyOf(each)));
    const waiting = remaining.flatMap((each) => this.match(each)!.ours);
    const open = this.openRows.concat(freed.flatMap((match) => this.#liveRowsOf(match)));
    // `apply` offsets these rows. If they were offered, the counterparty would keep them as breaks.
    const offsetting = freed.length > 0 ? this.#offsetsAmong(open).flat() : [];
    const held = new Set([...waiting, ...offsetting].map(({ id }) => id));
    const gone = {
      ours: withdrawn.flatMap(({ first }) => first),
      theirs: withdrawn.flatMap(({ second }) => second),
    };
    return {
      rows: open.filter(({ id }) => !held.has(id)).sort(byOrder),
      manual: [...this.#decisions.values()].flatMap(({ type, rows }) => (type === 'match' ? [rows] : [])),
      ...weighed,
      restrictions: last.restrictions,
      agreed: addReconciled(this.rules, last.agreed, gone, -1n),
    };
  }

  /** Applies the pair's next co-signed result. */
  apply(outcome: PairOutcome): void {
    const { days, isRestart, requested, restrictions, agreed } = outcome;
    const ended = isRestart ? [...this.matches.values()] : outcome.withdrawn.map((each) => this.match(each)!);
    for (const match of ended) {
      for (const item of this.#liveRowsOf(match)) this.#moveToOpen(item);
      this.matches.delete(keyOf(match));
      this.#due.delete(keyOf(match));
    }
    if (ended.length > 0) this.offset(days[this.side]);
    const findings = this.#findingsOf(outcome);
    this.#addMatches(outcome);
    const proposals = outcome.matches.proposals.map(({ pass, reason, ...indexes }) => ({
      ...pairedRows(this.rules, outcome, indexes),
      pass,
      reason,
    }));
    this.#results.set(this.counterparty, { findings, proposals, requested, restrictions, agreed });
    this.#expireDecisions(outcome, findings);
    if (isRestart) this.#restarts.delete(this.counterparty);
  }

  #addMatches(outcome: PairOutcome): void {
    const { period, side, ownRows } = outcome;
    // An export or a write-off may have come between the offer and the last signature.
    const live = ownRows.map((row) => this.#openItem(row));
    for (const [leaf, match] of leavesOf(outcome.matches))
      for (const index of match[side]) {
        if (live[index]) this.open.delete(live[index].id);
        else this.#withdraw({ period, leaf }, false);
      }
    this.matches.setAll(standingMatches(this.rules, outcome));
    this.#closed.setAll(closedRows(outcome, live));
  }

  /** Forgets all rows. The caller clears the closed ones. */
  reset(): void {
    for (const table of [this.open, this.matches, this.clearings, this.#due, this.#decisions]) table.clear();
    this.#results.delete(this.counterparty);
    this.updateRestart({ isNeeded: true });
  }

  /** Returns the breaks. Every open row is in exactly one. The counterparty's rows are those of the last result. */
  breaks(isMember: boolean): ItemBreak[] {
    const { counterparty } = this;
    const { findings, requested } = this.#last;
    const breaks: ItemBreak[] = [];
    const addMatch = (kind: ItemBreak['kind'], name: MatchName): void => {
      const { ours, theirs, day } = this.match(name)!;
      breaks.push({ kind, counterparty, ours, theirs, differences: [], since: day, match: nameOf(name) });
    };
    for (const name of [...this.#due.values()].sort(byName)) addMatch('withdrawing', name);
    for (const name of requested) if (!this.#due.get(keyOf(name))) addMatch('withdrawal-requested', name);
    const unlisted = new Map(this.openRows.sort(byOrder).map((item) => [item.id, item]));
    for (const { seen, ...finding } of isMember ? findings : []) {
      const ours = this.#stillOpen(finding.ours, unlisted);
      if (ours.length + finding.theirs.length === 0) continue;
      for (const { id } of ours) unlisted.delete(id);
      const since = [...seen, ...ours.map((item) => item.since)].reduce((a, b) => Math.min(a, b));
      const isWhole = ours.length === finding.ours.length;
      breaks.push({ ...finding, ours, since, ...(!isWhole && { kind: 'unpaired', differences: [] }) });
    }
    const kind = isMember ? 'unconfirmed' : 'outside';
    for (const item of unlisted.values())
      breaks.push({ kind, counterparty, ours: [item], theirs: [], differences: [], since: item.since });
    return breaks;
  }

  /** Returns the proposals of the last result whose rows are unchanged, and that nobody here has rejected. */
  proposals(): Proposal[] {
    const decided = new Map([...this.#decisions.values()].map(({ type, rows }) => [contentsOf(rows), type]));
    return this.#last.proposals.flatMap((proposal) => {
      const ours = this.#stillOpen(proposal.ours);
      const decision =
        decided.size > 0 && decided.get(contentsOf(actionRows(this.rules, this.side, proposal)));
      const isOpen = ours.length === proposal.ours.length && decision !== 'reject';
      return isOpen ? [{ ...proposal, ours }] : [];
    });
  }

  /** Returns the parts of the book for each account and currency. */
  balances(): BookBalance[] {
    const clearings = [...this.clearings.values()];
    const totalsOf = (rows: readonly BookRow[]) => addReconciled(this.rules, [], { ours: valuesOf(rows) });
    const cleared = (wanted: Clearing['kind']) =>
      totalsOf(clearings.flatMap(({ kind, ours }) => (kind === wanted ? ours : [])));
    const outdated = [...this.#due.values()].flatMap((name) =>
      this.match(name)!.ours.filter(({ id }) => !this.#closedBy(name, id)),
    );
    const parts = {
      matched: this.#matched(this.#last),
      open: totalsOf(this.openRows),
      offset: cleared('offset'),
      writtenOff: cleared('writtenOff'),
      outdated: totalsOf(outdated),
    };
    const zero = { book: 0n, matched: 0n, open: 0n, offset: 0n, writtenOff: 0n, outdated: 0n };
    const balances = new Map<string, BookBalance>();
    for (const [part, totals] of Object.entries(parts))
      for (const { account, currency, ours } of totals) {
        const key = rowText([account, currency]);
        const known = balances.get(key) ?? { counterparty: this.counterparty, account, currency, ...zero };
        balances.set(key, { ...known, [part]: ours, book: known.book + (part === 'outdated' ? 0n : ours) });
      }
    return [...balances.keys()].sort().map((key) => balances.get(key)!);
  }

  /** Returns the balance proofs against the counterparty's rows of the last result, or null if there is no result. */
  proofs(): BalanceProof[] | null {
    const last = this.#results.get(this.counterparty);
    if (!last) return null;
    return proveBalances(this.rules, this.#matched(last), {
      ours: valuesOf(this.openRows),
      theirs: last.findings.flatMap(({ theirs }) => theirs),
    });
  }

  /** Returns the totals of the standing matches in this bank's orientation. */
  #matched({ agreed }: LastResult): readonly ReconciledTotal[] {
    if (this.side === 'first') return agreed;
    const sign = counterpartySign(this.rules);
    return agreed.map((each) => ({ ...each, ours: sign * each.theirs, theirs: sign * each.ours }));
  }

  /**
   * Decides which withdrawals take effect. Each bank takes the age of a match by its own days. So a counterparty that
   * states false days can neither make this bank's withdrawal late, nor its own late one timely.
   */
  #weighWithdrawals({ withdrawals, days, isRestart }: PeriodTerms) {
    const { maxPerPeriod, maxAgeDays } = this.rules.withdrawals;
    const listOf = (side: Side) =>
      new Map(withdrawals[side].slice(0, isRestart ? 0 : maxPerPeriod).map((each) => [keyOf(each), each]));
    const ours = listOf(this.side);
    const theirs = listOf(otherSide(this.side));
    const withdrawn: DissolvedMatch[] = [];
    const requested: MatchName[] = [];
    let unknown = 0;
    let isDisputed = false;
    const isOld = (side: Side, since: number) => maxAgeDays !== null && days[side] - since > maxAgeDays;
    for (const key of new Set([...ours.keys(), ...theirs.keys()])) {
      const match = this.matches.get(key);
      if (!match) {
        unknown++;
        continue;
      }
      const by = !theirs.has(key) ? 'us' : ours.has(key) ? 'both' : 'them';
      const isOldTo = {
        us: isOld(this.side, match.day),
        them: isOld(otherSide(this.side), match.theirDay),
        both: false,
      };
      if (isOldTo[by] && by === 'them') requested.push(nameOf(match));
      if (isOldTo[by]) continue;
      isDisputed ||= by !== 'both' && (isOldTo.us || isOldTo.them);
      const byHand = [ours, theirs].some((list) => list.get(key)?.byHand);
      const { kind, pass } = match;
      const rows = actionRows(this.rules, this.side, match);
      withdrawn.push({ ...nameOf(match), ...rows, kind, pass, by, byHand });
    }
    return { withdrawn: withdrawn.sort(byName), requested, unknown, isDisputed };
  }

  #withdraw(name: MatchName, byHand: boolean): void {
    if (byHand || !this.#due.get(keyOf(name))) this.#due.set(keyOf(name), { ...nameOf(name), byHand });
  }

  /** Returns the live row with this id, if this match of this pair is what closes it. */
  #closedBy(name: MatchName, id: string): Item | null {
    const { item, by } = this.#closed.get(id) ?? {};
    const isOwn =
      typeof by === 'object' && byName(by, name) === 0 && item!.counterparty === this.counterparty;
    return isOwn ? item! : null;
  }

  #liveRowsOf(match: StandingMatch): Item[] {
    return match.ours.flatMap(({ id }) => this.#closedBy(match, id) ?? []);
  }

  /** Returns the open item that is still as this row is, or null. */
  #openItem(row: BookRow, open: Pick<Table<Item>, 'get'> = this.open): Item | null {
    const item = open.get(row.id);
    return item && isSameRow(this.rules, item, row) ? item : null;
  }

  #stillOpen(rows: readonly BookRow[], open?: Map<string, Item>): Item[] {
    return rows.flatMap((row) => this.#openItem(row, open) ?? []);
  }

  #moveToOpen(item: Item): void {
    this.#closed.delete(item.id);
    this.open.set(item.id, item);
  }

  #clear(kind: Clearing['kind'], ours: readonly Item[], day: number): void {
    const { id } = ours[0]!;
    this.clearings.set(id, { id, kind, counterparty: this.counterparty, day, ours });
    for (const item of ours) {
      this.open.delete(item.id);
      this.#closed.set(item.id, { item, by: id });
    }
  }

  #reopen(clearing: string, byHand: boolean): void {
    for (const item of this.clearings.get(clearing)?.ours ?? [])
      this.#moveToOpen(byHand ? { ...item, mayNotOffset: true } : item);
    this.clearings.delete(clearing);
  }

  /** Returns what a result leaves open. A row of the counterparty is as old as an equal one of the last result. */
  #findingsOf(outcome: PairOutcome): Finding[] {
    const days = new Map<string, number[]>();
    for (const { theirs, seen } of this.#last.findings)
      for (const [i, text] of theirs.map(rowText).entries()) append(days, text, seen[i]!);
    for (const each of days.values()) each.sort((a, b) => b - a);
    const findingOf = (
      kind: Finding['kind'],
      indexes: BothSides<readonly number[]>,
      differences: readonly number[] = [],
    ): Finding => {
      const rows = pairedRows(this.rules, outcome, { ...indexes, differences });
      const seen = rows.theirs.map((row) => days.get(rowText(row))?.pop() ?? outcome.days[this.side]);
      return { ...rows, kind, seen };
    };
    const { matches } = outcome;
    const paired = matches.matches.filter(({ kind }) => kind === 'with-differences');
    const alone = (kind: 'ambiguous' | 'unpaired', side: Side): Finding[] =>
      matches[kind][side].map((index) => findingOf(kind, { first: [], second: [], [side]: [index] }));
    return [
      ...paired.map((match) => findingOf('with-differences', match, match.differences)),
      ...(['ambiguous', 'unpaired'] as const).flatMap((kind) => [
        ...alone(kind, this.side),
        ...alone(kind, otherSide(this.side)),
      ]),
    ];
  }

  /** Drops the decisions that have taken effect, or whose rows are gone, so that none applies to equal rows later. */
  #expireDecisions({ manual }: PairOutcome, findings: readonly Finding[]): void {
    const decisions = [...this.#decisions.values()];
    if (decisions.length === 0) return;
    const done = countOccurrences(manual.map(contentsOf));
    const open = { ours: this.openRows, theirs: findings.flatMap(({ theirs }) => theirs) };
    const locator = new RowLocator(actionRows(this.rules, this.side, open));
    for (const { id, type, rows } of decisions) {
      const isDone = type === 'match' && takeOccurrence(done, contentsOf(rows));
      if (isDone || !locator.hasAll(rows)) this.#decisions.delete(id);
    }
  }
}
