import { type CertifiedBlock, lastIndexOf, weightOf } from './block.js';

/** The decided blocks that are kept, in order. There is a gap where a state was taken over from others. */
export class Chain {
  readonly #blocks: CertifiedBlock[] = [];

  /** The highest block. It is always kept: it says which height is open, and so that none before is voted in again. */
  get tip(): CertifiedBlock | undefined {
    return this.#blocks.at(-1);
  }

  /** Adds a block that is not there. */
  add(decided: CertifiedBlock): void {
    this.#blocks.splice(this.#find(decided.block.first), 0, decided);
  }

  /** The block with the payload of this index. */
  at(index: number): CertifiedBlock | undefined {
    const found = this.#blocks[this.#find(index)];
    return found && found.block.first <= index ? found : undefined;
  }

  /** The blocks with payloads after an index; the tip in any case. */
  after(index: number): CertifiedBlock[] {
    return this.#blocks.slice(this.#cut(index));
  }

  /** Drops all but {@link after} this index, and `kept` bytes before. */
  truncate(index: number, kept: number): void {
    let cut = this.#cut(index);
    for (let left = kept; cut > 0; cut--) {
      left -= weightOf(this.#blocks[cut - 1]!);
      if (left < 0) break;
    }
    this.#blocks.splice(0, cut);
  }

  #cut(index: number): number {
    return Math.min(this.#find(index + 1), this.#blocks.length - 1);
  }

  /** The place of the first block that ends at this index or later. */
  #find(index: number): number {
    let [low, high] = [0, this.#blocks.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (lastIndexOf(this.#blocks[middle]!.block) < index) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
