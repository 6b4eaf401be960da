/** One of several implementations that are timed against each other. */
export interface Contestant {
  /** The implementation's name in the table. */
  readonly by: string;
  /** Performs the operation once. A returned promise is awaited. */
  run(): unknown;
}

/** The measurements of one contestant, in milliseconds of processor time per call. */
export interface Timing {
  readonly by: string;
  /** The number of timed calls. */
  readonly calls: number;
  readonly median: number;
  readonly lowerQuartile: number;
  readonly upperQuartile: number;
  /** The median, over the rounds, of this contestant's time divided by the first contestant's. */
  readonly ratio: number;
}

/** The duration of a measurement. */
export interface Effort {
  /** The total time for all contestants, excluding warm-up. */
  readonly seconds?: number;
  /** The minimum number of rounds, however long they take. */
  readonly rounds?: number;
}

/** The minimum length of a sample. Shorter ones are dominated by the clock's resolution. */
const SAMPLE_MS = 10;
/** The warm-up time of each contestant, which lets the JIT compiler finish. */
const WARM_UP_MS = 200;
const MAX_ROUNDS = 201;

/** Returns the milliseconds of processor time that this process has used in all threads. */
export function processorTime(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** Returns the processor time of this many calls, in milliseconds. */
async function time({ run }: Contestant, calls: number): Promise<number> {
  const start = processorTime();
  for (let i = 0; i < calls; i++) {
    const result = run();
    if (result instanceof Promise) await result;
  }
  return processorTime() - start;
}

/** Warms a contestant up. Returns the number of calls in a sample, and their time. */
async function warmUp(contestant: Contestant): Promise<{ calls: number; ms: number }> {
  let spent = 0;
  for (let calls = 1; ;) {
    const ms = await time(contestant, calls);
    spent += ms;
    if (ms < SAMPLE_MS) calls *= 2;
    else if (spent >= WARM_UP_MS) return { calls, ms };
  }
}

/** Returns the quantile `at`, from 0 to 1. Between two values it takes the upper one. */
export function quantile(values: readonly number[], at: number): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(at * sorted.length))]!;
}

export const median = (values: readonly number[]): number => quantile(values, 0.5);

/**
 * Times the contestants in alternation (A B C A B C …) and in processor time, so that other load on the
 * machine affects all of them alike. Ratios are computed within each round and their median is reported, so a
 * slow second spoils only one of them.
 */
export async function compare(contestants: readonly Contestant[], effort: Effort = {}): Promise<Timing[]> {
  const { seconds = 1, rounds: least = 7 } = effort;
  const samples: { calls: number; ms: number }[] = [];
  for (const contestant of contestants) samples.push(await warmUp(contestant));
  const roundMs = samples.reduce((sum, { ms }) => sum + ms, 0);
  const rounds = Math.min(MAX_ROUNDS, Math.max(least, Math.floor((1000 * seconds) / roundMs)));
  const times: number[][] = contestants.map(() => []);
  for (let round = 0; round < rounds; round++)
    for (const [i, contestant] of contestants.entries())
      times[i]!.push((await time(contestant, samples[i]!.calls)) / samples[i]!.calls);
  return contestants.map(({ by }, i) => ({
    by,
    calls: rounds * samples[i]!.calls,
    median: median(times[i]!),
    lowerQuartile: quantile(times[i]!, 0.25),
    upperQuartile: quantile(times[i]!, 0.75),
    ratio: median(times[i]!.map((ms, round) => ms / times[0]![round]!)),
  }));
}
