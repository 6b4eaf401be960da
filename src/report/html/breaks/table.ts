/**
 * The table of breaks that `report.html` and the node's page share. The report's script also runs this
 * module, to render further pages, so it must not depend on Node.js.
 */

import { isAgreedAbsent, ownSide } from '../../files/breaks-csv.js';
import { SHOWN_STATES, type ShownState, shownState } from '../../model/break-order.js';
import type { NamedRecord, NamedSide } from '../../model/named-break.js';
import type { ShownBreak } from '../../model/shown-break.js';
import { visibleText } from '../../text/excerpts.js';
import { CLASS_WORD, DECIDED_BY_OWNER } from '../../text/findings.js';
import { allInWords, counted, distance } from '../../text/numbers.js';
import { type Html, html } from '../html.js';
import { asCode, foldedText, foldedTexts } from '../long-text.js';
import { listedBanks, namesInShort } from '../names.js';
import { type SortValue, sortValueOf } from '../sort-order.js';
import { dataTable, type TableOptions } from '../table.js';

/** The width of the table of breaks on a desktop screen, in bold digits. */
const TABLE_WIDTH = 110;
/** The least width of a bank's column, in characters. */
const MIN_BANK_WIDTH = 9.5;
/** The width of the key's column, as a multiple of a bank's. The style sheet has the same. */
const KEY_SHARE = 1.4;

/** The name of each state for people. breaks.csv has the names on the left. */
export const STATE_NAMES: Readonly<Record<ShownState, string>> = {
  divergent: 'outvoted',
  owned: DECIDED_BY_OWNER,
  unresolved: 'unresolved',
  unvouched: CLASS_WORD.unvouched,
};

/** The banks of a table of breaks, and its reader. */
export interface BreakReaders {
  /** The names of all banks, including those that were not inputs and so are in no side. */
  readonly banks: readonly string[];
  /** The bank for which the page is made, or null if it shows the datasets of all banks. */
  readonly reportOf: string | null;
}

/** The columns of a table of breaks. It is plain JSON. */
export interface BreakLayout extends BreakReaders {
  /** True if each bank has a column. Otherwise one column lists the sides. */
  readonly hasColumns: boolean;
  readonly hasDistances: boolean;
}

/** Chooses the columns for these breaks. Each bank gets a column if all fit. */
export function layoutOf(breaks: readonly ShownBreak[], { banks, reportOf }: BreakReaders): BreakLayout {
  const hasDistances = breaks.some(({ difference }) => difference !== null);
  return { banks, reportOf, hasDistances, hasColumns: bankColumnsFit(banks, breaks, hasDistances) };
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
    !text ||
    text.length <= space ||
    (text.length <= 2 * space && text.split(/[ -]/).every((word) => word.length <= space));
  const fitsRow = ({ key, id, field, sides, difference }: ShownBreak): boolean =>
    (id !== null || fits(key, KEY_SHARE * width)) &&
    fits(field) &&
    fits(difference && distance(difference)) &&
    sides.every(({ value }) => fits(`“${value}”`));
  return width >= MIN_BANK_WIDTH && banks.every((bank) => fits(bank)) && breaks.every(fitsRow);
}

/** Renders the link that follows the key of a break, or nothing. */
export type BreakLink = (shown: ShownBreak) => Html | '';

interface BreakTableOptions extends BreakReaders {
  readonly caption?: string;
  readonly id?: string;
  readonly linkOf?: BreakLink | undefined;
}

/** Renders breaks in the given order, with every side. The table needs no script. */
export function breakTable(
  breaks: readonly ShownBreak[],
  { caption, id, linkOf, ...readers }: BreakTableOptions,
): Html {
  const layout = layoutOf(breaks, readers);
  return tableOfRows([...breakRows(breaks, layout, linkOf)], layout, { id: id ?? '' }, caption);
}

/** Renders the table around some {@link breakRows}. */
export function tableOfRows(
  rows: readonly Html[],
  layout: BreakLayout,
  options: Pick<TableOptions, 'id' | 'sortedBy'>,
  caption = 'Breaks',
): Html {
  const heads = breakColumns(layout).map(({ title, kind }) =>
    kind === 'number' ? ([title] as const) : title,
  );
  const table = dataTable(heads, rows, caption, { ...options, isLong: true, stacks: true });
  return html`<div class="breaks ${layout.hasColumns ? 'by-bank' : 'by-side'}">${table}</div>`;
}

