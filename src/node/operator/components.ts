import { type Html, type HtmlValue, html } from '../../report/html/html.js';
import { type ColumnHead, dataTable } from '../../report/html/table.js';

/** A row; by its id the page knows it again when others have come before it. */
export interface PageRow {
  readonly id?: string;
  readonly cells: readonly HtmlValue[];
}

/** A table whose rows become cards on a narrow screen. */
export function table(caption: string, heads: readonly ColumnHead[], rows: readonly PageRow[]): Html {
  const cell = (head: ColumnHead, value: HtmlValue = ''): Html =>
    html`<td data-title="${String(head)}" class="${typeof head === 'string' ? '' : 'number'}">${value === '' ? '' : html`<div>${value}</div>`}</td>`;
  const lines = rows.map(
    ({ id, cells }) =>
      html`<tr${id ? html` id="${id}"` : ''}>${heads.map((head, i) => cell(head, cells[i]))}</tr>`,
  );
  return dataTable(heads, lines, caption, { stacks: true, isLong: rows.length > 10 });
}

/** A moment in UTC, as the log has it. */
export const time = (at: Date): Html =>
  html`<time datetime="${at.toISOString()}">${at.toISOString().slice(0, 19).replace('T', ' ')}</time>`;

const MARKS = { good: '●', odd: '▲', bad: '■', soft: '○' };

/** A state by word, shape and colour. */
export const badge = (tone: keyof typeof MARKS, word: string): Html =>
  html`<b class="${tone}"><span class="mark" aria-hidden="true">${MARKS[tone]}</span>${word}</b>`;

/** A remark, or what stands where there is nothing. */
export const remark = (text: HtmlValue): Html => html`<p class="soft">${text}</p>`;

/** Opens or saves a file of an epoch. */
export const fileButton = (epoch: number, file: string, word = file): Html =>
  html`<button class="link" data-does="open" value="/epochs/${epoch}/${file}" aria-label="${word} of epoch ${epoch}${file.endsWith('.html') ? ', in a new tab' : ''}">${word}</button>`;
