/** Returns whether a node's problem is only its last read, which lasts until a read succeeds. */
export const isAboutLastRead = (problem: string): boolean =>
  problem.startsWith('its records cannot be read') && !problem.includes('it has lost its log');
