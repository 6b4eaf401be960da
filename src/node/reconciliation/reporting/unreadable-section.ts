/** The part of the operator's page that lists the rows which the bank could not read in an epoch. */

import { type Html, html } from '../../../report/html/html.js';
import { dataTable } from '../../../report/html/table.js';
import { counted, grouped } from '../../../report/text/numbers.js';
import { clipped } from '../../../report/text/printable.js';
import type { PastEpoch } from '../../operator/page-results.js';

/** The most rows that the page lists. */
const MAX_LISTED = 50;
/** The most characters that are shown in a cell of the table. */
const MAX_SHOWN = 300;

/** Renders the bank's unreadable rows, or nothing if it has none. */
export function unreadableRowsTable({ unreadableRows }: PastEpoch): Html {
  if (unreadableRows.length === 0) return html``;
  const rows = unreadableRows.slice(0, MAX_LISTED).map(({ key, place, column, reason }) => {
    const cells = [key, place, column, reason].map((text) => html`<td>${clipped(text, MAX_SHOWN)}</td>`);
    return html`<tr>${cells}</tr>`;
  });
  const caption = `This bank could not read ${counted(unreadableRows.length, 'row')}, and offered only the key`;
  const rest = unreadableRows.length - rows.length;
  return html`<div id="unreadable-rows"><h3>This bank’s unreadable rows (${grouped(unreadableRows.length)})</h3>\
${dataTable(['Key', 'Place', 'Column', 'Cause'], rows, caption)}\
${rest > 0 ? html`<p class="soft">rejects.csv has ${grouped(rest)} more.</p>` : ''}</div>`;
}
