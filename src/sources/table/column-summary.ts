import type { Field } from '../../data/schema/field.js';
import { isNullWord } from '../../data/schema/plain-forms.js';
import { redactValue } from '../../data/schema/redaction.js';
import { formatValue, type Value } from '../../data/schema/value.js';
import type { Dialect } from '../dialects/dialect.js';

/** Cells of a column that are kept to be shown. */
const SAMPLES = 3;

/** One cell as the file has it, and what was read. */
export interface CellSample {
  /** The physical line, from 1. */
  readonly line: number;
  /** The cell, as it stands in the file. */
  readonly text: string;
  /** As results show it; empty for no value. */
  readonly value: string;
}

/** How a column of a file was read. */
export interface ColumnSummary {
  /** The field's name. */
  readonly field: string;
  /** The header as the file has it, without space around it; null when the file has no column for an optional field. */
  readonly column: string | null;
  /** Cells that had a value; also of rows that were left out for another cell. */
  readonly values: number;
  /** Cells that had none. */
  readonly empty: number;
  /** Cells that are no value of the field. */
  readonly bad: number;
  /** The first of these, at most 200 characters of it, and what is wrong with it. */
  readonly firstBad: { readonly line: number; readonly text: string; readonly reason: string } | null;
  /** The first cells with different texts. */
  readonly samples: readonly CellSample[];
  /** Decimals with more digits after the mark than the field's scale, all of them zeros: how many, and the first. */
  readonly surplus: { readonly count: number; readonly first: CellSample } | null;
  /**
   * Decimals that would be whole numbers if their mark were one for thousands, where no other cell of the column speaks
   * against it: how many, and the first.
   */
  readonly thousandfold: { readonly count: number; readonly first: CellSample } | null;
  /** Texts that usually stand for an empty cell, such as `NULL` and `\\N`, and were read as texts: how many, and the first. */
  readonly nullWords: { readonly count: number; readonly first: CellSample } | null;
}

/** Gathers a {@link ColumnSummary} as rows are read. */
export class ColumnSummariser {
  readonly #field: Field;
  readonly #decimal: string;
  /** Of a decimal, else −1. */
  readonly #scale: number;
  #values = 0;
  #empty = 0;
  #bad = 0;
  #firstBad: ColumnSummary['firstBad'] = null;
  readonly #samples: CellSample[] = [];
  readonly #surplus = new SampleCounter();
  readonly #grouped = new SampleCounter();
  readonly #nullWords = new SampleCounter();
  /** Whether a number of the column cannot have marks for thousands. */
  #hasPoint = false;

  /** @param dialect of the file */
  constructor(field: Field, dialect: Pick<Dialect, 'decimal' | 'thousands'>) {
    this.#field = field;
    this.#scale = field.type === 'decimal' ? field.scale : -1;
    this.#decimal = dialect.decimal;
    // Where one for thousands is declared, the other is told apart.
    this.#hasPoint = dialect.thousands !== null;
  }

  add(line: number, text: string, value: Value, isTyped = false): void {
    if (value === null) this.#empty++;
    else this.#values++;
    const sample = (): CellSample => ({ line, text, value: formatValue(this.#field, value) });
    if (this.#samples.length < SAMPLES && this.#samples.every((known) => known.text !== text))
      this.#samples.push(sample());
    if (typeof value === 'string' && isNullWord(value)) this.#nullWords.add(sample);
    if (this.#field.type !== 'decimal' || value === null || isTyped) return;
    const mark = text.lastIndexOf(this.#decimal);
    const fraction = mark < 0 ? '' : /^[0-9]*/.exec(text.slice(mark + 1))![0];
    if (fraction.length > this.#field.scale) this.#surplus.add(sample);
    if (this.#hasPoint) return;
    if (fraction.length === 3 && /^\D*[1-9][0-9]{0,2}$/.test(text.slice(0, mark))) this.#grouped.add(sample);
    else if (mark >= 0 || /[0-9]{4}/.test(text)) this.#hasPoint = true;
  }

  /**
   * Counts a cell without its value, which is null just if the text is empty and is no word for null.
   * @returns false, having done nothing, where the cell may be one to show: {@link add} takes it then
   */
  count(text: string, isTyped: boolean): boolean {
    if (this.#samples.length < SAMPLES && this.#samples.every((known) => known.text !== text)) return false;
    if (this.#scale >= 0 && !isTyped) {
      const mark = text.indexOf(this.#decimal);
      if (!this.#hasPoint || (mark >= 0 && text.length - mark - 1 > this.#scale)) return false;
    }
    if (text.length === 0) this.#empty++;
    else this.#values++;
    return true;
  }

  refuse(line: number, text: string, reason: string): void {
    this.#bad++;
    this.#firstBad ??= { line, text, reason };
  }

  summary(column: string | null): ColumnSummary {
    const { sensitive } = this.#field;
    const hide = ({ line, text, value }: CellSample): CellSample => ({
      line,
      text: redactValue(this.#field, text),
      value: redactValue(this.#field, value),
    });
    const told = ({ summary: noted }: SampleCounter) =>
      noted && sensitive ? { ...noted, first: hide(noted.first) } : noted;
    return {
      field: this.#field.name,
      column,
      values: this.#values,
      empty: this.#empty,
      bad: this.#bad,
      firstBad: this.#firstBad,
      samples: this.#samples.map(hide),
      surplus: told(this.#surplus),
      thousandfold: this.#hasPoint ? null : told(this.#grouped),
      nullWords: told(this.#nullWords),
    };
  }
}

/** How many cells something is so of, and the first. */
class SampleCounter {
  #count = 0;
  #first: CellSample | null = null;

  add(sample: () => CellSample): void {
    this.#count++;
    this.#first ??= sample();
  }

  get summary(): { readonly count: number; readonly first: CellSample } | null {
    return this.#first === null ? null : { count: this.#count, first: this.#first };
  }
}

/** What a person should look at in a column, in one sentence without the file's name; null when nothing. */
export function columnNotice(reading: ColumnSummary, field: Field): string | null {
  const told = nullNotice(reading) ?? separatorNotice(reading, field);
  return told === null ? null : `column ${JSON.stringify(reading.column)}: ${told}`;
}

function nullNotice({ nullWords }: ColumnSummary): string | null {
  if (nullWords === null) return null;
  const { count, first } = nullWords;
  return (
    `${JSON.stringify(first.text.trim())} in line ${first.line}${count === 1 ? '' : `, and ${count - 1} more like it,`} ` +
    'is read as a text; if it stands for an empty cell, declare it in "nulls"'
  );
}

function separatorNotice({ surplus, thousandfold }: ColumnSummary, field: Field): string | null {
  const noted = surplus ?? thousandfold;
  if (noted === null || field.type !== 'decimal') return null;
  const { count, first } = noted;
  const what =
    surplus === null
      ? `${count === 1 ? 'the value with a mark has' : `all ${count} values with a mark have`} three digits after it`
      : `${count} ${count === 1 ? 'value has' : 'values have'} more than ${field.scale} digits after the mark, the surplus all zeros`;
  const told = `${what}, such as ${JSON.stringify(first.text.trim())} in line ${first.line}, read as ${first.value}`;
  return field.sensitive || /(^|\D)[0-9]{1,3}\D[0-9]{3}(\D|$)/.test(first.text)
    ? `${told}; if the mark is one for thousands, declare it`
    : told;
}
