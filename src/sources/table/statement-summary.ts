/** Computes the values of the summary fields, which `summary-fields.ts` explains, for one file of statements. */

import { toHex, utf8 } from '../../crypto/encoding/bytes.js';
import { sha256 } from '../../crypto/hashes/sha256.js';
import { groupBy } from '../../data/maps.js';
import { compareValues } from '../../data/resolve/field-claims.js';
import { hasSensitive } from '../../data/schema/redaction.js';
import type { Schema } from '../../data/schema/schema.js';
import { formatValue, parseValue, type Value } from '../../data/schema/value.js';
import { unlessRefused } from '../../errors/error.js';
import { parseCondition } from '../dialects/condition.js';
import { type Dialect, ignoresDetail } from '../dialects/dialect.js';
import type { SourceRow, TableInfo } from '../source-row.js';
import { ACCOUNT_COLUMNS, BALANCE_COLUMN } from './account-balances.js';
import { type ColumnMapping, fieldNamed } from './header.js';
import { meets, type RowFilter } from './row-filter.js';
import { QUIET_BALANCES, UNDATED_CAMT_ENTRIES, UNDATED_ENTRIES } from './summary-fields.js';

/** The longest list in bytes that is written out. Under some profiles, a long record pads all others. */
const MAX_LIST_BYTES = 200;
/** The bytes of a hash that stand for a longer list. */
const DIGEST_BYTES = 16;

/** Watches the entries of one source, and then completes the record with the lowest key. */
export class StatementSummary {
  /** The fields of the key, without the one that numbers equal rows. */
  readonly #keyFields: readonly number[];
  readonly #valueDateColumn: number;
  #lowestKey: readonly Value[] | null = null;
  readonly #undated: string[] = [];
  #hasDates = false;

  /** @param read parses the value of a field in a row */
  constructor(
    private readonly info: TableInfo,
    private readonly schema: Schema,
    private readonly header: ColumnMapping,
    private readonly dialect: Dialect,
    private readonly filter: RowFilter,
    private readonly read: (field: number, row: SourceRow) => Value,
  ) {
    this.#keyFields = schema.keyIndexes.filter((field) => field !== header.numbered);
    this.#valueDateColumn = header.names.indexOf('value_date');
  }

