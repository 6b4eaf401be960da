import { decimalsOf } from '../../../data/schema/currency.js';
import { parseDecimal } from '../../../data/schema/value.js';
import {
  AMOUNT_SCALE,
  type Balance,
  type BankStatement,
  type Booking,
  type Diagnostics,
} from './bank-statement.js';
import { balanceDateOf, bookingDateOf, type Period, valueDateOf } from './mt940-dates.js';
import { AMOUNT, joinTexts, splitEntryLine } from './mt940-entry-line.js';
import { fieldsOf, type MessageField, REMEDY } from './mt940-fields.js';

/** The columns that only MT940 provides: the supplementary details of field 61, and field 86. */
export const MT940_TEXTS: readonly string[] = ['details', 'information'];

/** Matches the tags that may follow a closing balance. */
const DETAIL = /^(64|65|86|NS|text)/;
/** Matches the zeros before and after the amount of a balance. */
const PADDING = /(?<=[A-Z]{3})0+|(?<=,\d{0,14})0{1,14}$/g;
const BALANCE = new RegExp(String.raw`^([CD]) *(\d{6}) *([A-Z]{3}) *(${AMOUNT})$`);

/** An amount, and whether it was written with a decimal comma. */
interface Amount {
  readonly amount: bigint;
  readonly hasComma: boolean;
  /** Whether its point could separate thousands, as in `1.500`. */
  readonly mayBeGrouped: boolean;
}

type DatedBalance = Balance & Amount & { readonly day: bigint | null };

/** One message, which is a statement or a page of one, before its entries are read. */
interface Page {
  /** The fields, followed by those between the closing balance and the next message. */
  readonly fields: MessageField[];
  readonly account: string;
  readonly opening: DatedBalance;
  readonly closing: DatedBalance;
}

interface Mt940BankStatement extends BankStatement {
  readonly opening: DatedBalance;
  readonly closing: DatedBalance;
  readonly entries: readonly (Booking & Amount)[];
}

/**
 * Parses SWIFT MT940 messages, with or without their FIN blocks. It accepts the common departures from the
 * standard, so the caller must check the entries against the balances. Field 86 is kept as one text.
 * @throws {@link BankStatementError}
 */
export function parseMt940(text: string, diagnostics: Diagnostics): BankStatement[] {
  const pages: Page[] = [];
  let fields: MessageField[] = [];
  for (const field of fieldsOf(text, diagnostics)) {
    const { tag, line } = field;
    if (/^(34|90)/.test(tag)) {
      diagnostics.refuse(line, `:${tag}: is of an MT942, which has no balances: ask for an MT940`);
    }
    if (tag === 'NS') diagnostics.note(line, "a field :NS:, which is not SWIFT's, is not read");
    const last = fields.length === 0 && DETAIL.test(tag) ? pages.at(-1) : undefined;
    (last?.fields ?? fields).push(field);
    if (!tag.startsWith('62')) continue;
    pages.push(pageOf(fields, diagnostics));
    fields = [];
  }
  const unfinished = fields.find(({ tag }) => !DETAIL.test(tag));
  if (unfinished) {
    diagnostics.refuse(unfinished.line, `what begins here has no closing balance (:62F:): ${REMEDY}`);
  }
  const periods = periodsOf(pages);
  const bankStatements = pages.map((page, i) => bankStatementOf(page, periods[i]!, diagnostics));
  checkWholeAmounts(bankStatements, diagnostics);
  return bankStatements;
}

function pageOf(fields: MessageField[], diagnostics: Diagnostics): Page {
  const one = (tag: string): MessageField => {
    const [field, second] = fields.filter((each) => each.tag.startsWith(tag));
    if (second) {
      diagnostics.refuse(second.line, `field ${tag} comes again before a closing balance: ${REMEDY}`);
    }
    return field ?? diagnostics.refuse(fields[0]!.line, `the statement has no field ${tag}: ${REMEDY}`);
  };
  const opening = balanceOf(one('60'), diagnostics);
  const closing = balanceOf(one('62'), diagnostics);
  return { fields, account: one('25').lines[0]!.trim(), opening, closing };
}

/** Returns each page's period. The pages of a statement share one, so that none is taken for a single day. */
function periodsOf(pages: readonly Page[]): Period[] {
  const latest = new Map<string, Period>();
  return pages.map(({ account, opening, closing }) => {
    const accountKey = `${opening.currency} ${account}`;
    const period: Period = (opening.isInterim && latest.get(accountKey)) || [opening.day, null];
    period[1] = closing.day;
    latest.set(accountKey, period);
    return period;
  });
}

