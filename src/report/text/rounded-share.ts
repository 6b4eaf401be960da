// The notice that `simulate` and `sweep` give for a share of generated records that selects none.

import { allInWords, counted, grouped } from './numbers.js';

/**
 * Says with which numbers of records a share above zero rounds to no key, or returns null if there is none.
 * Such a run would otherwise pass for one with errors, disputes or changes.
 *
 * @param setting the share as the user knows it, such as `1% divergence`
 * @param sizes the numbers of records of the runs, in ascending order
 */
export function roundingNotice(setting: string, share: number, sizes: readonly number[]): string | null {
  const tooSmall = sizes.filter((records) => Math.round(records * share) === 0);
  if (share === 0 || tooSmall.length === 0) return null;
  const tables = allInWords([...tooSmall.slice(0, -1).map(grouped), counted(tooSmall.at(-1)!, 'record')]);
  return `With ${tables}, the setting “${setting}” rounds to no key, and has no effect.`;
}