  /** Adds an entry that the dialect's conditions keep. */
  add(row: SourceRow): void {
    // A row whose key cannot be read is reported elsewhere.
    const key = unlessRefused(() => this.#keyFields.map((field) => this.read(field, row)));
    if (!key) return;
    if (!this.#lowestKey || isLower(key, this.#lowestKey)) this.#lowestKey = key;
    if (row.cells[this.#valueDateColumn] !== '') this.#hasDates = true;
    else this.#undated.push(this.#textOf(this.#keyFields, row));
  }

  /**
   * Returns the value of each summary field by its name. It is null if this source abstains.
   * @param listsUndatedCamt whether to fill {@link UNDATED_CAMT_ENTRIES}
   */
  end(listsUndatedCamt: boolean): Map<string, string | null> {
    const { format } = this.info.statements!;
    const readsDates = this.header.columnOf.includes(this.#valueDateColumn);
    const comparesDates = readsDates && !ignoresDetail(this.dialect, 'value_date');
    const undated = comparesDates ? this.#listOf(this.#undated, this.#keyFields) : null;
    const values = new Map([
      [QUIET_BALANCES, this.#quietBalances()],
      // BAI2 states a value date only where it differs from the day.
      [UNDATED_ENTRIES, this.#hasDates && format !== 'bai2' ? undated : null],
      [UNDATED_CAMT_ENTRIES, listsUndatedCamt && format === 'camt053' ? undated : null],
    ]);
    const names = this.header.summaries.map((field) => this.schema.fields[field]!.name);
    // Under `abstain`, banks may hold different accounts, and entries.
    return new Map(names.map((name) => [name, this.schema.absence === 'vote' ? values.get(name)! : null]));
  }

  /** Writes the values of {@link StatementSummary.end} into a numbered record, if it is the first of the lowest key. */
  complete(record: Value[], summaries: ReadonlyMap<string, string | null>): void {
    const isLowest = this.#keyFields.every((field, i) => record[field] === this.#lowestKey?.[i]);
    if (!isLowest || record[this.header.numbered] !== 1n) return;
    for (const field of this.header.summaries) {
      record[field] = summaries.get(this.schema.fields[field]!.name)!;
    }
  }

  /**
   * Lists the accounts that have no entry on the selected days, each with its balance after those days. A
   * monthly statement thus agrees with a daily one. Returns null if no balances are compared.
   */
  #quietBalances(): string | null {
    const { names, columnOf } = this.header;
    const balanceField = columnOf.indexOf(names.indexOf(BALANCE_COLUMN));
    if (!this.info.balances || balanceField < 0) return null;

    const dayColumn = names.indexOf('booked');
    const accountColumns = ACCOUNT_COLUMNS.map((name) => names.indexOf(name));
    const accountFields = accountColumns.map((column) => columnOf.indexOf(column)).filter((f) => f >= 0);
    const kept = this.info.balances.filter((row) => this.filter.keepsBy(accountColumns, row));
    const accounts = groupBy(kept, (row) =>
      JSON.stringify(accountColumns.map((column) => row.cells[column])),
    );
    const fields = [...accountFields, balanceField];
    const items = [...accounts.values()].flatMap((rows) => {
      const days = rows.filter((row) => row.cells[dayColumn] !== '');
      if (days.some((row) => this.filter.keepsBy([dayColumn], row))) return [];
      const nextDay = days.find((row) => this.#isAfterSelection(columnOf.indexOf(dayColumn), row));
      const balances = nextDay ? [nextDay] : rows.slice(days.length);
      return balances
        .filter((row) => row.cells[columnOf[balanceField]!] !== '')
        .map((row) => this.#textOf(fields, row));
    });
    return this.#listOf([...new Set(items)], fields);
  }

  /** Returns whether a row's day is later than any that the conditions select. */
  #isAfterSelection(dayField: number, row: SourceRow): boolean {
    const field = this.schema.fields[dayField];
    return this.dialect.where.some((text) => {
      const { name, operator, values } = parseCondition(text)!;
      if (!field || fieldNamed(this.schema, name) !== field || !['=', '<', '<='].includes(operator)) {
        return false;
      }
      const day = unlessRefused(() => this.read(dayField, row));
      const bounds = values.map((value) => unlessRefused(() => parseValue(field, value)));
      return bounds.every((bound) => meets(day, operator === '<' ? '>=' : '>', [bound]));
    });
  }

  /** Returns some fields of a row. A quiet account must not make a file unreadable, so a misfit stays as written. */
  #textOf(fields: readonly number[], row: SourceRow): string {
    const textOf = (field: number): string =>
      unlessRefused(() => formatValue(this.schema.fields[field]!, this.read(field, row))) ??
      row.cells[this.header.columnOf[field]!]!;
    return fields.map(textOf).join(' ');
  }

  /**
   * Returns a text that differs for different lists, whatever their order.
   * @param sources the fields whose values the items have. If one is sensitive, no item is shown.
   */
  #listOf(items: readonly string[], sources: readonly number[]): string {
    if (items.length === 0) return 'none';
    const text = items.toSorted().join('; ');
    const bytes = utf8(text);
    const isSensitive = hasSensitive({ fields: sources.map((field) => this.schema.fields[field]!) });
    if (bytes.length <= MAX_LIST_BYTES && !isSensitive) return text;
    return `${items.length} with the digest ${toHex(sha256(bytes).subarray(0, DIGEST_BYTES))}`;
  }
}

function isLower(key: readonly Value[], other: readonly Value[]): boolean {
  const part = key.findIndex((value, i) => value !== other[i]);
  return part >= 0 && compareValues(key[part]!, other[part]!) < 0;
}
