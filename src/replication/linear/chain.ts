import { type CertifiedBlock, lastIndexOf, weightOf } from './block.js';

/** The retained decided blocks, in order. A state transfer leaves a gap. */
export class Chain {
  readonly #blocks: CertifiedBlock[] = [];

  /**
   * The highest block. It is never pruned, because it determines the open height and so prevents voting at an
   * earlier one.
   */
  get tip(): CertifiedBlock | undefined {
    return this.#blocks.at(-1);
  }

  /** Inserts a block that the chain does not have yet. */
  add(decided: CertifiedBlock): void {
    this.#blocks.splice(this.#find(decided.block.first), 0, decided);
  }

  /** Returns the block that contains the payload with this index. */
  at(index: number): CertifiedBlock | undefined {
    const found = this.#blocks[this.#find(index)];
    return found && found.block.first <= index ? found : undefined;
  }

  /** Returns the blocks with payloads after `index`, and always at least the tip. */
  after(index: number): CertifiedBlock[] {
    return this.#blocks.slice(this.#cut(index));
  }

  /** Prunes all blocks except those {@link after} `index` and up to `kept` bytes before them. */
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

  /** Returns the array position of the first block that ends at `index` or later. */
  #find(index: number): number {
    let low = 0;
    let high = this.#blocks.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (lastIndexOf(this.#blocks[middle]!.block) < index) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
