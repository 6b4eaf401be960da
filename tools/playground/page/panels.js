import { byteSize, duration, grouped } from '../../../src/report/text/amount.js';
import { bankName } from '../play/film.js';
import { $, element, update } from './dom.js';
import { momentOf } from './moment.js';

const verdictOf = ({ sound, verdict }) =>
  element('span', { className: sound ? 'good' : 'bad' }, `${sound ? '✔' : '✘'} ${verdict}`);

/** Sets up the story of a film; returns what shows a moment of it, as the two below do. */
export function storyPanel(film, seek) {
  const buttons = film.story.map(({ at, text }) =>
    element('button', { onclick: () => seek(at) }, element('span', {}, `${duration(at)} `), text),
  );
  const list = $('#story');
  list.replaceChildren(...buttons.map((button) => element('li', {}, button)));
  $('#verdict').replaceChildren(verdictOf(film));
  $('#findings').textContent = film.findings.join(' ');
  let shown;
  return ({ chapter }) => {
    if (chapter === shown) return;
    shown = chapter;
    const isNow = ({ at }) => at === film.story[chapter]?.at;
    $('#chapter').textContent = film.story
      .filter(isNow)
      .map(({ text }) => text)
      .join(' ');
    for (const [i, button] of buttons.entries())
      update(button, { className: i <= chapter ? 'past' : '', ariaCurrent: String(isNow(film.story[i])) });
    if (!list.matches(':focus-within'))
      list.scrollTop = (buttons[chapter]?.offsetTop ?? 0) - list.clientHeight / 2;
  };
}

/** A row for each bank. */
export function holdingsPanel(film) {
  const titles = ['Holds', ...film.columns, 'Bytes out, in'];
  const rows = film.own.map(() =>
    element('tr', {}, element('th', { scope: 'row' }), ...titles.map(() => element('td'))),
  );
  $('#holdings').replaceChildren(
    element('thead', {}, element('tr', {}, ...['Bank', ...titles].map((title) => element('th', {}, title)))),
    element('tbody', {}, ...rows),
  );
  $('#holdings-note').textContent =
    film.own[0].length > 0
      ? 'The entries on which the books differ most. A version that lacks a majority is underlined; one that the result replaces is struck out. Of a liar only the book is shown.'
      : 'The first batches that each bank has taken as final. Two fingerprints in one column mean that banks disagree.';
  const cellOf = (own, decided, column) => {
    if (!own) return [decided ?? '–'];
    if (decided) return [own === decided ? '' : element('del', {}, own), element('ins', {}, decided)];
    return [
      2 * film.own.filter((book) => book[column] === own).length > film.banks
        ? own
        : element('mark', {}, own),
    ];
  };
  const shown = [];
  return ({ banks }) => {
    for (const [bank, { roles, state, decided, sent, received }] of banks.entries()) {
      const [name, holds, ...cells] = rows[bank].cells;
      update(name, { textContent: [bankName(bank), ...roles.filter((role) => role !== 'done')].join(', ') });
      update(holds, { textContent: state });
      update(cells.pop(), {
        textContent: [sent, received].map((bytes) => byteSize(bytes).replace(' ', '\u00a0')).join(', '),
      });
      if (shown[bank] === decided.join()) continue;
      shown[bank] = decided.join();
      for (const [i, cell] of cells.entries())
        cell.replaceChildren(...cellOf(film.own[bank][i], decided[i], i));
    }
  };
}

/** A bar for each kind of message. */
export function bytesPanel(film) {
  const most = Math.max(1, ...momentOf(film, Infinity).kinds);
  const items = film.kinds.map(({ name, phase, meaning }) => {
    const gauge = element('span', { className: 'gauge' });
    gauge.style.background = `var(--${phase})`;
    return element(
      'li',
      {},
      element('span', { className: 'soft' }, element('strong', {}, name), ` ${meaning}`),
      element('span'),
      gauge,
    );
  });
  $('#kinds').replaceChildren(...items);
  return ({ kinds }) => {
    for (const [i, { children }] of items.entries()) {
      update(children[1], { textContent: byteSize(kinds[i]) });
      update(children[2].style, { width: `${Math.round((100 * kinds[i]) / most)}%` });
    }
  };
}

/** The table of all protocols, as far as they have run. Bars are scaled within a pair. */
export function showComparison(films) {
  for (const body of $('#comparison').tBodies) {
    const rows = [...body.rows].slice(1);
    const pair = rows.map(({ id }) => films.get(id.replace('row-', '')));
    for (const [i, film] of pair.entries()) {
      const gauge = element('span', { className: 'gauge' });
      if (film)
        gauge.style.width = `${(8 * film.bytes) / Math.max(...pair.map((each) => each?.bytes ?? 0))}rem`;
      const cells = film
        ? [[verdictOf(film)], [byteSize(film.bytes), gauge], [grouped(film.messages)], [film.shown]]
        : [['not run yet'], [], [], []];
      for (const [column, content] of cells.entries()) rows[i].cells[column + 1].replaceChildren(...content);
    }
  }
}
