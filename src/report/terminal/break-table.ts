// The first breaks of a run in a terminal, each with the value of every side.

import type { Schema } from '../../data/schema/schema.js';
import type { BreakTally } from '../model/break-tally.js';
import type { NamedBreak, NamedSide } from '../model/outcome-details.js';
import { excerpts } from '../text/excerpts.js';
import { fewNames } from '../text/findings.js';
import {
  joinedIfShort,
  LABEL_WIDTH,
  PAGE_WIDTH,
  padded,
  truncated,
  widthOf,
  wrapped,
} from '../text/layout.js';
import { counted, grouped } from '../text/numbers.js';
import type { Paint } from '../text/paint.js';
import { printable } from '../text/printable.js';

const WIDTH = PAGE_WIDTH - LABEL_WIDTH;
/** The most columns that a value takes. An IBAN and a UUID fit. */
const MAX_VALUE = 36;
/** The most sides that are listed for one break. */
const MAX_SIDES = 10;
const GAP = '   ';
const UNREADABLE = '(unreadable)';

/** A break with its texts ready for the terminal. */
interface BreakRow {
  readonly key: string;
  readonly column: string;
  readonly sides: readonly { readonly banks: readonly string[]; readonly text: string }[];
}

/**
 * Returns a table with a column for each bank or, if that is too wide, a list with a line for each side. It
 * shows what the breaks contain, so they must be masked already.
 * @param titles the name to show for each field
 */
export function breakTable(
  { first: breaks, total }: BreakTally,
  { schema, banks }: { readonly schema: Schema; readonly banks: readonly string[] },
  titles: Map<string, string>,
  paint: Paint,
): string[] {
  const keyTitle = schema.key.map((name) => titles.get(name)).join(' / ');
  const keyTexts = breaks.map(({ keyText, id }) => keyText ?? `(id ${id})`);
  const keys = excerpts(keyTexts, WIDTH, widthOf);
  const rows = breaks.map((each, i) => rowOf(each, keys[i]!, each.field ? titles.get(each.field)! : '(row)'));
  const table = aligned([
    [keyTitle, 'column', ...banks.map(printable)],
    ...rows.map(({ key, column, sides }) => [
      key,
      column,
      ...banks.map((bank) => sides.find((side) => side.banks.includes(bank))?.text ?? ''),
    ]),
  ]);
  const lines = table.every((line) => widthOf(line) <= WIDTH)
    ? table.with(0, paint.bold(table[0]!))
    : rows.flatMap((row) => sideLines(row, keyTitle, paint));
  const unlisted = total - breaks.length;
  if (unlisted > 0) lines.push(`and ${grouped(unlisted)} more in breaks.csv`);
  return ['', ...lines.map((line) => ' '.repeat(LABEL_WIDTH) + line), ''];
}

function rowOf(each: NamedBreak, key: string, column: string): BreakRow {
  const values = each.sides.flatMap(({ value }) => value || []);
  const shown = excerpts(values, MAX_VALUE, widthOf);
  const texts = each.sides.map((side) => shown[values.indexOf(side.value ?? '')] ?? holdingOf(side, each));
  // Masked or hidden versions look alike, so a number shows which banks hold the same one.
  const numbered = (text: string, i: number): string =>
    text === UNREADABLE || texts.indexOf(text) === texts.lastIndexOf(text) ? text : `#${i + 1} ${text}`;
  return { key, column, sides: each.sides.map(({ banks }, i) => ({ banks, text: numbered(texts[i]!, i) })) };
}

/**
 * Describes a side that has no value to show. Brackets set the description apart from the values of other
 * sides.
 */
export function holdingOf(side: NamedSide, { about }: NamedBreak): string {
  const { hasRecord, holds, value, record, isUnreadable } = side;
  if (about === 'existence') return hasRecord ? 'present' : 'missing';
  if (!hasRecord) return '(no row)';
  if (isUnreadable) return UNREADABLE;
  if (value === '' || holds === 'empty') return '(empty)';
  if (holds === 'agreed') return '(as agreed)';
  return record ? '(a row)' : '(hidden)';
}

function sideLines({ key, column, sides }: BreakRow, keyTitle: string, paint: Paint): string[] {
  const commonFirst = sides.toSorted((a, b) => b.banks.length - a.banks.length);
  const valueWidth = Math.min(MAX_VALUE, Math.max(...sides.map(({ text }) => widthOf(text))));
  const lines = commonFirst
    .slice(0, MAX_SIDES)
    .flatMap(({ text, banks }) =>
      wrapped(printable(fewNames(banks)), WIDTH - valueWidth - 2 * GAP.length).map(
        (names, i) => padded(i === 0 ? text : '', valueWidth, 'left') + GAP + names,
      ),
    );
  if (sides.length > MAX_SIDES) lines.push(`and ${counted(sides.length - MAX_SIDES, 'other value')}`);
  return [
    ...joinedIfShort([keyTitle, key, `· ${column}`], ' ').map((line) => paint.bold(truncated(line, WIDTH))),
    ...lines.map((line) => truncated(GAP + line, WIDTH)),
  ];
}

function aligned(rows: readonly (readonly string[])[]): string[] {
  const columnWidth = (c: number): number => Math.max(...rows.map((row) => widthOf(row[c]!)));
  return rows.map((row) =>
    row
      .map((text, c) => padded(text, columnWidth(c), 'left'))
      .join(GAP)
      .trimEnd(),
  );
}
