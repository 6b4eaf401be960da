/** Renders the break ledger on the operator page, as a filtered list. */

import { badge, remark, table } from '../../../node/operator/components.js';
import { type Html, html } from '../../../report/html/html.js';
import { failureLine } from '../../../report/terminal/failure.js';
import { visibleText } from '../../../report/text/excerpts.js';
import { type BreakRow, type Ledger, STATUSES } from '../ledger.js';

const ROWS_PER_PAGE = 20;
const TONES = {
  open: 'odd',
  lapsed: 'odd',
  proposed: 'odd',
  resolved: 'good',
  cleared: 'good',
} as const;

/** Renders the status of a break. */
export const statusBadge = ({ status }: BreakRow): Html => badge(TONES[status], status);

/**
 * Caches the rows, because the page polls every second but they change only with a new epoch or statement.
 */
const rowCache = new WeakMap<Ledger, { stamp: string; lines: BreakRow[] }>();

/** Lists the ledger's breaks, beginning with those for which this bank owes a correction. */
function ownFirst(ledger: Ledger): BreakRow[] {
  const lines = ledger.breaks();
  return [...lines.filter(({ id }) => ledger.isOwn(id)), ...lines.filter(({ id }) => !ledger.isOwn(id))];
}

function cachedRows(ledger: Ledger): BreakRow[] {
  const stamp = JSON.stringify([ledger.epoch, ledger.journal.head]);
  if (rowCache.get(ledger)?.stamp !== stamp) rowCache.set(ledger, { stamp, lines: ownFirst(ledger) });
  return rowCache.get(ledger)!.lines;
}

/**
 * Renders the ledger's section.
 * @param query `status` filters the breaks, and `skip` is the number of rows before the first one shown
 */
export async function ledgerSection(ledger: Ledger, query: URLSearchParams): Promise<Html> {
  try {
    await ledger.refresh();
  } catch (error) {
    return html`<p class="callout">The ledger cannot be shown: ${failureLine(error)}</p>`;
  }
  const all = cachedRows(ledger);
  const having = (wanted: string) =>
    all.filter((line) => (wanted === 'current' ? line.isCurrent : line.status === wanted));
  const filters = ['current', ...STATUSES];
  const chosen = query.get('status') ?? 'current';
  const lines = having(chosen);
  const asked = Number(query.get('skip'));
  const skip = Number.isInteger(asked) && asked > 0 && asked < lines.length ? asked : 0;
  const rows = lines.slice(skip, skip + ROWS_PER_PAGE).map((line) => ({
    id: `break-${line.id}`,
    cells: [
      html`<button class="link" data-does="work" value="${line.id}" aria-haspopup="dialog">${visibleText(line.key)}</button>`,
      line.field,
      line.class,
      ledger.isOwn(line.id) ? html`<b>yes</b>` : '',
      statusBadge(line),
      `${line.age} (${line.first}–${line.last})`,
      line.owner ?? '',
      line.reason ?? '',
    ],
  }));
  const pageButton = (to: number, word: string) =>
    html`<button data-does="choose" name="skip" value="${to}" aria-disabled="${String(to < 0 || to >= lines.length)}">${word}</button>`;
  const filterButtons = filters.map(
    (
      each,
    ) => html`<button data-does="choose" name="status" value="${each}" aria-pressed="${String(each === chosen)}">\
${each} ${having(each).length}</button>`,
  );
  const heads = ['Key', 'Field', 'Class', 'Ours to correct', 'Status', 'Age (epochs)', 'Owner', 'Reason'];
  const pageButtons =
    lines.length > ROWS_PER_PAGE
      ? [pageButton(skip - ROWS_PER_PAGE, 'Previous'), pageButton(skip + ROWS_PER_PAGE, 'Next')]
      : '';
  const exportButtons = ['csv', 'xlsx', 'json'].map(
    (format) =>
      html`<button class="link" data-does="open" value="/ledger.${format}">Export ${format.toUpperCase()}</button>`,
  );
  return html`<div class="actions filters">${filterButtons}</div>
<div>${rows.length > 0 ? table('The ledger of breaks', heads, rows) : remark('There are none.')}</div>
<div class="actions">${pageButtons}${exportButtons}</div>
<div>${ledger.latest.unnamed > 0 ? remark(`Not listed, as this bank may not know their keys: ${ledger.latest.unnamed}.`) : ''}</div>
<div>${ledger.options.masterTable ? remark('“masterTable” is set, so the breaks of deleted rows count as cleared.') : ''}</div>`;
}
