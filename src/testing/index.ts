/**
 * A whole consortium inside a test. {@link createTestConsortium} runs the real node of every bank on a simulated computer,
 * with its disk and links in memory and a virtual clock.
 *
 * @module concordat/testing
 */

export type { ManifestChange } from './cluster.js';
export { createTestConsortium } from './test-consortium.js';
export type { TestConsortium, TestConsortiumOptions } from './types.js';
