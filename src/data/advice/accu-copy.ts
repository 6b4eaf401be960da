// Dong, Berti-Equille and Srivastava, "Integrating Conflicting Data: The Role of Source Dependence", PVLDB 2009.

/** One question: for each answer, the sources (numbers from 0) that give it. No source gives two. */
export type Item = readonly (readonly number[])[];

/** α: that two sources depend on each other, before anything is seen. */
const PRIOR = 0.2;
/** c: that a copier copies a given value. */
const COPIED = 0.8;
/** n: false values that an item can have. */
const FALSE_VALUES = 100;
/** 1 − ε: the accuracy that every source begins with. */
const FIRST_ACCURACY = 0.8;
/** The iteration need not converge. */
const MAX_ROUNDS = 20;

/** Accuracy of sources and dependence between them, learned from their answers alone. */
export class AccuCopy {
  /** For each source, the probability that its answer is true. */
  readonly accuracy: Float64Array;
  /** At `a * sources + b`, the probability that one of the two copies the other. */
  readonly dependence: Float64Array;

  /** Takes time in proportion to the pairs of sources that answer one item, over all items. */
  constructor(
    private readonly sources: number,
    items: readonly Item[],
  ) {
    this.accuracy = new Float64Array(sources).fill(FIRST_ACCURACY);
    this.dependence = new Float64Array(sources * sources);
    const differing = new Float64Array(sources * sources);
    for (const item of items)
      for (const one of item)
        for (const other of item)
          if (one !== other) for (const a of one) for (const b of other) differing[a * sources + b]!++;
    let beliefs = items.map((item) => this.#beliefs(item));
    for (let round = 0; round < MAX_ROUNDS; round++) {
      this.#learnDependence(items, beliefs, differing);
      beliefs = items.map((item) => this.#beliefs(item));
      if (this.#learnAccuracy(items, beliefs) < 1e-4) break;
    }
  }

  /** The vote count of an answer: each source by its accuracy, as far as it did not copy a more accurate one. */
  votes(holders: readonly number[]): number {
    const { accuracy, dependence, sources } = this;
    const order = [...holders].sort((a, b) => accuracy[b]! - accuracy[a]! || a - b);
    return order.reduce((sum, a, place) => {
      let vote = Math.max(0, Math.log((FALSE_VALUES * accuracy[a]!) / (1 - accuracy[a]!)));
      for (let i = 0; i < place; i++) vote *= 1 - COPIED * dependence[a * sources + order[i]!]!;
      return sum + vote;
    }, 0);
  }

  /** The probability of each answer; the rest is for values that nobody gives. */
  #beliefs(item: Item): number[] {
    const votes = item.map((holders) => this.votes(holders));
    const most = Math.max(...votes);
    const odds = votes.map((vote) => Math.exp(vote - most));
    const all = odds.reduce((a, b) => a + b, Math.max(0, FALSE_VALUES + 1 - item.length) * Math.exp(-most));
    return odds.map((each) => each / all);
  }

  /** One imagined answer keeps an accuracy off 0 and 1. Gives the greatest change. */
  #learnAccuracy(items: readonly Item[], beliefs: readonly number[][]): number {
    const right = new Float64Array(this.sources).fill(FIRST_ACCURACY);
    const given = new Float64Array(this.sources).fill(1);
    for (const [i, item] of items.entries())
      for (const [v, holders] of item.entries())
        for (const a of holders) {
          right[a]! += beliefs[i]![v]!;
          given[a]!++;
        }
    const next = right.map((sum, a) => sum / given[a]!);
    const change = Math.max(...next.map((each, a) => Math.abs(each - this.accuracy[a]!)));
    this.accuracy.set(next);
    return change;
  }

  /** Bayes' rule for each pair: a shared false value speaks for copying, a shared true one hardly, a difference against. */
  #learnDependence(items: readonly Item[], beliefs: readonly number[][], differing: Float64Array): void {
    const { sources, accuracy } = this;
    const [right, wrong] = [new Float64Array(differing.length), new Float64Array(differing.length)];
    for (const [i, item] of items.entries())
      for (const [v, holders] of item.entries()) {
        const belief = beliefs[i]![v]!;
        for (const a of holders)
          for (const b of holders) {
            right[a * sources + b]! += belief;
            wrong[a * sources + b]! += 1 - belief;
          }
      }
    for (let a = 0; a < sources; a++)
      for (let b = 0; b < a; b++) {
        const pair = a * sources + b;
        const ratio = (copier: number): number =>
          Math.exp(
            right[pair]! * Math.log(1 - COPIED + COPIED / accuracy[copier]!) +
              wrong[pair]! * Math.log(1 - COPIED + (COPIED * FALSE_VALUES) / (1 - accuracy[copier]!)) +
              differing[pair]! * Math.log(1 - COPIED),
          );
        const odds = (PRIOR / 2 / (1 - PRIOR)) * (ratio(a) + ratio(b));
        this.dependence[pair] = this.dependence[b * sources + a] = 1 - 1 / (1 + odds);
      }
  }
}
