/**
 * Sums up the details of bank statements that reach no record, so that a dry run can tell whether copies
 * differ in them. Each sum is filed under the compared values of its entry. An entry that is missing or has a
 * break therefore meets no other, and does not count a second time.
 */

import { type StatementDetails, scopeOfElement } from '../../data/records/statement-details.js';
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
/** The columns whose texts the reader reports as unread elements, unless a field reads them. */
export const ULTIMATE_PARTY_COLUMNS = ['ultimate_debtor', 'ultimate_creditor'];
/**
 * The unread details that count even against a file without any: they may be money, or stand for many names.
 * A program may never write any other one, which is no difference between the statements.
 */
const REQUIRED_DETAILS = ['pending', 'remarks', 'others'];
/** The limit on the entries that are told apart. Further ones share one sum, which bounds the memory. */
const MAX_ENTRIES = 2 ** 22;

/** Collects the {@link StatementDetails} of one source. */
export class DetailWatch {
  readonly #sumByEntry = new Map<number, number>();
  readonly #undatedByEntry = new Map<number, number>();
  readonly #sumByName = new Map<string, number>();
  readonly #sumsByElement: ReadonlyMap<string, Map<number, number>>;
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
    const optional = [...statements.sumByName.keys()].filter((name) => !REQUIRED_DETAILS.includes(name));
    this.#sumsByElement = new Map(optional.map((name) => [name, new Map()]));
    this.#exactFields = fields.flatMap(({ empty, tolerance, occurrence }, field) =>
      empty === 'abstain' || tolerance || occurrence ? [] : field,
    );
    const isRead = (name: string): boolean => columnOf.includes(names.indexOf(name));
    const isDetail = (name: string): boolean =>
      ![...MAIN_COLUMNS, ...ULTIMATE_PARTY_COLUMNS].includes(name) &&
      (name !== 'owner_reference' || isRead('reference'));
    this.#detailColumns = names.flatMap((name, column) =>
      isDetail(name) && !isRead(name) && !ignoresDetail(dialect, name) ? column : [],
    );
  }

  /** Adds an entry that the dialect's conditions keep. */
  add(row: SourceRow): void {
    const { names } = this.header;
    const identity = this.#sumByEntry.size < MAX_ENTRIES ? this.#identityOf(row, this.#exactFields) : 0;
    const texts = this.#detailColumns.flatMap((column) => {
      const text = row.cells[column];
      if (text) addToSum(this.#sumByName, names[column]!, Checksum.of(text, String(identity)));
      return text ? [names[column]!, text] : [];
    });
    this.#addUnread(identity, row, texts.length > 0 ? Checksum.of(...texts) : 0);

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
      this.#addUnread(this.#identityOf(row, fields, ...row.cells.slice(0, 2)), row);
    }

    const sumsByScope = new Map([[format, this.#sumByEntry]]);
    for (const [name, sums] of this.#sumsByElement) sumsByScope.set(scopeOfElement(format, name), sums);
    // Against other formats, a file without any value dates abstains. So does BAI2, which needs none.
    if (this.#hasDates && format !== 'bai2') sumsByScope.set('value dates', this.#undatedByEntry);
    return { format, sumsByScope, sumByName: new Map([...sumByName, ...this.#sumByName]) };
  }

  #addUnread(identity: number, { unread = {} }: SourceRow, ofColumns = 0): void {
    addToSum(this.#sumByEntry, identity, ofColumns);
    for (const [name, checksum] of Object.entries(unread)) {
      // The other texts tell apart the entries of one identity, which could otherwise swap an element.
      const bound = Checksum.of(String(checksum), String(ofColumns));
      addToSum(this.#sumsByElement.get(name) ?? this.#sumByEntry, identity, bound);
    }
  }

  #identityOf(row: SourceRow, fields: readonly number[], ...others: string[]): number {
    const values = fields.map((field) => String(unlessRefused(() => this.read(field, row))));
    return Checksum.of(...values, ...others);
  }
}
