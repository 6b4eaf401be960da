/** The page of one party's period. Its size is bounded, whatever a counterparty sends. */

import { groupBy } from '../../data/maps.js';
import { formatDay } from '../../data/schema/date.js';
import type { Value } from '../../data/schema/value.js';
import { type Figure, figureMarkup } from '../../report/html/figures.js';
import { tileList } from '../../report/html/first-screen.js';
import { bulletList, type Html, html } from '../../report/html/html.js';
import { pageShell, type Section } from '../../report/html/page-shell.js';
import { type ColumnHead, dataTable, decimalCell, numberCell, rowsWithin } from '../../report/html/table.js';
import { counted, grouped, groupedText } from '../../report/text/numbers.js';
import { clipped } from '../../report/text/printable.js';
import { toleratedSums } from '../core/balance-proof.js';
import type { Proposal } from '../core/book/types.js';
import type { BookRow } from '../core/types.js';
import { balanceSection } from './balance-section.js';
import { ALONE, FACING, rateText, sumOf } from './counts.js';
import {
  breakStatus,
  differenceText,
  hasAges,
  MEANINGS,
  maskedAmount,
  maskedCell,
  maskedRole,
  type PairedRows,
  type PartyFindings,
} from './party-period.js';
import { agesFigure, counterpartiesFigure, passesFigure } from './rates.js';
import { MARKS, reasonText, VERDICT_WORDS } from './verdict-words.js';

/** The size limit of the table rows for one kind of break, and for the proposals, in characters of HTML. */
const MAX_MARKUP = 300_000;
/** The most rows of one side of a group that are shown. */
const MAX_GROUP = 8;
/** The most reasons for the verdict, and the most currencies with tolerated differences, that are shown. */
const MAX_LISTED = 10;
/** The most characters of a value that are shown. */
const MAX_TEXT = 80;

const UNSIGNED_NOTE = 'One process read the files of all parties, so nobody has signed this result.';

/** The reason for each kind of proposal, in words. */
const REASONS: Readonly<Record<Proposal['reason'], string>> = {
  pass: 'the rules are not sure',
  worse: 'worse than the withdrawn match',
  typo: 'a likely typo',
  'same-amount': 'the same amount',
  sum: 'the amounts add up',
};

/** Renders the HTML page of a party's period. */
export function partyPage(findings: PartyFindings): string {
  const { schema, book, today, notices = [] } = findings;
  const passes = passesFigure(findings);
  const counterparties = counterpartiesFigure(findings);
  const ages = agesFigure(findings);
  const plot = (id: string, title: string, figure: Figure | null): Section[] =>
    figure ? [{ id, title, content: figureMarkup(figure, true) }] : [];
  const sections: Section[] = [
    ...plot('passes', 'Match rate by pass', passes),
    ...plot('counterparties', 'Match rate by counterparty', counterparties),
    { id: 'open', title: 'Breaks', content: breaksSection(findings) },
    { id: 'proposals', title: 'Proposals', content: proposalsSection(findings) },
    ...plot('ages', `Ages on ${formatDay(today)}`, ages),
    { id: 'balances', title: 'Balance proof', content: balanceSection(findings) },
    ...(notices.length > 0 ? [{ id: 'notices', title: 'Notices', content: bulletList(notices) }] : []),
  ];
  const title = `${schema.name}: ${book.bank}`;
  const verdict = VERDICT_WORDS[findings.verdict];
  const first = html`<div class="title"><h1>${title}</h1><p class="verdict ${verdict.tone}">${MARKS[verdict.tone]} ${verdict.title}</p></div>${overview(findings)}`;
  return pageShell({ title, first, sections, figures: [passes, counterparties, ages] });
}

function overview(findings: PartyFindings): Html {
  const { rules, book, members, period, outcomes, reasons } = findings;
  const { rows } = findings.counts;
  const others = members.filter((member) => member !== book.bank);
  const total = rows.sum(...FACING);
  const reconciled = rows.sum('reconciled');
  const status = rules.statuses ? ` (${rules.statuses.reconciled})` : '';
  const tiles: [string, string][] = [
    [
      rateText(reconciled, total),
      `reconciled${status}: ${grouped(reconciled)} of our ${counted(total, 'row')}`,
    ],
    [grouped(rows.sum('with-differences')), 'paired, but with differences'],
    [grouped(rows.sum(...ALONE)), 'of our rows without a partner'],
    [grouped(rows.sum('theirs')), 'of their rows without a partner'],
  ];
  const withdrawn = sumOf(outcomes, (each) => each.withdrawn.length);
  const unknown = sumOf(outcomes, (each) => each.unknown);
  if (withdrawn > 0) tiles.push([grouped(withdrawn), 'withdrawn: see withdrawn.csv']);
  if (unknown > 0) tiles.push([grouped(unknown), 'of their withdrawals named no match, and were ignored']);
  for (const [currency, sum] of [...toleratedSums(rules, outcomes)].slice(0, MAX_LISTED)) {
    const unit = clipped(maskedRole(rules, rules.currency, String(currency ?? '')), MAX_TEXT);
    tiles.push([groupedText(maskedAmount(rules, sum, currency)), `${unit} in tolerated differences`]);
  }
  const why = reasons.slice(0, MAX_LISTED).map((reason) => reasonText(rules, reason));
  if (why.length < reasons.length) why.push(`and ${counted(reasons.length - why.length, 'more reason')}`);
  return html`${why.length > 0 ? bulletList(why) : html`<p>No breaks.</p>`}
<p class="soft">The rows of ${book.bank} against those of ${others.length === 1 ? others[0]! : `${others.length} other members`}. Their rows are shown as ${book.bank} would book them.</p>
<p class="soft">Matching is experimental. ${period === null ? UNSIGNED_NOTE : `Reading ${period}. The files pair-….json are its co-signed results.`}</p>${tileList(tiles)}`;
}

