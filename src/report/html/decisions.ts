/** The sections of a report on how disputed fields were decided, and on the patterns behind the breaks. */

import type { BreakPattern } from '../diagnostics/patterns.js';
import type { ContestedField } from '../files/result-texts.js';
import { patternInWords } from '../text/bank-words.js';
import { visibleText } from '../text/excerpts.js';
import { type Html, html } from './html.js';
import { asCode, foldedText } from './long-text.js';
import { namesInShort } from './names.js';
import { dataTable, excerptNote, numberCell, rowsWithin, tableRow } from './table.js';

/** The size limit of the decisions, in characters of HTML. The patterns get half as much. */
const MAX_MARKUP = 300_000;

/** Renders the decisions on the contested fields of disputed keys. */
export function decisionsTable(decided: readonly ContestedField[], banks: number, rest: string): Html {
  const rows = rowsWithin(MAX_MARKUP, decisionRows(decided, banks));
  const heads = ['Key', 'Field', 'Value', 'Rule', 'Supported by', 'Otherwise', ['Margin']] as const;
  return html`${excerptNote(rows.length, decided.length, rest)}\
${dataTable(heads, rows, 'Decisions on disputed fields', { id: 'decisions', isLong: true, stacks: true })}`;
}

function* decisionRows(decided: readonly ContestedField[], banks: number): Generator<Html> {
  for (const { key, field, value, rule, supporters, dissenters, margin, isComposed } of decided) {
    const mark = isComposed ? html` <b>composed: possibly no honest bank holds this row</b>` : '';
    yield tableRow(
      html`<td>${foldedText(visibleText(key), asCode)}${mark}</td>`,
      html`<td class="word">${field}</td>`,
      html`<td>${foldedText(visibleText(value))}</td>`,
      html`<td class="word">${rule}</td>`,
      html`<td>${namesInShort(supporters, dissenters, banks, 'some')}</td>`,
      html`<td>${namesInShort(dissenters, supporters, banks, 'some')}</td>`,
      numberCell(margin),
    );
  }
}

/**
 * Renders the patterns: systematic errors in a bank's values, such as amounts that are 100 times too large.
 */
export function patternsList(patterns: readonly BreakPattern[]): Html {
  const items = rowsWithin(
    MAX_MARKUP / 2,
    patterns.map((each) => html`<li>${patternInWords(each)}</li>`),
  );
  return html`<p class="soft">Each row was tested against the agreed value. \
Records that are hidden here are not counted.</p>${excerptNote(items.length, patterns.length, '')}<ul>${items}</ul>`;
}
