import { crc32 } from 'node:zlib';
import { Checksum } from '../checksum.js';
import { isMissingValue, MAX_PARSED_LENGTH } from './notation.js';

/**
 * Returns a number that stands for a cell. It is 0 for an empty one, and negative for a word such as `NULL`.
 */
export function digestOf(cell: string): number {
  const text = cell.trim();
  if (text === '') return 0;
  const checksum = new Checksum();
  if (cell.length > MAX_PARSED_LENGTH) checksum.addNumber(crc32(cell));
  checksum.addText(cell.slice(-MAX_PARSED_LENGTH));
  return isMissingValue(text) ? -checksum.value : checksum.value;
}

/** The sampled cells of one column, in eight bytes each. */
export class ColumnValues {
  #digests = new Float64Array(64);
  #count = 0;
  /** The sum of the cells that are numbers. */
  sum = 0;
  /** The number of terms in that sum, without zeros. */
  terms = 0;
  /** The digest of the shortest form of each number whose fraction ends in a zero. */
  readonly #shortForms: number[] = [];

  /** The {@link digestOf} of each cell. */
  get digests(): Float64Array {
    return this.#digests.subarray(0, this.#count);
  }

  add(cell: string, number = 0): void {
    if (this.#count === this.#digests.length) {
      const full = this.#digests;
      this.#digests = new Float64Array(2 * full.length);
      this.#digests.set(full);
    }
    this.#digests[this.#count++] = digestOf(cell);
    const short = cell.endsWith('0') && number ? /^(\d+\.\d+?)0+$/.exec(cell)?.[1] : undefined;
    if (short) this.#shortForms.push(digestOf(short));
    if (!number) return;
    this.sum += number;
    this.terms++;
  }

  /** Returns the first row whose cell differs from another only by a final zero, as 4.1 from 4.10, or −1. */
  findTwin(): number {
    const forms = new Set(this.#shortForms);
    return forms.size === 0 ? -1 : this.digests.findIndex((digest) => forms.has(digest));
  }
}
