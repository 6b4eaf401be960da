// The panels around the stage. Each `…Panel` function builds its elements for a recorded trace, and returns a
// function that updates them for a moment.
import { byteSize, comparedWith, counted, duration, grouped } from '../../../src/report/text/numbers.js';
import { bankName, honestBytes } from '../play/recorded-trace.js';
import { $, element, update } from './dom.js';
import { momentOf } from './moment.js';

const GRADE_MARKS = { sound: '✔', untested: '○', failed: '✘' };

/** Returns the verdict of a run, with the mark and the colour of its grade. */
export const verdictOf = ({ grade, verdict }) =>
  element('span', { className: grade }, `${GRADE_MARKS[grade]} ${verdict}`);

/** Creates a cell that knows its column's title, which a narrow screen shows beside the value. */
function titledCell(title) {
  const cell = element('td');
  cell.dataset.title = title;
  return cell;
}

/** Builds the narration, whose sentences are buttons that seek to their time. */
export function storyPanel(trace, seek) {
  const buttons = trace.story.map(({ at, text }) =>
    element('button', { onclick: () => seek(at) }, element('span', {}, `${duration(at)} `), text),
  );
  const list = $('#story');
  list.replaceChildren(...buttons.map((button) => element('li', {}, button)));
  $('#verdict').replaceChildren(verdictOf(trace));
  $('#findings').textContent = trace.findings.join(' ');
  let shown;
  return ({ chapter }) => {
    if (chapter === shown) return;
    shown = chapter;
    const isNow = ({ at }) => at === trace.story[chapter]?.at;
    $('#chapter').textContent = trace.story
      .filter(isNow)
      .map(({ text }) => text)
      .join(' ');
    for (const [i, button] of buttons.entries())
      update(button, { className: i <= chapter ? 'past' : '', ariaCurrent: String(isNow(trace.story[i])) });
    if (!list.matches(':focus-within'))
      list.scrollTop = (buttons[chapter]?.offsetTop ?? 0) - list.clientHeight / 2;
  };
}

/** Builds the table with one row for each bank. */
export function holdingsPanel(trace) {
  const titles = ['Holds', ...trace.columns, 'Bytes out, in'];
  const rows = trace.own.map(() =>
    element('tr', {}, element('th', { scope: 'row' }), ...titles.map(titledCell)),
  );
  $('#holdings').replaceChildren(
    element('thead', {}, element('tr', {}, ...['Bank', ...titles].map((title) => element('th', {}, title)))),
    element('tbody', {}, ...rows),
  );
  $('#holdings-note').textContent =
    trace.own[0].length > 0
      ? 'The entries on which the datasets differ most. A version that lacks a majority is underlined; one that the result replaces is struck out. For a Byzantine bank, only its dataset is shown.'
      : 'The first batches that each bank has taken as final. Two fingerprints in one column mean that banks disagree.';
  const cellOf = (own, decided, column) => {
    if (!own) return [decided ?? '–'];
    if (decided) return [own === decided ? '' : element('del', {}, own), element('ins', {}, decided)];
    return [
      2 * trace.own.filter((dataset) => dataset[column] === own).length > trace.banks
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
        cell.replaceChildren(...cellOf(trace.own[bank][i], decided[i], i));
    }
  };
}

/** Builds one bar for each kind of message that honest banks send, and a line for the Byzantine banks. */
export function bytesPanel(trace) {
  const most = Math.max(1, ...momentOf(trace, Infinity).kinds);
  const items = trace.kinds.map(({ name, phase, meaning }) => {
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
  $('#junk').hidden = trace.byzantine.length === 0;
  return ({ kinds, byzantineBytes }) => {
    update($('#junk span'), { textContent: byteSize(byzantineBytes) });
    for (const [i, { children }] of items.entries()) {
      update(children[1], { textContent: byteSize(kinds[i]) });
      update(children[2].style, { width: `${Math.round((100 * kinds[i]) / most)}%` });
    }
  };
}

/** Fills the comparison table with the protocols that have run so far. Bars are scaled within each pair. */
export function showComparison(traces) {
  for (const body of $('#comparison').tBodies) {
    const rows = [...body.rows].slice(1);
    const pair = rows.map(({ id }) => traces.get(id.replace('row-', '')));
    const most = Math.max(1, ...pair.filter(Boolean).map(honestBytes));
    for (const [i, trace] of pair.entries()) {
      const gauge = element('span', { className: 'gauge' });
      if (trace) gauge.style.width = `${(8 * honestBytes(trace)) / most}rem`;
      const cells = trace
        ? [
            [verdictOf(trace)],
            [byteSize(honestBytes(trace)), gauge],
            [trace.byzantine.length > 0 ? byteSize(trace.byzantineBytes) : '–'],
            [grouped(trace.messages)],
            [trace.shown],
          ]
        : [['not run yet'], [], [], [], []];
      for (const [column, content] of cells.entries()) rows[i].cells[column + 1].replaceChildren(...content);
    }
  }
}

/** Says what a later day costs beside a broadcast of compressed changes. Null means that it has not been run. */
export function showLaterDay(day) {
  $('#later-day').textContent = day ? laterDayInWords(day) : 'Not run yet.';
}

function laterDayInWords({ changed, arrived, bytes, compressedChangesBytes }) {
  if (bytes === null) return 'The banks did not seal both days, so nothing is compared.';
  const hasOwners = arrived !== undefined;
  const rival = hasOwners ? 'the owners’ compressed broadcast' : 'a broadcast of compressed changes';
  const compared = comparedWith(bytes, compressedChangesBytes, rival);
  const cost = `With ${counted(changed, 'changed payment')}, Concordat sends ${byteSize(bytes)}: ${compared} (${byteSize(compressedChangesBytes)}).`;
  if (!hasOwners) return cost;
  return `${cost} Only its owner knew of each change, and ${arrived} of ${changed} reached the sealed table.`;
}
