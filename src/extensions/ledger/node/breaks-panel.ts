/** Renders the break ledger on the operator page, as a list that can be searched and filtered. */

import { badge, type PageRow, remark, table } from '../../../node/operator/components.js';
import { rangeInWords } from '../../../report/html/breaks/search.js';
import type { BreakLink } from '../../../report/html/breaks/table.js';
import { type Html, html } from '../../../report/html/html.js';
import { failureLine } from '../../../report/terminal/failure.js';
import { visibleText } from '../../../report/text/excerpts.js';
import { grouped } from '../../../report/text/numbers.js';
import { type BreakRow, type Ledger, STATUSES } from '../ledger.js';
import { type EntryFilter, entryIndexOf } from './entry-index.js';
import { entryFacts } from './shown-entry.js';

const ROWS_PER_PAGE = 20;
/** The most characters in a field of the search. Both fields must fit the address of a request. */
const MAX_SEARCH_LENGTH = 500;
const HEADS = [
  'Key',
  'Field',
  'State',
  'Agreed',
  ['Difference'],
  'Ours to correct',
  'Status',
  'Age (epochs)',
  'Owner',
  'Resolution',
] as const;
const TONES = {
  open: 'odd',
  lapsed: 'odd',
  proposed: 'odd',
  resolved: 'good',
  cleared: 'good',
  superseded: 'soft',
} as const;

/** Renders the status of a break. */
export const statusBadge = ({ status }: BreakRow): Html => badge(TONES[status], status);

/** Returns the function that links each of an epoch's breaks to its entry. */
export function entryLinks(ledger: Ledger, epoch: number): BreakLink {
  const index = entryIndexOf(ledger);
  return (shown) => {
    const line = index.entryOf(epoch, shown);
    if (!line) return '';
    const label = `Ledger: ${line.status}`;
    return html`<button class="link entry" data-does="work" value="${line.id}" aria-haspopup="dialog" \
aria-label="${label}, ${visibleText(line.key)}, ${line.field}">${label}</button>`;
  };
}

function entryRow(ledger: Ledger, line: BreakRow): PageRow {
  const { field, state, agreed, difference } = entryFacts(ledger, line);
  return {
    id: `break-${line.id}`,
    cells: [
      html`<button class="link" data-does="work" value="${line.id}" aria-haspopup="dialog">${visibleText(line.key)}</button>`,
      field,
      state,
      agreed,
      difference,
      ledger.isOwn(line.id) ? html`<b>yes</b>` : '',
      statusBadge(line),
      `${line.age} (${line.first}–${line.last})`,
      line.owner ?? '',
      line.reason ?? '',
    ],
  };
}

/**
 * Says that the list is empty.
 * @param matches the number of entries that the search has found, whatever their status
 */
function describeNone({ words, key, isOwnOnly }: EntryFilter, matches: number): string {
  const sought = [words.trim() && 'these words', key && 'this key'].filter(Boolean).join(' and ');
  if (sought === '') return 'There are none.';
  if (matches === 0) return `No entry ${isOwnOnly ? 'of ours ' : ''}has ${sought}.`;
  return `Only entries of another status have ${sought}: ${grouped(matches)}.`;
}

const searchField = (label: string, name: 'words' | 'key', value: string): Html =>
  html`<label>${label} <input id="ledger-${name}" type="search" name="${name}" value="${value}" \
maxlength="${MAX_SEARCH_LENGTH}" spellcheck="false" autocomplete="off"></label>`;

/**
 * Renders the ledger's section.
 * @param query `words`, `key`, `status` and `own` filter the breaks, and `skip` is the number of rows before
 * the first one shown
 */
export async function ledgerSection(ledger: Ledger, query: URLSearchParams): Promise<Html> {
  try {
    await ledger.refresh();
  } catch (error) {
    return html`<p class="callout">The ledger cannot be shown: ${failureLine(error)}</p>`;
  }
  const words = query.get('words') ?? '';
  const key = query.get('key') ?? '';
  const isOwnOnly = query.get('own') === 'true';
  const filter = { words, key, isOwnOnly };
  const all = entryIndexOf(ledger).find(filter);
  const having = (wanted: string) =>
    all.filter((line) => (wanted === 'current' ? line.isCurrent : line.status === wanted));
  const filters = ['current', ...STATUSES];
  const chosen = query.get('status') ?? 'current';
  const lines = having(chosen);
  const asked = Number(query.get('skip'));
  const skip = Number.isInteger(asked) && asked > 0 && asked < lines.length ? asked : 0;
  const rows = lines.slice(skip, skip + ROWS_PER_PAGE).map((line) => entryRow(ledger, line));
  const pageButton = (to: number, word: string) =>
    html`<button data-does="choose" name="skip" value="${to}" aria-disabled="${String(to < 0 || to >= lines.length)}">${word}</button>`;
  const filterButtons = filters.map(
    (
      each,
    ) => html`<button data-does="choose" name="status" value="${each}" aria-pressed="${String(each === chosen)}">\
${each} ${having(each).length}</button>`,
  );
  const ownButton = html`<button data-does="choose" name="own" value="${String(!isOwnOnly)}" \
aria-pressed="${String(isOwnOnly)}">Only ours to correct</button>`;
  const pageButtons =
    lines.length > ROWS_PER_PAGE
      ? [pageButton(skip - ROWS_PER_PAGE, 'Previous'), pageButton(skip + ROWS_PER_PAGE, 'Next')]
      : '';
  const exportButtons = ['csv', 'xlsx', 'json'].map(
    (format) =>
      html`<button class="link" data-does="open" value="/ledger.${format}">Export ${format.toUpperCase()}</button>`,
  );
  const range = rangeInWords(skip, rows.length, lines.length);
  return html`<div class="search" role="search">\
${searchField('Search the ledger', 'words', words)}${searchField('Exact key', 'key', key)}</div>
<div class="actions filters">${filterButtons}${ownButton}</div>
<div>${rows.length > 0 ? table('The ledger of breaks', HEADS, rows) : remark(describeNone(filter, all.length))}</div>
<div class="actions">${pageButtons}${range && html`<span class="soft">${range}</span>`}${exportButtons}</div>
<div>${ledger.latest.unnamed > 0 ? remark(`Not listed, as this bank may not know their keys: ${ledger.latest.unnamed}.`) : ''}</div>
<div>${ledger.options.masterTable ? remark('“masterTable” is set, so the breaks of deleted rows count as cleared.') : ''}</div>`;
}
