import type { Differences, FieldTotal, Tally } from '../model/differences.js';
import { distance, grouped } from '../text/numbers.js';
import { type Html, html } from './html.js';
import { dataTable, numberCell } from './table.js';

/** The most names that are listed with their counts in one cell. */
const MAX_LISTED = 4;

/** Renders the totals of the breaks: one table by bank and one by field. */
export function totalsTables({ byBank, byField, tolerated }: Differences): Html {
  const banks = byBank.map(
    ({ bank, keys, fields }) =>
      html`<tr><td><b>${bank}</b></td>${numberCell(keys)}<td class="wide">${tallies(fields)}</td></tr>`,
  );
  const fields = byField.map(
    (each) =>
      html`<tr><td class="word">${each.field ?? 'whole record'}</td>${numberCell(each.open)}${numberCell(each.decided)}${tolerated > 0 ? numberCell(each.tolerated) : html``}${largestCell(each)}<td class="wide">${tallies(each.banks)}</td></tr>`,
  );
  const heads = [
    'Field',
    ['Keys open'],
    ['Keys divergent'],
    ...(tolerated > 0 ? ([['Within tolerance']] as const) : []),
    ['Largest difference'],
    'Who differs',
  ] as const;
  return html`${
    banks.length === 0
      ? html`<p>No bank is known to differ from what was agreed.</p>`
      : dataTable(['Bank', ['Keys'], 'In what'], banks, 'On how many keys each bank differs, and in what', {
          isLong: banks.length > 12,
        })
  }${fields.length === 0 ? html`` : dataTable(heads, fields, 'Breaks of each field', { isLong: fields.length > 12, stacks: true })}`;
}

function tallies(found: readonly Tally[]): Html {
  const rest = found.length - MAX_LISTED;
  const shown = found
    .slice(0, MAX_LISTED)
    .map(
      ({ name, keys }, i) => html`${i === 0 ? '' : ', '}<span class="word">${name}</span> ${grouped(keys)}`,
    );
  return html`${shown}${rest > 0 ? ` and ${grouped(rest)} more` : ''}`;
}

function largestCell({ largest }: FieldTotal): Html {
  if (largest === null) return html`<td class="number"></td>`;
  const { text, key } = largest;
  return html`<td class="number" data-value="${Number.parseFloat(text)}">${distance(text)}<br><span class="soft">at <code>${key}</code></span></td>`;
}