/** Returns whether a value needs no mention: it is empty, the counterparty, or of the party's only account. */
function isImplied({ rules, proofs }: PartyFindings, field: number, value: Value): boolean {
  if (value === null || field === rules.counterparty) return true;
  const role = field === rules.account ? 'account' : field === rules.currency ? 'currency' : null;
  return role !== null && proofs.length === 1 && proofs[0]![role] === String(value);
}

type ShownRow = Pick<BookRow, 'values' | 'line'>;

/** Renders one party's rows as a list of fields, with those that differ marked. */
function sideCell(findings: PartyFindings, rows: readonly ShownRow[], marked: readonly number[]): Html {
  const { rules } = findings;
  const items = rows.slice(0, MAX_GROUP).map(({ values: row, line }) => {
    const parts = rules.fields.flatMap(({ name }, field) => {
      const isMarked = marked.includes(field);
      if (!isMarked && isImplied(findings, field, row[field]!)) return [];
      const text = clipped(maskedCell(rules, row, field), MAX_TEXT) || '(empty)';
      const value = field === rules.amount ? groupedText(text) : text;
      return html`<span><i>${name}</i> ${isMarked ? html`<mark>${value}</mark>` : value}</span> `;
    });
    return html`<li>${parts}${line ? html`<span><i>line</i> ${line}</span>` : []}</li>`;
  });
  const rest = rows.length - items.length;
  if (rows.length === 0) return html`<td></td>`;
  return html`<td><ul class="sides rows">${items}${rest > 0 ? html`<li>and ${grouped(rest)} more</li>` : []}</ul></td>`;
}

/** Renders the cells of some entries with rows of both parties, and their heads. */
function pairedColumns(findings: PartyFindings, entries: readonly PairedRows[]) {
  const { rules, members } = findings;
  const hasName = members.length > 2 || entries.some(({ counterparty }) => !members.includes(counterparty));
  const heads: ColumnHead[] = [...(hasName ? ['With'] : []), 'Ours', 'Theirs', ['Difference']];
  const cellsOf = (paired: PairedRows): Html => {
    const { counterparty, ours, theirs, differences } = paired;
    const name = clipped(maskedRole(rules, rules.counterparty, counterparty), MAX_TEXT);
    const theirRows = theirs.map((values) => ({ values }));
    return html`${hasName ? html`<td>${name}</td>` : []}${sideCell(findings, ours, differences)}${sideCell(findings, theirRows, differences)}${decimalCell(differenceText(rules, paired))}`;
  };
  return { heads, cellsOf };
}

/** Renders entries one at a time, so that only those are rendered that fit on the page. */
function* rendered<T>(entries: readonly T[], render: (entry: T) => Html): Generator<Html> {
  for (const entry of entries) yield render(entry);
}

function breaksSection(findings: PartyFindings): Html {
  const { rules, breaks } = findings;
  if (breaks.length === 0) return html`<p>None.</p>`;
  const paired = pairedColumns(findings, breaks);
  const groups = groupBy(breaks, ({ kind }) => kind);
  const rowOf = (each: (typeof breaks)[number]): Html =>
    html`<tr data-state="${each.kind}"><td class="word">${each.kind}</td>${rules.statuses ? html`<td>${breakStatus(rules, each.kind)}</td>` : []}${paired.cellsOf(each)}${each.age === null ? [] : numberCell(each.age)}</tr>`;
  const rows = [...groups.values()].flatMap((all) => rowsWithin(MAX_MARKUP, rendered(all, rowOf)));
  const heads: ColumnHead[] = ['Kind', ...(rules.statuses ? ['Status'] : []), ...paired.heads];
  if (hasAges(rules)) heads.push(['Days']);
  const cut = html`<p class="soft">These are the ${grouped(rows.length)} ${hasAges(rules) ? 'oldest' : 'largest'} of their kinds. breaks.csv has all ${grouped(breaks.length)}.</p>`;
  return html`<ul class="soft plain">${[...groups].map(([kind, all]) => html`<li><b>${grouped(all.length)} ${kind}</b>: ${MEANINGS[kind]}</li>`)}</ul>
<form class="search" role="search" data-searches="breaks" hidden>
<label>Search the breaks <input type="search" autocomplete="off" spellcheck="false"></label>
<label>Kind <select><option value="">all</option>${[...groups.keys()].map((kind) => html`<option>${kind}</option>`)}</select></label>
<output role="status" aria-live="polite"></output>
</form>
${dataTable(heads, rows, 'Breaks', { id: 'breaks', isLong: true, stacks: true })}${rows.length < breaks.length ? cut : []}`;
}

function proposalsSection(findings: PartyFindings): Html {
  const { proposals, outcomes } = findings;
  const limit = outcomes.every(({ matches }) => matches.hasAllProposals)
    ? ''
    : ' The search stopped at its limit, so there may be more.';
  if (proposals.length === 0) return html`<p>None.${limit}</p>`;
  const { heads, cellsOf } = pairedColumns(findings, proposals);
  const rowOf = (each: Proposal): Html => html`<tr><td>${REASONS[each.reason]}</td>${cellsOf(each)}</tr>`;
  const rows = rowsWithin(MAX_MARKUP, rendered(proposals, rowOf));
  const cut = rows.length < proposals.length ? ` proposals.csv has all ${grouped(proposals.length)}.` : '';
  return html`${dataTable(['Why', ...heads], rows, 'Proposals', { isLong: true, stacks: true })}
<p class="soft">These open rows may belong together. They stay among the breaks until a person confirms them.${cut}${limit}</p>`;
}
