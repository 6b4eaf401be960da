/** The section of a report that lists its breaks. The breaks are embedded as data, which pager.js shows. */

import { countOccurrences } from '../../../data/maps.js';
import { SHOWN_STATES, type ShownState, shownState } from '../../model/break-order.js';
import type { NamedBreak } from '../../model/named-break.js';
import type { Report } from '../../model/report.js';
import { shownBreak } from '../../model/shown-break.js';
import { lossWord } from '../../text/bank-words.js';
import { breaksInState, countsByState } from '../../text/findings.js';
import { counted } from '../../text/numbers.js';
import { type Html, html, trusted } from '../html.js';
import { scriptJson } from '../scripts.js';
import { excerptNote, rowsWithin } from '../table.js';
import { packBreaks } from './packed.js';
import { PAGE_SIZE, rangeInWords } from './search.js';
import { type BreakReaders, breakRows, layoutOf, STATE_NAMES, tableOfRows } from './table.js';

/** The most breaks that a report embeds. */
const MAX_BREAKS = 250_000;
/** The most characters of their data. A hostile bank's records cannot make a page too large to open. */
const MAX_DATA = 50_000_000;
/** The most characters of the rows that are rendered in advance, for readers without scripts. */
const MAX_MARKUP = 600_000;

const STATES: Readonly<Record<ShownState, string>> = {
  divergent: 'decided, but some bank holds another version or none',
  owned: 'some bank’s copy differs from the owner’s row',
  unresolved: 'no rule could decide it',
  unvouched: 'so few banks hold it that all of them may be Byzantine',
};

/** The facts about a run that {@link breaksSection} needs besides the breaks. */
export interface BreaksContext extends BreakReaders, Pick<Report, 'keys' | 'owners'> {
  /** The text after "N more" if some breaks do not fit the page, such as ` in breaks.csv`. */
  readonly rest: string;
}

/**
 * Renders the counts of the breaks, and a table of them that can be searched, filtered, sorted and paged.
 * Beyond the limits, the last breaks are left out, and a note counts them.
 * @param breaks the breaks, most urgent first
 */
export function breaksSection(breaks: readonly NamedBreak[], context: BreaksContext): Html {
  if (breaks.length === 0) return withoutBreaks(context);
  const { banks, rest, reportOf } = context;
  const states = SHOWN_STATES.filter((state) => breaks.some((each) => shownState(each) === state));

  const shown = breaks.slice(0, MAX_BREAKS).map(shownBreak);
  const packed = packBreaks(shown, MAX_DATA, scriptJson);
  const embedded = shown.slice(0, packed.rows.length);
  const leftOut = countOccurrences(breaks.slice(embedded.length).map(shownState));

  const layout = layoutOf(embedded, context);
  const rows = rowsWithin(MAX_MARKUP, breakRows(embedded.slice(0, PAGE_SIZE), layout));
  return html`<ul class="soft plain">${states.map((state) => stateItem(state, breaks))}</ul>\
${excerptNote(embedded.length, breaks.length, rest, countsByState(leftOut))}${filterForm(banks, states)}
<noscript><p>Searching and turning pages need JavaScript.</p></noscript>
<div class="pager"><p><span id="breaks-filter"></span> <output id="breaks-found" role="status"></output> \
<span id="breaks-range" class="soft">${rangeInWords(0, rows.length, embedded.length)}</span></p>${PAGE_CONTROLS}</div>
${tableOfRows(rows, layout, { id: 'breaks', sortedBy: 'State' })}
<p class="soft">${legendOf(context)} ${whoseReport(reportOf)}</p>
<script type="application/json" id="breaks-data">${trusted(scriptJson({ layout, packed }))}</script>`;
}

function withoutBreaks({ keys: { total, unanimous }, owners }: BreaksContext): Html {
  if (total === 0) return html`<p>None: no bank has a record.</p>`;
  if (owners) return html`<p>None. ${ABOUT_COPIES}</p>`;
  return unanimous === total
    ? html`<p>None: every key has one agreed record, and everybody holds it.</p>`
    : html`<p>None: no bank holds another record of a key than the agreed one. Some do not hold all keys.</p>`;
}

function stateItem(state: ShownState, breaks: readonly NamedBreak[]): Html {
  const own = breaks.filter((each) => shownState(each) === state);
  const rows = counted(new Set(own.map(({ id }) => id)).size, 'row');
  return html`<li><b>${breaksInState(own.length, state)}</b>, on ${rows}: ${STATES[state]}</li>`;
}

/** Renders the form. A bank's option has its index, because markup cannot hold every name exactly. */
function filterForm(banks: readonly string[], states: readonly ShownState[]): Html {
  const bankOptions = banks.map((bank, i) => html`<option value="${i}">${bank}</option>`);
  const stateOptions = states.map((state) => html`<option value="${state}">${STATE_NAMES[state]}</option>`);
  return html`<form id="breaks-form" class="search" role="search" autocomplete="off" hidden>
<label>Search the breaks <input type="search" name="words" spellcheck="false"></label>
<label>Exact key <input type="search" name="key" spellcheck="false"></label>
<label>Bank <select name="bank"><option value="">all</option>${bankOptions}</select></label>
<label>State <select name="state"><option value="">all</option>${stateOptions}</select></label>
</form>`;
}

const PAGE_CONTROLS = html`<div id="breaks-pages" hidden><button type="button" value="-1">Previous</button>\
<label>Page <input type="number" min="1" value="1" autocomplete="off"></label><span></span>\
<button type="button" value="1">Next</button></div>`;

const ABOUT_COPIES =
  'An owner’s news is no break, and once the table has rows, only each bank itself sees where its copy differs.';

const legendOf = (context: BreaksContext): string =>
  [
    'A row has one break for each field that differs.',
    'Marked values differ from the agreed one or, if none was agreed, from the most common one.',
    `A bank’s breaks are those in which it was ${lossWord(context)}, and the open ones to which it is a party.`,
    ...(context.owners ? [ABOUT_COPIES] : []),
  ].join(' ');

const whoseReport = (reportOf: string | null): string =>
  reportOf === null
    ? [
        'Every value and key is shown, because this run has the datasets of all banks.',
        'In a real consortium a bank sees only its own records, the agreed ones, and what was disclosed to all.',
      ].join(' ')
    : `The report of ${reportOf}: its own records, the agreed ones, and what was disclosed to all. What it may not know is hidden.`;
