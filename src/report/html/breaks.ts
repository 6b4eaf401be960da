import type { BreakPattern } from '../../data/diagnostics/patterns.js';
import { quotedName } from '../../data/resolve/bank-names.js';
import { isAgreedAbsent, ownSide } from '../files/breaks-csv.js';
import type { ContestedField } from '../files/result-texts.js';
import { URGENCY } from '../model/break-order.js';
import type { NamedBreak, NamedRecord, NamedSide } from '../model/outcome-details.js';
import type { KeyCounts } from '../model/report.js';
import { patternInWords } from '../text/bank-words.js';
import { countsByState } from '../text/findings.js';
import { counted, distance, grouped } from '../text/numbers.js';
import { clipped as shortened } from '../text/printable.js';
import { type Html, html } from './html.js';
import { type ColumnHead, dataTable, numberCell, rowsWithin } from './table.js';

/** A break as a page shows it. */
export type ShownBreak = Omit<NamedBreak, 'id' | 'key' | 'support'> & {
  /** The key's text, or its id. */
  readonly key: string;
  /** True if `key` is the id. An id is hexadecimal and must not be sorted as a number. */
  readonly isId: boolean;
};

/**
 * The size limit of the table rows for decided breaks, in characters of HTML. The sections on decisions
 * and patterns each get a fraction of it.
 */
const MAX_MARKUP = 600_000;
/**
 * The same limit for unresolved and unvouched breaks. It is larger, because these need a person's attention.
 */
const MAX_OPEN_MARKUP = 4_000_000;
/** The most bank names that are listed in one cell. */
const MAX_NAMES = 6;
/** The most characters of a key or a value that are shown. */
const MAX_TEXT = 200;
/** The width, in characters, that a desktop screen leaves for the columns of all banks. */
const BANK_COLUMNS_WIDTH = 60;
/** The least width of a bank's column, in characters. */
const MIN_BANK_WIDTH = 8;
/** The width, in characters, beyond which a bank's column wraps its text. */
const MAX_BANK_WIDTH = 12;

const STATES: Readonly<Record<NamedBreak['state'], string>> = {
  divergent: 'decided, but some bank holds another version or none',
  unresolved: 'no rule could decide it',
  unvouched: 'so few banks hold it that all of them may be Byzantine',
};

/** The note that is appended to a side's value, by the value's relation to the agreed one. */
const NOTE: Readonly<Partial<Record<NamedSide['holds'], string>>> = {
  agreed: ', as agreed',
  near: ', within tolerance',
};

/** Describes what the banks on one side of a break hold. */
function holdingOf(side: NamedSide, sides: readonly NamedSide[]): Html | string {
  const { holds, value, record } = side;
  if (holds === 'empty') return 'empty, which is no claim';
  if (value === '') return html`empty${NOTE[holds] ?? ''}`;
  if (value !== null) return html`<q>${clipped(value)}</q>${NOTE[holds] ?? ''}`;
  if (record && holds !== 'agreed') return html`a record: <span>${clipped(recordText(record))}</span>`;
  if (!side.hasRecord) return holds === 'agreed' ? 'no record, as agreed' : 'no record';
  if (holds === 'hidden') return 'hidden';
  if (holds === 'agreed') return 'the agreed record';
  const records = sides.filter(({ hasRecord }) => hasRecord);
  const isOther = records.some(({ holds }) => holds === 'agreed') || records[0] !== side;
  return isOther ? 'another record, hidden' : 'a record, hidden';
}

const recordText = (record: NamedRecord): string =>
  record.map(([field, value]) => `${field} ${value === '' ? '(empty)' : value}`).join(', ');

/** The facts about a run that {@link breaksTable} needs besides the breaks. */
export interface BreaksContext {
  /** The names of all banks, including those that were not inputs and so are in no side. */
  readonly banks: readonly string[];
  /** The text after "and N more" if some breaks do not fit the page, such as ` in breaks.csv`. */
  readonly rest: string;
  readonly keys: KeyCounts;
  /** The bank for which the page is made, or null if it shows the datasets of all banks. */
  readonly reportOf: string | null;
}

/**
 * Renders the breaks and their sides as a table that can be searched and filtered by state. Open breaks come
 * first. Each bank has a column if all fit. Otherwise one column lists the sides.
 */
