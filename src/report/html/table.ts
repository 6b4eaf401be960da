import { byteSize, grouped, groupedText } from '../text/numbers.js';
import { type Html, html } from './html.js';

/** The title of a column. A numeric column's title is wrapped in an array. */
export type ColumnHead = string | readonly [string];

/** Renders a row from cells and lists of cells. */
export const tableRow = (...cells: readonly (Html | readonly Html[])[]): Html =>
  html`<tr>${cells.flat()}</tr>`;

/** Renders a cell with a count. It sorts by value. */
export const numberCell = (value: number): Html =>
  html`<td class="number" data-value="${value}">${grouped(value)}</td>`;

/** Renders a cell with a size in bytes. */
export const bytesCell = (bytes: number): Html =>
  html`<td class="number" data-value="${bytes}">${byteSize(bytes)}</td>`;

/** Renders a cell with a decimal number given as text, or an empty cell for null. */
export const decimalCell = (text: string | null): Html => {
  if (text === null) return html`<td class="number"></td>`;
  const value = Number(text);
  const sorted = Number.isFinite(value) ? html` data-value="${value}"` : html``;
  return html`<td class="number"${sorted}>${groupedText(text)}</td>`;
};

/** The options of {@link dataTable}. */
export interface TableOptions {
  /** The table's id, by which a script or a style refers to it. */
  readonly id?: string;
  /** True if the table has a limited height and scrolls within it. */
  readonly isLong?: boolean;
  /** True if each row becomes a card on a narrow screen. */
  readonly stacks?: boolean;
  /** The title of the column by which the rows are already sorted, ascending. */
  readonly sortedBy?: string;
}

/**
 * Renders a table in its own scrolling box, so that the page never scrolls sideways. The page's script makes
 * its columns sortable.
 * @param caption a description of the table for screen readers
 */
export function dataTable(
  heads: readonly ColumnHead[],
  rows: readonly Html[],
  caption: string,
  { id = '', isLong = false, stacks = false, sortedBy = '' }: TableOptions = {},
): Html {
  const cells = heads.map((head) => {
    const [title, isNumber] = typeof head === 'string' ? [head, false] : [head[0], true];
    const order = title === sortedBy ? html` aria-sort="ascending"` : html``;
    return html`<th scope="col"${isNumber ? html` class="number"` : html``}${order}>${title}</th>`;
  });
  const named = html`${id === '' ? html`` : html` id="${id}"`}${stacks ? html` class="stacks"` : html``}`;
  return html`<div class="scroll${isLong ? ' long' : ''}" role="region" aria-label="${caption}" tabindex="0">\
<table data-sortable${named}><caption>${caption}</caption>\
<thead><tr>${cells}</tr></thead><tbody>${rows}</tbody></table></div>`;
}

/**
 * Returns as many rows as fit into `characters` of markup, and at least one. This stops a hostile bank's
 * records from making a page too large to open.
 */
export function rowsWithin(characters: number, rows: Iterable<Html>): Html[] {
  const kept: Html[] = [];
  let left = characters;
  for (const row of rows) {
    left -= row.markup.length;
    if (left < 0 && kept.length > 0) break;
    kept.push(row);
  }
  return kept;
}

/**
 * Renders the note above a table or list that has only some of its items, or nothing if it has all.
 * @param what describes the items that are left out
 */
export function excerptNote(shown: number, total: number, rest: string, what = ''): Html {
  if (shown === total) return html``;
  const others = `${grouped(total - shown)} more${rest}${what === '' ? '' : `: ${what}`}`;
  const verb = total - shown === 1 ? 'is' : 'are';
  return html`<p><b>This page has room for ${grouped(shown)} of the ${grouped(total)}.</b> There ${verb} ${others}.</p>`;
}
