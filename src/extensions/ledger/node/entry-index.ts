import { packBreaks } from '../../../report/html/breaks/packed.js';
import { type BreakFilter, BreakSearch } from '../../../report/html/breaks/search.js';
import type { ShownBreak } from '../../../report/model/shown-break.js';
import type { BreakRow, Ledger } from '../ledger.js';
import { shownEntry } from './shown-entry.js';

/** The index of each ledger. The page polls every second, but only an epoch or a statement changes it. */
const indexes = new WeakMap<Ledger, { readonly stamp: string; readonly index: EntryIndex }>();

/** Returns the index of a ledger as it was last read. */
export function entryIndexOf(ledger: Ledger): EntryIndex {
  const stamp = JSON.stringify([ledger.epoch, ledger.journal.head]);
  if (indexes.get(ledger)?.stamp !== stamp) indexes.set(ledger, { stamp, index: new EntryIndex(ledger) });
  return indexes.get(ledger)!.index;
}

/** The conditions of a search in the ledger. */
export interface EntryFilter extends Pick<BreakFilter, 'words' | 'key'> {
  /** Whether only the entries count for which this bank owes a correction. */
  readonly isOwnOnly: boolean;
}

/** The entries of a ledger in the order of its page, and the ways to find one. */
class EntryIndex {
  /** The entries, beginning with those for which this bank owes a correction. */
  readonly #lines: readonly BreakRow[];
  /** The latest entry with each name, even if it is superseded. */
  readonly #lineByName = new Map<string, BreakRow>();
  readonly #hasRedactedKeys: boolean;
  #search: BreakSearch | undefined;
  #lastFound: { readonly query: string; readonly lines: readonly BreakRow[] } | undefined;

  constructor(private readonly ledger: Ledger) {
    const { fields, keyIndexes } = ledger.manifest.schema;
    this.#hasRedactedKeys = keyIndexes.some((i) => fields[i]!.sensitive);
    const lines = ledger.breaks();
    this.#lines = [
      ...lines.filter(({ id }) => ledger.isOwn(id)),
      ...lines.filter(({ id }) => !ledger.isOwn(id)),
    ];
    const lineById = new Map(lines.map((line) => [line.id, line]));
    for (const id of ledger.ids()) {
      const line = lineById.get(id) ?? ledger.row(id);
      const name = this.#nameOf(line.last, line.key, line.field);
      if (line.last > (this.#lineByName.get(name)?.last ?? -1)) this.#lineByName.set(name, line);
    }
  }

  /** Returns the entries that the report's search finds. The work on an entry counts too. */
  find(filter: EntryFilter): readonly BreakRow[] {
    const query = JSON.stringify(filter);
    if (this.#lastFound?.query !== query) {
      const lines = this.#matching(filter).filter(({ id }) => !filter.isOwnOnly || this.ledger.isOwn(id));
      this.#lastFound = { query, lines };
    }
    return this.#lastFound.lines;
  }

  /** Returns the entries with these words and this key. Those whose key is the words come first. */
  #matching({ words, key, isOwnOnly }: EntryFilter): readonly BreakRow[] {
    const all = this.#lines;
    if (words === '' && key === '') return all;
    const typed = words.trim();
    // Only a whole id counts, because a short number is part of many.
    const withId = all.filter(({ id }) => id === typed);
    if (withId.length > 0) return withId;

    this.#search ??= this.#createSearch();
    const owner = isOwnOnly ? this.ledger.options.bank : '';
    return this.#search
      .find([...all.keys()], { words, key, bank: '', state: '' }, owner)
      .map((i) => all[i]!)
      .sort((a, b) => Number(b.key === typed) - Number(a.key === typed));
  }

  #createSearch(): BreakSearch {
    const { ledger } = this;
    const shown = this.#lines.map((line) => shownEntry(ledger, line));
    // Nothing is embedded in a page, so the breaks need no room.
    const packed = packBreaks(shown, 0, () => '');
    return new BreakSearch(packed, (i) => {
      const { id, status, owner, reason, advice } = this.#lines[i]!;
      const actions = [...(ledger.journal.work.get(id)?.actions ?? []), ...ledger.actionsOnEarlierForms(id)];
      const comments = actions.map(({ comment }) => comment);
      return [status, owner, reason, ...comments, advice && 'not compared'].join('\n');
    });
  }

  /** Returns the entry for a break of an epoch, or null if the ledger has none. */
  entryOf(epoch: number, { key, field, about }: ShownBreak): BreakRow | null {
    if (key === null) return null;
    const line = this.#lineByName.get(this.#nameOf(epoch, key, field ?? `(${about})`));
    if (!line) return null;
    const [proposed] = this.ledger.proposedFormsOf(line.id);
    return proposed === undefined ? line : this.ledger.row(proposed);
  }

  /** Returns the name that a break shares with its entry. Redacted keys are numbered anew in each epoch. */
  #nameOf(epoch: number, key: string, field: string): string {
    return `${this.#hasRedactedKeys ? epoch : ''}\n${field}\n${key}`;
  }
}
