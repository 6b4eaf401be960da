// @ts-check
// The settings that several mutations and scenarios share.

/** @typedef {import('./mutation.js').EpochSettings} EpochSettings */

/** Three epochs on one table, whose keys change, leave and return. */
export const HISTORY = { epochs: 3, history: { changed: 0.2, removed: 0.1, lagging: 0.4 } };

/** @type {EpochSettings} A small consortium under the `private` profile, in which keys have few holders. */
export const FEW_HOLDERS = {
  epochs: 2,
  records: 6,
  divergence: 0,
  disputed: 0,
  scattered: 1,
  absence: 'abstain',
  oprf: {},
};

/** @type {EpochSettings} A small consortium that secret-shares its statistics, so that every input deals. */
export const SECRET_SHARING = { ...FEW_HOLDERS, epochs: 1, divergence: 0.2, scattered: 0, statistics: 'on' };

/** @type {EpochSettings} A small consortium whose leader adds up the statistics. */
export const THROUGH_LEADER = { statistics: 'on', records: 8, disputed: 0 };

/** @type {EpochSettings} A small consortium that requires proofs of statistics, from the stand-in prover. */
export const WITH_PROOFS = {
  banks: 5,
  statistics: 'on',
  provenRows: 64,
  records: 10,
  divergence: 0.2,
  disputed: 0,
};

/** A consortium under the `private` profile, with small OPRF budgets. */
export const SMALL_BUDGETS = { oprf: { allowances: Array(5).fill(4) } };
