import { civilFromDays, daysFromCivil } from '../../../data/schema/date.js';
import { parseDecimal } from '../../../data/schema/value.js';
import {
  AMOUNT_SCALE,
  type Balance,
  type BankStatement,
  type Booking,
  type Diagnostics,
} from './bank-statement.js';

/** The columns that only MT940 provides: the second line of field 61, and field 86. */
export const MT940_TEXTS: readonly string[] = ['details', 'information'];

/** The dates of the opening and closing balances. They may be null, because some banks write 000000. */
type Period = readonly [bigint | null, bigint | null];

interface MessageField {
  readonly tag: string;
  readonly line: number;
  readonly lines: string[];
}

/**
 * Matches a field tag at the start of a line. Only known tags match, because a line of free text may start
 * with something like the `:26:` of a time of day.
 */
const TAG = /^:(20|21|25P?|28C?|6[02][FM]|61|64|65|86|NS|13D|34F|90[CD]):/;
const BALANCE = /^([CD])(\d{6})([A-Z]{3})(\d{1,15},\d{0,14})$/;
const ENTRY = /^(\d{6})(\d{4}| {4})?(R?[CD])[A-Z]?(\d{1,15},\d{0,14})([A-Z][A-Z0-9 ]{3})(.*)$/s;
const MAX_FIELD_LINES = 1000;
/** The first two-digit year that belongs to the 1900s. */
const PIVOT = 80;

/**
 * Parses SWIFT MT940 messages, with or without their FIN blocks. The standard's length limits on references
 * and narratives are not enforced, because banks exceed them. Field 86 is kept as one text.
 * @throws {@link BankStatementError}
 */
export function parseMt940(text: string, diagnostics: Diagnostics): BankStatement[] {
  const statements: BankStatement[] = [];
  let fields: MessageField[] = [];
  for (const field of fieldsOf(text, diagnostics)) {
    const { tag, line } = field;
    if (/^(34|90)/.test(tag)) diagnostics.refuse(line, `:${tag}: is of an MT942, which has no balances`);
    if (tag === 'NS') diagnostics.note(line, "a field :NS:, which is not SWIFT's, is not read");
    // Skip the available balances and remarks that follow a closing balance.
    else if (fields.length > 0 || !/^(64|65|86)/.test(tag)) fields.push(field);
    if (!tag.startsWith('62')) continue;
    statements.push(statementOf(fields, diagnostics));
    fields = [];
  }
  if (fields[0]) diagnostics.refuse(fields[0].line, 'what begins here has no closing balance (:62F:)');
  return statements;
}

