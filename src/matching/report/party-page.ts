/** The page of one party's period. Its size is bounded, whatever a counterparty sends. */

import { formatDay } from '../../data/schema/date.js';
import type { Value } from '../../data/schema/value.js';
import { type Figure, figureMarkup } from '../../report/html/figures.js';
import { tileList } from '../../report/html/first-screen.js';
import { bulletList, type Html, html } from '../../report/html/html.js';
import { pageShell, type Section } from '../../report/html/page-shell.js';
import { type ColumnHead, dataTable, numberCell, rowsWithin } from '../../report/html/table.js';
import { fewNames } from '../../report/text/findings.js';
import { counted, grouped, groupedText } from '../../report/text/numbers.js';
import { clipped } from '../../report/text/printable.js';
import type { Proposal } from '../core/book/types.js';
import type { SharedRow } from '../core/types.js';
import { amountCell, balanceSection, toleratedSums } from './balance-section.js';
import {
  type AgedBreak,
  breakStatus,
  currencyOf,
  differenceOf,
  hasAges,
  maskedCell,
  maskedRole,
  type PairedRows,
  type PartyFindings,
  SHOWN_KINDS,
} from './party-period.js';
import {
  agesFigure,
  type CounterpartyRate,
  counterpartiesFigure,
  passesFigure,
  ratesByCounterparty,
  rateText,
  rowsOf,
} from './rates.js';

/** The size limit of the table rows for one kind of break, and for the proposals, in characters of HTML. */
const MAX_MARKUP = 300_000;
/** The most rows of one side of a group that are shown. */
const MAX_GROUP = 8;
/** The most characters of a value that are shown. */
const MAX_TEXT = 80;

const DRY_RUN_NOTE =
  'A dry run: one process had the keys of all parties, so its signatures prove nothing to others.';

const MEANINGS: Readonly<Record<AgedBreak['kind'], string>> = {
  'missing-statement': 'statements before this day are missing, and their entries add up to this amount',
  withdrawing: 'we have changed or undone this match, and no co-signed result has withdrawn it yet',
  'withdrawal-requested': 'the counterparty wants to withdraw this old match, which needs our consent',
  'with-differences': 'both parties have the key, but the marked fields are not within tolerance',
  ambiguous: 'several unequal rows fit equally well, so none was chosen',
  unpaired: 'only one party has the row',
  unconfirmed: 'the row has not been in a result that both parties confirmed',
  outside: 'the counterparty is not one of the other members',
};

/** The reason for each kind of proposal, in words. */
export const REASONS: Readonly<Record<Proposal['reason'], string>> = {
  pass: 'the rules are not sure',
  worse: 'worse than the withdrawn match',
  typo: 'a likely typo',
  'same-amount': 'the same amount',
  sum: 'the amounts add up',
};

/** Renders the HTML page of a party's period. */
export function partyPage(findings: PartyFindings): string {
  const { schema, book, members, today, notices = [] } = findings;
  const rates = ratesByCounterparty(findings);
  const passes = passesFigure(findings, sumOf(rates, rowsOf));
  const counterparties =
    members.length > 2 && rates.length > 0 ? counterpartiesFigure(findings, rates) : null;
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
  const first = html`<h1>${title}</h1>${overview(findings, rates)}`;
  return pageShell({ title, first, sections, figures: [passes, counterparties, ages] });
}

const sumOf = <T>(list: readonly T[], count: (each: T) => number): number =>
  list.reduce((sum, each) => sum + count(each), 0);