export function breaksTable(breaks: readonly ShownBreak[], context: BreaksContext): Html {
  const { banks, rest, keys, reportOf } = context;
  const whose = html`<p class="soft">${whoseReport(reportOf)}</p>`;
  if (breaks.length === 0 && keys.total === 0) return html`<p>None: no bank has a record.</p>`;
  if (breaks.length === 0)
    return keys.unanimous === keys.total
      ? html`<p>None: every key has one agreed record, and everybody holds it.</p>`
      : html`<p>None: no bank holds another record of a key than the agreed one. Some do not hold all keys.</p>`;
  const isOpen = ({ state }: ShownBreak): boolean => state !== 'divergent';
  const open = breaks.filter(isOpen);
  const decided = breaks.filter((each) => !isOpen(each));
  const hasColumns = bankColumnsFit(banks, breaks);
  const openRows = rowsWithin(MAX_OPEN_MARKUP, breakRows(open, context, hasColumns));
  const decidedRows = rowsWithin(MAX_MARKUP, breakRows(decided, context, hasColumns));
  const states = URGENCY.filter((state) => breaks.some((each) => each.state === state));
  const meanings = states.map((state) => html`<li><b>${state}</b>: ${STATES[state]}</li>`);
  const cut = [...open.slice(openRows.length), ...decided.slice(decidedRows.length)];
  const heads: readonly ColumnHead[] = [
    'Key',
    'Field',
    'State',
    ...(reportOf === null || hasColumns ? [] : ['Mine']),
    'Agreed',
    ...(hasColumns ? banks.map((bank) => (bank === reportOf ? `${bank} (mine)` : bank)) : ['Who holds what']),
    ['Difference'],
    'Reason',
  ];
  return html`<form class="search" role="search" data-searches="breaks" hidden>
<label>Search the breaks <input type="search" autocomplete="off" spellcheck="false"></label>
<label>State <select><option value="">all</option>${states.map((state) => html`<option>${state}</option>`)}</select></label>
<output role="status" aria-live="polite"></output>
</form>
<div${hasColumns ? html` class="by-bank"` : []}>${dataTable(heads, [...openRows, ...decidedRows], 'Breaks', { id: 'breaks', isLong: true, stacks: true, sortedBy: 'State' })}</div>${omitted(cut.length, rest, countsByState(cut))}
${whose}<ul class="soft plain">${meanings}</ul>`;
}

/** Estimates from the lengths of names and values whether a desktop screen has space for a column for each bank. */
function bankColumnsFit(banks: readonly string[], breaks: readonly ShownBreak[]): boolean {
  let width = Math.max(MIN_BANK_WIDTH, ...banks.map(({ length }) => length));
  for (const { sides } of breaks) for (const { value } of sides) width = Math.max(width, value?.length ?? 0);
  return banks.length * Math.min(width, MAX_BANK_WIDTH) <= BANK_COLUMNS_WIDTH;
}

/** Renders a cell for each bank with what it holds, and marks the banks that differ from a decision. */
function bankCells({ sides, dissenters, isRepeat }: ShownBreak, banks: readonly string[]): Html[] {
  const held = sides.map((side) => {
    if (side.holds === 'agreed') return html`${holdingOf({ ...side, holds: plainOf(side) }, sides)}`;
    return html`${side.record ? 'a record' : holdingOf(side, sides)}`;
  });
  return banks.map((bank) => {
    const i = sides.findIndex((side) => side.banks.includes(bank));
    const own = held[i];
    if (!own) return html`<td class="held soft">${isRepeat ? '' : 'no input'}</td>`;
    // Hidden, masked or clipped versions can look alike, so a number shows which banks hold the same one.
    const isAmbiguous = held.some((other) => other !== own && other.markup === own.markup);
    const text = isAmbiguous ? html`${own} (version ${i + 1})` : own;
    return html`<td class="held">${dissenters.includes(bank) ? html`<mark>${text}</mark>` : text}</td>`;
  });
}

/** Renders the whole records of a break, one to a line, because they are too long for a bank's column. */
function recordLines({ agreedRecord, sides }: ShownBreak): Html[] {
  const line = (whose: Html | string, record?: NamedRecord): Html[] =>
    record?.length ? [html`<div>${whose}: ${clipped(recordText(record))}</div>`] : [];
  const others = sides.filter(({ holds }) => holds !== 'agreed');
  return [
    ...line('agreed', agreedRecord),
    ...others.flatMap(({ banks, record }) => line(listed(banks), record)),
  ];
}

const whoseReport = (reportOf: string | null): string =>
  reportOf === null
    ? 'Every value and key is shown, because this run has the datasets of all banks. In a real consortium a bank sees only its own records, the agreed ones, and what was opened to all.'
    : `The report of ${reportOf}: its own records, the agreed ones, and what was opened to all. What it may not know is hidden.`;

function* breakRows(
  breaks: readonly ShownBreak[],
  context: BreaksContext,
  hasColumns: boolean,
): Generator<Html> {
  const { banks, reportOf } = context;
  for (const each of breaks) {
    const { field, state, reason, sides, difference } = each;
    const own = ownSide(each, reportOf);
    const mine =
      reportOf === null || hasColumns
        ? html``
        : html`<td class="value">${own === null ? 'no input' : holdingOf({ ...own, holds: plainOf(own) }, sides)}</td>`;
    const holdings = hasColumns ? bankCells(each, banks) : html`<td>${sidesList(sides, banks.length)}</td>`;
    yield html`<tr data-state="${state}">${keyCell(each)}<td class="word">${field ?? 'whole record'}</td><td class="word" data-value="${URGENCY.indexOf(state)}">${state}</td>${mine}<td class="value">${agreedOf(each, hasColumns)}</td>${holdings}${distanceCell(difference)}<td class="value">${clipped(reason)}${hasColumns ? recordLines(each) : []}</td></tr>`;
  }
}

