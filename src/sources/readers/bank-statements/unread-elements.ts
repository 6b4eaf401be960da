import { addToSum, Checksum } from '../../checksum.js';
import { PLAIN_DIALECT } from '../../dialects/define-dialect.js';
import { type Dialect, ignoresDetail } from '../../dialects/dialect.js';
import type { Notice } from '../../notice.js';

/** The limit on the names that are told apart. Further elements share the name {@link OTHERS}. */
const MAX_NAMES = 100;
const OTHERS = 'others';

/** Sums up the texts of entries and statements that reach no column, so that copies can be compared. */
export class UnreadElements {
  /** The sum of each name's texts in the whole source, which tells in which names two copies differ. */
  readonly sumByName = new Map<string, number>();
  /** The checksums of the current entry's texts. */
  readonly #checksumByName = new Map<string, Checksum>();
  readonly #names = new Set<string>();
  readonly #namesInEntries = new Set<string>();
  readonly #ofStatement = new Map<string, number>();

  constructor(private readonly dialect: Dialect = PLAIN_DIALECT) {}

  /**
   * Adds a text of the current entry.
   * @param place tells apart the places of an entry that share the name
   */
  add(element: string, text: string, place = 0): void {
    if (ignoresDetail(this.dialect, element)) return;
    if (this.#names.size < MAX_NAMES) this.#names.add(element);
    const name = this.#names.has(element) ? element : OTHERS;
    const checksum = this.#checksumByName.get(name) ?? new Checksum();
    this.#checksumByName.set(name, checksum);
    checksum.addNumber(place);
    checksum.addText(text);
  }

  /**
   * Returns the checksums of the current entry's texts by name, and starts the next entry.
   * @param labels tell the entry from others, so that a name's sum changes if two entries swap its texts
   */
  endEntry(...labels: string[]): Record<string, number> {
    const sums = Object.fromEntries([...this.#checksumByName].map(([name, { value }]) => [name, value]));
    for (const [name, checksum] of this.#checksumByName) {
      for (const label of labels) checksum.addText(label);
      addToSum(this.sumByName, name, checksum.value);
      this.#namesInEntries.add(name);
    }
    this.#checksumByName.clear();
    return sums;
  }

  /** Counts an entry that is left out as one text of its statement. */
  leaveOutEntry(name: string, ...texts: string[]): void {
    const checksums = [...this.#checksumByName.values()].map(({ value }) => String(value));
    this.#checksumByName.clear();
    this.addToStatement(name, ...texts, ...checksums.sort());
  }

  /** Adds a detail of the current statement as a whole, such as an available balance. */
  addToStatement(name: string, ...texts: string[]): void {
    if (ignoresDetail(this.dialect, name)) return;
    const checksum = Checksum.of(name, ...texts);
    addToSum(this.#ofStatement, name, checksum);
    addToSum(this.sumByName, name, checksum);
  }

  /** Returns the sums of the current statement's own details by name, and starts the next statement. */
  endStatement(): Record<string, number> {
    const sums = Object.fromEntries(this.#ofStatement);
    this.#ofStatement.clear();
    return sums;
  }

  /** One notice that names the elements of entries, or none if there are no such elements. */
  get notices(): Notice[] {
    const names = [...this.#namesInEntries].sort();
    return names.length === 0 ? [] : [{ kind: 'unread-elements', names }];
  }
}