function overview(findings: PartyFindings, rates: readonly CounterpartyRate[]): Html {
  const { rules, members, period, outcomes, breaks, checks } = findings;
  const party = findings.book.bank;
  const confirmed = new Set(outcomes.map(({ counterparty }) => counterparty));
  const others = members.filter((member) => member !== party);
  const unconfirmed = others.filter((member) => !confirmed.has(member));
  const total = sumOf(rates, rowsOf);
  const reconciled = sumOf(rates, (rate) => rate.reconciled);
  const outside = breaks.filter(({ kind }) => kind === 'outside').length;
  const status = rules.statuses ? ` (${rules.statuses.reconciled})` : '';
  const tiles: [string, string][] = [
    [
      rateText(reconciled, total),
      `reconciled${status}: ${grouped(reconciled)} of our ${counted(total, 'row')}`,
    ],
    [grouped(sumOf(rates, (rate) => rate.withDifferences)), 'paired, but with differences'],
    [grouped(sumOf(rates, (rate) => rate.open)), 'of our rows without a partner'],
    [grouped(sumOf(rates, (rate) => rate.theirOpen)), 'of their rows without a partner'],
  ];
  if (outside > 0) tiles.push([grouped(outside), 'more rows, whose counterparty is not a member']);
  const withdrawn = sumOf(outcomes, (each) => each.withdrawn.length);
  const unknown = sumOf(outcomes, (each) => each.unknown);
  if (withdrawn > 0) tiles.push([grouped(withdrawn), 'withdrawn: see withdrawn.csv']);
  if (unknown > 0) tiles.push([grouped(unknown), 'of their withdrawals named no match, and were ignored']);
  const unbalanced = checks.some(({ unexplained }) => unexplained)
    ? html`<p class="bad">The book does not end at the stated balance: see the balance proof.</p>`
    : [];
  const [tolerated, ...more] = toleratedSums(findings);
  const elsewhere = more.length > 0 ? `, and more in ${counted(more.length, 'currency', 'currencies')}` : '';
  if (tolerated) tiles.push([tolerated, `is the sum of tolerated differences${elsewhere}`]);
  const verdict =
    breaks.length === 0
      ? html`<p class="verdict good">✔ No breaks</p>`
      : html`<p class="verdict odd">${counted(breaks.length, 'break')}</p>`;
  return html`<p class="soft">The rows of ${party} against those of ${others.length === 1 ? others[0]! : `${others.length} other members`}. Their rows are shown as ${party} would book them.</p>
<p class="soft">${period === null ? DRY_RUN_NOTE : `Reading ${period}. The files pair-….json are its co-signed results.`}</p>
${verdict}${unbalanced}${unconfirmed.length === 0 ? [] : html`<p class="bad">No result is confirmed with ${fewNames(unconfirmed)}, so those rows stay open.</p>`}${tileList(tiles)}`;
}

/** Returns whether a value needs no mention: it is empty, the counterparty, or of the party's only account. */
function isImplied({ rules, proofs }: PartyFindings, field: number, value: Value): boolean {
  if (value === null || field === rules.counterparty) return true;
  const role = field === rules.account ? 'account' : field === rules.currency ? 'currency' : null;
  return role !== null && proofs.length === 1 && proofs[0]![role] === String(value);
}

/** Renders one party's rows as a list of fields, with those that differ marked. */
function sideCell(
  findings: PartyFindings,
  rows: readonly SharedRow[],
  marked: readonly number[],
  lines: readonly (number | undefined)[] = [],
): Html {
  const { rules } = findings;
  const items = rows.slice(0, MAX_GROUP).map((row, i) => {
    const parts = rules.fields.flatMap(({ name }, field) => {
      const isMarked = marked.includes(field);
      if (!isMarked && isImplied(findings, field, row[field]!)) return [];
      const text = clipped(maskedCell(rules, row, field), MAX_TEXT) || '(empty)';
      const value = field === rules.amount ? groupedText(text) : text;
      return html`<span><i>${name}</i> ${isMarked ? html`<mark>${value}</mark>` : value}</span> `;
    });
    return html`<li>${parts}${lines[i] ? html`<span><i>line</i> ${lines[i]}</span>` : []}</li>`;
  });
  const rest = rows.length - items.length;
  if (rows.length === 0) return html`<td></td>`;
  return html`<td><ul class="sides rows">${items}${rest > 0 ? html`<li>and ${grouped(rest)} more</li>` : []}</ul></td>`;
}

const pairedHeads = ({ members }: PartyFindings, breaks: readonly PairedRows[]): ColumnHead[] => [
  ...(namesCounterparty(members, breaks) ? ['With'] : []),
  'Ours',
  'Theirs',
  ['Difference'],
];

