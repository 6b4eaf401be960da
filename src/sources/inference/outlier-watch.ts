import { getOrInsert } from '../../data/maps.js';
import { timeParts } from '../../data/schema/date.js';
import { DEFAULT_STRING_BYTES } from '../../data/schema/field.js';
import { plainUnits } from '../../data/schema/plain-forms.js';
import { spelledDay } from '../dialects/spelled-day.js';
import { CONTROL } from '../table/cell.js';
import { flagPairOf, floatScale, TELLING_FORMS, writtenOut } from './column.js';
import {
  isAccountingZero,
  isCurrencyCode,
  isMissingValue,
  MAX_PARSED_LENGTH,
  type Notations,
  splitCurrency,
} from './notation.js';
import { kindOfTime } from './times.js';

/** The most texts or shapes that are remembered in order to save work. */
const MAX_REMEMBERED = 2 ** 16;

/** Returns a function that gives one bit for each notation that reads a cell's day. It suits a whole file. */
export function dayFormatsOf({ days }: Notations): (text: string) => number {
  const known = new Map<string, number>();
  const bitsOf = (day: string): number =>
    spelledDay(day) === null ? days.reduce((bits, { read }) => 2 * bits + Number(read(day) !== null), 0) : -1;
  return (text) => {
    if (known.size > MAX_REMEMBERED) known.clear();
    const hour = text.indexOf(':') - 2;
    return getOrInsert(known, hour < 0 ? text : text.slice(0, hour), () =>
      bitsOf(timeParts(text)?.day ?? text),
    );
  };
}

/**
 * Finds the cells of a column on which its type depends: the first with each trait, such as a leading zero or
 * three decimals, and each that rules out a notation. They are a few dozen, however long the column is.
 */
export class OutlierWatch {
  /** The notations that read all numbers so far. */
  #numbers: Notations['numbers'];
  /** The bits of the notations that read all days so far. */
  #days = -1;
  /** Whether the cells so far leave no type but `string`. */
  #isText = false;
  readonly #shapes = new Set<number>();
  /** The values that each trait has had. */
  readonly #traits: Set<unknown>[] = [];

  constructor(
    notations: Notations,
    private readonly dayFormats: (text: string) => number,
  ) {
    this.#numbers = notations.numbers;
  }

  /** Looks at a cell, and returns whether it is an outlier. */
  add(cell: string, isTyped: boolean): boolean {
    const text = cell.trim();
    if (text === '' || isMissingValue(text)) return this.#isNew(0, cell.slice(0, MAX_PARSED_LENGTH));
    if (this.#isText || text.length > MAX_PARSED_LENGTH) {
      this.#isText = true;
      return this.#isNew(0, kindOfText(cell));
    }

    const days = this.#days;
    if (days !== 0) this.#days &= this.dayFormats(text);
    // The scale of a float with many digits depends on their values.
    const hasNewScale = isTyped && text.length > 15 && this.#isNew(1, floatScale(text));
    if (this.#shapes.size > MAX_REMEMBERED) this.#shapes.clear();
    const isNewShape = this.#shapes.size < this.#shapes.add(2 * shapeOf(cell) + Number(isTyped)).size;
    return (isNewShape && this.#addShape(cell, isTyped)) || hasNewScale || days !== this.#days;
  }

  /** Returns the number that a cell is in the likeliest notation so far, or else 0. */
  numberIn(cell: string): number {
    const [notation] = this.#numbers;
    const units = notation?.decimal === '.' ? plainUnits(cell, 4) : null;
    return units === null ? Number(notation?.read(cell.trim()) ?? 0) : units / 1e4;
  }

  #addShape(cell: string, isTyped: boolean): boolean {
    const text = writtenOut(cell.trim());
    const { currency, rest } = splitCurrency(text);
    if (!isTyped) this.#numbers = this.#numbers.filter(({ read }) => read(rest) !== null);
    const isFlag = flagPairOf(text) >= 0;
    this.#isText = this.#numbers.length === 0 && this.#days === 0 && !isFlag;

    const [, mark, decimals] = /([.,])(\d+)\D*$/.exec(rest) ?? [];
    const traits = [
      kindOfText(cell),
      isTyped ? `${floatScale(text)} ${Math.floor(Math.log10(Math.abs(Number(text))))}` : null,
      this.#numbers.length,
      // The notation may still be open, so each length is sought after a point and after a comma.
      `${mark} ${decimals?.length}`,
      isFlag && text.toLowerCase(),
      currency,
      isAccountingZero(text) && text,
      this.#days !== 0 && kindOfTime(timeParts(text)),
      ...TELLING_FORMS.map((form) => form.test(rest)),
    ];
    return traits.filter((value, i) => this.#isNew(2 + i, value)).length > 0;
  }

  #isNew(trait: number, value: unknown): boolean {
    const values = this.#traits[trait] ?? new Set();
    this.#traits[trait] = values;
    return values.size < values.add(value).size;
  }
}

/** Returns a number that is equal for texts that need the same field and raise the same questions. */
function kindOfText(cell: string): number {
  const bytes = 3 * cell.length > DEFAULT_STRING_BYTES ? Buffer.byteLength(cell) : 0;
  const size = Math.ceil(Math.log2(Math.max(1, bytes / DEFAULT_STRING_BYTES)));
  const isShortened = cell.at(-3) === '+' && /\de\+\d\d$/i.test(cell);
  const isCurrency = cell.length === 3 && isCurrencyCode(cell);
  const isPadded = cell !== cell.trim();
  return 16 * size + 8 * +CONTROL.test(cell) + 4 * +isShortened + 2 * +isCurrency + +isPadded;
}

const ZERO = 0x30;
const SMALL_E = 0x65;

/**
 * Returns a hash of a cell without the digits on which no trait depends, so that a column has few shapes. It
 * keeps a leading zero, the number of zeros that end each later group of digits, the first digit of a short
 * cell, and an exponent.
 */
function shapeOf(cell: string): number {
  let hash = cell.length <= 5 ? cell.charCodeAt(0) : 0;
  let groups = 0;
  let digits = 0;
  let zeros = 0;
  let isExponent = false;
  for (let i = 0; i < cell.length; i++) {
    const unit = cell.charCodeAt(i);
    const isDigit = unit >= ZERO && unit <= ZERO + 9 && !isExponent;
    let token = unit + (zeros << 16);
    if (isDigit) {
      if (digits === 0) groups++;
      token = groups === 1 && digits === 0 && unit === ZERO ? 1 : 2;
    }
    isExponent ||= digits > 0 && (unit | 0x20) === SMALL_E;
    digits = isDigit ? digits + 1 : 0;
    zeros = isDigit && unit === ZERO && groups > 1 ? zeros + 1 : 0;
    hash = Math.imul(hash + token, 0x9e3779b1);
  }
  return (hash >>> 4) + zeros;
}
