/** The HTML components that the sections of the operator page share. */

import { type Html, type HtmlValue, html } from '../../report/html/html.js';
import { type ColumnHead, dataTable } from '../../report/html/table.js';

/** A table row. Its id lets the page script recognise it when other rows are inserted before it. */
export interface PageRow {
  readonly id?: string;
  readonly cells: readonly HtmlValue[];
}

/** Renders a table whose rows become cards on a narrow screen. */
export function table(caption: string, heads: readonly ColumnHead[], rows: readonly PageRow[]): Html {
  const cell = (head: ColumnHead, value: HtmlValue = ''): Html =>
    html`<td data-title="${String(head)}" class="${typeof head === 'string' ? '' : 'number'}">\
${value === '' ? '' : html`<div>${value}</div>`}</td>`;
  const lines = rows.map(
    ({ id, cells }) =>
      html`<tr${id ? html` id="${id}"` : ''}>${heads.map((head, i) => cell(head, cells[i]))}</tr>`,
  );
  return dataTable(heads, lines, caption, { stacks: true, isLong: rows.length > 10 });
}

/** Renders a time in UTC, like the log. */
export const time = (at: Date): Html =>
  html`<time datetime="${at.toISOString()}">${at.toISOString().slice(0, 19).replace('T', ' ')}</time>`;

const MARKS = { good: '●', odd: '▲', bad: '■', soft: '○' };

/** Renders a status by word, shape and colour. */
export const badge = (tone: keyof typeof MARKS, word: string): Html =>
  html`<b class="${tone}"><span class="mark" aria-hidden="true">${MARKS[tone]}</span>${word}</b>`;

/** Renders a side note, or the placeholder of an empty section. */
export const remark = (text: HtmlValue): Html => html`<p class="soft">${text}</p>`;

/** Renders a sentence that has its commands between backticks, as the terminal shows them. */
export const withCode = (text: string): Html[] =>
  text.split('`').map((part, i) => (i % 2 === 1 ? html`<code>${part}</code>` : html`${part}`));

/** Renders a button that opens or downloads a file of an epoch. */
export const fileButton = (epoch: number, file: string, word = file): Html =>
  html`<button class="link" data-does="open" value="/epochs/${epoch}/${file}" \
aria-label="${word} of epoch ${epoch}${file.endsWith('.html') ? ', in a new tab' : ''}">${word}</button>`;