/** Renders a row for each break. */
export function* breakRows(
  breaks: Iterable<ShownBreak>,
  layout: BreakLayout,
  linkOf?: BreakLink,
): Generator<Html> {
  const columns = breakColumns(layout);
  for (const shown of breaks) {
    const texts = textsOf(shown);
    const cells = columns.map(({ title, kind, render }) => {
      const content = render(shown, texts);
      const link = (kind === 'key' && linkOf?.(shown)) || '';
      const block = content === '' ? '' : html`<div>${content}${link}</div>`;
      return html`<td class="${kind}" data-title="${title}">${block}</td>`;
    });
    yield html`<tr data-state="${shown.state}">${cells}</tr>`;
  }
}

/**
 * Renders the facts of one break in the words of the table, for a page that arranges them in another way.
 */
export function breakFacts(shown: ShownBreak, readers: BreakReaders) {
  const texts = textsOf(shown);
  return {
    field: FIELD.render(shown, texts),
    state: STATE.render(shown, texts),
    agreed: AGREED.render(shown, texts),
    agreedInFull: agreedOf(shown, texts),
    difference: DIFFERENCE.render(shown, texts),
    sides: html`<ul class="sides">${sideItems(shown, texts, readers)}</ul>`,
  };
}

/** A column of the table of breaks. */
interface BreakColumn {
  readonly title: string;
  /** The class of its cells. */
  readonly kind: 'key' | 'word' | 'value' | 'held' | 'number';
  readonly render: (shown: ShownBreak, texts: BreakTexts) => Html | string;
  readonly sortValue: (shown: ShownBreak) => SortValue;
}

/** Returns the columns of a layout, from left to right. */
export function breakColumns(layout: BreakLayout): BreakColumn[] {
  const { banks, reportOf, hasColumns, hasDistances } = layout;
  const ofBank = (bank: string): BreakColumn => ({
    title: bank === reportOf ? `${bank} (mine)` : bank,
    kind: 'held',
    render: (shown, texts) => bankHolding(shown, texts, bank),
    sortValue: (shown) => sortValueOfSide(ownSide(shown, bank)),
  });
  const sides: BreakColumn = {
    title: 'Who holds what',
    kind: 'value',
    render: (shown, texts) => sidesList(shown, texts, layout),
    sortValue: ({ sides }) => sortValueOfSide(sides[0]),
  };
  return [
    KEY,
    FIELD,
    STATE,
    ...(hasColumns ? [AGREED, ...banks.map(ofBank)] : [sides]),
    ...(hasDistances ? [DIFFERENCE] : []),
    {
      title: 'Reason',
      kind: 'value',
      render: (shown, texts) =>
        html`${foldedText(visibleText(shown.reason))}${hasColumns ? recordLines(shown, texts) : []}`,
      sortValue: ({ reason }) => sortValueOf(reason),
    },
  ];
}

const sortValueOfSide = (side?: NamedSide | null): SortValue => sortValueOf(side?.value ?? side?.holds ?? '');

const KEY: BreakColumn = {
  title: 'Key',
  kind: 'key',
  // An unvouched key is followed by its id, by which other banks know it.
  render({ key, id }) {
    const text = foldedText(visibleText(key ?? id ?? ''), asCode);
    const hasBoth = key !== null && id !== null && key !== id;
    return hasBoth ? html`${text} <span class="soft word">id <code>${id}</code></span>` : text;
  },
  sortValue: ({ key, id }) => (key === null ? { kind: 'id', value: id ?? '' } : sortValueOf(key)),
};

const FIELD: BreakColumn = {
  title: 'Field',
  kind: 'word',
  render: ({ field }) => field ?? 'whole record',
  sortValue: ({ field }) => sortValueOf(field ?? 'whole record'),
};

const STATE: BreakColumn = {
  title: 'State',
  kind: 'word',
  render: (shown) => STATE_NAMES[shownState(shown)],
  sortValue: (shown) => ({ kind: 'number', value: SHOWN_STATES.indexOf(shownState(shown)) }),
};

const AGREED: BreakColumn = {
  title: 'Agreed',
  kind: 'value',
  render: (shown, texts) => (shown.agreedRecord ? 'a record' : agreedOf(shown, texts)),
  sortValue: ({ agreed }) => sortValueOf(agreed ?? ''),
};

