// Runs in a report page. Makes tables sortable by their headers, and searchable if they have a search box.
const collator = new Intl.Collator('en', { numeric: true });

/** Matches a displayed number, possibly in quotation marks. */
const NUMBER = /^“?(-?[0-9][0-9,]*(?:\.[0-9]+)?)”?$/;

/** Returns a cell's sort key. Numbers come first, then texts, then hexadecimal ids. */
function sortValue(row, column) {
  const { dataset, textContent } = row.cells[column];
  if (dataset.value !== undefined) return { rank: 0, value: Number(dataset.value) };
  if (dataset.id !== undefined) return { rank: 2, value: textContent };
  const number = NUMBER.exec(textContent.trim());
  return number ? { rank: 0, value: Number(number[1].replaceAll(',', '')) } : { rank: 1, value: textContent };
}

function compare(a, b) {
  if (a.rank !== b.rank) return a.rank - b.rank;
  if (a.rank === 1) return collator.compare(a.value, b.value);
  return a.value < b.value ? -1 : Number(a.value > b.value);
}

/** Gives titles and ARIA roles to the cells of tables whose rows become cards on a narrow screen. */
function makeStackable(table) {
  const titles = [...table.tHead.rows[0].cells].map(({ textContent }) => textContent);
  table.setAttribute('role', 'table');
  for (const part of [table.tHead, ...table.tBodies]) part.setAttribute('role', 'rowgroup');
  for (const row of table.rows) {
    row.setAttribute('role', 'row');
    for (const [i, cell] of [...row.cells].entries()) {
      if (cell.tagName === 'TD') {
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

function makeSortable(table) {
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
      const sign = direction === 'ascending' ? 1 : -1;
      const rows = [...table.tBodies[0].rows].map((row) => ({ row, value: sortValue(row, column) }));
      rows.sort((a, b) => sign * compare(a.value, b.value));
      table.tBodies[0].append(...rows.map(({ row }) => row));
    });
  }
}

function makeSearchable(form) {
  const table = document.getElementById(form.dataset.searches);
  const rows = [...table.tBodies[0].rows].map((row) => ({ row, text: row.textContent.toLowerCase() }));
  const box = form.querySelector('input');
  const states = form.querySelector('select');
  const count = form.querySelector('output');
  const apply = () => {
    const words = box.value.toLowerCase().split(/\s+/).filter(Boolean);
    const fitsState = (row) => !states?.value || row.dataset.state === states.value;
    for (const { row, text } of rows) {
      row.hidden = !(fitsState(row) && words.every((word) => text.includes(word)));
    }
    const shown = rows.filter(({ row }) => !row.hidden).length;
    count.textContent = `${shown.toLocaleString('en')} of ${rows.length.toLocaleString('en')} shown`;
  };
  form.addEventListener('input', apply);
  form.addEventListener('submit', (event) => event.preventDefault());
  form.hidden = false;
  apply();
}

for (const table of document.querySelectorAll('table.stacks')) makeStackable(table);
for (const table of document.querySelectorAll('table[data-sortable]')) makeSortable(table);
for (const form of document.querySelectorAll('form[data-searches]')) makeSearchable(form);
for (const button of document.querySelectorAll('button[data-copies]')) {
  button.hidden = false;
  button.addEventListener('click', async () => {
    const code = document.getElementById(button.dataset.copies);
    // A page opened from a file may not be allowed to use the clipboard. The text is then selected instead.
    try {
      await navigator.clipboard.writeText(code.textContent);
      button.textContent = 'Copied';
    } catch {
      getSelection().selectAllChildren(code);
    }
  });
}