/** Drops the note "as agreed" from a bank's value, because the agreed value has its own column. */
const plainOf = ({ holds, value }: NamedSide): NamedSide['holds'] =>
  value !== null && holds !== 'empty' ? 'other' : holds;

/**
 * Renders a key. A numeric key sorts as a number. An unvouched key is followed by its id, by which other
 * banks know it.
 */
function keyCell({ key, isId, keyText = null }: ShownBreak): Html {
  if (isId && keyText !== null && keyText !== key)
    return html`<td data-id><code>${clipped(keyText)}</code> <span class="soft word">id <code>${key}</code></span></td>`;
  if (isId) return html`<td data-id><code>${key}</code></td>`;
  const value = /^-?[0-9]{1,154}(\.[0-9]{1,38})?$/.test(key) ? html` data-value="${key}"` : html``;
  return html`<td${value}><code>${clipped(key)}</code></td>`;
}

function agreedOf(
  { field, state, agreed, agreedRecord, sides }: ShownBreak,
  hasColumns: boolean,
): Html | string {
  if (state !== 'divergent') return html`<b class="odd">open</b>`;
  if (field !== null)
    return agreed === '' ? 'empty' : agreed ? html`<q>${clipped(agreed)}</q>` : 'as decided';
  if (agreedRecord) return hasColumns ? 'a record' : clipped(recordText(agreedRecord));
  return isAgreedAbsent(sides) ? 'no record' : 'the record in the table';
}

function distanceCell(difference: ShownBreak['difference']): Html {
  if (!difference) return html`<td class="number"></td>`;
  return html`<td class="number" data-value="${Number.parseFloat(difference.text)}">${distance(difference.text)}</td>`;
}

function sidesList(sides: readonly NamedSide[], all: number): Html {
  const items = sides.map((side) => {
    const others = sides.flatMap((other) => (other === side ? [] : other.banks));
    const held = holdingOf(side, sides);
    const { banks } = side;
    return html`<li>${held}: <span class="soft">${namesInShort(banks, others, all, 'all inputs')}</span></li>`;
  });
  return html`<ul class="sides">${items}</ul>`;
}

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
  if (names.length <= MAX_NAMES) return listed(names);
  if (others.length <= MAX_NAMES) {
    const isOfAll = names.length + others.length === banks;
    if (isOfAll)
      return others.length === 0 ? html`all ${counted(banks, 'bank')}` : html`all but ${listed(others)}`;
    if (scope === 'all inputs')
      return html`all ${others.length === 0 ? '' : 'other '}inputs (${grouped(names.length)})`;
  }
  return html`${listed(names.slice(0, MAX_NAMES - 1))} and ${grouped(names.length - MAX_NAMES + 1)} more`;
}

/** Renders names so that a line never breaks at a hyphen in a name or before its comma. */
const listed = (names: readonly string[]): Html =>
  html`${names.map((name, i) => {
    const isLast = i === names.length - 1;
    return html`<span class="word">${quotedName(name)}${isLast ? '' : ','}</span>${isLast ? '' : ' '}`;
  })}`;

/** Renders the decisions on the contested fields of disputed keys. */
export function decisionsTable(decided: readonly ContestedField[], banks: number, rest: string): Html {
  const rows = rowsWithin(MAX_MARKUP / 2, decisionRows(decided, banks));
  return html`${dataTable(['Key', 'Field', 'Value', 'Rule', 'Supported by', 'Otherwise', ['Margin']], rows, 'Decisions on disputed fields', { id: 'decisions', isLong: true, stacks: true })}${omitted(decided.length - rows.length, rest)}`;
}

function* decisionRows(decided: readonly ContestedField[], banks: number): Generator<Html> {
  for (const { key, field, value, rule, supporters, dissenters, margin, isComposed } of decided) {
    const mark = isComposed ? html` <b>composed: possibly no honest bank holds this row</b>` : '';
    yield html`<tr><td><code>${clipped(key)}</code>${mark}</td><td class="word">${field}</td><td>${clipped(value)}</td><td class="word">${rule}</td><td>${namesInShort(supporters, dissenters, banks, 'some')}</td><td>${namesInShort(dissenters, supporters, banks, 'some')}</td>${numberCell(margin)}</tr>`;
  }
}

/**
 * Renders the patterns: systematic errors in a bank's values, such as amounts that are 100 times too large.
 */
export function patternsList(patterns: readonly BreakPattern[]): Html {
  const items = rowsWithin(
    MAX_MARKUP / 4,
    patterns.map((each) => html`<li>${patternInWords(each)}</li>`),
  );
  return html`<p class="soft">Each row was tested against the agreed value. Records that are hidden here are not counted.</p><ul>${items}</ul>${omitted(patterns.length - items.length, '')}`;
}

const omitted = (count: number, rest: string, what = ''): Html =>
  count > 0
    ? html`<p class="soft">and ${grouped(count)} more${rest}${what === '' ? '' : `: ${what}`}</p>`
    : html``;

const clipped = (text: string): string => shortened(text, MAX_TEXT);