const DIFFERENCE: BreakColumn = {
  title: 'Difference',
  kind: 'number',
  render: ({ difference }) => (difference === null ? '' : distance(difference)),
  // Breaks without a difference sort as the smallest, so that descending order begins with the largest.
  sortValue: ({ difference }) => ({ kind: 'number', value: Number.parseFloat(difference ?? '-1') }),
};

/** The markup of each value and record of one break. */
type BreakTexts = ReadonlyMap<string | NamedRecord, Html>;

/** Renders the values and records of a break together, so that long ones show where they differ. */
function textsOf({ agreed, agreedRecord, sides }: ShownBreak): BreakTexts {
  const values = [agreed, ...sides.map(({ value }) => value)].flatMap((value) => value || []);
  const records = [agreedRecord, ...sides.map(({ record }) => record)].flatMap((each) =>
    each ? [each] : [],
  );
  const markup = [
    ...foldedTexts(values.map(visibleText), (text) => html`<q>${text}</q>`),
    ...foldedTexts(records.map(recordText)),
  ];
  return new Map([...values, ...records].map((each, i) => [each, markup[i]!]));
}

const recordText = (record: NamedRecord): string =>
  record
    .map(([field, value]) => `${field} ${value === '' ? '(empty)' : `“${visibleText(value)}”`}`)
    .join(', ');

/** Returns the fields that the holders of a row have, and its agreed record lacks. */
function unresolvedFieldsOf({ agreedRecord, sides }: ShownBreak): string[] {
  if (!agreedRecord) return [];
  const decided = new Set(agreedRecord.map(([field]) => field));
  const held = sides.find(({ record }) => record)?.record ?? [];
  return held.map(([field]) => field).filter((field) => !decided.has(field));
}

/** Renders an agreed record, which may lack some fields or all. */
function agreedRecordOf(shown: ShownBreak, record: NamedRecord, texts: BreakTexts): Html {
  const unresolved = unresolvedFieldsOf(shown);
  const rest = unresolved.length > 0 ? `, with ${allInWords(unresolved)} unresolved` : '';
  return html`${record.length > 0 ? texts.get(record)! : 'the row exists'}${rest}`;
}

function agreedOf(shown: ShownBreak, texts: BreakTexts): Html | string {
  const { field, state, agreed, agreedRecord, sides } = shown;
  if (state !== 'divergent') return html`<b class="odd">none</b>`;
  if (field !== null) return agreed === '' ? 'empty' : agreed ? texts.get(agreed)! : 'as decided';
  if (agreedRecord) return agreedRecordOf(shown, agreedRecord, texts);
  return isAgreedAbsent(sides) ? 'no record' : 'the record in the table';
}

/** Describes what the banks on one side of a break hold, without the fields of a whole record. */
function holdingOf(side: NamedSide, shown: ShownBreak, texts: BreakTexts): Html | string {
  return side.value && side.holds !== 'empty' ? texts.get(side.value)! : holdingInWords(side, shown);
}

/** Returns the words that the table has for a side, besides its banks and values. */
export function sideWords(side: NamedSide, shown: ShownBreak): string {
  const showsValue = side.value !== null && side.holds !== 'empty';
  return `${showsValue ? '' : holdingInWords(side, shown)}${toleranceNote(side)}`;
}

/** Describes what a side holds, if it has no value to quote. */
function holdingInWords(side: NamedSide, shown: ShownBreak): string {
  const { sides, dissenters } = shown;
  const { holds, value, record } = side;
  if (holds === 'empty') return 'empty, which is no claim';
  if (value === '') return 'empty';
  if (!side.hasRecord) return holds === 'agreed' ? 'no record, as agreed' : 'no record';
  if (side.isUnreadable) return 'unreadable';
  if (holds === 'agreed') return 'the agreed record';
  // Such a break only says that a version was left out, so a known record may be the agreed one.
  const isOmission = dissenters.length === 0 && sides.some((each) => each.holds === 'hidden');
  const isWrong = shown.agreedRecord !== null && isWrongRecord(side, shown) && !isOmission;
  if (record) return isWrong ? 'another record' : 'a record';
  if (holds === 'hidden') return 'hidden';
  const records = sides.filter(({ hasRecord }) => hasRecord);
  const isOther = records.some(({ holds }) => holds === 'agreed') || records[0] !== side;
  return isOther ? 'another record, hidden' : 'a record, hidden';
}

