// @ts-check

/**
 * Returns the settings of a scenario of four replicas on a good network, in which one replica runs one adversary.
 * @param {number} replica
 * @param {string} adversary
 */
export const calmWith = (replica, adversary) => ({
  replicas: 4,
  byzantine: [{ replica, adversaries: [adversary] }],
  clients: 1,
  submissions: 8,
  healsAtMs: 0,
  loss: 0,
  duplicate: 0,
  reorder: 0,
  latencyMs: 40,
  taskMs: 0,
  pace: 1,
  window: 1,
  interval: 100,
  kept: 1 << 20,
});
