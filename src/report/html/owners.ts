import type { OwnerRows } from '../model/owner-rows.js';
import { type Html, html } from './html.js';
import { dataTable, numberCell, tableRow } from './table.js';

/** Renders the number of the result's rows for each owner, and without one. */
export function ownersTable({ owned, unowned }: OwnerRows): Html {
  const rows = [
    ...owned.map(({ bank, rows }) => tableRow(html`<td><b>${bank}</b></td>`, numberCell(rows))),
    tableRow(html`<td>no owner, so the banks vote</td>`, numberCell(unowned)),
  ];
  return dataTable(['Owner', ['Rows']], rows, 'Rows by owner', { isLong: rows.length > 20 });
}
