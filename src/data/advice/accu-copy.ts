// Dong, Berti-Equille and Srivastava, "Integrating Conflicting Data: The Role of Source Dependence", PVLDB 2009.

/** One question. */
export interface DataItem {
  /** The field that it is about; null for a whole record, which tells of copying in every field. */
  readonly field: number | null;
  /** For each answer, the sources (numbers from 0) that give exactly it. No source gives two. */
  readonly answers: readonly (readonly number[])[];
}

/** n: false values that an item can have. */
const FALSE_VALUES = 100;
/** 1 − ε: the accuracy that every source begins with. */
const INITIAL_ACCURACY = 0.8;
/** The iteration need not converge. */
const MAX_ROUNDS = 7;

/** Accuracy of sources and dependence between them, learned from their answers alone. */
export class AccuCopy {
  /** For each source, the probability that its answer is true. */
  readonly accuracy: Float64Array;
  /** By field, at `a * sources + b`: of the items where either errs, the share where both give one value. */
  readonly #copied = new Map<number | null, Float64Array>();

  /** Takes time in proportion to the pairs of sources that answer one item, over all items. */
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

  /** The vote count of an answer: each source by its accuracy, as far as it did not copy a more accurate one. */
  votes(field: number | null, holders: readonly number[]): number {
    const { accuracy, sources } = this;
    const copied = this.#copied.get(field) ?? this.#copied.get(null);
    const order = [...holders].sort((a, b) => accuracy[b]! - accuracy[a]! || a - b);
    return order.reduce((sum, a, place) => {
      let vote = Math.max(0, Math.log((FALSE_VALUES * accuracy[a]!) / (1 - accuracy[a]!)));
      for (let i = 0; i < place; i++) vote *= 1 - (copied?.[a * sources + order[i]!] ?? 0);
      return sum + vote;
    }, 0);
  }

  /** The probability of each answer, if one of them is true. */
  #beliefs({ field, answers }: DataItem): number[] {
    const votes = answers.map((holders) => this.votes(field, holders));
    const most = Math.max(...votes);
    const odds = votes.map((vote) => Math.exp(vote - most));
    const all = odds.reduce((a, b) => a + b, 0);
    return odds.map((each) => each / all);
  }

  /** One imagined answer keeps an accuracy off 0 and 1. Gives the greatest change. */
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

  /** A rate for each pair and field, where the paper has one for all copiers. One imagined difference keeps it off 1. */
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
      const [shared, differing] = [ofRecords[0].slice(), ofRecords[1].slice()];
      if (field !== null) count(field, shared, differing);
      this.#copied.set(
        field,
        shared.map((sum, pair) => sum / (sum + differing[pair]!)),
      );
    }
  }
}
