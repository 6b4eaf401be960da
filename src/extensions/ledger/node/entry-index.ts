import { packBreaks } from '../../../report/html/breaks/packed.js';
import { BreakSearch } from '../../../report/html/breaks/search.js';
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

/** The entries of a ledger in the order of its page, and the ways to find one. */
class EntryIndex {
  /** The entries, beginning with those for which this bank owes a correction. */
  readonly #lines: readonly BreakRow[];
  /** The latest entry with each name. */
  readonly #lineByName = new Map<string, BreakRow>();
  readonly #hasRedactedKeys: boolean;
  #search: BreakSearch | undefined;
  #lastFound: { readonly words: string; readonly lines: readonly BreakRow[] };

  constructor(private readonly ledger: Ledger) {
    const { fields, keyIndexes } = ledger.manifest.schema;
    this.#hasRedactedKeys = keyIndexes.some((i) => fields[i]!.sensitive);
    const lines = ledger.breaks();
    this.#lines = [
      ...lines.filter(({ id }) => ledger.isOwn(id)),
      ...lines.filter(({ id }) => !ledger.isOwn(id)),
    ];
    this.#lastFound = { words: '', lines: this.#lines };
    for (const line of lines) {
      const name = this.#nameOf(line.last, line.key, line.field);
      if (line.last > (this.#lineByName.get(name)?.last ?? -1)) this.#lineByName.set(name, line);
    }
  }

  /** Returns the entries that the report's search finds for these words. The work on an entry counts too. */
  find(words: string): readonly BreakRow[] {
    if (words === this.#lastFound.words) return this.#lastFound.lines;
    const all = this.#lines;
    // Only a whole id counts, because a short number is part of many.
    const withId = all.filter(({ id }) => id === words.trim());
    this.#search ??= this.#createSearch();
    const found = this.#search.find([...all.keys()], { words, key: '', bank: '', state: '' });
    this.#lastFound = { words, lines: withId.length > 0 ? withId : found.map((i) => all[i]!) };
    return this.#lastFound.lines;
  }

  #createSearch(): BreakSearch {
    const { schema } = this.ledger.manifest;
    const shown = this.#lines.map((line) => shownEntry(schema, line));
    // Nothing is embedded in a page, so the breaks need no room.
    const packed = packBreaks(shown, 0, () => '');
    return new BreakSearch(packed, (i) => {
      const { status, owner, reason, comment, advice } = this.#lines[i]!;
      return [status, owner, reason, comment, advice && 'not compared'].join('\n');
    });
  }

  /** Returns the entry for a break of an epoch, or null if the ledger has none. */
  entryOf(epoch: number, { key, field, about }: ShownBreak): BreakRow | null {
    if (key === null) return null;
    return this.#lineByName.get(this.#nameOf(epoch, key, field ?? `(${about})`)) ?? null;
  }

  /** Returns the name that a break shares with its entry. Redacted keys are numbered anew in each epoch. */
  #nameOf(epoch: number, key: string, field: string): string {
    return `${this.#hasRedactedKeys ? epoch : ''}\n${field}\n${key}`;
  }
}
