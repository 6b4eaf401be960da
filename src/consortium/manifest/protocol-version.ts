/**
 * The protocol versions of this release. A manifest carries one version, which fixes the messages, encodings and
 * built-in rules of its consortium. The number is hashed into the `consortiumId`, so every signature covers it.
 */

/** The newest version that this release knows. A new consortium gets it. */
export const NEWEST_PROTOCOL = 8;

/** The oldest version that a node of this release runs: the one before the newest, once that was released. */
export const OLDEST_RUNNING_PROTOCOL = 8;

/** The oldest version that is read and verified. It never changes. Versions 1 to 7 were never released. */
export const OLDEST_VERIFIED_PROTOCOL = 8;
