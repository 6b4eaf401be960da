import { countOccurrences } from '../../data/maps.js';
import { quotedName } from '../../data/resolve/bank-names.js';
import type { BreakPattern } from '../diagnostics/patterns.js';
import { isAgreedAbsent, ownSide } from '../files/breaks-csv.js';
import type { ContestedField } from '../files/result-texts.js';
import { URGENCY } from '../model/break-order.js';
import type { NamedBreak, NamedRecord, NamedSide } from '../model/outcome-details.js';
import type { KeyCounts } from '../model/report.js';
import { patternInWords } from '../text/bank-words.js';
import { excerpts, visibleText } from '../text/excerpts.js';
import { CLASS_WORD, COUNT_WORDS, countsByState } from '../text/findings.js';
import { counted, distance, grouped } from '../text/numbers.js';
import { clipped as shortened } from '../text/printable.js';
import { type Html, html } from './html.js';
import { type ColumnHead, dataTable, numberCell, rowsWithin, tableRow } from './table.js';

/** A break as a page shows it. */
export type ShownBreak = Omit<NamedBreak, 'key' | 'support'> & {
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
/** The width of the table of breaks on a desktop screen, in bold digits. */
const TABLE_WIDTH = 110;
/** The least width of a bank's column, in characters. */
const MIN_BANK_WIDTH = 9.5;
/** The width of the key's column, as a multiple of a bank's. The style sheet has the same. */
const KEY_SHARE = 1.4;

const STATES: Readonly<Record<NamedBreak['state'], string>> = {
  divergent: 'decided, but some bank holds another version or none',
  unresolved: 'no rule could decide it',
  unvouched: 'so few banks hold it that all of them may be Byzantine',
};

/** The name of each state for people. breaks.csv has the names on the left. */
const STATE_NAMES: Readonly<Record<NamedBreak['state'], string>> = {
  divergent: 'outvoted',
  unresolved: 'unresolved',
  unvouched: CLASS_WORD.unvouched,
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
  if (value !== null) return html`<q>${value}</q>${NOTE[holds] ?? ''}`;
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
  /** The text after "N more" if some breaks do not fit the page, such as ` in breaks.csv`. */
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
  const whose = html`<p class="soft">A row has one break for each field that differs. \
Marked values differ from the agreed one or, if none was agreed, from the most common one. ${whoseReport(reportOf)}</p>`;
  if (breaks.length === 0 && keys.total === 0) return html`<p>None: no bank has a record.</p>`;
  if (breaks.length === 0) {
    return keys.unanimous === keys.total
      ? html`<p>None: every key has one agreed record, and everybody holds it.</p>`
      : html`<p>None: no bank holds another record of a key than the agreed one. Some do not hold all keys.</p>`;
  }
  const isOpen = ({ state }: ShownBreak): boolean => state !== 'divergent';
  const open = breaks.filter(isOpen);
  const decided = breaks.filter((each) => !isOpen(each));
  const hasDistances = breaks.some(({ difference }) => difference);
  const hasColumns = bankColumnsFit(banks, breaks, hasDistances);
  const layout = { ...context, hasColumns, hasDistances };
  const openRows = rowsWithin(MAX_OPEN_MARKUP, breakRows(open, layout));
  const decidedRows = rowsWithin(MAX_MARKUP, breakRows(decided, layout));
  const states = URGENCY.filter((state) => breaks.some((each) => each.state === state));
  const meanings = states.map((state) => {
    const own = breaks.filter((each) => each.state === state);
    const ownKeys = new Set(own.map(({ id }) => id)).size;
    return html`<li><b>${grouped(own.length)} ${COUNT_WORDS[state]}</b>, on ${counted(ownKeys, 'row')}: ${STATES[state]}</li>`;
  });
  const cut = [...open.slice(openRows.length), ...decided.slice(decidedRows.length)];
  const heads: readonly ColumnHead[] = [
    'Key',
    'Field',
    'State',
    ...(hasColumns
      ? ['Agreed', ...banks.map((bank) => (bank === reportOf ? `${bank} (mine)` : bank))]
      : ['Who holds what']),
    ...(hasDistances ? [['Difference'] as const] : []),
    'Reason',
  ];
  const listedRows = [...openRows, ...decidedRows];
  const cutByState = countOccurrences(cut.map(({ state }) => state));
  const excerpt = excerptNote(listedRows.length, breaks.length, rest, countsByState(cutByState));
  return html`<ul class="soft plain">${meanings}</ul>${excerpt}<form class="search" role="search" data-searches="breaks" hidden>
<label>Search the breaks <input type="search" autocomplete="off" spellcheck="false"></label>
<label>State <select><option value="">all</option>${states.map((state) => html`<option value="${state}">${STATE_NAMES[state]}</option>`)}</select></label>
<output role="status" aria-live="polite"></output>
</form>
<div class="${hasColumns ? 'by-bank' : 'by-side'}">\
${dataTable(heads, listedRows, 'Breaks', { id: 'breaks', isLong: true, stacks: true, sortedBy: 'State' })}\
</div>
${whose}`;
}

/**
 * Estimates whether a desktop screen has a column for each bank, in which no word breaks and no text needs
 * three lines.
 */
function bankColumnsFit(
  banks: readonly string[],
  breaks: readonly ShownBreak[],
  hasDistances: boolean,
): boolean {
  // The field, the state and the agreed value are as wide as a bank.
  const width = TABLE_WIDTH / (KEY_SHARE + 3 + banks.length + Number(hasDistances));
  const fits = (text: string | null, space = width): boolean =>
    !text || (text.length <= 2 * space && text.split(/[ -]/).every((word) => word.length <= space));
  const fitsRow = ({ key, isId, field, sides, difference }: ShownBreak): boolean =>
    (isId || fits(key, KEY_SHARE * width)) &&
    fits(field) &&
    fits(difference ? distance(difference.text) : null) &&
    sides.every(({ value }) => fits(`“${value}”`));
  return width >= MIN_BANK_WIDTH && banks.every((bank) => fits(bank)) && breaks.every(fitsRow);
}

/**
 * Marks a side's text if it differs from the decision or, without a decision, is not the single most common
 * one.
 */
function marked(text: Html | string, side: NamedSide, { state, sides, dissenters }: ShownBreak): Html {
  if (side.banks.some((bank) => dissenters.includes(bank))) return html`<mark>${text}</mark>`;
  const claims = sides.filter(({ holds }) => holds !== 'empty');
  const hasRival = claims.some((other) => other !== side && other.banks.length >= side.banks.length);
  return state !== 'divergent' && claims.includes(side) && hasRival
    ? html`<mark class="odd">${text}</mark>`
    : html`${text}`;
}

/** Renders a cell for each bank with what it holds. */
function bankCells(shown: ShownBreak, banks: readonly string[]): Html[] {
  const { sides, isRepeat } = shown;
  const held = sides.map((side) => {
    if (side.holds === 'agreed') return html`${holdingOf({ ...side, holds: plainOf(side) }, sides)}`;
    return html`${side.record ? 'a record' : holdingOf(side, sides)}`;
  });
  return banks.map((bank) => {
    const i = sides.findIndex((side) => side.banks.includes(bank));
    const own = held[i];
    if (!own) return html`<td class="held soft">${isRepeat ? '' : 'no input'}</td>`;
    // Hidden or masked versions can look alike, so a number shows which banks hold the same one.
    const isAmbiguous = held.some((other) => other !== own && other.markup === own.markup);
    const text = isAmbiguous ? html`${own} (version ${i + 1})` : own;
    return html`<td class="held">${marked(text, sides[i]!, shown)}</td>`;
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
    ? [
        'Every value and key is shown, because this run has the datasets of all banks.',
        'In a real consortium a bank sees only its own records, the agreed ones, and what was disclosed to all.',
      ].join(' ')
    : `The report of ${reportOf}: its own records, the agreed ones, and what was disclosed to all. What it may not know is hidden.`;

function* breakRows(
  breaks: readonly ShownBreak[],
  layout: BreaksContext & { readonly hasColumns: boolean; readonly hasDistances: boolean },
): Generator<Html> {
  const { banks, hasColumns, hasDistances } = layout;
  for (const original of breaks) {
    const each = withExcerpts(original);
    const { field, state, reason, difference } = each;
    const holdings = hasColumns
      ? html`<td class="value">${agreedOf(each, true)}</td>${bankCells(each, banks)}`
      : html`<td>${sidesList(each, layout)}</td>`;
    yield html`<tr data-state="${state}">${keyCell(each)}<td class="word">${field ?? 'whole record'}</td>\
<td class="word" data-value="${URGENCY.indexOf(state)}">${STATE_NAMES[state]}</td>\
${holdings}${hasDistances ? distanceCell(difference) : []}\
<td class="value">${clipped(reason)}${hasColumns ? recordLines(each) : []}</td></tr>`;
  }
}

/** Replaces the values of a break by texts that show how they differ. */
function withExcerpts(shown: ShownBreak): ShownBreak {
  const { agreed = null, sides } = shown;
  const values = [agreed, ...sides.map(({ value }) => value)].flatMap((value) => value || []);
  const texts = excerpts(values, MAX_TEXT);
  const textOf = (value: string | null) => value && texts[values.indexOf(value)]!;
  return {
    ...shown,
    agreed: textOf(agreed),
    sides: sides.map((side) => ({ ...side, value: textOf(side.value) })),
  };
}

/** Drops the note "as agreed" from a bank's value, because the agreed value has its own column. */
const plainOf = ({ holds, value }: NamedSide): NamedSide['holds'] =>
  value !== null && holds !== 'empty' ? 'other' : holds;

/**
 * Renders a key. A numeric key sorts as a number. An unvouched key is followed by its id, by which other
 * banks know it.
 */
function keyCell({ key, isId, keyText = null }: ShownBreak): Html {
  if (isId && keyText !== null && keyText !== key) {
    return html`<td data-id><code>${clipped(keyText)}</code> <span class="soft word">id <code>${key}</code></span></td>`;
  }
  if (isId) return html`<td data-id><code>${key}</code></td>`;
  const value = /^-?[0-9]{1,154}(\.[0-9]{1,38})?$/.test(key) ? html` data-value="${key}"` : html``;
  return html`<td${value}><code>${clipped(key)}</code></td>`;
}

function agreedOf(
  { field, state, agreed, agreedRecord, sides }: ShownBreak,
  hasColumns: boolean,
): Html | string {
  if (state !== 'divergent') return html`<b class="odd">none</b>`;
  if (field !== null) return agreed === '' ? 'empty' : agreed ? html`<q>${agreed}</q>` : 'as decided';
  if (agreedRecord) return hasColumns ? 'a record' : clipped(recordText(agreedRecord));
  return isAgreedAbsent(sides) ? 'no record' : 'the record in the table';
}

function distanceCell(difference: ShownBreak['difference']): Html {
  if (!difference) return html`<td class="number"></td>`;
  return html`<td class="number" data-value="${Number.parseFloat(difference.text)}">${distance(difference.text)}</td>`;
}

/**
 * Lists the sides of a break, and the agreed value unless a side shows it. Many agreeing banks are only
 * counted.
 */
function sidesList(shown: ShownBreak, { banks: all, reportOf }: BreaksContext): Html {
  const { state, sides, agreedRecord } = shown;
  const items = sides.map((side) => {
    const { banks, holds } = side;
    const others = sides.flatMap((other) => (other === side ? [] : other.banks));
    const names =
      holds === 'agreed' && banks.length > 2
        ? counted(banks.length, 'bank')
        : namesInShort(banks, others, all.length, 'all inputs');
    const mine = side === ownSide(shown, reportOf) ? html` <b>(mine)</b>` : [];
    return html`<li>${marked(holdingOf(side, sides), side, shown)}${mine}: <span class="soft">${names}</span></li>`;
  });
  if (state === 'divergent' && (agreedRecord || sides.every(({ holds }) => holds !== 'agreed'))) {
    items.push(html`<li><span class="soft">agreed:</span> ${agreedOf(shown, false)}</li>`);
  }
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
    if (isOfAll) {
      return others.length === 0 ? html`all ${counted(banks, 'bank')}` : html`all but ${listed(others)}`;
    }
    if (scope === 'all inputs') {
      return html`all ${others.length === 0 ? '' : 'other '}inputs (${grouped(names.length)})`;
    }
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
  const heads = ['Key', 'Field', 'Value', 'Rule', 'Supported by', 'Otherwise', ['Margin']] as const;
  return html`${excerptNote(rows.length, decided.length, rest)}\
${dataTable(heads, rows, 'Decisions on disputed fields', { id: 'decisions', isLong: true, stacks: true })}`;
}

function* decisionRows(decided: readonly ContestedField[], banks: number): Generator<Html> {
  for (const { key, field, value, rule, supporters, dissenters, margin, isComposed } of decided) {
    const mark = isComposed ? html` <b>composed: possibly no honest bank holds this row</b>` : '';
    yield tableRow(
      html`<td><code>${clipped(key)}</code>${mark}</td>`,
      html`<td class="word">${field}</td>`,
      html`<td>${clipped(value)}</td>`,
      html`<td class="word">${rule}</td>`,
      html`<td>${namesInShort(supporters, dissenters, banks, 'some')}</td>`,
      html`<td>${namesInShort(dissenters, supporters, banks, 'some')}</td>`,
      numberCell(margin),
    );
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
  return html`<p class="soft">Each row was tested against the agreed value. \
Records that are hidden here are not counted.</p>${excerptNote(items.length, patterns.length, '')}<ul>${items}</ul>`;
}

/**
 * Renders the note above a table or list that has only some of its items, or nothing if it has all.
 * @param what describes the items that are left out
 */
function excerptNote(shown: number, total: number, rest: string, what = ''): Html {
  if (shown === total) return html``;
  const others = `${grouped(total - shown)} more${rest}${what === '' ? '' : `: ${what}`}`;
  const verb = total - shown === 1 ? 'is' : 'are';
  return html`<p><b>This page has room for ${grouped(shown)} of the ${grouped(total)}.</b> There ${verb} ${others}.</p>`;
}

const clipped = (text: string): string => visibleText(shortened(text, MAX_TEXT));
