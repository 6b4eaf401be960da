import type { LackedKeys } from '../model/lacked-keys.js';
import { visibleText } from '../text/excerpts.js';
import { counted, grouped } from '../text/numbers.js';
import { type Html, html } from './html.js';
import { rowsWithin } from './table.js';

/** The size limit of all lists together, in characters of HTML. */
const MAX_MARKUP = 8_000_000;
/** The longest list that is not folded away. */
const MAX_UNFOLDED = 20;

/**
 * Renders the keys that each bank lacks, one to a line.
 * @param hasFiles whether explain.jsonl is written beside the page
 */
export function lackedKeysLists(lacked: readonly LackedKeys[], hasFiles: boolean): Html {
  const lists = lacked.map(({ bank, keys }) => {
    const lines = rowsWithin(
      MAX_MARKUP / lacked.length,
      keys.map((key) => html`${visibleText(key)}\n`),
    );
    const rest = keys.length - lines.length;
    return html`<details class="keys"${keys.length <= MAX_UNFOLDED ? html` open` : ''}>\
<summary>${bank} lacks ${counted(keys.length, 'key')}</summary>\
<pre>${lines}</pre>${rest > 0 ? html`<p>This page has no room for ${grouped(rest)} more.</p>` : ''}</details>`;
  });
  const sentences = [
    'A missing row is no break under “abstain”.',
    hasFiles && 'In explain.jsonl, the supporters of a key field are the banks that hold that row.',
  ];
  return html`<p>${sentences.filter(Boolean).join(' ')}</p>${lists}`;
}
