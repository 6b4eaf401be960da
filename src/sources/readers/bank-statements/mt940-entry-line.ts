/**
 * Splits field 61 of MT940, the statement line, into its subfields. SWIFT defines it as
 * `6!n[4!n]2a[1!a]15d1!a3!c16x[//16x]`, with supplementary details on a second line. Banks add spaces and
 * line breaks, leave out the comma or the type, and put the details on the first line.
 */
import type { Diagnostics } from './bank-statement.js';
import { type MessageField, REMEDY } from './mt940-fields.js';

/** The pattern of an amount, which may be padded with zeros and may lack its comma or have a point for it. */
export const AMOUNT = String.raw`\d{1,30}(?:[,.]\d{0,14})?|[,.]\d{1,14}`;

const GAP = ' {0,16}';
/** Matches the value date, entry date, mark, funds code and amount. */
const HEAD = new RegExp(
  String.raw`^${GAP}(\d{6})${GAP}(?:(\d{4})${GAP})?(R?[CD])${GAP}(?:[A-Z]${GAP})?(${AMOUNT})(.*)$`,
  's',
);
/** The types that are certain after a space or line break, where other letters could begin a name. */
const CLEAR_TYPE = String.raw`[NFS](?:\d{3}|TRF|MSC|CHG|CHK|DDT|INT|DIV|CMZ|FEX|RTI|STO|SEC|LDP|BNK|[A-Z0-9 ]{3}(?=NONREF))`;
/** Matches the type, or what shows that there is none: four spaces, `NONREF`, `//` or the end of the line. */
const TYPE = new RegExp(
  `^(?: {0,3}(?=NONREF|//|$)|([A-Z][A-Z0-9 ]{2}(?:[A-Z0-9 ]|$))| {1,3}(?:(${CLEAR_TYPE})|([NFS][A-Z0-9]{3}))| {4})`,
);
const REST_OF_AMOUNT_AND_TYPE = new RegExp(String.raw`^[\d,.]*${CLEAR_TYPE}`);
/** The most line breaks before the type: one after each subfield. */
const MAX_BREAKS = 5;
const REFERENCE_LENGTH = 16;

/**
 * Returns the subfields of field 61 as they are written. Missing ones are empty. The caller must check the
 * amount against the balances.
 * @throws `BankStatementError`
 */
export function splitEntryLine({ line, lines }: MessageField, diagnostics: Diagnostics) {
  let [first = '', ...details] = lines;
  for (let breaks = 0; breaks < MAX_BREAKS && isBroken(first, details[0]); breaks++) first += details.shift();
  const refuse = (): never =>
    diagnostics.refuse(
      line,
      `:61: is not a day, perhaps another, C, D, RC or RD, an amount such as 12,50, and a type: ${REMEDY}`,
    );
  const [, valueDate = '', entryDate = '', mark = '', amount = '', rest = ''] = HEAD.exec(first) ?? refuse();
  const [type, adjacent, spaced, unclear] = TYPE.exec(rest) ?? refuse();
  const code = (adjacent ?? spaced ?? unclear ?? '').trim();
  if (code === '') diagnostics.note(line, 'an entry has no transaction type');
  else if (unclear) {
    diagnostics.note(
      line,
      'a rare transaction type follows a space: if the entry has none, its reference has lost four characters',
    );
  } else if (!/^[NFS]/.test(code)) {
    diagnostics.note(
      line,
      'a transaction type does not begin with N, F or S: if the entry has none, its reference has lost four characters',
    );
  }
  const { owner, bank, overflow } = splitReferences(rest.slice(type.length).trimEnd());
  if (overflow !== '') {
    diagnostics.note(line, 'text after a reference may be a name, and is read as details, not as reference');
  }
  return {
    valueDate,
    entryDate,
    mark,
    amount,
    code,
    ownerReference: owner === 'NONREF' ? '' : owner,
    bankReference: bank === 'NONREF' ? '' : bank,
    details: joinTexts(overflow, details.join('')),
  };
}

/** Tells whether the subfields up to the type continue on the next line. */
function isBroken(first: string, next: string | undefined): boolean {
  if (next === undefined) return false;
  const rest = HEAD.exec(first)?.[5];
  return rest === undefined || (rest.trim() === '' && REST_OF_AMOUNT_AND_TYPE.test(next));
}

/** Separates the two references from any text after them. References are not masked, and details are. */
function splitReferences(text: string): { owner: string; bank: string; overflow: string } {
  const slashes = text.indexOf('//');
  const before = text.slice(0, Math.max(slashes, 0)).trim();
  // Slashes in the text that follows a padded reference belong to that text.
  if (slashes < 0 || (slashes > REFERENCE_LENGTH && before.includes('  '))) {
    const [owner, overflow] = splitReference(text, (excess) => !/\p{L}/u.test(excess));
    return { owner, bank: '', overflow };
  }
  const [owner, afterOwner] = splitReference(before, () => true);
  const [bank, afterBank] = splitReference(text.slice(slashes + 2), (excess) => /\d|^\P{L}*$/u.test(excess));
  return { owner, bank, overflow: joinTexts(afterOwner, afterBank) };
}

/**
 * Finds the end of a reference. One that exceeds 16 characters ends at its padding, or else before its first
 * further word, or else after 16 characters.
 * @param isReference tells whether characters that follow the 16th without a space still belong to it
 */
function splitReference(text: string, isReference: (excess: string) => boolean): [string, string] {
  const at = (end: number): [string, string] => [text.slice(0, end).trim(), text.slice(end).trim()];
  const start = Math.max(text.search(/\S/), 0);
  if (start >= REFERENCE_LENGTH) return at(0);
  if (text.startsWith('NONREF ', start)) return at(start + 'NONREF'.length);
  if (text.length <= REFERENCE_LENGTH) return at(text.length);
  const padding = text.indexOf('  ', start);
  if (padding >= 0 && padding < REFERENCE_LENGTH) return at(padding);
  const word = text.slice(start, REFERENCE_LENGTH + 1).search(/ (\p{L}|$)/u);
  // Words without a digit are not a reference, but the beginning of the text.
  if (word >= 0) return at(/\d/.test(text.slice(0, start + word)) ? start + word : 0);
  if (text[REFERENCE_LENGTH - 1] === ' ') return at(REFERENCE_LENGTH);
  const [excess = ''] = text.slice(REFERENCE_LENGTH).split(' ', 1);
  return at(REFERENCE_LENGTH + (isReference(excess) ? excess.length : 0));
}

/** Joins two texts with a space, unless one is empty. */
export function joinTexts(first: string, second: string): string {
  return first && second ? `${first} ${second}` : first + second;
}
