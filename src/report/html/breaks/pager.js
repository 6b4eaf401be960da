// Runs in a report page. Shows the embedded breaks one page at a time, under the reader's filter and order.
import { html } from '../html.js';
import { sortedBy } from '../sort-order.js';
import { makeSortable } from '../sortable-tables.js';
import { unpackBreak } from './packed.js';
import { BreakSearch, filterInWords, PAGE_SIZE, rangeInWords } from './search.js';
import { breakColumns, breakRows } from './table.js';

/** The most breaks that are printed, on some 200 sheets. */
const MAX_PRINTED = 5000;

const byId = (id) => document.getElementById(id);

/** Connects the table of breaks to its data, its form and its page controls. */
export function pageBreaks(table) {
  const { layout, packed } = JSON.parse(byId('breaks-data').textContent);
  const search = new BreakSearch(packed);
  const form = byId('breaks-form');
  const controls = byId('breaks-pages');
  const pageBox = controls.querySelector('input');
  const [previous, next] = controls.querySelectorAll('button');
  const breakAt = (index) => unpackBreak(packed, packed.rows[index]);

  const urgentFirst = [...packed.rows.keys()];
  let order = urgentFirst;
  let found = order;
  let page = 1;
  let shown = null;

  function showRows(first, count) {
    const indexes = found.slice(first, first + count);
    byId('breaks-range').textContent = rangeInWords(first, indexes.length, found.length);
    // Laying out rows takes longer than searching, and many keystrokes leave the first page as it is.
    if (shown === indexes.join()) return;
    shown = indexes.join();
    // The template has escaped every text.
    table.tBodies[0].innerHTML = html`${[...breakRows(indexes.map(breakAt), layout)]}`.markup;
  }

  function showPage(wanted) {
    const pages = Math.max(1, Math.ceil(found.length / PAGE_SIZE));
    page = Math.min(Math.max(wanted, 1), pages);
    showRows((page - 1) * PAGE_SIZE, PAGE_SIZE);
    table.parentElement.scrollTop = 0;

    controls.hidden = pages === 1;
    pageBox.max = pages;
    pageBox.value = page;
    controls.querySelector('span').textContent = `of ${pages.toLocaleString('en')}`;
    // A disabled button would lose the keyboard's focus.
    previous.setAttribute('aria-disabled', page === 1);
    next.setAttribute('aria-disabled', page === pages);
  }

  /**
   * Keeps the filter in the fragment of the address. That survives a reload, also where a node serves the
   * report without storage, and it is sent to no server.
   */
  function saveFilter() {
    const conditions = [...new FormData(form)].filter(([, value]) => value !== '');
    if (conditions.length === 0 && !location.hash.includes('=')) return;
    history.replaceState(null, '', `#${new URLSearchParams(conditions)}`);
  }

  /** Takes the filter from the address, unless that only leads to a section. */
  function followAddress() {
    if (!location.hash.includes('=')) return saveFilter();
    const saved = new URLSearchParams(location.hash.slice(1));
    for (const control of form.elements) {
      control.value = saved.get(control.name) ?? '';
      // The address may come from another report, with other banks or states.
      if (control.selectedIndex === -1) control.value = '';
    }
    applyFilter();
  }

  function applyFilter() {
    const { words, key, bank, state } = Object.fromEntries(new FormData(form));
    const filter = { words, key, state, bank: layout.banks[bank] ?? '' };
    const conditions = filterInWords(filter);
    found = search.find(order, filter);
    byId('breaks-filter').textContent = conditions;
    byId('breaks-found').textContent = conditions && search.summary(found);
    showPage(1);
  }

  makeSortable(table, (column, sign) => {
    const { sortValue } = breakColumns(layout)[column];
    order = sortedBy(urgentFirst, (index) => sortValue(breakAt(index)), sign);
    applyFilter();
  });
  form.addEventListener('input', () => {
    applyFilter();
    saveFilter();
  });
  addEventListener('hashchange', followAddress);
  form.addEventListener('submit', (event) => event.preventDefault());
  for (const button of [previous, next]) {
    button.addEventListener('click', () => showPage(page + Number(button.value)));
  }
  pageBox.addEventListener('change', () => showPage(Math.trunc(pageBox.valueAsNumber) || page));
  // Paper has no pages to turn and nothing to click, so it gets all matches with their whole texts.
  addEventListener('beforeprint', () => {
    showRows(0, MAX_PRINTED);
    for (const text of table.querySelectorAll('details')) text.open = true;
  });
  addEventListener('afterprint', () => {
    shown = null;
    showPage(page);
  });

  form.hidden = false;
  showPage(1);
  followAddress();
}
