import type { MatchingRules } from '../../data/matching-rules/rules.js';
import type { Value } from '../../data/schema/value.js';
import type { SourceRow } from '../source-row.js';

/** A row of a party's export for matching. */
export interface ExportedRow {
  /** The text of the row's id fields, or null if they are all empty. */
  readonly id: string | null;
  readonly counterparty: string;
  /** The values in schema order. */
  readonly values: readonly Value[];
  readonly line: number;
  readonly page: number | undefined;
  readonly isReversal?: boolean | undefined;
  readonly isCancelled: boolean;
}

/** Returns the text of the values of a row's id fields, or null if they are all empty. */
function idOf(parts: readonly Value[]): string | null {
  if (parts.every((part) => part === null)) return null;
  return parts.length === 1 ? `${parts[0]}` : JSON.stringify(parts.map((part) => `${part ?? ''}`));
}

/**
 * Collects a party's rows for matching, in file order. Unlike a dataset, it keeps equal rows, because a double
 * booking is a break.
 */
export class BookBuilder {
  readonly rows: ExportedRow[] = [];
  readonly excludedIds = new Set<string>();
  isCancelled = (_row: SourceRow): boolean => false;
  readonly #lineOfId = new Map<string, number>();

  /** @param counterparty the other party of all rows, if the rules have no field for it */
  constructor(
    private readonly rules: MatchingRules,
    private readonly counterparty: string,
  ) {}

  /** Adds a row, or returns the reason why it cannot be added. */
  add(row: SourceRow, values: Value[]): string | null {
    const { rules } = this;
    const { line, page, isReversal } = row;
    const id = idOf(rules.id.map((field) => values[field]!));
    if (id !== null) {
      const earlier = this.#lineOfId.get(id);
      if (earlier !== undefined) {
        const names = rules.id.map((field) => `"${rules.fields[field]!.name}"`).join(' and ');
        return `line ${earlier} has the same ${names}, which as the \`id\` of the rules must be unique`;
      }
      this.#lineOfId.set(id, line);
    }
    const counterparty =
      rules.counterparty === null ? this.counterparty : (values[rules.counterparty] as string);
    const isCancelled = this.isCancelled(row);
    if (isCancelled && id !== null) this.excludedIds.add(id);
    this.rows.push({ id, counterparty, values, line, page, isReversal, isCancelled });
    return null;
  }

  /** Notes the id of a row that `where` excludes. Its other fields need not be readable. */
  exclude(read: (field: number) => Value): void {
    const id = idOf(this.rules.id.map(read));
    if (id !== null) this.excludedIds.add(id);
  }
}
