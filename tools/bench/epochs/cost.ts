/** The resources that some work used. */
export interface Cost {
  /** The processor time in milliseconds, over all threads. */
  readonly ms: number;
  /** The process's peak resident memory so far. */
  readonly peakBytes: number;
}

/** Starts measuring, and returns a function that reports the cost so far. */
export function meter(): () => Cost {
  const began = process.cpuUsage();
  return () => {
    const { user, system } = process.cpuUsage(began);
    return { ms: (user + system) / 1000, peakBytes: 1024 * process.resourceUsage().maxRSS };
  };
}