function* fieldsOf(text: string, diagnostics: Diagnostics): Generator<MessageField> {
  let field: MessageField | undefined;
  let isOpen = false;
  let line = 0;
  for (const [, written = ''] of text.matchAll(/([^\r\n]*)(?:\r\n?|\n|$)/g)) {
    line++;
    const content: string = isOpen ? written : written.replace(/^(.*\{4:|[\p{Cc}\ufeff]+)/su, '');
    const [head = '', tag] = TAG.exec(content) ?? [];
    if (tag === undefined || (isOpen && field?.tag === '86' && /^2[015]$/.test(tag))) {
      if (field && content.trim() !== '' && field.lines.push(content) > MAX_FIELD_LINES)
        diagnostics.refuse(field.line, `the field has more than ${MAX_FIELD_LINES} lines`);
      if (!isOpen && /:6[02][FM]:/.test(content))
        diagnostics.refuse(line, 'a balance does not begin its line');
      continue;
    }
    if (field) yield field;
    field = { tag, line, lines: [content.slice(head.length)] };
    if (/^6[02]/.test(tag)) isOpen = tag.startsWith('60');
  }
  if (field) yield field;
}

function statementOf(fields: readonly MessageField[], diagnostics: Diagnostics): BankStatement {
  const one = (tag: string): MessageField => {
    const [field, second] = fields.filter((each) => each.tag.startsWith(tag));
    if (second) diagnostics.refuse(second.line, `field ${tag} comes again before a closing balance`);
    return field ?? diagnostics.refuse(fields[0]!.line, `the statement has no field ${tag}`);
  };
  const opening = balanceOf(one('60'), diagnostics);
  const closing = balanceOf(one('62'), diagnostics);
  const entries: Booking[] = [];
  for (const field of fields) {
    if (field.tag === '61') entries.push(entryOf(field, [opening.day, closing.day], diagnostics));
    const texts = entries.at(-1)?.texts;
    // Lines are wrapped at a fixed width, even within words, so they are joined without a space.
    if (field.tag === '86' && texts)
      texts.information = `${texts.information ? `${texts.information} ` : ''}${field.lines.join('')}`;
  }
  const id = fields.flatMap(({ tag, lines }) => (/^(28|6[02])/.test(tag) ? [lines[0]!.trim()] : [])).join();
  const sequence = fields.find(({ tag }) => tag.startsWith('28'))?.lines[0] ?? '';
  const [number = 0, page = 0] = sequence.split('/', 2).map(Number);
  return { id, number, page, account: one('25').lines[0]!.trim(), opening, closing, entries };
}

function balanceOf(
  { tag, line, lines }: MessageField,
  diagnostics: Diagnostics,
): Balance & { readonly day: bigint | null } {
  const [, mark, day = '', currency = '', amount = ''] =
    BALANCE.exec(lines[0]!.trim()) ??
    diagnostics.refuse(line, `:${tag}: is not C or D, a day, a currency and an amount with a comma`);
  return {
    line,
    day: daysFromCivil(...civil(day)),
    currency,
    amount: amountOf(amount, mark === 'D', line, diagnostics),
    isInterim: tag.endsWith('M'),
  };
}

function amountOf(text: string, isDebit: boolean, line: number, diagnostics: Diagnostics): bigint {
  const amount =
    parseDecimal(`${text.replace(',', '.')}0`, AMOUNT_SCALE) ??
    diagnostics.refuse(line, `the amount has more than ${AMOUNT_SCALE} decimals`);
  return isDebit ? -amount : amount;
}

function entryOf(
  { line, lines: [first = '', ...details] }: MessageField,
  period: Period,
  diagnostics: Diagnostics,
): Booking {
  const [, value = '', entry = '', mark = '', amount = '', code = '', references = ''] =
    ENTRY.exec(first) ??
    diagnostics.refuse(
      line,
      ':61: is not a day, perhaps another, C, D, RC or RD, an amount with a comma, and a type',
    );
  const valueDate = valueDateOf(value, line, diagnostics);
  const hasEntryDate = entry.trim() !== '';
  if (!hasEntryDate)
    diagnostics.note(line, 'an entry has no entry date, and is taken as booked on its value date');
  const [owners = '', ...banks] = references.split('//');
  const reference = (text: string): string => (text.trim() === 'NONREF' ? '' : text.trim());
  return {
    line,
    valueDate,
    booked: hasEntryDate
      ? (entryDate(entry, valueDate, period) ??
        diagnostics.refuse(
          line,
          'the entry date is neither within the period of the statement nor within half a year of the value date',
        ))
      : valueDate,
    // The reversal of a credit is a debit.
    amount: amountOf(amount, mark === 'D' || mark === 'RC', line, diagnostics),
    isReversal: mark.startsWith('R'),
    ownerReference: reference(owners),
    bankReference: reference(banks.join('//')),
    code: code.trim(),
    texts: { details: details.join('') },
  };
}

function valueDateOf(text: string, line: number, diagnostics: Diagnostics): bigint {
  const [year, month, day] = civil(text);
  const date = daysFromCivil(year, month, day);
  if (date !== null) return date;
  if (month !== 2 || (day !== 29 && day !== 30)) diagnostics.refuse(line, 'the value date is not a date');
  diagnostics.note(
    line,
    'a value date beyond the end of February, as in years of 360 days, is taken as its last day',
  );
  return daysFromCivil(year, 3, 1)! - 1n;
}

function civil(text: string): [year: number, month: number, day: number] {
  const [year = 0, month = 0, day = 0] = text.match(/../g)!.map(Number);
  return [year + (year < PIVOT ? 2000 : 1900), month, day];
}

/**
 * Completes an MMDD entry date with its year. Returns the only such date in the statement's period, or else
 * the one within half a year of the value date, or else null.
 */
function entryDate(text: string, valued: bigint, period: Period): bigint | null {
  const within = ([from, to]: Period): bigint | null => {
    if (from === null || to === null) return null;
    const days: bigint[] = [];
    for (let { year } = civilFromDays(from); year <= civilFromDays(to).year; year++) {
      const day = daysFromCivil(year, Number(text.slice(0, 2)), Number(text.slice(2)));
      if (day !== null && day >= from && day <= to && days.push(day) > 1) return null;
    }
    return days[0] ?? null;
  };
  return within(period) ?? within([valued - 182n, valued + 182n]);
}
