// The script that makes the tables and buttons of a report page work. The build bundles it with its imports.
import { pageBreaks } from './breaks/pager.js';
import { makeSortable, makeStackable } from './sortable-tables.js';

for (const table of document.querySelectorAll('table.stacks')) makeStackable(table);
for (const table of document.querySelectorAll('table[data-sortable]')) {
  if (table.id === 'breaks') pageBreaks(table);
  else makeSortable(table);
}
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