function bankStatementOf(
  { fields, account, opening, closing }: Page,
  period: Period,
  diagnostics: Diagnostics,
): Mt940BankStatement {
  const entries: (Booking & Amount)[] = [];
  const { unread } = diagnostics;
  let entry: (Booking & Amount) | undefined;
  for (const field of fields) {
    const { tag } = field;
    // Lines are wrapped at a fixed width, even within words, so they are joined without a space.
    const text = field.lines.join('');
    if (entry && /^6[12]/.test(tag)) {
      entries.push(diagnostics.withUnread(entry));
      entry = undefined;
    }
    if (tag === '61') entry = entryOf(field, period, diagnostics);
    else if (entry && tag === '86') entry.texts.information = joinTexts(entry.texts.information ?? '', text);
    else if (entry && tag === 'NS') unread.add(tag, text);
    else if (/^6[45]/.test(tag)) unread.addToStatement('balances', tag, text.trim().replace(PADDING, ''));
    else if (DETAIL.test(tag)) unread.addToStatement('remarks', text.trim());
  }
  // If all amounts are whole thousands, the statement balances in either reading.
  const grouped = entries.find(({ mayBeGrouped }) => mayBeGrouped);
  if (grouped && decimalsOf(opening.currency) < 3) {
    diagnostics.refuse(grouped.line, `the point in the amount may separate thousands: ${REMEDY}`);
  }
  const sequence = fields.find(({ tag }) => tag.startsWith('28'))?.lines[0] ?? '';
  const [number = 0, page = 0] = sequence.split('/', 2).map(Number);
  return {
    id: [sequence.trim(), ...period].join(),
    number,
    page,
    day: period[1],
    account,
    opening,
    closing,
    entries,
    unread: unread.endStatement(),
  };
}

function balanceOf({ tag, line, lines }: MessageField, diagnostics: Diagnostics): DatedBalance {
  const [, mark, day = '', currency = '', amount = ''] =
    BALANCE.exec(lines[0]!.trim()) ??
    diagnostics.refuse(
      line,
      `:${tag}: is not C or D, a day, a currency and an amount such as 12,50: ${REMEDY}`,
    );
  return {
    line,
    day: balanceDateOf(day),
    currency,
    ...amountOf(amount, mark === 'D', line, diagnostics),
    isInterim: tag.endsWith('M'),
  };
}

function amountOf(text: string, isDebit: boolean, line: number, diagnostics: Diagnostics): Amount {
  const [whole = '', fraction] = text.split(/[,.]/);
  const amount =
    parseDecimal(`${BigInt(whole)}.${fraction ?? ''}0`, AMOUNT_SCALE) ??
    diagnostics.refuse(line, `the amount has more than ${AMOUNT_SCALE} decimals, or is too large: ${REMEDY}`);
  const mayBeGrouped = /^0*[1-9]\d{0,2}\.\d{3}$/.test(text);
  return { amount: isDebit ? -amount : amount, hasComma: fraction !== undefined, mayBeGrouped };
}

function entryOf(field: MessageField, period: Period, diagnostics: Diagnostics): Booking & Amount {
  const { line } = field;
  const { mark, entryDate, amount, details, ...written } = splitEntryLine(field, diagnostics);
  const valueDate = valueDateOf(written.valueDate, line, diagnostics);
  return {
    ...written,
    line,
    valueDate,
    booked: bookingDateOf({ line, entryDate, valueDate }, period, diagnostics),
    // The reversal of a credit is a debit.
    ...amountOf(amount, mark === 'D' || mark === 'RC', line, diagnostics),
    isReversal: mark.startsWith('R'),
    texts: { details },
  };
}

/**
 * Refuses entries without a comma unless the balances show that they are whole units and not cents. If a
 * statement's amounts without a comma cancel out, it balances in either unit. One statement in which they do
 * not cancel out settles the unit for the file.
 */
function checkWholeAmounts(bankStatements: readonly Mt940BankStatement[], diagnostics: Diagnostics): void {
  const whole = ({ amount, hasComma }: Amount): bigint => (hasComma ? 0n : amount);
  const showsUnit = ({ opening, closing, entries }: Mt940BankStatement): boolean =>
    entries.reduce((sum, entry) => sum + whole(entry), whole(opening)) !== whole(closing);
  if (bankStatements.some(showsUnit)) return;
  for (const { opening, entries } of bankStatements) {
    const doubtful = entries.find((entry) => whole(entry) !== 0n);
    if (doubtful && decimalsOf(opening.currency) > 0) {
      diagnostics.refuse(
        doubtful.line,
        `the amount has no comma, and the balances do not show whether it is in whole units or cents: ${REMEDY}`,
      );
    }
  }
}
