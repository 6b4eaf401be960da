/** What some work took. */
export interface Cost {
  /** Milliseconds of the processor, in all threads. */
  readonly ms: number;
  /** The most memory that the process had resident until then. */
  readonly peakBytes: number;
}

/** Begins to measure; what it returns tells the cost so far. */
export function meter(): () => Cost {
  const began = process.cpuUsage();
  return () => {
    const { user, system } = process.cpuUsage(began);
    return { ms: (user + system) / 1000, peakBytes: 1024 * process.resourceUsage().maxRSS };
  };
}
