// Runs in a report page. Makes tables sortable by their headers, and turns their rows into cards on a phone.
import { sortedBy, sortValueOf } from './sort-order.js';

function cellValue({ dataset, textContent }) {
  if (dataset.value === undefined) return sortValueOf(textContent);
  return { kind: 'number', value: Number(dataset.value) };
}

function sortRows(table, column, sign) {
  const [body] = table.tBodies;
  body.append(...sortedBy([...body.rows], (row) => cellValue(row.cells[column]), sign));
}

/** Gives titles and ARIA roles to the cells of tables whose rows become cards on a narrow screen. */
export function makeStackable(table) {
  const titles = [...table.tHead.rows[0].cells].map(({ textContent }) => textContent);
  table.setAttribute('role', 'table');
  for (const part of [table.tHead, ...table.tBodies]) part.setAttribute('role', 'rowgroup');
  for (const row of table.rows) {
    row.setAttribute('role', 'row');
    for (const [i, cell] of [...row.cells].entries()) {
      if (cell.tagName === 'TD' && !cell.dataset.title) {
        cell.dataset.title = titles[i];
        // Wrap the cell's content, so that it stands beside the title as one block.
        const content = document.createElement('div');
        content.append(...cell.childNodes);
        if (content.hasChildNodes()) cell.append(content);
      }
      cell.setAttribute('role', cell.tagName === 'TD' ? 'cell' : 'columnheader');
    }
  }
}

/**
 * Turns the headers of a table into buttons that sort it.
 * @param sort gets the column's index, and 1 for ascending or -1 for descending order
 */
export function makeSortable(table, sort = (column, sign) => sortRows(table, column, sign)) {
  const headers = [...table.tHead.rows[0].cells];
  for (const [column, header] of headers.entries()) {
    const button = document.createElement('button');
    button.type = 'button';
    button.append(...header.childNodes);
    header.append(button);
    button.addEventListener('click', () => {
      const direction = header.getAttribute('aria-sort') === 'ascending' ? 'descending' : 'ascending';
      for (const other of headers) other.removeAttribute('aria-sort');
      header.setAttribute('aria-sort', direction);
      sort(column, direction === 'ascending' ? 1 : -1);
    });
  }
}