/**
 * Returns whether a side's record differs from what was decided. No record equals one that has unresolved
 * fields, so only the breaks of its fields say who was outvoted.
 */
const isWrongRecord = ({ holds }: NamedSide, shown: ShownBreak): boolean =>
  holds === 'other' && unresolvedFieldsOf(shown).length === 0;

const toleranceNote = ({ holds }: NamedSide): string => (holds === 'near' ? ', within tolerance' : '');

/**
 * Marks a side's text if it differs from the decision or, without a decision, is not the single most common
 * one.
 */
function marked(text: Html, side: NamedSide, shown: ShownBreak): Html {
  const { state, about, sides, dissenters } = shown;
  if (state === 'divergent') {
    const isWrongHolder = about === 'existence' && isWrongRecord(side, shown);
    const differs = isWrongHolder || side.banks.some((bank) => dissenters.includes(bank));
    return differs ? html`<mark>${text}</mark>` : text;
  }
  const claims = sides.filter(({ holds }) => holds !== 'empty');
  const hasRival = claims.some((other) => other !== side && other.banks.length >= side.banks.length);
  return claims.includes(side) && hasRival ? html`<mark class="odd">${text}</mark>` : text;
}

/** Renders what a bank holds, for its own column. */
function bankHolding(shown: ShownBreak, texts: BreakTexts, bank: string): Html | string {
  const { sides, isRepeat, owner } = shown;
  const side = ownSide(shown, bank);
  // A bank's copy of an owned row is known only to that bank.
  if (!side) return isRepeat ? '' : html`<span class="soft">${owner ? 'unknown' : 'no input'}</span>`;
  const textOf = (each: NamedSide): Html => html`${holdingOf(each, shown, texts)}${toleranceNote(each)}`;
  const own = textOf(side);
  // Hidden or masked versions can look alike, so a number shows which banks hold the same one.
  const isAmbiguous =
    !side.isUnreadable && sides.some((other) => other !== side && textOf(other).markup === own.markup);
  return marked(isAmbiguous ? html`${own} (version ${sides.indexOf(side) + 1})` : own, side, shown);
}

/** Renders the whole records of a break, one to a line, because they are too long for a bank's column. */
function recordLines(shown: ShownBreak, texts: BreakTexts): Html[] {
  const held = shown.sides.flatMap(({ banks, record }) =>
    record?.length ? [html`<div>${listedBanks(banks)}: ${texts.get(record)!}</div>`] : [],
  );
  return shown.agreedRecord ? [html`<div>agreed: ${agreedOf(shown, texts)}</div>`, ...held] : held;
}

/** Renders a list item for each side of a break. Many agreeing banks are only counted. */
function sideItems(shown: ShownBreak, texts: BreakTexts, { banks: all, reportOf }: BreakReaders): Html[] {
  const { sides } = shown;
  return sides.map((side) => {
    const { banks, holds, value, record } = side;
    const others = sides.flatMap((other) => (other === side ? [] : other.banks));
    const names =
      holds === 'agreed' && banks.length > 2
        ? counted(banks.length, 'bank')
        : namesInShort(banks, others, all.length, 'all inputs');
    const note = holds === 'agreed' && value !== null ? ', as agreed' : toleranceNote(side);
    const fields = record?.length ? html`: ${texts.get(record)!}` : '';
    const held = marked(html`${holdingOf(side, shown, texts)}${note}${fields}`, side, shown);
    const mine = side === ownSide(shown, reportOf) ? html` <b>(mine)</b>` : [];
    return html`<li>${held}${mine}: <span class="soft">${names}</span></li>`;
  });
}

/** Lists the sides of a break, and the agreed value unless a side shows it. */
function sidesList(shown: ShownBreak, texts: BreakTexts, readers: BreakReaders): Html {
  const { state, sides, agreedRecord } = shown;
  const items = sideItems(shown, texts, readers);
  if (state === 'divergent' && (agreedRecord || sides.every(({ holds }) => holds !== 'agreed'))) {
    items.push(html`<li><span class="soft">agreed:</span> ${agreedOf(shown, texts)}</li>`);
  }
  return html`<ul class="sides">${items}</ul>`;
}
