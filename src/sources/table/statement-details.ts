/**
 * Sums up the details of bank statements that reach no record, so that a dry run can tell whether copies
 * differ in them. Each sum is filed under the compared values of its entry. An entry that is missing or has a
 * break therefore meets no other, and does not count a second time.
 */

import type { StatementDetails } from '../../data/records/statement-details.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Value } from '../../data/schema/value.js';
import { unlessRefused } from '../../errors/error.js';
import { addToSum, Checksum } from '../checksum.js';
import { type Dialect, ignoresDetail } from '../dialects/dialect.js';
import type { SourceRow, TableInfo } from '../source-row.js';
import { BALANCE_COLUMN } from './account-balances.js';
import type { ColumnMapping } from './header.js';
import type { RowFilter } from './row-filter.js';

/** The columns that say which statement a row belongs to. */
const STATEMENT_COLUMNS = ['account', 'currency', 'booked'];
/** The columns that a schema leaves out to pair entries in another way, or to keep balances private. */
const MAIN_COLUMNS = [...STATEMENT_COLUMNS, 'amount', 'reference', BALANCE_COLUMN];
/** The limit on the entries that are told apart. Further ones share one sum, which bounds the memory. */
const MAX_ENTRIES = 2 ** 22;

/** Collects the {@link StatementDetails} of one source. */
export class DetailWatch {
  readonly #sumByEntry = new Map<number, number>();
  readonly #undatedByEntry = new Map<number, number>();
  readonly #sumByName = new Map<string, number>();
  #hasDates = false;
  /** The fields in which any difference is a break. */
  readonly #exactFields: readonly number[];
  readonly #detailColumns: readonly number[];

  /** @param read parses the value of a field in a row */
  constructor(
    private readonly statements: NonNullable<TableInfo['statements']>,
    { fields }: Schema,
    private readonly header: ColumnMapping,
    private readonly dialect: Dialect,
    private readonly read: (field: number, row: SourceRow) => Value,
  ) {
    const { names, columnOf } = header;
    this.#exactFields = fields.flatMap(({ empty, tolerance, occurrence }, field) =>
      empty === 'abstain' || tolerance || occurrence ? [] : field,
    );
    const isRead = (name: string): boolean => columnOf.includes(names.indexOf(name));
    const isDetail = (name: string): boolean =>
      !MAIN_COLUMNS.includes(name) && (name !== 'owner_reference' || isRead('reference'));
    this.#detailColumns = names.flatMap((name, column) =>
      isDetail(name) && !isRead(name) && !ignoresDetail(dialect, name) ? column : [],
    );
  }

  /** Adds an entry that the dialect's conditions keep. */
  add(row: SourceRow): void {
    const { names } = this.header;
    const { unread = 0 } = row;
    const identity = this.#sumByEntry.size < MAX_ENTRIES ? this.#identityOf(row, this.#exactFields) : 0;
    const texts = this.#detailColumns.flatMap((column) => {
      const text = row.cells[column];
      if (text) addToSum(this.#sumByName, names[column]!, Checksum.of(text, String(identity)));
      return text ? [names[column]!, text] : [];
    });
    addToSum(this.#sumByEntry, identity, texts.length > 0 ? Checksum.of(String(unread), ...texts) : unread);

    // A schema lets a ledger abstain on value dates, so the loss of one is no break.
    const isDated = row.cells[names.indexOf('value_date')] !== '';
    const isUndated = !isDated && !ignoresDetail(this.dialect, 'value_date');
    this.#hasDates ||= isDated;
    addToSum(this.#sumByEntry, identity, Number(isUndated));
    addToSum(this.#undatedByEntry, identity, Number(isUndated));
    if (isUndated) addToSum(this.#sumByName, 'value_date', identity);
  }

  /** Adds the statements themselves. Copies meet if they have the same account, last day and balances. */
  end(filter: RowFilter): StatementDetails {
    const { names, columnOf } = this.header;
    const { format, rows, sumByName } = this.statements;
    const columns = STATEMENT_COLUMNS.map((name) => names.indexOf(name));
    const fields = this.#exactFields.filter((field) => columns.includes(columnOf[field]!));
    for (const row of rows.filter((each) => filter.keepsBy(columns, each))) {
      addToSum(this.#sumByEntry, this.#identityOf(row, fields, ...row.cells.slice(0, 2)), row.unread ?? 0);
    }

    const sumsByScope = new Map([[format, this.#sumByEntry]]);
    // Against other formats, a file without any value dates abstains. So does BAI2, which needs none.
    if (this.#hasDates && format !== 'bai2') sumsByScope.set('value dates', this.#undatedByEntry);
    return { format, sumsByScope, sumByName: new Map([...sumByName, ...this.#sumByName]) };
  }

  #identityOf(row: SourceRow, fields: readonly number[], ...others: string[]): number {
    const values = fields.map((field) => String(unlessRefused(() => this.read(field, row))));
    return Checksum.of(...values, ...others);
  }
}
