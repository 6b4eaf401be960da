/** A Prometheus metric family. */
export interface Metric {
  /** The name, ending in its unit (`_seconds`, `_bytes`), or in `_total` for a counter. */
  readonly name: string;
  readonly type: 'counter' | 'gauge' | 'histogram';
  /** A one-sentence description. */
  readonly help: string;
  readonly samples: Iterable<Sample>;
}

const escaped = (value: string): string =>
  value.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');

/** Renders metrics in the Prometheus text format, version 0.0.4. */
export function prometheusText(metrics: readonly Metric[]): string {
  const lines = metrics.flatMap(({ name, type, help, samples }) => [
    `# HELP ${name} ${help}`,
    `# TYPE ${name} ${type}`,
    ...[...samples].map(({ name: sample, labels, value }) => {
      const pairs = Object.entries(labels).map(([label, text]) => `${label}="${escaped(text)}"`);
      return `${sample}${pairs.length > 0 ? `{${pairs.join()}}` : ''} ${value}`;
    }),
  ]);
  return `${lines.join('\n')}\n`;
}

/**
 * The default bucket bounds in seconds. They span from a local store's latency to that of a leader change.
 */
const BOUNDS = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30] as const;

/** A Prometheus histogram of durations. */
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

  /** Yields the cumulative buckets, then the sum and the count. */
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

/** One value of a metric, with its name and labels. */
export interface Sample {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}
