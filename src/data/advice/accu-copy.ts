/**
 * Truth discovery with copy detection, after AccuCopy: Dong, Berti-Equille and Srivastava, "Integrating
 * Conflicting Data: The Role of Source Dependence", PVLDB 2009. The paper assumes one copying rate for all
 * copiers; this module learns a rate for each pair of sources and each field.
 */

/** A data item: one question to which the sources give answers. */
export interface DataItem {
  /**
   * The index of the field that the item is about, or null for an item about a whole record. Errors that
   * sources share in whole records count as evidence of copying in every field.
   */
  readonly field: number | null;
  /** The sources (numbered from 0) that give each distinct answer. No source gives two answers. */
  readonly answers: readonly (readonly number[])[];
}

/** The number of false values that an item can take (n in the paper). */
const FALSE_VALUES = 100;
/** The accuracy that every source starts with (1 − ε in the paper). */
const INITIAL_ACCURACY = 0.8;
/** The limit on iterations, because the iteration may not converge. */
const MAX_ROUNDS = 7;

/**
 * A model of the accuracy of sources and of the dependence between them, learned from their answers alone.
 */
export class AccuCopy {
  /** The probability that each source gives a true answer. */
  readonly accuracy: Float64Array;
  /**
   * The copying rates by field. The entry at `a * sources + b` is the fraction of items on which sources a
   * and b give the same value, among the items on which either is wrong.
   */
  readonly #copied = new Map<number | null, Float64Array>();

  /**
   * Trains the model. The time is proportional to the number of pairs of sources that answer an item, summed
   * over all items.
   */
  constructor(
    private readonly sources: number,
    items: readonly DataItem[],
  ) {
    this.accuracy = new Float64Array(sources).fill(INITIAL_ACCURACY);
    let beliefs = items.map((item) => this.#beliefs(item));
    for (let round = 0; round < MAX_ROUNDS; round++) {
      this.#learnDependence(items, beliefs);
      beliefs = items.map((item) => this.#beliefs(item));
      if (this.#learnAccuracy(items, beliefs) < 1e-4) break;
    }
  }

  /**
   * Returns the vote count of the answer that `holders` give. Each of these sources is weighted by its
   * accuracy, and discounted by how much it copies the more accurate ones among them.
   */
  votes(field: number | null, holders: readonly number[]): number {
    const { accuracy, sources } = this;
    const copied = this.#copied.get(field) ?? this.#copied.get(null);
    const order = [...holders].sort((a, b) => accuracy[b]! - accuracy[a]! || a - b);
    return order.reduce((sum, a, position) => {
      let vote = Math.max(0, Math.log((FALSE_VALUES * accuracy[a]!) / (1 - accuracy[a]!)));
      for (let i = 0; i < position; i++) vote *= 1 - (copied?.[a * sources + order[i]!] ?? 0);
      return sum + vote;
    }, 0);
  }

  /** Returns the probability of each answer, assuming that one of them is true. */
  #beliefs({ field, answers }: DataItem): number[] {
    const votes = answers.map((holders) => this.votes(field, holders));
    const most = Math.max(...votes);
    const odds = votes.map((vote) => Math.exp(vote - most));
    const all = odds.reduce((a, b) => a + b, 0);
    return odds.map((each) => each / all);
  }

  /**
   * Updates the accuracies and returns the largest change. Each source starts with one imaginary answer (a
   * pseudo-count), so that no accuracy reaches 0 or 1.
   */
  #learnAccuracy(items: readonly DataItem[], beliefs: readonly number[][]): number {
    const right = new Float64Array(this.sources).fill(INITIAL_ACCURACY);
    const given = new Float64Array(this.sources).fill(1);
    for (const [i, item] of items.entries())
      for (const [v, holders] of item.answers.entries())
        for (const a of holders) {
          right[a]! += beliefs[i]![v]!;
          given[a]!++;
        }
    const next = right.map((sum, a) => sum / given[a]!);
    const change = Math.max(...next.map((each, a) => Math.abs(each - this.accuracy[a]!)));
    this.accuracy.set(next);
    return change;
  }

  /**
   * Updates the copying rates. Each pair of sources starts with one imaginary disagreement (a pseudo-count),
   * so that no rate reaches 1.
   */
  #learnDependence(items: readonly DataItem[], beliefs: readonly number[][]): void {
    const { sources } = this;
    const count = (field: number | null, shared: Float64Array, differing: Float64Array): void => {
      for (const [i, item] of items.entries()) {
        if (item.field !== field) continue;
        for (const [v, one] of item.answers.entries())
          for (const other of item.answers) {
            const sums = one === other ? shared : differing;
            const weight = one === other ? 1 - beliefs[i]![v]! : 1;
            for (const a of one) for (const b of other) sums[a * sources + b]! += weight;
          }
      }
    };
    const ofRecords = [new Float64Array(sources ** 2), new Float64Array(sources ** 2).fill(1)] as const;
    count(null, ...ofRecords);
    for (const field of new Set(items.map((item) => item.field))) {
      const shared = ofRecords[0].slice();
      const differing = ofRecords[1].slice();
      if (field !== null) count(field, shared, differing);
      this.#copied.set(
        field,
        shared.map((sum, pair) => sum / (sum + differing[pair]!)),
      );
    }
  }
}
