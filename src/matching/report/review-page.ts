/** Renders the page of `concordat match --review`. `review-script.js` runs in it. */

import { readFileSync } from 'node:fs';
import type { MatchingRules } from '../../data/matching-rules/rules.js';
import { type Html, html, trusted } from '../../report/html/html.js';
import { hashSource, scriptText } from '../../report/html/scripts.js';
import { STYLE } from '../../report/html/style.js';
import { counted, grouped } from '../../report/text/numbers.js';
import { totalOf } from '../core/balance-proof.js';
import type { RowsOfPair } from '../core/book/types.js';
import { valuesOf } from '../core/rows.js';
import type { SharedRow } from '../core/types.js';
import { allRows, matchGroup, totalsText } from './decisions.js';
import { maskedCell, maskedRole } from './party-period.js';

/** The lists of the page, with their titles. */
export const LISTS = {
  proposals: 'Proposals',
  differences: 'With differences',
  open: 'Open rows',
  closed: 'Closed',
  decided: 'Decided',
} as const;
export type ListName = keyof typeof LISTS;

/** The decisions, each with the label of its button and its key. */
const BUTTONS = {
  match: ['Match', 'm'],
  rejection: ['Reject', 'r'],
  'write-off': ['Write off', 'w'],
  withdrawal: ['Undo', 'u'],
  reopen: ['Take back', 'u'],
} as const;
export type Decision = keyof typeof BUTTONS;

export const ENTRIES_PER_PAGE = 50;

/** The rows of both parties in the signs of the reviewed one, with the local fields of each. */
export interface Entry extends RowsOfPair {
  /** The ids of its breaks in the ledger. */
  readonly ids: readonly string[];
  readonly title: string;
  readonly decisions: readonly Decision[];
}

/** One page of one list. */
export interface ReviewView {
  readonly rules: MatchingRules;
  /** The party whose ledger is shown. */
  readonly party: string;
  readonly list: ListName;
  /** The lists whose lengths are shown. */
  readonly lists: Readonly<Partial<Record<ListName, readonly Entry[]>>>;
  readonly entries: readonly Entry[];
  readonly skip: number;
  readonly total: number;
  /** The open rows that are ticked, if there are any. */
  readonly selection: Entry | null;
}

const REVIEW_STYLE = html`${STYLE}
html { scroll-padding-top: 3rem; }
/* The ticked rows must not cover the row that has the focus. */
html:has(.open) { scroll-padding-bottom: 48vh; padding-bottom: 45vh; }
.bar { display: flex; flex-wrap: wrap; gap: .5rem; align-items: center; margin: 0 0 .7rem; }
.bar h1, .bar h2 { margin: 0 auto 0 0; } .bar h2 { font-size: 1rem; }
kbd { padding: 0 .35rem; border: 1px solid var(--line); border-radius: .25rem; color: var(--soft); font-size: .8rem; }
[aria-pressed="true"] { border-color: var(--blue); background: var(--card); font-weight: 600; }
#said { position: sticky; top: 0; z-index: 1; min-height: 2.3rem; margin: 0; padding: .4rem 0; background: var(--page); }
article { margin: 0 0 .8rem; padding: .8rem 1.1rem; background: var(--card); border: 1px solid var(--line); border-radius: .6rem; }
article[data-entry]:focus-within, tr:focus-within { outline: 2px solid var(--blue); outline-offset: -2px; }
.compared th, .compared td { padding-block: .15rem; } .compared tr:last-child th[scope="row"] { border: 0; }
.compared { table-layout: fixed; } .compared th { white-space: normal; overflow-wrap: anywhere; } .compared th:first-child { width: 28%; }
.compared td div + div { border-top: 1px dotted var(--line); }
.open td { white-space: nowrap; } .open td:last-child { white-space: normal; min-width: 12rem; }
#selection article { position: fixed; inset: auto 0 0; max-width: 71.5rem; max-height: 45vh; margin: auto; overflow: auto; box-shadow: 0 0 1rem var(--shade); }
`;

const button = (
  does: string,
  value: string | number,
  label: string,
  key: string,
  more: Html | '' = '',
): Html =>
  html`<button name="${does}" value="${value}" aria-keyshortcuts="${key}" ${more}>${label} <kbd aria-hidden="true">${key}</kbd></button>`;

