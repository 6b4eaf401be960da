import type { BankTotal, Differences, FieldTotal } from '../model/differences.js';
import { distance, grouped } from '../text/numbers.js';
import { type Html, html } from './html.js';
import { dataTable, numberCell, tableRow } from './table.js';

/** The number of shades in the grid. The style sheet has a class for each. */
const SHADES = 4;

/** Renders the totals of the breaks: a grid of banks against fields, and a table by field. */
export function totalsTables({ byBank, byField, tolerated, owned }: Differences): Html {
  const fields = byField.map((each) =>
    tableRow(
      html`<td class="word">${each.field ?? 'whole record'}</td>`,
      numberCell(each.open),
      numberCell(each.decided),
      tolerated > 0 ? numberCell(each.tolerated) : [],
      largestCell(each),
    ),
  );
  const heads = [
    'Field',
    ['Rows without a result'],
    [owned?.decided ? 'Rows decided' : 'Rows outvoted'],
    ...(tolerated > 0 ? ([['Within tolerance']] as const) : []),
    ['Largest difference'],
  ] as const;
  return html`${
    byBank.length === 0 ? html`<p>No bank is known to differ from what was agreed.</p>` : bankGrid(byBank)
  }${fields.length === 0 ? html`` : dataTable(heads, fields, 'Breaks of each field', { isLong: fields.length > 12, stacks: true })}`;
}

/**
 * Renders on how many keys each bank differs in each field. A cell is shaded by its share of the largest
 * count.
 */
function bankGrid(byBank: readonly BankTotal[]): Html {
  const tallies = byBank.flatMap(({ fields }) => fields).sort((a, b) => b.keys - a.keys);
  const names = [...new Set(tallies.map(({ name }) => name))];
  const rows = byBank.map(({ bank, keys, fields }) => {
    const cells = names.map((name) => {
      const count = fields.find((field) => field.name === name)?.keys ?? 0;
      const shade = Math.ceil((SHADES * count) / tallies[0]!.keys);
      return html`<td class="number shade-${shade}" data-value="${count}">${grouped(count)}</td>`;
    });
    return html`<tr><td><b>${bank}</b></td>${cells}${numberCell(keys)}</tr>`;
  });
  const heads = ['Bank', ...names.map((name) => [name] as const), ['In all']] as const;
  const table = dataTable(heads, rows, 'Banks against fields', { id: 'grid', isLong: rows.length > 12 });
  return html`<p>Each cell counts the rows on which a bank is known to differ from what was agreed.</p>${table}`;
}

function largestCell({ largest }: FieldTotal): Html {
  if (largest === null) return html`<td class="number"></td>`;
  const { text, key } = largest;
  return html`<td class="number" data-value="${Number.parseFloat(text)}">${distance(text)}<br>\
<span class="soft">at <code>${key}</code></span></td>`;
}
