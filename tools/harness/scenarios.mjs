// The scenario and the settings that several runs share.

/** Returns a scenario of four honest banks, with `records` rows unless `--rows` is given. */
export const calm = ({ seed, rows, divergence = 0.01 }, records) => ({
  seed,
  banks: 4,
  faults: 1,
  records: rows ?? records,
  divergence,
  disputed: 0,
  noise: 0,
  rateLimit: null,
  statistics: 'on',
  byzantine: [],
});

/** A wait so long that an epoch starts only when every running bank is ready. */
export const WAIT_FOR_ALL = { gatherMs: 60_000 };
