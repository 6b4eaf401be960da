/** Upper bounds of the buckets in seconds: from a store on the same machine to a leader that had to be replaced. */
const BOUNDS = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30] as const;

/** How often something took how long. */
export class Histogram {
  readonly #counts: number[];
  #count = 0;
  #sum = 0;

  /** @param bounds the upper bounds of the buckets in seconds, ascending */
  constructor(private readonly bounds: readonly number[] = BOUNDS) {
    this.#counts = bounds.map(() => 0);
  }

  add(seconds: number): void {
    this.#count++;
    this.#sum += seconds;
    const bucket = this.bounds.findIndex((bound) => seconds <= bound);
    if (bucket >= 0) this.#counts[bucket]!++;
  }

  /** Samples as Prometheus takes them: buckets that each hold those below, then sum and count. */
  *samples(name: string, labels: Readonly<Record<string, string>>): Generator<Sample> {
    let below = 0;
    for (const [i, bound] of this.bounds.entries()) {
      below += this.#counts[i]!;
      yield { name: `${name}_bucket`, labels: { ...labels, le: String(bound) }, value: below };
    }
    yield { name: `${name}_bucket`, labels: { ...labels, le: '+Inf' }, value: this.#count };
    yield { name: `${name}_sum`, labels, value: this.#sum };
    yield { name: `${name}_count`, labels, value: this.#count };
  }
}

/** One number with its name and labels. */
export interface Sample {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}
