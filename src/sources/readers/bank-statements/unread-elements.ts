import { addToSum, Checksum, sumOfChecksums } from '../../checksum.js';
import { type Dialect, ignoresDetail, PLAIN_DIALECT } from '../../dialects/dialect.js';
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
  #ofStatement = 0;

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
   * Returns the sum of the current entry's texts, and starts the next entry.
   * @param labels tell the entry from others, so that a name's sum changes if two entries swap its texts
   */
  endEntry(...labels: string[]): number {
    let sum = 0;
    for (const [name, checksum] of this.#checksumByName) {
      sum = sumOfChecksums(sum, checksum.value);
      for (const label of labels) checksum.addText(label);
      addToSum(this.sumByName, name, checksum.value);
      this.#namesInEntries.add(name);
    }
    this.#checksumByName.clear();
    return sum;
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
    this.#ofStatement = sumOfChecksums(this.#ofStatement, checksum);
    addToSum(this.sumByName, name, checksum);
  }

  /** Returns the sum of the current statement's own details, and starts the next statement. */
  endStatement(): number {
    const sum = this.#ofStatement;
    this.#ofStatement = 0;
    return sum;
  }

  /** One notice that names the elements of entries, or none if there are no such elements. */
  get notices(): Notice[] {
    const names = [...this.#namesInEntries].sort();
    return names.length === 0 ? [] : [{ kind: 'unread-elements', names }];
  }
}
