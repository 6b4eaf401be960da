import { quotedName } from '../../data/resolve/bank-names.js';
import { counted, grouped } from '../text/numbers.js';
import { type Html, html } from './html.js';

/** The most bank names that are listed in one cell. */
const MAX_NAMES = 6;

/**
 * Renders the banks in `names` briefly: by name, as "all but" a few, or as a count. "All but" is used only if
 * `names` and `others` together are the whole consortium.
 * @param banks the number of banks in the consortium
 * @param scope whether `names` and `others` together are all inputs, or only some
 */
export function namesInShort(
  names: readonly string[],
  others: readonly string[],
  banks: number,
  scope: 'all inputs' | 'some',
): Html {
  if (names.length <= MAX_NAMES) return listedBanks(names);
  if (others.length <= MAX_NAMES) {
    const isOfAll = names.length + others.length === banks;
    if (isOfAll) {
      return others.length === 0 ? html`all ${counted(banks, 'bank')}` : html`all but ${listedBanks(others)}`;
    }
    if (scope === 'all inputs') {
      return html`all ${others.length === 0 ? '' : 'other '}inputs (${grouped(names.length)})`;
    }
  }
  return html`${listedBanks(names.slice(0, MAX_NAMES - 1))} and ${grouped(names.length - MAX_NAMES + 1)} more`;
}

/** Renders names so that a line never breaks at a hyphen in a name or before its comma. */
export const listedBanks = (names: readonly string[]): Html =>
  html`${names.map((name, i) => {
    const isLast = i === names.length - 1;
    return html`<span class="word">${quotedName(name)}${isLast ? '' : ','}</span>${isLast ? '' : ' '}`;
  })}`;