/** Returns the page without any data, which needs the token, and its content security policy. */
export function reviewShell(): { body: string; policy: string } {
  const script = scriptText(readFileSync(new URL('./review-script.js', import.meta.url), 'utf8'));
  const { markup } = html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Review · Concordat</title>
<style>${REVIEW_STYLE}</style>
</head>
<body>
<header>
<div class="bar"><h1>Review (experimental)</h1><select id="party" aria-label="Party"></select>
<input id="search" type="search" aria-label="Search" placeholder="Search">${button('finish', '', 'Finish', 'f')}</div>
<div class="bar"><label>Your name <input id="by" required maxlength="64" autofocus></label>
<label>Reason <select id="reason" required><option value="">Choose one</option></select></label></div>
<p class="soft"><kbd>↓</kbd> <kbd>↑</kbd> or <kbd>j</kbd> <kbd>k</kbd> move, <kbd>Space</kbd> ticks a row, and <kbd>/</kbd> searches. Each decision is saved at once, and takes effect when you finish. A party writes off only its own rows.</p>
</header>
<main><p id="said" role="status"></p><div id="view"></div><div id="selection"></div></main>
<script type="module">${trusted(script)}</script>
</body>
</html>
`;
  const sources = `script-src ${hashSource(script)}; style-src ${hashSource(REVIEW_STYLE.markup)}; connect-src 'self'`;
  return {
    body: markup,
    policy: `default-src 'none'; ${sources}; base-uri 'none'; form-action 'none'; frame-ancestors 'none'`,
  };
}

/** Returns the fields that any of these rows has filled, the shared ones first. */
const filledFields = (
  { shared, unshared, counterparty }: MatchingRules,
  rows: readonly SharedRow[],
): number[] =>
  [...shared, ...unshared.toSorted((a, b) => a - b)].filter(
    (field) => field !== counterparty && rows.some((row) => row[field] !== null),
  );

/** Returns whether both parties have rows, and these differ in a shared field. Amounts are compared in total. */
function differs(rules: MatchingRules, sides: readonly (readonly SharedRow[])[], field: number): boolean {
  if (!rules.shared.includes(field) || sides.some(({ length }) => length === 0)) return false;
  const values =
    field === rules.amount
      ? sides.map((rows) => totalOf(rules, rows))
      : sides.flat().map((row) => row[field]);
  return new Set(values).size > 1;
}

/** Returns the names of an entry's two parties. */
const namesOf = ({ rules, party }: ReviewView, { counterparty }: Entry): string[] => [
  party,
  maskedRole(rules, rules.counterparty, counterparty),
];

/** Renders the two sides next to each other, with one line for each field. */
function comparison(view: ReviewView, entry: Entry): Html {
  const { rules } = view;
  const names = namesOf(view, entry);
  const sides = [valuesOf(entry.ours), entry.theirs];
  const lines = filledFields(rules, sides.flat()).map((field) => {
    const isMarked = differs(rules, sides, field);
    const cell = (rows: readonly SharedRow[]): Html => {
      const texts = rows.map((row) => maskedCell(rules, row, field) || '(empty)');
      const shown = field !== rules.amount && new Set(texts).size === 1 ? texts.slice(0, 1) : texts;
      return html`<td>${shown.map((text) => html`<div>${isMarked ? html`<mark>${text}</mark>` : text}</div>`)}</td>`;
    };
    const sign = isMarked ? html` <span class="bad" role="img" aria-label="differs">≠</span>` : '';
    return html`<tr><th scope="row">${rules.fields[field]!.name}${sign}</th>${sides.map(cell)}</tr>`;
  });
  const buttons = entry.decisions.map((each) => button('decide', each, BUTTONS[each][0], BUTTONS[each][1]));
  const totals =
    matchGroup(rules, entry) === null
      ? 'The rows have several accounts or currencies.'
      : `Totals: ${totalsText(rules, entry, names)}`;
  const heads = names.map(
    (name, side) => html`<th scope="col">${name}, ${counted(sides[side]!.length, 'row')}</th>`,
  );
  return html`<div class="bar"><h2>${entry.title}</h2>${buttons}${entry === view.selection ? button('untick', '', 'Clear', 'Escape') : ''}</div>
<p class="soft">${totals}</p><table class="compared"><thead><tr><th scope="col">Field</th>${heads}</tr></thead><tbody>${lines}</tbody></table>`;
}

/** Renders entries as a table, in which they can be ticked. */
function openRows(view: ReviewView): Html {
  const { rules, entries } = view;
  const fields = filledFields(rules, entries.flatMap(allRows));
  const classOf = (field: number): string => (field === rules.amount ? 'number' : '');
  const lines = entries.map((entry) => {
    const cells = fields.map(
      (field) =>
        html`<td class="${classOf(field)}">${allRows(entry).map((row) => html`${maskedCell(rules, row, field)}<br>`)}</td>`,
    );
    const holders = namesOf(view, entry).filter((_, side) => [entry.ours, entry.theirs][side]!.length > 0);
    return html`<tr><td><label><input type="checkbox" data-entry="${entry.ids[0]!}"> ${holders.join(' and ')}</label></td>${cells}</tr>`;
  });
  const heads = fields.map((field) => html`<th class="${classOf(field)}">${rules.fields[field]!.name}</th>`);
  return html`<article><div class="scroll"><table class="open"><thead><tr><th>Party</th>${heads}</tr></thead><tbody>${lines}</tbody></table></div></article>`;
}

/** Returns the markup of the list, and that of the ticked rows. */
export function reviewMarkup(view: ReviewView): { list: string; selection: string } {
  const { list, lists, entries, skip, total, party, selection } = view;
  const tabs = Object.entries(LISTS).map(([name, title], index) => {
    const count = lists[name as ListName]?.length;
    const label = count === undefined ? title : `${title} (${grouped(count)})`;
    return button('list', name, label, `${index + 1}`, html`aria-pressed="${String(name === list)}"`);
  });
  const card = (entry: Entry): Html =>
    html`<article tabindex="0" data-entry="${entry.ids[0]!}" aria-label="${entry.title}">${comparison(view, entry)}</article>`;
  const end = skip + entries.length;
  const content = html`${list === 'open' ? openRows(view) : entries.map(card)}
<div class="bar"><span class="soft">${grouped(skip + 1)} to ${grouped(end)} of ${grouped(total)}, in the signs of ${party}</span>
${skip > 0 ? button('page', skip - ENTRIES_PER_PAGE, 'Previous', 'p') : ''}${end < total ? button('page', end, 'Next', 'n') : ''}</div>`;
  return {
    list: html`<div class="bar">${tabs}</div>${total > 0 ? content : html`<p class="soft">There are none.</p>`}`
      .markup,
    selection: selection ? html`<article tabindex="0">${comparison(view, selection)}</article>`.markup : '',
  };
}