const namesCounterparty = (members: readonly string[], entries: readonly PairedRows[]): boolean =>
  members.length > 2 || entries.some(({ counterparty }) => !members.includes(counterparty));

function pairedCells(findings: PartyFindings, paired: PairedRows, hasName: boolean): Html {
  const { rules } = findings;
  const { counterparty, ours, theirs, differences } = paired;
  const name = clipped(maskedRole(rules, rules.counterparty, counterparty), MAX_TEXT);
  const values = ours.map((row) => row.values);
  const lines = ours.map(({ line }) => line);
  return html`${hasName ? html`<td>${name}</td>` : []}${sideCell(findings, values, differences, lines)}${sideCell(findings, theirs, differences)}${amountCell(rules, differenceOf(rules, paired), currencyOf(rules, paired))}`;
}

/** Renders as many entries as fit into {@link MAX_MARKUP}. */
function boundedRows<T>(entries: readonly T[], render: (entry: T) => Html): Html[] {
  function* rendered(): Generator<Html> {
    for (const entry of entries) yield render(entry);
  }
  return rowsWithin(MAX_MARKUP, rendered());
}

function breaksSection(findings: PartyFindings): Html {
  const { rules, breaks, members } = findings;
  if (breaks.length === 0) return html`<p>None.</p>`;
  const hasName = namesCounterparty(members, breaks);
  const groups = SHOWN_KINDS.map((kind) => ({
    kind,
    all: breaks.filter((each) => each.kind === kind),
  })).filter(({ all }) => all.length > 0);
  const rows = groups.flatMap(({ kind, all }) =>
    boundedRows(
      all,
      (each) =>
        html`<tr data-state="${kind}"><td class="word">${kind}</td>${rules.statuses ? html`<td>${breakStatus(rules, kind)}</td>` : []}${pairedCells(findings, each, hasName)}${each.age === null ? [] : numberCell(each.age)}</tr>`,
    ),
  );
  const heads: ColumnHead[] = [
    'Kind',
    ...(rules.statuses ? ['Status'] : []),
    ...pairedHeads(findings, breaks),
  ];
  if (hasAges(rules)) heads.push(['Days']);
  const cut =
    rows.length < breaks.length
      ? html`<p class="soft">These are the ${grouped(rows.length)} ${hasAges(rules) ? 'oldest' : 'largest'} of their kinds. breaks.csv has all ${grouped(breaks.length)}.</p>`
      : [];
  return html`<ul class="soft plain">${groups.map(({ kind, all }) => html`<li><b>${grouped(all.length)} ${kind}</b>: ${MEANINGS[kind]}</li>`)}</ul>
<form class="search" role="search" data-searches="breaks" hidden>
<label>Search the breaks <input type="search" autocomplete="off" spellcheck="false"></label>
<label>Kind <select><option value="">all</option>${groups.map(({ kind }) => html`<option>${kind}</option>`)}</select></label>
<output role="status" aria-live="polite"></output>
</form>
${dataTable(heads, rows, 'Breaks', { id: 'breaks', isLong: true, stacks: true })}${cut}`;
}

function proposalsSection(findings: PartyFindings): Html {
  const { proposals, outcomes, members } = findings;
  const limit = outcomes.every(({ matches }) => matches.hasAllProposals)
    ? ''
    : ' The search stopped at its limit, so there may be more.';
  if (proposals.length === 0) return html`<p>None.${limit}</p>`;
  const hasName = namesCounterparty(members, proposals);
  const rows = boundedRows(
    proposals,
    (each) => html`<tr><td>${REASONS[each.reason]}</td>${pairedCells(findings, each, hasName)}</tr>`,
  );
  const heads = ['Why', ...pairedHeads(findings, proposals)];
  const cut = rows.length < proposals.length ? ` proposals.csv has all ${grouped(proposals.length)}.` : '';
  return html`${dataTable(heads, rows, 'Proposals', { isLong: true, stacks: true })}
<p class="soft">These open rows may belong together. They stay among the breaks until a person confirms them.${cut}${limit}</p>`;
}
